//! The ring: which links a node keeps, and how a frame finds its way over them. Spec: ring.
//!
//! Nodes that strangers can dial are *members*, each at a position that follows from its address. Every node
//! keeps links to two *homes*, which are members next to its handle. Members also keep a *leaf set* and some
//! *long links*. Neighbours tell each other their lists of neighbours, so each hop looks two ahead.

mod advice;
mod answer;
mod audit;
mod coordinates;
mod explore;
mod find;
mod lists;
mod long;
mod members;
mod near;
mod next_hop;
mod observers;
mod requests;
mod silence;
mod subnets;
mod trust;

pub(crate) use advice::{Advice, RING_RTT};
pub(super) use answer::on_frame;
pub(super) use audit::audit_type;
pub(super) use lists::Neighbour;
pub(crate) use members::block_of;
pub(super) use members::{Member, seen_at};
pub(crate) use next_hop::Aim;
pub(crate) use observers::Stretch;
pub(crate) use requests::{Origin, Via};
pub(super) use requests::{Parcel, Trail};
pub(super) use silence::watch;

use super::concern::Host;
use super::{Chore, Packed, Tables};
use crate::context::Context;
use crate::time::{Instant, Span};
use crate::wire::Handle;

/// In a ring with fewer members than this, each is in the leaf set of all others. Spec RNG-6.
const SMALL: u64 = 6;
/// The service classes of a phone and a server.
pub(super) const PHONE: u8 = 2;
const SERVER: u8 = 4;

/// This node's place in the ring.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ring {
    /// `None`: it is not a member.
    pub(crate) position: Option<u64>,
    /// The addresses of its locator.
    addresses: Packed,
    /// The estimated number of members.
    pub(super) size: u64,
    coordinates: [i16; 3],
    /// The coordinates that all neighbours were last told.
    told: [i16; 3],
    list: lists::OwnList,
    pub(super) near: near::Near,
    long: long::LongLinks,
    explore: explore::Explore,
    finds: find::Finds,
    retried: trust::Retried,
    audits: audit::Histories,
    validator: audit::Validator,
    subnets: subnets::Subnets,
    pub(crate) advice: Advice,
}

/// The point of a handle on the ring.
pub(crate) const fn point(handle: Handle) -> u64 {
    u64::from_be_bytes(handle.0)
}

/// What a list holds of a handle.
pub(crate) const fn head(handle: Handle) -> u32 {
    u32::from_be_bytes(handle.head())
}

/// The distance between two points, the shorter way round. Spec RNG-3.
fn gap(a: u64, b: u64) -> u64 {
    a.wrapping_sub(b).min(b.wrapping_sub(a))
}

/// The part of a position that all members of one address block share.
const fn sector(position: u64) -> u32 {
    (position >> 32) as u32
}

/// Brings the node's links in line with what it knows of the ring.
pub(super) fn review<'a>(host: &mut impl Host<'a>) {
    let keys = host.keys();
    let Some((mut overlay, cx, routing)) = host.overlay() else {
        return;
    };
    overlay.take_position(cx);
    overlay.fit_coordinates(cx);
    overlay.choose_near(cx, routing);
    overlay.review_long_links(cx, routing);
    overlay.explore(cx, routing);
    overlay.repeat_finds(cx);
    overlay.review_subnets(cx);
    overlay.order_audits(cx, keys);
    overlay.validate(cx, routing);
    let released = overlay.release_unneeded(cx);
    let moved = overlay.leaf_set_changed(cx);
    let member = overlay.state.ring.position.is_some();
    host.set_member(member);
    if released {
        super::changed(host);
    }
    if moved {
        host.leaf_set_changed();
    }
    trust::probe_neighbours(host);
    if let Some((mut overlay, cx, _)) = host.overlay() {
        overlay.update_list(cx);
        overlay.send_lists(cx);
    }
}

impl Tables<'_> {
    /// Plans a review. A node with more neighbours sees more changes, and collects them for longer.
    pub(super) fn review_soon(&mut self, cx: &Context<'_>) {
        self.review_in(cx, Span::ZERO);
    }

    /// Whether a moment has come. If not, a review is planned for it.
    pub(super) fn is_due(&mut self, cx: &Context<'_>, at: Instant) -> bool {
        if cx.now < at {
            self.review_in(cx, at.since(cx.now));
        }
        cx.now >= at
    }

    /// Plans a review after `wait`, and returns its moment.
    pub(super) fn review_in(&mut self, cx: &Context<'_>, wait: Span) -> Instant {
        let batch = Span::from_millis((u64::from(self.neighbours.len()) * 40).clamp(20, 500));
        self.soon(Chore::Review, cx.now.plus(wait.max(batch)));
        cx.now.plus(wait)
    }

    /// Whether the ring has too few members to choose among. Spec RNG-6.
    pub(crate) const fn is_small(&self) -> bool {
        self.state.ring.size < SMALL
    }

    /// The mean distance between adjacent members.
    fn spacing(&self) -> u64 {
        u64::MAX / self.state.ring.size.max(SMALL)
    }

    /// Whether this node needs a link to that one. Spec RNG-12.
    pub(super) fn needs(&self, handle: Handle) -> bool {
        let ring = &self.state.ring;
        ring.near.holds(handle)
            || ring.long.holds(handle)
            || ring.validator.holds(handle)
            || ring.subnets.iter().any(|it| it.home == handle)
    }
}
