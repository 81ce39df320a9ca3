//! The checks that follow a card. Unlike the core's, they have no common moment, and so last longer.
//! Spec RDV-9 to RDV-12.

use alloc::vec::Vec;
use core::net::SocketAddr;

use tom_core::api::SocketId;
use tom_core::entropy::Drbg;
use tom_core::time::{Instant, Span};
use tom_core::wire::punch::{Signal, search_check};

use super::record::{Card, Token};

const DURATION: Span = Span::from_secs(45);
const CHECK_EVERY: Span = Span::from_secs(1);
const SEARCHES: u8 = 3;
/// The driver closes an extra socket after 10 s without a check.
const BETWEEN_SEARCHES: Span = Span::from_secs(8);
const ROUND_INTERVAL: Span = Span::from_millis(20);
const CHECKS_PER_ROUND: u16 = 32;
/// Each budget refills at 1,000 checks a minute.
const REFILL_ONE: Span = Span::from_millis(60);
const CHECKS_AT_ONCE: u64 = 1_024;
const SEARCH_CHECKS_AT_ONCE: u64 = 4_096;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Path {
    pub(crate) socket: SocketId,
    pub(crate) remote: SocketAddr,
}

#[derive(Debug, Default)]
pub(super) struct Budget<const AT_ONCE: u64> {
    full_at: Instant,
}

impl<const AT_ONCE: u64> Budget<AT_ONCE> {
    pub(super) fn take(&mut self, now: Instant) -> bool {
        let has_one = self.full_at.since(now) < REFILL_ONE.times(AT_ONCE);
        if has_one {
            self.full_at = self.full_at.max(now).plus(REFILL_ONE);
        }
        has_one
    }
}

#[derive(Debug, Default)]
pub(super) struct Budgets {
    pub(super) checks: Budget<CHECKS_AT_ONCE>,
    searches: Budget<SEARCH_CHECKS_AT_ONCE>,
}

#[derive(Clone, Copy, Debug)]
struct PortSearch {
    /// How many have come before it.
    earlier: u8,
    token: Token,
    next_check: u16,
    due: Instant,
}

#[derive(Debug)]
pub(super) struct Punch {
    pub(super) end: Instant,
    due: Instant,
    /// The path over which the peer's last check came.
    pub(super) heard: Option<Path>,
    search: Option<PortSearch>,
}

impl Punch {
    pub(super) fn new(now: Instant, may_search: bool, rng: &mut Drbg) -> Self {
        let search = PortSearch {
            earlier: 0,
            token: rng.array(),
            next_check: 0,
            due: now,
        };
        Self {
            end: now.plus(DURATION),
            due: now,
            heard: None,
            search: may_search.then_some(search),
        }
    }

    pub(super) fn deadline(&self) -> Instant {
        self.search
            .map_or(self.due, |search| search.due.min(self.due))
    }

    /// The checks to the card's addresses that are due.
    pub(super) fn checks(
        &mut self,
        now: Instant,
        theirs: &Card,
        budgets: &mut Budgets,
    ) -> Vec<Path> {
        let mut paths = Vec::new();
        if now < self.due {
            return paths;
        }
        self.due = now.plus(CHECK_EVERY);
        let outside = theirs.signal.outside.map(SocketAddr::V4);
        let socket = SocketId::LISTENER;
        let listed = theirs.addresses.iter().copied().chain(outside);
        for path in listed
            .map(|remote| Path { socket, remote })
            .chain(self.heard)
        {
            if !paths.contains(&path) && budgets.checks.take(now) {
                paths.push(path);
            }
        }
        paths
    }

    /// The round of the port search that is due.
    pub(super) fn search(
        &mut self,
        now: Instant,
        [mut ours, theirs]: [Signal; 2],
        budgets: &mut Budgets,
        rng: &mut Drbg,
    ) -> Vec<Path> {
        let Some(mut search) = self.search.take_if(|search| search.due <= now) else {
            return Vec::new();
        };
        // The dialler is the end whose `answer` equals `second`. Each attempt draws that part anew, since a router
        // without a firewall for itself lets only one of the two parts succeed.
        let is_dialler = ours.token < theirs.token;
        ours.second = search.earlier > 0;
        ours.answer = if is_dialler {
            ours.second
        } else {
            !ours.second
        };
        ours.token = search.token;
        let numbers = search.next_check..search.next_check + CHECKS_PER_ROUND;
        let planned = numbers.map_while(|number| search_check(ours, theirs, number));
        let mut paths: Vec<Path> = planned
            .map(|(socket, remote)| Path { socket, remote })
            .collect();
        if paths.is_empty() {
            search.earlier += 1;
            search.token = rng.array();
            search.next_check = 0;
            search.due = now.plus(BETWEEN_SEARCHES);
        } else {
            search.next_check += CHECKS_PER_ROUND;
            search.due = now.plus(ROUND_INTERVAL);
        }
        self.search = (search.earlier < SEARCHES).then_some(search);
        paths.retain(|_| budgets.searches.take(now));
        paths
    }
}
