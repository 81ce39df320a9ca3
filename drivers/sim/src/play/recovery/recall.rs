//! A recalled message leaves its holders and never arrives afterwards, and its sender is told the truth about that.
//! Spec CUS-13, CUS-22.

use tom_engine::api::{Id, request};
use tom_engine::kinds::Promise;

use super::TURN;
use super::mail::TWO_ROUNDS;
use crate::check::Told;
use crate::play::scene::Scene;
use crate::time::{Span, Time};

/// A holder tells the others at once, and a copy may be on its way. Both take less than this. Spec CUS-23.
const LAST_PACKETS: Span = Span::from_secs(5);

struct Recall {
    number: u32,
    at: Time,
    /// Since when every node that could have had a copy has known of it.
    in_force: Option<Time>,
    /// When its sender has first said that no holder is left.
    called_complete: Option<Time>,
}

#[derive(Default)]
pub(in crate::play) struct Recalls {
    watched: Vec<Recall>,
}

impl Recalls {
    pub(in crate::play) fn watch(&mut self, scene: &mut Scene<'_>, number: u32) {
        scene.count_promise("recall");
        let mut recall = Recall {
            number,
            at: scene.now(),
            in_force: None,
            called_complete: None,
        };
        if recall.audit(scene) {
            self.watched.push(recall);
        }
    }

    pub(in crate::play) fn audit(&mut self, scene: &mut Scene<'_>) {
        self.watched.retain_mut(|recall| recall.audit(scene));
    }
}

impl Recall {
    /// Returns whether to go on watching it.
    fn audit(&mut self, scene: &mut Scene<'_>) -> bool {
        let told = scene.sim.ledger.truth.get(self.number).cloned();
        let Some(told) = told.filter(|told| told.ends > scene.now()) else {
            return false;
        };
        // A disk that is put back brings its copies along, and the sender's its message. Spec CUS-23.
        let mut others = (0..scene.sim.node_count()).filter(|node| *node != told.to);
        let is_back = others.any(|node| scene.has_lost_decisions(node, self.at));
        let is_promised = !scene.has_lost_record_of(told.from, told.accepted)
            && !scene.faults.runs.has_redated(told.from, told.accepted)
            && scene.have_kept([told.from, told.to], Promise::Recall, told.accepted);
        if self.called_complete.is_none() && is_called_complete(scene, &told) {
            self.called_complete = Some(scene.now());
            scene.sim.tap.count("check", "claim", 1);
        }
        (is_back || self.audit_claim(scene, &told))
            && (!is_promised || self.audit_deadline(scene, &told, is_back))
    }

    /// Returns whether the claim that no holder is left is true so far.
    fn audit_claim(&self, scene: &mut Scene<'_>, told: &Told) -> bool {
        let Told { from, to, .. } = *told;
        let Some(claimed) = self.called_complete else {
            return true;
        };
        let true_from = claimed.plus(LAST_PACKETS).plus(scene.slack(from, to));
        if scene.now() < true_from {
            return true;
        }
        // A full disk keeps what its node has wiped.
        let mut holders = scene.sim.holders_of(self.number).into_iter();
        let holder = holders.find(|node| scene.sim.host(*node).disk.is_idle());
        // A link repairs the packets of a copy that has left. Spec CUS-13.
        let arrived_by = scene.faults.network.over_since().plus(LAST_PACKETS);
        let has_come_late = scene.sim.ledger.admitted_at(self.number)
            > Some(true_from.max(arrived_by))
            && !scene.had_adversary(told.accepted);
        let what = match holder {
            Some(holder) if scene.sim.was_given_by_sender(self.number, holder) => {
                format!("node {holder} has it from its sender")
            }
            Some(holder) => format!("node {holder} has it from another holder"),
            None if has_come_late => format!("node {to} reads it afterwards"),
            None => return true,
        };
        let what = format!(
            "a recall is called complete, and {what}: message {} of node {from}, at {claimed} s",
            self.number
        );
        scene.miss(from, &[to], what);
        false
    }

    /// Returns whether it has had its effect in time so far.
    fn audit_deadline(&mut self, scene: &mut Scene<'_>, told: &Told, is_back: bool) -> bool {
        let Told { from, to, .. } = *told;
        let holders = scene.sim.holders_of(self.number);
        let limit = if scene.is_village() { TURN } else { TWO_ROUNDS };
        let is_told = |node: u32| {
            let listens = if holders.contains(&node) {
                scene.holding_since(node)
            } else {
                scene.sound_since(node)
            };
            let together = scene.sender_online_since(told).max(listens);
            let changed = scene
                .faults
                .of(node)
                .changed
                .max(scene.faults.of(from).changed);
            let due = together.max(changed).max(self.at).plus(limit);
            due.plus(scene.slack(from, node)) <= scene.now()
        };
        let holder = holders.iter().copied().find(|it| is_told(*it));
        let since = self.in_force.unwrap_or(Time::NEVER);
        let has_come_late = !is_back && scene.sim.ledger.admitted_at(self.number) > Some(since);
        let mut others = (0..scene.sim.node_count()).filter(|node| *node != to);
        let are_all_told = others.all(is_told);
        if holder.is_some() || has_come_late {
            scene.miss_effect("recall", (from, holder.unwrap_or(to)), self.at);
            return false;
        }
        if self.in_force.is_none() && are_all_told {
            self.in_force = Some(scene.now());
            scene.count_verdict("recall");
            scene.count_effect("recall");
        }
        true
    }
}

fn is_called_complete(scene: &mut Scene<'_>, told: &Told) -> bool {
    let path = scene.query(told.from, request::Path::new(Id::from(told.id)));
    path.is_ok_and(|path| path.is_some_and(|path| path.recalling_at == Some(0)))
}
