//! What follows when this node's time steps. Spec: conventions, "A clock that is wrong".

use core::ops::Range;

use crate::api::Command;
use crate::clock::Unconfirmed;
use crate::concern::Inputs;
use crate::context::Step;
use crate::crypto::Suite;
use crate::delivery::ClockStep;
use crate::dispatch::World;
use crate::egress::LinkRef;
use crate::identity::Keys;
use crate::neighbour::clocks::{self, Clocks};
use crate::open::Concerns;
use crate::open::ring::note_change;
use crate::session::Issued;
use crate::time::{Span, UnixTime};
use crate::wire::Hello;

/// Both clocks count in whole seconds, so they may seem to differ by this much.
const ROUNDING_SECS: u64 = 2;
/// A node whose timer is later than this has not been running.
const LATEST_TICK: Span = Span::from_secs(10);

impl<K: Keys, C: Suite> Inputs<World<'_, K, C>> for Clocks {
    fn command(world: &mut World<'_, K, C>, command: &Command<'_>) -> Option<Step> {
        let &Command::MayShareClock(link) = command else {
            return None;
        };
        let out = &mut world.cx.out;
        out.link_mut(out.find(link)?)?.open.clocks.may_be_shared = true;
        Some(Ok(None))
    }

    fn on_clock_fed(world: &mut World<'_, K, C>) {
        let lately = world.cx.clock.stepped_lately(world.cx.now);
        if !world.check_clock() && lately {
            // A neighbour that missed the last HELLO would keep the old time for the life of the
            // link.
            clocks::greet_all(&mut world.cx);
        }
    }

    fn on_clock_heard(world: &mut World<'_, K, C>, at: LinkRef, hello: &Hello) {
        clocks::hear_own_clock(&mut world.cx, at, hello);
        world.check_clock();
    }
}

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// Compares this node's clock with its neighbours'. True: its time has stepped. Spec CON-15, CON-16.
    pub(super) fn check_clock(&mut self) -> bool {
        let step = clocks::compare_clocks(&mut self.cx);
        if let Some(by) = step {
            self.follow_step(by);
        }
        let now = self.cx.now;
        if self.cx.clock.unconfirmed(now).secs() > 0 && clocks::has_witness(&self.cx) {
            self.delivery.wake_for_second_clock(&self.cx);
            self.cx.clock.set_unconfirmed(now, Unconfirmed::default());
            self.clock_moved();
            Concerns::on_message_accepted(self);
        }
        step.is_some()
    }

    /// Spec DRV-47.
    pub(crate) fn redate_messages(&mut self, ends: Option<&Range<u64>>, by: i64) {
        let (cx, contacts) = (&mut self.cx, &self.session.contacts);
        self.delivery.redate(cx, contacts, ends, by, |cx, id| {
            if let Some(mut custody) = self.open.custody() {
                custody.withdraw(cx, id);
            }
        });
        Concerns::on_message_accepted(self);
    }

    /// Call it before the driver's time is taken over.
    pub(crate) fn doubt_commands_if_set_ahead(&mut self, unix: UnixTime) {
        let own = self.cx.clock.own(self.cx.now);
        if own.is_some_and(|own| unix.as_secs().saturating_sub(own) > ROUNDING_SECS) {
            self.doubt_commands();
        }
    }

    /// On some machines the monotonic clock jumps too. Call it only while housekeeping has a timer.
    #[inline]
    pub(crate) fn doubt_commands_if_halted(&mut self) {
        if self.cx.now.since(self.cx.own.housekeeping) > LATEST_TICK {
            self.doubt_commands();
            // It stays due, but what is written from now on is not in doubt.
            self.cx.own.housekeeping = self.cx.now;
        }
    }

    /// A machine that was put back with its memory sees its time jump ahead, and nothing else. Spec DEV-28.
    #[cold]
    fn doubt_commands(&mut self) {
        let outbox = &mut self.delivery.outbox;
        let mut next = outbox.oldest();
        while let Some(idx) = next {
            next = outbox.after(idx);
            let issued = outbox.get_mut(idx).and_then(|it| it.issued.get_mut());
            if let Some(issued) = issued.filter(|it| **it != Issued::UNKNOWN) {
                *issued = issued.restored();
            }
        }
    }

    fn follow_step(&mut self, by: i64) {
        if by > 0 {
            self.doubt_commands();
        }
        let taken_back = self.cx.clock.note_step(self.cx.now, by);
        let step = ClockStep { by, taken_back };
        let (cx, contacts) = (&mut self.cx, &self.session.contacts);
        self.delivery.shift_expiries(cx, contacts, step, |cx, id| {
            if let Some(mut custody) = self.open.custody() {
                custody.withdraw(cx, id);
            }
        });
        Concerns::on_message_accepted(self);
        if let Some(ring) = self.open.ring() {
            // The peer record has the wrong time, and would block one with an earlier time.
            ring.peers.state.own.clear();
        }
        note_change(self);
        clocks::greet_all(&mut self.cx);
    }
}
