//! A packet is heard, and each of its records goes to the part that it is for. Spec: radio, "Packets".

use super::packet::{Expander, Frag, Mark, Packet, Short, id_of, join, tag};
use super::queue::{NEVER, Stage};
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
        let (from, to) = (packet.from, packet.to);
        let mut arrival = Arrival {
            from,
            to,
            direct: to == self.router.short(),
            snr,
            mark: None,
        };
        self.router.hop.air.on_heard();
        if arrival.direct {
            self.router.hop.air.speak_next();
        }
        let (mut expander, mut first) = (Expander::new(), Ok(()));
        while let Some(record) = packet.next() {
            let mut rest = packet;
            arrival.mark = rest.next().and_then(Mark::parse);
            if arrival.mark.is_some() {
                packet = rest;
            }
            let own = arrival.direct.then_some(self.router.handle);
            let step = match expander.expand(record, own) {
                Some(record) => self.on_record(keys, record, arrival),
                None if arrival.is_overheard() => Ok(()),
                None => Err(DropReason::Truncated),
            };
            first = first.and(step);
        }
        first
    }

    fn on_record(&mut self, keys: &impl Keys, record: &[u8], arrival: Arrival) -> Step {
        match record {
            [tag::GOT, ids @ ..] => match ids.as_chunks() {
                (ids @ [_, ..], []) => {
                    for id in ids {
                        self.router.on_got(*id, arrival.from);
                    }
                    Ok(())
                }
                _ => Err(DropReason::BadLength),
            },
            [tag::MISSING, body @ ..] => self.router.hop.on_missing(body, arrival),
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
                if arrival.is_overheard() || self.router.on_duplicate(id_of(item), arrival, true) {
                    return Ok(());
                }
                let at = self
                    .router
                    .hop
                    .hold(&[item])
                    .ok_or(DropReason::ForwardFull)?;
                self.on_routed(keys, at, arrival)
            }
            Some(_) | None => Err(DropReason::UnknownFrame),
        }
    }

    fn on_frag(&mut self, keys: &impl Keys, frag: Frag<'_>, arrival: Arrival) -> Step {
        let router = &mut self.router;
        let last = frag.index + 1 == frag.count;
        if !last {
            router.hop.air.await_part();
        }
        if arrival.is_overheard() || router.on_duplicate(frag.id, arrival, last) {
            return Ok(());
        }
        let at = router.hop.gathering(&frag)?;
        if arrival.direct && usize::from(frag.len) > SMALL {
            self.stay.linger(&router.hop.air);
        }
        if router.hop.add_part(at, &frag, arrival)? {
            self.on_gathered(keys, at, arrival)
        } else {
            Ok(())
        }
    }

    fn on_gathered(&mut self, keys: &impl Keys, at: usize, arrival: Arrival) -> Step {
        let until = self.router.now().plus(HOUR);
        let (item, bytes) = self
            .router
            .hop
            .queue
            .get(at)
            .ok_or(DropReason::ForwardFull)?;
        (item.stage, item.due, item.until) = (Stage::Idle, NEVER, until);
        let sound = id_of(bytes) == item.id;
        if sound && bytes.first().copied().is_some_and(tag::is_routed) {
            return self.on_routed(keys, at, arrival);
        }
        let mut copy = [0; SMALL];
        let len = join(&mut copy, &[bytes]).filter(|_| sound);
        self.router.hop.queue.remove(at);
        self.on_item(
            keys,
            len.and_then(|len| copy.get(..len))
                .ok_or(DropReason::BadLength)?,
            arrival,
        )
    }
}
