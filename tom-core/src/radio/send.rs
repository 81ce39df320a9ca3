//! What goes on the air and when, and what is repeated. Spec: radio, "Airtime" and "One hop".

use super::Mesh;
use super::budget::Lane;
use super::packet::{FRAG_HEAD, HEAD, Mark, Short, Writer, part_of, tag};
use super::queue::{Item, NEVER, Stage};
use crate::crypto::Suite;
use crate::time::{Instant, Span};
use crate::wire::{Head, Reference};

/// The bounds of the window, in slots. Spec RAD-14.
pub(super) const LEAST_WINDOW: u8 = 4;
const MOST_WINDOW: u8 = 64;
/// How often an item is repeated to its next hop, and how often a flood is or its parts are asked for.
const REPEATS: u8 = 4;
const FLOOD_REPEATS: u8 = 2;
/// The longest MISSING, with its length.
const MISSING: usize = 20;

impl Item {
    /// Whether it has something to send in this lane.
    fn wants(&self, lane: Lane) -> bool {
        self.lane == lane
            && self.due < NEVER
            && matches!(self.stage, Stage::Queued | Stage::Gathering)
    }
}

/// What a packet makes the sender wait for.
#[derive(Clone, Copy, Default)]
struct Sequel {
    /// Further parts follow at once.
    burst: bool,
    /// It holds a message.
    messages: bool,
    /// It holds more than GOTs.
    items: bool,
}

impl<const N: usize, const BYTES: usize, const GUESTS: usize, C: Suite> Mesh<N, BYTES, GUESTS, C> {
    /// Whether the mesh wants to transmit a packet now. If so, listen to the channel first. Then call
    /// [`poll_packet`](Self::poll_packet) if the channel is clear, and [`busy`](Self::busy) if not. Spec RAD-12.
    #[must_use]
    pub fn wants_air(&self, now: Instant) -> bool {
        self.air_at() <= now.max(self.now)
    }

    /// Tells the mesh that the channel was busy when it wanted to transmit.
    pub fn busy(&mut self, now: Instant) {
        self.tick(now);
        self.stats.busy = self.stats.busy.wrapping_add(1);
        self.widen();
        let delay = self.times.slot + self.jitter(self.window.into());
        let until = self.after(delay);
        self.quiet = [until; 2];
    }

