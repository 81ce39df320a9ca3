//! What an application may see of the open network.

use super::Tables;
use super::peers::distance;
use crate::bounded::Idx;
use crate::identity::PublicKey;
use crate::wire::open::Beat;
use crate::wire::{CandidateList, Handle};

/// How many handles the estimate of the network's size uses.
const SAMPLE: usize = 16;

/// A node whose peer record is stored here.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct PeerInfo {
    /// Its public key.
    pub key: PublicKey,
    /// Its display name. Any node can claim any name.
    pub name: Option<alloc::string::String>,
    /// When it signed its peer record, in Unix seconds.
    pub time: u32,
    /// Its service class, 0 to 4. Spec OVL-4.
    pub service: u8,
    /// Strangers can dial it.
    pub serves: bool,
    /// It is a neighbour.
    pub near: bool,
    /// Where it says it can be dialled.
    pub addresses: CandidateList,
}

/// How the open network looks from here.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct NetworkStatus {
    /// Neighbours: links that both ends keep.
    pub neighbours: u32,
    /// Nodes whose peer records are known here.
    pub peers: u32,
    /// Strangers can dial this node.
    pub serves: bool,
    /// An estimate of how many nodes there are that others can dial; 0 before one can be made.
    pub size: u64,
    /// Its standard error, in percent.
    pub size_error: u8,
    /// Lookups under way.
    pub look_ups: u32,
    /// Envelopes held here for offline nodes. Spec: custody.
    pub kept: u32,
    /// Their bytes.
    pub kept_bytes: u64,
}

impl Tables<'_> {
    /// Whether a destination's peer record is a dead end: it cannot be dialled and names no relays.
    /// Spec OVL-23.
    pub(crate) fn leads_nowhere(&self, dst: Handle) -> bool {
        let peer = self.peers.find(&dst.0).and_then(|idx| self.peers.get(idx));
        let relays = |record: Beat<'_>| record.relays.is_some_and(|mut list| list.next().is_some());
        peer.is_some_and(|peer| !peer.serves && !peer.record().is_some_and(relays))
    }

    /// One peer, as an application may see it.
    pub(crate) fn show(&self, idx: Idx, near: bool) -> Option<PeerInfo> {
        let peer = self.peers.get(idx)?;
        let record = peer.record()?;
        Some(PeerInfo {
            key: peer.key,
            name: record.name.map(Into::into),
            time: peer.time,
            service: record.head.service,
            serves: peer.serves,
            near,
            addresses: record
                .addresses
                .map_or_else(CandidateList::new, |list| list.to_list()),
        })
    }

    /// Estimates the number of serving nodes from the distance to the nearest ones. Also returns
    /// the standard error in percent. Spec OVL-20.
    ///
    /// Handles are uniform, so the k-th nearest of n lies at a share of about k / n of the handle
    /// space. The estimate is (k - 1) / share, with a relative error of 1 / sqrt(k - 2).
    pub(crate) fn size(&self, me: Handle) -> (u64, u8) {
        let near: heapless::Vec<Idx, SAMPLE> = self.nearest(me, |peer| peer.serves);
        let k = near.len() as u64;
        let last = near.last().and_then(|idx| self.peers.get(*idx));
        let Some(last) = last.filter(|_| k >= 4) else {
            return (k, 100);
        };
        let away = distance(me, last.handle).max(1);
        let size = u128::from(k - 1) * (1u128 << 64) / u128::from(away);
        let error = 100 / (k - 2).isqrt().max(1);
        (
            u64::try_from(size).unwrap_or(u64::MAX).max(k),
            u8::try_from(error).unwrap_or(100),
        )
    }
}
