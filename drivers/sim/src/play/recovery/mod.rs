//! What a hunt demands once the faults are over. Spec: recovery.
//!
//! Each demand follows from what has happened in the run, and no event states one. So the shrinker may delete any.

mod audit;
mod carriers;
mod ends;
mod mail;
mod recall;
mod rendezvous;
mod rest;

use std::collections::{BTreeMap, BTreeSet};

use super::{Player, Task};
use crate::check::Invariant;
use crate::time::{Span, Time};

/// Two nodes have settled after this long without a fault or a change.
pub(crate) const SETTLING: Span = Span::from_secs(120);
/// What is begun between settled nodes is done within this time.
const WITHIN: Span = Span::from_secs(60);
/// A turn online, and how many of those the two ends of a message need together.
pub(crate) const TURN: Span = Span::from_secs(60);
pub(crate) const TURNS: u32 = 6;
/// Two nodes that are online together have had all their turns after this long.
const ALL_TURNS: Span = Span(TURN.0 * TURNS as u64);
/// Their names in a hunt's report.
pub(crate) const PROMISES: [&str; 10] = [
    "message",
    "recall",
    "call",
    "lookup",
    "file",
    "fetch",
    "post",
    "publication",
    "revocation",
    "effect",
];

/// What a user has begun, by its number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub(super) enum Subject {
    Message(u32),
    Call(usize),
    /// A call whose provider the directory has to name.
    Lookup(usize),
    File(usize),
    /// With the time of its post.
    Fetch(usize, Time),
    Post(usize),
    Publication(usize),
}

#[derive(Clone, Copy)]
pub(super) struct Promise {
    subject: Subject,
    from: u32,
    to: u32,
    begun: Time,
}

impl Promise {
    const fn key(&self) -> (Subject, u32) {
        (self.subject, self.to)
    }
}

#[derive(Default)]
pub(super) struct Recovery {
    mail: Vec<mail::Mail>,
    recalls: Vec<recall::Recall>,
    /// The numbers of their messages.
    recalled: BTreeSet<u32>,
    /// The files and posts, which outlast a fault.
    lasting: Vec<Promise>,
    judged: BTreeSet<(Subject, u32)>,
    /// By sender and recipient.
    misses: BTreeMap<(u32, u32), mail::Misses>,
    /// When each node has been online for a turn.
    turns: BTreeMap<u32, BTreeSet<Time>>,
    /// When a user has last done something.
    pub(super) acted_at: Time,
    meter: Option<rest::Meter>,
    rendezvous: rendezvous::Rendezvous,
    is_auditing: bool,
}

impl Player {
    pub(super) fn count_promise(&mut self, kind: &'static str) {
        self.sim.tap.count("made", kind, 1);
    }

    /// Call it once for a promise that nothing has excused, so that the run would fail if it were broken.
    pub(super) fn count_verdict(&mut self, kind: &'static str) {
        self.sim.tap.count("promise", kind, 1);
    }

    /// Whether either user has said no.
    fn is_unwanted(&self, promise: &Promise) -> bool {
        let Promise { from, to, .. } = *promise;
        self.doors.was_either_blocked_since(from, to, promise.begun)
    }

    /// Notes that something begins now. Whether it had to succeed is judged when its time is over.
    pub(super) fn expect(&mut self, subject: Subject, from: u32, to: u32) -> Option<Promise> {
        let promise = self.is_hunt().then_some(Promise {
            subject,
            from,
            to,
            begun: self.now(),
        })?;
        self.count_promise(subject.into());
        let within = Span(WITHIN.0 + self.slack(from, to).0);
        self.later(within, from, Task::CheckRecovered(promise));
        if matches!(subject, Subject::File(_) | Subject::Post(_)) {
            self.recovery.lasting.push(promise);
        }
        Some(promise)
    }

