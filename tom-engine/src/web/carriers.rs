//! The Noise link of each of the browser's connections.

use alloc::string::String;
use alloc::vec::Vec;

use tom_core::api::{Command, LinkId};
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};

use super::channels::Stage;
use super::dials::is_loopback;
use super::{Order, Report, Tab, UNKNOWN};
use crate::noise::{NoiseStream, StreamError};
use crate::{Link, LinkEvent, Transmit, TransportKind};

/// The time from the first order to an authenticated peer.
const HANDSHAKE: Span = Span::from_secs(10);
/// Frames are bundled as on UDP, so that a small node can read them. A single frame may be longer.
const MTU: u32 = 1_207;

#[derive(Debug)]
pub(super) struct Carrier<K> {
    pub(super) peer: PublicKey,
    pub(super) kind: TransportKind,
    /// The `HOST:PORT` that was dialled. A data channel has none.
    pub(super) place: String,
    pub(super) stage: Option<Stage>,
    pub(super) since: Instant,
    pub(super) is_up: bool,
    is_full: bool,
    /// `None` until the browser has opened it.
    pub(super) noise: Option<NoiseStream<K>>,
}

impl<K> Carrier<K> {
    pub(super) const fn is_open(&self) -> bool {
        self.noise.is_some()
    }

    pub(super) const fn is_channel(&self) -> bool {
        self.stage.is_some()
    }
}

impl<K: Keys> Carrier<K> {
    pub(super) fn deadline(&self) -> Option<Instant> {
        self.noise.as_ref().map(NoiseStream::deadline)
    }

    pub(super) fn is_initiator(&self) -> bool {
        self.noise.as_ref().is_some_and(NoiseStream::is_initiator)
    }
}

impl<K: Keys + Clone> Tab<K> {
    /// The tables of dials and of channels bound their number.
    pub(super) fn open(
        &mut self,
        peer: PublicKey,
        place: String,
        stage: Option<Stage>,
        order: Order,
    ) {
        let kind = match order {
            Order::WebTransport(..) => TransportKind::WebTransport,
            Order::WebSocket(_) => TransportKind::SecureWebSocket,
            Order::Channel(..) | Order::Accept(_) | Order::Send(_) | Order::Close => {
                TransportKind::DataChannel
            }
        };
        // The engine's own links have the numbers from 2^31 on.
        self.last_carrier = (self.last_carrier + 1) % (1 << 31);
        let id = LinkId(self.last_carrier);
        let carrier = Carrier {
            peer,
            kind,
            place,
            stage,
            since: self.now(),
            is_up: false,
            is_full: false,
            noise: None,
        };
        self.carriers.insert(id, carrier);
        self.orders.push_back((id, order));
    }

    /// Takes what the browser reports. A carrier that is not known any more is ignored.
    pub fn report(&mut self, now: Instant, id: LinkId, report: Report<'_>) {
        self.advance(now);
        let now = self.now();
        let unix_ms = self.context().unix_ms();
        let Some(carrier) = self.carriers.get_mut(&id) else {
            return;
        };
        match report {
            Report::Described(sdp) => self.described(id, sdp),
            Report::Opened if carrier.is_open() => {}
            Report::Opened => {
                let offered = matches!(carrier.stage, Some(Stage::Offered(_) | Stage::Accepted));
                let peer = (!offered).then_some(carrier.peer);
                let seed = self.rng.seed();
                // Its milliseconds wrap within a second, and every connection is new to its responder anyway.
                let noise = NoiseStream::new(self.keys.clone(), peer, &seed, now, unix_ms);
                let result = noise.map(|noise| carrier.noise = Some(noise));
                self.settle(id, result);
            }
            Report::Received(packet) => {
                let Some(noise) = &mut carrier.noise else {
                    return;
                };
                let admit = self.gate.admit(now, &id.0.to_le_bytes(), packet);
                let datagram = noise.receive(now, admit);
                self.settle(id, datagram.as_ref().map(drop).map_err(|error| *error));
                if let Ok(Some(bytes)) = datagram {
                    self.named.read(bytes);
                    self.engine.datagram(now, id, bytes);
                    self.look_up_named();
                }
            }
            Report::Full => carrier.is_full = true,
            Report::Writable => {
                carrier.is_full = false;
                self.settle(id, Ok(()));
                self.engine.link_event(now, LinkEvent::Writable(id));
            }
            Report::Closed => {
                self.close(id);
                self.continue_dials();
            }
        }
    }

