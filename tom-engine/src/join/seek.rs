//! The search for links: whom to dial, and when.
//!
//! A node without a link dials everybody it knows. Once it has a link, it dials only missing friends: the people it
//! has written to or was invited by. Later visits to other peers are in `bridge.rs`.

use alloc::collections::VecDeque;
use alloc::string::String;
use alloc::vec::Vec;

use tom_core::entropy::Drbg;
use tom_core::identity::PublicKey;
use tom_core::report::NetworkStatus;
use tom_core::time::{Instant, Span};

use super::bridge::Bridge;
use super::circle::{Circle, Wanted};
use super::dials::{Dials, LONGEST_WAIT, MAX_SOURCES};
use super::room::NoRoom;
use super::{Contacts, JoinConfig};
use crate::Peer;
use crate::api::Event;
use crate::sorted::LargeSet;

const MAX_VISITS: usize = 8;
/// The most remembered nodes from the local network.
const MAX_NEARBY: usize = 64;
/// A node with this many links dials no stranger it finds in the local network.
const ENOUGH_LINKS: usize = 3;
/// The same for a node that roams. Anybody may be the one to carry a message.
const ENOUGH_LINKS_ROAMING: usize = 32;
/// Links that last this long are worth remembering.
const LASTING: Span = Span::from_millis(500);
/// A node that remembers so many peers is in no hurry to add a stranger.
const ENOUGH_REMEMBERED: usize = 16;
/// The longest time until the neighbours are remembered.
const REMEMBER_INTERVAL: Span = Span::from_secs(60);
/// The longest wait of a node that has no link.
const LONGEST_WAIT_ALONE: Span = Span::from_secs(30);
/// The local network is searched after known peers have been silent for this long.
const LAN_AFTER: Span = Span::from_secs(3);

/// Why the search dials a peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Motive {
    Missing,
    /// It has been missing for a while, so a cheap dial will do.
    Absent,
    Visit,
    Nearby,
    /// A directory lists it.
    Listed,
}

#[derive(Debug)]
pub(crate) struct Seeker {
    open: bool,
    phone: bool,
    roaming: bool,
    rng: Drbg,
    circle: Circle,
    dials: Dials,
    no_room: NoRoom,
    bridge: Option<Bridge>,
    visits: usize,
    /// Those of the settings and of invites.
    seeds: Vec<Peer>,
    /// Those that the driver replaces while the node runs.
    listed_seeds: Vec<Peer>,
    contacts: Option<Contacts>,
    /// The memory as it was read, until the first link.
    last_run: Option<Contacts>,
    remember_at: Option<Instant>,
    lan_when_alone: bool,
    missing_since: Option<Instant>,
    /// Multicast reports each node only once, so they are kept for later.
    nearby: VecDeque<Peer>,
    /// Those of them that a directory has named, and that may be anywhere.
    listed: Vec<PublicKey>,
    blocked: LargeSet<PublicKey>,
    /// With a rendezvous, the user chooses who learns where this node is.
    pub(crate) is_hiding: bool,
}

impl Seeker {
    pub(crate) fn new(
        own: PublicKey,
        open: bool,
        mut config: JoinConfig,
        rng: Drbg,
        now: Instant,
    ) -> Self {
        for seed in core::mem::take(&mut config.seeds) {
            let is_friend = config.friends.contains(&seed.address);
            config.seeds.push(seed.direct());
            for relay in seed.relays() {
                config.friends.extend(is_friend.then_some(relay.address));
                config.seeds.push(relay);
            }
        }
        let mut seeker = Self {
            open,
            phone: config.phone,
            roaming: config.roaming,
            rng,
            circle: Circle::new(own, config.friends),
            dials: Dials::new(now),
            no_room: NoRoom::default(),
            bridge: None,
            visits: 0,
            seeds: config.seeds,
            listed_seeds: Vec::new(),
            contacts: None,
            last_run: None,
            remember_at: None,
            lan_when_alone: config.lan_when_alone,
            missing_since: None,
            nearby: VecDeque::new(),
            listed: Vec::new(),
            blocked: LargeSet::new(),
            is_hiding: false,
        };
        match config.contacts {
            Some(contacts) => seeker.restore(contacts, now),
            None => seeker.gather(now),
        }
        seeker
    }

