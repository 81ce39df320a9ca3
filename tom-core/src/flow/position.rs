//! A message's place in the queue of its recipient.

use super::IfHeap;
use crate::bounded::{BLOCK, Idx};
use crate::config::CARRIED_BY_ALL;
use crate::delivery::Message;
use crate::time::Span;
use crate::wire::Window;

/// A message that is missing gets so many copies in quick succession. Spec FLW-7, FLW-13.
pub(super) const QUICK_COPIES: u32 = 10;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Stage {
    /// The window does not apply to it.
    #[default]
    Exempt,
    Waiting,
    /// It counts as in flight, and its next copy has not left yet.
    Released,
    Sent,
    /// It seems to wait for the recipient's application, and so does not count.
    Arrived,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Position {
    pub(super) before: Idx,
    pub(super) after: Idx,
    /// It grows in the order of writing, and wraps around.
    pub(super) number: u32,
    blocks: u16,
    /// It is sealed, and longer than what every relay carries.
    pub(super) long: bool,
    /// The blocks of long messages that were in flight once it was released.
    pub(super) long_blocks: u16,
    pub(super) stage: Stage,
    /// Its last copy is known not to be on its way any more.
    pub(super) lost: bool,
    /// Its recipient holds it back for a gap, so its round trip says nothing about the path.
    pub(super) held_back: bool,
    /// It is sealed in a session whose window is the narrow one.
    pub(super) has_narrow_window: bool,
    /// It was written in an earlier run.
    pub(super) is_restored: bool,
    /// If it is short and later ones have arrived: the time for one copy and its proof. Otherwise 0.
    repair_ms: u16,
}

impl Position {
    pub(super) const fn blocks(self) -> u32 {
        self.blocks as u32
    }

    pub(super) const fn bytes(self) -> u32 {
        self.blocks() * BLOCK as u32
    }

    pub(super) fn sized_for(self, message: &Message) -> Self {
        Self {
            blocks: u16::try_from(message.envelope.blocks()).unwrap_or(u16::MAX),
            long: message.is_sealed() && message.envelope.len() > CARRIED_BY_ALL,
            ..self
        }
    }

    pub(super) fn note_overtaken(&mut self, wait: Span) {
        if !self.long {
            self.repair_ms = u16::try_from(wait.as_millis()).unwrap_or(0);
        }
    }

    pub(super) const fn is_in_flight(self) -> bool {
        matches!(self.stage, Stage::Released | Stage::Sent)
    }
}

impl Message {
    /// The wait for its proof while later messages are held back for it.
    #[inline]
    pub(crate) fn repair_wait(&self) -> Option<Span> {
        let first = self.position.get()?.repair_ms;
        (first > 0 && self.sends < QUICK_COPIES)
            .then(|| Span::from_millis(first.into()).times(1 + u64::from(self.sends / 5)))
    }
}

impl IfHeap<Position> {
    /// Whether the message waits for the window.
    #[inline]
    pub(crate) fn waits(&self) -> bool {
        self.get()
            .is_some_and(|position| position.stage == Stage::Waiting)
    }

    #[cfg(feature = "open")]
    pub(crate) fn is_restored(&self) -> bool {
        self.get().is_some_and(|position| position.is_restored)
    }

    /// The next message of its queue.
    pub(crate) fn after(&self) -> Option<Idx> {
        self.get()?.after.some()
    }

    #[inline]
    pub(crate) fn note_sent(&mut self) {
        if let Some(position) = self.get_mut() {
            position.lost = false;
            if position.stage == Stage::Released {
                position.stage = Stage::Sent;
            }
        }
    }

    #[inline]
    pub(crate) fn note_window(&mut self, window: Window) {
        if let Some(position) = self.get_mut() {
            position.has_narrow_window = window == Window::Narrow;
        }
    }

    #[inline]
    pub(crate) fn note_lost(&mut self) {
        if let Some(position) = self.get_mut() {
            position.lost = true;
        }
    }
}
