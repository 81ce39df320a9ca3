//! Received messages wait here for those that were written before them. Spec: order, "Receiving".
//!
//! They stay in the core's inbox meanwhile, which bounds them.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::api::{Command, DeliveryId};
use tom_core::identity::Handle;
use tom_core::time::{Instant, Span, UnixTime};

use super::{FOLLOWS, Number};
use crate::Message;

/// How long a gap holds later messages back. Spec ORD-5.
const PATIENCE: Span = Span::from_secs(5);
/// A gap is reported after this long, and then at intervals that double. Spec ORD-7.
const FIRST_REPORT: Span = Span::from_millis(25);
/// The most gaps of one sender that are reported at a time.
const REPORTED_GAPS: usize = 16;
/// The senders that are remembered, beside those whose messages wait.
const CAPACITY: usize = 2_048;
const TIPS: usize = 4;
/// A message is late if one that is at most this many numbers further has been handed over.
const NEAR: u64 = 1 << 20;
/// How far a sender gets with a few restarts.
const FEW_SKIPS: u64 = 1 << 42;

#[derive(Debug)]
struct Held {
    message: Message,
    since: Instant,
    reports: u8,
}

impl Held {
    const fn number(&self) -> Number {
        Number::of(self.message.id.reference)
    }

    /// Whether it continues the run that begins with this number. Spec ORD-4.
    fn follows(&self, first: Number, written: UnixTime) -> bool {
        // One run in 64 begins that near to another by chance, so far numbers need the time as a witness.
        self.number().is_after(first, FEW_SKIPS)
            || self.number().is_later_than(first) && self.message.written > written
    }

    const fn report_at(&self) -> Instant {
        self.since.plus(FIRST_REPORT.times(1 << self.reports))
    }
}

#[derive(Debug)]
struct Sender {
    handle: Handle,
    /// The last number that was handed over in each of its latest runs, the newest first.
    tips: [Option<Number>; TIPS],
    /// The newest message that was handed over after a gap, and its expiry.
    skipped_to: Option<(Number, u64)>,
    /// When the last one was handed over, or when its pause ends.
    moved: Instant,
    /// In the order of writing, as far as that is known.
    held: VecDeque<Held>,
    due: Option<Instant>,
}

impl Sender {
    fn note_handed(&mut self, number: Number) {
        let before = self.tip_before(number);
        self.tips[..=before.unwrap_or(TIPS - 1)].rotate_right(1);
        self.tips[0] = Some(number);
    }

    /// The position of the tip that this number comes right after.
    fn tip_before(&self, number: Number) -> Option<usize> {
        let is_before = |tip: Number| number.is_after(tip, 2) || number.resumes(tip);
        self.tips.iter().position(|tip| tip.is_some_and(is_before))
    }

    fn is_next(&self, number: Number) -> bool {
        self.tip_before(number).is_some()
    }

    /// Spec ORD-6.
    fn is_late(&self, message: &Message) -> bool {
        let number = Number::of(message.id.reference);
        let ends = message.ends.as_secs();
        self.tips
            .iter()
            .flatten()
            .any(|tip| tip.is_after(number, NEAR))
            || self
                .skipped_to
                .is_some_and(|(to, then)| to.is_later_than(number) && ends <= then)
    }

    fn hand_over(
        &mut self,
        now: Instant,
        mut message: Message,
        is_past_gap: bool,
        out: &mut VecDeque<Message>,
    ) {
        // A later one of its run may have been taken for another run, or have waited in front of one.
        message.late = !message.restored && self.is_late(&message);
        if message.late {
            return out.push_back(message);
        }
        let number = Number::of(message.id.reference);
        // A skip may hide messages after all, and these must then count as late.
        if is_past_gap || self.tips.iter().flatten().any(|tip| number.resumes(*tip)) {
            self.skipped_to = Some((number, message.ends.as_secs()));
        }
        self.note_handed(number);
        self.moved = self.moved.max(now);
        out.push_back(message);
    }

