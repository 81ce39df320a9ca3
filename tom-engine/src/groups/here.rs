//! A member says that it is here, and learns from the answers what it has missed. Spec GRP-10, GRP-11.

use alloc::vec::Vec;

use tom_core::entropy::Drbg;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::HOUR;
use super::frames::{Route, tell_live};
use super::group::Group;
use super::peers::KEEPERS;
use super::sync::{FEW_ENTRIES, NO_MORE, SYNC_PATIENCE, entries_at};
use crate::api::GroupState;
use crate::context::Context;
use crate::wire::group::{Frame, MAX_ITEMS, Sums};
use crate::wire::roster::ShortId;

/// This long after a member's answer, the entries that it has are here too.
pub(super) const CAUGHT_UP_AFTER: Span = Span::from_secs(60);
/// Catching up begins after this long.
const FIRST_ROUND_AFTER: Span = Span::from_secs(1);
/// The pause after the first round. It doubles with every second round.
const FIRST_PAUSE: Span = Span::from_secs(2);
/// After an answer with news, the next round comes within this time.
const PAUSE_AFTER_NEWS: Span = SYNC_PATIENCE.times(2);
/// After this many rounds a member waits for the next hour, even without answers.
const MAX_ROUNDS: u32 = 10;
/// Each round asks this many members at random.
const ASKED_AT_RANDOM: usize = 3;
/// A member has caught up once this many have had nothing more for it.
const ENOUGH_ANSWERS: usize = 2;
/// A HERE is answered with a HERE no more often, since two nodes could otherwise do so to each other without end.
const ECHO_PAUSE: Span = Span::from_secs(1);
/// The most HAVEs in the answer to one HERE.
const MAX_HAVES: usize = 8;

/// What a HERE says.
pub(super) struct Here {
    sums: Sums,
    view: Vec<ShortId>,
}

impl Here {
    /// Its sums cover the posts that have this addressee.
    pub(super) fn of(group: &Group, addressee: &PublicKey) -> Self {
        Self {
            sums: group.posts.sums_for(addressee),
            view: group.roster.view(),
        }
    }

    pub(super) fn frame(&self) -> Frame<'_> {
        Frame::Here {
            sums: self.sums,
            view: &self.view,
        }
    }
}

/// The rounds in which this node says HERE, until enough members have answered.
#[derive(Debug, Default)]
pub(super) struct CatchingUp {
    /// When the next round is due. A group that was restored has none yet, and begins at once.
    round_at: Option<Instant>,
    round: u32,
    /// Who has answered that there is nothing more.
    answered: Vec<PublicKey>,
    /// Who has had posts that this node lacked. It is asked again, since it may have more.
    source: Option<PublicKey>,
    /// When a HERE was last answered with another.
    last_echo: Option<Instant>,
    /// When the first of this hour's answers came.
    first_answer: Option<Instant>,
}

impl CatchingUp {
    pub(super) fn begin(&mut self, now: Instant) {
        self.round_at = Some(now.plus(FIRST_ROUND_AFTER));
        self.round = 0;
        self.answered.clear();
    }

    /// Whether this node has lately compared its roster with another member's.
    pub(super) fn is_caught_up(&self, now: Instant) -> bool {
        self.first_answer
            .is_some_and(|at| (CAUGHT_UP_AFTER..HOUR).contains(&now.since(at)))
    }

    fn note_answer(&mut self, now: Instant, from: PublicKey, has_news: bool) {
        if self.first_answer.is_none_or(|at| now.since(at) >= HOUR) {
            self.first_answer = Some(now);
        }
        if has_news && self.round < MAX_ROUNDS {
            // The earlier answers were wrong that there is nothing more.
            self.answered.clear();
            self.source = Some(from);
            if let Some(at) = self.round_at {
                self.round_at = Some(at.min(now.plus(PAUSE_AFTER_NEWS)));
            }
        } else if self.answered.len() < ENOUGH_ANSWERS && !self.answered.contains(&from) {
            self.answered.push(from);
        }
    }

    /// Whom this round asks. `others` are the other members, in the order of rank.
    fn choose(
        &mut self,
        rng: &mut Drbg,
        mut others: Vec<PublicKey>,
        inviter: Option<PublicKey>,
    ) -> Vec<PublicKey> {
        let mut asked = Vec::new();
        if let Some(source) = self.source.take() {
            asked.push(source);
        }
        if let Some(inviter) = inviter {
            asked.push(inviter);
        }
        if self.round == 0 {
            let keepers = others.len().min(KEEPERS);
            asked.extend(others.drain(..keepers));
        }
        if planted!(asks_only_keepers) {
            return asked;
        }
        for _ in 0..others.len().min(ASKED_AT_RANDOM) {
            let place = rng.below(others.len() as u64) as usize;
            asked.push(others.swap_remove(place));
        }
        asked
    }

