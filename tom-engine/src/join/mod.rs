//! Joining: finds a node's first link, finds friends again, and merges separate groups. A running network does not
//! depend on it.
//!
//! A node needs one first contact, and then learns of others from its neighbours. Every source is optional and may
//! disappear once there is a link. Friends are the exception. They are the people this node has written to or was
//! invited by, and it dials them for as long as it runs. In a large ring, a single relayed message makes no friend.
//!
//! Groups with different seeds merge once a node knows both: mostly within seconds, and otherwise in about ten minutes.
//! A node of the open network visits each of its seeds once, even if it has neighbours, and later an occasional
//! known peer.

mod backoff;
mod bridge;
mod circle;
mod contacts;
mod dials;
mod seek;

use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::net::SocketAddr;

use tom_core::identity::{Keys, PublicKey};
use tom_core::report::NetworkStatus;
use tom_core::time::Instant;

use crate::address::may_be_dialled;
use crate::links::Purpose;
use crate::sorted::SortedSet;
use crate::{Engine, Output, Peer};
pub use contacts::Contacts;
pub(crate) use seek::{Motive, Seeker};

/// Where a first link may come from.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct JoinConfig {
    /// First contacts, and the makers of invites.
    pub seeds: Vec<Peer>,
    /// The peers to dial even when the node has other links.
    pub friends: BTreeSet<PublicKey>,
    /// The peers of earlier runs. With `None` the node remembers nobody.
    pub contacts: Option<Contacts>,
    /// Ask for [`Output::SearchLan`] once a wanted peer does not answer.
    pub lan_when_alone: bool,
    /// Make no occasional visits, since each costs a handshake.
    pub phone: bool,
    /// Link to everybody in the local network.
    pub roaming: bool,
    /// This machine's host names, each as `HOST:PORT`, for its invites.
    pub hosts: Vec<alloc::string::String>,
}

/// Whether the node sees a ring that is not small (RNG-6). Only then is its size known to within a factor.
fn ring_is_large(network: &NetworkStatus) -> bool {
    (1..100).contains(&network.size_error)
}

impl<K: Keys> Engine<K> {
    /// Sets further first contacts, such as those in a file. They replace those of the last call.
    pub fn list_seeds(&mut self, now: Instant, seeds: Vec<Peer>) {
        self.advance(now);
        self.seeker.list_seeds(seeds, self.now);
        self.wake();
    }

    /// Reports a node that was found in the local network.
    pub fn found_nearby(&mut self, now: Instant, peer: Peer) {
        self.start(now);
        if self.seeker.found_nearby(&peer, self.now) {
            self.dial(peer, Purpose::Search(Motive::Nearby));
        }
        self.wake();
    }

    /// Reports a node that was found in a public directory, such as a DHT. It is visited once, since it may be in
    /// another network. The caller decides which of its addresses are safe to dial.
    pub fn found_in_directory(&mut self, now: Instant, peer: &Peer) {
        self.start(now);
        for peer in core::iter::once(peer.direct()).chain(peer.relays()) {
            if !peer.place.is_empty() && self.seeker.found_in_directory(&peer, self.now) {
                self.dial(peer, Purpose::Search(Motive::Listed));
            }
        }
        self.wake();
    }

    /// The friends to which there is no link. A directory may know where they are.
    pub fn missing_friends(&self) -> impl Iterator<Item = PublicKey> {
        self.seeker.missing_friends()
    }

    /// Notes an accepted message. Friends are dialled for ever, so in a large ring a single message makes none.
    pub(crate) fn written_to(&mut self, peer: PublicKey) {
        let converses = self.note_contact(peer);
        if !self.seeker.is_friend(&peer)
            && (converses
                || self.contacts.is_exclusive()
                || self.links.has(&peer)
                || !ring_is_large(&self.node.network_status()))
            && self.seeker.written_to(peer, self.now)
        {
            self.wake();
        }
    }

    pub(crate) fn seek_links(&mut self) {
        if self.seeker.wants_neighbours(self.now) {
            let met = self.peers_to_remember();
            let changed = self.seeker.remember(met, self.now);
            self.outputs.extend(changed.map(Output::Contacts));
        }
        while let Some((peer, motive)) = self.seeker.next_dial(self.now) {
            self.dial(peer, Purpose::Search(motive));
        }
        if self.seeker.starts_lan_search(self.now) {
            self.outputs.push_back(Output::SearchLan);
        }
    }

    /// Neighbours first, then friends and nodes that claim to serve.
    ///
    /// Each peer's dialled address comes first, then its advertised ones, then its observed one. A node dials from
    /// its listening socket, so the observed address works unless there is a NAT.
    fn peers_to_remember(&mut self) -> Vec<Peer> {
        let small_ring = !ring_is_large(&self.node.network_status());
        let known = self.node.known_peers();
        let linked: SortedSet<PublicKey> = self.links().map(|(_, link)| link.peer).collect();
        // A friend that does not serve is probably behind a NAT. A large ring reaches it, and dials would be wasted.
        let others = known.iter().filter(|peer| {
            !linked.contains(&peer.key)
                && (peer.serves || small_ring && self.seeker.is_friend(&peer.key))
        });
        let loopback = self.links.all_on_loopback();
        let found = linked
            .iter()
            .chain(others.map(|peer| &peer.key))
            .map(|key| {
                let seen_at = |dialed: bool| {
                    let links = self.links().map(|(_, link)| link);
                    let links =
                        links.filter(move |link| link.peer == *key && link.dialed == dialed);
                    links.map(|link| link.remote).filter(|at| at.port() != 0)
                };
                let records = known.iter().filter(|peer| peer.key == *key);
                let advertised = records.flat_map(|peer| peer.addresses.as_slice());
                let advertised = advertised.map(|at| SocketAddr::from(*at));
                let advertised = advertised.filter(|at| may_be_dialled(*at, loopback));
                let addrs: Vec<_> = seen_at(true)
                    .chain(advertised)
                    .chain(seen_at(false))
                    .collect();
                Peer::at(*key, &addrs)
            });
        found.filter(|peer| !peer.place.is_empty()).collect()
    }
}
