//! Mail for an absent node gets a holder, and its sender is told the truth about that. Spec CUS-3, CUS-5, CUS-14.

use tom_engine::api::Id;
use tom_engine::api::reply::Unsettled;
use tom_engine::kinds::{Kind, Promise};

use super::TURN;
use super::mail::{TWO_ROUNDS, in_outbox};
use crate::check::{Invariant, Told};
use crate::play::scene::Scene;
use crate::time::Time;

/// A holder need take no more for one recipient: three quarters of the place quota. Spec CUS-16.
const QUOTA_ENVELOPES: usize = 192;
const QUOTA_SHORT_BYTES: u32 = 49_152;
const QUOTA_LONG_BYTES: u32 = 98_304;
const LONGEST_SHORT_ENVELOPE: u32 = 1_200;
/// More than an envelope adds to its payload.
const OVERHEAD: u32 = 250;

#[derive(Default)]
pub(in crate::play) struct Custody {
    /// The numbers of the messages that have not had to be deposited yet.
    watched: Vec<u32>,
}

impl Custody {
    pub(in crate::play) fn watch(&mut self, number: u32) {
        self.watched.push(number);
    }

    pub(in crate::play) fn audit(&mut self, scene: &mut Scene<'_>) {
        self.watched
            .retain(|number| audit_message(scene, *number) == Some(true));
    }
}

/// Returns whether to go on watching it.
fn audit_message(scene: &mut Scene<'_>, number: u32) -> Option<bool> {
    let told = scene.sim.ledger.truth.get(number)?.clone();
    let Told {
        from, to, accepted, ..
    } = told;
    let is_over = scene.sim.ledger.admitted_at(number).is_some()
        || told.ends <= scene.now()
        || scene.doors.recalled.contains(&number);
    let is_void = scene.doors.was_either_blocked_since(from, to, accepted)
        || scene.faults.runs.has_redated(from, accepted)
        || scene.has_lost_record_of(from, accepted);
    if is_over || is_void {
        return None;
    }
    if !is_due(scene, &told) {
        return Some(true);
    }
    let unsettled = in_outbox(scene, &told)?;
    if may_stay_with_sender(scene, &told, &unsettled) {
        return None;
    }
    scene.sim.tap.count("check", "custody", 1);
    // Only the disks show a copy, and only the sender's says whose it is.
    let mut nodes = 0..scene.sim.node_count();
    let may_be_unseen =
        nodes.any(|node| scene.has_lost_records(node, accepted) || is_diskless(scene, node));
    let is_held = scene.sim.witnesses_of(number) > 0 || may_be_unseen && unsettled.holders > 0;
    if !is_held {
        let what = format!(
            "a message for an absent node has no holder: from node {from} to node {to}, begun at {accepted} s"
        );
        scene.miss(from, &[to], what);
    }
    None
}

/// What it holds now is not on its disk.
fn is_diskless(scene: &Scene<'_>, node: u32) -> bool {
    scene.is_of(node, Kind::WithoutStore) || !scene.sim.host(node).disk.is_idle()
}

/// Whether the sender and a relay have had a turn, while the recipient was away. One that is there may be taking its
/// queue, or have asked for a pause. Spec FLW-15, PAC-8.
fn is_due(scene: &Scene<'_>, told: &Told) -> bool {
    let Told { from, to, .. } = *told;
    if scene.sim.runs(to)
        || !scene.keeps(from, Promise::MailFromIt)
        || !scene.keeps(to, Promise::MailForIt)
    {
        return false;
    }
    let others = (0..scene.sim.node_count()).filter(|node| ![from, to].contains(node));
    let seeds = others.filter(|node| *node < scene.scenario().seeds());
    let holder = seeds.map(|node| scene.serving_since(node)).min();
    let since = scene
        .sender_online_since(told)
        .max(told.accepted)
        .max(holder.unwrap_or(Time::NEVER));
    // A copy for an absent node may take any slow link, and its sender then waits so long. Spec CAR-22, CAR-25.
    let has_carrier = !scene.sim.wires.is_empty();
    let due = since.plus(if has_carrier { TWO_ROUNDS } else { TURN });
    let was_away = || {
        scene
            .sim
            .host(to)
            .uptime
            .between(Time(scene.now().0 - TURN.0), scene.now())
            .0
            == 0
    };
    due <= scene.now() && was_away()
}

fn may_stay_with_sender(scene: &mut Scene<'_>, told: &Told, unsettled: &Unsettled) -> bool {
    // Spec HYB-16.
    let lacks_key =
        unsettled.awaits_key && !(scene.has_all_keys(told.from) && scene.has_all_keys(told.to));
    let mut nodes = 0..scene.sim.node_count();
    lacks_key
        || exceeds_quota(scene, told)
        || scene.had_adversary(told.accepted)
        || nodes.any(|node| scene.was_crowded(node, told.accepted))
}

/// Spec CUS-16.
fn exceeds_quota(scene: &Scene<'_>, told: &Told) -> bool {
    let ledger = &scene.sim.ledger;
    let waiting = ledger.truth.all().filter(|it| {
        it.to == told.to && it.ends > told.accepted && it.safe.is_none_or(|at| at > told.accepted)
    });
    let lengths = waiting.map(|it| it.len + OVERHEAD);
    let (short, long): (Vec<_>, Vec<_>) = lengths.partition(|len| *len <= LONGEST_SHORT_ENVELOPE);
    short.len() + long.len() > QUOTA_ENVELOPES
        || short.iter().sum::<u32>() > QUOTA_SHORT_BYTES
        || long.iter().sum::<u32>() > QUOTA_LONG_BYTES
}

/// A sender has reported so many holders.
pub(in crate::play) fn check_holders(
    scene: &mut Scene<'_>,
    node: u32,
    id: Id,
    claimed: u8,
) -> Option<()> {
    let number = scene.number_of_sent(node, id)?;
    let Told { to, accepted, .. } = *scene.sim.ledger.truth.get(number)?;
    // A NO_KEY leaves no trace of a copy. Spec LET-5.
    let may_be_wiped =
        !scene.has_all_keys(to) || !scene.has_all_keys(node) || scene.had_adversary(accepted);
    // The copies of a message in an earlier release's records are not known.
    let has_records = scene
        .run
        .plan
        .engine
        .is_some_and(|it| it.records_of.is_some());
    let is_inherited = has_records && !scene.sim.is_deposited(number);
    if claimed == 0 || is_inherited || may_be_wiped || is_diskless(scene, node) {
        return None;
    }
    let others = (0..scene.sim.node_count()).filter(|other| *other != node);
    let unseen = others.filter(|other| {
        is_diskless(scene, *other)
            || scene.has_lost_records(*other, accepted)
            || scene.was_crowded(*other, accepted)
    });
    let most = unseen.count() + scene.sim.witnesses_of(number);
    scene.sim.tap.count("check", "claim", 1);
    if usize::from(claimed) > most {
        let what =
            format!("message {number} is called kept by {claimed} nodes, and {most} have had it");
        scene.check_between(node, &[to], Err((Invariant::Converges, what)));
    }
    Some(())
}