    pub(crate) fn restore(&mut self, mut contacts: Contacts, now: Instant) {
        self.last_run = (self.open && !contacts.peers().is_empty()).then(|| contacts.clone());
        // Save an invite even if nobody answers, so that it need not be typed again.
        let is_friend = |peer: &PublicKey| self.circle.is_friend(peer);
        let invited = self.seeds.iter().filter(|seed| is_friend(&seed.address));
        contacts.met(invited.cloned().collect(), is_friend);
        for friend in contacts.friends() {
            self.circle.invited_by(friend.address);
        }
        self.contacts = Some(contacts);
        self.remember_at = Some(now);
        self.gather(now);
    }

    pub(crate) const fn take_last_run(&mut self) -> Option<Contacts> {
        self.last_run.take()
    }

    /// A node that is alone learns nothing about that.
    pub(super) fn note_served_at(&mut self, own: &[core::net::SocketAddr]) {
        if let Some(contacts) = &mut self.contacts
            && self.open
            && !self.circle.is_alone()
        {
            contacts.note_served_at(own);
        }
    }

    pub(crate) fn is_friend(&self, peer: &PublicKey) -> bool {
        self.circle.is_friend(peer)
    }

    /// Whether the user has named this peer, in the settings or in an invite.
    pub(crate) fn is_seed(&self, peer: &PublicKey) -> bool {
        self.seeds.iter().any(|seed| seed.address == *peer)
    }

    /// The peers as the user has given them.
    pub(crate) fn seeds(&self) -> impl Iterator<Item = &Peer> {
        self.seeds.iter().chain(&self.listed_seeds)
    }

    /// Those whose places are remembered.
    pub(crate) fn remembered(&self) -> impl Iterator<Item = PublicKey> {
        let peers = self.contacts.iter().flat_map(Contacts::peers);
        peers.map(|peer| peer.address)
    }

    pub(super) fn remembers_few(&self) -> bool {
        self.contacts.as_ref().map_or(0, |it| it.peers().len()) < ENOUGH_REMEMBERED
    }

    /// While a rendezvous looks for friends, those who are absent are dialled cheaply, and after a while seldom.
    pub(crate) const fn ration_dials(&mut self, is_rationed: bool) {
        self.dials.is_rationed = is_rationed;
    }

    /// Whether a dial by the core would only repeat these. When it is alone, it asks for each peer about once a minute.
    pub(crate) fn covers(
        &self,
        peer: &PublicKey,
        addrs: &[core::net::SocketAddr],
        now: Instant,
    ) -> bool {
        self.circle.is_alone() && self.dials.is_absent_at(peer, addrs, now)
    }

    /// The user waits for this friend, whose turn may be far off.
    pub(crate) fn note_interest(&mut self, peer: &PublicKey, now: Instant) {
        if self.dials.is_long_absent(peer) {
            self.dials
                .reset_backoff(now, &mut self.rng, |other| other == peer);
        }
    }

    pub(crate) fn linked(&mut self, peer: PublicKey, now: Instant) {
        self.circle.linked(peer, now);
        self.note_change(&peer, now);
    }

    pub(crate) fn unlinked(&mut self, peer: &PublicKey, now: Instant) {
        if self.circle.unlinked(peer, now) {
            let alone = self.circle.is_alone();
            self.dials.note_unlinked(peer);
            self.dials
                .reset_backoff(now, &mut self.rng, |other| alone || other == peer);
            if alone && let Some(until) = self.no_room.note_alone(now, &mut self.rng) {
                self.dials.postpone(until);
            }
        }
        self.note_change(peer, now);
    }

    /// In a large network links come and go all the time, and remembering each would keep the disk busy.
    fn note_change(&mut self, peer: &PublicKey, now: Instant) {
        let knows_enough = !self.remembers_few() && self.circle.links() > ENOUGH_LINKS;
        if !knows_enough || self.is_friend(peer) {
            self.remember_soon(now);
        }
    }

    pub(super) fn wants_report(&self, now: Instant) -> bool {
        self.open && self.no_room.wants_report(now)
    }

    /// Returns an event if the node has begun or ceased to lack a home.
    pub(super) fn note_report(&mut self, network: &NetworkStatus, now: Instant) -> Option<Event> {
        self.no_room.note_report(network, now)
    }

    /// Returns whether that made a new friend.
    pub(crate) fn written_to(&mut self, peer: PublicKey, now: Instant) -> bool {
        let new = self.circle.written_to(peer);
        if new {
            self.remember_soon(now);
        }
        new
    }

