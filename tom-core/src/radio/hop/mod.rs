//! What this node holds, and how it gets each item to a neighbour. Spec: radio, "One hop".

mod parts;
mod send;

use super::HOUR;
use super::air::Air;
use super::budget::Lane;
use super::packet::{HEAD, Id, MAX_PARTS, Short, id_of, join, tag};
use super::queue::{Item, NEVER, Queue, Stage};
use crate::time::{Instant, Span};

/// How often an item is repeated to its next hop, and how often a flood is or its parts are asked for.
const REPEATS: u8 = 4;
const FLOOD_REPEATS: u8 = 2;

/// The items of a mesh, on their way to a neighbour or from one. It knows neither their origin nor their destination.
#[cfg_attr(feature = "sim-suites", derive(Clone))]
pub(in crate::radio) struct Hop<const N: usize, const BYTES: usize> {
    pub(in crate::radio) air: Air,
    pub(in crate::radio) queue: Queue<N, BYTES>,
    /// The GOTs that are owed.
    gots: heapless::Vec<Id, N>,
    /// When their neighbours have stopped waiting for them.
    gots_until: Instant,
}

impl<const N: usize, const BYTES: usize> Hop<N, BYTES> {
    #[inline(always)] // Otherwise the tables are built on the stack, and copied.
    pub(in crate::radio) const fn new(air: Air) -> Self {
        Self {
            air,
            queue: Queue::new(),
            gots: heapless::Vec::new(),
            gots_until: NEVER,
        }
    }

    /// When an item or a GOT is due to leave, to be repeated or to be dropped.
    pub(in crate::radio) fn deadline(&self) -> Instant {
        let gots = if self.gots.is_empty() {
            NEVER
        } else {
            self.gots_until
        };
        let items = self.queue.items.iter().map(|item| {
            if item.stage == Stage::Sent {
                item.due.min(item.until)
            } else {
                item.until
            }
        });
        items.fold(gots.min(self.air_at()), Instant::min)
    }

    /// Drops what has expired, and repeats what is unanswered. `on_lost` gets each item whose next hop stays silent.
    pub(in crate::radio) fn tick(&mut self, mut on_lost: impl FnMut(Id)) {
        let now = self.air.now;
        for at in (0..self.queue.items.len()).rev() {
            match self.queue.items.get(at) {
                Some(item) if item.until <= now => self.queue.remove(at),
                Some(item) if item.stage == Stage::Sent && item.due <= now => {
                    if let Some(id) = self.unanswered(at) {
                        on_lost(id);
                    }
                }
                Some(_) | None => {}
            }
        }
        if self.gots_until <= now {
            self.gots.clear();
        }
    }

    /// No neighbour is known to have an item that has left. Returns its id if its next hop is given up.
    /// Spec RAD-19, RAD-20.
    fn unanswered(&mut self, at: usize) -> Option<Id> {
        let now = self.air.now;
        let item = self.queue.items.get_mut(at)?;
        let flood = item.peer == Short::ALL;
        if !item.insists || ((flood || item.is_brief) && item.tries >= FLOOD_REPEATS) {
            self.queue.finish(at);
            return None;
        }
        item.tries += 1;
        if flood || item.tries <= REPEATS {
            // The last part makes a listener say what it lacks.
            item.queue(1 << (item.count - 1), now);
            self.air.widen();
            return None;
        }
        (item.peer, item.insists) = (Short::ALL, false);
        item.queue(u128::MAX, now);
        Some(item.id)
    }

    /// The longest item that this mesh carries.
    pub(in crate::radio) fn longest(&self) -> usize {
        (BYTES / 2).min(MAX_PARTS * self.air.part_size())
    }

    /// A relay takes on only what it can send soon. Spec RAD-23.
    pub(in crate::radio) fn can_forward(&self, len: usize) -> bool {
        len <= self.longest()
            && self.queue.admits(len)
            && self.departure(usize::MAX, len) <= self.air.after(self.air.times.round_trip)
    }

    /// Adds the item made of these pieces to the queue, with no business yet.
    pub(in crate::radio) fn hold(&mut self, pieces: &[&[u8]]) -> Option<usize> {
        let len = pieces
            .iter()
            .map(|piece| piece.len())
            .sum::<usize>()
            .try_into()
            .ok()?;
        let at = self
            .queue
            .push(Item::new([0; 2], len, self.air.now.plus(HOUR)))?;
        let (item, bytes) = self.queue.get(at)?;
        join(bytes, pieces)?;
        item.id = id_of(bytes);
        Some(at)
    }

    /// Queues the idle item with this id.
    pub(in crate::radio) fn launch(
        &mut self,
        id: Id,
        to: Short,
        due: Instant,
        insists: bool,
        patience: u8,
    ) -> Option<&mut Item> {
        let (whole, part) = (self.air.settings.room() - HEAD - 1, self.air.part_size());
        let at = self
            .queue
            .items
            .iter()
            .rposition(|item| item.id == id && item.stage == Stage::Idle);
        let (item, bytes) = self.queue.get(at?)?;
        item.count = if bytes.len() <= whole {
            1
        } else {
            bytes.len().div_ceil(part) as u8
        };
        let routed = bytes.first().copied().is_some_and(tag::is_routed);
        item.lane = if routed {
            Lane::Messages
        } else {
            Lane::Answers
        };
        (item.peer, item.insists, item.patience, item.tries) = (to, insists, patience, 0);
        item.queue(u128::MAX, due);
        Some(item)
    }

    /// An answer that airtime holds back expires. An overloaded gateway would otherwise spend all its airtime on
    /// guests that are asleep again. Spec SLP-16.
    pub(in crate::radio) fn send_answer(
        &mut self,
        pieces: &[&[u8]],
        to: Short,
        insists: bool,
        due: Instant,
    ) -> Option<&mut Item> {
        let at = self.hold(pieces)?;
        let item = self.queue.items.get_mut(at)?;
        item.until = due.plus(Span::from_millis(self.air.times.round_trip));
        let id = item.id;
        if self
            .queue
            .find(|item| item.id == id && item.peer == to && item.stage != Stage::Idle)
            .is_some()
        {
            self.queue.remove(at);
            return None;
        }
        self.launch(id, to, due, insists, (due > self.air.now).into())
    }

    /// Owes a GOT. Without room the neighbour will ask again.
    pub(in crate::radio) fn confirm(&mut self, id: Id) {
        if self.gots.is_empty() {
            self.gots_until = self.air.after(self.air.times.round_trip);
        }
        if !self.gots.contains(&id) {
            let _or_asked_again = self.gots.push(id);
        }
    }

    /// Takes back a GOT for which an answer will stand. Returns whether it was owed. Spec RAD-27.
    pub(in crate::radio) fn withdraw_got(&mut self, id: Id) -> bool {
        let owed = self.gots.iter().position(|got| *got == id);
        owed.map(|at| self.gots.remove(at)).is_some()
    }

    /// Returns whether the GOT confirms an item. Spec RAD-19.
    pub(in crate::radio) fn on_got(&mut self, id: Id, from: Short) -> bool {
        let confirmed = self
            .queue
            .find(|item| item.id == id && item.peer == from && item.is_outgoing());
        if let Some(at) = confirmed {
            self.queue.finish(at);
            self.air.narrow();
        }
        confirmed.is_some()
    }

    /// Takes an item off the air. Returns whether it was waiting to leave or to be confirmed.
    pub(in crate::radio) fn cancel(&mut self, id: Id) -> bool {
        let outgoing = self.queue.outgoing(id);
        if let Some(at) = outgoing {
            self.queue.finish(at);
        }
        outgoing.is_some()
    }
}
