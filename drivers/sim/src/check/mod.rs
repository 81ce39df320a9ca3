//! Checks invariants and collects metrics.
//!
//! The simulator knows who sent each message, whether it arrived and which proofs came back. So it can
//! verify every claim that a node makes. The first violation stops the run.

mod account;
mod air;
mod faults;
mod io;
mod metrics;
mod offered;
mod open;
mod pace;
mod proofs;
mod read;
mod spent;
mod tally;
pub(crate) mod truth;
mod wire;
pub(crate) mod wrong;

use std::collections::{BTreeMap, BTreeSet};

use tom_core::api::{DeliveryId, Event, Incoming, MessageState, Verdict};
use tom_core::error::Refusal;
use tom_core::wire::{Handle, MessageId};

use crate::time::{Span, Time};

pub(crate) use crate::scenario::names::{Invariant, Metric, Situation};
pub(crate) use account::Account;
pub(crate) use metrics::{Figures, Judged, OnLinks, judge};
pub(crate) use metrics::{quantile, window_of};
pub(crate) use pace::EVERY;
pub(crate) use read::Opening;
pub(crate) use spent::{Spent, Upkeep};
pub(crate) use tally::Tally;
pub(crate) use truth::{Fate, Told};
pub(crate) use wire::Own;
pub(crate) use wire::carried;

/// The shortest payload: a marker, the message's number and a check value.
pub(crate) const PAYLOAD_LEAST: usize = 16;

/// The clock skew that the core tolerates by default.
pub(crate) const SKEW: Span = Span::from_secs(300);

/// An expiry is reported at most one housekeeping interval late.
const END_TOLD_WITHIN: Span = Span::from_secs(90);

/// Handshakes of both ends within this are crossed (SES-30).
const CROSSED: Span = Span::from_secs(120);

/// An invariant that did not hold.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The invariant.
    pub invariant: Invariant,
    /// When the violation happened.
    pub at: Time,
    /// The node.
    pub node: u32,
    /// What happened, in words.
    pub what: String,
    /// The number of the message concerned, if any.
    pub number: Option<u32>,
}

/// The state of all checks in a run.
#[derive(Clone, Debug)]
pub(crate) struct Checks {
    pub(crate) truth: truth::Truth,
    proofs: proofs::Proofs,
    wire: wire::Wire,
    pace: pace::Pace,
    pub(crate) tally: Tally,
    broken: Option<Violation>,
    /// The next outputs must not come: the node was ticked before its deadline.
    hushed: Option<u32>,
    converge_within: Option<Span>,
    /// The pairs of nodes that have had a session.
    sessions: BTreeSet<(u32, Handle)>,
    /// When each pair's handshake was answered.
    answered: BTreeMap<(u32, u32), Time>,
    /// The messages of sessions that have just got NO_KEY, and when.
    refused: BTreeMap<u32, Time>,
    /// The messages that their senders' nodes did not accept.
    refusals: Vec<(Told, Refusal)>,
    /// The messages that the wiretap has read, if there is one.
    read: Option<BTreeSet<(Opening, u32)>>,
}

impl Checks {
    /// Creates the checks for a run of this size.
    #[must_use]
    pub(crate) fn new(
        seed: u64,
        nodes: u32,
        messages: usize,
        converge_within: Option<Span>,
    ) -> Self {
        Self {
            truth: truth::Truth::new(nodes, messages),
            proofs: proofs::Proofs::default(),
            wire: wire::Wire::new(seed),
            pace: pace::Pace::new(nodes),
            tally: Tally::default(),
            broken: None,
            hushed: None,
            converge_within,
            sessions: BTreeSet::new(),
            answered: BTreeMap::new(),
            refused: BTreeMap::new(),
            refusals: Vec::new(),
            read: None,
        }
    }

    /// The first invariant that did not hold.
    #[must_use]
    pub(crate) const fn broken(&self) -> Option<&Violation> {
        self.broken.as_ref()
    }

    /// Every message of the run, in the order of their numbers, which start at 1.
    pub(crate) fn told(&self) -> impl Iterator<Item = &Told> {
        self.truth.all()
    }

    /// The number of a node's message.
    pub(crate) fn number(&self, node: u32, id: MessageId) -> Option<u32> {
        self.truth.by_reference(node, id.reference())
    }

    /// Records a violation. Only the first one is kept.
    pub(crate) fn violate(&mut self, invariant: Invariant, at: Time, node: u32, what: String) {
        self.violate_about(invariant, at, node, what, None);
    }

    fn violate_about(
        &mut self,
        invariant: Invariant,
        at: Time,
        node: u32,
        what: String,
        number: Option<u32>,
    ) {
        self.broken.get_or_insert(Violation {
            invariant,
            at,
            node,
            what,
            number,
        });
    }

    /// Checks a node's result for an input.
    pub(crate) fn verdict(&mut self, node: u32, now: Time, verdict: &Verdict) {
        if let Some(busy) = self.pace.input(node, now) {
            self.violate(Invariant::NoLivelock, now, node, busy);
        }
        match verdict {
            Verdict::Accepted(_) => {}
            Verdict::Dropped(reason) => self.tally.dropped(*reason, now),
            Verdict::Refused(Refusal::Backpressure) => self.tally.saw(Situation::BackPressure, now),
            Verdict::Refused(Refusal::Full { .. }) => self.tally.saw(Situation::TableFull, now),
            Verdict::Refused(_) => {}
        }
    }

