//! A message arrives once both ends have had their turns, or once its recipient meets a node that holds it.

use std::collections::BTreeMap;

use tom_engine::Port;
use tom_engine::api::{Id, request};

use super::{Promise, SETTLING, Subject, TURN, TURNS};
use crate::play::Player;
use crate::time::{Span, Time};

/// Each holder has asked the others by then, twice. Spec CUS-9.
pub(super) const TWO_ROUNDS: Span = Span::from_secs(30 * 60);
/// After a loss of keys, mail may be unreadable in so many of its recipient's turns. Spec: recovery.
const UNREADABLE_TURNS: u32 = 2;
/// A letter has to be alive when its reader comes.
const LETTER_LIFE: Span = Span::from_secs(23 * 3_600);

pub(super) struct Mail {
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
pub(super) struct Misses {
    count: u32,
    last: Time,
}

impl Mail {
    pub(super) const fn new(number: u32, port: Port, promise: Promise) -> Self {
        Self {
            number,
            port,
            promise,
            turns: 0,
            last_turn_ended: promise.begun,
            holders: BTreeMap::new(),
        }
    }
}

impl Player {
    pub(in crate::play) fn expect_message(&mut self, number: u32, from: u32, to: u32, port: Port) {
        if let Some(promise) = self.expect(Subject::Message(number), from, to) {
            self.recovery.mail.push(Mail::new(number, port, promise));
        }
    }

    /// A message that waits in the store for its reader counts too.
    fn has_arrived(&self, number: u32) -> bool {
        self.sim.ledger.truth.get(number).is_some_and(|told| {
            let is_unread = self.sim.host(told.to).reads_from > told.accepted;
            told.delivered.is_some() || is_unread && told.safe.is_some()
        })
    }

    /// Returns whether to go on watching it. One that has arrived stays until it would have been due, so that the
    /// count of verdicts is true.
    pub(super) fn audit_mail(&mut self, mail: &mut Mail) -> bool {
        let has_arrived = self.has_arrived(mail.number);
        if has_arrived && self.recovery.judged.contains(&mail.promise.key()) || self.is_void(mail) {
            return false;
        }
        self.audit_holders(mail, has_arrived) && self.audit_turns(mail, has_arrived)
    }

    fn is_void(&self, mail: &Mail) -> bool {
        let Mail {
            number, promise, ..
        } = *mail;
        let Promise {
            from, to, begun, ..
        } = promise;
        let told = self.sim.ledger.truth.get(number);
        told.is_none_or(|told| told.ends <= self.now())
            || self.recovery.recalled.contains(&number)
            || self.is_unwanted(&promise)
            || self.had_wrong_clock(from, begun)
            || self.had_wrong_clock(to, begun)
            || self.has_port_changed(number, begun)
            // Its recipient has lost the disk on which the port was open.
            || !self.doors.admits(to, from, mail.port)
    }

    /// Since when the recipient has been online, and would take the message.
    fn takes_since(&self, mail: &Mail) -> Time {
        let to = mail.promise.to;
        self.online_since(to).max(self.refuses_until(mail.number))
    }

    fn audit_turns(&mut self, mail: &mut Mail, has_arrived: bool) -> bool {
        let promise = mail.promise;
        let is_senders_turn = mail.turns.is_multiple_of(2);
        let online = if is_senders_turn {
            self.online_since(promise.from)
        } else {
            self.takes_since(mail)
        };
        let turn_ends = online.max(mail.last_turn_ended).plus(TURN);
        if turn_ends.plus(self.slack(promise.from, promise.to)) > self.now() {
            return true;
        }
        mail.turns += 1;
        mail.last_turn_ended = self.now();
        // It may wait at its recipient for an earlier one.
        let is_there = has_arrived || self.was_admitted(mail.number);
        if is_there && !has_arrived && self.has_lost_records(promise.to, promise.begun) {
            return false;
        }
        if is_senders_turn && !is_there && !self.is_in_outbox(mail.number) {
            if !self.has_lost_records(promise.from, promise.begun) {
                self.judge(&promise, false, "a message has vanished from its outbox");
            }
            return false;
        }
        if mail.turns == TURNS {
            let otherwise = "a message has not arrived after all its turns";
            self.judge(&promise, has_arrived, otherwise);
        }
        mail.turns < TURNS
    }