    /// Sends what the link has made, and reports when it has come up.
    fn settle(&mut self, id: LinkId, result: Result<(), StreamError>) {
        let Some(carrier) = self.carriers.get_mut(&id) else {
            return;
        };
        let peer = carrier.peer;
        let proven = carrier.noise.as_ref().and_then(NoiseStream::peer);
        // Spec WEB-9.
        if result.is_err() || proven.is_some_and(|proven| proven != peer) {
            return self.close(id);
        }
        // What waits in the link has a limit, and what waits in the browser has none.
        while !carrier.is_full
            && let Some(noise) = &mut carrier.noise
            && let Some(packet) = noise.poll_packet()
        {
            self.orders.push_back((id, Order::Send(packet)));
        }
        if proven.is_none() || carrier.is_up {
            return;
        }
        carrier.is_up = true;
        let remote = carrier.place.parse().unwrap_or(UNKNOWN);
        let is_on_this_machine = is_loopback(&carrier.place);
        let link = Link::new(peer, remote, true, carrier.kind, MTU);
        self.dials.end(&peer);
        for other in self.carriers_where(|carrier| carrier.peer == peer) {
            if other != id {
                self.close(other);
            }
        }
        self.engine.link_event(self.now(), LinkEvent::Up(id, link));
        // The engine does not see a name such as `localhost`. Spec CON-31.
        if is_on_this_machine {
            let _may_have_had_no_room = self.engine.messenger.command(Command::MayShareClock(id));
        }
    }

    pub(super) fn carriers_where(&self, holds: impl Fn(&Carrier<K>) -> bool) -> Vec<LinkId> {
        let found = self.carriers.iter().filter(|(_, carrier)| holds(carrier));
        found.map(|(id, _)| *id).collect()
    }

    pub(super) fn count(&self, holds: impl Fn(&Carrier<K>) -> bool) -> usize {
        self.carriers
            .values()
            .filter(|carrier| holds(carrier))
            .count()
    }

    pub(super) fn transmit(&mut self, transmit: Transmit) {
        let now = self.now();
        match self.carriers.get_mut(&transmit.link) {
            Some(Carrier { is_full: true, .. }) => self.engine.blocked(transmit),
            Some(Carrier {
                noise: Some(noise), ..
            }) => {
                noise.send(now, &transmit.bytes);
                self.settle(transmit.link, Ok(()));
            }
            _ => self.engine.lost(&transmit),
        }
    }

    pub(super) fn close(&mut self, id: LinkId) {
        let Some(carrier) = self.carriers.remove(&id) else {
            return;
        };
        self.orders.push_back((id, Order::Close));
        if carrier.is_up {
            self.engine.link_event(self.now(), LinkEvent::Closed(id));
        } else if carrier.kind == TransportKind::WebTransport && !carrier.is_open() {
            self.dials.failures.note(self.now());
        }
    }

    pub(super) fn close_where(&mut self, holds: impl Fn(&Carrier<K>) -> bool) {
        for id in self.carriers_where(holds) {
            self.close(id);
        }
    }

    /// Sends a keep-alive on each link whose peer has to answer one.
    pub(super) fn check_links(&mut self, patience: Span) {
        let now = self.now();
        for id in self.carriers_where(|carrier| carrier.is_up) {
            if let Some(noise) = self.carriers.get_mut(&id).and_then(|it| it.noise.as_mut()) {
                noise.expect_answer(now, patience);
            }
            self.settle(id, Ok(()));
        }
    }

    pub(super) fn tick_carriers(&mut self) {
        let now = self.now();
        self.close_where(|it| !it.is_up && now.since(it.since) >= HANDSHAKE);
        for id in self.carriers_where(|it| it.deadline().is_some_and(|due| due <= now)) {
            if let Some(noise) = self.carriers.get_mut(&id).and_then(|it| it.noise.as_mut()) {
                let result = noise.tick(now);
                self.settle(id, result);
            }
        }
    }
}
