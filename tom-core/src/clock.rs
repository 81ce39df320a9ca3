//! Wall time inside a node: what the driver or authenticated neighbours said, carried forward by
//! the monotonic clock. Spec: conventions, "Time".

use crate::policy::Bucket;
use crate::time::{Instant, Span, UnixTime};

/// Of this many seconds one is what neighbours may move an agreed time by. Spec CON-14.
const SLEW: u64 = 16;

/// So long the neighbours' time holds as it is: the first to greet may be the ones that are wrong.
const SETTLING: Span = Span::from_secs(600);

/// A driver's clock that moves by more than this many seconds was set: what was known of it is void.
const SET: u64 = 60;

/// So often at once, and in a minute, neighbours may have a node correct its clock. Spec CON-15.
const STEPS: u32 = 8;

/// What the node believes wall time to be.
/// No timer runs on it: ends are told by it, as moments of the monotonic clock. Spec CON-10.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Clock {
    set: Option<(Instant, UnixTime)>,
    from: Source,
    #[cfg(feature = "open")]
    checked: Checked,
}

/// What is known of the driver's clock, and of how far this node's time has moved.
#[derive(Clone, Copy, Debug)]
struct Checked {
    /// By so many seconds the driver's clock is ahead of the time that the node goes by.
    ahead: i64,
    /// Several neighbours' clocks say so.
    outvoted: bool,
    /// The node's time when own messages were last given their ends, as that of the monotonic clock's zero.
    base: u32,
    /// They were.
    based: bool,
    /// When it last stepped away from there, or the driver's clock was set, in seconds of the monotonic clock.
    stepped: Option<u32>,
    /// Steps that neighbours may bring about: each costs a seal for every message under way.
    steps: Bucket,
}

impl Default for Checked {
    fn default() -> Self {
        Self {
            ahead: 0,
            outvoted: false,
            base: 0,
            based: false,
            stepped: None,
            steps: Bucket::full(STEPS),
        }
    }
}

/// A moment in whole seconds, which take less room.
fn secs(at: Instant) -> Option<u32> {
    u32::try_from(at.as_secs()).ok()
}

/// Who said what time it is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Source {
    /// Nobody, or the first neighbour that said any.
    #[default]
    Neighbour,
    /// Three neighbours or more, for the first time at this moment.
    Neighbours(Instant),
    /// The driver; nobody's word counts beside it.
    Driver,
}

impl Clock {
    /// Takes the driver's word.
    pub(crate) fn set(&mut self, now: Instant, unix: UnixTime) {
        #[cfg(feature = "open")]
        let unix = self.corrected(now, unix);
        self.set = Some((now, unix));
        self.from = Source::Driver;
    }

    /// Whether neighbours may be believed: the driver has said nothing.
    pub(crate) fn listens(&self) -> bool {
        self.from != Source::Driver
    }

    /// Takes an authenticated neighbour's word when there is nothing better. Spec CON-12, LNK-12.
    pub(crate) fn hint(&mut self, now: Instant, unix: UnixTime) {
        if self.set.is_none() {
            self.set = Some((now, unix));
        }
    }

    /// Takes what several neighbours agree on: as it is at first, later in small steps. Spec CON-14.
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
    /// The driver's word, less what is known to be wrong with it.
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

    /// By how many seconds the driver's clock is ahead of the time that the node goes by.
    pub(crate) const fn ahead(&self) -> i64 {
        self.checked.ahead
    }

    /// Whether several neighbours' clocks say that the driver's is wrong.
    pub(crate) const fn outvoted(&self) -> bool {
        self.checked.outvoted
    }

    /// Neighbours, maybe several, say that it is `said`: the driver's clock counts while it is no more than
    /// `slack` seconds off. Spec CON-15.
    pub(crate) fn check(&mut self, now: Instant, (said, several): (u64, bool), slack: u64) {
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
        // Set anew at `now`, it would lose a part of a second each time.
        if let Some((_, unix)) = &mut self.set {
            *unix = UnixTime::from_secs(unix.as_secs().saturating_sub_signed(more));
        }
        self.checked.ahead = ahead;
        self.checked.outvoted = several && ahead != 0;
    }

    /// By how many seconds the node's time has moved, otherwise than by passing, since this last said so: once
    /// it is more than `slack`. Spec CON-16.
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

    /// Whether the last step, of either clock, is so young that a neighbour may have missed the HELLO that told it.
    pub(crate) fn stepped_lately(&self, now: Instant) -> bool {
        let since = |then: u32| now.as_secs().saturating_sub(then.into());
        let stepped = self.checked.stepped;
        stepped.is_some_and(|stepped| since(stepped) < SETTLING.as_secs())
    }

    /// Whether the node's time went on as it should since then.
    pub(crate) fn went_on_since(&self, then: Instant) -> bool {
        self.checked
            .stepped
            .is_none_or(|stepped| Some(stepped) < secs(then))
    }
}
