//! QUIC, which a node or a whole build may lack.

use std::mem::ManuallyDrop;
use std::pin::Pin;
use std::task::Context;

use tom_quinn::{Event, Events, Transport};

use crate::flavour;

/// A part of QUIC, if the node has it. Every use goes through here, and so does its destructor. So a build without QUIC
/// links none of its code.
#[derive(Debug)]
pub(crate) struct IfQuic<T>(ManuallyDrop<Option<T>>);

impl<T> IfQuic<T> {
    pub(crate) const fn new(part: Option<T>) -> Self {
        Self(ManuallyDrop::new(part))
    }

    pub(super) fn get(&self) -> Option<&T> {
        self.0.as_ref().filter(|_| flavour::QUIC)
    }
}

impl<T> Drop for IfQuic<T> {
    fn drop(&mut self) {
        if flavour::QUIC {
            *self.0 = None;
        }
    }
}

pub(super) type Quic = IfQuic<Transport>;

impl Quic {
    /// Boxed, since a future that could hold the transport would have its destructor.
    pub(super) fn shutdown(mut self) -> Pin<Box<dyn Future<Output = ()> + Send>> {
        if flavour::QUIC
            && let Some(quic) = self.0.take()
        {
            return Box::pin(quic.shutdown());
        }
        Box::pin(std::future::ready(()))
    }
}

/// The events of QUIC's own tasks. Without QUIC there are never any.
pub(crate) type QuicEvents = IfQuic<Events>;

impl QuicEvents {
    /// Takes up to `max` events, and has the task woken when there are more. Returns false if the transport has ended.
    pub(crate) fn take_and_watch(
        &mut self,
        cx: &Context<'_>,
        into: &mut Vec<Event>,
        max: usize,
    ) -> bool {
        let events = self.0.as_mut().filter(|_| flavour::QUIC);
        events.is_none_or(|events| events.take_and_watch(cx, into, max))
    }
}