    /// Counts a round, and returns when the next is due.
    fn count_round(&mut self, now: Instant) -> Instant {
        let pause = FIRST_PAUSE.times(1 << (self.round / 2));
        self.round += 1;
        now.plus(pause)
    }

    /// Ends the rounds, and returns when they begin again.
    fn rest(&mut self, now: Instant) -> Instant {
        self.round = 0;
        self.answered.clear();
        now.plus(HOUR)
    }
}

impl Group {
    /// Spec GRP-10.
    pub(super) fn say_here_if_due(&mut self, cx: &mut dyn Context, rng: &mut Drbg) {
        let now = cx.now();
        let round_at = self.catching_up.round_at.unwrap_or(now);
        if self.state == GroupState::Left || !self.alarm.check(now, round_at) {
            return;
        }
        let own = cx.address();
        let others: Vec<PublicKey> = self
            .current
            .keys_by_rank()
            .filter(|key| *key != own)
            .collect();
        let has_enough_answers =
            self.catching_up.answered.len() >= others.len().min(ENOUGH_ANSWERS);
        let has_caught_up = self.state == GroupState::Member && has_enough_answers;
        // A node that is joining may know of no member but its inviter.
        let inviter = (self.state == GroupState::Joining).then_some(self.part.inviter);
        let asked = self.catching_up.choose(rng, others, inviter);

        let next_round = if has_caught_up || self.catching_up.round >= MAX_ROUNDS {
            self.catching_up.rest(now)
        } else {
            let here = Here::of(self, &own);
            for member in asked {
                tell_live(cx, &self.id, member, &here.frame());
            }
            self.catching_up.count_round(now)
        };
        self.catching_up.round_at = Some(next_round);
        self.alarm.ring_by(next_round);
    }

    /// Compares rosters with anybody, and posts with a member. Spec GRP-11.
    pub(super) fn on_here(
        &mut self,
        cx: &mut dyn Context,
        rng: &mut Drbg,
        from: PublicKey,
        sums: &Sums,
        view: &[ShortId],
    ) {
        self.compare_rosters(cx, from, view);
        if self.state != GroupState::Member {
            return;
        }
        let Some(peer) = self.peers.get_mut(&from) else {
            // It is no member.
            return;
        };
        peer.note_returned(cx.now());

        let mut ids = self.posts.differing_from(&from, sums);
        // If there are too many for one answer, each answer names others.
        let first = rng.below(ids.len().max(1) as u64) as usize;
        ids.rotate_left(first);
        if ids.is_empty() {
            // An empty answer tells it that there is nothing more.
            tell_live(
                cx,
                &self.id,
                from,
                &Frame::Have {
                    prove: false,
                    ids: &[],
                },
            );
        }
        for ids in ids.chunks(MAX_ITEMS).take(MAX_HAVES) {
            tell_live(cx, &self.id, from, &Frame::Have { prove: false, ids });
        }
    }

    /// Asks a peer for the entries that this node lacks, and tells it of those that it lacks.
    fn compare_rosters(&mut self, cx: &mut dyn Context, peer: PublicKey, view: &[ShortId]) {
        let now = cx.now();
        if !self.roster.knows(view) {
            self.pull_from(now, peer);
        }
        let lacked = self.places_lacked_by(&peer, view);
        if lacked.is_empty() || (!self.is_member(&peer) && planted!(tells_the_removed_once)) {
            return;
        }
        if lacked.len() <= FEW_ENTRIES {
            let entries = &entries_at(&self.roster, &lacked);
            tell_live(
                cx,
                &self.id,
                peer,
                &Frame::Entries {
                    next: NO_MORE,
                    entries,
                },
            );
        } else if self
            .catching_up
            .last_echo
            .is_none_or(|at| now.since(at) >= ECHO_PAUSE)
        {
            // This node's view makes the peer ask for them.
            self.catching_up.last_echo = Some(now);
            let here = Here::of(self, &cx.address());
            tell_live(cx, &self.id, peer, &here.frame());
        }
    }

    /// Asks for the posts that this node lacks. With `prove` a HAVE is a keeper's offer, which gets receipts for the
    /// others. Without, it answers a HERE. Spec GRP-11.
    pub(super) fn on_have(
        &mut self,
        cx: &mut dyn Context,
        from: PublicKey,
        prove: bool,
        ids: &[ShortId],
    ) {
        let now = cx.now();
        self.wanted
            .keep_only(now, |id| !self.posts.all.contains(id));
        let route = Route {
            peer: from,
            is_live: true,
        };
        let mut wanted = Vec::new();
        for id in ids {
            if let Some(held) = self.posts.all.get_mut(id) {
                if prove {
                    self.receipts.prove(cx, held, route);
                }
            } else if self.wanted.should_ask(now, *id, from) {
                wanted.push(*id);
            }
        }
        let has_news = !wanted.is_empty();
        if !prove {
            self.catching_up.note_answer(now, from, has_news);
        }
        if has_news {
            tell_live(cx, &self.id, from, &Frame::Want(&wanted));
        }
    }
}
