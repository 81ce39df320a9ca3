//! The more a stranger writes, the more slowly its messages are taken. Spec: pacing.

mod stranger;
#[cfg(test)]
mod tests;

use alloc::vec::Vec;

use tom_core::identity::{Handle, PublicKey};
use tom_core::time::{Instant, Span};

use crate::api::Address;
use crate::api::reply::Slowed;
use crate::api::request::SlowStrangers;
use crate::output::Outputs;
use crate::sorted::SortedMap;
use crate::store_key::Kind;
use stranger::Stranger;

const MAX_STRANGERS: usize = 1_024;
/// The most peers that a status lists in each direction.
const MAX_LISTED: usize = 64;
const HOUR: Span = Span::from_secs(3_600);
/// Any debt is gone after so many hours.
const FORGIVEN: u64 = 14 * 24;
/// A report outlasts its pause, since the next one usually follows at once.
const LINGER: Span = Span::from_secs(30);

/// Which of a stranger's messages count against it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Counted {
    None,
    Unread,
    All,
}

/// For how many seconds a sender is refused. With 0 it may go on.
pub(crate) type Notice = (PublicKey, u32);

#[derive(Debug)]
pub(crate) struct Pacing {
    counted: Counted,
    /// By handle, which is all that a confirmation names.
    strangers: SortedMap<Handle, (PublicKey, Stranger)>,
    total_debt: u64,
    next_decay: Instant,
    /// When a pause is next to be told of or ended.
    next_notice: Option<Instant>,
    /// When the application last heard of a pause.
    reported_at: Option<Instant>,
    /// The peers that slow this node, and when each pause ends.
    slowed_by: Vec<(PublicKey, Instant)>,
}

impl Pacing {
    pub(crate) fn new(is_on: bool, now: Instant) -> Self {
        Self {
            counted: if is_on {
                Counted::Unread
            } else {
                Counted::None
            },
            strangers: SortedMap::new(),
            total_debt: 0,
            next_decay: now.plus(HOUR),
            next_notice: None,
            reported_at: None,
            slowed_by: Vec::new(),
        }
    }

    pub(crate) fn count(&mut self, now: Instant, counted: Counted) {
        self.counted = counted;
        if counted == Counted::All {
            self.strangers
                .values_mut()
                .for_each(|(_, stranger)| stranger.passes = 0);
        }
        if counted == Counted::None {
            self.forgive(now, &|_| true);
        }
    }

    /// Carries out the request `slow_strangers`. Only the decision to turn it off is stored.
    pub(crate) fn configure(
        &mut self,
        now: Instant,
        outputs: &mut Outputs,
        request: &SlowStrangers,
    ) {
        let was_on = self.is_on();
        let is_on = if request.only_taken {
            was_on
        } else {
            request.on
        };
        let key = Kind::Unslowed.only_key();
        if !request.only_taken && !is_on {
            outputs.store(key, Vec::new());
        } else if is_on && !was_on {
            outputs.unstore(key);
        }
        let counted = match (is_on, request.taken) {
            (false, _) => Counted::None,
            (true, false) => Counted::Unread,
            (true, true) => Counted::All,
        };
        self.count(now, counted);
    }

    fn is_on(&self) -> bool {
        self.counted != Counted::None
    }

    /// True once an hour at most, so that nobody fills a log. Spec PAC-7.
    pub(crate) fn is_time_to_report(&mut self, now: Instant) -> bool {
        let is_time = self.reported_at.is_none_or(|at| now.since(at) >= HOUR);
        if is_time {
            self.reported_at = Some(now);
        }
        is_time
    }

    pub(crate) fn knows(&self, sender: Handle) -> bool {
        self.strangers.contains_key(&sender)
    }

    /// Whether a stranger's message may come now. If not, a pause begins. Spec PAC-5.
    pub(crate) fn admits(&mut self, now: Instant, from: Handle) -> bool {
        self.decay(now);
        let Some((_, stranger)) = self.strangers.get_mut(&from) else {
            return true;
        };
        if stranger.pause_if_short(now, self.total_debt) {
            self.next_notice = Some(now);
        }
        stranger.pause.is_none()
    }

    /// A stranger's message has entered the inbox. Spec PAC-1, PAC-3.
    pub(crate) fn charge(&mut self, now: Instant, from: &PublicKey, handle: Handle) {
        if self.counted == Counted::None {
            return;
        }
        if self.strangers.len() >= MAX_STRANGERS && !self.strangers.contains_key(&handle) {
            self.evict();
        }
        let new = || (*from, Stranger::new(now));
        let (_, stranger) = self.strangers.entry(handle).or_insert_with(new);
        stranger.charge(now, self.total_debt);
        self.total_debt += 1;
    }

    /// The same for one that came before the last start, and so says nothing of its sender's pace.
    pub(crate) fn charge_restored(&mut self, now: Instant, from: &PublicKey) {
        let handle = from.handle();
        self.charge(now, from, handle);
        if let Some((_, stranger)) = self.strangers.get_mut(&handle) {
            stranger.forget_pace();
        }
    }

