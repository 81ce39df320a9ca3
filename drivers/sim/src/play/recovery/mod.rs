//! What a hunt demands once the faults are over. Spec: recovery.
//!
//! Each demand follows from what has happened in the run, and no event states one. So the shrinker may delete any.

mod audit;

use super::{Player, Task};
use crate::check::Invariant;
use crate::time::{Span, Time};

/// The network has settled after this long without a fault or a change.
pub(crate) const SETTLING: Span = Span::from_secs(120);
/// What is begun in a settled network is done within this time.
const WITHIN: Span = Span::from_secs(60);
/// A turn online, and how many of those the two ends of a message need together.
pub(crate) const TURN: Span = Span::from_secs(60);
pub(crate) const TURNS: u32 = 6;
/// Their names in a hunt's report.
pub(crate) const PROMISES: [&str; 9] = [
    "message",
    "call",
    "lookup",
    "file",
    "fetch",
    "post",
    "publication",
    "mail",
    "revocation",
];

/// What a user has begun, by its number.
#[derive(Clone, Copy, strum::IntoStaticStr)]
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

#[derive(Default)]
pub(super) struct Recovery {
    mail: Vec<audit::Mail>,
    transfers: Vec<(usize, Promise)>,
    is_auditing: bool,
}

impl Player<'_> {
    /// Since when there has been no fault, and the seed nodes have run.
    fn faultless_since(&self) -> Time {
        let seeds = (0..self.scenario().seeds()).map(|seed| self.up_since(seed));
        let spells = [self.faults.cuts, self.faults.others].map(|spells| spells.over_since());
        seeds.chain(spells).max().unwrap_or_default()
    }

    fn up_since(&self, node: u32) -> Time {
        let host = self.sim.host(node);
        if host.is_up() {
            host.started_at
        } else {
            Time::NEVER
        }
    }

    /// Since when two nodes have run in a network in which nothing has failed or changed.
    fn calm_since(&self, one: u32, other: u32) -> Time {
        let both_up = self.up_since(one).max(self.up_since(other));
        both_up.max(self.faultless_since()).max(self.faults.changed)
    }

    /// Whether either user has said no, or may have.
    fn is_unwanted(&self, promise: &Promise) -> bool {
        let Promise { from, to, .. } = *promise;
        let decided = self.doors.changed(from).max(self.doors.changed(to));
        decided >= promise.begun || self.doors.is_either_blocked(from, to)
    }

    /// Notes that something begins now. Whether it had to succeed is judged when its time is over.
    pub(super) fn expect(&mut self, subject: Subject, from: u32, to: u32) -> Option<Promise> {
        let promise = self.is_hunt().then_some(Promise {
            subject,
            from,
            to,
            begun: self.now(),
        })?;
        self.later(WITHIN, from, Task::CheckRecovered(promise));
        Some(promise)
    }

    pub(super) fn expect_message(
        &mut self,
        number: u32,
        from: u32,
        to: u32,
        port: tom_engine::Port,
    ) {
        if let Some(promise) = self.expect(Subject::Message(number), from, to) {
            self.recovery
                .mail
                .push(audit::Mail::new(number, port, promise));
        }
    }

    pub(super) fn expect_file(&mut self, number: usize, from: u32, to: u32) {
        if let Some(promise) = self.expect(Subject::File(number), from, to) {
            self.recovery.transfers.push((number, promise));
        }
    }

    pub(super) fn check_recovered(&mut self, promise: &Promise) {
        let Promise { from, to, .. } = *promise;
        let was_settled = self.calm_since(from, to).plus(SETTLING) <= promise.begun;
        if !was_settled || self.is_unwanted(promise) {
            return;
        }
        let Some((is_kept, otherwise)) = self.verdict_on(promise) else {
            return;
        };
        self.sim.tap.count("promise", promise.subject.into(), 1);
        if !is_kept {
            self.break_promise(promise, &format!("{otherwise} in a settled network"));
        }
    }

    /// Whether it is kept, and what to say if not. `None` if it has lapsed.
    fn verdict_on(&self, promise: &Promise) -> Option<(bool, &'static str)> {
        let Promise { from, to, .. } = *promise;
        // These go over other members, so any block may be in their way.
        let is_passed_on = !self.doors.has_blocks();
        let are_members = is_passed_on && self.group.has_stayed(from) && self.group.has_stayed(to);
        match promise.subject {
            Subject::Message(number) => {
                let told = self.sim.ledger.truth.get(number)?;
                let is_alive = told.ends > self.now();
                is_alive.then_some((told.proven.is_some(), "a message is not proven"))
            }
            Subject::Call(number) => Some((self.calls.was_replied(number), "a call has no reply")),
            Subject::Lookup(number) => Some((
                self.calls.was_replied(number),
                "a listed service is not reached",
            )),
            Subject::File(file) if self.files.was_refused(file) => None,
            Subject::Fetch(file, _) if self.files.refused.contains(&(to, file)) => None,
            Subject::File(number) => Some((self.files.is_done(number), "a file is not done")),
            Subject::Fetch(file, posted) => {
                let has_it = self.sim.has_file(to, &file.to_string());
                let is_alive = self.now().since(posted) < super::group::LIFE;
                let is_offered = is_alive && !self.had_wrong_clock(promise, posted);
                (are_members && is_offered).then_some((has_it, "a posted file is not fetched"))
            }
            Subject::Post(number) => {
                let is_proven = self.group.is_proven(number, to);
                are_members.then_some((is_proven, "a post is not proven"))
            }
            Subject::Publication(number) => {
                let is_read = self.topic.has_read(number, to);
                is_passed_on.then_some((is_read, "a publication is missed"))
            }
        }
    }

    /// What a wrong clock has dated may have expired at once.
    fn had_wrong_clock(&self, promise: &Promise, since: Time) -> bool {
        let was_wrong = |node| self.faults.wrong_clocks.get(&node) >= Some(&since);
        was_wrong(promise.from) || was_wrong(promise.to)
    }

    fn break_promise(&mut self, promise: &Promise, what: &str) {
        let Promise {
            from, to, begun, ..
        } = *promise;
        let what = format!("{what}: from node {from} to node {to}, begun at {begun} s");
        self.check_between(from, &[to], Err((Invariant::Converges, what)));
    }
}
