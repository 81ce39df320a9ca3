//! Draws a device and a few episodes from a seed, and plays them. Spec: devices.

use tom_core::entropy::{Drbg, Seed};
use tom_core::radio::MeshSettings;
use tom_core::wire::MessageId;
use tom_device::{Change, Page};

use super::computer::Clocks;
use super::firmware::{BROWN_OUT, DEVICE, Model, POISON};
use super::world::{GATEWAYS, OWNER, STRANGERS, World};
use crate::common::{HOUR, MINUTE, address};

pub(super) const INTERVAL: u64 = 10 * MINUTE;
/// No computer has this number.
pub(super) const NOWHERE: usize = 50;

#[derive(Debug)]
pub(super) struct Command {
    pub(super) id: MessageId,
    pub(super) payload: Vec<u8>,
    pub(super) expiry: u64,
    pub(super) recalled: Option<u64>,
    /// How often its owner had started before it was written.
    pub(super) starts: usize,
    /// Its owner cannot know that it is no old one.
    pub(super) is_in_doubt: bool,
}

pub(super) struct Story {
    pub(super) world: World,
    pub(super) commands: Vec<Command>,
    /// A wrong or stepping clock may have let readings expire.
    pub(super) has_misdated: bool,
}

impl Story {
    pub(super) fn begin(seed: u64, model: Model) -> Self {
        let radio = MeshSettings::lora(7).duty(100);
        let mut world = World::new(seed, model, radio, (INTERVAL / 1_000) as u32);
        let has_reported = |world: &World| !world.firmware.witness().proven.is_empty();
        assert!(
            world.run_until(INTERVAL, has_reported),
            "the first reading has no proof"
        );
        Self {
            world,
            commands: Vec::new(),
            has_misdated: false,
        }
    }

    pub(super) fn tell(seed: u64) {
        let mut rng = Drbg::new(&Seed::new([3; 32]), &format!("model {seed}"));
        let mut one_in = |count| rng.below(count) == 0;
        let sleeps = !one_in(3);
        let model = Model {
            identity: DEVICE + seed as usize,
            has_radio: one_in(3),
            sleeps,
            powers_off: sleeps && one_in(2),
            has_flash: !one_in(3),
            has_clock: one_in(2),
            only_owner: one_in(2),
            flash_sizes: [(8, 4_096), (16, 4_096), (32, 16_384)][seed as usize % 3],
        };
        println!("seed {seed}: {model:?}");
        let mut story = Self::begin(seed, model);
        for _ in 0..=story.below(3) {
            story.wait_a_while();
            story.tell_episode();
            story.calm_down();
        }
        story.judge();
        if seed.is_multiple_of(3) {
            story.theft();
        }
    }

    pub(super) fn below(&mut self, bound: u64) -> u64 {
        self.world.rng.below(bound)
    }

    /// From within a wake-up to several.
    pub(super) fn wait_a_while(&mut self) {
        let longest = [100, 3_000, MINUTE, 2 * INTERVAL][self.below(4) as usize];
        let span = self.below(longest);
        self.world.run(span);
    }

    pub(super) fn note(&self, what: &str) {
        println!("{:9} ms: {what}", self.world.now);
    }

    fn tell_episode(&mut self) {
        match self.below(16) {
            0 => self.burst_at_next_wake_up(),
            1 => self.bursts_with_loss(),
            2 => self.resets(),
            3 => self.poison(),
            4 => self.outage(),
            5 => self.expire_and_recall(),
            6 => self.strangers(),
            7 => self.move_device(),
            8 => self.fail_over(),
            9 => self.brown_outs(),
            10 => self.reports_around_an_outage(),
            11 => self.forgetful_owner(),
            12 => self.gateway_put_back(),
            13 => match self.commands.len() % 3 {
                0 if self.world.firmware.model.identity % 2 == 1 => {
                    let all = [
                        Clocks::BothJump,
                        Clocks::WallClockIsSet,
                        Clocks::NeitherMoves,
                    ];
                    let clocks = all[self.below(3) as usize];
                    self.owner_put_back_with_its_memory(clocks);
                }
                0 => self.owner_from_a_snapshot(),
                1 => self.owner_from_a_copy(),
                _ => self.owner_with_an_earlier_clock(),
            },
            _ => self.hostile_gateway(),
        }
    }

