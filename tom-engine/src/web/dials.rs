//! Dials over WebTransport and WebSocket, at the pace that a browser tolerates. Spec WEB-5.

use alloc::collections::VecDeque;
use alloc::string::{String, ToString};
use alloc::{format, vec::Vec};
use core::net::SocketAddr;

use tom_core::identity::{Keys, PublicKey};
use tom_core::time::Instant;

use super::failures::Failures;
use super::{INTERVAL, NO_HOST, Order, Tab, UNKNOWN};
use crate::address::AddressKind;
use crate::sorted::SortedMap;
use crate::wire::web::certificate;
use crate::{LinkEvent, TransportKind};

/// The nodes being dialled, and how many of them may be such as nobody waits for.
const MAX_DIALS: usize = 32;
const MAX_CASUAL: usize = 8;
pub(super) const MAX_PLACES: usize = 4;

#[derive(Debug)]
struct Dial {
    /// Each `HOST:PORT` that is left for WebTransport.
    places: VecDeque<String>,
    /// The one for WebSocket, which needs a certificate for its name.
    named: Option<String>,
    /// The user has named the peer, or there is no link at all.
    is_urgent: bool,
    /// When the next is tried, unless the last has failed by then.
    next: Instant,
}

#[derive(Debug, Default)]
pub(super) struct Dials {
    all: SortedMap<PublicKey, Dial>,
    pub(super) failures: Failures,
}

impl Dials {
    pub(super) fn end(&mut self, peer: &PublicKey) {
        self.all.remove(peer);
    }
}

/// Not what stands for a tab's address, in its invite or at the end of a data channel.
fn is_real(place: &str) -> bool {
    place != NO_HOST && place.parse() != Ok(UNKNOWN)
}

fn is_private(place: &str) -> bool {
    let addr = place.parse::<SocketAddr>();
    addr.is_ok_and(|addr| !AddressKind::of(addr.ip()).is_public())
}

pub(super) fn is_loopback(place: &str) -> bool {
    let addr = place.parse::<SocketAddr>();
    addr.is_ok_and(|addr| addr.ip().is_loopback()) || place.starts_with("localhost:")
}

impl<K: Keys + Clone> Tab<K> {
    /// Whether it has a link to an address that is not public.
    pub(super) fn is_inside(&self) -> bool {
        self.count(|carrier| carrier.is_up && is_private(&carrier.place)) > 0
    }

    /// The search for friends redials.
    pub(super) fn keep(&mut self, peer: &PublicKey) {
        if let Some(kept) = self.engine.messenger.network.kept_peer(peer) {
            let _reported_as_unreachable = self.engine.join(kept);
        }
    }

    pub(super) fn dial(&mut self, peer: PublicKey, addrs: &[SocketAddr]) {
        let (mut places, is_requested) = self.engine.messenger.network.places_being_dialled(&peer);
        if places.is_empty() {
            places.extend(addrs.iter().map(ToString::to_string));
        }
        let is_named = is_requested || self.engine.messenger.network.seeker.is_seed(&peer);
        let is_inside = self.is_inside();
        places.retain(|place| is_real(place) && (is_named || is_inside || !is_private(place)));
        let is_urgent = is_named || self.count(|carrier| carrier.is_up) == 0;
        let room = if is_urgent { MAX_DIALS } else { MAX_CASUAL };
        if places.is_empty() {
            return self.fail(peer, "it has no address that a browser may dial");
        }
        if self.dials.all.len() >= room && !self.dials.all.contains_key(&peer) {
            return self.fail(peer, "this tab is dialling too many others already");
        }
        let now = self.now();
        let dial = self.dials.all.entry(peer).or_insert(Dial {
            places: VecDeque::new(),
            named: None,
            is_urgent,
            next: now,
        });
        dial.is_urgent |= is_urgent;
        for place in places {
            let is_tried = |it: &super::Carrier<K>| it.peer == peer && it.place == place;
            if !dial.places.contains(&place) && !self.carriers.values().any(is_tried) {
                if place.parse::<SocketAddr>().is_err() {
                    dial.named.get_or_insert(place.clone());
                }
                dial.places.push_back(place);
            }
        }
        dial.places.truncate(MAX_PLACES);
        self.continue_dials();
    }

    /// Takes back the dials that have had no answer for a while, since they began on a network that is gone.
    pub(super) fn restart_dials(&mut self) {
        let now = self.now();
        let hangs = |carrier: &super::Carrier<K>| {
            carrier.kind == TransportKind::WebTransport
                && !carrier.is_open()
                && now.since(carrier.since) >= INTERVAL
        };
        for carrier in self.carriers.values().filter(|carrier| hangs(carrier)) {
            if let Some(dial) = self.dials.all.get_mut(&carrier.peer) {
                dial.places.push_front(carrier.place.clone());
            }
        }
        self.close_where(hangs);
    }

    pub(super) fn continue_dials(&mut self) {
        for peer in self.dials.all.keys().copied().collect::<Vec<_>>() {
            self.continue_dial(peer);
        }
    }

    fn continue_dial(&mut self, peer: PublicKey) {
        let now = self.now();
        let is_trying = self
            .count(|carrier| carrier.peer == peer && !carrier.is_up && !carrier.is_channel())
            > 0;
        let running =
            self.count(|carrier| carrier.kind == TransportKind::WebTransport && !carrier.is_open());
        let is_urgent = self.dials.all.get(&peer).is_some_and(|dial| dial.is_urgent);
        let is_alone = self.count(|carrier| carrier.is_up) == 0;
        let Some(dial) = self.dials.all.get_mut(&peer) else {
            return;
        };
        if is_trying && now < dial.next {
            return;
        }
        dial.next = now.plus(INTERVAL);
        let failures = &self.dials.failures;
        dial.places.retain(|place| {
            let needs_network = is_alone && !is_loopback(place);
            failures.may_risk_one(now, is_urgent, needs_network)
        });
        // The second place stays free for an urgent dial.
        let has_room = running < 1 + usize::from(is_urgent);
        if let Some(place) = dial.places.pop_front_if(|_| has_room) {
            let hashes = certificate::hashes(self.engine.time());
            let order = Order::WebTransport(format!("https://{place}/tom"), hashes);
            self.open(peer, place, None, order);
        } else if let Some(place) = dial.named.take() {
            if let Some((host, _port)) = place.rsplit_once(':') {
                let order = Order::WebSocket(format!("wss://{host}/tom"));
                self.open(peer, place, None, order);
            }
        } else if !is_trying && dial.places.is_empty() {
            self.dials.end(&peer);
            self.fail(
                peer,
                "no answer over WebTransport; the node is down or behind a NAT, UDP is blocked on the way, or the \
                 node accepts no browsers, because it is strict",
            );
        }
    }

    fn fail(&mut self, peer: PublicKey, reason: &str) {
        let failed = LinkEvent::DialFailed(peer, reason.into());
        self.engine.link_event(self.now(), failed);
    }
}
