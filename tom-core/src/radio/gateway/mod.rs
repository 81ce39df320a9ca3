//! What a gateway does for its guests: it admits them, tells them the time, and keeps their mail.

mod handover;
mod mailbox;
mod roster;
mod rows;

pub(super) use mailbox::Mailbox;
pub(super) use roster::{Habit, Roster};

use super::packet::{Short, join, tag};
use super::queue::NEVER;
use super::receive::Step;
use super::rejoin::{GuestKey, Rejoin};
use super::{HOUR, Mesh};
use crate::config::MAX_LIFE;
use crate::crypto::Suite;
use crate::error::DropReason;
use crate::identity::{Keys, PublicKey};
use crate::time::Instant;
use crate::wire::{Handle, Reference};

/// How many seconds a guest's clock may be ahead in a REJOIN.
const AHEAD: u32 = 300;
/// A clock that is off by so many seconds is not worth scarce airtime.
const NEAR_ENOUGH: u32 = 30;
/// A stored guest: its key, its next hop and its habit.
const STORED: usize = 35;

impl<const N: usize, const BYTES: usize, const GUESTS: usize, C: Suite> Mesh<N, BYTES, GUESTS, C> {
    /// The keys of a gateway's guests.
    pub fn guests(&self) -> impl Iterator<Item = &PublicKey> {
        self.roster.guests.iter().map(|guest| &guest.key)
    }

    /// A number that changes whenever [`stored_guests`](Self::stored_guests) are worth storing again.
    #[must_use]
    pub const fn guests_version(&self) -> u32 {
        self.roster.version
    }

    /// The bytes to keep for [`restore_guests`](Self::restore_guests). They hold addresses, but no secret.
    pub fn stored_guests(&self) -> impl Iterator<Item = u8> {
        self.roster.guests.iter().flat_map(|guest| {
            let via = guest.via.unwrap_or(Short::ALL);
            let mut stored = [0; STORED];
            join(
                &mut stored,
                &[guest.key.as_bytes(), &via.0, &[guest.habit as u8]],
            );
            stored
        })
    }

    /// Gives a new gateway its guests back, since sleepers miss its beacon. Damaged entries are skipped. Spec SLP-13.
    pub fn restore_guests(&mut self, stored: &[u8]) {
        for &[key @ .., via0, via1, habit] in stored.as_chunks::<STORED>().0 {
            if let Ok(key) = PublicKey::from_bytes(key)
                && let Some(habit) =
                    [Habit::Listens, Habit::MaySleep, Habit::Sleeps].get(usize::from(habit))
                && let Some(guest) = self.roster.enrol(key, self.settings.link)
            {
                guest.habit = *habit;
                guest.via = Some(Short([via0, via1])).filter(|via| *via != Short::ALL);
            }
        }
    }

    pub(super) fn gateway_at(&self) -> Instant {
        self.roster.due.min(self.mailbox.due)
    }

    pub(super) fn tick_gateway(&mut self) {
        self.roster.give_up_silent(self.now);
        self.mailbox.purge(self.now);
    }

    /// Takes a guest whose JOIN or REJOIN is authentic, if that is also fresh. Spec RAD-42, SLP-5.
    pub(super) fn admit(&mut self, key: PublicKey, unix: u32, habit: Habit) -> Step {
        let now = self.unix().ok_or(DropReason::Replay)?;
        let is_rejoin = habit != Habit::Listens;
        let latest = now.saturating_add(AHEAD);
        let earliest = now.saturating_sub(2 * HOUR.as_secs() as u32);
        let handle = key.handle();
        // A time beyond the latest was taken while this gateway's clock was wrong.
        let previous = self
            .roster
            .get(handle)
            .map(|guest| guest.unix)
            .filter(|it| *it <= latest);
        let is_fresh = if is_rejoin {
            (earliest..=latest).contains(&unix) && previous <= Some(unix)
        } else {
            (earliest..=now).contains(&unix) && previous < Some(unix)
        };
        if !is_fresh {
            return Err(DropReason::Replay);
        }
        let guest = self.roster.enrol(key, self.settings.link);
        guest.ok_or(DropReason::ContactsFull)?.unix = unix;
        // A device that loses its RAM joins at every wake-up. Or it has new firmware, and listens.
        let habit = habit.max(self.habit_of(handle).min(Habit::MaySleep));
        self.roster.set_habit(handle, habit);
        self.roster.welcome(handle, self.now);
        Ok(())
    }

    /// Answers even a REJOIN that is not fresh, since its sender may lack the time. Spec SLP-5.
    pub(super) fn on_rejoin(
        &mut self,
        keys: &impl Keys,
        rejoin: &Rejoin,
        reference: Reference,
    ) -> Step {
        let guest = PublicKey::from_bytes(rejoin.key).map_err(|_| DropReason::WeakKey)?;
        let key = GuestKey::agree(keys, &guest, [&guest, &self.own])?;
        key.check(rejoin)?;
        let habit = if rejoin.sleeps() {
            Habit::Sleeps
        } else {
            Habit::MaySleep
        };
        let is_admitted = self.admit(guest, rejoin.unix, habit).is_ok();
        let has_time = self
            .unix()
            .is_some_and(|unix| unix.abs_diff(rejoin.unix) <= NEAR_ENOUGH);
        if is_admitted && has_time && self.is_thrifty() {
            return Ok(());
        }
        if let Some((unix, trail)) = self.unix().zip(self.trail(reference)) {
            let time = key.time(rejoin.mac, unix, self.habit_of(guest.handle()) == habit);
            self.pass_back(trail, tag::TIME, &time, None);
        }
        Ok(())
    }

    pub(super) fn guest_awaited(&mut self, handle: Handle) {
        let until = self.now.plus(MAX_LIFE);
        if let Some(guest) = self.roster.get_mut(handle) {
            guest.until = guest.until.min(until);
            self.roster.due = self.roster.due.min(until);
        }
    }

    pub(super) fn guest_proved(&mut self, handle: Handle) {
        if let Some(guest) = self.roster.get_mut(handle) {
            guest.until = NEVER;
        }
    }
}
