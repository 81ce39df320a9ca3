//! What this node's cards say about it. Spec RDV-8.

use alloc::vec::Vec;
use core::net::{SocketAddr, SocketAddrV4};

use tom_core::time::{Instant, Span};
use tom_core::wire::punch::{Mapping, Signal};

use super::Surroundings;
use super::record::Card;

/// With so few, two fresh reports outvote the old ones.
const MAX_REPORTS: usize = 4;
/// A NAT with several addresses, or a board that lies, must not make a node write all the time. So the pause between
/// two changes doubles up to the longest, until the address has been calm or has brought a link. Spec RDV-7.
const FIRST_PAUSE: Span = Span::from_millis(250);
const LONGEST_PAUSE: Span = Span::from_secs(600);
const CALM_AFTER: Span = Span::from_secs(1_800);

/// Where one of the board's nodes has seen this one.
#[derive(Clone, Copy, Debug)]
struct Report {
    by: SocketAddr,
    at: SocketAddrV4,
}

#[derive(Debug, Default)]
pub(super) struct Whereabouts {
    /// The newest comes last.
    reports: Vec<Report>,
    /// Without its tokens.
    pub(super) card: Card,
    changed: Instant,
    pause: Span,
}

impl Whereabouts {
    pub(super) fn note(&mut self, by: SocketAddr, at: SocketAddrV4) {
        self.reports.retain(|report| report.by != by);
        if self.reports.len() == MAX_REPORTS {
            self.reports.remove(0);
        }
        self.reports.push(Report { by, at });
    }

    /// The card has brought a link, so it was no lie.
    pub(super) const fn confirm(&mut self) {
        self.pause = Span::ZERO;
    }

    /// How many report this IP address, and how many this port too.
    fn votes(&self, at: &SocketAddrV4) -> (usize, usize) {
        let same_ip = self
            .reports
            .iter()
            .filter(|report| report.at.ip() == at.ip());
        let same_port = same_ip.clone().filter(|report| report.at == *at);
        (same_ip.count(), same_port.count())
    }

    fn signal(&self) -> Signal {
        let mut signal = self.card.signal;
        let all = self.reports.iter().map(|report| report.at);
        let Some(best) = all.max_by_key(|at| self.votes(at)) else {
            return signal;
        };
        let has_same_ip = signal.outside.is_some_and(|known| known.ip() == best.ip());
        signal.mapping = match self.votes(&best) {
            (0 | 1, _) => return signal,
            (_, 2..) => Mapping::Stable,
            // Yet another port is no news.
            _ if has_same_ip && signal.mapping == Mapping::Varying => return signal,
            _ => Mapping::Varying,
        };
        signal.outside = Some(best);
        signal
    }

    /// Returns whether the card has changed.
    pub(super) fn update(&mut self, around: &Surroundings<'_>) -> bool {
        // The board has no say in this node's own addresses.
        if around.addresses != self.card.addresses {
            self.pause = Span::ZERO;
        }
        let mut signal = self.signal();
        signal.search = around.traversal.is_some_and(|it| it.search);
        signal.low = around.traversal.is_some_and(|it| it.low_ports);
        let is_same = signal == self.card.signal && around.addresses == self.card.addresses;
        let calm = around.now.since(self.changed);
        if is_same || calm < self.pause {
            return false;
        }
        self.pause = if calm < CALM_AFTER {
            self.pause.times(2).clamp(FIRST_PAUSE, LONGEST_PAUSE)
        } else {
            FIRST_PAUSE
        };
        self.changed = around.now;
        self.card.signal = signal;
        self.card.addresses = around.addresses.to_vec();
        true
    }
}
