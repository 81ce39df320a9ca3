//! A recalled message leaves its holders, and never arrives afterwards. Spec CUS-13, CUS-22.

use tom_engine::api::{Id, request};

use super::TURN;
use super::mail::TWO_ROUNDS;
use crate::play::{Done, Player};
use crate::time::Time;

pub(super) struct Recall {
    number: u32,
    at: Time,
    /// Since when every node that could have had a copy has known of it.
    in_force: Option<Time>,
}

impl Player {
    pub(in crate::play) fn recall(&mut self, node: u32, id: Id) -> Done {
        self.decide(node, request::Recall::new(id))?;
        if let Some(number) = self.number_of_sent(node, id).filter(|_| self.is_hunt()) {
            self.count_promise("recall");
            self.recovery.recalled.insert(number);
            self.recovery.recalls.push(Recall {
                number,
                at: self.now(),
                in_force: None,
            });
        }
        Ok(())
    }

    /// Returns whether to go on watching it.
    pub(super) fn audit_recall(&mut self, recall: &mut Recall) -> bool {
        let Some(told) = self.sim.ledger.truth.get(recall.number) else {
            return false;
        };
        let (from, to, ends) = (told.from, told.to, told.ends);
        let has_forgotten = self.has_lost_records(from, told.accepted);
        if has_forgotten || self.had_wrong_clock(from, told.accepted) || ends <= self.now() {
            return false;
        }
        let limit = if self.is_village() { TURN } else { TWO_ROUNDS };
        let is_told = |node: u32| {
            let together = self.online_since(from).max(self.sound_since(node));
            let changed = self
                .faults
                .of(node)
                .changed
                .max(self.faults.of(from).changed);
            together.max(changed).max(recall.at).plus(limit) <= self.now()
        };
        let others = || (0..self.sim.node_count()).filter(|node| *node != to);
        let holder = self
            .sim
            .holders_of(recall.number)
            .into_iter()
            .find(|it| is_told(*it));
        // A disk that is put back brings its copies along.
        let since = recall.in_force.unwrap_or(Time::NEVER);
        let is_back = others().any(|node| self.has_lost_decisions(node, since));
        let has_come_late = !is_back && self.sim.ledger.admitted_at(recall.number) > Some(since);
        let are_all_told = others().all(is_told);
        if holder.is_some() || has_come_late {
            self.miss_effect("recall", (from, holder.unwrap_or(to)), recall.at);
            return false;
        }
        if recall.in_force.is_none() && are_all_told {
            recall.in_force = Some(self.now());
            self.count_verdict("recall");
            self.count_effect("recall");
        }
        true
    }
}