    fn release_next(&mut self, now: Instant, out: &mut VecDeque<Message>) {
        while let Some(at) = self
            .held
            .iter()
            .position(|held| self.is_next(held.number()))
            && let Some(held) = self.held.remove(at)
        {
            self.hand_over(now, held.message, false, out);
        }
    }

    /// Stops waiting for what is missing before the first `count` held messages.
    fn skip_gaps(&mut self, now: Instant, count: usize, out: &mut VecDeque<Message>) {
        for _ in 0..count {
            let Some(held) = self.held.pop_front() else {
                break;
            };
            self.hand_over(now, held.message, true, out);
        }
        self.release_next(now, out);
    }

    /// Stops waiting for what is missing before the held messages that were not written after this one.
    fn skip_gaps_before(
        &mut self,
        now: Instant,
        (number, written): (Number, UnixTime),
        out: &mut VecDeque<Message>,
    ) {
        // Runs from different lives of the sender may be mixed.
        while let Some(at) = (self.held.iter()).position(|it| !it.follows(number, written))
            && let Some(held) = self.held.remove(at)
        {
            self.hand_over(now, held.message, true, out);
        }
        self.release_next(now, out);
    }

    fn hold(&mut self, now: Instant, message: Message) {
        let number = Number::of(message.id.reference);
        // A sender that has forgotten a proven message may skip less far than it did for that one. Spec ORD-11.
        let is_forgotten =
            |held: &Held| number.resumes(held.number()) && held.message.written < message.written;
        let later = (self.held.iter().rev())
            .take_while(|held| held.number().is_later_than(number) && !is_forgotten(held));
        let at = self.held.len() - later.count();
        self.held.insert(
            at,
            Held {
                message,
                since: now,
                reports: 0,
            },
        );
    }

    /// The held messages that come right after a gap, by position, each with the length of its gap.
    fn gaps(&self) -> impl Iterator<Item = (usize, u8)> {
        let mut before = self.tips[0];
        let steps = self.held.iter().map(Held::number).map(move |number| {
            before
                .replace(number)
                .map_or(u64::MAX, |before| number.since(before))
        });
        let gaps = steps.enumerate().filter(|(_, step)| *step > 1);
        gaps.map(|(at, step)| (at, u8::try_from(step - 1).unwrap_or(u8::MAX)))
            .take(REPORTED_GAPS)
    }

    fn gives_up_at(&self) -> Option<Instant> {
        let since = self.held.iter().map(|held| held.since).min()?;
        Some(since.max(self.moved).plus(PATIENCE))
    }
}

#[derive(Debug)]
pub(crate) struct Arrivals {
    /// Sorted by handle.
    senders: Vec<Sender>,
    /// What may go to the application.
    ready: VecDeque<Message>,
    due: Option<Instant>,
    /// Without a store a held message is not acknowledged, so its sender cannot tell what is lost.
    reports_gaps: bool,
}

impl Arrivals {
    pub(crate) const fn new(reports_gaps: bool) -> Self {
        Self {
            senders: Vec::new(),
            ready: VecDeque::new(),
            due: None,
            reports_gaps,
        }
    }

    fn find(&mut self, handle: Handle, now: Instant) -> usize {
        let search =
            |senders: &[Sender]| senders.binary_search_by_key(&handle, |sender| sender.handle);
        if let Ok(at) = search(&self.senders) {
            return at;
        }
        if self.senders.len() >= CAPACITY {
            let idle = self
                .senders
                .iter()
                .enumerate()
                .filter(|(_, sender)| sender.held.is_empty());
            if let Some((oldest, _)) = idle.min_by_key(|(_, sender)| sender.moved) {
                self.senders.remove(oldest);
            }
        }
        let (Ok(at) | Err(at)) = search(&self.senders);
        let sender = Sender {
            handle,
            tips: [None; TIPS],
            skipped_to: None,
            moved: now,
            held: VecDeque::new(),
            due: None,
        };
        self.senders.insert(at, sender);
        at
    }

