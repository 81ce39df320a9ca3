//! Queries of the core's tables, about one message or peer or about all. They change nothing.

use alloc::vec::Vec;

use tom_core::api::{Gateway, MessageState, Protection};
use tom_core::identity::{Keys, PublicKey};
use tom_core::report::{MessagePath, PeerInfo};
use tom_core::wire::{MessageId, Reference};

use super::Base;
use crate::Port;
use crate::api::reply;

impl<K: Keys> Base<K> {
    /// The neighbour through which a guest or a closed node reaches the open network.
    #[inline(always)]
    pub(crate) fn gateway(&mut self) -> Option<Gateway> {
        crate::HAS_CARRIERS.then(|| self.node.gateway())?
    }

    pub(crate) fn message_path(&mut self, reference: Reference) -> Option<MessagePath> {
        let id = self.node.whole_id(reference)?;
        let mut path = self.node.message_path(id)?;
        path.id = self.outputs.public_id(reference);
        Some(path)
    }

    pub(crate) fn path_in_core(&mut self, reference: Reference) -> Option<reply::Path> {
        let id = self.node.whole_id(reference)?;
        let mut path = reply::Path::from(self.message_path(reference)?);
        if path.state.0 == MessageState::Expired {
            path.recalling_at = Some(self.node.unconfirmed_holders(id));
            path.recall_unverified = self.node.is_recall_unverified(id).then_some(true);
        }
        Some(path)
    }

    /// The core's newest message for this port of a recipient.
    pub(crate) fn newest_unsettled(&mut self, to: &PublicKey, port: Port) -> Option<MessageId> {
        if port == Port::default() {
            self.node.newest_unsettled(to)
        } else {
            self.node.port_queue(to, port.0).newest
        }
    }

    pub(crate) fn is_pinned(&mut self, peer: &PublicKey) -> bool {
        let pair = self.node.pair_status(peer);
        pair.is_some_and(|pair| pair.is_pinned)
    }

    pub(crate) fn encryption(&mut self, peer: &PublicKey) -> reply::Encryption {
        let pair = self.node.pair_status(peer);
        let protection = pair.map_or(Protection::Classical, |pair| pair.protection);
        reply::Encryption {
            protection: protection.into(),
            pinned: pair.is_some_and(|pair| pair.is_pinned),
            peer_is_classical: pair.is_some_and(|pair| pair.is_classical),
        }
    }

    pub(crate) fn list_peers(&mut self) -> Vec<reply::KnownPeer> {
        let peers = self.node.known_peers().into_iter();
        let describe = |peer: PeerInfo| {
            let pair = self.node.pair_status(&peer.key);
            reply::KnownPeer {
                protection: pair.map(|pair| pair.protection.into()),
                ..peer.into()
            }
        };
        peers.map(describe).collect()
    }
}
