//! Notices that this machine has moved to another network, lost it, or slept.
//!
//! The list of own addresses is read every second: that takes some microseconds, and works on every system.
//! Android denies it, so there the default routes stand in.

use std::net::IpAddr;

use tokio::time::Instant as Moment;
use tom_core::time::{Instant, Span};

/// A longer gap means that the machine slept, and its links may have timed out.
const SLEPT: Span = Span::from_secs(3);

/// How the network has changed since the last check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    /// Nothing.
    Same,
    /// Only loopback addresses are left.
    Gone,
    /// It has other addresses, has them again, or has slept.
    New,
}

/// This machine's network as it was last seen.
#[derive(Debug)]
pub(crate) struct Network {
    addrs: Vec<IpAddr>,
    /// The same moment on a clock that counts sleep and on one that does not.
    seen: (Instant, Moment),
}

impl Network {
    pub(crate) fn new(now: Instant) -> Self {
        Self {
            addrs: own_addresses(),
            seen: (now, Moment::now()),
        }
    }

    /// Where others may reach this machine, in order of their numbers.
    pub(crate) fn addresses(&self) -> &[IpAddr] {
        &self.addrs
    }

    pub(crate) fn check(&mut self, now: Instant) -> Change {
        self.compare(own_addresses(), (now, Moment::now()))
    }

    fn compare(&mut self, addrs: Vec<IpAddr>, seen: (Instant, Moment)) -> Change {
        let awake = seen.1.saturating_duration_since(self.seen.1).as_millis();
        let awake = Span::from_millis(u64::try_from(awake).unwrap_or(u64::MAX));
        // On Windows both clocks count sleep, so there any long gap between two checks counts.
        let awake = if cfg!(windows) {
            awake.min(SLEPT)
        } else {
            awake
        };
        let slept = seen.0.since(self.seen.0).as_millis() > awake.as_millis() + SLEPT.as_millis();
        self.seen = seen;
        let same = addrs == self.addrs;
        self.addrs = addrs;
        match (same && !slept, self.addrs.is_empty()) {
            (true, _) => Change::Same,
            (false, true) => Change::Gone,
            (false, false) => Change::New,
        }
    }
}

/// The addresses of all running interfaces, except loopback and link-local ones.
fn own_addresses() -> Vec<IpAddr> {
    let Ok(all) = if_addrs::get_if_addrs() else {
        return crate::address::default_sources();
    };
    let mut addrs: Vec<IpAddr> = all
        .iter()
        .filter(|card| card.is_oper_up() && !card.is_loopback() && !card.is_link_local())
        .map(if_addrs::Interface::ip)
        .collect();
    addrs.sort_unstable();
    addrs.dedup();
    addrs
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_change_is_told_once_and_a_sleep_too() {
        let (home, away) = (
            vec!["192.0.2.1".parse().unwrap()],
            vec!["198.51.100.1".parse().unwrap()],
        );
        let begin = Moment::now();
        let at = |now: u64, awake: u64| {
            let awake = begin + Duration::from_secs(awake);
            (Instant::from_millis(now * 1_000), awake)
        };
        let mut network = Network {
            addrs: home.clone(),
            seen: at(0, 0),
        };
        assert_eq!(network.compare(home.clone(), at(1, 1)), Change::Same);
        assert_eq!(network.compare(away.clone(), at(2, 2)), Change::New);
        assert_eq!(network.compare(away.clone(), at(3, 3)), Change::Same);
        assert_eq!(network.compare(Vec::new(), at(4, 4)), Change::Gone);
        assert_eq!(network.compare(Vec::new(), at(5, 5)), Change::Same);
        assert_eq!(network.compare(away.clone(), at(6, 6)), Change::New);
        // A process that was held up is not a machine that slept.
        assert_eq!(network.compare(away.clone(), at(66, 66)), Change::Same);
        assert_eq!(network.compare(away.clone(), at(126, 67)), Change::New);
        assert_eq!(network.compare(away, at(127, 68)), Change::Same);
    }
}
