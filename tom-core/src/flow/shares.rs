//! Who may take how much of the outbox, the inbox and the payload blocks. Spec: flow, "Shares".
//!
//! Nothing that was accepted is dropped to make room. So the last of the room is kept for those who have little.

use super::congestion::Congestion;
use super::{IfHeap, Usage};
use crate::bounded::{BLOCK, Entry, Idx, Table};
use crate::delivery;
use crate::egress::Egress;
use crate::error::TableName;
use crate::session::{ContactRef, Contacts};

#[cfg(test)]
mod tests;

/// Smaller tables keep no shares, since a part of them would be of no use.
pub(crate) const SHARED_ENTRIES: u32 = 128;
const SHARED_BLOCKS: u32 = 1_024;

/// Only a friend's message of at most so many blocks may take the last eighth of a room.
const SHORT_BLOCKS: u32 = 8;

/// So many of the node's own messages to a recipient do not count while the application has none.
const FEW_NOTICES: u32 = 4;

/// What payload blocks are used for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Room {
    Sending,
    Receiving,
    /// Copies, requests and candidates: all that is held for others.
    Relaying,
}

/// The node's totals.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Rooms {
    /// In blocks.
    pub(super) sending: u32,
    receiving: u32,
    /// The contacts that have messages in the inbox, and so cannot be evicted.
    senders: u32,
    /// The contact that was refused, has room again, and is still to be told.
    resumed: Idx,
    pub(super) congestion: Congestion,
}

impl Rooms {
    pub(crate) const EMPTY: IfHeap<Self> = IfHeap::new(Self {
        sending: 0,
        receiving: 0,
        senders: 0,
        resumed: Idx::NONE,
        congestion: Congestion::NONE,
    });

    pub(crate) const fn take_resumed(&mut self) -> Option<Idx> {
        core::mem::replace(&mut self.resumed, Idx::NONE).some()
    }
}

/// What one sender has in the inbox.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Incoming {
    usage: Usage,
    /// It is refused until it has fewer messages than this. 0: it is not refused.
    resume_below: u32,
}

/// A table or a room, in entries or blocks.
#[derive(Clone, Copy, Debug)]
struct Space {
    free: u32,
    size: u32,
}

impl Space {
    #[inline(always)]
    fn of_table<T: Entry>(table: &Table<'_, T>) -> Option<Self> {
        let size = table.capacity();
        let free = size - table.len();
        (cfg!(feature = "heap") && size >= SHARED_ENTRIES && !planted!(NoShares))
            .then_some(Self { free, size })
    }

    /// What the other two rooms leave. Spec FLW-1.
    #[inline(always)]
    fn of_room(out: &Egress<'_>, room: Room) -> Option<Self> {
        let (rooms, capacity) = (out.state.rooms.get()?, out.pool.capacity());
        if !is_shared(out) {
            return None;
        }
        let free = out.pool.free_blocks();
        let (sending, receiving) = (rooms.sending, rooms.receiving);
        let relaying = (capacity - free).saturating_sub(sending + receiving);
        let (own, others) = match room {
            Room::Sending => (sending, [receiving, relaying]),
            Room::Receiving => (receiving, [sending, relaying]),
            Room::Relaying => (relaying, [sending, receiving]),
        };
        // A little is always left, because a message grows when it is sealed.
        let kept = others.map(|used| (capacity / 8).saturating_sub(used).max(capacity / 64));
        let free = free.saturating_sub(kept.iter().sum());
        Some(Self {
            free,
            size: free + own,
        })
    }

    /// Whether a party that has `used` may take `more`. Spec FLW-2.
    const fn admits(self, used: u32, more: u32, stranger: bool) -> bool {
        let Some(left) = self.free.checked_sub(more) else {
            return false;
        };
        let takes_the_last = !stranger && more <= SHORT_BLOCKS;
        left >= self.size / 4 || (used <= left / 32 && (takes_the_last || left >= self.size / 8))
    }
}

const fn blocks(len: usize) -> u32 {
    len.div_ceil(BLOCK) as u32
}

/// Whether the payload blocks are divided into rooms.
#[inline(always)]
pub(crate) fn is_shared(out: &Egress<'_>) -> bool {
    cfg!(feature = "heap") && out.pool.capacity() >= SHARED_BLOCKS && !planted!(NoShares)
}

#[inline(always)]
pub(crate) fn has_room(out: &Egress<'_>, room: Room, len: usize) -> bool {
    Space::of_room(out, room)
        .map_or_else(|| out.pool.room_for(len), |space| blocks(len) <= space.free)
}

/// Whether `1 / part` of the room for relaying stays free after `len` more bytes.
#[inline]
pub(crate) fn leaves_free(out: &Egress<'_>, len: usize, part: u32) -> bool {
    let space = Space::of_room(out, Room::Relaying).unwrap_or(Space {
        free: out.pool.free_blocks(),
        size: out.pool.capacity(),
    });
    blocks(len) + space.size / part <= space.free
}

/// Checks a recipient's share for one more envelope, and names the table in which it has none left. `to` is `None` if
/// nothing is held against it. Spec FLW-2.
#[inline]
pub(crate) fn admits_outgoing(
    out: &Egress<'_>,
    delivery: &delivery::Messages<'_>,
    to: Option<&crate::session::Contact>,
    len: usize,
    stranger: bool,
) -> Result<(), TableName> {
    let flow = to.and_then(|contact| contact.flow.get());
    // The node's own notices must not keep out the application's only message.
    let flow = flow.filter(|flow| {
        flow.outgoing.all.messages > FEW_NOTICES
            || flow
                .outgoing
                .of_port(&delivery.outbox, Default::default())
                .next()
                .is_some()
    });
    let usage = flow.map(|flow| flow.outgoing.all).unwrap_or_default();
    if Space::of_table(&delivery.outbox)
        .is_some_and(|space| !space.admits(usage.messages, 1, stranger))
    {
        return Err(TableName::Outbox);
    }
    if Space::of_room(out, Room::Sending)
        .is_some_and(|space| !space.admits(usage.blocks, blocks(len), stranger))
    {
        return Err(TableName::Blocks);
    }
    Ok(())
}

