//! One direction of a `[[path]]`: a drop-tail queue, a bottleneck and a delay. Packets keep their order.

use std::collections::VecDeque;

use crate::net::capacity::Capacity;
use crate::net::jitter::jittered;
use crate::scenario::model::Jitter;
use crate::time::{Span, Time};

/// What a lane is like from one moment until its next stage.
#[derive(Clone, Debug)]
pub(crate) struct Stage {
    pub(crate) begins: Time,
    /// `None` is unlimited.
    pub(crate) capacity: Option<Capacity>,
    pub(crate) queue_packets: usize,
    pub(crate) delay: Span,
    pub(crate) delay_spread: Span,
    /// Packets come out only at multiples of this, unless it is zero.
    pub(crate) burst_interval: Span,
}

/// Before its first stage, a lane lets everything through at once.
#[derive(Clone, Debug, Default)]
pub(crate) struct Lane {
    /// In the order of time.
    stages: Vec<Stage>,
    stages_begun: usize,
    /// How much of the current stage's capacity is spent or has gone unused, in bytes.
    spent: u64,
    /// When each waiting packet will have passed the bottleneck.
    queue: VecDeque<Time>,
    last_exit: Time,
}

impl Lane {
    /// `stage` begins after all that were added before.
    pub(crate) fn add(&mut self, stage: Stage) {
        self.stages.push(stage);
    }

    /// When a packet comes out, or `None` if the queue is full. Calls must be in time order.
    pub(crate) fn cross(&mut self, now: Time, bytes: u32, draw: u64) -> Option<Time> {
        let stages_begun = self.stages.partition_point(|stage| stage.begins <= now);
        if stages_begun != self.stages_begun {
            self.stages_begun = stages_begun;
            self.spent = 0;
        }
        let Some(stage) = self.stages[..stages_begun].last() else {
            return Some(now);
        };

        while self.queue.pop_front_if(|passed| *passed <= now).is_some() {}
        if self.queue.len() >= stage.queue_packets {
            return None;
        }
        let mut passed = self.queue.back().copied().unwrap_or(now);
        if let Some(capacity) = &stage.capacity {
            let gone = capacity.bytes_before(passed.since(stage.begins));
            self.spent = self.spent.max(gone).saturating_add(bytes.into());
            passed = passed.max(stage.begins.plus(capacity.time_for(self.spent)));
        }
        self.queue.push_back(passed);

        let delay = jittered(Jitter::Uniform(stage.delay_spread), stage.delay, draw);
        let exit = passed.plus(delay).0;
        let exit = exit
            .checked_next_multiple_of(stage.burst_interval.0)
            .unwrap_or(exit);
        self.last_exit = self.last_exit.max(Time(exit));
        Some(self.last_exit)
    }

    /// The bytes that could pass between two moments, or `None` if that is unlimited at any time between them.
    pub(crate) fn capacity(&self, from: Time, until: Time) -> Option<u64> {
        let mut bytes = 0_u64;
        let mut end = until;
        let stages_begun = self.stages.partition_point(|stage| stage.begins < until);
        for stage in self.stages[..stages_begun].iter().rev() {
            let capacity = stage.capacity.as_ref()?;
            let before = capacity.bytes_before(from.since(stage.begins));
            let by_the_end = capacity.bytes_before(end.since(stage.begins));
            bytes = bytes.saturating_add(by_the_end.saturating_sub(before));
            if stage.begins <= from {
                return Some(bytes);
            }
            end = stage.begins;
        }
        None
    }
}

#[cfg(test)]
#[path = "lane_test.rs"]
mod tests;
