//! A recalled message leaves its holders, and never arrives afterwards. Spec CUS-13, CUS-22.

use super::TURN;
use super::mail::TWO_ROUNDS;
use crate::play::scene::Scene;
use crate::time::Time;

struct Recall {
    number: u32,
    at: Time,
    /// Since when every node that could have had a copy has known of it.
    in_force: Option<Time>,
}

#[derive(Default)]
pub(in crate::play) struct Recalls {
    watched: Vec<Recall>,
}

impl Recalls {
    pub(in crate::play) fn watch(&mut self, scene: &mut Scene<'_>, number: u32) {
        scene.count_promise("recall");
        self.watched.push(Recall {
            number,
            at: scene.now(),
            in_force: None,
        });
    }

    pub(in crate::play) fn audit(&mut self, scene: &mut Scene<'_>) {
        self.watched
            .retain_mut(|recall| audit_recall(scene, recall));
    }
}

/// Returns whether to go on watching it.
fn audit_recall(scene: &mut Scene<'_>, recall: &mut Recall) -> bool {
    let Some(told) = scene.sim.ledger.truth.get(recall.number) else {
        return false;
    };
    let (from, to, ends) = (told.from, told.to, told.ends);
    let has_forgotten = scene.has_lost_records(from, told.accepted);
    if has_forgotten || scene.had_wrong_clock(from, told.accepted) || ends <= scene.now() {
        return false;
    }
    let limit = if scene.is_village() { TURN } else { TWO_ROUNDS };
    let is_told = |node: u32| {
        let together = scene.online_since(from).max(scene.sound_since(node));
        let changed = scene
            .faults
            .of(node)
            .changed
            .max(scene.faults.of(from).changed);
        together.max(changed).max(recall.at).plus(limit) <= scene.now()
    };
    let others = || (0..scene.sim.node_count()).filter(|node| *node != to);
    let holder = scene
        .sim
        .holders_of(recall.number)
        .into_iter()
        .find(|it| is_told(*it));
    // A disk that is put back brings its copies along.
    let since = recall.in_force.unwrap_or(Time::NEVER);
    let is_back = others().any(|node| scene.has_lost_decisions(node, since));
    let has_come_late = !is_back && scene.sim.ledger.admitted_at(recall.number) > Some(since);
    let are_all_told = others().all(is_told);
    if holder.is_some() || has_come_late {
        scene.miss_effect("recall", (from, holder.unwrap_or(to)), recall.at);
        return false;
    }
    if recall.in_force.is_none() && are_all_told {
        recall.in_force = Some(scene.now());
        scene.count_verdict("recall");
        scene.count_effect("recall");
    }
    true
}
