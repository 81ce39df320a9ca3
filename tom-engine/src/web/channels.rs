//! Which other tabs get a data channel. Spec: web, "Data channels".

use alloc::collections::VecDeque;
use alloc::string::String;
use alloc::{format, vec::Vec};

use tom_core::api::LinkId;
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};
use tom_core::wire::port::PortHeader;

use super::carriers::Carrier;
use super::{Order, Tab};
use crate::Port;
use crate::TransportKind;
use crate::address::{AddressKind, may_be_dialled};
use crate::context::live_payload;
use crate::guard::Door;
use crate::sorted::SortedMap;
use crate::wire::web::signal::{Candidate, Description, Nonce, Signal};

/// A tab with fewer asks strangers.
const WANTED: usize = 3;
/// Strangers are asked this long after the first link, since their channels would slow the tab's discovery of peers.
const TIME_TO_JOIN: Span = Span::from_secs(3);
/// The channels at a time, and twice as many are begun in a period. Strangers get half of each.
const MAX_CHANNELS: usize = 32;
const MAX_BEGUN_PER_PEER: usize = 8;
const PERIOD: Span = Span::from_secs(600);
const MAX_ASKED: usize = 512;
const FIRST_PAUSE: Span = Span::from_secs(10);
/// An ASK is outstanding for this long.
const PATIENCE: Span = Span::from_secs(5);
const MAX_STUN_SERVERS: usize = 2;

/// This end's part in setting up a channel.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    Offered(Nonce),
    Accepted,
    Answered(Nonce),
}

#[derive(Debug)]
struct Asked {
    /// `None` once it is answered.
    nonce: Option<Nonce>,
    at: Instant,
    pause: Span,
}

#[derive(Debug, Default)]
pub(super) struct Channels {
    asked: SortedMap<PublicKey, Asked>,
    /// Those of the last period.
    begun: VecDeque<(Instant, PublicKey)>,
    first_linked: Option<Instant>,
}

impl Channels {
    /// Those who did not answer may be asked again at once.
    pub(super) fn forget_asks(&mut self) {
        self.asked = SortedMap::new();
    }
}

impl<K: Keys + Clone> Tab<K> {
    /// Spec WEB-10.
    fn has_room_for(&self, peer: &PublicKey) -> bool {
        let begun = &self.channels.begun;
        let is_friend = self.engine.messenger.network.seeker.is_friend(peer);
        let most = MAX_CHANNELS / if is_friend { 1 } else { 2 };
        self.count(|carrier| carrier.is_channel() && carrier.peer != *peer) < most
            && begun.len() < 2 * most
            && begun.iter().filter(|(_, other)| other == peer).count() < MAX_BEGUN_PER_PEER
    }

    pub(super) fn ask_for_channels(&mut self) {
        let now = self.now();
        self.channels
            .begun
            .retain(|(at, _)| now.since(*at) < PERIOD);
        for carrier in self.carriers.values().filter(|carrier| carrier.is_up) {
            // So that a lost channel is asked for again at once.
            self.channels.asked.remove(&carrier.peer);
        }
        if self.engine.rooms.signals.is_none() || self.count(|carrier| carrier.is_up) == 0 {
            return;
        }
        let known = self.engine.core().known_peers();
        let (tabs, others): (Vec<_>, Vec<_>) = known
            .iter()
            .partition(|peer| peer.addresses.as_slice().is_empty());
        let friends = self.engine.missing_friends();
        let friends = friends.filter(|key| others.iter().all(|other| other.key != *key));
        let friends = friends.filter(|key| self.may_ask(key)).take(WANTED);
        for friend in friends.collect::<Vec<_>>() {
            self.ask(friend);
        }
        let first_linked = *self.channels.first_linked.get_or_insert(now);
        if now.since(first_linked) < TIME_TO_JOIN {
            return;
        }
        let mut strangers: Vec<_> = tabs.iter().map(|peer| peer.key).collect();
        strangers.retain(|key| self.may_ask(key));
        for _ in (self.count(|carrier| carrier.is_channel())..WANTED).take(strangers.len()) {
            let at = self.rng.below(strangers.len() as u64) as usize;
            self.ask(strangers.swap_remove(at));
        }
    }

    fn may_ask(&self, peer: &PublicKey) -> bool {
        let is_due = |asked: &Asked| self.now().since(asked.at) >= asked.pause;
        self.channels.asked.get(peer).is_none_or(is_due)
            && *peer != self.engine.address()
            && self.guard().lets_in(peer, Door::Handshake)
            && self.count(|carrier| carrier.peer == *peer) == 0
            && self.has_room_for(peer)
    }

