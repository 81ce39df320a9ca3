//! How a node finds its peers, and is found by them.

use alloc::vec::Vec;
use core::net::{IpAddr, SocketAddr};

use tom_core::api::Command;
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::Instant;

use super::Engine;
use crate::Peer;
use crate::address::candidate_list;
use crate::api::RequestError;
use crate::people::AddressBook;

impl<K: Keys> Engine<K> {
    /// Sets the addresses at which contacts may dial this node. Contacts are told only the first eight.
    pub fn advertise(&mut self, now: Instant, addrs: &[SocketAddr]) {
        self.start(now);
        let candidates = &mut self.messenger.network.candidates;
        if candidates.as_deref() != Some(addrs) {
            *candidates = Some(addrs.to_vec());
            let _is_a_valid_list = self
                .messenger
                .command(Command::Candidates(&candidate_list(addrs)));
        }
    }

    /// The addresses that this node advertises.
    #[must_use]
    pub fn candidates(&self) -> &[SocketAddr] {
        self.messenger.network.candidates()
    }

    /// Dials a peer until it answers, and again whenever it is lost, as the request `join` does.
    ///
    /// # Errors
    /// The node has reached its limit of friends.
    pub fn join(&mut self, peer: Peer) -> Result<(), RequestError> {
        self.messenger.peering().join(&peer)
    }

    /// Dials the maker of an invite as far as a message in this manner may.
    ///
    /// # Errors
    /// As for [`join`](Self::join).
    #[doc(hidden)]
    pub fn join_as(&mut self, peer: Peer, manner: crate::Manner) -> Result<(), RequestError> {
        if manner.is_quiet {
            Ok(())
        } else if manner.is_automatic {
            self.messenger.peering().reach(&peer)
        } else {
            self.join(peer)
        }
    }

    /// Sets additional seeds, such as those in a file. They replace those of the last call.
    pub fn list_seeds(&mut self, now: Instant, seeds: Vec<Peer>) {
        self.advance(now);
        self.messenger
            .network
            .seeker
            .list_seeds(seeds, self.messenger.base.now);
        self.messenger.base.wake();
    }

    /// Reports a node that was found in the local network.
    pub fn found_nearby(&mut self, now: Instant, peer: Peer) {
        self.start(now);
        self.messenger
            .network
            .found_nearby(&mut self.messenger.base, peer);
    }

    /// Reports a node that was found in a public directory, such as a DHT. The engine dials it once, since it may
    /// belong to another network. The caller decides which of its addresses are safe to dial.
    pub fn found_in_directory(&mut self, now: Instant, peer: &Peer) {
        self.start(now);
        self.messenger
            .network
            .found_in_directory(&mut self.messenger.base, peer);
    }

    /// The friends to which there is no link. A directory may know where they are.
    pub fn missing_friends(&self) -> impl Iterator<Item = PublicKey> {
        self.messenger.network.seeker.missing_friends()
    }

    /// Sets this machine's temporary addresses (RFC 8981), each with a stable one in its network if that is known.
    /// An invite uses the stable address, or comes with a warning if there is none.
    pub fn set_temporary_addresses(&mut self, temporary: Vec<(IpAddr, Option<IpAddr>)>) {
        self.messenger.network.own_places.temporary = temporary;
    }

    /// This node as a peer, with all the addresses and relays that its invite lists. `None` if it tells nobody where it
    /// is.
    pub fn own_peer(&mut self) -> Option<Peer> {
        self.messenger.network.own_peer(&mut self.messenger.base)
    }

    /// From now on, accepts messages and file offers only from contacts: the nodes that this one has written to or
    /// joined, those that a port allows, and those in `named`. With `None` it accepts them from everybody again.
    pub fn admit_only_contacts(&mut self, named: Option<Vec<PublicKey>>) {
        self.messenger.contacts.set_exclusive(named.is_some());
        self.messenger.contacts.set_named(named.unwrap_or_default());
        self.messenger.peering().on_contacts_changed();
    }

    /// The address book as the requests have left it.
    #[doc(hidden)]
    #[must_use]
    pub const fn address_book(&self) -> &AddressBook {
        self.messenger.contacts.people.book()
    }

    /// The keys whose retirement this node has heard of.
    #[doc(hidden)]
    pub fn retired_keys(&self) -> impl Iterator<Item = &PublicKey> {
        self.messenger.contacts.retired.keys()
    }

    /// Replaces the address book, for a driver that keeps it in a file. From then on it has no records.
    #[doc(hidden)]
    pub fn set_address_book(&mut self, book: AddressBook) {
        self.messenger.contacts.people.take_from_file(book);
        self.messenger.peering().on_contacts_changed();
    }
}
