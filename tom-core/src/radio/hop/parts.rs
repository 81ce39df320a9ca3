//! Parts are put together, and missing ones are sent again. Spec: radio, "Parts".

use super::Hop;
use crate::error::DropReason;
use crate::radio::HOUR;
use crate::radio::packet::{Frag, Short, join, part_of};
use crate::radio::queue::{Item, Stage};
use crate::radio::receive::{Arrival, Step};

impl<const N: usize, const BYTES: usize> Hop<N, BYTES> {
    /// The item that a part belongs to.
    pub(in crate::radio) fn gathering(&mut self, frag: &Frag<'_>) -> Result<usize, DropReason> {
        if usize::from(frag.len) > BYTES / 2 {
            return Err(DropReason::TooBig);
        }
        let name = (Stage::Gathering, frag.id, frag.len, frag.count);
        let known = self
            .queue
            .find(|item| (item.stage, item.id, item.len, item.count) == name);
        known
            .or_else(|| {
                // A sender that has spent its airtime goes on within an hour.
                let mut item = Item::new(frag.id, frag.len, self.air.now.plus(HOUR.times(2)));
                (item.stage, item.count) = (Stage::Gathering, frag.count);
                item.set_parts(u128::MAX);
                self.queue.push(item)
            })
            .ok_or(DropReason::ForwardFull)
    }

    /// Adds a part to the item at `at`, and returns whether that is whole. Spec RAD-17.
    pub(in crate::radio) fn add_part(
        &mut self,
        at: usize,
        frag: &Frag<'_>,
        arrival: Arrival,
    ) -> Result<bool, DropReason> {
        let (now, silence) = (self.air.now, self.air.end_of_silence());
        let (item, bytes) = self.queue.get(at).ok_or(DropReason::ForwardFull)?;
        let slot = bytes.get_mut(part_of(frag.len, frag.index, frag.count));
        slot.ok_or(DropReason::BadLength)?
            .copy_from_slice(frag.part);
        let part = 1 << frag.index;
        item.set_parts(item.parts() & !part);
        (item.peer, item.flood, item.tries) = (arrival.from, arrival.is_flood(), 0);
        // The sender goes through the missing parts in order, so it is done if none comes after this one.
        let turn = arrival.direct && item.parts() < part;
        item.due = if turn { now } else { silence };
        let whole = item.parts() == 0;
        if turn {
            self.air.speak_next();
        }
        Ok(whole)
    }

    /// Spec RAD-18.
    pub(in crate::radio) fn on_missing(&mut self, body: &[u8], arrival: Arrival) -> Step {
        let (id, bits) = body.split_first_chunk().ok_or(DropReason::Truncated)?;
        let mut wide = [0; 16];
        join(&mut wide, &[bits]).ok_or(DropReason::BadLength)?;
        let now = self.air.now;
        let asked = self.queue.outgoing(*id).filter(|_| arrival.direct);
        if let Some((item, _)) = asked.and_then(|at| self.queue.get(at))
            && (item.peer == arrival.from || item.peer == Short::ALL)
        {
            let missing = u128::from_le_bytes(wide);
            // The next hop knows better what it lacks. A flood has many listeners.
            let waiting = if item.peer == Short::ALL {
                item.parts()
            } else {
                0
            };
            item.queue(missing | waiting, now);
            if item.parts() == 0 {
                item.queue(1, now);
            }
            (item.tries, item.patience) = (0, 0);
            self.air.hurry_messages();
        }
        Ok(())
    }
}
