//! Judges a story by what both ends have seen. Spec: devices.

use super::firmware::{BROWN_OUT, POISON, Run};
use super::story::{Command, Story};
use super::world::{OWNER, World};
use crate::common::{HOUR, address};
use tom_device::Change;

/// Expiries and deadlines have whole seconds. Spec DEV-25.
const TOLERANCE: u64 = 2_000;
/// A recall is in time if it has so long to reach the gateway.
const RECALL_TAKES: u64 = 10_000;

impl Story {
    pub(super) fn judge(&mut self) {
        self.await_readings();
        self.check_order_of_commands();
        for (number, command) in self.commands.iter().enumerate() {
            self.check_command(number, command);
        }
        self.check_readings();
        let firmware = &self.world.firmware;
        let has_heard_stranger =
            (firmware.witness().runs.iter()).any(|it| it.from != address(OWNER));
        assert!(
            !firmware.model.only_owner || !has_heard_stranger,
            "a stranger has got in"
        );
    }

    fn await_readings(&mut self) {
        let has_arrived = |world: &World| {
            let last = world.firmware.witness().accepted.last();
            last.is_none_or(|(_, payload)| world.computers[OWNER].received.contains(payload))
        };
        self.world.run_until(2 * HOUR, has_arrived);
    }

    fn runs_of(&self, command: &Command) -> Vec<&Run> {
        let runs = self.world.firmware.witness().runs.iter();
        runs.filter(|run| run.id == command.id.reference())
            .collect()
    }

    fn check_order_of_commands(&self) {
        let number_of = |run: &Run| {
            self.commands
                .iter()
                .position(|it| it.id.reference() == run.id)
        };
        let runs = self.world.firmware.witness().runs.iter();
        let numbers = Vec::from_iter(runs.filter_map(number_of));
        assert!(
            numbers.is_sorted(),
            "a command has run after a later one: {numbers:?}"
        );
    }

    fn check_command(&self, number: usize, command: &Command) {
        let (model, runs) = (self.world.firmware.model, self.runs_of(command));
        let times = Vec::from_iter(runs.iter().map(|run| (run.at, run.life, run.is_repeat)));
        let what = format!("command {number} with the runs {times:?}");
        let proven = self.world.computers[OWNER].proven.get(&command.id);
        assert!(
            proven.is_none() || runs.iter().any(|run| run.has_returned),
            "{what} is falsely proven"
        );
        let has_failed_twice = self.world.firmware.witness().cuts >= 2
            && (command.payload.ends_with(&[POISON])
                || command.payload.ends_with(&[BROWN_OUT]) && model.has_flash
                || runs.iter().any(|run| run.is_repeat));
        // Its owner has to be told. Spec DEV-28.
        let is_declined =
            (self.world.computers[OWNER].expired.get(&command.id)).is_some_and(|starts| {
                command.is_in_doubt || !model.has_flash && *starts > command.starts
            });
        let may_be_missed = command.recalled.is_some()
            || command.expiry < self.world.now
            || has_failed_twice
            || is_declined;
        assert!(proven.is_some() || may_be_missed, "{what} is not proven");
        let recall_ends = command.recalled.map_or(u64::MAX, |at| at + RECALL_TAKES);
        for run in &runs {
            assert_eq!(run.payload, command.payload, "{what} has changed");
            assert!(run.at <= recall_ends, "{what} has ignored its recall");
            assert!(
                run.at <= command.expiry + TOLERANCE,
                "{what} has ignored its expiry"
            );
            assert!(
                proven.is_none_or(|at| run.at <= *at),
                "{what} has run after its proof"
            );
        }
        for pair in runs.windows(2) {
            assert_ne!(
                pair[0].life, pair[1].life,
                "{what} ran twice without a reset"
            );
            assert_eq!(pair[1].is_repeat, model.has_flash, "{what} is not marked");
        }
        assert!(!model.has_flash || runs.len() <= 2, "{what} ran too often");
    }

    fn check_readings(&self) {
        let witness = self.world.firmware.witness();
        let received = &self.world.computers[OWNER].received;
        let survives = self.world.firmware.model.has_flash || witness.cuts == 0;
        let may_expire = self.has_misdated || witness.changes.contains(&Change::Reverted);
        for (id, payload) in &witness.accepted {
            let count = received.iter().filter(|it| *it == payload).count();
            let least = usize::from(witness.proven.contains(id) || survives && !may_expire);
            let text = String::from_utf8_lossy(payload);
            assert!(
                (least..=1).contains(&count),
                "`{text}` has arrived {count} times"
            );
        }
        let number_of = |payload| witness.accepted.iter().position(|(_, it)| it == payload);
        let numbers = Vec::from_iter(received.iter().filter_map(number_of));
        assert!(
            numbers.is_sorted(),
            "a report has overtaken another: {numbers:?}"
        );
    }
}
