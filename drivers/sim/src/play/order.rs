//! A message comes after the earlier ones of its sender, or says that it is late. That holds across its recipient's
//! restarts too, and it is late only if it was missing for long. Spec ORD-3, ORD-5, ORD-6, ORD-10.

use std::collections::BTreeMap;

use tom_core::api::MessageState;
use tom_engine::kinds::{Kind, Promise};
use tom_engine::{Message, Port};

use super::recovery::SETTLING;
use super::scene::Scene;
use crate::check::Told;
use crate::draw::Chance;
use crate::scenario::model::{Loss, Nat};
use crate::time::{Span, Time};

/// A recipient that is away for no longer than this has no gap that outlasts the gap wait.
const SHORT_ABSENCE: Span = Span::from_secs(4);

/// Longer ones may wait for a narrow line for longer than the gap wait.
const SHORT_MESSAGE: u32 = 200;

/// A message's number, and when it was handed over.
type Handed = (u32, Time);

/// What a recipient has handed over of one sender's messages to one port.
#[derive(Default)]
struct Queue {
    /// Each that was the newest so far.
    newest: Vec<Handed>,
    /// The newest in the recipient's last run, with the number of that run's start.
    newest_of_run: Option<(u32, Handed)>,
}

#[derive(Default)]
pub(super) struct Order {
    /// By sender, recipient and port.
    queues: BTreeMap<(u32, u32, Port), Queue>,
    /// The messages that were late when they first came, each with the first that has overtaken it.
    late: BTreeMap<u32, Handed>,
}

impl Order {
    pub(super) fn check(&mut self, scene: &mut Scene<'_>, node: u32, message: &Message) {
        let found = scene.sim.ledger.find(message.id);
        let Some((told, _)) = found.filter(|_| scene.is_hunt()) else {
            return;
        };
        // One from an earlier release's records gets its number only now, which says nothing of when it was written.
        if told.accepted == scene.now() {
            return;
        }
        let Told { number, from, .. } = *told;
        let queue = self.queues.entry((from, node, message.port)).or_default();
        let (start, this) = (scene.state(node).starts, (number, scene.now()));
        let in_run = queue
            .newest_of_run
            .filter(|(run, (later, _))| *run == start && *later > number);
        queue.newest_of_run = in_run.or(Some((start, this)));
        let later = &queue.newest[queue.newest.partition_point(|(it, _)| *it <= number)..];
        let (Some(&first), Some(&last)) = (later.first(), later.last()) else {
            return queue.newest.push(this);
        };
        let fault = match (told.deliveries, message.late) {
            (1, true) => {
                self.late.insert(number, first);
                needless_lateness(scene, told, first)
            }
            (1, false) => unmarked(scene, told, last),
            (_, true) => None,
            (_, false) => {
                let is_confirmed = |(later, _): &Handed| {
                    scene
                        .sim
                        .ledger
                        .entry(*later)
                        .is_some_and(|it| it.is_confirmed)
                };
                let confirmed = self.late.get(&number).copied().filter(is_confirmed);
                let overtaker = in_run.map(|(_, handed)| handed).or(confirmed);
                // Its place and its mark may have been among the writes that a crash has cost.
                let since = told.delivered.unwrap_or_default().min(first.1);
                let what = overtaker.and_then(|(later, _)| unmarked(scene, told, (later, since)));
                what.map(|what| format!("after a restart, {what}"))
            }
        };
        if let Some(what) = fault {
            scene.miss(node, &[from], what);
        }
    }
}

fn unmarked(scene: &Scene<'_>, told: &Told, (later, since): Handed) -> Option<String> {
    let number = told.number;
    is_order_known(scene, told, since)
        .then(|| format!("message {number} comes after message {later}, and is not called late"))
}

fn needless_lateness(scene: &Scene<'_>, told: &Told, (later, since): Handed) -> Option<String> {
    if scene.doors.recalled.contains(&told.number) {
        return None;
    }
    let why = if told.safe.is_some_and(|safe| safe < since) {
        "its recipient had it by then"
    } else if was_way_clear(scene, told) {
        "nothing was lost for long"
    } else {
        return None;
    };
    let number = told.number;
    is_order_known(scene, told, told.accepted)
        .then(|| format!("message {number} is overtaken by message {later}, although {why}"))
}

/// Whether nothing but a short restart of its recipient has been in the way of a message between two computers.
fn was_way_clear(scene: &Scene<'_>, told: &Told) -> bool {
    let Told {
        from, to, accepted, ..
    } = *told;
    let since = Time(accepted.0.saturating_sub(SETTLING.0));
    let is_plain = |node: u32| {
        let (host, of_node) = (scene.sim.host(node), scene.faults.of(node));
        let mut runs = scene.faults.runs.since(node, since);
        runs.all(|run| run.kinds == [Kind::Default])
            && host.machine.nat == Nat::None
            && of_node.unsound_until <= since
            && !scene.faults.has_struck("move", &[node])
            && !scene.has_lost_decisions(node, Time::ZERO)
            && !scene.doors.was_either_blocked_since(from, to, since)
    };
    let online = scene.sim.host(to).uptime.between(since, scene.now());
    let topology = &scene.scenario().topology;
    is_plain(from)
        && is_plain(to)
        && scene.online_since(from) <= since
        && scene.now().since(since).0 <= online.0 + SHORT_ABSENCE.0
        && !scene.has_port_changed(told.number, since)
        // A stranger may be slowed. Spec PAC-3.
        && scene.sim.ledger.has_proven(to, from, Time::ZERO)
        && scene.sim.wires.is_empty()
        && topology.loss == Loss::Bernoulli(Chance::NEVER)
        && told.len <= SHORT_MESSAGE
}

/// `overtaken` is when its recipient has handed over a later one. Spec: order, "Receiving".
fn is_order_known(scene: &Scene<'_>, told: &Told, overtaken: Time) -> bool {
    let Told {
        from, to, accepted, ..
    } = *told;
    // The later ones do not name a message that their sender no longer has, unless it was recalled. Spec ORD-12.
    let is_recalled = scene.doors.recalled.contains(&told.number);
    let is_given_up = told.state == MessageState::Expired && !is_recalled
        || scene.has_lost_record_of(from, accepted)
        || scene.was_of(from, Kind::WithoutStore, accepted)
            && scene.state(from).started_at > accepted;
    !is_given_up
        && !scene.has_lost_records(to, overtaken)
        && scene.have_kept([from, to], Promise::Order, accepted)
}