    /// New keys must not flush a large debt. Spec PAC-4.
    fn evict(&mut self) -> Option<()> {
        let (&handle, _) = self
            .strangers
            .iter()
            .min_by_key(|(_, (_, stranger))| stranger.debt)?;
        let (_, evicted) = self.strangers.remove(&handle)?;
        self.total_debt -= u64::from(evicted.debt);
        Some(())
    }

    /// The application has taken a message. Spec PAC-2.
    pub(crate) fn note_taken(&mut self, now: Instant, from: Handle) {
        if self.counted != Counted::Unread {
            return;
        }
        let Some((_, stranger)) = self.strangers.get_mut(&from) else {
            return;
        };
        if stranger.debt > 0 {
            stranger.debt -= 1;
            self.total_debt -= 1;
        }
        stranger.give_passes(now);
        if stranger.pause.is_some() {
            self.next_notice = Some(now);
        }
    }

    /// Cancels the debts of those who are no strangers any more.
    pub(crate) fn forgive(&mut self, now: Instant, is_known: &dyn Fn(&PublicKey) -> bool) {
        for (_, stranger) in self.strangers.values_mut().filter(|(key, _)| is_known(key)) {
            self.total_debt -= u64::from(stranger.debt);
            stranger.debt = 0;
            stranger.shorten_pause(now);
            self.next_notice = Some(now);
        }
    }

    /// It runs when a debt is next looked at, so a node without pauses has no timer.
    fn decay(&mut self, now: Instant) {
        if now < self.next_decay {
            return;
        }
        let hours = 1 + now.since(self.next_decay).as_secs() / HOUR.as_secs();
        self.next_decay = self.next_decay.plus(HOUR.times(hours));
        self.total_debt = 0;
        self.strangers.retain(|_, (_, stranger)| {
            for _ in 0..hours.min(FORGIVEN) {
                stranger.debt -= stranger.debt.div_ceil(16);
            }
            self.total_debt += u64::from(stranger.debt);
            stranger.debt > 0 || stranger.pause.is_some()
        });
        for (_, stranger) in self.strangers.values_mut() {
            stranger.shorten_pause(now.plus(stranger.wait(now, self.total_debt)));
        }
    }

    pub(crate) const fn deadline(&self) -> Option<Instant> {
        self.next_notice
    }

    /// Ends the pauses that are over, and returns what their senders are to be told. Spec PAC-5, PAC-6.
    pub(crate) fn tick(&mut self, now: Instant) -> Vec<Notice> {
        let mut notices = Vec::new();
        if self.next_notice.take_if(|due| *due <= now).is_none() {
            return notices;
        }
        self.decay(now);
        for (key, stranger) in self.strangers.values_mut() {
            if stranger.pause.take_if(|pause| pause.ends <= now).is_some() {
                stranger.resumed = Some(now);
                notices.push((*key, 0));
            }
            let Some(pause) = &mut stranger.pause else {
                continue;
            };
            if !pause.is_told {
                pause.is_told = true;
                let seconds = pause.ends.since(now).as_millis().div_ceil(1_000);
                notices.push((*key, seconds.try_into().unwrap_or(u32::MAX)));
            }
            // The decay may shorten it.
            let due = self.next_notice.unwrap_or(self.next_decay);
            self.next_notice = Some(due.min(pause.ends));
        }
        notices
    }

    /// A peer has sent a pause notice, or with 0 a return notice. Spec PAC-7.
    pub(crate) fn note_pause(&mut self, now: Instant, by: &PublicKey, seconds: u32) {
        self.slowed_by.retain(|(_, ends)| now.since(*ends) < LINGER);
        // No message lives longer.
        let ends = now.plus(Span::from_secs(seconds.into()).min(HOUR.times(24)));
        if let Some((_, known)) = self.slowed_by.iter_mut().find(|(peer, _)| peer == by) {
            *known = ends;
        } else if seconds > 0 {
            if self.slowed_by.len() == MAX_LISTED {
                self.slowed_by.remove(0);
            }
            self.slowed_by.push((*by, ends));
        }
    }

    pub(crate) fn slowed(&self, now: Instant) -> Vec<Slowed> {
        let is_slowed = |stranger: &Stranger| {
            let was_paused = stranger.resumed.is_some_and(|at| now.since(at) < LINGER);
            stranger.debt > 0 && (stranger.pause.is_some() || was_paused)
        };
        let slowed = self
            .strangers
            .values()
            .filter(|(_, stranger)| is_slowed(stranger));
        let describe = |(key, stranger): &(PublicKey, Stranger)| Slowed {
            address: (*key).into(),
            debt: stranger.debt,
            interval_ms: stranger.cost_ms(now, self.total_debt),
        };
        slowed.take(MAX_LISTED).map(describe).collect()
    }

    pub(crate) fn slowed_by(&self, now: Instant) -> Vec<Address> {
        let current = self
            .slowed_by
            .iter()
            .filter(|(_, ends)| now.since(*ends) < LINGER);
        current.map(|(peer, _)| (*peer).into()).collect()
    }
}