    pub(super) fn command(&mut self, len: usize, last: u8, life: Option<u64>) -> MessageId {
        let mut payload = format!("command {}", self.commands.len()).into_bytes();
        payload.resize(len.max(16), b' ');
        payload.push(last);
        self.send(payload, life)
    }

    fn send(&mut self, payload: Vec<u8>, life: Option<u64>) -> MessageId {
        let id = self.world.send(OWNER, &payload, life);
        self.commands.push(Command {
            id,
            payload,
            expiry: self.world.now + life.unwrap_or(24 * HOUR),
            recalled: None,
            starts: self.world.computers[OWNER].starts,
            is_in_doubt: false,
        });
        id
    }

    pub(super) fn burst(&mut self) -> MessageId {
        loop {
            let len = [0, 0, 0, 700][self.below(4) as usize];
            let id = self.command(len, b'.', None);
            if self.below(4) == 0 {
                return id;
            }
        }
    }

    pub(super) fn await_proof(&mut self, id: MessageId, within: u64) -> bool {
        let is_proven = |world: &World| world.computers[OWNER].proven.contains_key(&id);
        self.world.run_until(within, is_proven)
    }

    pub(super) fn burst_at_next_wake_up(&mut self) {
        self.note("a burst");
        let last = self.burst();
        let wake_up = if self.world.firmware.model.sleeps {
            INTERVAL
        } else {
            0
        };
        assert!(
            self.await_proof(last, wake_up + 3 * MINUTE),
            "the burst has missed a wake-up"
        );
    }

    pub(super) fn bursts_with_loss(&mut self) {
        self.note("bursts with loss");
        self.world.loss_percent = 20;
        for _ in 0..3 {
            self.burst();
            self.wait_a_while();
        }
    }

    pub(super) fn resets(&mut self) {
        self.note("resets");
        for _ in 0..=self.below(4) {
            self.burst();
            if self.below(4) == 0 {
                self.wait_a_while();
                self.world.firmware.cut_power(self.world.now);
            } else {
                let (after, cuts) = (self.below(40), self.world.firmware.witness().cuts);
                self.world.firmware.plan_failure(Some(after));
                self.world
                    .run_until(INTERVAL, |it| it.firmware.witness().cuts > cuts);
            }
        }
    }

    /// Without a flash, such a command comes after each start until it expires.
    pub(super) fn poison(&mut self) {
        self.note("a command that resets the device");
        let life = (!self.world.firmware.model.has_flash).then_some(2 * MINUTE);
        self.command(0, POISON, life);
        self.burst();
    }

    pub(super) fn brown_outs(&mut self) {
        self.note("the power fails twice before the handler");
        self.command(0, BROWN_OUT, None);
        self.burst();
    }

    pub(super) fn reports_around_an_outage(&mut self) {
        self.note("a report during an outage, and one after it");
        for loss_percent in [100, 0] {
            self.world.loss_percent = loss_percent;
            let now = self.world.now;
            let report = format!("report {now}").into_bytes();
            self.world.firmware.request(now, report);
            self.world.run(1);
            self.wait_a_while();
        }
    }

    pub(super) fn outage(&mut self) {
        let gateway = self.gateway_in_use();
        let stopped = [None, Some(gateway), Some(OWNER)][self.below(3) as usize];
        self.note(&format!("an outage of {stopped:?}"));
        self.burst();
        self.wait_a_while();
        match stopped {
            Some(number) => self.world.computers[number].stop(),
            None => self.world.loss_percent = 100,
        }
        if stopped != Some(OWNER) {
            self.burst();
        }
        self.wait_a_while();
        stopped
            .into_iter()
            .for_each(|number| self.world.start(number));
    }

