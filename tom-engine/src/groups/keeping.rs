//! What outlasts a post's day: another's post until a program has handled it, and the outcome of an own one.
//! Spec GRP-31, GRP-32.

use alloc::vec::Vec;

use tom_core::time::Span;

use super::held::{Held, Keeping};
use super::posts::Posts;
use super::{DAY, record};
use crate::api::Hex;
use crate::context::{Alarm, Context};
use crate::wire::roster::ShortId;

/// The most outcomes of own posts in one group.
pub(super) const MAX_OUTCOMES: usize = 1_024;
/// A group's description names this many of those that are news.
const MAX_NAMED: usize = 16;
/// Added to the rank of an outcome that is news, so that all others make room first.
const NEWS: u64 = 1 << 63;

impl Held {
    /// Of too many outcomes, the lowest goes.
    pub(super) fn rank_as_outcome(&self) -> (u64, ShortId) {
        let is_news = self.keeping == Keeping::NewOutcome;
        (self.place | if is_news { NEWS } else { 0 }, self.id())
    }

    /// Puts its hash in the place of its body. A receipt that comes late is checked against that.
    fn become_outcome(&mut self) {
        let body_len = self.post().map_or(0, |post| post.body.len());
        self.bytes = [&self.bytes[..self.bytes.len() - body_len], &self.hash].concat();
        self.keeping = if self.owed.is_empty() {
            Keeping::Outcome
        } else {
            Keeping::NewOutcome
        };
    }
}

impl Posts {
    /// Ends the day of those that have expired, and sets the alarm for the next. Spec GRP-18.
    pub(super) fn purge(&mut self, cx: &mut dyn Context, group: &ShortId, alarm: &mut Alarm) {
        let time = cx.steady_time(DAY).as_secs();
        while let Some(held) = self.all.first_to_expire()
            && u64::from(held.expiry) <= time
        {
            self.end_day(cx, group, &held.id());
        }
        while self.outcomes.len() > MAX_OUTCOMES
            && let Some((_, id)) = self.outcomes.pop_first()
        {
            self.erase(cx, group, &id);
        }
        if let Some(held) = self.all.first_to_expire() {
            let time_ms = 1_000 * time + cx.unix_ms() % 1_000;
            let left_ms = (1_000 * u64::from(held.expiry)).saturating_sub(time_ms);
            alarm.ring_by(cx.now().plus(Span::from_millis(left_ms.max(1))));
        }
    }

    fn end_day(&mut self, cx: &mut dyn Context, group: &ShortId, id: &ShortId) {
        let Some(mut held) = self.remove(id) else {
            return;
        };
        if held.is_own() && held.is_for_application() {
            held.become_outcome();
            record::store_post(cx, group, &held);
            // The latest receipts may not be stored yet.
            record::store_owed(cx, group, &held);
        } else if !(held.keeping == Keeping::UntilHandled && self.is_unread(&held)) {
            record::unstore_post(cx, group, id);
            return;
        }
        held.is_over = true;
        self.insert(held);
    }

    fn erase(&mut self, cx: &mut dyn Context, group: &ShortId, id: &ShortId) {
        self.remove(id);
        record::unstore_post(cx, group, id);
    }

    pub(super) fn is_unread(&self, held: &Held) -> bool {
        held.place > self.handled && held.is_for_reader()
    }

    /// A program has handled the posts up to this place.
    pub(super) fn confirm(&mut self, cx: &mut dyn Context, group: &ShortId, place: u64) {
        // A higher place is from another store, and says nothing about these posts.
        if place <= self.handled || place > self.last_place {
            return;
        }
        for id in self.note_handled(place) {
            if self.all.get(&id).is_some_and(|held| held.is_over) {
                self.erase(cx, group, &id);
            }
        }
        record::store_handled(cx, group, place);
    }

    /// Frees the room of the unread posts up to this place, and returns them.
    pub(super) fn note_handled(&mut self, place: u64) -> Vec<ShortId> {
        let mut ids = Vec::new();
        for held in self.all.after(self.handled) {
            if held.place > place {
                break;
            }
            if held.is_for_reader() {
                ids.push(held.id());
            }
        }
        for id in &ids {
            if let Some(held) = self.all.get_mut(id) {
                let cost = held.unread_cost.take();
                self.unread.refund(held, cost);
                // Even one that has found no room may be proven now.
                held.keeping = Keeping::UntilHandled;
            }
        }
        self.unread_count -= ids.len();
        self.handled = place;
        // Or a new post could count as handled, after the clock was set back.
        self.last_place = self.last_place.max(place);
        ids
    }

    /// The oldest own posts that have expired without every receipt, and about which no program has asked since.
    pub(super) fn new_outcomes(&self) -> Vec<Hex> {
        let mut ids = Vec::new();
        for (rank, id) in &self.outcomes {
            if *rank >= NEWS && ids.len() < MAX_NAMED {
                ids.push(Hex(id.into()));
            }
        }
        ids
    }

    /// Its outcome, if it has one, is no news any more.
    pub(super) fn settle_outcome(&mut self, cx: &mut dyn Context, group: &ShortId, id: &ShortId) {
        if let Some(held) = self.all.get_mut(id)
            && held.keeping == Keeping::NewOutcome
        {
            self.outcomes.remove(&held.rank_as_outcome());
            held.keeping = Keeping::Outcome;
            self.outcomes.insert(held.rank_as_outcome());
            record::store_post(cx, group, held);
        }
    }
}
