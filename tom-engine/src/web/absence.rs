//! What a tab does when its network or its page comes back. Spec WEB-12 and WEB-13.

use tom_core::identity::Keys;
use tom_core::time::{Instant, Span};

use super::Tab;
use super::failures::{MOST_FOR_A_NEW_NETWORK, TOLERATED};
use crate::noise::IDLE_TIMEOUT;

/// A longer gap between two inputs means that the page was frozen, or that the machine slept.
const FROZEN_AFTER: Span = Span::from_secs(3);
/// How long a peer has to answer. On a new network most links are dead, and otherwise most are good.
const PATIENCE_ON_A_NEW_NETWORK: Span = Span::from_secs(1);
const PATIENCE: Span = Span::from_secs(3);
/// A page that is shown again sooner than this has not been away.
const SHOWN_INTERVAL: Span = Span::from_secs(5);

/// What the browser says of the page and its network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum PageEvent {
    /// There is a network again, or another one.
    Online,
    /// There seems to be no network.
    Offline,
    /// The page is visible, or runs again.
    Shown,
    /// The page is out of sight, so it may be frozen or closed without a warning.
    Hidden,
}

#[derive(Debug, Default)]
pub(super) struct Absence {
    /// The wall time of the last input, since a tab's monotonic clock may stand still while the machine sleeps.
    last_input_ms: Option<u64>,
    last_shown: Option<Instant>,
}

impl<K: Keys + Clone> Tab<K> {
    /// Takes what the browser says of the page.
    pub fn page_event(&mut self, now: Instant, event: PageEvent) {
        self.advance(now);
        let now = self.now();
        match event {
            PageEvent::Offline => self.dials.failures.is_offline = true,
            PageEvent::Online => {
                self.dials.failures.is_offline = false;
                self.restart_dials();
                self.dials.failures.allow_more(now, MOST_FOR_A_NEW_NETWORK);
                // Only a responder answers keep-alives, so that end cannot check its link.
                self.close_where(|carrier| carrier.is_up && !carrier.is_initiator());
                self.check_links(PATIENCE_ON_A_NEW_NETWORK);
                self.channels.forget_asks();
                self.redial();
            }
            PageEvent::Hidden => {
                self.engine.messenger.deposit_now();
            }
            PageEvent::Shown => {
                let is_due = |last| now.since(last) >= SHOWN_INTERVAL;
                if self.absence.last_shown.is_none_or(is_due) {
                    self.absence.last_shown = Some(now);
                    self.resume();
                }
            }
        }
    }

    /// Comes before every input: packets that have waited in the browser must not make a dead link look alive.
    pub(super) fn advance(&mut self, now: Instant) {
        self.engine.advance(now);
        let unix_ms = self.engine.messenger.base.wall_clock_ms();
        let last_input_ms = self.absence.last_input_ms.replace(unix_ms);
        let gap = Span::from_millis(unix_ms.saturating_sub(last_input_ms.unwrap_or(unix_ms)));
        if gap <= FROZEN_AFTER {
            return;
        }
        if gap >= IDLE_TIMEOUT {
            self.restart_dials();
            // Their peers have given them up.
            self.close_where(|carrier| carrier.is_open());
            self.channels.forget_asks();
        }
        for noise in self
            .carriers
            .values_mut()
            .filter_map(|it| it.noise.as_mut())
        {
            // The answer may be waiting in the browser.
            noise.expect_no_answer();
        }
        self.resume();
    }

    fn resume(&mut self) {
        let now = self.now();
        self.dials.failures.allow_more(now, TOLERATED);
        self.check_links(PATIENCE);
        self.redial();
    }

    fn redial(&mut self) {
        self.continue_dials();
        let messenger = &mut self.engine.messenger;
        messenger.network.seeker.network_changed(messenger.base.now);
        messenger.base.wake();
    }
}
