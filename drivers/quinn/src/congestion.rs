//! Lets QUIC use the core's congestion controller. Spec QLK-12.

use std::any::Any;
use std::sync::Arc;
use std::time::Instant;

use quinn::congestion::{Controller, ControllerFactory};
use quinn_proto::RttEstimator;
use tom_core::{Bbr, Delivery};

/// Four packets, so that delayed ACKs do not stall a sender.
const LEAST_WINDOW: u32 = 6_000;

#[derive(Debug)]
pub(crate) struct Factory;

impl ControllerFactory for Factory {
    fn build(self: Arc<Self>, now: Instant, current_mtu: u16) -> Box<dyn Controller> {
        Box::new(Adapter {
            bbr: Bbr::new(LEAST_WINDOW),
            start: now,
            in_flight: 0,
            mtu: current_mtu,
        })
    }
}

#[derive(Clone, Debug)]
struct Adapter {
    bbr: Bbr,
    start: Instant,
    /// After the last batch of ACKs.
    in_flight: u32,
    mtu: u16,
}

fn saturated(bytes: u64) -> u32 {
    u32::try_from(bytes).unwrap_or(u32::MAX)
}

impl Adapter {
    fn time(&self, at: Instant) -> tom_core::time::Instant {
        let millis = at.saturating_duration_since(self.start).as_millis();
        tom_core::time::Instant::from_millis(u64::try_from(millis).unwrap_or(u64::MAX))
    }
}

impl Controller for Adapter {
    fn on_ack(
        &mut self,
        now: Instant,
        sent: Instant,
        bytes: u64,
        app_limited: bool,
        _rtt: &RttEstimator,
    ) {
        let delivery = Delivery {
            bytes: saturated(bytes),
            sent: Some(self.time(sent)),
            in_flight: self.in_flight,
            is_limited: !app_limited,
        };
        self.bbr.on_delivery(self.time(now), delivery);
    }

    fn on_end_acks(&mut self, _now: Instant, in_flight: u64, _app_limited: bool, _: Option<u64>) {
        self.in_flight = saturated(in_flight);
    }

    fn on_congestion_event(
        &mut self,
        now: Instant,
        sent: Instant,
        is_persistent: bool,
        lost_bytes: u64,
    ) {
        let now = self.time(now);
        let sent = self.time(sent);
        let is_marked = lost_bytes == 0;
        if is_persistent {
            self.bbr.on_silence();
        } else if is_marked {
            self.bbr.on_overflow(now, sent);
        } else {
            self.bbr.on_loss(now, sent, saturated(lost_bytes));
        }
    }

    fn on_mtu_update(&mut self, new_mtu: u16) {
        self.mtu = new_mtu;
    }

    /// QUIC sends nothing unless a whole packet fits beside what is in flight, and packets may be far longer than usual.
    fn window(&self) -> u64 {
        u64::from(self.bbr.window()).max(4 * u64::from(self.mtu))
    }

    fn clone_box(&self) -> Box<dyn Controller> {
        Box::new(self.clone())
    }

    fn initial_window(&self) -> u64 {
        Bbr::new(LEAST_WINDOW).window().into()
    }

    fn into_any(self: Box<Self>) -> Box<dyn Any> {
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // Covers: QLK-12
    #[test]
    fn a_mark_cuts_the_window_and_a_lone_loss_does_not() {
        let now = tokio::time::Instant::now().into_std();
        let mut controller = Arc::new(Factory).build(now, 1_200);
        let initial = controller.initial_window();
        controller.on_congestion_event(now, now, false, 1_200);
        assert_eq!(controller.window(), initial);
        controller.on_congestion_event(now, now, false, 0);
        assert!(controller.window() <= initial * 8 / 10);
        controller.on_congestion_event(now, now, true, 1_200);
        assert_eq!(controller.window(), u64::from(LEAST_WINDOW));
    }
}
