//! Hole punching: direct links through NATs. Spec: traversal.
//!
//! Two nodes exchange an offer and an answer over their relay (`signals`), then send each other connectivity
//! checks (`checks`, `search`). The driver dials over the first path that works.

mod checks;
mod concern;
mod outside;
mod search;
mod settings;
mod signals;

pub(crate) use concern::Host;
pub use outside::{NatKind, NatStatus};
pub use search::search_check;
pub use settings::TraversalSettings;

use alloc::boxed::Box;
use core::net::SocketAddr;

use super::maker::Maker;
use crate::api::SocketId;
use crate::bounded::Idx;
use crate::config::Settings;
use crate::egress::Link;
use crate::entropy::Drbg;
use crate::error::TableName;
use crate::identity::PublicKey;
use crate::policy::Bucket;
use crate::report::TableUsage;
use crate::time::{Instant, Span};
use crate::wire::CandidateList;
use crate::wire::punch::Signal;

/// The most peers with a punch under way or in back-off. Spec NAT-9.
const PUNCHES: u32 = 64;
/// How long a punch waits for a session, an answer or a link.
const PATIENCE: Span = Span::from_secs(5);

/// How long a RESP may lag behind the proof. Spec NAT-34.
const RESP_WAIT: Span = Span::from_millis(100);

/// A local socket and a remote address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Path {
    socket: SocketId,
    remote: SocketAddr,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    /// Our offer or answer waits for a usable session.
    Unsent,
    /// Our offer waits for its answer.
    Offered,
    /// This round of checks is next.
    Round(u16),
    /// A check came over this path. The link has until `end` to come up.
    Heard { path: Path, end: Instant },
    /// It has failed. No timer runs, but there is no new offer before `due`.
    Backoff,
}

/// The attempt to get a link to one peer.
#[derive(Clone, Debug)]
struct Punch {
    peer: PublicKey,
    phase: Phase,
    due: Instant,
    ours: Signal,
    theirs: Option<Signal>,
    /// The peer's addresses.
    candidates: CandidateList,
    /// The peer's offers are ignored until then.
    next_offer: Instant,
    failures: u32,
    /// Whether the wait for a late RESP is over.
    waited: bool,
}

keyed! { Punch, |punch| -> [u8; 8] { punch.peer.handle().0 } }

/// What a punch needs from the rest of the node.
enum Need {
    Session(PublicKey),
    /// It has failed. These are the peer's addresses.
    Fallback(PublicKey, CandidateList),
}

/// Whether the sender of this signal is the dialler.
const fn dials(signal: &Signal) -> bool {
    signal.answer == signal.second
}

#[derive(Debug)]
#[cfg_attr(feature = "sim-suites", derive(Clone))]
struct State {
    settings: TraversalSettings,
    rng: Drbg,
    /// The newest comes last.
    observations: heapless::Vec<outside::Observation, { outside::OBSERVATIONS }>,
    next_ask: Instant,
    outputs: heapless::Deque<checks::QueuedOutput, { checks::MAX_QUEUED_OUTPUTS }>,
    check_budget: Bucket,
    search_budget: Bucket,
    /// The punch that is due first.
    next: Option<(Instant, Idx)>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct LinkState {
    /// Whether the link was punched through an extra socket.
    extra_socket: bool,
}

store! {
    struct Traversal { punches: Table<Punch> }
    state: Box<State>;
}

impl Store {
    /// Empty tables, unless the settings switch this concern off.
    pub(crate) fn join(settings: &Settings, mut make: Maker, now: Instant) -> Option<Self> {
        let settings = settings.traversal?;
        Some(Self {
            punches: make.table(PUNCHES),
            state: Box::new(State {
                settings,
                rng: make.rng,
                observations: heapless::Vec::new(),
                next_ask: now,
                outputs: heapless::Deque::new(),
                check_budget: Bucket::full(checks::CHECKS_PER_MINUTE),
                search_budget: Bucket::full(checks::SEARCH_BURST),
                next: None,
            }),
        })
    }

    pub(crate) fn usage(&self) -> [TableUsage; 1] {
        [self.punches.usage(TableName::Punches)]
    }
}

impl Traversal<'_> {
    fn find(&self, peer: &PublicKey) -> Option<(Idx, &Punch)> {
        let idx = self.punches.find(&peer.handle().0)?;
        let punch = self.punches.get(idx).filter(|punch| punch.peer == *peer)?;
        Some((idx, punch))
    }

    fn enter(&mut self, idx: Idx, phase: Phase, due: Instant) {
        if let Some(punch) = self.punches.get_mut(idx) {
            (punch.phase, punch.due) = (phase, due);
        }
        self.schedule();
    }

    fn schedule(&mut self) {
        let timed = self
            .punches
            .iter()
            .filter(|(_, punch)| punch.phase != Phase::Backoff);
        self.state.next = timed
            .map(|(idx, punch)| (punch.due, idx))
            .min_by_key(|(due, _)| *due);
    }

    pub(crate) fn has_punch(&self, peer: &PublicKey) -> bool {
        self.find(peer).is_some()
    }

    /// A link has come up, which ends the punch with its peer. Spec NAT-21, NAT-32.
    fn end_punch(&mut self, link: &mut Link) {
        if let Some(Phase::Heard { path, .. }) = self.find(&link.peer).map(|(_, punch)| punch.phase)
        {
            link.open.traversal.extra_socket = path.socket != SocketId::LISTENER;
        }
        self.forget(&link.peer);
    }

    /// Forgets the punch with a peer. False: there was none.
    fn forget(&mut self, peer: &PublicKey) -> bool {
        let idx = self.find(peer).map(|(idx, _)| idx);
        let found = idx.is_some_and(|idx| self.punches.discard(idx));
        self.schedule();
        found
    }

    /// Forgets the oldest punch in back-off. False: there is none.
    fn evict(&mut self) -> bool {
        let oldest = self.punches.position(|punch| punch.phase == Phase::Backoff);
        oldest.is_some_and(|idx| self.punches.discard(idx))
    }

    /// This node has new addresses, so what failed may work now. Spec NAT-24.
    pub(crate) fn forget_backoffs(&mut self) {
        while self.evict() {}
    }
}
