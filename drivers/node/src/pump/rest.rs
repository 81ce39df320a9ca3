//! Keeps idle links of the open network cheap: most get a long keep-alive interval, and spare ones are closed.

use std::collections::BTreeMap;
use std::time::Duration;

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};
use tom_core::wire::{Frame, Frames};
use tom_host::AddressKind;
use tom_quinn::LinkId;

use super::Pump;
use super::links::{Links, Live};
use crate::TransportKind;
use crate::status::ring_is_large;

/// How many contacts are remembered. The one that has been silent longest is forgotten first.
const MAX_CONTACTS: usize = 256;
/// How long a spare link stays at least: time enough to become neighbours.
const STAY: Span = Span::from_secs(30);
/// How long it stays after an envelope.
const IN_USE: Span = Span::from_secs(60);
/// How often a spare link that is still needed is looked at again.
const AGAIN: Span = Span::from_secs(10);

/// What decides whether a link may rest or end.
#[derive(Debug, Default)]
pub(crate) struct Rest {
    /// The keep-alive interval of a link at rest. `None`: all links have the same.
    pub(crate) interval: Option<Duration>,
    /// When each contact last wrote or was written to.
    contacts: BTreeMap<PublicKey, Instant>,
    /// Whether there was a second message with any contact.
    converses: bool,
    /// The peers that were dialled only to find the network, and when their links may end. An entry outlives its
    /// link by a minute at most.
    spare: BTreeMap<PublicKey, Instant>,
}

impl Rest {
    /// Notes a message to or from a contact. Returns whether there was one before.
    pub(super) fn message(&mut self, contact: PublicKey, now: Instant) -> bool {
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
    pub(super) fn leave(&mut self, peer: PublicKey, now: Instant) {
        self.spare.insert(peer, now.plus(STAY));
    }

    /// Notes an outgoing datagram. Incoming messages show by their ACKs.
    pub(super) fn sent(&mut self, to: &PublicKey, bytes: &[u8], now: Instant) {
        if let Some(end) = self.spare.get_mut(to)
            && Frames::new(bytes).any(|frame| matches!(frame, Ok(Frame::Envelope { .. })))
        {
            *end = now.plus(IN_USE);
        }
    }

    /// The spare links to look at now.
    fn due(&mut self, links: &Links, now: Instant) -> Vec<PublicKey> {
        self.spare.retain(|peer, end| *end > now || links.has(peer));
        let due = self.spare.iter_mut().filter(|(_, end)| **end <= now);
        due.map(|(peer, end)| {
            *end = now.plus(AGAIN);
            *peer
        })
        .collect()
    }
}

impl Pump {
    /// Notes an accepted message. Friends are dialled for ever, so in a large ring a single message makes none.
    pub(super) fn written_to(&mut self, peer: PublicKey) {
        if self.rest.message(peer, self.now)
            || self.links.has(&peer)
            || !ring_is_large(&self.node.network_status())
        {
            self.links.written_to(peer);
        }
    }

    pub(super) fn close_spare_links(&mut self) {
        for peer in self.rest.due(&self.links, self.now) {
            let needed = self.is_chosen(&peer)
                || self.node.network_status().neighbours == 0
                || self.is_neighbour(&peer);
            if needed {
                continue;
            }
            self.rest.spare.remove(&peer);
            for (link, live) in self.links.iter() {
                if live.dialed && live.peer == peer {
                    self.media.close(self.now, *link);
                }
            }
        }
    }

    /// Sets each link's keep-alive interval. Spec: link-quic, "Liveness".
    pub(super) fn pace_links(&self) {
        let Some(interval) = self.rest.interval else {
            return;
        };
        let watched = self.watched_link();
        for (link, live) in self.links.iter() {
            let rests = watched != Some(*link) && !self.is_chosen(&live.peer);
            self.media.relax(*link, rests.then_some(interval));
        }
    }

    /// Whether a peer is configured or a contact.
    fn is_chosen(&self, peer: &PublicKey) -> bool {
        self.pinned.contains_key(peer) || self.rest.contacts.contains_key(peer)
    }

    /// The link whose keep-alives tell this node that it has a new outside address, or has lost its only neighbour.
    fn watched_link(&self) -> Option<LinkId> {
        if !self.rest.converses && self.links.iter().nth(1).is_some() {
            return None;
        }
        let migrates = |(link, live): &(&LinkId, &Live)| {
            live.dialed && self.media.transport(**link).kind == TransportKind::Quic
        };
        let links = self.links.iter().filter(migrates);
        // A link to a public address crosses the router.
        let best = links.min_by_key(|(_, live)| (AddressKind::of(live.remote.ip()), live.since));
        best.map(|(link, _)| *link)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Identity;
    use crate::pump::Advertise;

    fn key(number: usize) -> PublicKey {
        let mut seed = [0; 32];
        seed[..8].copy_from_slice(&(number as u64).to_le_bytes());
        Identity::from_seed(seed).address()
    }

    fn at(secs: usize) -> Instant {
        Instant::from_millis(secs as u64 * 1_000)
    }

    #[test]
    fn a_second_message_makes_a_conversation_unless_the_contact_was_forgotten() {
        let mut rest = Rest::default();
        (0..=MAX_CONTACTS).for_each(|it| assert!(!rest.message(key(it), at(it))));
        rest.message(key(0), at(1_000));
        assert_eq!((rest.contacts.len(), rest.converses), (MAX_CONTACTS, false));
        rest.message(key(2), at(1_001));
        assert!(rest.converses);
    }

    #[test]
    fn only_envelopes_prolong_a_spare_link_and_its_replacement_is_spare_too() {
        let (mut rest, mut links, link) =
            (Rest::default(), Links::new(Advertise::Found), LinkId(1));
        let live = Live {
            peer: key(1),
            remote: ([192, 0, 2, 1], 1).into(),
            dialed: true,
            since: at(0),
            stuck: None,
        };
        links.insert(link, live);
        rest.leave(key(1), at(0));
        let (ping, envelope) = ([8, 2, 0, 1, 0], [2, 3, 0, 1, 0, 0x14]);
        rest.sent(&key(1), &ping, at(29));
        assert_eq!(rest.due(&links, at(29)), []);
        assert_eq!(rest.due(&links, at(30)), [key(1)]);
        rest.sent(&key(1), &envelope, at(31));
        assert_eq!(rest.due(&links, at(90)), []);
        assert_eq!(rest.due(&links, at(91)), [key(1)]);
        let replacement = links.remove(link).unwrap();
        links.insert(LinkId(2), replacement);
        assert_eq!(rest.due(&links, at(101)), [key(1)]);
        links.remove(LinkId(2));
        assert_eq!(rest.due(&links, at(111)), []);
        assert!(rest.spare.is_empty());
    }
}
