//! The inputs of release 0.1. Use [`crate::api`] instead; [`crate::output`] has the upgrade table.

use super::output::{Record, RecordKey};
use crate::api::{DeliveryId, Outgoing, Ticket};
pub use crate::api::{LinkEvent, LinkId, SendResult};
use crate::entropy::Seed;
use crate::identity::PublicKey;
use crate::time::{Span, UnixTime};
use crate::wire::{Class, Handle, MessageId};

closed_enum! {
    #[derive(Debug)]
    Input<'a> => api::Input {
        Tick,
        Link(a: LinkEvent<'a>),
        Datagram { link: LinkId, bytes: &'a mut [u8] },
        Command(a: Command<'a>),
        Sent { ticket: Ticket, result: SendResult },
        Clock { unix: UnixTime, error: Span },
        Taken(a: DeliveryId),
        Restored(a: Record<'a>),
        Persisted { key: RecordKey, version: u32, ok: bool },
        Reseed(a: Seed),
    }
}

closed_enum! {
    #[derive(Clone, Copy, Debug)]
    Command<'a> => api::Command {
        Send(a: Send<'a>),
        Read { from: PublicKey, id: DeliveryId },
        Candidates(a: &'a [u8]),
        LookUp(a: Handle),
        Gossip(a: &'a [u8]),
        Recall(a: MessageId),
    }
}

closed_struct! {
    #[derive(Clone, Copy, Debug)]
    Send<'a> => api::Outgoing {
        to: PublicKey,
        payload: &'a [u8],
        lifetime: Option<Span>,
        class: Class,
        trace: bool,
    }
}

convert! { Outgoing<'a> => Send<'a> { to, payload, lifetime, class, trace } }

impl<'a> From<Send<'a>> for Outgoing<'a> {
    fn from(old: Send<'a>) -> Self {
        Self::new(old.to, old.payload)
            .lifetime(old.lifetime)
            .class(old.class)
            .trace(old.trace)
    }
}

impl<'a> Send<'a> {
    /// See [`Outgoing::new`].
    #[must_use]
    pub fn new(to: PublicKey, payload: &'a [u8]) -> Self {
        Outgoing::new(to, payload).into()
    }
}
