//! A gateway hands a sleeper its mail when it hears from it. Spec: sleep, "Mail".

use super::Gateway;
use super::mailbox::Entry;
use super::roster::{Guest, Habit};
use crate::radio::HOUR;
use crate::radio::budget::Lane;
use crate::radio::packet::{Mark, Short, tag};
use crate::radio::queue::{Item, Stage};
use crate::radio::receive::Arrival;
use crate::radio::router::Router;
use crate::radio::trail::{Back, Routed};
use crate::time::{Instant, Span};
use crate::wire::{Handle, MAX_ATTEMPT, MAX_HOPS, Reference, set_path};

/// A guest that wakes so often without answering an envelope will not take it.
const HANDOVERS: u8 = 4;
const LONGEST_PAUSE: Span = HOUR.times(4);

impl Entry {
    fn new(routed: &Routed, envelope: &[u8], back: Back, until: Instant) -> Self {
        Self {
            dst: routed.dst,
            reference: routed.reference,
            back,
            len: envelope.len() as u16,
            is_own: routed.hop == MAX_HOPS,
            is_in_session: envelope.first() == Some(&tag::DATA),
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

impl<const N: usize, const BYTES: usize, const GUESTS: usize> Gateway<N, BYTES, GUESTS> {
    /// Takes an envelope from the node for a guest that may be asleep.
    pub(in crate::radio) fn keep_mail(
        &mut self,
        router: &mut Router<N, BYTES, GUESTS>,
        routed: &Routed,
        envelope: &[u8],
        back: Back,
        until: Instant,
    ) -> Option<()> {
        (envelope.len() <= router.hop.longest()).then_some(())?;
        let kept = self
            .mailbox
            .put(Entry::new(routed, envelope, back, until), envelope);
        self.hand_over(router, routed.dst);
        kept
    }

    /// The same for an envelope from the air, which is held at `at`.
    pub(in crate::radio) fn keep_relayed_mail(
        &mut self,
        router: &mut Router<N, BYTES, GUESTS>,
        routed: &Routed,
        at: usize,
        from: Short,
        until: Instant,
    ) -> Option<()> {
        let longest = router.hop.longest();
        let (_, envelope) = router
            .hop
            .queue
            .get(at)
            .filter(|(_, bytes)| bytes.len() <= longest)?;
        let relayed = Routed {
            hop: routed.hop.checked_sub(1)?,
            ..*routed
        };
        self.mailbox.put(
            Entry::new(&relayed, envelope, Back::Air(from), until),
            envelope,
        )
    }

    /// If it was under way, its guest still listens for the next.
    #[cfg(feature = "open")]
    pub(in crate::radio) fn forget_mail(
        &mut self,
        router: &mut Router<N, BYTES, GUESTS>,
        reference: Reference,
    ) -> Option<()> {
        let dst = self.mailbox.get(reference)?.0.dst;
        self.mailbox.remove(reference);
        self.hand_over(router, dst)
    }

    pub(in crate::radio) fn forget_mail_for(&mut self, guest: Handle) {
        while let Some(entry) = self.mailbox.next_for(guest) {
            self.mailbox.remove(entry.reference);
        }
    }

    /// A new routed item shows that its origin is awake. Spec SLP-8.
    pub(in crate::radio) fn hear_guests(
        &mut self,
        router: &mut Router<N, BYTES, GUESTS>,
        arrival: Arrival,
    ) {
        let awake_until = router.after(router.times().round_trip / 2);
        for handle in router
            .ways
            .roster
            .named(arrival.origin().unwrap_or(arrival.from))
        {
            if arrival.origin().is_some() {
                let habit = router.habit_of(handle).max(Habit::MaySleep);
                router.ways.roster.set_habit(handle, habit);
            }
            if let Some(guest) = router.ways.roster.get_mut(handle) {
                guest.awake_until = awake_until;
                if guest.habit != Habit::Listens {
                    guest.via = Some(arrival.from);
                }
            }
            router.ways.roster.welcome(handle, router.now());
            self.hand_over(router, handle);
        }
    }

    /// A guest has proven or refused an envelope, and listens for the next.
    pub(in crate::radio) fn mail_answered(
        &mut self,
        router: &mut Router<N, BYTES, GUESTS>,
        dst: Handle,
        reference: Reference,
    ) -> Option<()> {
        router.is_gateway().then_some(())?;
        self.mailbox.remove(reference)?;
        let (now, round_trip) = (router.now(), router.times().round_trip);
        let awake_until = router.after(round_trip / 2);
        let guest = router.ways.roster.get_mut(dst)?;
        if now.since(guest.missed_at).as_millis() < round_trip {
            guest.misses = 0;
        }
        guest.awake_until = awake_until;
        self.lingering = (dst, awake_until);
        self.hand_over(router, dst)
    }

    /// Spec SLP-11.
    fn may_try_unasked(router: &Router<N, BYTES, GUESTS>, guest: &Guest) -> bool {
        let pause = match guest.misses {
            0 => Span::ZERO,
            _ if router.is_thrifty() => LONGEST_PAUSE,
            misses => router.hop.air.growing_pause(misses).min(LONGEST_PAUSE),
        };
        guest.habit < Habit::Sleeps && router.now().since(guest.missed_at) >= pause
    }

    /// Sends a guest its next envelope, if it listens. Spec SLP-10.
    fn hand_over(&mut self, router: &mut Router<N, BYTES, GUESTS>, dst: Handle) -> Option<()> {
        let now = router.now();
        let next = self.mailbox.next_for(dst)?;
        let guest = *router.ways.roster.get(dst)?;
        let is_awake = now < guest.awake_until;
        let len = usize::from(next.len);
        let may_listen = is_awake || Self::may_try_unasked(router, &guest);
        let can_leave =
            router.hop.queue.admits(len) && router.hop.departure(usize::MAX, len) <= now;
        if !may_listen || !can_leave || self.mailbox.is_under_way(dst, now) {
            return None;
        }
        // After two misses the way may have changed.
        let via = guest.via.filter(|_| is_awake || guest.misses < 2);
        let item = self.launch_entry(router, &next, via.unwrap_or(Short::ALL), is_awake)?;
        item.is_brief = true;
        if !is_awake {
            let guest = router.ways.roster.get_mut(dst)?;
            guest.misses = guest.misses.saturating_add(1);
            guest.missed_at = now;
        }
        router.ways.roster.await_proof(dst, now);
        Some(())
    }

    fn launch_entry<'r>(
        &mut self,
        router: &'r mut Router<N, BYTES, GUESTS>,
        next: &Entry,
        to: Short,
        is_awake: bool,
    ) -> Option<&'r mut Item> {
        let more_parts = (usize::from(next.len) / router.hop.air.part_size()) as u64;
        let until =
            router.after(router.times().round_trip + 4 * more_parts * router.times().packet);
        let until = until.min(next.until);
        let (entry, envelope) = self.mailbox.get(next.reference)?;
        let at = router.hop.queue.push(Item::new([0; 2], entry.len, until))?;
        let (item, bytes) = router.hop.queue.get(at)?;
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
        router
            .trails
            .note(&mut router.hop, &routed, next.back, true);
        router.hop.launch(routed.id, to, router.now(), is_awake, 0)
    }

    /// Decides what the ACKs that are about to leave tell their guests. Only now has the node had time to hand
    /// over what it holds. Spec SLP-12.
    pub(in crate::radio) fn decide_marks(&self, router: &mut Router<N, BYTES, GUESTS>) {
        let now = router.now();
        let is_leaving =
            |item: &&mut Item| item.lane == Lane::Answers && item.stage == Stage::Queued;
        for item in router.hop.queue.items.iter_mut().filter(is_leaving) {
            let Some(Mark::Undecided(name)) = item.mark else {
                continue;
            };
            let guests = router.ways.roster.named(name);
            if guests.is_empty() {
                item.mark = Some(Mark::Stranger(name));
            } else if guests
                .iter()
                .any(|guest| self.mailbox.is_under_way(*guest, now))
            {
                item.mark = Some(Mark::Mail(name));
            } else if router.ways.roster.take_namesake(name) {
                item.mark = Some(Mark::Stranger(name));
            } else {
                let is_dismissed = |guest: &&mut Guest| {
                    let lingers = self.lingering.0 == guest.handle && now < self.lingering.1;
                    guest.habit == Habit::Sleeps && guests.contains(&guest.handle) && !lingers
                };
                for guest in router.ways.roster.guests.iter_mut().filter(is_dismissed) {
                    guest.awake_until = now;
                }
            }
        }
    }
}
