//! A message arrives once both ends have had their turns, or once its recipient meets a node that holds it.

use std::collections::{BTreeMap, BTreeSet};

use tom_engine::Port;
use tom_engine::api::{Id, request};

use super::{Promise, SETTLING, TURN, TURNS};
use crate::play::scene::Scene;
use crate::time::{Span, Time};

/// Each holder has asked the others by then, twice. Spec CUS-9.
pub(super) const TWO_ROUNDS: Span = Span::from_secs(30 * 60);
/// After a loss of keys, mail may be unreadable in so many of its recipient's turns. Spec: recovery.
const UNREADABLE_TURNS: u32 = 2;
/// A letter has to be alive when its reader comes.
const LETTER_LIFE: Span = Span::from_secs(23 * 3_600);

struct Mail {
    number: u32,
    port: Port,
    promise: Promise,
    turns: u32,
    last_turn_ended: Time,
    /// Since when each has had a copy.
    holders: BTreeMap<u32, Time>,
}

/// The turns in which a recipient that has lost its keys could not read a sender's mail.
#[derive(Clone, Copy)]
struct Misses {
    count: u32,
    last: Time,
}

impl Mail {
    const fn new(number: u32, port: Port, promise: Promise) -> Self {
        Self {
            number,
            port,
            promise,
            turns: 0,
            last_turn_ended: promise.begun,
            holders: BTreeMap::new(),
        }
    }

    fn judge(&self, scene: &mut Scene<'_>, is_kept: bool, otherwise: &str) {
        let requests = scene.requests_behind_message(self.number);
        self.promise.judge(scene, &requests, is_kept, otherwise);
    }
}

#[derive(Default)]
pub(in crate::play) struct Deliveries {
    watched: Vec<Mail>,
    /// By sender and recipient.
    misses: BTreeMap<(u32, u32), Misses>,
    /// When each node has been online for a turn.
    turns: BTreeMap<u32, BTreeSet<Time>>,
}

impl Deliveries {
    pub(in crate::play) fn watch(&mut self, number: u32, port: Port, promise: Promise) {
        self.watched.push(Mail::new(number, port, promise));
    }

    pub(in crate::play) fn audit(&mut self, scene: &mut Scene<'_>) {
        self.note_turns(scene);
        let mut watched = std::mem::take(&mut self.watched);
        watched.retain_mut(|mail| self.audit_mail(scene, mail));
        self.watched = watched;
    }

    /// Returns whether to go on watching it. One that has arrived stays until it would have been due, so that the
    /// count of verdicts is true.
    fn audit_mail(&mut self, scene: &mut Scene<'_>, mail: &mut Mail) -> bool {
        let has_arrived = has_arrived(scene, mail.number);
        if has_arrived && mail.promise.is_judged(scene) || is_void(scene, mail) {
            return false;
        }
        self.audit_holders(scene, mail, has_arrived) && audit_turns(scene, mail, has_arrived)
    }

    /// Returns whether to go on watching it.
    fn audit_holders(&mut self, scene: &mut Scene<'_>, mail: &mut Mail, has_arrived: bool) -> bool {
        let promise = mail.promise;
        let holders = scene.sim.holders_of(mail.number);
        for holder in &holders {
            mail.holders.entry(*holder).or_insert(scene.now());
        }
        mail.holders
            .retain(|holder, since| !may_have_dropped(scene, *holder, *since));
        let is_readable = scene.has_all_keys(promise.to) && scene.has_all_keys(promise.from);
        let is_erased = |holder: &u32| !holders.contains(holder) && !has_arrived;
        if is_readable && mail.holders.keys().any(is_erased) && !was_admitted(scene, mail.number) {
            mail.judge(
                scene,
                false,
                "a holder has erased a message that has not arrived",
            );
            return false;
        }
        let mut all = mail.holders.iter();
        if !all.any(|(holder, since)| has_handed_over(scene, mail, *holder, *since)) {
            return true;
        }
        if has_arrived || is_readable || self.has_had_time_to_heal(scene, &promise) {
            mail.judge(
                scene,
                has_arrived,
                "a message that a holder has is not read",
            );
            return false;
        }
        mail.holders.clear();
        true
    }

    /// Notes that mail was unreadable, and returns whether that has been so in too many turns. Spec LET-6.
    fn has_had_time_to_heal(&mut self, scene: &Scene<'_>, promise: &Promise) -> bool {
        let Promise {
            from, to, begun, ..
        } = *promise;
        let now = scene.now();
        let upset = scene.keys_lost_at(to).max(scene.keys_lost_at(from));
        let earlier = self.misses.get(&(from, to)).copied();
        let count = match earlier.filter(|it| upset < Some(it.last)) {
            // Its sender has not been online since.
            Some(earlier) if begun < earlier.last => return false,
            Some(earlier) if self.had_turn(from, earlier.last, LETTER_LIFE) => earlier.count + 1,
            Some(_) | None => 1,
        };
        let misses = Misses { count, last: now };
        self.misses.insert((from, to), misses);
        let is_durable = |node| scene.sim.host(node).machine.setup.settings.durable;
        count > UNREADABLE_TURNS && is_durable(from) && is_durable(to)
    }

