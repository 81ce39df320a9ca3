//! Keeps idle links of the open network cheap: most get a long keep-alive interval, and spare ones are closed.

use alloc::vec::Vec;

use tom_core::api::LinkId;
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};
use tom_core::wire::{Frame, Frames};

use super::{Links, TransportKind};
use crate::Output;
use crate::address::AddressKind;
use crate::base::Base;
use crate::links::Network;
use crate::sorted::SortedMap;

/// How many contacts are remembered. The one that has been silent longest is forgotten first.
const MAX_CONTACTS: usize = 256;
/// How long a spare link stays at least: time enough to become neighbours.
const SPARE_LIFETIME: Span = Span::from_secs(30);
/// How long it stays after an envelope.
const SPARE_LIFETIME_IN_USE: Span = Span::from_secs(60);
/// How often a spare link that is still needed is looked at again.
const SPARE_RECHECK: Span = Span::from_secs(10);

/// What decides whether a link may rest or end.
#[derive(Debug, Default)]
pub(crate) struct Rest {
    /// The keep-alive interval of a link at rest. `None`: all links have the same.
    interval: Option<Span>,
    /// When each contact last wrote or was written to.
    contacts: SortedMap<PublicKey, Instant>,
    /// Whether there was a second message with any contact.
    converses: bool,
    /// The peers that were dialled only to find the network, and when their links may end. An entry outlives its
    /// link by a minute at most.
    spare: SortedMap<PublicKey, Instant>,
}

impl Rest {
    pub(crate) fn new(interval: Option<Span>) -> Self {
        Self {
            interval,
            ..Self::default()
        }
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        self.spare.values().min().copied()
    }

    /// Notes a message to or from a contact. Returns whether there was one before.
    fn message(&mut self, contact: PublicKey, now: Instant) -> bool {
        let again = self.contacts.insert(contact, now).is_some();
        self.converses |= again;
        if self.contacts.len() > MAX_CONTACTS
            && let Some((&oldest, _)) = self.contacts.iter().min_by_key(|(_, at)| **at)
        {
            self.contacts.remove(&oldest);
        }
        again
    }

    /// Marks the link to a peer as spare, and any link that replaces it.
    pub(super) fn mark_spare(&mut self, peer: PublicKey, now: Instant) {
        self.spare.insert(peer, now.plus(SPARE_LIFETIME));
    }

    /// Notes an outgoing datagram. Incoming messages show by their ACKs.
    pub(super) fn sent(&mut self, to: &PublicKey, bytes: &[u8], now: Instant) {
        if let Some(end) = self.spare.get_mut(to)
            && Frames::new(bytes).any(|frame| matches!(frame, Ok(Frame::Envelope { .. })))
        {
            *end = now.plus(SPARE_LIFETIME_IN_USE);
        }
    }

    /// The spare links to look at now.
    fn due(&mut self, links: &Links, now: Instant) -> Vec<PublicKey> {
        self.spare.retain(|peer, end| *end > now || links.has(peer));
        let due = self.spare.iter_mut().filter(|(_, end)| **end <= now);
        due.map(|(peer, end)| {
            *end = now.plus(SPARE_RECHECK);
            *peer
        })
        .collect()
    }
}

impl<K: Keys> Network<K> {
    /// Notes a message to or from a contact. Returns whether there was one before.
    pub(crate) fn note_traffic(&mut self, base: &mut Base<K>, contact: PublicKey) -> bool {
        let conversed = self.rest.converses;
        let known = self.rest.message(contact, base.now);
        if self.rest.interval.is_some() && !(known && conversed) {
            base.wake();
        }
        known
    }

    pub(super) fn close_spare_links(&mut self, base: &mut Base<K>) {
        for peer in self.rest.due(&self.links, base.now) {
            let needed = self.is_chosen(&peer)
                || base.node.network_status().neighbours == 0
                || self.is_neighbour(base, &peer);
            if needed {
                continue;
            }
            self.rest.spare.remove(&peer);
            let spare = self.links().filter(|(_, link)| {
                link.dialed && link.peer == peer && link.transport != TransportKind::Carrier
            });
            for id in spare.map(|(id, _)| id).collect::<Vec<_>>() {
                self.close(base, id);
            }
        }
    }

