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
mod room;
mod seek;
mod spares;

use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::net::SocketAddr;

use tom_core::api::{Command, Input};
use tom_core::identity::{Keys, PublicKey};
use tom_core::report::NetworkStatus;

use crate::address::may_be_dialled;
use crate::base::Base;
use crate::links::Network;
use crate::links::Purpose;
use crate::sorted::SortedSet;
use crate::{Output, Peer};
pub use contacts::Contacts;
pub(crate) use seek::{Motive, Seeker};
pub(crate) use spares::Spares;

/// Where a node looks for its first link.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct JoinConfig {
    /// The peers to dial first: seed nodes, and the nodes whose invites were given.
    pub seeds: Vec<Peer>,
    /// The peers to dial even when the node has other links.
    pub friends: BTreeSet<PublicKey>,
    /// The peers of earlier runs. With `None` the node remembers nobody.
    pub contacts: Option<Contacts>,
    /// Ask for [`Output::SearchLan`] once a wanted peer does not answer.
    pub lan_when_alone: bool,
    /// Skip the occasional dials to known peers other than seeds, since each costs a handshake.
    pub phone: bool,
    /// Link to everybody in the local network.
    pub roaming: bool,
    /// This machine's host names, each as `HOST:PORT`, for its invites.
    pub hosts: Vec<alloc::string::String>,
    /// Invites always name relays, private ones too, because tabs will use them and cannot dial this node.
    #[doc(hidden)]
    pub invites_tabs: bool,
}

/// Whether the node sees a ring that is not small (RNG-6). Only then is its size known to within a factor.
fn ring_is_large(network: &NetworkStatus) -> bool {
    (1..100).contains(&network.size_error)
}

impl<K: Keys> Network<K> {
    /// Reports a node that was found in the local network.
    pub(crate) fn found_nearby(&mut self, base: &mut Base<K>, peer: Peer) {
        if self.seeker.found_nearby(&peer, base.now) {
            self.dial(base, peer, Purpose::Search(Motive::Nearby));
        }
        base.wake();
    }

    /// Reports a node that was found in a public directory, such as a DHT. It is visited once, since it may be in
    /// another network.
    pub(crate) fn found_in_directory(&mut self, base: &mut Base<K>, peer: &Peer) {
        for peer in core::iter::once(peer.direct()).chain(peer.relays()) {
            if !peer.place.is_empty() && self.seeker.found_in_directory(&peer, base.now) {
                self.dial(base, peer, Purpose::Search(Motive::Listed));
            }
        }
        base.wake();
    }

    /// Notes an accepted message. Friends are dialled for ever, so in a large ring a single message makes none.
    pub(crate) fn written_to(
        &mut self,
        base: &mut Base<K>,
        peer: PublicKey,
        takes_only_contacts: bool,
    ) {
        let converses = self.note_traffic(base, peer);
        if !self.seeker.is_friend(&peer)
            && (converses
                || takes_only_contacts
                || self.links.has(&peer)
                || !ring_is_large(&base.node.network_status()))
            && self.seeker.written_to(peer, base.now)
        {
            base.wake();
        }
    }

    /// Has the driver store where its peers are, if that is due and anything has changed.
    pub(crate) fn remember_peers(&mut self, base: &mut Base<K>) {
        if !self.seeker.wants_neighbours(base.now) {
            return;
        }
        // A mere presumption changes nothing, or a wrong one would outlive every restart.
        let status = base.node.network_status();
        if !status.serves {
            self.seeker.note_served_at(&[]);
        } else if status.was_reached_here {
            self.seeker
                .note_served_at(self.candidates.as_deref().unwrap_or_default());
        }
        self.seek_spares(base, &status);
        let met = self.peers_to_remember(base);
        let Some(text) = self.seeker.remember(met, base.now) else {
            return;
        };
        let mut output = Output::Contacts(text);
        if self.stores_peers {
            output = output.contacts_as_record();
        }
        base.outputs.push(output);
    }

    /// A member hears of enough others, and an address is of no use to a node that has only a carrier.
    fn seek_spares(&mut self, base: &mut Base<K>, status: &NetworkStatus) {
        let is_outside = ring_is_large(status) && status.position.is_none();
        if is_outside
            && self.seeker.remembers_few()
            && self.links().any(|(_, link)| link.remote.port() != 0)
            && let Some(search) = self.spares.search(base.now)
        {
            base.feed(Input::Command(search));
        }
    }

    pub(crate) fn seek_links(&mut self, base: &mut Base<K>) {
        if self.seeker.wants_report(base.now)
            && let Some(event) = self
                .seeker
                .note_report(&base.node.network_status(), base.now)
        {
            base.outputs.emit(event);
        }
        while let Some(member) = self.spares.next_member() {
            if self.seeker.remembered().all(|peer| peer != member) {
                base.feed(Input::Command(Command::LookUp(member.handle())));
            }
        }
        self.remember_peers(base);
        while let Some((peer, motive)) = self.seeker.next_dial(base.now) {
            self.dial(base, peer, Purpose::Search(motive));
        }
        if self.seeker.starts_lan_search(base.now) {
            base.outputs.push(Output::SearchLan);
        }
    }

    /// Neighbours first, then friends and nodes that claim to serve.
    ///
    /// Each peer's dialled address comes first, then its advertised ones, then its observed one. A node dials from
    /// its listening socket, so the observed address works unless there is a NAT.
    fn peers_to_remember(&mut self, base: &mut Base<K>) -> Vec<Peer> {
        let small_ring = !ring_is_large(&base.node.network_status());
        let known = base.node.known_peers();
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
                // Behind a proxy the name may be the only way there, so no address may push it out.
                if self.is_proxied
                    && let Some(named) = self.seeker.host_of(key)
                {
                    return named;
                }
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
                let advertised = advertised.filter(|at| !self.is_proxied || self.may_dial(*at));
                let addrs: Vec<_> = seen_at(true)
                    .chain(advertised)
                    .chain(seen_at(false))
                    .collect();
                Peer::at(*key, &addrs)
            });
        found.filter(|peer| !peer.place.is_empty()).collect()
    }
}