    /// Whether a node has had a turn that ended within some time.
    fn had_turn(&self, node: u32, after: Time, within: Span) -> bool {
        let turns = self.turns.get(&node).into_iter().flatten();
        let period = after.plus(TURN)..after.plus(within);
        turns.into_iter().any(|ended| period.contains(ended))
    }

    /// Notes the end of each node's first minute online.
    fn note_turns(&mut self, scene: &Scene<'_>) {
        for node in 0..scene.sim.node_count() {
            let ended = scene.online_since(node).plus(TURN);
            if ended <= scene.now() {
                self.turns.entry(node).or_default().insert(ended);
            }
        }
    }
}

/// A message that waits in the store for its reader counts too.
fn has_arrived(scene: &Scene<'_>, number: u32) -> bool {
    scene.sim.ledger.truth.get(number).is_some_and(|told| {
        let is_unread = scene.sim.host(told.to).reads_from > told.accepted;
        told.delivered.is_some() || is_unread && told.safe.is_some()
    })
}

fn is_void(scene: &Scene<'_>, mail: &Mail) -> bool {
    let Mail {
        number, promise, ..
    } = *mail;
    let Promise {
        from, to, begun, ..
    } = promise;
    let told = scene.sim.ledger.truth.get(number);
    told.is_none_or(|told| told.ends <= scene.now())
        || scene.doors.recalled.contains(&number)
        || promise.is_unwanted(scene)
        || scene.had_wrong_clock(from, begun)
        || scene.had_wrong_clock(to, begun)
        || scene.has_port_changed(number, begun)
        // Its recipient has lost the disk on which the port was open.
        || !scene.doors.admits(to, from, mail.port)
}

/// Since when the recipient has been online, and would take the message.
fn takes_since(scene: &Scene<'_>, mail: &Mail) -> Time {
    let to = mail.promise.to;
    scene.online_since(to).max(scene.refuses_until(mail.number))
}

fn audit_turns(scene: &mut Scene<'_>, mail: &mut Mail, has_arrived: bool) -> bool {
    let promise = mail.promise;
    let is_senders_turn = mail.turns.is_multiple_of(2);
    let online = if is_senders_turn {
        scene.online_since(promise.from)
    } else {
        takes_since(scene, mail)
    };
    let turn_ends = online.max(mail.last_turn_ended).plus(TURN);
    if turn_ends.plus(scene.slack(promise.from, promise.to)) > scene.now() {
        return true;
    }
    mail.turns += 1;
    mail.last_turn_ended = scene.now();
    // It may wait at its recipient for an earlier one.
    let is_there = has_arrived || was_admitted(scene, mail.number);
    if is_there && !has_arrived && scene.has_lost_records(promise.to, promise.begun) {
        return false;
    }
    if is_senders_turn && !is_there && !is_in_outbox(scene, mail.number) {
        if !scene.has_lost_records(promise.from, promise.begun) {
            mail.judge(scene, false, "a message has vanished from its outbox");
        }
        return false;
    }
    if mail.turns == TURNS {
        let otherwise = "a message has not arrived after all its turns";
        mail.judge(scene, has_arrived, otherwise);
    }
    mail.turns < TURNS
}

fn is_in_outbox(scene: &mut Scene<'_>, number: u32) -> bool {
    let Some(told) = scene.sim.ledger.truth.get(number) else {
        return false;
    };
    let id = Id::from(told.id);
    let outbox = scene.query(told.from, request::Outbox::new());
    outbox.is_ok_and(|outbox| outbox.iter().any(|message| message.id == id))
}

fn was_admitted(scene: &Scene<'_>, number: u32) -> bool {
    scene.sim.ledger.admitted_at(number).is_some()
}

fn may_have_dropped(scene: &Scene<'_>, holder: u32, since: Time) -> bool {
    scene.has_lost_records(holder, since)
        || scene.had_wrong_clock(holder, since)
        || scene.faults.of(holder).had_small_tables
        || scene.faults.has_struck("turn", &[])
}

/// Whether a holder and the recipient have been online together for long enough.
fn has_handed_over(scene: &Scene<'_>, mail: &Mail, holder: u32, since: Time) -> bool {
    let together = takes_since(scene, mail).max(scene.sound_since(holder));
    let together = together.max(since);
    // Otherwise the recipient's homes may not have the message yet.
    let is_ring_calm = scene.faults.ring_changed.plus(SETTLING) <= together;
    let is_at_hand = scene.is_relay(holder) && (is_ring_calm || scene.is_village());
    let due = together.plus(if is_at_hand { TURN } else { TWO_ROUNDS });
    due.plus(scene.slack(holder, mail.promise.to)) <= scene.now()
}
