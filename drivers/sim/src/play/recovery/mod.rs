//! What a hunt demands once the faults are over. Spec: recovery.
//!
//! Each demand follows from what has happened in the run, and no event states one. So the shrinker may delete any.

mod audit;
mod custody;
mod deadlines;
mod healing;
mod mail;
mod recall;
mod rendezvous;
mod rest;

use tom_engine::kinds;

use super::scene::Scene;
use crate::time::{Span, Time};
pub(super) use audit::{audit_requests, audit_revocations};
pub(super) use custody::{Custody, check_holders};
pub(super) use deadlines::{Deadlines, Lasting};
pub(super) use mail::Deliveries;
pub(super) use recall::Recalls;
pub(super) use rendezvous::Rendezvous;
pub(super) use rest::{Rest, audit_ring};

/// Two nodes have settled after this long without a fault or a change.
pub(crate) const SETTLING: Span = Span::from_secs(120);
/// What is begun between settled nodes is done within this time.
const WITHIN: Span = Span::from_secs(60);
/// A turn online, and how many of those the two ends of a message need together.
pub(crate) const TURN: Span = Span::from_secs(60);
pub(crate) const TURNS: u32 = 6;
/// Two nodes that are online together have had all their turns after this long.
pub(super) const ALL_TURNS: Span = Span(TURN.0 * TURNS as u64);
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
    /// Notes that something begins now. Whether it had to succeed is judged when its time is over.
    pub(super) fn begin(scene: &mut Scene<'_>, subject: Subject, from: u32, to: u32) -> Self {
        scene.count_promise(subject.into());
        Self {
            subject,
            from,
            to,
            begun: scene.now(),
        }
    }

    /// How long it may take between settled nodes.
    pub(super) fn time_allowed(&self, scene: &Scene<'_>) -> Span {
        Span(WITHIN.0 + scene.slack(self.from, self.to).0)
    }

    fn is_judged(&self, scene: &Scene<'_>) -> bool {
        scene.verdicts.judged.contains(&(self.subject, self.to))
    }

    /// Whether either user has said no. Spec: recovery.
    fn is_unwanted(&self, scene: &Scene<'_>) -> bool {
        let Self {
            from, to, begun, ..
        } = *self;
        scene.doors.was_either_blocked_since(from, to, begun)
    }

    /// Whether the kind of either end has declined it. How messages go depends on several cells.
    fn is_declined(&self, scene: &Scene<'_>) -> bool {
        let promise = match self.subject {
            Subject::Message(_) => return false,
            Subject::Call(_) | Subject::Lookup(_) => kinds::Promise::Calls,
            Subject::File(_) => kinds::Promise::Files,
            Subject::Fetch(..) | Subject::Post(_) => kinds::Promise::Groups,
            Subject::Publication(_) => kinds::Promise::Topics,
        };
        !scene.have_kept([self.from, self.to], promise, self.begun)
    }

    /// `requests` are those whose effect a kept promise shows.
    fn judge(
        &self,
        scene: &mut Scene<'_>,
        requests: &[&'static str],
        is_kept: bool,
        otherwise: &str,
    ) {
        let Self {
            from, to, begun, ..
        } = *self;
        if scene.verdicts.judged.insert((self.subject, to)) {
            scene.count_verdict(self.subject.into());
            if scene.is_guest(from) || scene.is_guest(to) {
                scene.sim.tap.count("check", "guest", 1);
            }
            for request in requests {
                scene.count_effect(request);
            }
        }
        if !is_kept {
            let what = format!("{otherwise}: from node {from} to node {to}, begun at {begun} s");
            scene.miss(from, &[to], what);
        }
    }
}
