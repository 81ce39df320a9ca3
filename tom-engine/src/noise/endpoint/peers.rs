//! The table of peers, indexed by session id, key and link.

use alloc::boxed::Box;

use slab::Slab;
use tom_core::api::LinkId;
use tom_core::identity::XPublic;
use tom_core::link::LinkSid;

use super::peer::Peer;
use crate::sorted::SortedMap;

/// An index into the table.
pub(super) type PeerIndex = usize;

#[derive(Debug)]
pub(super) struct Peers {
    // Boxed: a peer takes some kilobytes, and the table moves when it grows.
    peers: Slab<Box<Peer>>,
    names: SortedMap<LinkSid, PeerIndex>,
    keys: SortedMap<[u8; 32], PeerIndex>,
    links: SortedMap<LinkId, PeerIndex>,
    most: usize,
}

impl Peers {
    pub(super) fn new(most: usize) -> Self {
        Self {
            peers: Slab::new(),
            names: SortedMap::new(),
            keys: SortedMap::new(),
            links: SortedMap::new(),
            most: most.max(1),
        }
    }

    pub(super) fn len(&self) -> usize {
        self.peers.len()
    }

    pub(super) fn is_full(&self) -> bool {
        self.peers.len() >= self.most
    }

    pub(super) fn get(&self, at: PeerIndex) -> Option<&Peer> {
        self.peers.get(at).map(|peer| &**peer)
    }

    pub(super) fn get_mut(&mut self, at: PeerIndex) -> Option<&mut Peer> {
        self.peers.get_mut(at).map(|peer| &mut **peer)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (PeerIndex, &Peer)> {
        self.peers.iter().map(|(at, peer)| (at, &**peer))
    }

    pub(super) fn iter_mut(&mut self) -> impl Iterator<Item = &mut Peer> {
        self.peers.iter_mut().map(|(_, peer)| &mut **peer)
    }

    pub(super) fn named(&self, name: LinkSid) -> Option<PeerIndex> {
        self.names.get(&name).copied()
    }

    pub(super) fn with_key(&self, x: &XPublic) -> Option<PeerIndex> {
        self.keys.get(&x.0).copied()
    }

    pub(super) fn linked(&self, link: LinkId) -> Option<PeerIndex> {
        self.links.get(&link).copied()
    }

    /// Adds a peer; `None` when the table is full or knows its key.
    pub(super) fn insert(&mut self, peer: Peer) -> Option<PeerIndex> {
        if self.is_full() || self.keys.contains_key(&peer.x.0) {
            return None;
        }
        let x = peer.x;
        let at = self.peers.insert(Box::new(peer));
        self.keys.insert(x.0, at);
        Some(at)
    }

    pub(super) fn remove(&mut self, at: PeerIndex) -> Option<Box<Peer>> {
        let peer = self.peers.try_remove(at)?;
        self.keys.remove(&peer.x.0);
        for name in &peer.names {
            self.names.remove(name);
        }
        if let Some(live) = peer.live {
            self.links.remove(&live.link);
        }
        Some(peer)
    }

    /// Assigns a session id to a peer. Returns false if another peer has it; it must not be used then. Spec
    /// NLK-2.
    pub(super) fn name(&mut self, at: PeerIndex, name: LinkSid) -> bool {
        if let Some(owner) = self.names.get(&name) {
            return *owner == at;
        }
        let Some(peer) = self.peers.get_mut(at) else {
            return false;
        };
        let Peer { names, noise, .. } = &mut **peer;
        names.retain(|old| {
            let used = noise.owns(*old);
            if !used {
                self.names.remove(old);
            }
            used
        });
        names.push(name);
        self.names.insert(name, at);
        true
    }

    pub(super) fn link(&mut self, at: PeerIndex, link: LinkId) {
        self.links.insert(link, at);
    }

    pub(super) fn unlink(&mut self, link: LinkId) {
        self.links.remove(&link);
    }

    #[cfg(test)]
    pub(super) fn names(&self) -> usize {
        self.names.len()
    }
}
