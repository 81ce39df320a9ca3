//! The lines between a gateway and its guests on a bus, and how they find each other. Spec CAR-31, CAR-32.

use alloc::boxed::Box;
use alloc::vec::Vec;

use tom_core::entropy::Drbg;
use tom_core::time::{Instant, Span};

use super::packet::{Header, Name};
use crate::Carrier;
use crate::carrier::framing::Framing;
use crate::carrier::line::{Line, Surroundings};

/// The most guests of a gateway, and the most gateways of a guest.
const MAX_GUESTS: usize = 256;
const MAX_GATEWAYS: usize = 4;
/// A line is given up after so long without a link. No mail can be waiting then.
const LONGEST_ABSENCE: Span = Span::from_secs(86_400);
/// How often a node knocks for all when it is attached. The pause doubles each time.
const KNOCKS: u32 = 5;
/// A guest without a line knocks again when it has something to send, but no more often than this.
const KNOCK_AGAIN: Span = Span::from_secs(60);

#[derive(Debug)]
pub(super) struct Entry {
    name: Name,
    pub(super) line: Box<Line>,
    /// When it was made, or has last had a link.
    linked_at: Instant,
    /// The run in the last KNOCK that its peer has sent to all.
    run: Option<[u8; 4]>,
}

#[derive(Debug)]
pub(super) struct Lines {
    carrier: Carrier,
    packet_len: u16,
    /// The one whose turn is next comes first.
    pub(super) all: Vec<Entry>,
    /// It shows the others that this node has started anew.
    run: [u8; 4],
    knock_at: Option<Instant>,
    knocked_at: Instant,
    knocks: u32,
    first_pause: Span,
    rng: Drbg,
}

impl Lines {
    pub(super) fn new(
        now: Instant,
        carrier: Carrier,
        (packet_len, first_pause): (u16, Span),
        mut rng: Drbg,
    ) -> Self {
        Self {
            carrier,
            packet_len,
            all: Vec::new(),
            run: (rng.next_u64() as u32).to_le_bytes(),
            knock_at: Some(now),
            knocked_at: now,
            knocks: 0,
            first_pause,
            rng,
        }
    }

    pub(super) const fn knows_gateway(&self) -> bool {
        !self.carrier.is_gateway && !self.all.is_empty()
    }

    pub(super) fn has_link(&self) -> bool {
        self.all.iter().any(|entry| entry.line.link.is_some())
    }

    /// The line with this name, which is made if there is room.
    fn entry(&mut self, around: &mut Surroundings<'_>, name: Name) -> Option<&mut Entry> {
        if let Some(at) = self.all.iter().position(|entry| entry.name == name) {
            return self.all.get_mut(at);
        }
        let is_gateway = self.carrier.is_gateway;
        if self.all.len() >= if is_gateway { MAX_GUESTS } else { MAX_GATEWAYS } {
            let unlinked = self.all.iter().enumerate();
            let unlinked = unlinked.filter(|(_, entry)| entry.line.link.is_none());
            let (oldest, _) = unlinked.min_by_key(|(_, entry)| entry.linked_at)?;
            self.all.remove(oldest);
        }
        if !is_gateway {
            self.knock_at = None;
        }
        let (framing, rng) = (Framing::packets(self.packet_len), self.rng.seed());
        // A guest dials, and so has to tell its key to nobody else.
        let line = Line::new(
            around,
            self.carrier,
            self.carrier,
            framing,
            !is_gateway,
            Drbg::new(&rng, "line"),
        );
        self.all.push(Entry {
            name,
            line: Box::new(line),
            linked_at: around.now,
            run: None,
        });
        self.all.last_mut()
    }

    /// Takes a packet of any other node.
    pub(super) fn input(
        &mut self,
        around: &mut Surroundings<'_>,
        header: Header,
        rest: &[u8],
    ) -> Option<()> {
        let is_gateway = self.carrier.is_gateway;
        let is_for_us = header.to == Name::of(around.keys.public());
        let is_for_all = header.to == Name::ALL;
        // A guest learns of a gateway from any of its packets.
        let is_of_interest = is_for_us || is_for_all || !is_gateway;
        if header.is_from_gateway == is_gateway || !is_of_interest {
            return None;
        }
        let entry = self.entry(around, header.from)?;
        if is_for_us {
            entry.line.input(around, rest);
            if !header.has_more {
                entry.line.acknowledge_now(around.now);
            }
        } else if is_for_all {
            let run = rest.first_chunk().copied();
            let is_known = core::mem::replace(&mut entry.run, run) == run;
            if !is_known || entry.line.link.is_none() {
                entry.line.take_knock_for_all(around);
            }
        }
        Some(())
    }

