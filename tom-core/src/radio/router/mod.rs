//! Items over several hops. Spec: radio, "Finding the way".

mod answers;
mod relay;

pub(in crate::radio) use answers::answer_head;

use super::air::Air;
use super::budget::Lane;
use super::gateway::Habit;
use super::hop::Hop;
use super::medium::Times;
use super::packet::{Id, Short};
use super::queue::{Item, Stage};
use super::trail::{Back, Routed, Trails};
use super::ways::Ways;
use super::{HOUR, MeshSettings};
use crate::config::MAX_LIFE;
use crate::error::DropReason;
use crate::identity::PublicKey;
use crate::time::{Instant, Span, UnixTime};
use crate::wire::{Class, Handle, Head, Kind};

/// A node's address and wall time, and all that it needs to start an item, pass one on and lead answers back. The
/// roles of guest and gateway borrow it; it calls neither.
#[cfg_attr(feature = "sim-suites", derive(Clone))]
pub(in crate::radio) struct Router<const N: usize, const BYTES: usize, const GUESTS: usize> {
    pub(in crate::radio) own: PublicKey,
    pub(in crate::radio) handle: Handle,
    /// Wall time, and when it was that.
    pub(in crate::radio) wall: Option<(UnixTime, Instant)>,
    pub(in crate::radio) hop: Hop<N, BYTES>,
    pub(in crate::radio) trails: Trails<N>,
    pub(in crate::radio) ways: Ways<N, GUESTS>,
}

impl<const N: usize, const BYTES: usize, const GUESTS: usize> Router<N, BYTES, GUESTS> {
    #[inline(always)] // Otherwise the tables are built on the stack, and copied.
    pub(in crate::radio) fn new(own: &PublicKey, air: Air) -> Self {
        Self {
            own: *own,
            handle: own.handle(),
            wall: None,
            hop: Hop::new(air),
            trails: Trails::new(),
            ways: Ways::new(),
        }
    }

    pub(in crate::radio) const fn now(&self) -> Instant {
        self.hop.air.now
    }

    /// The moment this many milliseconds from now.
    pub(in crate::radio) fn after(&self, ms: u64) -> Instant {
        self.hop.air.after(ms)
    }

    pub(in crate::radio) const fn settings(&self) -> &MeshSettings {
        &self.hop.air.settings
    }

    pub(in crate::radio) const fn times(&self) -> &Times {
        &self.hop.air.times
    }

    pub(in crate::radio) fn tick(&mut self, now: Instant) {
        let now = self.now().max(now);
        self.hop.air.now = now;
        // Spec RAD-20.
        self.hop.tick(|lost| {
            if let Some(trail) = self.trails.of_copy(lost) {
                self.ways.forget(trail.dst);
            }
        });
        self.trails.expire(now);
    }

    /// Writes the next packet, and returns its length.
    pub(in crate::radio) fn write_packet(&mut self, buf: &mut [u8; 255]) -> Option<usize> {
        let now = self.now();
        self.hop.write_packet(self.short(), buf, |left| {
            if let Some(trail) = self.trails.iter_mut().find(|trail| trail.id == left) {
                (trail.carried, trail.at) = (true, now);
            }
        })
    }

    pub(in crate::radio) fn on_got(&mut self, id: Id, from: Short) {
        if self.hop.on_got(id, from) {
            self.trails.taken(id, from);
        }
    }

    pub(in crate::radio) fn time(&self, now: Instant) -> Option<UnixTime> {
        let (unix, at) = self.wall?;
        Some(unix.plus(now.since(at)))
    }

    pub(in crate::radio) fn unix(&self) -> Option<u32> {
        u32::try_from(self.time(self.now())?.as_secs()).ok()
    }

    pub(in crate::radio) fn short(&self) -> Short {
        Short::of(self.handle)
    }

    pub(in crate::radio) fn is_gateway(&self) -> bool {
        GUESTS > 0 && self.settings().gateway
    }

    /// Whether this is a gateway that has spent a quarter of its airtime, and keeps the rest for proofs. Spec SLP-17.
    pub(in crate::radio) fn is_thrifty(&self) -> bool {
        let quarter = HOUR.as_secs() * u64::from(self.settings().duty) / 4;
        self.is_gateway() && self.hop.air.budget.used(self.now()).as_millis() > quarter
    }

    pub(in crate::radio) fn habit_of(&self, dst: Handle) -> Habit {
        let guest = self.ways.roster.get(dst).filter(|_| self.is_gateway());
        guest.map_or(Habit::Listens, |guest| guest.habit)
    }

    /// When an item is dropped at the latest. Spec RAD-35.
    pub(in crate::radio) fn until(
        &self,
        routed: &Routed,
        most: Span,
    ) -> Result<Instant, DropReason> {
        let Some((expiry, unix)) = routed.expiry.zip(self.unix()) else {
            return Ok(self.now().plus(most));
        };
        let left = Span::from_secs(expiry.saturating_sub(unix).into());
        if left == Span::ZERO {
            Err(DropReason::Expired)
        } else if left.as_secs() > MAX_LIFE.as_secs() + HOUR.as_secs() {
            Err(DropReason::ExpiryTooFar)
        } else {
            Ok(self.now().plus(left.min(most)))
        }
    }

    /// When a short DATA leaves if it waits for others to share its packet. That saves a quarter of its airtime, and is
    /// worth the delay once half the share of messages is spent. Spec RAD-11.
    pub(in crate::radio) fn company(&self, head: &Head, len: usize) -> Option<Instant> {
        let half =
            Span::from_millis(const { HOUR.as_secs() * 2 / 5 } * u64::from(self.settings().duty));
        let waits = head.kind == Kind::Data
            && matches!(head.flags.class(), Class::Normal | Class::Bulk)
            && 2 * len <= self.settings().room()
            && self.hop.air.budget.when(half, Lane::Messages) > self.now();
        let to = self.ways.next_hop(head.dst).filter(|_| waits)?;
        let mut queued = self.hop.queue.items.iter();
        let first = queued
            .find(|item| item.stage == Stage::Queued && item.peer == to && item.due > self.now());
        Some(first.map_or(self.after(self.times().round_trip), |item| item.due))
    }

    /// Queues a routed item that starts at this node.
    pub(in crate::radio) fn originate(
        &mut self,
        pieces: &[&[u8]],
        back: Back,
        until: Instant,
        due: Instant,
    ) -> Option<&mut Item> {
        let len = pieces.iter().map(|piece| piece.len()).sum();
        (len <= self.hop.longest() && self.hop.queue.admits(len)).then_some(())?;
        let at = self.hop.hold(pieces)?;
        let (item, bytes) = self.hop.queue.get(at)?;
        item.until = until;
        let Ok(routed) = Routed::parse(bytes) else {
            self.hop.queue.remove(at);
            return None;
        };
        self.trails.note(&mut self.hop, &routed, back, true);
        let via = self.ways.next_hop(routed.dst);
        self.hop
            .launch(routed.id, via.unwrap_or(Short::ALL), due, true, 0)
    }

    /// Queues a notice of this node, which is dropped after `life`.
    pub(in crate::radio) fn announce(
        &mut self,
        pieces: &[&[u8]],
        due: Instant,
        life: Span,
    ) -> Option<&mut Item> {
        self.originate(
            pieces,
            Back::Node(self.settings().link),
            self.now().plus(life),
            due,
        )
    }
}
