//! Received messages wait here for those that were written before them. Spec: order, "Receiving".
//!
//! They stay in the core's inbox meanwhile, which bounds them.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::api::{Command, DeliveryId};
use tom_core::identity::Handle;
use tom_core::time::{Instant, Span, UnixTime};

use super::sender::{Awaited, Ready, Sender};
use super::{Number, Skip};
use crate::Message;

/// The senders that are remembered, beside those whose messages wait.
const CAPACITY: usize = 2_048;

/// Each port of a sender has its own order, so the handles here are those of [`Port::party`](crate::Port).
#[derive(Debug)]
pub(crate) struct Arrivals {
    /// Sorted by handle.
    senders: Vec<Sender>,
    /// What may go to the application.
    ready: VecDeque<Ready>,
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

    fn search(&self, handle: Handle) -> Result<usize, usize> {
        self.senders.binary_search_by_key(&handle, |it| it.handle)
    }

    fn find(&mut self, handle: Handle, now: Instant) -> usize {
        if let Ok(at) = self.search(handle) {
            return at;
        }
        if self.senders.len() >= CAPACITY {
            let idle = self
                .senders
                .iter()
                .enumerate()
                .filter(|(_, it)| it.is_idle());
            if let Some((oldest, _)) = idle.min_by_key(|(_, sender)| sender.moved) {
                self.senders.remove(oldest);
            }
        }
        let (Ok(at) | Err(at)) = self.search(handle);
        self.senders.insert(at, Sender::new(handle, now));
        at
    }

    /// Whether held messages wait for this one. Spec FLW-4.
    pub(crate) fn awaits(&self, id: DeliveryId) -> Awaited {
        let at = self.search(id.sender);
        at.map_or(Awaited::No, |at| self.senders[at].awaits(id.reference))
    }

    /// Notes a message that went to the application before the last restart, and does not expire after `ends`.
    pub(crate) fn restore(&mut self, now: Instant, id: DeliveryId, ends: UnixTime) {
        let at = self.find(id.sender, now);
        self.senders[at].restore(id.reference, ends);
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

    /// Takes a skip notice. Spec ORD-11.
    pub(crate) fn note_skip(&mut self, now: Instant, sender: Handle, skip: Skip) {
        let at = self.find(sender, now);
        self.senders[at].note_skip(now, skip, &mut self.ready);
    }

    /// Takes a message from the core.
    pub(crate) fn arrive(&mut self, now: Instant, message: Message, has_orig: bool) {
        let at = self.find(message.port.party(message.id.sender), now);
        if !self.senders[at].arrive(now, message, has_orig, &mut self.ready) {
            self.note_held(now, at);
        }
    }

    fn note_held(&mut self, now: Instant, at: usize) {
        let (sender, due) = (
            &mut self.senders[at],
            Sender::first_due(now, self.reports_gaps),
        );
        sender.due = Some(sender.due.map_or(due, |at| at.min(due)));
        self.due = Some(self.due.map_or(due, |at| at.min(due)));
    }

    /// Takes an unconfirmed message of the last run. Give all in their order of arrival, and then
    /// [end the replay](Self::end_replay). Spec ORD-10.
    pub(crate) fn replay(
        &mut self,
        now: Instant,
        message: Message,
        has_orig: bool,
        was_past_gap: bool,
    ) {
        let at = self.find(message.port.party(message.id.sender), now);
        self.senders[at].replay(now, message, (has_orig, was_past_gap), &mut self.ready);
    }

    pub(crate) fn end_replay(&mut self, now: Instant) {
        for at in 0..self.senders.len() {
            self.senders[at].end_replay(now, &mut self.ready);
            if !self.senders[at].is_idle() {
                self.note_held(now, at);
            }
        }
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

    pub(crate) fn take_ready(&mut self) -> Option<Ready> {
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
        let is_due = |sender: &&mut Sender| sender.due.is_some_and(|due| due <= now);
        for sender in self.senders.iter_mut().filter(is_due) {
            sender.give_up(now, &mut self.ready);
            if self.reports_gaps {
                sender.report_gaps(now, &mut notices);
            }
        }
        self.due = self.senders.iter().filter_map(|sender| sender.due).min();
        notices
    }
}