    /// The node has something to send, and no link. A gateway may have come meanwhile.
    pub(super) fn note_demand(&mut self, now: Instant) {
        let is_rested = now.since(self.knocked_at) >= KNOCK_AGAIN;
        if !self.carrier.is_gateway && self.all.is_empty() && is_rested {
            self.knock_at.get_or_insert(now);
        }
    }

    pub(super) fn has_output(&self, at: Instant) -> bool {
        self.knock_at.is_some_and(|due| due <= at)
            || self.all.iter().any(|entry| entry.line.has_output(at))
    }

    /// The next packet without its header, and whom it is for. Lines take turns cell by cell.
    pub(super) fn output(&mut self, around: &mut Surroundings<'_>) -> Option<(Name, Vec<u8>)> {
        let now = around.now;
        if self.knock_at.take_if(|due| *due <= now).is_some() {
            let pause = self.first_pause.times(1 << self.knocks.min(KNOCKS));
            self.knocks = self.knocks.saturating_add(1);
            self.knocked_at = now;
            self.knock_at = (self.knocks < KNOCKS).then(|| now.plus(pause));
            return Some((Name::ALL, self.run.into()));
        }
        let mut buf = [0; u8::MAX as usize];
        let mut entries = self.all.iter_mut().enumerate();
        let (at, len) =
            entries.find_map(|(at, entry)| Some((at, entry.line.output(around, &mut buf)?)))?;
        let entry = &self.all[at];
        let (name, has_ended) = (entry.name, !entry.line.is_within_cell());
        self.all.rotate_left(at + usize::from(has_ended));
        Some((name, buf[..len].into()))
    }

    /// Whether the next packet is for this node too. Only the last one's addressee may answer a burst.
    pub(super) fn goes_on_to(&self, name: Name, at: Instant) -> bool {
        let next = self.all.iter().find(|entry| entry.line.has_output(at));
        next.is_some_and(|entry| entry.name == name)
    }

    pub(super) fn tick(&mut self, around: &mut Surroundings<'_>) {
        let now = around.now;
        self.all.retain_mut(|entry| {
            if entry.line.link.is_some() {
                entry.linked_at = now;
            }
            entry.line.tick(around);
            now.since(entry.linked_at) < LONGEST_ABSENCE
        });
    }

    pub(super) fn deadline(&self, now: Instant) -> Option<Instant> {
        let lines = self.all.iter().filter_map(|it| it.line.deadline(now));
        lines.chain(self.knock_at.filter(|at| *at > now)).min()
    }
}

#[cfg(test)]
mod tests {
    use tom_core::identity::SoftKeys;

    use super::*;
    use crate::carrier::Reports;
    use crate::testing::rng;

    #[test]
    fn knocks_under_new_names_replace_the_oldest_line_without_a_link() {
        let guest = Carrier::bus(250).speed(11_520, Span::ZERO);
        let keys = SoftKeys::from_seed([1; 32]);
        for (carrier, capacity) in [(guest.gateway(), MAX_GUESTS), (guest, MAX_GATEWAYS)] {
            let mut lines = Lines::new(Instant::ZERO, carrier, (200, KNOCK_AGAIN), rng());
            let knock_of = |number: u16| {
                let ([a, b], first) = (
                    number.to_le_bytes(),
                    0xAA - 2 * u8::from(carrier.is_gateway),
                );
                Header::parse(&[first, a, b, 0, 0, 0xFF, 0xFF, 0xFF, 0xFF])
                    .unwrap()
                    .0
            };
            for number in 0..300 {
                let around = &mut Surroundings {
                    now: Instant::from_millis(number.into()),
                    keys: &keys,
                    reports: &mut Reports::default(),
                };
                lines.input(around, knock_of(number), &[0; 4]).unwrap();
            }
            let names = Vec::from_iter(lines.all.iter().map(|entry| entry.name));
            let latest = (0..300).skip(300 - capacity).map(|it| knock_of(it).from);
            assert_eq!(names, Vec::from_iter(latest));
        }
    }
}