    fn is_in_outbox(&mut self, number: u32) -> bool {
        let Some(told) = self.sim.ledger.truth.get(number) else {
            return false;
        };
        let id = Id::from(told.id);
        let outbox = self.query(told.from, request::Outbox::new());
        outbox.is_ok_and(|outbox| outbox.iter().any(|message| message.id == id))
    }

    /// Returns whether to go on watching it.
    fn audit_holders(&mut self, mail: &mut Mail, has_arrived: bool) -> bool {
        let promise = mail.promise;
        let holders = self.sim.holders_of(mail.number);
        for holder in &holders {
            mail.holders.entry(*holder).or_insert(self.now());
        }
        mail.holders
            .retain(|holder, since| !self.may_have_dropped(*holder, *since));
        let is_readable = self.has_all_keys(promise.to) && self.has_all_keys(promise.from);
        let is_erased = |holder: &u32| !holders.contains(holder) && !has_arrived;
        if is_readable && mail.holders.keys().any(is_erased) && !self.was_admitted(mail.number) {
            self.judge(
                &promise,
                false,
                "a holder has erased a message that has not arrived",
            );
            return false;
        }
        let mut all = mail.holders.iter();
        if !all.any(|(holder, since)| self.has_handed_over(mail, *holder, *since)) {
            return true;
        }
        if has_arrived || is_readable || self.has_had_time_to_heal(&promise) {
            self.judge(
                &promise,
                has_arrived,
                "a message that a holder has is not read",
            );
            return false;
        }
        mail.holders.clear();
        true
    }

    fn was_admitted(&self, number: u32) -> bool {
        self.sim.ledger.admitted_at(number).is_some()
    }

    fn may_have_dropped(&self, holder: u32, since: Time) -> bool {
        self.has_lost_records(holder, since)
            || self.had_wrong_clock(holder, since)
            || self.faults.of(holder).had_small_tables
            || self.faults.has_struck("turn", &[])
    }

    /// Whether a holder and the recipient have been online together for long enough.
    fn has_handed_over(&self, mail: &Mail, holder: u32, since: Time) -> bool {
        let together = self.takes_since(mail).max(self.sound_since(holder));
        let together = together.max(since);
        // Otherwise the recipient's homes may not have the message yet.
        let is_ring_calm = self.faults.ring_changed.plus(SETTLING) <= together;
        let is_at_hand = self.is_relay(holder) && (is_ring_calm || self.is_village());
        let due = together.plus(if is_at_hand { TURN } else { TWO_ROUNDS });
        due.plus(self.slack(holder, mail.promise.to)) <= self.now()
    }

    /// In so small a network every relay is asked about every message. Spec CUS-4.
    pub(super) const fn is_village(&self) -> bool {
        self.sim.node_count() <= 6
    }

    /// Notes that mail was unreadable, and returns whether that has been so in too many turns. Spec LET-6.
    fn has_had_time_to_heal(&mut self, promise: &Promise) -> bool {
        let Promise {
            from, to, begun, ..
        } = *promise;
        let now = self.now();
        let upset = self.keys_lost_at(to).max(self.keys_lost_at(from));
        let earlier = self.recovery.misses.get(&(from, to)).copied();
        let count = match earlier.filter(|it| upset < Some(it.last)) {
            // Its sender has not been online since.
            Some(earlier) if begun < earlier.last => return false,
            Some(earlier) if self.had_turn(from, earlier.last, LETTER_LIFE) => earlier.count + 1,
            Some(_) | None => 1,
        };
        let misses = Misses { count, last: now };
        self.recovery.misses.insert((from, to), misses);
        let is_durable = |node| self.sim.host(node).machine.setup.settings.durable;
        count > UNREADABLE_TURNS && is_durable(from) && is_durable(to)
    }

    /// Whether a node has had a turn that ended within some time.
    fn had_turn(&self, node: u32, after: Time, within: Span) -> bool {
        let turns = self.recovery.turns.get(&node).into_iter().flatten();
        let period = after.plus(TURN)..after.plus(within);
        turns.into_iter().any(|ended| period.contains(ended))
    }

    /// Notes the end of each node's first minute online.
    pub(super) fn note_turns(&mut self) {
        for node in 0..self.sim.node_count() {
            let ended = self.online_since(node).plus(TURN);
            if ended <= self.now() {
                self.recovery.turns.entry(node).or_default().insert(ended);
            }
        }
    }
}
