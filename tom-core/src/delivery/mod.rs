//! The state of each message that this node sends or receives. Spec: delivery.
//!
//! An outgoing message stays in the outbox until its proof arrives or it expires. Nothing that a
//! relay says can settle it. A message that settles, expires or is sealed again leaves a small
//! proof entry, so that a late proof still counts. An incoming message waits in the inbox until the
//! application confirms it, and is acknowledged only once it is safe. A duplicate is acknowledged
//! again, but not delivered again.
//!
//! Begin with `state.rs`, which has all transitions. This concern does not choose routes or decrypt incoming envelopes.

mod aliases;
mod checksum;
mod concern;
mod duplicates;
mod expiry;
mod inbox;
mod life;
mod limits;
mod offers;
mod outbox;
#[cfg(feature = "hybrid")]
mod pair_keys;
mod persist;
mod probing;
mod prove;
#[cfg(feature = "open")]
mod proven;
mod receipts;
mod receive;
pub(crate) mod record;
mod restore;
mod retry;
mod state;
mod track;
mod transmit;

#[cfg(feature = "heap")]
pub(crate) use aliases::{Alias, Aliases};
pub(crate) use checksum::Checksum;
#[cfg(feature = "open")]
pub(crate) use expiry::ClockStep;
pub(crate) use expiry::end_of;
pub(crate) use inbox::{Again, DecryptedEntry, DeliveredEntry, InboxEntry, Seen};
pub(crate) use life::Life;
pub(crate) use limits::{check_frame_size, expiry_after, max_payload};
pub(crate) use outbox::{Found, Message, Proof, Purpose, keep_until};
pub(crate) use persist::{STORE_AGAIN, outbox_key};
pub(crate) use prove::{NotProven, Settled};
pub(crate) use receive::{Receipt, acknowledge};
pub(crate) use retry::RetryCause;
pub(crate) use state::{Evidence, Phase, PhaseEvent};
pub(crate) use track::SEAL_OVERHEAD;
pub(crate) use transmit::{FRAMING, attempts_spent};

use crate::bounded::{Table, Timers};
use crate::flow::IfHeap;
use crate::wire::port::{Port, PortHeader};

/// The header of a message whose content is a PORT.
pub(crate) type OnPort = IfHeap<Option<PortHeader>>;

impl OnPort {
    #[inline(always)]
    pub(crate) fn header(&self) -> Option<PortHeader> {
        *self.get()?
    }

    #[inline(always)]
    pub(crate) fn has(&self, flag: u8) -> bool {
        self.header().is_some_and(|header| header.has(flag))
    }

    /// Whether a recipient stores such a message. Spec PRT-3, PRT-17.
    #[inline(always)]
    pub(crate) fn is_stored(&self) -> bool {
        let header = self.header();
        header.is_none_or(|it| !it.has(PortHeader::LIVE) && it.port != Port::DISCARD)
    }
}

/// The concern's tables, lent by the storage for one input.
pub(crate) struct Messages<'a> {
    pub(crate) outbox: Table<'a, Message>,
    pub(crate) timers: Timers<'a>,
    pub(crate) proofs: Table<'a, Proof>,
    #[cfg(feature = "heap")]
    pub(crate) aliases: Option<Table<'a, Alias>>,
    pub(crate) inbox: Table<'a, InboxEntry>,
    pub(crate) decrypted: Table<'a, DecryptedEntry>,
    pub(crate) delivered: Table<'a, DeliveredEntry>,
    /// By the slot of their contact.
    #[cfg(feature = "heap")]
    pub(crate) live_windows: crate::bounded::Lent<'a, crate::flow::LiveWindow>,
}

#[cfg(test)]
mod testing;
