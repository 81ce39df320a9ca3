//! Tells the checks about faults, restarts and disks.

use tom_core::stats::Stats;
use tom_core::wire::MessageId;

use super::{Checks, Situation};
use crate::scenario::Deed;
use crate::time::Time;

impl Checks {
    /// An external event happens.
    pub(crate) fn deed(&mut self, now: Time, deed: &Deed) {
        match deed {
            Deed::ClockStep { by_ms, .. } => {
                self.tally.saw(Situation::ClockStepped, now);
                self.wire.clock_error(by_ms.unsigned_abs());
            }
            Deed::Suspend { .. } => self.tally.saw(Situation::Suspended, now),
            Deed::Cut { cut, side, .. } => {
                self.tally.cuts.push((*cut, now));
                self.tally
                    .sides
                    .insert(*cut, side.iter().copied().collect());
            }
            Deed::Mend { cut } => {
                self.tally.mended = Some(now);
                self.tally.healed = self.tally.sides.remove(cut);
            }
            Deed::Calm => {
                if let Some((_, side)) = self.tally.sides.pop_last() {
                    self.tally.healed = Some(side);
                }
                self.tally.sides.clear();
            }
            Deed::Send { .. }
            | Deed::Crash { .. }
            | Deed::Start { .. }
            | Deed::Break { .. }
            | Deed::Repair { .. }
            | Deed::Meet { .. }
            | Deed::Part { .. }
            | Deed::Weather(_)
            | Deed::Mtu(_)
            | Deed::Disk { .. }
            | Deed::Turn { .. } => {}
        }
    }

    /// Some wall clock is this far off.
    pub(crate) fn clock_error(&mut self, ms: u64) {
        self.wire.clock_error(ms);
    }

    /// A node is gone; what it counted is kept. `keeps` says which of its messages its disk has.
    pub(crate) fn crashed(
        &mut self,
        node: u32,
        now: Time,
        stats: &Stats,
        keeps: &dyn Fn(MessageId) -> bool,
    ) {
        self.tally.add(stats);
        for number in self.truth.down(node, now, keeps) {
            self.proofs.forget(node, number);
        }
        self.wire.released(node);
    }

    /// A node has started.
    pub(crate) fn started(&mut self, node: u32, now: Time, again: bool, forgot: bool) {
        if again {
            self.tally.saw(
                if forgot {
                    Situation::RestartWithoutState
                } else {
                    Situation::RestartWithState
                },
                now,
            );
        }
        if forgot {
            self.truth.wiped(node);
            for number in self.truth.forgotten(node, &|_| false) {
                self.proofs.forget(node, number);
            }
        }
        self.truth.up(node, now);
    }

    /// A node accepts no input until then.
    pub(crate) fn asleep(&mut self, node: u32, until: Time) {
        self.truth.asleep(node, until);
    }

    /// All faults are over.
    pub(crate) fn calm(&mut self, now: Time) {
        self.truth.calm(now);
    }

    /// An inbox record is durable: the message in it is safe.
    pub(crate) fn kept(&mut self, now: Time, record: &[u8]) {
        if let Some(number) = self.wire.number_within(record) {
            self.truth.safe(number, now);
        }
    }

    /// An inbox record is gone for good: its application has the message.
    pub(crate) fn over(&mut self, record: &[u8]) {
        if let Some(number) = self.wire.number_within(record) {
            self.truth.over(number);
        }
    }

    /// An inbox record was lost when its disk was restored from a backup.
    pub(crate) fn replaced(&mut self, record: &[u8]) {
        if let Some(number) = self.wire.number_within(record) {
            self.truth.replaced(number);
        }
    }

    /// An inbox record is there again: its application may get the message a second time.
    pub(crate) fn back(&mut self, record: &[u8]) {
        if let Some(number) = self.wire.number_within(record) {
            self.truth.back(number);
        }
    }

    /// A node's disk was restored from a backup. `keeps` says which of its messages the backup has.
    pub(crate) fn restored(&mut self, node: u32, keeps: &dyn Fn(MessageId) -> bool) {
        for number in self.truth.forgotten(node, keeps) {
            self.proofs.forget(node, number);
        }
        self.truth.reopened(node, keeps);
    }
}
