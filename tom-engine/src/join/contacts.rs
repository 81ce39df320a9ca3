//! Contact memory: the neighbours of earlier runs. With it a node needs a seed only once, and friends find each other
//! after a restart.
//!
//! As text it has one peer per line: friends, a separator line, then all others, each part with the latest first.
//! A line with `#` is no peer. Addresses are only hints: the peer must still prove its identity.

use alloc::string::String;
use alloc::{format, vec::Vec};
use core::net::SocketAddr;

use tom_core::identity::PublicKey as Address;

use crate::Peer;

/// The maximum number of remembered peers.
const MAX_PEERS: usize = 64;
/// The maximum number of addresses per peer.
const MAX_ADDRS: usize = 4;
/// The separator after the friends.
const FRIENDS_ABOVE: &str = "# above: people this node has written to or was invited by";
/// Begins the first line, which lists the addresses at which the node has served. Spec OVL-43.
const SERVED_AT: &str = "# strangers could dial this node at:";

/// The peers remembered from earlier runs. They reveal whom the node knows, so store them privately.
#[derive(Clone, Debug, Default)]
pub struct Contacts {
    peers: Vec<Peer>,
    /// The number of friends. They come first.
    friends: usize,
    /// Empty if the node has not served. `None`: that is not known.
    served_at: Option<Vec<SocketAddr>>,
    changed: bool,
}

impl Contacts {
    /// Reads what [`take_changed`](Self::take_changed) wrote. A damaged line is ignored.
    #[must_use]
    pub fn parse(text: &str) -> Self {
        let read = |text: &str| -> Vec<Peer> {
            let peers = text.lines().filter_map(|line| line.parse().ok());
            peers.take(MAX_PEERS).collect()
        };
        let friends = text.split_once(FRIENDS_ABOVE);
        let served_at = text.lines().find_map(|line| line.strip_prefix(SERVED_AT));
        let addrs = |line: &str| {
            let addrs = line.split_whitespace().filter_map(|addr| addr.parse().ok());
            addrs.take(MAX_ADDRS).collect()
        };
        Self {
            served_at: served_at.map(addrs),
            peers: read(text),
            friends: friends.map_or(0, |(friends, _)| read(friends).len()),
            changed: false,
        }
    }

    /// The remembered peers: friends before others, and the most recent first within each group.
    #[must_use]
    pub fn peers(&self) -> &[Peer] {
        &self.peers
    }

    /// The peers that this node has written to, or was invited by.
    pub(crate) fn friends(&self) -> &[Peer] {
        self.peers.get(..self.friends).unwrap_or_default()
    }

    /// `None`: that is not known, or it has served somewhere else.
    pub(crate) fn has_served_at(&self, own: &[SocketAddr]) -> Option<bool> {
        match self.served_at.as_deref()? {
            [] => Some(false),
            addrs => addrs.iter().any(|addr| own.contains(addr)).then_some(true),
        }
    }

    pub(crate) fn note_served_at(&mut self, own: &[SocketAddr]) {
        let own = own.get(..MAX_ADDRS).unwrap_or(own);
        if self.served_at.as_deref() != Some(own) {
            self.served_at = Some(own.to_vec());
            self.changed |= !self.peers.is_empty();
        }
    }

    /// Puts these peers first, in this order. When the table is full, the oldest are evicted, strangers before
    /// friends.
    pub fn remember(&mut self, reached: &[(Address, Vec<SocketAddr>)]) {
        let reached = reached.iter().filter(|(_, addrs)| !addrs.is_empty());
        let peers = reached
            .map(|(address, addrs)| Peer::at(*address, addrs.get(..MAX_ADDRS).unwrap_or(addrs)));
        self.put(peers.collect(), |_| false);
    }

    /// Adds these peers' current addresses to their earlier ones, to which they may return.
    pub(crate) fn met(&mut self, peers: Vec<Peer>, is_friend: impl Fn(&Address) -> bool) {
        let with_old = |peer: Peer| {
            let known = self.peers.iter().find(|old| old.address == peer.address);
            let old = known.map_or("", |old| &old.place);
            let mut places: Vec<&str> = Vec::with_capacity(MAX_ADDRS);
            for place in peer.place.split(',').chain(old.split(',')) {
                if !place.is_empty() && !places.contains(&place) {
                    places.push(place);
                }
            }
            // A host name leads to the addresses of tomorrow too. Spec INV-5.
            while places.len() > MAX_ADDRS {
                let oldest_address = places
                    .iter()
                    .rposition(|place| place.parse::<SocketAddr>().is_ok());
                places.remove(oldest_address.unwrap_or(MAX_ADDRS));
            }
            Peer {
                address: peer.address,
                place: places.join(","),
            }
        };
        let peers = peers.into_iter().map(with_old).collect();
        self.put(peers, is_friend);
    }

