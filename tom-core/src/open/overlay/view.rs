//! What an application may see of the open network.

use super::Tables;
use crate::bounded::Idx;
use crate::identity::PublicKey;
use crate::time::Instant;
use crate::wire::CandidateList;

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
    /// Its position on the ring, if it is a member. Spec: ring.
    pub position: Option<u64>,
    /// The neighbours through which strangers reach it.
    pub homes: u32,
    /// The subnets that it has joined: homes of others, which carry its conversations with them.
    pub subnets: u32,
}

impl Tables<'_> {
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

    /// All but what custody adds. Spec OVL-20.
    pub(crate) fn status(&self, now: Instant) -> NetworkStatus {
        NetworkStatus {
            neighbours: self.neighbours.len(),
            peers: self.peers.len(),
            serves: self.serves(now),
            size: self.state.ring.size,
            size_error: if self.is_small() { 100 } else { 58 },
            look_ups: self.open_finds(),
            position: self.state.ring.position,
            homes: self.homes().len() as u32,
            subnets: self.subnets(),
            ..NetworkStatus::default()
        }
    }
}
