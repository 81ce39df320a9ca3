//! The dials that the overlay asks for. Spec: overlay, "Neighbours".

use super::Peers;
use crate::context::Context;
use crate::egress::{LocalJob, Prepared};
use crate::identity::PublicKey;
use crate::policy::push_evicting;
use crate::routing;
use crate::time::{Instant, Span};
use crate::wire::open::MAX_ADDRESSES;
use crate::wire::{Candidate, CandidateList, Handle};

/// A dial is forgotten if the driver reports no result within this time. Spec DRV-24.
pub(crate) const DIAL_LIFE: Span = Span::from_secs(60);
/// How long a NAT may admit a node after we sent it something. Spec OVL-12.
pub(super) const MAPPED: Span = Span::from_secs(300);

/// A dial that this concern asked for.
#[derive(Clone, Debug)]
pub(crate) struct Dial {
    pub(crate) handle: Handle,
    pub(crate) key: PublicKey,
    /// A candidate list.
    pub(crate) packed: PackedAddresses,
    /// Destinations that the dialled node relays to, and that messages here wait for.
    pub(crate) reach: heapless::Vec<Handle, 4>,
    pub(crate) at: Instant,
}

keyed! { Dial, |dial| -> [u8; 8] { dial.handle.0 } }

/// An encoded candidate list.
pub(crate) type PackedAddresses = heapless::Vec<u8, 84>;

/// Encodes the first four candidates.
pub(crate) fn pack(candidates: impl Iterator<Item = Candidate>) -> PackedAddresses {
    let mut list = CandidateList::new();
    for candidate in candidates.take(MAX_ADDRESSES) {
        let _four_fit = list.push(candidate);
    }
    let mut bytes = [0; 84];
    let len = list.emit(&mut bytes).unwrap_or(0);
    bytes.into_iter().take(len).collect()
}

/// Encodes the first IPv4 and the first IPv6 candidate.
pub(crate) fn short_list(candidates: impl Iterator<Item = Candidate>) -> PackedAddresses {
    let (mut v4, mut v6) = (true, true);
    pack(candidates.filter(|address| {
        core::mem::take(if matches!(address, Candidate::V4 { .. }) {
            &mut v4
        } else {
            &mut v6
        })
    }))
}

impl Peers<'_> {
    /// A dial has ended without a link. Spec RNG-13.
    pub(crate) fn note_dial_failed(&mut self, handle: Handle, now: Instant) {
        if let Some(peer) = self.table.by_key_mut(&handle.0) {
            peer.failed = Some(now);
        }
        self.forget_dial(handle);
    }

    pub(crate) fn is_dialling(&self, handle: Handle) -> bool {
        self.dials.find(&handle.0).is_some()
    }

    /// Whether there is room for a dial that a stranger's word has caused. Spec GST-10.
    #[cfg(not(target_family = "wasm"))]
    pub(crate) fn has_spare_dials(&self) -> bool {
        self.dials.len() < self.dials.capacity() / 2
    }

    /// Dials a node by its peer record, unless there is a link or a dial already. `reach` is a
    /// destination that it relays to. Returns `false` if no dial is under way.
    pub(crate) fn dial_peer(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        who: Handle,
        reach: Option<Handle>,
    ) -> bool {
        let Some(peer) = self.get(who).filter(|peer| peer.is_worth_a_dial(cx.now)) else {
            return false;
        };
        let addresses = peer
            .peer_record()
            .and_then(|peer_record| peer_record.addresses);
        let packed = pack(addresses.into_iter().flatten());
        self.dial_at(cx, routing, peer.key, &packed, reach)
    }

    /// Dials a key at these addresses. Spec OVL-15.
    pub(crate) fn dial_at(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        key: PublicKey,
        packed: &[u8],
        reach: Option<Handle>,
    ) -> bool {
        let now = cx.now;
        let handle = key.handle();
        // An empty list is one byte long.
        if packed.len() < 2 || handle == cx.me || routing.well_linked_to(cx, handle).is_some() {
            return false;
        }
        if let Some(dial) = self.dials.by_key_mut(&handle.0) {
            if let Some(dst) = reach.filter(|dst| !dial.reach.contains(dst)) {
                let _full = dial.reach.push(dst);
            }
            return true;
        }
        let dial = Dial {
            handle,
            key,
            packed: heapless::Vec::from_slice(packed).unwrap_or_default(),
            reach: reach.into_iter().collect(),
            at: now,
        };
        if self.dials.insert(dial).is_err() {
            return false;
        }
        self.note_contact(handle, now);
        if cx.out.push_local(LocalJob::Visit(handle)) {
            return true;
        }
        self.forget_dial(handle);
        false
    }

    pub(crate) fn forget_dial(&mut self, handle: Handle) -> Option<Dial> {
        let idx = self.dials.find(&handle.0)?;
        self.dials.remove(idx)
    }

    /// Copies a dial's candidates out, for the driver.
    pub(crate) fn prepare_dial(&self, handle: Handle, buf: &mut [u8]) -> Option<Prepared> {
        let dial = self.dials.by_key(&handle.0)?;
        buf.get_mut(..dial.packed.len())?
            .copy_from_slice(&dial.packed);
        Some(Prepared::Dial(dial.key, dial.packed.len()))
    }

    /// Records that we contacted a node.
    pub(crate) fn note_contact(&mut self, who: Handle, now: Instant) {
        let met = &mut self.state.contacted;
        met.retain(|(handle, _)| *handle != who);
        push_evicting(met, (who, now));
    }

    /// Whether we have not contacted a node for so long that no NAT mapping can admit it. Spec
    /// OVL-12.
    pub(crate) fn is_stranger(&self, who: Handle, now: Instant) -> bool {
        let met = |(handle, at): &(Handle, Instant)| *handle == who && now.since(*at) < MAPPED;
        !self.state.contacted.iter().any(met)
    }

    /// Forgets peer records and dials that have expired.
    pub(crate) fn purge_expired(&mut self, cx: &Context<'_>) {
        if let Some(unix) = cx.unix() {
            self.purge(unix, cx.config.skew);
        }
        self.dials.retain(|dial| cx.now.since(dial.at) < DIAL_LIFE);
    }
}
