//! What goes on the air and when. Spec: radio, "Airtime" and "One hop".

use super::{FLOOD_REPEATS, Hop};
use crate::radio::air::Sequel;
use crate::radio::budget::Lane;
use crate::radio::medium::Times;
use crate::radio::packet::{FRAG_HEAD, HEAD, Id, Mark, Short, Writer, part_of, tag};
use crate::radio::queue::{Item, NEVER, Stage};
use crate::time::{Instant, Span};
use crate::wire::Head;

/// The longest MISSING, with its length.
const MISSING: usize = 20;

impl Item {
    /// Whether it has something to send in this lane.
    fn wants(&self, lane: Lane) -> bool {
        self.lane == lane
            && self.due < NEVER
            && matches!(self.stage, Stage::Queued | Stage::Gathering)
    }

    /// The milliseconds from the end of its last packet until it is repeated or dropped. `None`: it awaits nothing.
    fn wait_for_answer(&self, times: &Times, jitter: u64) -> Option<u64> {
        let for_parts = times.reply + 3 * times.packet;
        // Time for the slowest repeat of a flood, or for a request for parts after a silence.
        let echo = for_parts + 24 * times.slot;
        let (fixed, jitters) = match self.stage {
            Stage::Gathering if self.flood && (1..=FLOOD_REPEATS).contains(&self.tries) => {
                (echo, 1)
            }
            Stage::Gathering | Stage::Idle | Stage::Queued => return None,
            Stage::Sent if self.peer == Short::ALL && self.count > 1 => {
                (times.round_trip.max(echo), 1)
            }
            Stage::Sent if !self.insists => return None,
            Stage::Sent if self.peer == Short::ALL => (echo, 1),
            Stage::Sent if self.count > 1 => (for_parts, 2),
            Stage::Sent => (times.reply + times.packet, 1_u8 << self.tries.min(2)),
        };
        Some(fixed + u64::from(jitters) * jitter)
    }
}

impl<const N: usize, const BYTES: usize> Hop<N, BYTES> {
    /// Writes the next packet of the node `own`, and returns its length. `on_left` gets each routed item whose last
    /// part is in it.
    pub(in crate::radio) fn write_packet(
        &mut self,
        own: Short,
        buf: &mut [u8; 255],
        on_left: impl FnMut(Id),
    ) -> Option<usize> {
        let now = self.air.now;
        let answers = self.lane_at(Lane::Answers) <= now;
        let messages = self.lane_at(Lane::Messages) <= now;
        let lead = |lane| {
            self.queue
                .items
                .iter()
                .find(|item| item.wants(lane) && item.due <= now)
        };
        // A message that is due may leave with a GOT, so that forwarding takes one packet.
        let affordable = self
            .air
            .budget
            .when(self.next_airtime(Lane::Messages), Lane::Messages)
            <= now;
        let lead = lead(Lane::Answers)
            .filter(|_| answers)
            .or(lead(Lane::Messages).filter(|_| messages || (answers && affordable)));
        let (lane, to) = match lead {
            Some(item) => (item.lane, item.peer),
            None if answers => (Lane::Answers, Short::ALL),
            None => return None,
        };
        let mut len = self.air.settings.room();
        while self
            .air
            .budget
            .when(self.air.settings.medium.airtime(len), lane)
            > now
        {
            len = len.checked_sub(1)?;
        }
        let mut writer = Writer::new(buf.get_mut(..len)?, own, to)?;
        let gots = self.gots.len().min(len.saturating_sub(HEAD + 2) / 2);
        if gots > 0 && writer.record(&[&[tag::GOT], self.gots.get(..gots)?.as_flattened()]) {
            self.gots.drain(..gots);
        }
        let sequel = self.fill(&mut writer, lane, to);
        let len = writer.finish()?;
        self.sent(len, sequel, on_left);
        Some(len)
    }

