//! A subscriber looks for others, in the directory and by their referrals, and asks them to be its peers. Spec TOP-3.

use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::subscription::Subscription;
use crate::context::Context;
use crate::directory::Directory;
use crate::sorted::SortedMap;

/// A subscriber asks others until this many have welcomed it, and again whenever it has fewer peers.
const WANTED_PEERS: usize = 4;
/// Of more candidates than this, the oldest are forgotten.
const MAX_CANDIDATES: usize = 64;
/// A search remembers no more than so many that it has asked, and then asks no others.
const MAX_ASKED: usize = 256;
/// After this long without an answer to a JOIN, the next candidate is asked.
const PATIENCE: Span = Span::from_secs(2);
/// The interval between lookups doubles from the first to the last.
const FIRST_INTERVAL: Span = Span::from_secs(1);
const LAST_INTERVAL: Span = Span::from_secs(3_600);
/// A subscriber without any peer gets no publications, so it never waits longer than this.
const LAST_INTERVAL_ALONE: Span = Span::from_secs(60);
/// After this long a new search begins, for one new peer.
const RENEW_AFTER: Span = Span::from_secs(3_600);

#[derive(Debug)]
pub(super) struct Search {
    began: Instant,
    /// The last is asked first, so that referrals lead away from the few that the directory lists.
    candidates: Vec<PublicKey>,
    /// Those who have been sent a JOIN, each with the end of the wait for its answer.
    asked: SortedMap<PublicKey, Instant>,
    /// How many more are to welcome this node.
    missing_welcomes: usize,
    /// The directory's number for the lookup that is under way.
    lookup: Option<u64>,
    last_lookup_at: Option<Instant>,
    interval: Span,
}

impl Search {
    /// The first search of a subscription.
    pub(super) const fn new(now: Instant) -> Self {
        Self {
            began: now,
            candidates: Vec::new(),
            asked: SortedMap::new(),
            missing_welcomes: WANTED_PEERS,
            lookup: None,
            last_lookup_at: None,
            interval: FIRST_INTERVAL,
        }
    }

    /// The search of each later hour.
    fn for_one_more(now: Instant) -> Self {
        Self {
            missing_welcomes: 1,
            interval: LAST_INTERVAL,
            ..Self::new(now)
        }
    }

    /// Looks for one more peer, among those whom the directory names now.
    pub(super) fn look_again(&mut self) {
        self.candidates.clear();
        self.missing_welcomes = self.missing_welcomes.max(1);
        self.last_lookup_at = None;
    }

    pub(super) fn retain_candidates(&mut self, is_wanted: impl FnMut(&PublicKey) -> bool) {
        self.candidates.retain(is_wanted);
    }

    pub(super) fn add_candidates(&mut self, subscribers: Vec<PublicKey>) {
        self.candidates.extend(subscribers);
        let excess = self.candidates.len().saturating_sub(MAX_CANDIDATES);
        self.candidates.drain(..excess);
    }

    pub(super) fn awaits_lookup(&self, lookup: u64) -> bool {
        self.lookup == Some(lookup)
    }

    pub(super) fn end_lookup(&mut self, now: Instant, subscribers: Vec<PublicKey>) {
        self.lookup = None;
        // Whoever has refused or kept silent may be asked again from now on.
        self.asked.retain(|_, wait_until| *wait_until > now);
        self.add_candidates(subscribers);
    }

    /// Ends the wait for a subscriber's answer. Returns false if it has not been asked.
    pub(super) fn note_answer(&mut self, now: Instant, from: &PublicKey) -> bool {
        let Some(wait_until) = self.asked.get_mut(from) else {
            return false;
        };
        *wait_until = now;
        true
    }

    pub(super) const fn note_new_peer(&mut self) {
        self.missing_welcomes = self.missing_welcomes.saturating_sub(1);
    }

    /// When the wait ends, for each JOIN whose answer is still awaited.
    fn open_waits(&self, now: Instant) -> impl Iterator<Item = Instant> {
        let waits = self.asked.values().copied();
        waits.filter(move |wait_until| *wait_until > now)
    }
}

impl Subscription {
    pub(super) fn seek_peers(&mut self, cx: &mut dyn Context, directory: &mut Directory) {
        let now = cx.now();
        if self.alarm.check(now, self.search.began.plus(RENEW_AFTER)) {
            self.search = Search::for_one_more(now);
        }
        self.ask_candidates(cx);
        if let Some(lost) = self.lost.next_to_ask(now, &mut self.alarm) {
            self.search.asked.insert(lost, now.plus(PATIENCE));
            self.topic.send_join(cx, lost);
        }
        if let Some(first_wait_ends) = self.search.open_waits(now).min() {
            self.alarm.ring_by(first_wait_ends);
        }
        if self.is_lookup_due(now) {
            self.begin_lookup(cx, directory);
        } else if self.lacking_peers() == 0 {
            // When a peer goes, the next lookup comes soon.
            self.search.interval = FIRST_INTERVAL;
        }
    }

    const fn lacking_peers(&self) -> usize {
        WANTED_PEERS.saturating_sub(self.peers.len())
    }

    /// Sends JOINs until as many answers are awaited as peers are missing.
    fn ask_candidates(&mut self, cx: &mut dyn Context) {
        let now = cx.now();
        let own = cx.address();
        let missing = self.lacking_peers().max(self.search.missing_welcomes);
        let search = &mut self.search;
        let mut awaited = search.open_waits(now).count();
        while awaited < missing
            && search.asked.len() < MAX_ASKED
            && let Some(candidate) = search.candidates.pop()
        {
            let is_known =
                self.peers.contains_key(&candidate) || search.asked.contains_key(&candidate);
            if candidate == own || is_known {
                continue;
            }
            search.asked.insert(candidate, now.plus(PATIENCE));
            awaited += 1;
            self.topic.send_join(cx, candidate);
        }
    }

    fn pause_between_lookups(&self) -> Span {
        if self.peers.is_empty() {
            self.search.interval.min(LAST_INTERVAL_ALONE)
        } else {
            self.search.interval
        }
    }

    /// Each search begins with a lookup. More follow while peers are lacking and no answer is awaited.
    fn is_lookup_due(&mut self, now: Instant) -> bool {
        let Some(last_lookup_at) = self.search.last_lookup_at else {
            return true;
        };
        let awaits_answer = self.search.open_waits(now).next().is_some();
        if self.lacking_peers() == 0 || awaits_answer {
            return false;
        }
        let next_lookup_at = last_lookup_at.plus(self.pause_between_lookups());
        self.alarm.check(now, next_lookup_at)
    }

    fn begin_lookup(&mut self, cx: &mut dyn Context, directory: &mut Directory) {
        let now = cx.now();
        self.alarm.ring_by(now.plus(self.pause_between_lookups()));
        // A lookup for which the directory has no room counts as one that has found nobody.
        self.search.lookup = directory.look_for(cx, self.topic.listed_as(), &[]).ok();
        self.search.last_lookup_at = Some(now);
        self.search.interval = self.search.interval.times(2).min(LAST_INTERVAL);
        // The directory has had its turn in this round.
        cx.wake();
    }
}
