//! A message arrives once both ends have had their turns, or once its recipient meets a node that holds it.

use std::collections::BTreeMap;

use tom_engine::Port;
use tom_engine::api::reply::Unsettled;
use tom_engine::api::{Id, request};
use tom_engine::kinds::Promise::{Healing, MailForIt, MailFromIt};

use super::healing::{Healings, is_readable, keys_lost_between};
use super::{Promise, SETTLING, TURN, TURNS};
use crate::check::Told;
use crate::play::scene::Scene;
use crate::time::{Span, Time};

/// Each holder has asked the others by then, twice. Spec CUS-9.
pub(super) const TWO_ROUNDS: Span = Span::from_secs(30 * 60);
/// A holder wipes a copy by its own clock, which the hunt draws up to a minute from its sender's. An expiry is also
/// rounded down. Spec CUS-11.
const CLOCK_ERROR: Span = Span::from_secs(61);

struct Mail {
    number: u32,
    port: Port,
    promise: Promise,
    turns: u32,
    last_turn_ended: Time,
    /// Since when each has had a copy.
    holders: BTreeMap<u32, Time>,
    /// When it has first had a holder.
    deposited: Option<Time>,
}

#[derive(Default)]
pub(in crate::play) struct Deliveries {
    watched: Vec<Mail>,
    healings: Healings,
}

impl Deliveries {
    pub(in crate::play) fn watch(&mut self, number: u32, port: Port, promise: Promise) {
        self.watched.push(Mail {
            number,
            port,
            promise,
            turns: 0,
            last_turn_ended: promise.begun,
            holders: BTreeMap::new(),
            deposited: None,
        });
    }

    pub(in crate::play) fn audit(&mut self, scene: &mut Scene<'_>) {
        self.healings.note_turns(scene);
        self.watched
            .retain_mut(|mail| mail.audit(scene, &mut self.healings));
    }
}

impl Mail {
    /// Returns whether to go on watching it. One that has arrived stays until it would have been due, so that the
    /// count of verdicts is true.
    fn audit(&mut self, scene: &mut Scene<'_>, healings: &mut Healings) -> bool {
        let Some(told) = scene.sim.ledger.truth.get(self.number).cloned() else {
            return false;
        };
        if has_arrived(scene, &told) && self.promise.is_judged(scene) || self.is_void(scene, &told)
        {
            return false;
        }
        if scene.sim.is_recalled_anywhere(self.number) && !scene.had_adversary(told.accepted) {
            self.judge(scene, false, "a message is recalled without a decision");
            return false;
        }
        self.audit_holders(scene, &told, healings) && self.audit_turns(scene, &told)
    }

    fn judge(&self, scene: &mut Scene<'_>, is_kept: bool, otherwise: &str) {
        let requests = scene.requests_behind_message(self.number);
        self.promise.judge(scene, &requests, is_kept, otherwise);
    }

    /// Spec: recovery, PRT-6.
    fn is_void(&self, scene: &Scene<'_>, told: &Told) -> bool {
        told.ends <= scene.now()
            || scene.doors.recalled.contains(&self.number)
            || self.promise.is_unwanted(scene)
            || scene.faults.runs.is_misdated(told.from, told.accepted)
            || scene.has_port_changed(self.number, self.promise.begun)
            // Its recipient has lost the disk on which the port was open.
            || !scene.doors.admits(told.to, told.from, self.port)
    }

    /// Since when the recipient has been online, and would take the message.
    fn takes_since(&self, scene: &Scene<'_>) -> Time {
        let online = scene.online_since(self.promise.to);
        online.max(scene.refuses_until(self.number))
    }

    /// Returns whether to go on watching it.
    fn audit_turns(&mut self, scene: &mut Scene<'_>, told: &Told) -> bool {
        let Promise {
            from, to, begun, ..
        } = self.promise;
        let is_senders_turn = self.turns.is_multiple_of(2);
        let (sends, takes) = (scene.sender_online_since(told), self.takes_since(scene));
        let online = match (passes_through_holders(scene, told), is_senders_turn) {
            (true, true) => sends,
            (true, false) => takes,
            (false, _) => sends.max(takes),
        };
        let turn_ends = online.max(self.last_turn_ended).plus(TURN);
        if turn_ends.plus(scene.slack(from, to)) > scene.now() {
            return true;
        }
        self.last_turn_ended = scene.now();
        if scene.faults.runs.has_redated(from, begun) {
            return !self.holders.is_empty();
        }
        // It may wait at its recipient for an earlier one.
        let has_arrived = has_arrived(scene, told);
        let is_there = has_arrived || was_admitted(scene, self.number);
        if is_there && !has_arrived && scene.has_lost_records(to, begun) {
            return false;
        }
        if is_senders_turn && !is_there && in_outbox(scene, told).is_none() {
            return self.audit_absence(scene, told);
        }
        self.turns += 1;
        if self.turns == TURNS {
            self.judge(
                scene,
                has_arrived,
                "a message has not arrived after all its turns",
            );
        }
        self.turns < TURNS
    }

