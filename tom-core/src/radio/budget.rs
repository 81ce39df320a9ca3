//! The airtime of the last hour. Spec: radio, "Airtime".

use super::divide::div;
use crate::time::{Instant, Span};

const MINUTE: u64 = 60_000;
const HOUR: u64 = 60 * MINUTE;
/// The last 60 minutes, this one, and the two in which a packet that starts now may end.
const BINS: usize = 63;
/// The unit of a bin in milliseconds, so that a minute and a packet fit 16 bits.
const UNIT: u64 = 4;

/// What airtime is spent on. Messages may use four fifths of it, and answers all.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lane {
    Answers,
    Messages,
}

#[derive(Clone, Debug)]
pub(super) struct Budget {
    /// The airtime allowed in an hour, in units. `None`: no limit.
    limit: Option<u64>,
    /// The minute that `bins[60]` stands for.
    minute: u64,
    /// The airtime of all packets, and of messages alone, by the minute in which they ended.
    bins: [[u16; 2]; BINS],
}

impl Budget {
    pub(super) fn new(duty: u16, now: Instant) -> Self {
        Self {
            limit: (duty < 1_000).then_some(HOUR / 1_000 / UNIT * u64::from(duty)),
            minute: div(now.as_millis(), MINUTE),
            bins: [[0; 2]; BINS],
        }
    }

    /// Books a packet that starts now. Spec RAD-10.
    pub(super) fn spend(&mut self, now: Instant, air: Span, lane: Lane) {
        let minute = div(now.as_millis(), MINUTE);
        for _ in 0..minute.saturating_sub(self.minute).min(BINS as u64) {
            self.bins.copy_within(1.., 0);
            self.bins[BINS - 1] = [0; 2];
        }
        self.minute = self.minute.max(minute);
        let ahead = div(now.plus(air).as_millis(), MINUTE)
            .saturating_sub(self.minute)
            .min(2);
        self.book(60 + ahead, air, lane);
    }

    fn book(&mut self, bin: u64, air: Span, lane: Lane) {
        let units = u16::try_from(air.as_millis().div_ceil(UNIT)).unwrap_or(u16::MAX);
        if let Some([all, messages]) = self.bins.get_mut(bin as usize) {
            *all = all.saturating_add(units);
            if lane == Lane::Messages {
                *messages = messages.saturating_add(units);
            }
        }
    }

    /// Books airtime that ended so long before this budget began.
    pub(super) fn carry_over(&mut self, ago: Span, air: Span) {
        if let Some(bin) = 60_u64.checked_sub(div(ago.as_millis(), MINUTE)) {
            self.book(bin, air, Lane::Answers);
        }
    }

    /// The first moment at which this much airtime is free. It may be in the past. More than an hour's worth takes
    /// further hours. Spec RAD-11.
    pub(super) fn when(&self, air: Span, lane: Lane) -> Instant {
        let Some(limit) = self.limit else {
            return Instant::ZERO;
        };
        let share = if lane == Lane::Messages {
            div(limit * 4, 5)
        } else {
            limit
        };
        let need = air.as_millis().div_ceil(UNIT);
        let hours = div(need.saturating_sub(1), share.max(1));
        let need = need - hours * share;
        // Going back in time, find the newest minute that must leave the window.
        let (mut all, mut messages) = (need, need);
        let last = self.bins.iter().rposition(|[of_all, of_messages]| {
            all += u64::from(*of_all);
            messages += u64::from(*of_messages);
            all > limit || messages > share
        });
        let at = match last {
            Some(bin) => self.minute + bin as u64 + 1,
            None if hours == 0 => return Instant::ZERO,
            None => self.minute,
        };
        Instant::from_millis(at.saturating_mul(MINUTE).saturating_add(hours * HOUR))
    }

    /// The airtime of the last hour.
    pub(super) fn used(&self, now: Instant) -> Span {
        let gone = div(now.as_millis(), MINUTE)
            .saturating_sub(self.minute)
            .min(BINS as u64);
        let bins = self.bins.iter().skip(gone as usize);
        Span::from_millis(bins.map(|[all, _]| u64::from(*all) * UNIT).sum())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn airtime_from_before_a_restart_counts_until_it_is_an_hour_old() {
        let (now, minutes) = (Instant::from_millis(HOUR), |count| {
            Span::from_millis(count * MINUTE)
        });
        let (mut budget, all) = (Budget::new(10, now), Span::from_secs(36));
        budget.carry_over(minutes(61), all);
        assert_eq!(budget.used(now), Span::ZERO);
        budget.carry_over(minutes(50), all);
        assert_eq!(budget.used(now), all);
        assert_eq!(
            budget.when(Span::from_secs(1), Lane::Answers),
            now.plus(minutes(11))
        );
    }
}
