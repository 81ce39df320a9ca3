//! The ring: which links a node keeps, and how a frame finds its way over them. Spec: ring.
//!
//! Nodes that strangers can dial are *members*, each at a position that follows from its address. Every node
//! keeps links to two *homes*, which are members next to its handle. Members also keep a *leaf set* and some
//! *long links*. Neighbours tell each other their lists of neighbours, so each hop looks two ahead.
//!
//! | type | what it owns |
//! |---|---|
//! | `Place` | this node's position, and its estimate of the ring's size |
//! | `Members` | the members that it has heard of |
//! | `Coordinates` | its estimate of the round trips to them |
//! | `NearLinks` | its chosen homes and leaf set |
//! | `PendingRequests` | the ways back for replies |
//! | `RetriedCopies` | the lost copies that may count against a neighbour |
//! | `HealthLog` | the outcomes of its latest probes and audits |
//! | `Sight` | nothing: it reads the neighbours' lists, and chooses next hops |
//! | [`Ring`] | lends all of those, and sends requests and invitations. Other concerns get this |
//! | [`Upkeep`] | the searches that decide which links the node wants |

mod admission;
mod advice;
mod attach;
mod concern;
mod coordinates;
mod exchange;
mod health;
mod leaps;
mod lists;
mod members;
mod near;
mod nearest;
mod next_hop;
mod observers;
mod pending;
mod place;
mod relay_probes;
mod requests;
mod route;
mod route_optimisation;
mod shortcuts;
mod sight;
mod silence;
mod trust;
mod upkeep;

pub(crate) use admission::{release_unneeded, require_active};
pub(crate) use advice::{Advice, RING_RTT};
pub(crate) use concern::{Borrowed, Host, note_change};
pub use health::Health;
pub(crate) use lists::{encode_links, send_lists};
pub(crate) use next_hop::Aim;
pub(crate) use observers::{RingArc, ask_who_is_near, reach_member, survey};
pub(crate) use relay_probes::{is_relay_probe, on_relay_probe_proof, send_relay_probes};
pub(crate) use requests::{Requester, RouteHead, Via};
pub(crate) use route::{route_copy, route_own};
pub(crate) use route_optimisation::shorten_route;
pub(crate) use shortcuts::{dial_towards, find_shortcut, is_last_relay};
pub(crate) use silence::{LinkState, watch};
pub(crate) use upkeep::Upkeep;

use crate::bounded::HeapTable;
use crate::config::NetworkSettings;
use crate::context::Context;
use crate::entropy::Drbg;
use crate::open::maker::Maker;
use crate::open::neighbours::Neighbours;
use crate::open::peers::{Peers, SERVER};
use crate::open::tasks::{PeriodicTask, Schedule};
use crate::time::{Instant, Span};
use crate::wire::Handle;
use crate::wire::open::Locator;
use members::{Member, Members};
use pending::{PendingRequest, PendingRequests};
use sight::Sight;

/// How many members of the ring are remembered.
const MEMBERS: u32 = 192;
/// The most requests whose way back is remembered.
const PENDING_REQUESTS: u32 = 512;

#[derive(Clone, Debug, Default)]
pub(crate) struct State {
    pub(crate) place: place::Place,
    coordinates: coordinates::Coordinates,
    near: near::NearLinks,
    retried: trust::RetriedCopies,
    pub(crate) health: health::HealthLog,
    /// The member that carries conversations in place of the homes. Spec RNG-39.
    pub(crate) nearer_relay: Option<Handle>,
    /// The member whose link an audit needs.
    pub(crate) audited: Option<Handle>,
    /// Whether it has asked its holders since it last had no neighbours.
    pub(crate) collected: bool,
    pub(crate) advice: Advice,
}

/// The memory of this concern.
#[derive(Debug)]
#[cfg_attr(feature = "sim-suites", derive(Clone))]
pub(crate) struct Store {
    members: HeapTable<Member>,
    requests: HeapTable<PendingRequest>,
    state: State,
}

