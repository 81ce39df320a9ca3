//! A gateway hands a sleeper its mail when it hears from it. Spec: sleep, "Mail".

use super::mailbox::Entry;
use super::roster::{Guest, Habit};
use crate::crypto::Suite;
use crate::radio::budget::Lane;
use crate::radio::packet::{Mark, Short};
use crate::radio::queue::{Item, Stage};
use crate::radio::receive::Arrival;
use crate::radio::trail::{Back, Routed};
use crate::radio::{HOUR, Mesh};
use crate::time::{Instant, Span};
use crate::wire::{Handle, MAX_ATTEMPT, MAX_HOPS, Reference, set_path};

/// A guest that wakes so often without answering an envelope will not take it.
const HANDOVERS: u8 = 4;
const LONGEST_PAUSE: Span = HOUR.times(4);

impl Entry {
    fn new(routed: &Routed, len: usize, back: Back, until: Instant) -> Self {
        Self {
            dst: routed.dst,
            reference: routed.reference,
            back,
            len: len as u16,
            is_own: routed.hop == MAX_HOPS,
            attempt: routed.attempt,
            hop: routed.hop,
            handovers_left: if routed.commit.is_some() {
                HANDOVERS
            } else {
                1
            },
            sent_until: Instant::ZERO,
            until,
        }
    }
}

impl<const N: usize, const BYTES: usize, const GUESTS: usize, C: Suite> Mesh<N, BYTES, GUESTS, C> {
    pub(in crate::radio) fn habit_of(&self, dst: Handle) -> Habit {
        let guest = self.roster.get(dst).filter(|_| self.is_gateway());
        guest.map_or(Habit::Listens, |guest| guest.habit)
    }

    /// Takes an envelope from the node for a guest that may be asleep.
    pub(in crate::radio) fn keep_mail(
        &mut self,
        routed: &Routed,
        envelope: &[u8],
        back: Back,
        until: Instant,
    ) -> Option<()> {
        (envelope.len() <= self.longest()).then_some(())?;
        let kept = self
            .mailbox
            .put(Entry::new(routed, envelope.len(), back, until), envelope);
        self.hand_over(routed.dst);
        kept
    }

    /// The same for an envelope from the air, which is held at `at`.
    pub(in crate::radio) fn keep_relayed_mail(
        &mut self,
        routed: &Routed,
        at: usize,
        from: Short,
        until: Instant,
    ) -> Option<()> {
        let longest = self.longest();
        let (_, envelope) = self
            .queue
            .get(at)
            .filter(|(_, bytes)| bytes.len() <= longest)?;
        let relayed = Routed {
            hop: routed.hop.checked_sub(1)?,
            ..*routed
        };
        self.mailbox.put(
            Entry::new(&relayed, envelope.len(), Back::Air(from), until),
            envelope,
        )
    }

    /// A new routed item shows that its origin is awake. Spec SLP-8.
    pub(in crate::radio) fn hear_guests(&mut self, arrival: Arrival) {
        let awake_until = self.after(self.times.round_trip / 2);
        for handle in self.roster.named(arrival.origin().unwrap_or(arrival.from)) {
            if arrival.origin().is_some() {
                self.roster
                    .set_habit(handle, self.habit_of(handle).max(Habit::MaySleep));
            }
            if let Some(guest) = self.roster.get_mut(handle) {
                guest.awake_until = awake_until;
                if guest.habit != Habit::Listens {
                    guest.via = Some(arrival.from);
                }
            }
            self.roster.welcome(handle, self.now);
            self.hand_over(handle);
        }
    }

    /// A guest has proven or refused an envelope, and listens for the next.
    pub(in crate::radio) fn mail_answered(
        &mut self,
        dst: Handle,
        reference: Reference,
    ) -> Option<()> {
        self.is_gateway().then_some(())?;
        self.mailbox.remove(reference)?;
        let awake_until = self.after(self.times.round_trip / 2);
        let guest = self.roster.get_mut(dst)?;
        if self.now.since(guest.missed_at).as_millis() < self.times.round_trip {
            guest.misses = 0;
        }
        guest.awake_until = awake_until;
        self.hand_over(dst)
    }

