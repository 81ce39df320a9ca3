//! The ring: which links a node keeps, and how a frame finds its way over them. Spec: ring.
//!
//! Nodes that strangers can dial are *members*, each at a position that follows from its address. Every node
//! keeps links to two *homes*, which are members next to its handle. Members also keep a *leaf set* and some
//! *long links*. Neighbours tell each other their lists of neighbours, so each hop looks two ahead.

mod admission;
mod advice;
mod concern;
mod coordinates;
mod exchange;
mod explore;
mod find;
mod leaps;
mod lists;
mod long;
mod members;
mod near;
mod nearest;
mod next_hop;
mod observers;
mod requests;
mod route;
mod shortcuts;
mod silence;
mod subnets;
mod trust;
mod waiting;

pub(crate) use admission::require_active;
pub(crate) use advice::{Advice, RING_RTT};
pub(crate) use concern::{Borrowed, Host, note_change};
pub(crate) use next_hop::Aim;
pub(crate) use observers::RingArc;
pub(crate) use requests::{Requester, RouteHead, Via};
pub(crate) use route::{route_copy, route_own};
pub(crate) use shortcuts::{dial_relays, dial_towards, find_shortcut};
pub(crate) use silence::{LinkState, watch};
pub(crate) use trust::send_relay_probes;

use crate::config::NetworkSettings;
use crate::context::Context;
use crate::entropy::{Draw, Drbg};
use crate::open::maker::Maker;
use crate::open::neighbours;
use crate::open::peers::{self, PackedAddresses};
use crate::open::tasks::{PeriodicTask, Schedule};
use crate::routing;
use crate::time::{Instant, Span};
use crate::wire::Handle;
use members::Member;
use requests::PendingRequest;

/// In a ring with fewer members than this, each is in the leaf set of all others. Spec RNG-6.
const SMALL: u64 = 6;
/// How many members of the ring are remembered.
const MEMBERS: u32 = 192;
/// The most requests whose way back is remembered.
const PENDING_REQUESTS: u32 = 512;

/// This node's place in the ring.
#[derive(Clone, Debug, Default)]
pub(crate) struct State {
    /// `None`: it is not a member.
    pub(crate) position: Option<u64>,
    /// The addresses of its locator.
    addresses: PackedAddresses,
    /// The estimated number of members.
    pub(crate) size: u64,
    coordinates: [i16; 3],
    /// The coordinates that all neighbours were last told.
    told: [i16; 3],
    /// Aims the long links at points that nobody else can guess. Spec RNG-11.
    secret: u64,
    near: near::NearLinks,
    waiting: waiting::Waiting,
    long: long::LongLinks,
    explore: explore::Exploration,
    finds: find::Finds,
    retried: trust::RetriedCopies,
    /// The member whose link an audit needs.
    pub(crate) audited: Option<Handle>,
    /// Whether it has asked its holders since it last had no neighbours.
    pub(crate) collected: bool,
    subnets: subnets::Subnets,
    pub(crate) advice: Advice,
}

store! {
    struct Ring { members: Table<Member>, requests: Table<PendingRequest> }
    pub(crate) state: State;
    borrows {
        peers: peers::Peers<'a>,
        neighbours: neighbours::Neighbours<'a>,
        tasks: &'a mut Schedule,
        rng: &'a mut Drbg,
        rules: &'a NetworkSettings,
    }
}

impl Store {
    pub(crate) fn new(make: &mut Maker) -> Self {
        Self {
            members: make.scaled_table(MEMBERS),
            requests: make.scaled_table(PENDING_REQUESTS),
            state: State {
                secret: make.rng.next_u64(),
                ..State::default()
            },
        }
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
    /// Brings the node's links in line with what it knows of the ring.
    pub(crate) fn review_links(&mut self, cx: &mut Context<'_>, routing: &routing::Router<'_>) {
        self.take_position(cx);
        self.fit_coordinates(cx);
        self.review_waiting(cx, routing);
        self.choose_near(cx, routing);
        self.review_long_links(cx, routing);
        self.explore(cx, routing);
        self.repeat_finds(cx);
        self.review_subnets(cx);
    }

    /// Plans a review. A node with more neighbours sees more changes, and collects them for longer.
    pub(crate) fn review_soon(&mut self, cx: &Context<'_>) {
        self.review_in(cx, Span::ZERO);
    }

    /// Whether a moment has come. If not, a review is planned for it.
    pub(crate) fn is_due(&mut self, cx: &Context<'_>, at: Instant) -> bool {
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

    /// Whether the ring has too few members to choose among. Spec RNG-6.
    pub(crate) const fn is_small(&self) -> bool {
        self.state.size < SMALL
    }

    /// The mean distance between adjacent members.
    fn spacing(&self) -> u64 {
        u64::MAX / self.state.size.max(SMALL)
    }

    /// Whether this node needs a link to that one. Spec RNG-12.
    pub(crate) fn needs_link(&self, handle: Handle) -> bool {
        let state = &*self.state;
        state.near.holds(handle)
            || state.long.holds(handle)
            || state.audited == Some(handle)
            || state.subnets.iter().any(|subnet| subnet.home == handle)
    }

    /// Draws a nonce for a request.
    pub(crate) fn draw_nonce(&mut self) -> u32 {
        let mut nonce = [0; 4];
        self.rng.draw(Draw::Find, &mut nonce);
        u32::from_le_bytes(nonce)
    }

    /// Adds up to 25 % of jitter either way, so that nodes which start together drift apart.
    pub(crate) fn jitter(&mut self, span: Span) -> Span {
        let quarter = span.as_millis() / 4;
        let more = self.rng.below(2 * quarter + 1);
        Span::from_millis(span.as_millis() - quarter + more)
    }
}
