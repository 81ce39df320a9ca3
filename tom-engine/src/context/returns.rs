//! Notices that the network is back after an outage, or a part of it. Spec: recovery, "Returns".

use alloc::collections::VecDeque;

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

const MAX_UNREACHABLE: usize = 64;
/// The ring takes a while to close again, so the rooms hear of a return at each of these times after it.
const REMINDERS: [Span; 3] = [Span::from_secs(2), Span::from_secs(10), Span::from_secs(30)];
/// A neighbour that keeps coming and going counts only once in this time.
const PAUSE: Span = Span::from_secs(60);

#[derive(Debug, Default)]
pub(crate) struct Returns {
    /// The latest last.
    unreachable: VecDeque<PublicKey>,
    /// When the last return counts from. That lies ahead if it came during the pause.
    last: Option<Instant>,
    /// Those of at most two returns, the next first.
    reminders: VecDeque<Instant>,
}

impl Returns {
    /// A link was cut, or a dial has failed. One that was only closed is no sign of an outage.
    pub(crate) fn note_unreachable(&mut self, peer: PublicKey) {
        self.unreachable.retain(|other| *other != peer);
        if self.unreachable.len() >= MAX_UNREACHABLE {
            self.unreachable.pop_front();
        }
        self.unreachable.push_back(peer);
    }

    pub(crate) fn note_neighbour(&mut self, now: Instant, peer: &PublicKey, is_only_one: bool) {
        let is_return = is_only_one || self.unreachable.contains(peer);
        self.unreachable.retain(|other| other != peer);
        if !is_return || self.last > Some(now) {
            return;
        }
        let counts_from = self.last.map_or(now, |last| last.plus(PAUSE).max(now));
        self.last = Some(counts_from);
        self.reminders.retain(|at| *at >= now);
        self.reminders
            .extend(REMINDERS.map(|wait| counts_from.plus(wait)));
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        self.reminders.front().copied()
    }

    /// Whether the rooms are to hear of a return now.
    pub(crate) fn take_due(&mut self, now: Instant) -> bool {
        let is_due = self.deadline().is_some_and(|at| at <= now);
        if is_due {
            self.reminders.retain(|at| *at > now);
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use super::*;
    use crate::testing::key;

    #[test]
    fn a_neighbour_that_flaps_counts_once_a_minute_and_its_last_return_is_not_lost() {
        let mut returns = Returns::default();
        let mut heard = Vec::new();
        for second in 0..300 {
            let now = Instant::from_millis(1_000 * second);
            if second < 50 {
                returns.note_unreachable(key(1));
                returns.note_neighbour(now, &key(1), false);
            }
            if returns.take_due(now) {
                heard.push(second);
            }
        }
        assert_eq!(heard, [2, 10, 30, 62, 70, 90]);
    }

    #[test]
    fn a_neighbour_that_has_made_room_for_later_ones_is_new_again() {
        let mut returns = Returns::default();
        for number in 0..=MAX_UNREACHABLE as u8 {
            returns.note_unreachable(key(number));
        }
        returns.note_neighbour(Instant::ZERO, &key(0), false);
        assert_eq!(returns.deadline(), None);
        returns.note_neighbour(Instant::ZERO, &key(1), false);
        assert!(returns.deadline().is_some());
    }
}