    fn put(&mut self, new: Vec<Peer>, is_friend: impl Fn(&Address) -> bool) {
        let old_friends = self.friends().iter().map(|friend| friend.address);
        let old_friends: Vec<Address> = old_friends.collect();
        let mut all: Vec<Peer> = Vec::with_capacity(new.len() + self.peers.len());
        for peer in new.into_iter().chain(self.peers.iter().cloned()) {
            if all.iter().all(|other| other.address != peer.address) {
                all.push(peer);
            }
        }
        let (mut peers, others): (Vec<Peer>, Vec<Peer>) = all
            .into_iter()
            .partition(|peer| old_friends.contains(&peer.address) || is_friend(&peer.address));
        peers.truncate(MAX_PEERS);
        let friends = peers.len();
        peers.extend(others);
        peers.truncate(MAX_PEERS);
        self.changed |= peers != self.peers || friends != self.friends;
        self.peers = peers;
        self.friends = friends;
    }

    /// The text to store, if anything has changed since the last call.
    pub fn take_changed(&mut self) -> Option<String> {
        if !core::mem::take(&mut self.changed) {
            return None;
        }
        let lines = |peers: &[Peer]| -> String {
            let lines = peers.iter().map(|peer| format!("{peer}\n"));
            lines.collect()
        };
        let (friends, others) = self.peers.split_at(self.friends);
        let mut text = String::new();
        if let Some(addrs) = &self.served_at {
            text.push_str(SERVED_AT);
            text.extend(addrs.iter().map(|addr| format!(" {addr}")));
            text.push('\n');
        }
        text.push_str(&lines(friends));
        if !friends.is_empty() {
            text.push_str(FRIENDS_ABOVE);
            text.push('\n');
        }
        text.push_str(&lines(others));
        Some(text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::key;

    fn at(port: u16) -> Vec<SocketAddr> {
        vec![SocketAddr::from(([192, 0, 2, 7], port))]
    }

    #[test]
    fn the_latest_come_first_and_the_oldest_make_room() {
        let mut contacts = Contacts::default();
        for n in 0..70 {
            contacts.remember(&[(key(n), at(1))]);
        }
        contacts.remember(&[(key(30), at(2)), (key(31), at(3))]);
        let peers = contacts.peers();
        assert_eq!(peers.len(), MAX_PEERS);
        assert_eq!(peers[0], Peer::at(key(30), &at(2)));
        assert_eq!(peers[1], Peer::at(key(31), &at(3)));
        assert_eq!(peers[2].address, key(69));
        assert!(peers.iter().all(|peer| peer.address != key(0)));
    }

    // Covers: INV-5
    #[test]
    fn a_host_name_outlasts_any_number_of_addresses() {
        let mut contacts = Contacts::default();
        let named = format!("{}@ann.example:1", key(1));
        contacts.met(vec![named.parse().unwrap()], |_| true);
        for port in 1..=9 {
            contacts.met(vec![Peer::at(key(1), &at(port))], |_| true);
        }
        let places = "192.0.2.7:9,192.0.2.7:8,192.0.2.7:7,ann.example:1";
        assert_eq!(contacts.peers()[0].place, places);
    }

    #[test]
    fn a_damaged_text_costs_the_damaged_lines_alone() {
        let good = Peer::at(key(1), &at(1));
        let text = format!("tom1garbage@x\n{good}\n\u{0}");
        assert_eq!(Contacts::parse(&text).peers(), [good]);
    }

    #[test]
    fn strangers_never_push_out_a_friend_and_where_one_was_is_kept() {
        let mut contacts = Contacts::default();
        let friend = key(200);
        contacts.met(vec![Peer::at(friend, &at(1))], |who| *who == friend);
        for n in 0..100 {
            contacts.met(vec![Peer::at(key(n), &at(2))], |_| false);
        }
        contacts.met(vec![Peer::at(friend, &at(3))], |_| false);
        let text = contacts.take_changed().unwrap();
        let again = Contacts::parse(&text);
        let both = [at(3), at(1)].concat();
        assert_eq!(again.friends(), [Peer::at(friend, &both)]);
        assert_eq!(again.peers(), contacts.peers());
        assert_eq!(again.peers().len(), MAX_PEERS);
        // Only the peers have lines that read as one.
        let lines = text.lines().filter_map(|line| line.parse::<Peer>().ok());
        assert_eq!(lines.collect::<Vec<_>>(), contacts.peers());
    }
}