/// What this node knows of the ring, lent for one input.
pub(crate) struct Ring<'a> {
    pub(crate) members: Members<'a>,
    pub(crate) requests: PendingRequests<'a>,
    pub(crate) state: &'a mut State,
    pub(crate) peers: Peers<'a>,
    pub(crate) neighbours: Neighbours<'a>,
    pub(crate) tasks: &'a mut Schedule,
    pub(crate) rng: &'a mut Drbg,
    pub(crate) rules: &'a NetworkSettings,
}

impl Store {
    pub(crate) fn new(make: &mut Maker) -> Self {
        Self {
            members: make.scaled_table(MEMBERS),
            requests: make.scaled_table(PENDING_REQUESTS),
            state: State::default(),
        }
    }

    #[inline]
    pub(crate) fn view<'a>(
        &'a mut self,
        peers: Peers<'a>,
        neighbours: Neighbours<'a>,
        tasks: &'a mut Schedule,
        rng: &'a mut Drbg,
        rules: &'a NetworkSettings,
    ) -> Ring<'a> {
        Ring {
            members: Members::new(self.members.view()),
            requests: PendingRequests::new(self.requests.view()),
            state: &mut self.state,
            peers,
            neighbours,
            tasks,
            rng,
            rules,
        }
    }

    pub(crate) fn give_back(&mut self) {
        self.members.give_back();
        self.requests.give_back();
    }
}

/// The point of a handle on the ring.
pub(crate) const fn point(handle: Handle) -> u64 {
    u64::from_be_bytes(handle.0)
}

/// The distance between two points, the shorter way round. Spec RNG-3.
fn gap(a: u64, b: u64) -> u64 {
    a.wrapping_sub(b).min(b.wrapping_sub(a))
}

impl Ring<'_> {
    #[inline]
    pub(crate) fn sight(&self) -> Sight<'_> {
        Sight {
            place: &self.state.place,
            near: &self.state.near,
            neighbours: &self.neighbours,
        }
    }

    /// `None`: this node is not a member.
    pub(crate) const fn position(&self) -> Option<u64> {
        self.state.place.position
    }

    /// Whether the ring has too few members to choose among. Spec RNG-6.
    pub(crate) const fn is_small(&self) -> bool {
        self.state.place.is_small()
    }

    fn own_locator(&self) -> Option<Locator<'_>> {
        Some(Locator {
            service: self.rules.service.min(SERVER),
            coordinates: self.state.coordinates.own(),
            addresses: self.state.place.candidates()?,
        })
    }

    /// Plans a review. A node with more neighbours sees more changes, and collects them for longer.
    pub(crate) fn review_soon(&mut self, cx: &Context<'_>) {
        self.review_in(cx, Span::ZERO);
    }

    /// Whether a moment has come. If not, a review is planned for it.
    pub(crate) fn is_due_or_plan(&mut self, cx: &Context<'_>, at: Instant) -> bool {
        if cx.now < at {
            self.review_in(cx, at.since(cx.now));
        }
        cx.now >= at
    }

    /// Plans a review after `wait`, and returns its moment.
    pub(crate) fn review_in(&mut self, cx: &Context<'_>, wait: Span) -> Instant {
        let batch = Span::from_millis((u64::from(self.neighbours.len()) * 40).clamp(20, 500));
        self.tasks
            .schedule(PeriodicTask::Review, cx.now.plus(wait.max(batch)));
        cx.now.plus(wait)
    }

    /// Draws a nonce for a request.
    pub(crate) fn draw_nonce(&mut self) -> u32 {
        let mut nonce = [0; 4];
        self.rng.fill(&mut nonce);
        u32::from_le_bytes(nonce)
    }

    /// Adds up to 25 % of jitter either way, so that nodes which start together drift apart.
    pub(crate) fn jitter(&mut self, span: Span) -> Span {
        let quarter = span.as_millis() / 4;
        let more = self.rng.below(2 * quarter + 1);
        Span::from_millis(span.as_millis() - quarter + more)
    }
}