    /// A node ticks because its deadline has come.
    pub(crate) fn tick(&mut self, node: u32, now: Time) {
        if let Some(stuck) = self.pace.tick(node, now) {
            self.violate(Invariant::DeadlinesComplete, now, node, stuck);
        }
    }

    /// A node is ticked before its deadline: nothing may come of it until [`Checks::heard`].
    pub(crate) const fn hush(&mut self, node: u32) {
        self.hushed = Some(node);
    }

    /// The tick before the deadline is over.
    pub(crate) const fn heard(&mut self) {
        self.hushed = None;
    }

    /// The payload of a message.
    pub(crate) fn fill(&self, number: u32, out: &mut [u8]) {
        self.wire.fill(number, out);
    }

    /// A node has accepted a message to send.
    pub(crate) fn accepted(&mut self, told: Told) {
        self.tally.sent += 1;
        self.truth.accepted(told);
    }

    /// Checks a delivery and returns the message, if it is a known one.
    pub(crate) fn delivered(
        &mut self,
        node: u32,
        starts: u16,
        now: Time,
        delivery: &Incoming<'_>,
        from: Option<u32>,
        direct: bool,
    ) -> Option<u32> {
        let number = self.wire.number(delivery.payload);
        let known = number.filter(|number| {
            self.truth
                .get(*number)
                .is_some_and(|told| told.to == node && Some(told.from) == from)
        });
        let Some(number) = known else {
            let what = "an application was given what nobody sent it".into();
            self.violate(Invariant::NothingForged, now, node, what);
            return None;
        };
        if !direct {
            self.tally.saw(Situation::RelayUsed, now);
        }
        if from.is_some_and(|from| self.tally.crossed(from, node)) {
            self.tally.saw(Situation::PartitionHealed, now);
        }
        if let Err((invariant, what)) =
            self.truth
                .delivered(number, starts, now, delivery.id, direct)
        {
            self.violate_about(invariant, now, node, what, Some(number));
        }
        Some(number)
    }

    /// An application has a message safely.
    pub(crate) fn taken(&mut self, node: u32, now: Time, id: DeliveryId) {
        self.truth.taken(node, now, id);
    }

    /// Which message an application confirmed under this id, and from whom.
    pub(crate) fn reader_of(&self, node: u32, id: DeliveryId) -> Option<(u32, u32)> {
        self.truth.by_delivery(node, id)
    }

    /// A node's handshake with another one is answered.
    fn answered(&mut self, node: u32, peer: u32, now: Time) {
        self.answered.insert((node, peer), now);
        let other = self.answered.get(&(peer, node));
        if other.is_some_and(|other| now.since(*other) < CROSSED && self.truth.ran(peer, *other)) {
            self.tally.saw(Situation::CrossedHandshakes, now);
        }
    }

    /// Checks a node's event.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the enum is non-exhaustive")]
    pub(crate) fn event(&mut self, node: u32, now: Time, event: Event) {
        match event {
            Event::Message { id, state } => self.state(node, now, id, state),
            Event::Bug(bug) => self.violate(Invariant::NoBug, now, node, format!("{bug:?}")),
            Event::Session { peer } => {
                self.tally.sessions += 1;
                if !self.sessions.insert((node, peer.handle())) {
                    self.tally.saw(Situation::SessionRenewed, now);
                }
            }
            // `Event` is non-exhaustive. New variants are not checked until they are added here.
            _ => {}
        }
    }

    fn state(&mut self, node: u32, now: Time, id: MessageId, state: MessageState) {
        match state {
            MessageState::Read => self.tally.saw(Situation::ReadReceipt, now),
            MessageState::Expired => self.tally.saw(Situation::Expired, now),
            MessageState::Pending
            | MessageState::Sent
            | MessageState::Relayed
            | MessageState::Passed
            | MessageState::Delivered => {}
            _ => {}
        }
        if let Err((invariant, what, number)) = self.truth.state(node, now, id, state) {
            self.violate_about(invariant, now, node, what, number);
        }
    }

    /// The periodic checks, once per simulated second.
    pub(crate) fn second(&mut self, now: Time) {
        self.wire.forget_held(now);
        let grace = SKEW.0 + self.wire.clock_error_ms() * 2_000_000 + END_TOLD_WITHIN.0;
        if let Some((number, node)) = self.truth.overdue(now, Span(grace)) {
            let what = format!("message {number} is over, and its sender was not told");
            self.violate_about(Invariant::EveryMessageEnds, now, node, what, Some(number));
        }
        let Some(within) = self.converge_within else {
            return;
        };
        if let Some((number, node)) = self.truth.not_converged(now, within) {
            let what = format!(
                "message {number} is still unproven {} s after the last fault",
                within.as_secs()
            );
            self.violate_about(Invariant::Converges, now, node, what, Some(number));
        }
    }
}
