//! The node's wall time. It comes from the driver or from authenticated neighbours, and advances
//! with the monotonic clock. Spec: conventions, "Time".

#[cfg(feature = "open")]
mod unconfirmed;

use core::num::NonZeroU32;

use crate::policy::FixedBucket;
use crate::time::{Instant, Span, UnixTime};
#[cfg(feature = "open")]
use unconfirmed::Doubt;
#[cfg(feature = "open")]
pub use unconfirmed::Unconfirmed;

/// Once the time has settled, neighbours may move it by one second in this many. Spec CON-14.
const SLEW: u64 = 16;

/// For this long the neighbours' median applies in full, because the first neighbours may be wrong.
const SETTLING: Span = Span::from_secs(600);

/// If the driver's clock jumps by more than this many seconds, it was set. Any correction is then
/// void.
const SET: u64 = 60;

/// How many corrections neighbours may cause, in a burst and per minute. Spec CON-15.
const STEPS: u32 = 8;

/// Nothing that ends with a message, not even its proof, is needed for longer. Spec DRV-29.
#[cfg(feature = "open")]
const LONGEST_KEPT: Span = Span::from_secs(49 * 3_600);

/// The node's estimate of wall time. It only converts expiries into instants of the monotonic
/// clock; no timer runs on it. Spec CON-10.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Clock {
    set: Option<(Instant, UnixTime)>,
    from: Source,
    #[cfg(feature = "open")]
    checked: Checked,
}

/// The correction of the driver's clock, and the steps of the node's time.
#[derive(Clone, Copy, Debug)]
struct Checked {
    /// How many seconds the driver's clock is ahead of the node's time.
    ahead: i64,
    /// Whether several neighbours' clocks support that correction.
    outvoted: bool,
    /// The wall time at monotonic zero on which the outbox's expiries are based.
    base: u32,
    /// Whether `base` is set.
    based: bool,
    /// When the time last stepped or the driver's clock was set, in monotonic seconds.
    /// It is stored plus one, to save space.
    stepped: Option<NonZeroU32>,
    /// Limits the steps that neighbours cause. Each costs one seal per unsettled message.
    steps: FixedBucket<STEPS>,
    #[cfg(feature = "open")]
    doubt: Doubt,
}

impl Default for Checked {
    fn default() -> Self {
        Self {
            ahead: 0,
            outvoted: false,
            base: 0,
            based: false,
            stepped: None,
            steps: FixedBucket::FULL,
            #[cfg(feature = "open")]
            doubt: Doubt::default(),
        }
    }
}

/// An instant in whole seconds, plus one.
fn secs(at: Instant) -> Option<NonZeroU32> {
    NonZeroU32::MIN.checked_add(u32::try_from(at.as_secs()).ok()?)
}

/// Where the time came from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Source {
    /// Nowhere yet, or the first neighbour that gave one.
    #[default]
    Neighbour,
    /// The median of three or more neighbours, first taken at this instant.
    Neighbours(Instant),
    /// The driver. The neighbours' median is then ignored.
    Driver,
}

impl Clock {
    /// Sets the time from the driver.
    pub(crate) fn set(&mut self, now: Instant, unix: UnixTime) {
        #[cfg(feature = "open")]
        let unix = self.corrected(now, unix);
        self.set = Some((now, unix));
        self.from = Source::Driver;
    }

    /// Whether the node takes its time from neighbours, because the driver has given none.
    pub(crate) fn listens(&self) -> bool {
        self.from != Source::Driver
    }

    /// Sets the time from an authenticated neighbour, if there is none yet. Spec CON-12, LNK-12.
    pub(crate) fn hint(&mut self, now: Instant, unix: UnixTime) {
        if self.set.is_none() {
            self.set = Some((now, unix));
        }
    }

    /// Applies the neighbours' median: in full at first, later in small steps. Spec CON-14.
    pub(crate) fn agree(&mut self, now: Instant, unix: UnixTime) {
        let mut secs = unix.as_secs();
        match (self.from, self.set) {
            (Source::Neighbours(since), Some((at, _))) if now.since(since) >= SETTLING => {
                let (ours, room) = (
                    self.unix(now).unwrap_or(secs),
                    now.since(at).as_secs() / SLEW,
                );
                if room == 0 {
                    return;
                }
                secs = secs.clamp(ours.saturating_sub(room), ours.saturating_add(room));
            }
            (Source::Driver, _) => return,
            (Source::Neighbours(_), _) => {}
            (Source::Neighbour, _) => self.from = Source::Neighbours(now),
        }
        self.set = Some((now, UnixTime::from_secs(secs)));
    }

    /// Wall time at `now`, if known.
    pub(crate) fn unix(&self, now: Instant) -> Option<u64> {
        let (at, unix) = self.set?;
        Some(unix.as_secs().saturating_add(now.since(at).as_secs()))
    }

    pub(crate) fn unix_millis(&self, now: Instant) -> Option<u64> {
        let (at, unix) = self.set?;
        let base = unix.as_secs().saturating_mul(1_000);
        Some(base.saturating_add(now.since(at).as_millis()))
    }