    /// Adds what is due for one neighbour, in order, as far as it fits. Those that are done become due now.
    fn fill(&mut self, writer: &mut Writer<'_>, lane: Lane, to: Short) -> Sequel {
        let (now, mut sequel) = (self.air.now, Sequel::default());
        for at in 0..self.queue.items.len() {
            let Some((item, bytes)) = self
                .queue
                .get(at)
                .filter(|(item, _)| item.wants(lane) && item.due <= now && item.peer == to)
            else {
                continue;
            };
            let index = item.parts().trailing_zeros() as u8;
            let added = if item.stage == Stage::Gathering {
                let bits = item.parts().to_le_bytes();
                writer.record(&[
                    &[tag::MISSING],
                    &item.id,
                    bits.get(..item.count.div_ceil(8).into()).unwrap_or(&bits),
                ])
            } else if item.count == 1 {
                writer.item(
                    bytes,
                    Head::parse(bytes).is_ok_and(|(head, _)| Short::of(head.dst) == to),
                )
            } else {
                let part = bytes
                    .get(part_of(item.len, index, item.count))
                    .unwrap_or_default();
                writer.record(&[
                    &[tag::FRAG],
                    &item.id,
                    &item.len.to_le_bytes(),
                    &[index, item.count],
                    part,
                ])
            };
            if !added {
                break;
            }
            if let Some(mark) = item.mark.and_then(Mark::to_bytes) {
                let _if_it_fits = writer.record(&[&mark]);
            }
            (sequel.items, sequel.messages) = (true, lane == Lane::Messages);
            if item.stage == Stage::Gathering {
                item.due = NEVER;
                item.tries = item.tries.saturating_add(1);
                continue;
            }
            item.set_parts(item.parts() & (item.parts() - 1));
            item.patience = 0;
            sequel.burst = item.parts() != 0;
            if sequel.burst {
                break;
            }
            (item.stage, item.due) = (Stage::Sent, NEVER);
        }
        sequel
    }

    /// Books a packet, and sets the timers of its items from its end. Spec RAD-19.
    fn sent(&mut self, len: usize, sequel: Sequel, mut on_left: impl FnMut(Id)) {
        let (end, jitter) = self.air.on_sent(len, sequel);
        let (now, times) = (self.air.now, self.air.times);
        for item in self.queue.items.iter_mut().filter(|item| item.due == NEVER) {
            if let Some(wait) = item.wait_for_answer(&times, jitter) {
                item.due = end.plus(Span::from_millis(wait));
            } else if item.stage == Stage::Sent {
                item.due = now;
            }
            if item.stage == Stage::Sent && item.lane == Lane::Answers {
                item.until = item.due.plus(Span::from_millis(times.round_trip));
            }
            if item.stage == Stage::Sent && item.lane == Lane::Messages {
                on_left(item.id);
            }
        }
    }

    /// When the next packet may leave.
    pub(in crate::radio) fn air_at(&self) -> Instant {
        self.lane_at(Lane::Answers)
            .min(self.lane_at(Lane::Messages))
    }

    fn lane_at(&self, lane: Lane) -> Instant {
        let owes = lane == Lane::Answers && !self.gots.is_empty();
        let items = self
            .queue
            .items
            .iter()
            .filter(|item| item.wants(lane))
            .map(|item| item.due);
        let Some(due) = items.chain(owes.then_some(Instant::ZERO)).min() else {
            return NEVER;
        };
        // A sleeper does not listen for as long as a wide window may take. Spec SLP-10.
        let has_mail = self
            .queue
            .find(|item| item.is_brief && item.wants(lane))
            .is_some();
        let turn = self
            .air
            .turn_of(if has_mail { Lane::Answers } else { lane });
        due.max(turn)
            .max(self.air.budget.when(self.next_airtime(lane), lane))
    }

    /// The airtime of a packet with all that waits in a lane. The mesh waits for that much, since one full packet
    /// is cheaper than several short ones.
    fn next_airtime(&self, lane: Lane) -> Span {
        let size = |item: &Item| {
            if item.stage == Stage::Gathering {
                MISSING
            } else {
                FRAG_HEAD + usize::from(item.len)
            }
        };
        let items: usize = self
            .queue
            .items
            .iter()
            .filter(|item| item.wants(lane))
            .map(size)
            .sum();
        self.air
            .settings
            .medium
            .airtime((HEAD + 2 + 2 * self.gots.len() + items).min(self.air.settings.room()))
    }

    /// When the budget will have allowed the first `ahead` items to leave, and then `len` more bytes.
    pub(in crate::radio) fn departure(&self, ahead: usize, len: usize) -> Instant {
        let waiting = self
            .queue
            .items
            .iter()
            .take(ahead)
            .filter(|item| item.wants(Lane::Messages));
        let left = |item: &Item| {
            usize::from(item.len) * item.parts().count_ones() as usize / usize::from(item.count)
        };
        let bytes = len + waiting.map(left).sum::<usize>();
        let (medium, part) = (self.air.settings.medium, self.air.part_size());
        let full = medium.airtime(self.air.settings.room()).as_millis() * (bytes / part) as u64;
        let air =
            Span::from_millis(full + medium.airtime(HEAD + FRAG_HEAD + bytes % part).as_millis());
        self.air.budget.when(air, Lane::Messages).max(self.air.now)
    }
}
