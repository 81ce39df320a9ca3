//! The dials that the overlay asks for. Spec: overlay, "Neighbours".

use super::publish::SETTLE;
use super::{Chore, Tables};
use crate::context::Context;
use crate::egress::{LinkRef, LocalJob, OverlayJob, Prepared, Queue};
use crate::identity::PublicKey;
use crate::routing;
use crate::time::Span;
use crate::wire::open::MAX_ADDRESSES;
use crate::wire::{Candidate, CandidateList, Handle};

/// The pauses, in seconds, after each of a node's first requests to be dialled. Spec OVL-34.
const MEET_PAUSES: [u64; 3] = [3, 12, 45];
const MEET_CALM: Span = Span::from_secs(3_600);
/// Among fewer members than this, a request may fail for lack of a stranger.
const FEW_STRANGERS: u64 = 32;
/// A dial is forgotten if the driver reports no result within this time. Spec DRV-24.
pub(crate) const DIAL_LIFE: Span = Span::from_secs(60);

/// An encoded candidate list.
pub(super) type Packed = heapless::Vec<u8, 84>;

/// Encodes the first four candidates.
pub(super) fn pack(candidates: impl Iterator<Item = Candidate>) -> Packed {
    let mut list = CandidateList::new();
    for candidate in candidates.take(MAX_ADDRESSES) {
        let _four_fit = list.push(candidate);
    }
    let mut bytes = [0; 84];
    let len = list.emit(&mut bytes).unwrap_or(0);
    bytes.into_iter().take(len).collect()
}

/// Encodes the first IPv4 and the first IPv6 candidate.
pub(super) fn short_list(candidates: impl Iterator<Item = Candidate>) -> Packed {
    let (mut v4, mut v6) = (true, true);
    pack(candidates.filter(|it| {
        core::mem::take(if matches!(it, Candidate::V4 { .. }) {
            &mut v4
        } else {
            &mut v6
        })
    }))
}

impl Tables<'_> {
    /// A dial has ended without a link. Spec RNG-13.
    pub(crate) fn dial_failed(&mut self, cx: &Context<'_>, handle: Handle) {
        if let Some(peer) = self
            .peers
            .find(&handle.0)
            .and_then(|idx| self.peers.get_mut(idx))
        {
            peer.failed = Some(cx.now);
        }
        self.forget_dial(handle);
        self.avoid(cx, handle, super::peers::TRY_AGAIN);
    }

    /// Dials a node by its peer record, unless there is a link or a dial already. `reach` is a
    /// destination that it relays to. Returns `false` if no dial is under way.
    pub(crate) fn visit(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Tables<'_>,
        who: Handle,
        reach: Option<Handle>,
    ) -> bool {
        let Some(peer) = self.peer(who).filter(|peer| peer.is_worth_a_dial(cx.now)) else {
            return false;
        };
        let packed = pack(
            peer.record()
                .and_then(|record| record.addresses)
                .into_iter()
                .flatten(),
        );
        self.dial_at(cx, routing, peer.key, &packed, reach)
    }

    /// Dials a key at these addresses. Spec OVL-15.
    pub(super) fn dial_at(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Tables<'_>,
        key: PublicKey,
        packed: &[u8],
        reach: Option<Handle>,
    ) -> bool {
        let now = cx.now;
        let handle = key.handle();
        // An empty list is one byte long.
        if packed.len() < 2 || handle == cx.me || routing.linked_to(cx, handle).is_some() {
            return false;
        }
        if let Some(idx) = self.dials.find(&handle.0)
            && let Some(dial) = self.dials.get_mut(idx)
        {
            if let Some(dst) = reach.filter(|dst| !dial.reach.contains(dst)) {
                let _full = dial.reach.push(dst);
            }
            return true;
        }
        let dial = super::Dial {
            handle,
            key,
            packed: heapless::Vec::from_slice(packed).unwrap_or_default(),
            reach: reach.into_iter().collect(),
            at: now,
        };
        if self.dials.insert(dial).is_err() {
            return false;
        }
        self.meet(handle, now);
        if cx.out.push_local(LocalJob::Visit(handle)) {
            return true;
        }
        self.forget_dial(handle);
        false
    }

    pub(super) fn forget_dial(&mut self, handle: Handle) -> Option<super::Dial> {
        let idx = self.dials.find(&handle.0)?;
        self.dials.remove(idx)
    }

    /// Asks for a stranger's dial, unless one has shown that this node serves. Spec OVL-34.
    pub(super) fn ask_to_be_dialled(&mut self, cx: &mut Context<'_>) {
        let now = cx.now;
        if self.rules.service == 0 {
            return;
        }
        if cx.out.links.iter().any(|(_, link)| link.open.stranger) {
            self.state.reached = Some(now);
        }
        if let Some(check) = self
            .state
            .reached
            .map(|at| at.plus(self.rules.epoch))
            .filter(|at| now < *at)
        {
            self.state.meets = 0;
            return self.soon(Chore::Meet, check);
        }
        let salt = self.state.rng.next_u64();
        let links = cx.out.links.iter().filter(|(_, link)| link.open.takes_part);
        let drawn = links.min_by_key(|(_, link)| {
            (
                !link.open.active,
                super::scatter(salt ^ u64::from(link.id.0)),
            )
        });
        let Some(at) = drawn.map(|(idx, link)| LinkRef { idx, id: link.id }) else {
            self.state.meets = 0;
            return;
        };
        cx.out.push(
            at,
            Queue::Control,
            OverlayJob::Meet {
                by: Handle::NONE,
                who: cx.me,
            },
        );
        // Only a small ring needs phones.
        let needed = self.rules.service != super::ring::PHONE || self.is_small();
        let calm = if needed && self.state.ring.size < FEW_STRANGERS {
            self.rules.epoch
        } else {
            MEET_CALM
        };
        let pause = MEET_PAUSES.get(self.state.meets as usize).copied();
        let pause = self.about(pause.map_or(calm, Span::from_secs));
        self.state.meets = self.state.meets.saturating_add(1);
        self.soon(Chore::Meet, now.plus(pause));
    }

    /// The driver has given other addresses, which earlier dials say nothing about.
    pub(crate) fn moved(&mut self, cx: &mut Context<'_>) {
        if self.state.own.is_empty() {
            return;
        }
        cx.out.links.for_each_mut(|link| link.open.stranger = false);
        self.state.meets = 0;
        self.soon(Chore::Sign, cx.now.plus(SETTLE));
        self.soon(Chore::Meet, cx.now.plus(SETTLE.times(2)));
    }

    /// Copies a dial's candidates out, for the driver.
    pub(crate) fn prepare_dial(&self, handle: Handle, buf: &mut [u8]) -> Option<Prepared> {
        let dial = self.dials.get(self.dials.find(&handle.0)?)?;
        buf.get_mut(..dial.packed.len())?
            .copy_from_slice(&dial.packed);
        Some(Prepared::Dial(dial.key, dial.packed.len()))
    }
}
