//! How much of a recipient's live messages may be in flight, and when the next may leave. Spec PRT-11, BBR-9.

use super::bbr::Bbr;
use crate::bounded::BLOCK;
use crate::time::{Instant, Span};

/// Eight segments, so that later ones show the loss of one.
const LEAST_WINDOW: u32 = 40 * BLOCK as u32;
/// A sender that has paused may catch up by this long, which covers a late timer, or by the least window.
const BURST_MICROS: u64 = 4_000;
/// A way is *wide* from a window of this size on, which takes about 300 short segments, and until it has half of it.
const WIDE_WINDOW: u32 = 384 << 10;
/// Long segments may be what has shrunk the window, so they are not tried again for this long.
const NARROW_FOR: Span = Span::from_secs(60);

#[derive(Clone, Copy, Debug)]
enum Width {
    Narrow { until: Instant },
    Wide,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct LiveWindow {
    pub(super) bbr: Bbr,
    next_send_micros: u64,
    width: Width,
    /// The last proof was that of a message which had been sent again.
    pub(super) has_proven_retry: bool,
}

impl Default for LiveWindow {
    fn default() -> Self {
        Self {
            bbr: Bbr::new(LEAST_WINDOW),
            next_send_micros: 0,
            has_proven_retry: false,
            width: Width::Narrow {
                until: Instant::ZERO,
            },
        }
    }
}

impl LiveWindow {
    pub(super) fn blocks(&self) -> u32 {
        self.bbr.window() / BLOCK as u32
    }

    pub(super) const fn next_send(&self) -> Instant {
        Instant::from_millis(self.next_send_micros / 1_000)
    }

    /// Spec BBR-11.
    pub(super) fn is_wide(&self) -> bool {
        matches!(self.width, Width::Wide) && self.bbr.usual_window() >= WIDE_WINDOW / 2
    }

    fn update_width(&mut self, now: Instant) {
        match self.width {
            Width::Narrow { until } if now >= until && self.bbr.usual_window() >= WIDE_WINDOW => {
                self.width = Width::Wide;
            }
            Width::Wide if !self.is_wide() => {
                let until = now.plus(NARROW_FOR);
                self.width = Width::Narrow { until };
            }
            Width::Narrow { .. } | Width::Wide => {}
        }
    }

    pub(super) fn note_sent(&mut self, now: Instant, bytes: u32) {
        self.update_width(now);
        let burst = self.bbr.pause_micros(LEAST_WINDOW).max(BURST_MICROS);
        let now_micros = now.as_millis().saturating_mul(1_000);
        // What passes the pace by is not made up for.
        let start = self.next_send_micros.clamp(
            now_micros.saturating_sub(burst),
            now_micros.saturating_add(burst),
        );
        self.next_send_micros = start.saturating_add(self.bbr.pause_micros(bytes));
    }
}

#[cfg(test)]
mod tests {
    use super::super::bbr::Delivery;
    use super::*;

    /// Doubles the window until it is wide enough, and sends.
    fn open(live: &mut LiveWindow, now: Instant) {
        while live.bbr.window() < WIDE_WINDOW {
            let delivery = Delivery {
                bytes: live.bbr.window(),
                sent: None,
                in_flight: 0,
                is_limited: true,
            };
            live.bbr.on_delivery(now, delivery);
        }
        live.note_sent(now, 1);
    }

    // Covers: BBR-11
    #[test]
    fn a_way_that_has_stopped_being_wide_stays_narrow_for_a_minute() {
        let mut live = LiveWindow::default();
        live.note_sent(Instant::ZERO, 1);
        assert!(!live.is_wide());
        open(&mut live, Instant::ZERO);
        assert!(live.is_wide());

        live.bbr.on_silence();
        assert!(!live.is_wide());
        live.note_sent(Instant::ZERO, 1);
        open(&mut live, Instant::from_millis(59_000));
        assert!(!live.is_wide());
        open(&mut live, Instant::from_millis(60_000));
        assert!(live.is_wide());
    }
}
