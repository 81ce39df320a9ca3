//! What the streams with one peer have in common. Spec: streams, "Turns", "Waiting for room".

use alloc::collections::VecDeque;

use tom_core::time::{Instant, Span};

use super::limits::{ByKind, Kind, Usage};
use super::{Reason, StreamId};

/// So many OPENs may wait for an answer. Spec STR-19.
const FEW_UNANSWERED: usize = 16;
/// A provider that has taken many streams may be asked for this part of them at a time.
const UNANSWERED_PART: usize = 4;
/// After BUSY a caller tries for one more stream after this long, and for twice as many after each further step.
const BUSY_STEP: Span = Span::from_millis(250);
/// After so many steps without another BUSY, the last one is forgotten.
const BUSY_STEPS: u64 = 12;

/// A provider has answered BUSY.
#[derive(Clone, Copy, Debug)]
struct Busy {
    at: Instant,
    /// How many streams of that kind this node had with it then.
    streams: usize,
}

impl Busy {
    /// The most streams that it is offered now, unless it is forgotten.
    fn ceiling(self, now: Instant) -> Option<usize> {
        let steps = now.since(self.at).as_millis() / BUSY_STEP.as_millis();
        (steps < BUSY_STEPS).then(|| self.streams + (1 << steps) - 1)
    }
}

#[derive(Debug)]
pub(super) struct Peer {
    pub(super) usage: Usage,
    busy: ByKind<Option<Busy>>,
    /// A stream waits to be opened.
    pub(super) is_wanted: bool,
    /// When a frame or a proof last came.
    pub(super) heard: Instant,
    /// Its frames were recalled for lack of proofs, and nothing has come since.
    pub(super) is_silent: bool,
    /// The streams that have little to send or owe a CREDIT, and those that have more, each in the order of their turns.
    pub(super) sparse: VecDeque<StreamId>,
    pub(super) backlogged: VecDeque<StreamId>,
    /// The bytes that sparse streams have sent past the window or past a backlogged stream.
    pub(super) overtaken: usize,
    /// It is among the peers that have something to send.
    pub(super) has_turn: bool,
}

impl Peer {
    pub(super) fn new(now: Instant) -> Self {
        Self {
            usage: Usage::default(),
            busy: ByKind::default(),
            is_wanted: false,
            heard: now,
            is_silent: false,
            sparse: VecDeque::new(),
            backlogged: VecDeque::new(),
            overtaken: 0,
            has_turn: false,
        }
    }

    pub(super) const fn note_heard(&mut self, now: Instant) {
        self.heard = now;
        self.is_silent = false;
    }

    pub(super) fn note_busy(&mut self, now: Instant, kind: Kind) {
        self.busy[kind] = Some(Busy {
            at: now,
            streams: self.usage.opened[kind],
        });
    }

    fn ceiling(&self, now: Instant, kind: Kind) -> Option<usize> {
        self.busy[kind]?.ceiling(now)
    }

    /// Whether an OPEN has a chance now. An error says what it would have to wait for. Spec STR-19.
    pub(super) fn check_ready(&self, now: Instant, kind: Kind) -> Result<(), Reason> {
        let ceiling = self.ceiling(now, kind);
        if ceiling.is_some_and(|ceiling| self.usage.opened[kind] >= ceiling) {
            return Err(Reason::Busy);
        }
        let answered = self.usage.opened.sum() - self.usage.unanswered;
        if self.usage.unanswered >= FEW_UNANSWERED.max(answered / UNANSWERED_PART) {
            return Err(Reason::Silent);
        }
        Ok(())
    }

    /// Whether it has no stream, and nothing about it is worth remembering.
    pub(super) fn is_unused(&self, now: Instant) -> bool {
        let is_busy = |kind| self.ceiling(now, kind).is_some();
        self.usage.streams == 0
            && ![Kind::Plain, Kind::Call, Kind::File]
                .into_iter()
                .any(is_busy)
    }

    pub(super) fn has_work(&self) -> bool {
        !self.sparse.is_empty() || !self.backlogged.is_empty()
    }
}