    /// The packet to transmit now. Its airtime is already counted, so send it at once or not at all.
    #[cfg_attr(not(feature = "heap"), inline(never))]
    pub fn poll_packet<'b>(&mut self, now: Instant, buf: &'b mut [u8; 255]) -> Option<&'b [u8]> {
        self.tick(now);
        if self.is_gateway() {
            self.decide_marks();
        }
        let now = self.now;
        let [answers, messages] =
            [Lane::Answers, Lane::Messages].map(|lane| self.lane_at(lane) <= now);
        let lead = |lane| {
            self.queue
                .items
                .iter()
                .find(|item| item.wants(lane) && item.due <= now)
        };
        // A message that is due may leave with a GOT, so that forwarding takes one packet.
        let affordable = self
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
        let mut len = self.settings.room();
        while self.budget.when(self.settings.medium.airtime(len), lane) > now {
            len = len.checked_sub(1)?;
        }
        let mut writer = Writer::new(buf.get_mut(..len)?, self.short(), to)?;
        let gots = self.gots.len().min(len.saturating_sub(HEAD + 2) / 2);
        if gots > 0 && writer.record(&[&[tag::GOT], self.gots.get(..gots)?.as_flattened()]) {
            self.gots.drain(..gots);
        }
        let sequel = self.fill(&mut writer, lane, to);
        let len = writer.finish()?;
        self.sent(len, sequel);
        buf.get(..len)
    }

    /// Adds what is due for one neighbour, in order, as far as it fits. Those that are done become due now.
    fn fill(&mut self, writer: &mut Writer<'_>, lane: Lane, to: Short) -> Sequel {
        let (now, mut sequel) = (self.now, Sequel::default());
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

    /// Books a packet, and sets the timers of its items from its end. Spec RAD-13, RAD-19.
    fn sent(&mut self, len: usize, sequel: Sequel) {
        let air = self.settings.medium.airtime(len);
        let start = self.now.plus(self.settings.medium.delay());
        self.budget.spend(
            start,
            air,
            if sequel.messages {
                Lane::Messages
            } else {
                Lane::Answers
            },
        );
        self.stats.sent = self.stats.sent.wrapping_add(1);
        let (now, end, times) = (self.now, start.plus(air), self.times);
        self.sending = end;
        self.stay.spent.book(end, air);
        let after = |ms| end.plus(Span::from_millis(ms));
        let jitter = self.jitter(self.window.into());
        self.quiet = match sequel {
            Sequel { burst: true, .. } => [after(times.slot / 4); 2],
            Sequel { items: true, .. } => [after(times.reply), after(times.reply + jitter)],
            Sequel { .. } => [after(times.slot / 4), after(jitter)],
        };
        // Time for the slowest repeat of a flood, or for a request for parts after a silence.
        let echo = times.reply + 3 * times.packet + 24 * times.slot;
        for item in self.queue.items.iter_mut().filter(|item| item.due == NEVER) {
            item.due = match item.stage {
                Stage::Gathering if item.flood && (1..=FLOOD_REPEATS).contains(&item.tries) => {
                    after(echo + jitter)
                }
                Stage::Gathering | Stage::Idle | Stage::Queued => NEVER,
                Stage::Sent if item.peer == Short::ALL && item.count > 1 => {
                    after(times.round_trip.max(echo) + jitter)
                }
                Stage::Sent if !item.insists => now,
                Stage::Sent if item.peer == Short::ALL => after(echo + jitter),
                Stage::Sent if item.count > 1 => after(times.reply + 3 * times.packet + 2 * jitter),
                Stage::Sent => after(times.reply + times.packet + (jitter << item.tries.min(2))),
            };
            if item.stage == Stage::Sent && item.lane == Lane::Answers {
                item.until = item.due.plus(Span::from_millis(times.round_trip));
            }
            let trail = self.trails.iter_mut().find(|trail| trail.id == item.id);
            if let Some(trail) =
                trail.filter(|_| item.stage == Stage::Sent && item.lane == Lane::Messages)
            {
                (trail.carried, trail.at) = (true, now);
            }
        }
        self.tick(now);
    }

    /// No neighbour is known to have an item that has left. Spec RAD-19, RAD-20.
    pub(super) fn unanswered(&mut self, at: usize) {
        let now = self.now;
        let Some((item, _)) = self.queue.get(at) else {
            return;
        };
        let flood = item.peer == Short::ALL;
        if !item.insists || ((flood || item.is_brief) && item.tries >= FLOOD_REPEATS) {
            return self.queue.finish(at);
        }
        item.tries += 1;
        if flood || item.tries <= REPEATS {
            // The last part makes a listener say what it lacks.
            item.queue(1 << (item.count - 1), now);
            return self.widen();
        }
        (item.peer, item.insists) = (Short::ALL, false);
        item.queue(u128::MAX, now);
        let id = item.id;
        if let Some(dst) = self.trail_of(id).map(|trail| trail.dst) {
            self.forget(dst);
        }
    }

    fn widen(&mut self) {
        self.window = (self.window * 2).min(MOST_WINDOW);
    }

    /// When the next packet may leave.
    pub(super) fn air_at(&self) -> Instant {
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
        let [answers, messages] = self.quiet;
        // A sleeper does not listen for as long as a wide window may take. Spec SLP-10.
        let has_mail = self.is_gateway()
            && self
                .queue
                .find(|item| item.is_brief && item.wants(lane))
                .is_some();
        let quiet = if lane == Lane::Answers || has_mail {
            answers
        } else {
            messages
        };
        due.max(quiet)
            .max(self.sending)
            .max(self.budget.when(self.next_airtime(lane), lane))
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
        self.settings
            .medium
            .airtime((HEAD + 2 + 2 * self.gots.len() + items).min(self.settings.room()))
    }

    /// When the budget will have allowed the first `ahead` items to leave, and then `len` more bytes.
    pub(super) fn departure(&self, ahead: usize, len: usize) -> Instant {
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
        let (medium, part) = (self.settings.medium, self.part_size());
        let full = medium.airtime(self.settings.room()).as_millis() * (bytes / part) as u64;
        let air =
            Span::from_millis(full + medium.airtime(HEAD + FRAG_HEAD + bytes % part).as_millis());
        self.budget.when(air, Lane::Messages).max(self.now)
    }

    /// How long the duty cycle would hold back a new envelope of `len` bytes. An envelope is 46 bytes longer than its
    /// payload in a session, and 126 bytes longer without one. Losses and a busy channel can add to the delay, as can
    /// waiting up to a round trip to share a packet with other envelopes. Spec RAD-11.
    #[must_use]
    pub fn wait(&self, now: Instant, len: usize) -> Span {
        self.departure(usize::MAX, len).since(now)
    }

    /// How long the duty cycle will hold back an envelope that is queued in the mesh. Returns `None` if the envelope
    /// has been sent, or the mesh never had it.
    #[must_use]
    pub fn wait_of(&self, now: Instant, reference: Reference) -> Option<Span> {
        let id = self.trails.get(self.trail(reference)?)?.id;
        let at = self
            .queue
            .find(|item| item.id == id && item.stage == Stage::Queued)?;
        let due = self.queue.items.get(at)?.due;
        Some(self.departure(at + 1, 0).max(due).since(now))
    }
}
