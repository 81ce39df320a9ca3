//! QUIC, which a node or a whole build may lack.

use tom_quinn::{Event, Events, Transport};

use crate::flavour;

/// The node's QUIC transport, if it has one.
#[derive(Debug)]
pub(super) struct Quic(pub(super) Option<Transport>);

impl Quic {
    /// Every use goes through here, so a build without QUIC links none of its code.
    pub(super) fn get(&self) -> Option<&Transport> {
        self.0.as_ref().filter(|_| flavour::QUIC)
    }

    /// Waits for a datagram that is not QUIC.
    pub(super) async fn bare_ready(&self) {
        match self.get() {
            Some(quic) => quic.bare_ready().await,
            None => std::future::pending().await,
        }
    }

    pub(super) async fn shutdown(self) {
        if let Some(quic) = self.0.filter(|_| flavour::QUIC) {
            quic.shutdown().await;
        }
    }
}

/// The events of QUIC's own tasks. Without QUIC there are never any.
#[derive(Debug)]
pub(crate) struct QuicEvents(pub(crate) Option<Events>);

impl QuicEvents {
    /// Waits for up to `max` events. 0 means that the transport has ended.
    pub(crate) async fn recv_many(&mut self, into: &mut Vec<Event>, max: usize) -> usize {
        match &mut self.0 {
            Some(events) => events.recv_many(into, max).await,
            None => std::future::pending().await,
        }
    }

    pub(crate) fn try_recv_many(&mut self, into: &mut Vec<Event>, max: usize) {
        if let Some(events) = &mut self.0 {
            events.try_recv_many(into, max);
        }
    }
}
