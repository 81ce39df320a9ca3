//! The four calls for a carrier, and the way of its frames to the core.

use tom_core::api::{self as core_api, Input};
use tom_core::identity::Keys;
use tom_core::time::Instant;

use super::Engine;
use crate::carrier::{News, is_carried};
use crate::{Carrier, CarrierError, CarrierId};

impl<K: Keys> Engine<K> {
    /// Takes a carrier into use. The engine finds the node at its other end, authenticates it, and repairs what is lost
    /// or damaged. The link comes back by itself after an outage, or after either end has restarted.
    ///
    /// # Errors
    /// The description is impossible, or the node has no room for this carrier.
    pub fn attach(&mut self, now: Instant, carrier: Carrier) -> Result<CarrierId, CarrierError> {
        self.advance(now);
        let (network, base) = (&mut self.messenger.network, &self.messenger.base);
        let has_radio = network.links.has_radio();
        let keys = base.node.keys();
        network.carriers.attach(base.now, keys, carrier, has_radio)
    }

    /// Takes what has come over a carrier: one packet, or any number of bytes of a stream or a bus. Poll afterwards.
    /// Damage counts as loss, and an unknown `id` is ignored.
    pub fn carrier_input(&mut self, now: Instant, id: CarrierId, bytes: &[u8]) {
        self.start(now);
        let (network, base) = (&mut self.messenger.network, &self.messenger.base);
        if !network.is_paused {
            let keys = base.node.keys();
            network.carriers.input(base.now, keys, id, bytes);
        }
    }

    /// Writes what is to be sent over a carrier next, and returns its length. After each round of polling, call it until
    /// it returns `None` or the medium is busy, and again when the medium is free.
    ///
    /// The engine paces the carrier, and [`deadline`](Self::deadline) says when there is more. For packets, `buf` has to
    /// hold the longest one: a packet that does not fit waits.
    pub fn carrier_output(&mut self, now: Instant, id: CarrierId, buf: &mut [u8]) -> Option<usize> {
        self.advance(now);
        let (network, base) = (&mut self.messenger.network, &self.messenger.base);
        network.carriers.output(base.now, base.node.keys(), id, buf)
    }

    /// Ends the use of a carrier, such as a device that was unplugged. Poll afterwards. Unproven messages take another
    /// way, or wait for one.
    pub fn detach(&mut self, now: Instant, id: CarrierId) {
        self.advance(now);
        let (network, base) = (&mut self.messenger.network, &self.messenger.base);
        if network.carriers.detach(base.now, base.node.keys(), id) {
            for link in network.links.take_radio(is_carried) {
                let down = || Input::Link(core_api::LinkEvent::Down { link });
                self.messenger.feed_or_drain(down);
            }
        }
    }

    /// Gives the core the next thing that a carrier has for it. Returns false if there is none.
    #[inline(never)]
    pub(super) fn take_from_carriers(&mut self) -> bool {
        if self.messenger.records.is_restoring() {
            return false;
        }
        let now = self.messenger.base.now;
        match self.messenger.network.carriers.next_news() {
            Some(News::Frames(link, mut bytes)) => {
                if !self.messenger.network.take_place(link, &bytes) {
                    self.datagram(now, link, &mut bytes);
                }
            }
            Some(news) => self.messenger.take_carrier_news(news),
            None => return self.take_from_bus(now),
        }
        true
    }

    fn take_from_bus(&mut self, now: Instant) -> bool {
        let (network, base) = (&mut self.messenger.network, &self.messenger.base);
        if network.carriers.mesh().is_none() {
            return false;
        }
        let mut buf = core::mem::take(&mut network.bus_buffer);
        buf.resize(base.node.max_output(), 0);
        let input = network.carriers.poll_mesh((now, base.time()), &mut buf);
        let has_input = input.is_some();
        if let Some(input) = input {
            self.radio_input(now, input);
        }
        self.messenger.network.bus_buffer = buf;
        has_input
    }
}