/// Whether a sender may add an envelope to the inbox. After a refusal it has to wait for the reader. Spec FLW-3, FLW-4.
#[inline]
pub(crate) fn admits_incoming(
    out: &Egress<'_>,
    delivery: &delivery::Messages<'_>,
    contacts: &mut Contacts<'_>,
    from: ContactRef,
    len: usize,
) -> bool {
    let Some(rooms) = out.state.rooms.get() else {
        return true;
    };
    let most_senders = Space::of_table(&contacts.0).map_or(u32::MAX, |space| space.size / 2);
    let Some(contact) = contacts.get_mut(from) else {
        return true;
    };
    let stranger = !contact.chosen;
    let Some(incoming) = contact.flow.get_mut().map(|flow| &mut flow.incoming) else {
        return true;
    };
    let Usage {
        messages,
        blocks: used,
    } = incoming.usage;
    let admitted = incoming.resume_below == 0
        && (!stranger || messages > 0 || rooms.senders < most_senders)
        && Space::of_table(&delivery.inbox).is_none_or(|space| space.admits(messages, 1, stranger))
        && Space::of_room(out, Room::Receiving)
            .is_none_or(|space| space.admits(used, blocks(len), stranger));
    if !admitted && incoming.resume_below == 0 {
        incoming.resume_below = messages - messages / 4;
    }
    admitted
}

/// Whether a sender may add a message for a named port, which has a share of its own. Spec FLW-3, PRT-7.
pub(crate) fn admits_on_port(
    out: &Egress<'_>,
    delivery: &delivery::Messages<'_>,
    contacts: &Contacts<'_>,
    from: ContactRef,
    len: usize,
) -> bool {
    let Some((contact, rooms)) = contacts.get(from).zip(out.state.rooms.get()) else {
        return true;
    };
    let is_pinned = contact
        .flow
        .get()
        .is_some_and(|flow| flow.incoming.usage.messages > 0);
    let stranger = !contact.chosen;
    (!stranger
        || is_pinned
        || Space::of_table(&contacts.0).is_none_or(|space| rooms.senders < space.size / 2))
        && Space::of_table(&delivery.inbox).is_none_or(|space| space.admits(0, 1, stranger))
        && Space::of_room(out, Room::Receiving)
            .is_none_or(|space| space.admits(0, blocks(len), stranger))
}

/// Whether a message that its sender's share has no room for may come all the same, because later ones may wait for
/// it. Spec FLW-4.
pub(crate) fn admits_overtaken(
    out: &Egress<'_>,
    delivery: &delivery::Messages<'_>,
    len: usize,
) -> bool {
    Space::of_table(&delivery.inbox).is_some_and(|space| space.admits(0, 1, true))
        && Space::of_room(out, Room::Receiving)
            .is_none_or(|space| space.admits(0, blocks(len), true))
}

/// Whether a sender may add to the table of decrypted 0-RTT messages. `None`: it keeps no shares. Spec FLW-6.
#[inline]
pub(crate) fn admits_zero_rtt(delivery: &delivery::Messages<'_>, stranger: bool) -> Option<bool> {
    Space::of_table(&delivery.decrypted).map(|space| space.admits(0, 1, stranger))
}

/// Whether a sender has more than a few messages in an inbox that is half full, or a 16th of the blocks. Spec FLW-25.
pub(crate) fn is_crowding(
    out: &Egress<'_>,
    delivery: &delivery::Messages<'_>,
    from: &crate::session::Contact,
) -> bool {
    let usage = from
        .flow
        .get()
        .map(|flow| flow.incoming.usage)
        .unwrap_or_default();
    let half_full = delivery.inbox.len() > delivery.inbox.capacity() / 2;
    usage.messages > 4 && (half_full || usage.blocks > out.pool.capacity() / 16)
}

/// The inbox has taken a message.
#[inline]
pub(crate) fn on_received(
    out: &mut Egress<'_>,
    contacts: &mut Contacts<'_>,
    from: ContactRef,
    blocks: u32,
) -> Option<()> {
    let rooms = out.state.rooms.get_mut()?;
    let usage = &mut contacts.get_mut(from)?.flow.get_mut()?.incoming.usage;
    rooms.receiving += blocks;
    rooms.senders += u32::from(usage.messages == 0);
    usage.add(blocks);
    Some(())
}

/// A message has left the inbox.
#[inline]
pub(crate) fn on_confirmed(
    out: &mut Egress<'_>,
    contacts: &mut Contacts<'_>,
    from: ContactRef,
    blocks: u32,
) -> Option<()> {
    let rooms = out.state.rooms.get_mut()?;
    let incoming = &mut contacts.get_mut(from)?.flow.get_mut()?.incoming;
    incoming.usage.remove(blocks);
    rooms.receiving = rooms.receiving.saturating_sub(blocks);
    rooms.senders = rooms
        .senders
        .saturating_sub(u32::from(incoming.usage.messages == 0));
    if incoming.usage.messages < incoming.resume_below {
        incoming.resume_below = 0;
        rooms.resumed = from.idx;
    }
    Some(())
}
