//! What keeps overload from stopping a node: a share of the room for each party, and windows for each recipient.
//! Spec: flow, congestion.
//!
//! The state lives in the entries of contacts and messages. A build without a heap leaves all of it out.

mod bbr;
mod congestion;
mod devices;
mod live;
mod position;
mod queue;
mod shares;
mod waits;
mod ways_back;
mod window;

use crate::bounded::BLOCK;
use crate::session::{ContactRef, Contacts};
pub use bbr::{Bbr, Delivery};
#[cfg(feature = "open")]
pub(crate) use devices::Ways;
#[cfg(feature = "heap")]
pub(crate) use devices::size_of_peer;
pub(crate) use devices::{Size, calls_in, note_terms};
#[cfg(feature = "heap")]
pub(crate) use live::LiveWindow;
pub(crate) use position::Position;
pub(crate) use queue::Outgoing;
pub(crate) use queue::{Lane, SendQueue};
pub(crate) use shares::{
    Room, Rooms, SHARED_ENTRIES, admits_incoming, admits_on_port, admits_outgoing,
    admits_overtaken, admits_zero_rtt, has_room, is_crowding, is_shared, leaves_free, on_confirmed,
    on_received,
};
pub(crate) use ways_back::{Waiter, spare_others};

/// The state for one contact.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ContactFlow {
    outgoing: queue::Outgoing,
    live: queue::Outgoing,
    #[cfg(feature = "open")]
    ways: Ways,
    /// Until then, a pause that the recipient has announced explains the lack of proofs. Spec PAC-8.
    paused_until: crate::time::Instant,
    incoming: shares::Incoming,
    is_quiet: bool,
    unanswered_requests: u8,
}

/// The requests for a session that a contact has proven without a RESP, since there last was one. Spec FLW-34.
#[inline(always)]
pub(crate) fn unanswered_requests<'a>(
    contacts: &'a mut Contacts<'_>,
    at: ContactRef,
) -> Option<&'a mut u8> {
    let flow = contacts.get_mut(at)?.flow.get_mut()?;
    Some(&mut flow.unanswered_requests)
}

/// Whether this node must not try for a direct link to a contact. Spec PRT-4.
#[inline(always)]
pub(crate) fn is_quiet(contacts: &Contacts<'_>, at: ContactRef) -> bool {
    cfg!(feature = "heap")
        && contacts
            .get(at)
            .and_then(|contact| contact.flow.get())
            .is_some_and(|flow| flow.is_quiet)
}

#[inline(always)]
pub(crate) fn set_quiet(contacts: &mut Contacts<'_>, at: ContactRef, is_quiet: bool) {
    if cfg!(feature = "heap")
        && let Some(flow) = contacts
            .get_mut(at)
            .and_then(|contact| contact.flow.get_mut())
    {
        flow.is_quiet = is_quiet;
    }
}

/// How much of a room some messages take.
#[derive(Clone, Copy, Debug, Default)]
struct Usage {
    messages: u32,
    blocks: u32,
}

impl Usage {
    const fn bytes(self) -> u32 {
        self.blocks.saturating_mul(BLOCK as u32)
    }

    const fn add(&mut self, blocks: u32) {
        self.messages += 1;
        self.blocks += blocks;
    }

    const fn remove(&mut self, blocks: u32) {
        self.messages = self.messages.saturating_sub(1);
        self.blocks = self.blocks.saturating_sub(blocks);
    }
}

const WITH_HEAP: usize = cfg!(feature = "heap") as usize;

/// A value that only a build with a heap has. In others it takes no memory, and the code that uses it no flash.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct IfHeap<T>([T; WITH_HEAP]);

impl<T: Copy> IfHeap<T> {
    pub(crate) const fn new(value: T) -> Self {
        Self([value; WITH_HEAP])
    }

    #[inline(always)]
    pub(crate) const fn get(&self) -> Option<&T> {
        self.0.first()
    }

    #[inline(always)]
    pub(crate) const fn get_mut(&mut self) -> Option<&mut T> {
        self.0.first_mut()
    }
}