    pub(super) fn expire_and_recall(&mut self) {
        self.note("an expiry and a recall");
        if !self.world.firmware.model.sleeps {
            self.world.loss_percent = 100;
        }
        let life = 5_000 + self.below(INTERVAL);
        let first = self.commands.len();
        if self.below(2) == 0 {
            self.command(0, b'.', Some(life));
        }
        self.burst();
        self.wait_a_while();
        let chosen = first + self.below(2) as usize;
        if let Some(command) = self.commands.get_mut(chosen) {
            command.recalled = self.world.recall(command.id).then_some(self.world.now);
        }
        self.wait_a_while();
    }

    pub(super) fn strangers(&mut self) {
        self.note("strangers");
        let some = STRANGERS.take(1 + self.below(10) as usize);
        for number in some.clone() {
            self.world.start(number);
            self.world.run(3_000);
            self.world.send(number, b"hello", Some(HOUR));
        }
        self.world.run(INTERVAL);
        some.for_each(|number| self.world.computers[number].stop());
        self.world.firmware.cut_power(self.world.now);
        self.burst();
    }

    pub(super) fn gateway_in_use(&self) -> usize {
        let gateway = self.world.firmware.page().gateway;
        GATEWAYS
            .into_iter()
            .find(|number| address(*number) == gateway)
            .unwrap()
    }

    pub(super) fn other_gateway(&self) -> usize {
        GATEWAYS.iter().sum::<usize>() - self.gateway_in_use()
    }

    /// Returns the change with which its trial ends.
    pub(super) fn send_page(&mut self, page: &Page) -> Change {
        let known = self.world.firmware.witness().changes.len();
        self.send(page.write(&mut [0; _]).to_vec(), None);
        let end = |world: &World| {
            let new = &world.firmware.witness().changes[known..];
            new.iter().find(|change| **change != Change::Moved).copied()
        };
        assert!(
            self.world.run_until(2 * HOUR, |it| end(it).is_some()),
            "a page has no effect"
        );
        end(&self.world).unwrap()
    }

    pub(super) fn move_device(&mut self) {
        let earlier = self.world.firmware.stored_page;
        let mut page = self.world.page(self.other_gateway(), None);
        let is_wrong = self.below(2) == 0;
        self.note(&format!("a new page, which is wrong: {is_wrong}"));
        if is_wrong && !self.world.firmware.model.has_radio && self.below(2) == 0 {
            page = self.world.page(NOWHERE, None);
        } else if is_wrong {
            page.recipient = address(NOWHERE);
        }
        let expected = if is_wrong {
            (Change::Reverted, earlier)
        } else {
            (Change::Kept, page)
        };
        assert_eq!(
            (self.send_page(&page), self.world.firmware.stored_page),
            expected
        );
        self.burst();
    }

    pub(super) fn fail_over(&mut self) {
        self.note("a gateway fails for long");
        let (first, second) = (self.gateway_in_use(), self.other_gateway());
        assert_eq!(
            self.send_page(&self.world.page(first, Some(second))),
            Change::Kept
        );
        self.world.computers[first].stop();
        let last = self.burst();
        assert!(
            self.await_proof(last, 2 * HOUR),
            "the second gateway does not serve"
        );
        self.world.start(first);
    }

    /// Ends all trouble. Then the owner's commands have to be settled, and the device's readings proven.
    pub(super) fn calm_down(&mut self) {
        self.world.loss_percent = 0;
        self.world.firmware.plan_failure(None);
        let last = self.command(0, b'.', None);
        assert!(
            self.await_proof(last, 3 * HOUR),
            "a command never gets its proof"
        );
        let known = self.world.firmware.witness().accepted.len();
        let has_reported = |world: &World| {
            let witness = world.firmware.witness();
            witness.accepted[known..]
                .last()
                .is_some_and(|(id, _)| witness.proven.contains(id))
        };
        assert!(
            self.world.run_until(3 * HOUR, has_reported),
            "a reading never gets its proof"
        );
        self.world.run(MINUTE);
    }
}