    /// Spec SLP-11.
    fn may_try_unasked(&self, guest: &Guest) -> bool {
        let pause = match guest.misses {
            0 => Span::ZERO,
            _ if self.is_thrifty() => LONGEST_PAUSE,
            misses => self.growing_pause(misses).min(LONGEST_PAUSE),
        };
        guest.habit < Habit::Sleeps && self.now.since(guest.missed_at) >= pause
    }

    /// Sends a guest its next envelope, if it listens. Spec SLP-10.
    fn hand_over(&mut self, dst: Handle) -> Option<()> {
        let now = self.now;
        let next = self.mailbox.next_for(dst)?;
        let guest = *self.roster.get(dst)?;
        let is_awake = now < guest.awake_until;
        let len = usize::from(next.len);
        let may_listen = is_awake || self.may_try_unasked(&guest);
        let can_leave = self.queue.admits(len) && self.departure(usize::MAX, len) <= now;
        if !may_listen || !can_leave || self.mailbox.is_under_way(dst, now) {
            return None;
        }
        // After two misses the way may have changed.
        let via = guest.via.filter(|_| is_awake || guest.misses < 2);
        let item = self.launch_entry(&next, via.unwrap_or(Short::ALL), is_awake)?;
        item.is_brief = true;
        if !is_awake {
            let guest = self.roster.get_mut(dst)?;
            guest.misses = guest.misses.saturating_add(1);
            guest.missed_at = now;
        }
        self.guest_awaited(dst);
        Some(())
    }

    fn launch_entry(&mut self, next: &Entry, to: Short, is_awake: bool) -> Option<&mut Item> {
        let more_parts = (usize::from(next.len) / self.part_size()) as u64;
        let until = self.after(self.times.round_trip + 4 * more_parts * self.times.packet);
        let until = until.min(next.until);
        let (entry, envelope) = self.mailbox.get(next.reference)?;
        let at = self.queue.push(Item::new([0; 2], entry.len, until))?;
        let (item, bytes) = self.queue.get(at)?;
        bytes.copy_from_slice(envelope);
        set_path(bytes, entry.attempt, entry.hop);
        let routed = Routed::parse(bytes).ok()?;
        item.id = routed.id;
        // A relay takes each attempt only once in an hour.
        entry.attempt = (entry.attempt + 1) % (MAX_ATTEMPT + 1);
        entry.sent_until = until;
        entry.handovers_left = entry.handovers_left.saturating_sub(is_awake.into());
        if entry.handovers_left == 0 {
            entry.until = until;
            self.mailbox.due = self.mailbox.due.min(until);
        }
        self.note(&routed, next.back, true);
        self.launch(routed.id, to, self.now, is_awake, 0)
    }

    /// Decides what the ACKs that are about to leave tell their guests. Only now has the node had time to hand
    /// over what it holds. Spec SLP-12.
    pub(in crate::radio) fn decide_marks(&mut self) {
        let is_leaving =
            |item: &&mut Item| item.lane == Lane::Answers && item.stage == Stage::Queued;
        for item in self.queue.items.iter_mut().filter(is_leaving) {
            let Some(Mark::Undecided(name)) = item.mark else {
                continue;
            };
            let guests = self.roster.named(name);
            if guests.is_empty() {
                item.mark = Some(Mark::Stranger(name));
            } else if guests
                .iter()
                .any(|guest| self.mailbox.is_under_way(*guest, self.now))
            {
                item.mark = Some(Mark::Mail(name));
            } else {
                let is_dismissed = |guest: &&mut Guest| {
                    guest.habit == Habit::Sleeps && guests.contains(&guest.handle)
                };
                for guest in self.roster.guests.iter_mut().filter(is_dismissed) {
                    guest.awake_until = self.now;
                }
            }
        }
    }
}
