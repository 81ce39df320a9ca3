//! What a node's relay probes and audits say about the network. Spec MRT-10.

use crate::policy::{median, push_evicting};
use crate::time::{Instant, Short, Span};

const KEPT: usize = 32;
/// Each neighbour is probed about hourly, so even a node with two has a few samples in this time.
const RECENT: Span = Span::from_secs(3 * 3_600);

/// What a node's own tests of relays show. It makes none while the ring has fewer than six members.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Health {
    /// The number of test messages that the next two figures cover: the latest 32 of the past three hours.
    pub probes: u8,
    /// The percentage that were proven in time.
    pub delivered: Option<u8>,
    /// The median time until one was proven.
    pub delay: Option<Span>,
    /// The audits that this node has ordered since its start, and that the relay has passed.
    pub audits_passed: u32,
    /// Those that the relay has failed.
    pub audits_failed: u32,
}

#[derive(Clone, Copy, Debug)]
struct Probe {
    ended: Instant,
    /// `None`: it was lost.
    delay: Option<Short>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct HealthLog {
    probes: heapless::Vec<Probe, KEPT>,
    audits_passed: u32,
    audits_failed: u32,
}

impl HealthLog {
    pub(super) fn note_probe(&mut self, ended: Instant, delay: Option<Span>) {
        let delay = delay.map(Short::new);
        push_evicting(&mut self.probes, Probe { ended, delay });
    }

    pub(crate) const fn note_verdict(&mut self, passed: bool) {
        let count = if passed {
            &mut self.audits_passed
        } else {
            &mut self.audits_failed
        };
        *count = count.saturating_add(1);
    }

    pub(crate) fn report(&self, now: Instant) -> Health {
        let recent = self
            .probes
            .iter()
            .filter(|probe| now.since(probe.ended) < RECENT);
        let probes = recent.clone().count();
        let delays = recent.filter_map(|probe| Some(probe.delay?.span().as_millis()));
        let percent = (100 * delays.clone().count()).checked_div(probes);
        Health {
            probes: probes as u8,
            delivered: percent.map(|percent| percent as u8),
            delay: median::<_, KEPT>(delays).map(Span::from_millis),
            audits_passed: self.audits_passed,
            audits_failed: self.audits_failed,
        }
    }
}
