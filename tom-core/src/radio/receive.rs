//! A packet is heard: its records are read, and parts are put together. Spec: radio, "Parts" and "One hop".

use super::medium::TURN;
use super::packet::{Expander, Frag, Id, Mark, Packet, Short, id_of, join, part_of, tag};
use super::queue::{Item, NEVER, Stage};
use super::send::LEAST_WINDOW;
use super::trail::Back;
use super::{HOUR, Mesh};
use crate::crypto::Suite;
use crate::error::DropReason;
use crate::identity::Keys;
use crate::time::Instant;

/// No item but an envelope is longer.
const SMALL: usize = 64;

pub(super) type Step = Result<(), DropReason>;

/// How a packet arrived.
#[derive(Clone, Copy, Debug)]
pub(super) struct Arrival {
    pub(super) from: Short,
    pub(super) to: Short,
    /// It is addressed to this node.
    pub(super) direct: bool,
    pub(super) snr: i8,
    /// The mark after the record that is being read.
    pub(super) mark: Option<Mark>,
}

impl Arrival {
    pub(super) const fn origin(&self) -> Option<Short> {
        if let Some(Mark::Awake(name)) = self.mark {
            Some(name)
        } else {
            None
        }
    }

    pub(super) fn is_flood(&self) -> bool {
        self.to == Short::ALL
    }

    /// It is addressed to another node.
    pub(super) fn is_overheard(&self) -> bool {
        !self.direct && !self.is_flood()
    }
}

impl<const N: usize, const BYTES: usize, const GUESTS: usize, C: Suite> Mesh<N, BYTES, GUESTS, C> {
    /// Handles a packet that has just been received in full, with its signal-to-noise ratio in dB. `keys` are the
    /// node's.
    ///
    /// # Errors
    /// The reason why the packet, or the first of its records that was unusable, was dropped.
    #[cfg_attr(not(feature = "heap"), inline(never))]
    pub fn receive(
        &mut self,
        now: Instant,
        keys: &impl Keys,
        packet: &[u8],
        snr: i8,
    ) -> Result<(), DropReason> {
        self.tick(now);
        let mut packet = Packet::parse(packet)?;
        self.stats.heard = self.stats.heard.wrapping_add(1);
        let (from, to) = (packet.from, packet.to);
        let mut arrival = Arrival {
            from,
            to,
            direct: to == self.short(),
            snr,
            mark: None,
        };
        // Whoever was addressed speaks first. Spec RAD-13.
        let jitter = self.jitter(self.window.into());
        self.quiet = [
            self.after(self.times.reply + jitter % (2 * self.times.slot)),
            self.after(self.times.reply + jitter),
        ];
        if arrival.direct {
            self.speak_next();
        }
        let (mut expander, mut first) = (Expander::new(), Ok(()));
        while let Some(record) = packet.next() {
            let mut rest = packet;
            arrival.mark = rest.next().and_then(Mark::parse);
            if arrival.mark.is_some() {
                packet = rest;
            }
            let own = arrival.direct.then_some(self.handle);
            let step = match expander.expand(record, own) {
                Some(record) => self.on_record(keys, record, arrival),
                None if arrival.is_overheard() => Ok(()),
                None => Err(DropReason::Truncated),
            };
            first = first.and(step);
        }
        first
    }

    /// Lets this node answer before the others may speak.
    pub(super) fn speak_next(&mut self) {
        self.quiet[0] = self.after(TURN.as_millis() / 2);
    }

    fn on_record(&mut self, keys: &impl Keys, record: &[u8], arrival: Arrival) -> Step {
        match record {
            [tag::GOT, ids @ ..] => match ids.as_chunks() {
                (ids @ [_, ..], []) => {
                    ids.iter().for_each(|id| self.on_got(*id, arrival.from));
                    Ok(())
                }
                _ => Err(DropReason::BadLength),
            },
            [tag::MISSING, body @ ..] => self.on_missing(body, arrival),
            [tag::FRAG, body @ ..] => self.on_frag(keys, Frag::parse(body)?, arrival),
            _ => self.on_item(keys, record, arrival),
        }
    }

    fn on_item(&mut self, keys: &impl Keys, item: &[u8], arrival: Arrival) -> Step {
        match item.first().copied() {
            Some(tag::ACK | tag::ACK_GOT | tag::RESP | tag::NACK | tag::TIME) => {
                self.on_answer(item, arrival)
            }
            Some(first) if tag::is_routed(first) => {
                if arrival.is_overheard() || self.on_duplicate(id_of(item), arrival, true) {
                    return Ok(());
                }
                let at = self.hold(&[item]).ok_or(DropReason::ForwardFull)?;
                self.on_routed(keys, at, arrival)
            }
            Some(_) | None => Err(DropReason::UnknownFrame),
        }
    }