    /// These are not sought any more. They are still dialled as anybody is, by a node that has no link.
    pub(crate) fn unfriend(&mut self, is_chosen: &dyn Fn(&PublicKey) -> bool, now: Instant) {
        self.circle.unfriend(is_chosen);
        self.gather(now);
    }

    pub(crate) fn set_blocked(&mut self, peer: PublicKey, is_blocked: bool) {
        if crate::HAS_RENDEZVOUS && is_blocked {
            self.blocked.insert(peer);
        } else if crate::HAS_RENDEZVOUS {
            self.blocked.remove(&peer);
        }
    }

    /// Whether only the user may dial this peer, since a dial shows it this node's address. Spec RDV-6.
    pub(crate) fn hides_from(&self, peer: &PublicKey) -> bool {
        crate::HAS_RENDEZVOUS && self.is_hiding && self.blocked.contains(peer)
    }

    pub(crate) fn network_changed(&mut self, now: Instant) {
        self.no_room.network_changed();
        self.dials.reset_backoff(now, &mut self.rng, |_| true);
    }

    /// A new neighbour may one day be the only peer left.
    pub(crate) fn remember_soon(&mut self, now: Instant) {
        self.remember_at = self.remember_at.map(|at| at.min(now.plus(LASTING)));
    }

    pub(crate) fn wants_neighbours(&self, now: Instant) -> bool {
        self.remember_at.is_some_and(|at| at <= now)
    }

    /// Remembers where these peers are. Returns the text to store, if it has changed.
    pub(crate) fn remember(&mut self, met: Vec<Peer>, now: Instant) -> Option<String> {
        let contacts = self.contacts.as_mut()?;
        if !self.circle.is_alone() {
            contacts.met(met, |peer| self.circle.is_friend(peer));
        }
        let text = contacts.take_changed();
        self.remember_at = Some(now.plus(REMEMBER_INTERVAL));
        self.gather(now);
        text
    }

    pub(crate) fn list_seeds(&mut self, seeds: Vec<Peer>, now: Instant) {
        let with_relays = |seed: &Peer| [seed.direct()].into_iter().chain(seed.relays()).collect();
        self.listed_seeds = seeds.iter().flat_map::<Vec<_>, _>(with_relays).collect();
        self.listed_seeds.truncate(MAX_SOURCES);
        self.gather(now);
    }

    /// Looks for the maker of an invite and its relays from now on. Returns false if there is no room for another friend.
    pub(crate) fn invited_by(&mut self, peer: &Peer, now: Instant) -> bool {
        let room = self.befriend(peer.direct(), now);
        for relay in peer.relays().take(MAX_VISITS).filter(|_| room) {
            self.befriend(relay, now);
        }
        room
    }

    fn befriend(&mut self, peer: Peer, now: Instant) -> bool {
        let address = peer.address;
        if !self.circle.invited_by(address) {
            return false;
        }
        self.dials
            .reset_backoff(now, &mut self.rng, |other| *other == address);
        if let Some(contacts) = &mut self.contacts {
            contacts.met([peer.clone()].into(), |other| *other == address);
            self.remember_at = Some(now);
        }
        self.seeds.retain(|seed| seed.address != address);
        self.seeds.insert(0, peer);
        self.seeds.truncate(MAX_SOURCES);
        self.gather(now);
        true
    }

    /// Records a node found in the local network. Returns whether to dial it once, although it is not missing.
    pub(crate) fn found_nearby(&mut self, peer: &Peer, now: Instant) -> bool {
        if peer.address == self.circle.own || self.nearby.contains(peer) && !self.roaming {
            return false;
        }
        self.nearby.retain(|other| other.address != peer.address);
        if self.nearby.len() == MAX_NEARBY {
            self.nearby.pop_front();
        }
        self.listed
            .retain(|key| self.nearby.iter().any(|other| other.address == *key));
        self.nearby.push_back(peer.clone());
        self.gather(now);
        // Two nodes that found each other must also meet the rest.
        let enough = if self.roaming {
            ENOUGH_LINKS_ROAMING
        } else {
            ENOUGH_LINKS
        };
        self.circle.wants(&peer.address) == Wanted::No && self.circle.links() < enough
    }

    /// Whether this node roams, and has found the peer around it.
    pub(crate) fn is_meeting(&self, peer: &PublicKey) -> bool {
        self.roaming
            && !self.listed.contains(peer)
            && self.nearby.iter().any(|other| other.address == *peer)
    }

