//! This room's turn. It looks only at the streams that have changed, and at all of them once a second.

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};
use tom_core::wire::port::PortHeader;

use super::limits::Usage;
use super::send::send_loose;
use super::stream::{PROBE_AFTER, takes_long};
use super::{Stream, StreamId, Streams};
use crate::context::Context;

/// How often the timers of all streams are looked at.
const SWEEP: Span = Span::from_secs(1);
/// The idle streams of a peer spread their probes over one more second for each so many. Spec STR-16.
const PROBES_PER_SECOND: usize = 32;
const MAX_PROBE_DELAY_SECS: usize = 60;

impl Streams {
    /// Answers the requests that need wait no longer, and sends what is due.
    pub(crate) fn flush(&mut self, cx: &mut dyn Context) {
        let now = cx.now();
        // Services have had their turn.
        self.ready_providers.clear();
        if self.sweep_at.take_if(|at| *at <= now).is_some() {
            self.sweep(cx);
        }
        for id in core::mem::take(&mut self.changed) {
            // First, since what is read makes room for credit.
            self.answer_requests(cx, id);
            self.maintain(cx, id);
        }
        self.send_in_turns(cx);
        if !self.ready_providers.is_empty() {
            cx.wake();
        }
        if !self.peers.is_empty() {
            self.sweep_at.get_or_insert(now.plus(SWEEP));
        }
    }

    fn sweep(&mut self, cx: &mut dyn Context) {
        let now = cx.now();
        for (id, stream) in self.all.iter_mut() {
            if !core::mem::replace(&mut stream.has_changed, true) {
                self.changed.push(*id);
            }
            let Some(peer) = self.peers.get_mut(&stream.peer) else {
                continue;
            };
            let spread = (peer.usage.streams / PROBES_PER_SECOND).clamp(1, MAX_PROBE_DELAY_SECS);
            let probe_delay = Span::from_secs(*id % spread as u64);
            let has_lost_link = stream.has_long_frames && !takes_long(cx, &stream.peer);
            stream.slack = cx.long_slack(&stream.peer);
            if stream.sweep(now, probe_delay, has_lost_link) {
                peer.is_silent = now.since(peer.heard) >= PROBE_AFTER;
                cx.recall_frames_of(*id);
                cx.wake();
            }
        }
        self.peers.retain(|_, peer| !peer.is_unused(now));
        self.turns.retain(|key| self.peers.contains_key(key));
    }

    /// Does all for a stream but sending its frames, and drops it if it is finished.
    fn maintain(&mut self, cx: &mut dyn Context, id: StreamId) {
        let now = cx.now();
        let widest_window = self.widest_window(id);
        let Some(stream) = self.all.get_mut(&id) else {
            return;
        };
        stream.has_changed = false;
        stream.renew_credit(now, widest_window);
        let is_flushed = stream.is_flushed() && !stream.owes_credit();
        // Nobody will read what the peer has still to send.
        if stream.is_released && is_flushed && !stream.incoming.is_complete() {
            stream.reset(super::Reason::Aborted);
        }
        let has_failed = stream.failure.is_some();
        let is_pending = has_failed && wind_up(cx, id, stream);
        if stream.is_released && (is_flushed || has_failed) && !is_pending {
            return self.remove(now, id);
        }
        if is_pending {
            self.mark_changed(id);
        }
        self.recount(now, id);
        self.enqueue(id);
    }

    /// What the budget of credit allows a stream.
    fn widest_window(&self, id: StreamId) -> u64 {
        let Some(stream) = self.all.get(&id) else {
            return 0;
        };
        let own = stream.counted.credit_in_budget_of(stream.kind);
        let of_all = self.usage.credit_in_budget_of(stream.kind);
        let of_peer = self.usage_of(&stream.peer).credit_in_budget_of(stream.kind);
        self.limits.widest_window(of_all - own, of_peer - own)
    }

    /// Brings the totals up to date with a stream.
    pub(super) fn recount(&mut self, now: Instant, id: StreamId) {
        let Some(stream) = self.all.get_mut(&id) else {
            return;
        };
        let new = stream.usage(now);
        let old = core::mem::replace(&mut stream.counted, new);
        let key = stream.peer;
        self.count(key, &old, &new);
    }

    fn count(&mut self, key: PublicKey, old: &Usage, new: &Usage) {
        self.usage.replace(old, new);
        let Some(peer) = self.peers.get_mut(&key) else {
            return;
        };
        peer.usage.replace(old, new);
        let has_made_room = new.opened.sum() < old.opened.sum() || new.unanswered < old.unanswered;
        if has_made_room && core::mem::take(&mut peer.is_wanted) {
            self.ready_providers.push(key);
        }
    }

    fn remove(&mut self, now: Instant, id: StreamId) {
        let Some(stream) = self.all.remove(&id) else {
            return;
        };
        let key = stream.peer;
        self.by_number.remove(&(key, stream.wire_number));
        self.count(key, &stream.counted, &Usage::default());
        let Some(peer) = self.peers.get_mut(&key) else {
            return;
        };
        peer.dequeue(id, stream.places);
        if peer.is_unused(now) {
            self.peers.remove(&key);
            self.turns.retain(|other| *other != key);
        }
    }

    /// Keeps the memory for unread bytes within its bound, at the cost of the peer that has most. Spec STR-20.
    pub(super) fn shed_unread(&mut self, now: Instant) {
        while self.usage.unread > self.limits.max_unread()
            && let Some(id) = self.least_read_stream()
            && let Some(stream) = self.get(id)
        {
            stream.drop_unread();
            self.recount(now, id);
        }
    }

    fn least_read_stream(&self) -> Option<StreamId> {
        let (key, _) = self
            .peers
            .iter()
            .max_by_key(|(_, peer)| peer.usage.unread)?;
        let of_peer = self.all.iter().filter(|(_, stream)| stream.peer == *key);
        let (id, _) = of_peer.max_by_key(|(_, stream)| stream.counted.unread)?;
        Some(*id)
    }
}

/// Takes back the frames of a stream that has failed, and tells its peer. Returns whether the next round has to look
/// at it again.
fn wind_up(cx: &mut dyn Context, id: StreamId, stream: &mut Stream) -> bool {
    let is_news = !core::mem::replace(&mut stream.is_wound_up, true);
    if is_news && stream.in_flight > 0 {
        cx.recall_frames_of(id);
    }
    // Behind a closed window, each of many RESETs would displace an earlier one before that has left.
    if stream.owes_reset(cx.now())
        && (cx.live().has_loose_room(&stream.peer) || cx.has_live_window(&stream.peer))
        && let Some(reset) = stream.take_reset()
    {
        send_loose(cx, stream.peer, PortHeader::SESSION, reset);
        cx.wake();
    }
    // Its owner has had its turn in this round, and may not know of the failure.
    let is_news_to_owner = is_news && !stream.is_released;
    if is_news_to_owner {
        cx.wake();
    }
    is_news_to_owner || stream.owes_reset(cx.now())
}