    /// Adds the item made of these pieces to the queue, with no business yet.
    pub(super) fn hold(&mut self, pieces: &[&[u8]]) -> Option<usize> {
        let len = pieces
            .iter()
            .map(|piece| piece.len())
            .sum::<usize>()
            .try_into()
            .ok()?;
        let at = self
            .queue
            .push(Item::new([0; 2], len, self.now.plus(HOUR)))?;
        let (item, bytes) = self.queue.get(at)?;
        join(bytes, pieces)?;
        item.id = id_of(bytes);
        Some(at)
    }

    /// Owes a GOT. Without room the neighbour will ask again.
    pub(super) fn confirm(&mut self, id: Id) {
        if self.gots.is_empty() {
            self.gots_until = self.after(self.times.round_trip);
        }
        if !self.gots.contains(&id) {
            let _or_asked_again = self.gots.push(id);
        }
    }

    /// Spec RAD-19.
    fn on_got(&mut self, id: Id, from: Short) {
        if let Some(at) = self
            .queue
            .find(|item| item.id == id && item.peer == from && item.is_outgoing())
        {
            self.queue.finish(at);
            self.window = (self.window / 2).max(LEAST_WINDOW);
            self.taken(id, from);
        }
    }

    /// A neighbour has an item of this node's. It counts as a relay's TAKEN, unless it is the recipient. Spec RAD-32.
    pub(super) fn taken(&mut self, id: Id, by: Short) {
        if let Some(trail) = self.trail_of(id) {
            trail.tell_taken = matches!(trail.back, Back::Node(_))
                && trail.commit.is_some()
                && Short::of(trail.dst) != by;
        }
    }

    /// Spec RAD-18.
    fn on_missing(&mut self, body: &[u8], arrival: Arrival) -> Step {
        let (id, bits) = body.split_first_chunk().ok_or(DropReason::Truncated)?;
        let mut wide = [0; 16];
        join(&mut wide, &[bits]).ok_or(DropReason::BadLength)?;
        let now = self.now;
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
            self.quiet[1] = self.quiet[0];
        }
        Ok(())
    }

    /// Spec RAD-17.
    fn on_frag(&mut self, keys: &impl Keys, frag: Frag<'_>, arrival: Arrival) -> Step {
        let last = frag.index + 1 == frag.count;
        if !last {
            // More is coming.
            let end = self.after(self.times.packet + self.times.slot);
            self.quiet = [end, self.quiet[1].max(end)];
        }
        if arrival.is_overheard() || self.on_duplicate(frag.id, arrival, last) {
            return Ok(());
        }
        let at = self.gathering(&frag)?;
        if arrival.direct && usize::from(frag.len) > SMALL {
            self.linger();
        }
        let jitter = self.jitter(2 * u64::from(self.window));
        let (now, silence) = (self.now, self.after(2 * self.times.packet + jitter));
        let (item, bytes) = self.queue.get(at).ok_or(DropReason::ForwardFull)?;
        let slot = bytes.get_mut(part_of(frag.len, frag.index, frag.count));
        slot.ok_or(DropReason::BadLength)?
            .copy_from_slice(frag.part);
        item.set_parts(item.parts() & !(1 << frag.index));
        (item.peer, item.flood, item.tries) = (arrival.from, arrival.is_flood(), 0);
        // The sender goes through the missing parts in order, so it is done if none comes after this one.
        let turn = arrival.direct && item.parts() >> frag.index == 0;
        item.due = if turn { now } else { silence };
        let whole = item.parts() == 0;
        if turn {
            self.speak_next();
        }
        if whole {
            self.on_gathered(keys, at, arrival)
        } else {
            Ok(())
        }
    }

    /// The item that a part belongs to.
    fn gathering(&mut self, frag: &Frag<'_>) -> Result<usize, DropReason> {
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
                let mut item = Item::new(frag.id, frag.len, self.now.plus(HOUR.times(2)));
                (item.stage, item.count) = (Stage::Gathering, frag.count);
                item.set_parts(u128::MAX);
                self.queue.push(item)
            })
            .ok_or(DropReason::ForwardFull)
    }

    fn on_gathered(&mut self, keys: &impl Keys, at: usize, arrival: Arrival) -> Step {
        let until = self.now.plus(HOUR);
        let (item, bytes) = self.queue.get(at).ok_or(DropReason::ForwardFull)?;
        (item.stage, item.due, item.until) = (Stage::Idle, NEVER, until);
        let sound = id_of(bytes) == item.id;
        if sound && bytes.first().copied().is_some_and(tag::is_routed) {
            return self.on_routed(keys, at, arrival);
        }
        let mut copy = [0; SMALL];
        let len = join(&mut copy, &[bytes]).filter(|_| sound);
        self.queue.remove(at);
        self.on_item(
            keys,
            len.and_then(|len| copy.get(..len))
                .ok_or(DropReason::BadLength)?,
            arrival,
        )
    }
}