    /// A link would follow this node to its next address. One that strangers can dial goes on serving all. Spec RDV-6.
    pub(crate) fn close_links_to_blocked(&mut self, base: &mut Base<K>) {
        let is_unwanted = |link: &super::Link| {
            self.seeker.hides_from(&link.peer) && link.has_address() && !self.is_kept(&link.peer)
        };
        let unwanted = self.links().filter(|(_, link)| is_unwanted(link));
        let unwanted: Vec<_> = unwanted.map(|(id, _)| id).collect();
        if unwanted.is_empty() || base.node.network_status().was_reached_here {
            return;
        }
        for id in unwanted {
            self.close(base, id);
        }
    }

    /// Sets each link's keep-alive interval. That of Noise links is always long. Spec: link-quic, "Liveness".
    pub(super) fn pace_links(&mut self, base: &mut Base<K>) {
        let Some(at_rest) = self.rest.interval else {
            return;
        };
        let watched = self.watched_link();
        let changes = self.links().filter_map(|(id, link)| {
            let interval = (watched != Some(id) && !self.is_chosen(&link.peer)).then_some(at_rest);
            (link.transport == TransportKind::Quic && link.keep_alive != interval)
                .then_some((id, interval))
        });
        for (id, interval) in changes.collect::<Vec<_>>() {
            self.links
                .live
                .entry(id)
                .and_modify(|link| link.keep_alive = interval);
            base.outputs.push(Output::KeepAlive { link: id, interval });
        }
    }

    /// Whether a peer is configured or a contact.
    fn is_chosen(&self, peer: &PublicKey) -> bool {
        self.is_kept(peer) || self.rest.contacts.contains_key(peer)
    }

    /// The link whose keep-alives tell this node that it has a new outside address, or has lost its only neighbour.
    fn watched_link(&self) -> Option<LinkId> {
        if !self.rest.converses && self.links.live.len() > 1 {
            return None;
        }
        let migrating = self
            .links()
            .filter(|(_, link)| link.dialed && link.transport == TransportKind::Quic);
        // A link to a public address crosses the router.
        let best =
            migrating.min_by_key(|(_, link)| (AddressKind::of(link.remote.ip()), link.since));
        best.map(|(id, _)| id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Link;

    fn key(number: usize) -> PublicKey {
        let mut seed = [0; 32];
        seed[..8].copy_from_slice(&(number as u64).to_le_bytes());
        *tom_core::identity::SoftKeys::from_seed(seed).public()
    }

    fn at(secs: usize) -> Instant {
        Instant::from_millis(secs as u64 * 1_000)
    }

    #[test]
    fn a_second_message_makes_a_conversation_unless_the_contact_was_forgotten() {
        let mut rest = Rest::default();
        (0..=MAX_CONTACTS).for_each(|n| assert!(!rest.message(key(n), at(n))));
        rest.message(key(0), at(1_000));
        assert_eq!((rest.contacts.len(), rest.converses), (MAX_CONTACTS, false));
        rest.message(key(2), at(1_001));
        assert!(rest.converses);
    }

    #[test]
    fn only_envelopes_prolong_a_spare_link_and_its_replacement_is_spare_too() {
        let (mut rest, mut links, link) = (Rest::default(), Links::default(), LinkId(1));
        let live = Link::new(
            key(1),
            ([192, 0, 2, 1], 1).into(),
            true,
            TransportKind::Quic,
            1_200,
        );
        links.live.insert(link, live);
        rest.mark_spare(key(1), at(0));
        let (ping, envelope) = ([8, 2, 0, 1, 0], [2, 3, 0, 1, 0, 0x14]);
        rest.sent(&key(1), &ping, at(29));
        assert_eq!(rest.due(&links, at(29)), []);
        assert_eq!(rest.due(&links, at(30)), [key(1)]);
        rest.sent(&key(1), &envelope, at(31));
        assert_eq!(rest.due(&links, at(90)), []);
        assert_eq!(rest.due(&links, at(91)), [key(1)]);
        let replacement = links.live.remove(&link).unwrap();
        links.live.insert(LinkId(2), replacement);
        assert_eq!(rest.due(&links, at(101)), [key(1)]);
        links.live.remove(&LinkId(2));
        assert_eq!(rest.due(&links, at(111)), []);
        assert!(rest.spare.is_empty());
    }
}