    /// Its sender does not list it. Returns whether to go on watching it.
    fn audit_absence(&self, scene: &mut Scene<'_>, told: &Told) -> bool {
        if scene.has_lost_record_of(told.from, told.accepted) {
            return !self.holders.is_empty();
        }
        // A run with other settings may leave its record for a later one. Spec DRV-17, DRV-43.
        let runs = &scene.faults.runs;
        let [then, now] = [runs.at(told.from, told.accepted), runs.last(told.from)];
        if then.map(|run| &run.kinds) != now.map(|run| &run.kinds) {
            return true;
        }
        self.judge(scene, false, "a message has vanished from its outbox");
        false
    }

    /// Returns whether to go on watching it.
    fn audit_holders(
        &mut self,
        scene: &mut Scene<'_>,
        told: &Told,
        healings: &mut Healings,
    ) -> bool {
        let holders = scene.sim.holders_of(self.number);
        // A later copy may have a wrong date.
        if !holders.is_empty() && !scene.faults.runs.has_redated(told.from, told.accepted) {
            self.deposited.get_or_insert(scene.now());
            for holder in &holders {
                self.holders.entry(*holder).or_insert(scene.now());
            }
        }
        let Some(deposited) = self.deposited else {
            return true;
        };
        let has_arrived = has_arrived(scene, told);
        self.holders.retain(|holder, since| {
            holders.contains(holder) || !may_have_dropped(scene, *holder, *since)
        });
        let is_readable = is_readable(scene, told, deposited);
        let is_erased = self.holders.keys().any(|holder| !holders.contains(holder));
        let is_missing = !has_arrived && !was_admitted(scene, self.number);
        if is_erased && is_readable && is_missing && scene.now().plus(CLOCK_ERROR) < told.ends {
            self.judge(
                scene,
                false,
                "a holder has erased a message that has not arrived",
            );
            return false;
        }
        let mut all = self.holders.iter();
        if !all.any(|(holder, since)| self.has_handed_over(scene, *holder, *since)) {
            return true;
        }
        if !has_arrived
            && was_admitted(scene, self.number)
            && scene.has_lost_records(told.to, told.accepted)
        {
            return false;
        }
        if has_arrived || is_readable || healings.is_overdue(scene, told) {
            self.judge(
                scene,
                has_arrived,
                "a message that a holder has is not read",
            );
            return false;
        }
        self.holders.clear();
        true
    }

    /// Whether a holder and the recipient have been online together for long enough.
    fn has_handed_over(&self, scene: &Scene<'_>, holder: u32, since: Time) -> bool {
        let to = self.promise.to;
        let together = self
            .takes_since(scene)
            .max(scene.holding_since(holder))
            .max(since);
        // Otherwise the recipient's homes may not have the message yet.
        let is_ring_calm = scene.faults.ring_changed.plus(SETTLING) <= together;
        let is_at_hand = scene.is_relay(holder) && (is_ring_calm || scene.is_village());
        let due = together.plus(if is_at_hand { TURN } else { TWO_ROUNDS });
        due.plus(scene.slack(holder, to)) <= scene.now() && reads_held_mail(scene, to)
    }
}

/// A run without a store leaves it for the next, if it may be sealed to stored keys. Spec LET-8.
fn reads_held_mail(scene: &Scene<'_>, node: u32) -> bool {
    scene.keeps(node, MailForIt) && !scene.lacks_its_store(node)
}

/// Otherwise its two ends have to be online together.
fn passes_through_holders(scene: &Scene<'_>, told: &Told) -> bool {
    let Told { from, to, .. } = *told;
    let has_keys = keys_lost_between(scene, from, to).is_none();
    scene.keeps(from, MailFromIt)
        && reads_held_mail(scene, to)
        && (has_keys || scene.keeps(from, Healing) && scene.keeps(to, Healing))
}

/// A message that waits in the store for its reader counts too.
fn has_arrived(scene: &Scene<'_>, told: &Told) -> bool {
    let is_unread = scene.sim.host(told.to).reads_from > told.accepted;
    told.delivered.is_some() || is_unread && told.safe.is_some()
}

fn was_admitted(scene: &Scene<'_>, number: u32) -> bool {
    scene.sim.ledger.admitted_at(number).is_some()
}

pub(super) fn in_outbox(scene: &mut Scene<'_>, told: &Told) -> Option<Unsettled> {
    let outbox = scene.query(told.from, request::Outbox::new()).ok()?;
    let id = Id::from(told.id);
    outbox.into_iter().find(|message| message.id == id)
}

fn may_have_dropped(scene: &mut Scene<'_>, holder: u32, since: Time) -> bool {
    scene.has_lost_decisions(holder, since)
        || scene.had_adversary(since)
        || scene.was_crowded(holder, since)
}
