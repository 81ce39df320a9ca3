//! The two kinds of job: a frame for a link, and an output for the driver or the application.

use super::link::LinkRef;
use crate::api::{DeliveryId, Event, LinkId, RecordKey};
use crate::bounded::Idx;
use crate::session::ContactRef;
use crate::wire::open::{Attachment, GossipId};
use crate::wire::{Handle, Ping, Reference, Secret, Sid};

/// A frame that waits in a link's queue.
#[derive(Clone, Copy, Debug)]
pub(crate) enum LinkJob {
    Hello,
    /// HELLO again, to say that another node has the neighbour's key.
    Twin,
    Observed,
    Ping(Ping),
    Taken(Reference),
    Passed(Reference),
    #[cfg(feature = "open")]
    Slow(crate::wire::open::Slow),
    #[cfg(feature = "open")]
    Withdraw(crate::wire::open::Withdraw),
    #[cfg(feature = "open")]
    Gateway,
    #[cfg(all(feature = "open", not(target_family = "wasm")))]
    Behind,
    Ack {
        reference: Reference,
        secret: Secret,
        expiry: u32,
    },
    Nack {
        reference: Reference,
        code: u8,
        arg: u32,
        expiry: u32,
    },
    /// A request for a session with this contact, which is not in the outbox.
    Request(ContactRef),
    Session(SessionJob),
    Delivery(DeliveryJob),
    Routing(RoutingJob),
    Encounter(EncounterJob),
    Open(OpenJob),
}

/// The answer to a handshake, stored in the session with this local id.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SessionJob {
    pub(crate) sid: Sid,
}

/// A message of the outbox.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DeliveryJob {
    pub(crate) idx: Idx,
    pub(crate) reference: Reference,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum RoutingJob {
    Probe {
        handle: Handle,
        nonce: u32,
        ttl: u8,
    },
    Answer {
        handle: Handle,
        nonce: u32,
        distance: u8,
    },
    Forward {
        idx: Idx,
        serial: u32,
    },
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum OverlayJob {
    Neighbour(Attachment),
    /// Peer records, picked by `salt`.
    Peers {
        wanted: bool,
        salt: u32,
    },
    Meet {
        by: Handle,
        who: Handle,
    },
    /// A peer record for the neighbour to store: this node's, or that of a member that has moved.
    Keep(Handle),
    Links {
        resend: bool,
    },
    /// A finished frame, by its serial number.
    QueuedFrame(u32),
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum GossipJob {
    /// All broadcasts that the neighbour lacks.
    Spread,
    /// One that it asked for.
    Gossip(GossipId),
    Graft(GossipId),
    Prune,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum CustodyJob {
    /// Asks a holder about the envelopes of a place.
    Check(Handle),
    Store {
        nonce: u32,
        reference: Reference,
    },
    Stored {
        nonce: u32,
        reference: Reference,
    },
    /// The STORED that confirms the recall of this envelope.
    Confirmed {
        nonce: u32,
        reference: Reference,
    },
    /// The marked ACK of a recalled envelope.
    Recalled(Reference),
    /// Asks a holder about an envelope that this node no longer has.
    CheckWithdrawn(Reference),
    /// All envelopes of a place, for their recipient.
    HandOver(Handle),
}

/// Offers the envelopes with a serial number above `after`, and with `spare` those that have a budget to share. The
/// newest `skip` are done.
#[derive(Clone, Copy, Debug)]
pub(crate) struct OfferJob {
    pub(crate) after: u32,
    pub(crate) spare: bool,
    pub(crate) skip: u16,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum EncounterJob {
    Offer(OfferJob),
    Want {
        reference: Reference,
        level: u8,
    },
    Carry {
        reference: Reference,
        budget: u8,
        mark: u8,
    },
}

/// VITALS.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AccountsJob;

/// Lets a concern queue its own type of job.
macro_rules! jobs {
    ($($name:ident($job:ty)),*; open: $($open:ident($open_job:ty)),*) => {
        /// A frame of the open network.
        #[derive(Clone, Copy, Debug)]
        pub(crate) enum OpenJob {
            $($open($open_job)),*
        }
        $(impl From<$job> for LinkJob {
            #[inline]
            fn from(job: $job) -> Self {
                Self::$name(job)
            }
        })*
        $(impl From<$open_job> for LinkJob {
            fn from(job: $open_job) -> Self {
                Self::Open(OpenJob::$open(job))
            }
        })*
    };
}
jobs! {
    Session(SessionJob), Delivery(DeliveryJob), Routing(RoutingJob), Encounter(EncounterJob);
    open: Overlay(OverlayJob), Gossip(GossipJob), Custody(CustodyJob), Accounts(AccountsJob)
}

/// An output that waits for the driver or the application.
#[derive(Clone, Copy, Debug)]
pub(crate) enum LocalJob {
    /// Dials a contact after an introduction.
    Dial(ContactRef),
    /// Dials a node of the open network.
    Visit(Handle),
    /// The checks and dials of hole punching.
    Punch,
    Close(LinkId),
    Deliver {
        idx: Idx,
        id: DeliveryId,
    },
    /// A broadcast for the application.
    Heard(GossipId),
    State {
        idx: Idx,
        id: Reference,
    },
    Notify(Event),
    PersistSession(Sid),
    PersistOutbox {
        idx: Idx,
        id: Reference,
    },
    PersistInbox {
        idx: Idx,
        id: DeliveryId,
    },
    PersistDecrypted {
        idx: Idx,
        id: Reference,
    },
    /// A record of the open network, which its concern finds by the key.
    Persist(RecordKey),
    Forget(RecordKey),
}

/// A cell of the slab that all queues share. Only `egress` looks inside.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Job {
    /// A link that has something to send.
    Ready(LinkRef),
    Link(LinkJob),
    Local(LocalJob),
}

impl Job {
    /// Whether it forwards the copy with this serial number.
    pub(super) fn is_copy(&self, wanted: u32) -> bool {
        matches!(self, Self::Link(LinkJob::Routing(RoutingJob::Forward { serial, .. })) if *serial == wanted)
    }
}