    fn ask(&mut self, peer: PublicKey) {
        let at = self.now();
        let nonce = self.rng.array();
        let asked = &mut self.channels.asked;
        let earlier = asked.remove(&peer);
        let pause = earlier.map_or(FIRST_PAUSE, |asked| asked.pause.times(2).min(PERIOD));
        if asked.len() >= MAX_ASKED
            && let Some((&oldest, _)) = asked.iter().min_by_key(|(_, asked)| asked.at)
        {
            asked.remove(&oldest);
        }
        asked.insert(
            peer,
            Asked {
                nonce: Some(nonce),
                at,
                pause,
            },
        );
        self.signal(peer, &Signal::Ask(nonce));
    }

    fn signal(&mut self, to: PublicKey, signal: &Signal) {
        let mut payload = live_payload(Port::CHANNELS, PortHeader::QUIET, 0);
        signal.write(&mut payload);
        self.context().send_loose(to, &payload);
    }

    /// Spec WEB-7.
    pub(super) fn on_signal(&mut self, from: PublicKey, signal: Signal) {
        let now = self.now();
        let own = self.engine.address();
        let is_busy = self.count(|carrier| carrier.peer == from && !carrier.is_up) > 0;
        let is_free = !is_busy && self.has_room_for(&from);
        let is_inside = self.is_inside();
        let asked = self.channels.asked.get_mut(&from);
        match signal {
            Signal::Ask(nonce) => {
                // If both have asked, the ASK of the lower key counts.
                let wins = asked.is_some_and(|asked| {
                    asked.nonce.is_some() && now.since(asked.at) < PATIENCE && own < from
                });
                let is_young = |carrier: &Carrier<K>| {
                    carrier.peer == from && now.since(carrier.since) < PATIENCE
                };
                if !is_free || wins || self.count(is_young) > 0 {
                    return;
                }
                // The peer has lost its end, so the OFFER must take another way.
                self.close_where(|carrier| carrier.peer == from && carrier.is_channel());
                self.begin(from, Stage::Offered(nonce), None);
            }
            Signal::Offer(nonce, offer) => {
                // Only one OFFER counts for each ASK.
                let expected =
                    asked.and_then(|asked| asked.nonce.take_if(|expected| *expected == nonce));
                if expected.is_some() && is_free {
                    self.begin(
                        from,
                        Stage::Answered(nonce),
                        Some(sdp(offer, true, is_inside)),
                    );
                }
            }
            Signal::Answer(nonce, answer) => {
                let waits = |carrier: &Carrier<K>| {
                    carrier.peer == from && carrier.stage == Some(Stage::Offered(nonce))
                };
                if let Some((id, carrier)) =
                    self.carriers.iter_mut().find(|(_, carrier)| waits(carrier))
                {
                    carrier.stage = Some(Stage::Accepted);
                    self.orders
                        .push_back((*id, Order::Accept(sdp(answer, false, is_inside))));
                }
            }
        }
    }

    fn begin(&mut self, peer: PublicKey, stage: Stage, offer: Option<String>) {
        let dialled = self.carriers.values();
        let dialled =
            dialled.filter(|carrier| carrier.is_up && carrier.kind == TransportKind::WebTransport);
        let stun = dialled.map(|carrier| format!("stun:{}", carrier.place));
        let order = Order::Channel(stun.take(MAX_STUN_SERVERS).collect(), offer);
        self.channels.begun.push_back((self.now(), peer));
        self.open(peer, String::new(), Some(stage), order);
    }

    pub(super) fn described(&mut self, id: LinkId, sdp: &str) {
        let Some(carrier) = self.carriers.get(&id) else {
            return;
        };
        let signal = match (carrier.stage, Description::from_sdp(sdp)) {
            (Some(Stage::Offered(nonce)), Some(own)) => Signal::Offer(nonce, own),
            (Some(Stage::Answered(nonce)), Some(own)) => Signal::Answer(nonce, own),
            _ => return self.close(id),
        };
        self.signal(carrier.peer, &signal);
    }
}

/// Spec WEB-8.
fn sdp(mut description: Description, is_offer: bool, is_inside: bool) -> String {
    description.candidates.retain(|candidate| match candidate {
        Candidate::Address(addr) => {
            may_be_dialled(*addr, false) && (is_inside || AddressKind::of(addr.ip()).is_public())
        }
        Candidate::Name(..) => true,
    });
    description.to_sdp(is_offer)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_description_leads_into_a_private_network_only_from_inside_one() {
        let places = b"\x04\xc0\xa8\x01\x01\x01\x01\x04\xc6\x33\x64\x07\x01\x01";
        let frame = [&[2; 41][..], b"\x04abcd\x16", &[b'p'; 22], places].concat();
        for is_inside in [false, true] {
            let Some(Signal::Offer(_, offer)) = Signal::parse(&frame) else {
                panic!("no offer");
            };
            let sdp = sdp(offer, true, is_inside);
            assert!(sdp.contains("198.51.100.7"));
            assert_eq!(sdp.contains("192.168.1.1"), is_inside);
        }
    }
}