    /// The moment when wall time reaches `unix` seconds, if wall time is known.
    pub(crate) fn when(&self, unix: u64) -> Option<Instant> {
        let (at, base) = self.set?;
        let ahead = unix.saturating_sub(base.as_secs());
        Some(at.plus(Span::from_secs(ahead)))
    }
}

/// Spec: conventions, "A clock that is wrong".
#[cfg(feature = "open")]
impl Clock {
    /// The driver's time minus its known error.
    fn corrected(&mut self, now: Instant, unix: UnixTime) -> UnixTime {
        let unix = unix.as_secs();
        let own = self.own(now);
        if own.is_none_or(|own| own.abs_diff(unix) > SET) {
            self.checked.ahead = 0;
            self.checked.outvoted = false;
            self.checked.stepped = own.and(secs(now)).or(self.checked.stepped);
        }
        UnixTime::from_secs(unix.saturating_sub_signed(self.checked.ahead))
    }

    /// What the driver's clock shows now, if it has one.
    pub(crate) fn own(&self, now: Instant) -> Option<u64> {
        let unix = self.unix(now).filter(|_| !self.listens())?;
        Some(unix.saturating_add_signed(self.checked.ahead))
    }

    /// How many seconds the driver's clock is ahead of the node's time.
    pub(crate) const fn ahead(&self) -> i64 {
        self.checked.ahead
    }

    /// Whether several neighbours' clocks say that the driver's is wrong.
    pub(crate) const fn outvoted(&self) -> bool {
        self.checked.outvoted
    }

    /// Compares the driver's clock with the neighbours' time `said`. The driver's clock wins if it
    /// is within `slack` seconds. Spec CON-15.
    pub(crate) fn check(&mut self, now: Instant, said: u64, several: bool, slack: u64) {
        let (Some(own), Some(unix)) = (self.own(now), self.unix(now)) else {
            return;
        };
        let right = if own.abs_diff(said) > slack {
            said
        } else {
            own
        };
        if unix.abs_diff(right) > slack && !self.checked.steps.take(now, STEPS) {
            return;
        }
        let ahead = own.cast_signed().saturating_sub(right.cast_signed());
        let more = ahead.saturating_sub(self.checked.ahead);
        // Adjust the old reading. Setting a new one would lose a fraction of a second each time.
        if let Some((_, unix)) = &mut self.set {
            *unix = UnixTime::from_secs(unix.as_secs().saturating_sub_signed(more));
        }
        self.checked.ahead = ahead;
        self.checked.outvoted = several && ahead != 0;
    }

    /// How many seconds the node's time has stepped since this was last reported, if more than
    /// `slack`. Spec CON-16.
    pub(crate) fn stepped(&mut self, now: Instant, slack: u64) -> Option<i64> {
        let zero = self.unix(now)?.wrapping_sub(now.as_secs()) as u32;
        if !core::mem::replace(&mut self.checked.based, true) {
            self.checked.base = zero;
        }
        let by = i64::from(zero.wrapping_sub(self.checked.base).cast_signed());
        if by.unsigned_abs() <= slack {
            return None;
        }
        self.checked.base = zero;
        self.checked.stepped = secs(now);
        Some(by)
    }

    /// Whether either clock stepped so recently that a neighbour may have missed the HELLO about
    /// it.
    pub(crate) fn stepped_lately(&self, now: Instant) -> bool {
        let since = |then: NonZeroU32| now.as_secs().saturating_sub(u64::from(then.get() - 1));
        let stepped = self.checked.stepped;
        stepped.is_some_and(|stepped| since(stepped) < SETTLING.as_secs())
    }

    /// Whether the time has not stepped since `then`.
    pub(crate) fn went_on_since(&self, then: Instant) -> bool {
        self.checked
            .stepped
            .is_none_or(|stepped| Some(stepped) < secs(then))
    }
}

/// Spec: conventions, "A time that is not confirmed".
#[cfg(feature = "open")]
impl Clock {
    pub(crate) fn unconfirmed(&self, now: Instant) -> Unconfirmed {
        self.checked.doubt.amount(now)
    }

    /// Whether nothing has shown yet how long the node was off. Spec CON-32.
    pub(crate) fn may_have_stood_still(&self, now: Instant) -> bool {
        self.checked.doubt.may_have_stood_still(now)
    }

    pub(crate) fn set_unconfirmed(&mut self, now: Instant, amount: Unconfirmed) {
        self.checked.doubt = Doubt::new(now, amount);
    }

    /// Returns the seconds that this step takes back of the time that seemed to pass while the node was off.
    pub(crate) fn note_step(&mut self, now: Instant, by: i64) -> u64 {
        self.checked.doubt.note_step(now, by)
    }

    /// The moment when the confirmed time reaches `unix` seconds. Spec CON-26.
    pub(crate) fn when_confirmed(&self, now: Instant, unix: u64) -> Option<Instant> {
        let delayed = self.when(unix.saturating_add(self.unconfirmed(now).secs()))?;
        Some(delayed.min(now.plus(LONGEST_KEPT)).max(self.when(unix)?))
    }
}