    pub(super) fn check_recovered(&mut self, promise: &Promise) {
        let Promise {
            from, to, begun, ..
        } = *promise;
        // The way of these is the ring, which keeps the directory, or the other subscribers.
        let takes_any_relay = matches!(
            promise.subject,
            Subject::Lookup(_) | Subject::Publication(_)
        );
        let has_lost_way = takes_any_relay && self.faults.ring_changed.plus(SETTLING) > begun;
        if self.was_settled(from, to, begun)
            && !has_lost_way
            && !self.is_unwanted(promise)
            && let Some((is_kept, otherwise)) = self.verdict_on(promise)
        {
            self.judge(
                promise,
                is_kept,
                &format!("{otherwise} in a settled network"),
            );
        }
    }

    /// Whether it is kept, and what to say if not. `None` if it has lapsed.
    fn verdict_on(&self, promise: &Promise) -> Option<(bool, &'static str)> {
        let Promise {
            from, to, begun, ..
        } = *promise;
        // These go over other members, of which an end may have blocked some.
        let is_passed_on = !self.doors.is_in_a_block(from) && !self.doors.is_in_a_block(to);
        let are_members = is_passed_on && self.group.has_stayed(from) && self.group.has_stayed(to);
        let is_alive = |since| self.now().since(since) < super::group::LIFE;
        match promise.subject {
            Subject::Message(number) => {
                let told = self.sim.ledger.truth.get(number)?;
                let is_wanted = told.ends > self.now() && !self.recovery.recalled.contains(&number);
                let is_due = is_wanted
                    && !self.has_port_changed(number, begun)
                    && self.refuses_until(number) <= begun;
                is_due.then_some((told.proven.is_some(), "a message is not proven"))
            }
            Subject::Call(number) => {
                let is_replied = self.calls.was_replied(number);
                (!self.calls.may_be_refused(number)).then_some((is_replied, "a call has no reply"))
            }
            Subject::Lookup(number) => Some((
                self.calls.was_replied(number),
                "a listed service is not reached",
            )),
            Subject::File(file) if self.files.was_refused(file) => None,
            Subject::Fetch(file, _) if self.files.refused.contains(&(to, file)) => None,
            Subject::File(number) => Some((self.files.is_done(number), "a file is not done")),
            Subject::Fetch(file, posted) => {
                let has_it = self.sim.has_file(to, &file.to_string());
                let is_misdated = [from, to]
                    .iter()
                    .any(|end| self.had_wrong_clock(*end, posted));
                let is_offered = is_alive(posted) && !is_misdated;
                (are_members && is_offered).then_some((has_it, "a posted file is not fetched"))
            }
            Subject::Post(number) => {
                let is_proven = self.group.is_proven(number, to);
                (are_members && is_alive(begun)).then_some((is_proven, "a post is not proven"))
            }
            Subject::Publication(number) => {
                let is_read = self.topic.has_read(number, to);
                let is_due = is_passed_on && !self.may_shut_out(to, from);
                is_due.then_some((is_read, "a publication is missed"))
            }
        }
    }

    fn judge(&mut self, promise: &Promise, is_kept: bool, otherwise: &str) {
        let Promise {
            from, to, begun, ..
        } = *promise;
        if self.recovery.judged.insert(promise.key()) {
            self.count_verdict(promise.subject.into());
            if self.is_guest(from) || self.is_guest(to) {
                self.sim.tap.count("check", "guest", 1);
            }
            for request in self.requests_behind(promise) {
                self.count_effect(request);
            }
        }
        if !is_kept {
            let what = format!("{otherwise}: from node {from} to node {to}, begun at {begun} s");
            self.check_between(from, &[to], Err((Invariant::Converges, what)));
        }
    }

    /// The requests whose effect a kept promise shows.
    fn requests_behind(&self, promise: &Promise) -> Vec<&'static str> {
        match promise.subject {
            Subject::Message(number) => self.requests_behind_message(number),
            Subject::Call(number) => self.calls.requests_behind(number),
            Subject::Lookup(_) => vec!["serve"],
            Subject::File(_) => vec!["send_file", "get_file"],
            Subject::Fetch(..) => vec!["post_file", "fetch_file"],
            Subject::Post(_) => vec!["post"],
            Subject::Publication(_) => vec!["subscribe", "publish"],
        }
    }
}
