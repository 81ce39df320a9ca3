//! Live links, and the addresses this node tells its contacts.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};

use tokio::sync::watch;
use tom_core::identity::PublicKey;
use tom_core::time::Instant;
use tom_quinn::LinkId;

/// Which addresses a node tells its contacts, inside a session, for a direct link.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Advertise {
    /// Those it finds out itself.
    #[default]
    Found,
    /// Exactly these; none at all: contacts never learn an address from this node.
    These(Vec<SocketAddr>),
}

/// One live link.
#[derive(Debug)]
pub(crate) struct Live {
    pub(crate) peer: PublicKey,
    pub(crate) remote: SocketAddr,
    pub(crate) dialed: bool,
    pub(crate) since: Instant,
    /// The one datagram that found no room. The engine gives no more until there is.
    pub(crate) stuck: Option<Vec<u8>>,
}

/// The maximum number of friends. A node that writes to more people keeps none of them linked.
const MAX_FRIENDS: usize = 256;

/// The current neighbours and friends.
#[derive(Clone, Debug, Default)]
pub(crate) struct Company {
    /// Those with a link.
    pub(crate) linked: BTreeSet<PublicKey>,
    /// Those this node has written to since it started.
    pub(crate) friends: BTreeSet<PublicKey>,
    /// Grows whenever a link comes, goes or moves, and with each new friend.
    pub(crate) version: u64,
}

#[derive(Debug)]
pub(crate) struct Links {
    live: BTreeMap<LinkId, Live>,
    company: watch::Sender<Company>,
    advertise: Advertise,
    told: Option<Vec<SocketAddr>>,
}

impl Links {
    pub(crate) fn new(advertise: Advertise) -> Self {
        Self {
            live: BTreeMap::new(),
            company: watch::Sender::default(),
            advertise,
            told: None,
        }
    }

    pub(crate) fn insert(&mut self, link: LinkId, live: Live) {
        let peer = live.peer;
        self.live.insert(link, live);
        self.company.send_modify(|company| {
            company.linked.insert(peer);
            company.version += 1;
        });
    }

    pub(crate) fn remove(&mut self, link: LinkId) -> Option<Live> {
        let gone = self.live.remove(&link)?;
        self.company.send_modify(|company| {
            if !self.has(&gone.peer) {
                company.linked.remove(&gone.peer);
            }
            company.version += 1;
        });
        Some(gone)
    }

    /// Whether there is a link with a peer.
    pub(crate) fn has(&self, peer: &PublicKey) -> bool {
        self.live.values().any(|live| live.peer == *peer)
    }

    /// A message for somebody was accepted.
    pub(crate) fn written_to(&self, peer: PublicKey) {
        self.company.send_if_modified(|company| {
            let new = company.friends.len() < MAX_FRIENDS && company.friends.insert(peer);
            company.version += u64::from(new);
            new
        });
    }

    /// Watches the neighbours and friends until the node stops.
    pub(crate) fn company(&self) -> watch::Receiver<Company> {
        self.company.subscribe()
    }

    /// Notes that a link's other end has moved.
    pub(crate) fn set_remote(&mut self, link: LinkId, remote: SocketAddr) {
        if let Some(live) = self.live.get_mut(&link) {
            live.remote = remote;
            self.company.send_modify(|company| company.version += 1);
        }
    }

    pub(crate) fn get(&self, link: LinkId) -> Option<&Live> {
        self.live.get(&link)
    }

    pub(crate) fn get_mut(&mut self, link: LinkId) -> Option<&mut Live> {
        self.live.get_mut(&link)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&LinkId, &Live)> {
        self.live.iter()
    }

    /// Whether all neighbours are on this machine.
    pub(crate) fn at_home(&self) -> bool {
        let mut live = self.live.values();
        live.all(|live| live.remote.ip().is_loopback())
    }

    /// What contacts are told now.
    pub(crate) fn candidates(&self) -> &[SocketAddr] {
        self.told.as_deref().unwrap_or_default()
    }

    /// The IP addresses of the neighbours.
    pub(crate) fn neighbours(&self) -> Vec<IpAddr> {
        self.live.values().map(|live| live.remote.ip()).collect()
    }

    /// The candidates to advertise, if they have changed. `found`: those that the node has detected.
    pub(crate) fn new_candidates(&mut self, found: Vec<SocketAddr>) -> Option<Vec<SocketAddr>> {
        let list = match &self.advertise {
            Advertise::These(list) => list.clone(),
            Advertise::Found => found,
        };
        if self.told.as_ref() == Some(&list) {
            return None;
        }
        self.told = Some(list.clone());
        Some(list)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_given_list_replaces_the_detected_one_and_is_advertised_once() {
        let found = vec!["10.0.0.7:7".parse().unwrap()];
        let mut links = Links::new(Advertise::These(Vec::new()));
        assert_eq!(links.new_candidates(found.clone()), Some(Vec::new()));
        assert_eq!(links.new_candidates(found), None);
    }
}