    /// Returns whether to visit it: it is new, and is not dialled as a missing one anyway.
    pub(crate) fn found_in_directory(&mut self, peer: &Peer, now: Instant) -> bool {
        let is_new = peer.address != self.circle.own && !self.nearby.contains(peer);
        self.found_nearby(peer, now);
        if !self.listed.contains(&peer.address) {
            self.listed.push(peer.address);
        }
        is_new && self.circle.wants(&peer.address) == Wanted::No
    }

    pub(crate) fn missing_friends(&self) -> impl Iterator<Item = PublicKey> {
        self.circle.missing_friends()
    }

    /// A peer at a host name that it was given with.
    pub(crate) fn host_of(&self, address: &PublicKey) -> Option<Peer> {
        let remembered = self.contacts.iter().flat_map(Contacts::peers);
        let all = self
            .seeds
            .iter()
            .chain(&self.listed_seeds)
            .chain(remembered);
        let mut places = all
            .filter(|peer| peer.address == *address)
            .flat_map(Peer::places);
        let place = places.find(|place| place.parse::<core::net::SocketAddr>().is_err())?;
        Some(Peer {
            address: *address,
            place: place.into(),
        })
    }

    /// The next peer to dial now. Report the result to [`dial_ended`](Self::dial_ended).
    pub(crate) fn next_dial(&mut self, now: Instant) -> Option<(Peer, Motive)> {
        if let Some(dial) = self.dials.take(now, &self.circle) {
            return Some(dial);
        }
        // Only a node of the open network has any use for strangers.
        if self.circle.is_alone() || !self.open {
            self.bridge = None;
            return None;
        }
        let seeds = self.seeds.iter().chain(&self.listed_seeds);
        let seeds = seeds.filter(|seed| seed.address != self.circle.own);
        let first_visits = || Bridge::new(seeds.clone().cloned(), now, &mut self.rng);
        let bridge = self.bridge.get_or_insert_with(first_visits);
        if self.visits >= MAX_VISITS {
            return None;
        }
        // Any of these may be in another network.
        let known = seeds.chain(self.contacts.iter().flat_map(Contacts::peers));
        let known = || known.filter(|_| !self.phone).cloned().collect();
        let peer = bridge.next(now, &mut self.rng, known)?;
        self.visits += 1;
        Some((peer, Motive::Visit))
    }

    pub(crate) fn dial_ended(&mut self, peer: &Peer, motive: Motive, linked: bool, now: Instant) {
        match motive {
            Motive::Missing | Motive::Absent => {
                let longest = if self.circle.is_alone() {
                    LONGEST_WAIT_ALONE
                } else {
                    LONGEST_WAIT
                };
                self.dials.ended(peer, now, longest, &mut self.rng);
            }
            Motive::Visit => {
                self.visits -= 1;
                if let Some(bridge) = &mut self.bridge {
                    bridge.ended(peer, linked, now, &mut self.rng);
                }
            }
            Motive::Nearby | Motive::Listed => {}
        }
    }

    /// True once: when the local network is to be searched.
    pub(crate) fn starts_lan_search(&mut self, now: Instant) -> bool {
        let missing = self.lan_when_alone && self.dials.any(&self.circle);
        self.missing_since = missing.then(|| self.missing_since.unwrap_or(now));
        let due = match self.missing_since {
            Some(since) => since.plus(LAN_AFTER) <= now,
            // With no known peer, there is no answer to wait for.
            None => self.lan_when_alone && self.circle.is_alone(),
        };
        if due {
            self.lan_when_alone = false;
            self.missing_since = None;
        }
        due
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        let visit = self.bridge.as_ref().filter(|_| self.visits < MAX_VISITS);
        let lan = self.missing_since.map(|since| since.plus(LAN_AFTER));
        let all = [
            self.dials.due(&self.circle),
            visit.map(Bridge::due),
            lan,
            self.remember_at,
        ];
        all.into_iter().flatten().min()
    }

    /// Collects the peers to dial, taking from each kind in turn.
    fn gather(&mut self, now: Instant) {
        let remembered = self.contacts.as_ref().map_or(&[][..], Contacts::peers);
        let kinds = [
            &*self.nearby.make_contiguous(),
            &self.seeds,
            &self.listed_seeds,
            remembered,
        ];
        let most = kinds.iter().map(|kind| kind.len()).max().unwrap_or(0);
        let all =
            (0..most).flat_map(|at| kinds.iter().filter_map(move |kind| kind.get(at).cloned()));
        self.dials.update(all, now);
    }
}

#[cfg(test)]
mod tests;
