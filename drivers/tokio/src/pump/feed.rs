//! Turns the transports' events into the engine's inputs.

use tom_core::api::LinkId;
use tom_core::identity::PublicKey;
use tom_engine::{Link, LinkEvent};
use tom_quinn::Event;

use super::Pump;
use crate::TransportKind;

impl Pump {
    pub(super) fn feed_media(&mut self, events: &mut Vec<Event>) {
        self.media.work(self.now, &mut self.engine, events);
        self.follow_links();
        for event in events.drain(..) {
            self.transport_event(event);
        }
        #[cfg(feature = "dht")]
        for (from, packet) in self.media.dht_packets.drain(..) {
            self.bootstrap
                .take_dht_packet(from, &packet, &mut self.engine);
        }
        while let Some(mut check) = self.media.take_check() {
            let _lost_if_busy = self.engine.packet(
                self.now,
                check.socket,
                check.remote.into(),
                &mut check.bytes,
            );
            self.drain();
        }
    }

    pub(super) fn transport_event(&mut self, event: Event) {
        let event = match event {
            Event::Received { link, bytes } => {
                self.notice_early(link);
                let mut bytes = Vec::from(bytes);
                self.engine.datagram(self.now, LinkId(link.0), &mut bytes);
                return;
            }
            Event::Up {
                link,
                peer,
                mtu,
                dialed,
                remote,
            } => {
                let Ok(peer) = PublicKey::from_bytes(peer) else {
                    return self.media.close(link);
                };
                tracing::debug!(%peer, %link, %remote, dialed, mtu, "link up");
                let transport = self.media.transport(link).kind;
                LinkEvent::Up(
                    LinkId(link.0),
                    Link::new(peer, remote, dialed, transport, mtu),
                )
            }
            Event::Down { link, reason } => {
                if let Some(known) = self.engine.link(LinkId(link.0)) {
                    tracing::debug!(peer = %known.peer, %link, %reason, "link down");
                }
                let ended = if reason.is_cut() {
                    LinkEvent::Cut
                } else {
                    LinkEvent::Closed
                };
                ended(LinkId(link.0))
            }
            Event::Mtu { link, mtu } => LinkEvent::Mtu(LinkId(link.0), mtu),
            Event::Writable { link } => {
                self.notice_early(link);
                LinkEvent::Writable(LinkId(link.0))
            }
            Event::DialFailed { peer, why } => {
                let Ok(peer) = PublicKey::from_bytes(peer) else {
                    return;
                };
                tracing::info!(%peer, "{why}");
                LinkEvent::DialFailed(peer, why.to_string())
            }
        };
        self.engine.link_event(self.now, event);
        self.follow_links();
    }

    /// Only a link whose handshake still runs has events before it is up.
    fn notice_early(&mut self, link: tom_quinn::LinkId) {
        if self.engine.link(LinkId(link.0)).is_none()
            && let Some(early) = self.media.early(link)
            && let Ok(peer) = PublicKey::from_bytes(early.peer)
        {
            let early = Link::new(
                peer,
                early.remote,
                early.dialed,
                TransportKind::Quic,
                early.mtu,
            );
            self.engine
                .link_event(self.now, LinkEvent::Early(LinkId(link.0), early));
        }
    }
}
