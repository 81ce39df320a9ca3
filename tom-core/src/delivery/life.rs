//! Which expiries follow the steps of the node's time. Spec: conventions, "A life that never grows".

use crate::api::Dating;
use crate::flow::IfHeap;

/// A step that is undone leaves an error of a few seconds.
const TOLERANCE_SECS: u32 = 60;

/// Who has set a message's expiry.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Life {
    /// Whether the application has chosen the lifetime.
    is_chosen: bool,
    /// The expiry that an earlier run has set. 0: this run has.
    earlier_expiry: u32,
}

impl IfHeap<Life> {
    #[inline(always)]
    pub(crate) const fn dated(dating: Dating, expiry: u32) -> Self {
        Self::new(Life {
            is_chosen: dating.is_chosen,
            earlier_expiry: if dating.is_of_earlier_run { expiry } else { 0 },
        })
    }

    /// Only the run that saw the time go back knows which step would undo that.
    #[inline(always)]
    pub(super) const fn restored(is_chosen: bool, was_in_doubt: bool, expiry: u32) -> Self {
        Self::new(Life {
            is_chosen,
            earlier_expiry: if was_in_doubt { u32::MAX } else { expiry },
        })
    }

    #[inline(always)]
    pub(super) fn is_chosen(self) -> bool {
        self.get().is_some_and(|life| life.is_chosen)
    }
}

impl super::Message {
    /// Whether its chosen life may be over, since the time has gone back and so cannot tell how long the node was off.
    /// It must not leave then. Spec CON-30.
    #[inline(always)]
    pub(crate) fn is_life_in_doubt(&self) -> bool {
        self.life.get().is_some_and(|life| {
            life.is_chosen && life.earlier_expiry.saturating_sub(self.expiry) > TOLERANCE_SECS
        })
    }

    /// Whether an earlier run has chosen its life, and the clock may have stood still since. Spec CON-32.
    #[cfg(feature = "open")]
    #[inline]
    pub(crate) fn awaits_second_clock(&self, cx: &crate::context::Context<'_>) -> bool {
        let life = self.life.get();
        life.is_some_and(|life| life.is_chosen && life.earlier_expiry != 0)
            && cx.clock.may_have_stood_still(cx.now)
    }

    /// How far its expiry follows a step, if its life must not grow. Spec CON-29.
    #[cfg(feature = "open")]
    pub(super) fn limited_step(
        &self,
        contacts: &crate::session::Contacts<'_>,
        by: i64,
    ) -> Option<i64> {
        use crate::flow::{Size, size_of_peer};

        let life = self.life.get().filter(|life| life.earlier_expiry != 0)?;
        let is_command = self.purpose == super::Purpose::Application
            && size_of_peer(contacts, self.contact) == Size::Small;
        let moved_back = life.earlier_expiry.saturating_sub(self.expiry);
        (life.is_chosen || is_command).then_some(by.min(moved_back.into()))
    }
}