    /// Notes a message that went to the application before the last restart, and does not expire after `ends`.
    pub(crate) fn restore(&mut self, now: Instant, id: DeliveryId, ends: UnixTime) {
        let at = self.find(id.sender, now);
        let (sender, number) = (&mut self.senders[at], Number::of(id.reference));
        let follows_tip = (sender.tips.iter().flatten()).any(|tip| number.is_after(*tip, 2));
        // What was missing before it has to count as late. Spec ORD-6, ORD-10.
        if id.reference.0[7] == FOLLOWS && !follows_tip {
            sender.skipped_to = Some((number, ends.as_secs()));
        }
        sender.note_handed(number);
    }

    /// Notes that a message has come from the store. What is missing may wait for the room that this frees. Spec ORD-5.
    pub(crate) fn note_read_back(&mut self, now: Instant, id: DeliveryId) {
        let at = self.find(id.sender, now);
        self.senders[at].moved = self.senders[at].moved.max(now);
    }

    /// What is missing cannot come before the end of its sender's pause. Spec PAC-5.
    pub(crate) fn note_pause(&mut self, now: Instant, sender: Handle, pause: Span) {
        let at = self.find(sender, now);
        self.senders[at].moved = now.plus(pause);
    }

    /// Takes a message from the core. One that is `restored` may be older than those that were confirmed.
    pub(crate) fn arrive(&mut self, now: Instant, mut message: Message, has_orig: bool) {
        let at = self.find(message.port.party(message.id.sender), now);
        let sender = &mut self.senders[at];
        let out = &mut self.ready;
        let number = Number::of(message.id.reference);
        message.late = !message.restored && sender.is_late(&message);
        if message.late {
            return out.push_back(message);
        }
        if !has_orig || message.id.reference.0[7] != FOLLOWS {
            // Its sender has nothing earlier under way, so no gap before it will close. Spec ORD-4.
            sender.skip_gaps_before(now, (number, message.written), out);
        } else if !sender.is_next(number) {
            sender.hold(now, message);
            let due = now.plus(if self.reports_gaps {
                FIRST_REPORT
            } else {
                PATIENCE
            });
            sender.due = Some(sender.due.map_or(due, |at| at.min(due)));
            self.due = Some(self.due.map_or(due, |at| at.min(due)));
            return;
        }
        sender.hand_over(now, message, false, out);
        sender.release_next(now, out);
    }

    /// Stops waiting for what is missing before this sender's restored messages, up to a number.
    pub(crate) fn release_before(&mut self, now: Instant, id: DeliveryId) {
        let at = self.find(id.sender, now);
        let last = (Number::of(id.reference), UnixTime::from_secs(0));
        self.senders[at].skip_gaps_before(now, last, &mut self.ready);
    }

    #[inline]
    pub(crate) fn has_ready(&self) -> bool {
        !self.ready.is_empty()
    }

    pub(crate) fn take_ready(&mut self) -> Option<Message> {
        self.ready.pop_front()
    }

    pub(crate) const fn deadline(&self) -> Option<Instant> {
        self.due
    }

    /// Ends the waits that are over, and returns the gap notices that are due.
    pub(crate) fn tick(&mut self, now: Instant) -> Vec<Command<'static>> {
        let mut notices = Vec::new();
        if self.due.is_none_or(|due| due > now) {
            return notices;
        }
        for sender in self
            .senders
            .iter_mut()
            .filter(|sender| sender.due.is_some_and(|due| due <= now))
        {
            if sender.gives_up_at().is_some_and(|at| at <= now) {
                let overdue = sender
                    .held
                    .iter()
                    .rposition(|held| held.since.plus(PATIENCE) <= now);
                sender.skip_gaps(now, overdue.map_or(0, |at| at + 1), &mut self.ready);
            }
            sender.due = sender.gives_up_at();
            let gaps: Vec<_> = sender.gaps().filter(|_| self.reports_gaps).collect();
            for (at, missing) in gaps {
                let held = &mut sender.held[at];
                if held.report_at() <= now {
                    notices.push(Command::report_gap(
                        held.message.from,
                        held.message.id.reference,
                        missing,
                    ));
                    while held.report_at() <= now {
                        held.reports += 1;
                    }
                }
                sender.due = sender.due.min(Some(held.report_at()));
            }
        }
        self.due = self.senders.iter().filter_map(|sender| sender.due).min();
        notices
    }
}
