//! What a gateway does for its guests: it admits them, tells them the time, and keeps their mail.

mod admission;
mod handover;
mod mailbox;
mod roster;
mod rows;

pub(super) use admission::{on_join, on_leave, on_rejoin};
pub(super) use roster::{Habit, Roster};

use super::packet::tag;
use super::queue::NEVER;
use super::router::Router;
use crate::time::{Instant, Span};
use crate::wire::{Handle, MAX_HOPS};
use mailbox::Mailbox;

const BEACON_LEN: usize = 43;

/// A gateway's beacon and its guests' mail. The parameters are those of the router that it borrows.
#[derive(Clone, Debug)]
pub(super) struct Gateway<const N: usize, const BYTES: usize, const GUESTS: usize> {
    mailbox: Mailbox<GUESTS>,
    /// Names this run of this gateway, so that guests notice a restart.
    run: [u8; 4],
    beacon_at: Instant,
    /// No beacon leaves before this.
    rested_at: Instant,
    /// The guest that has last answered its mail, and until when it waits for more.
    lingering: (Handle, Instant),
}

impl<const N: usize, const BYTES: usize, const GUESTS: usize> Gateway<N, BYTES, GUESTS> {
    pub(super) const fn new(run: [u8; 4], beacon_at: Instant, now: Instant) -> Self {
        Self {
            mailbox: Mailbox::EMPTY,
            run,
            beacon_at,
            rested_at: now,
            lingering: (Handle::NONE, now),
        }
    }

    /// The bytes of mail.
    pub(super) fn held(&self) -> usize {
        self.mailbox.held()
    }

    pub(super) fn deadline(&self, roster: &Roster<GUESTS>) -> Instant {
        self.beacon_at.min(roster.due).min(self.mailbox.due)
    }

    pub(super) fn tick(&mut self, router: &mut Router<N, BYTES, GUESTS>) {
        let now = router.now();
        if self.beacon_at <= now {
            self.send_beacon(router);
        }
        router.ways.roster.give_up_silent(now);
        self.mailbox.purge(now);
    }

    pub(super) fn on_call(&mut self, now: Instant) {
        self.beacon_at = self.beacon_at.min(self.rested_at.max(now));
    }

    /// Spec RAD-40.
    fn send_beacon(&mut self, router: &mut Router<N, BYTES, GUESTS>) {
        let air = &router.hop.air;
        let (now, rest) = (air.now, Span::from_millis(3 * air.times.round_trip));
        (self.beacon_at, self.rested_at) = (NEVER, now.plus(rest));
        // A beacon that waited for airtime would tell an old time.
        if router.hop.departure(usize::MAX, BEACON_LEN) > now.plus(rest) {
            self.beacon_at = now.plus(rest.times(4));
        } else if let Some(unix) = router.unix() {
            let (run, own) = (self.run, router.own);
            let is_thrifty = router.is_thrifty();
            let beacon = router.announce(
                &[
                    &[tag::BEACON, 0, MAX_HOPS],
                    &unix.to_le_bytes(),
                    &run,
                    own.as_bytes(),
                ],
                now,
                rest,
            );
            if let Some(beacon) = beacon {
                beacon.insists = !is_thrifty;
            }
        }
    }
}
