//! QUIC, which a node or a whole build may lack.

use std::task::Context;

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
    /// Takes up to `max` events, and has the task woken when there are more. Returns false if the transport has ended.
    pub(crate) fn take_and_watch(
        &mut self,
        cx: &Context<'_>,
        into: &mut Vec<Event>,
        max: usize,
    ) -> bool {
        let events = self.0.as_mut();
        events.is_none_or(|events| events.take_and_watch(cx, into, max))
    }
}
