//! Publications flow over the eager peers, and the lazy ones mend gaps. Spec: topics, "The tree".
//!
//! A publication that comes twice shows a cycle, which PRUNE cuts. One that is named but does not come shows a gap,
//! which GRAFT closes. So the eager peers come to form a tree.

use alloc::collections::VecDeque;
use alloc::{format, vec::Vec};

use tom_core::entropy::Drbg;
use tom_core::error::Refusal;
use tom_core::identity::{PublicKey, Signature};
use tom_core::time::{Instant, Span};

use super::Below;
use super::cache::{LIFE_SECS, MAX_REPLAY, NoRoom, Room, cost_of};
use super::forgotten::Forgotten;
use super::order::number_after;
use super::subscription::Subscription;
use crate::api::{Code, Event, Hex, RequestError, request};
use crate::context::Context;
use crate::guard::Door;
use crate::sorted::{SortedMap, sort_by_key};
use crate::wire::group::{MAX_BODY, MAX_ITEMS};
use crate::wire::roster::ShortId;
use crate::wire::topic::{Frame, LABEL, Number, Publication};
use crate::wire::{Hash, SIGNATURE_LEN, prefix};

/// Ids are gathered for this long, so that one HAVE names several. Spec TOP-7 allows 200 ms.
const NAME_AFTER: Span = Span::from_millis(100);
/// A publication that was named gets this long to come, before each GRAFT. Spec TOP-8.
const GRAFT_AFTER: Span = Span::from_millis(300);
/// Publications that have found no room to be sent are tried again after this long, if no round comes earlier.
const RETRY_AFTER: Span = Span::from_millis(100);
/// The most publications that one peer has named and that are awaited.
const MAX_AWAITED: usize = 2 * MAX_REPLAY;
/// A node publishes no more while this many wait to be sent to each of its eager peers.
const MAX_BACKLOG: usize = 64;
/// Or while they take this part of the budget, since they must not be evicted before they have left.
const BACKLOG_PART: usize = 8;
const REPORT_PAUSE: Span = Span::from_secs(60);

/// A publication that has been named, but has not come.
#[derive(Debug)]
struct Awaited {
    /// The peers that have named it and have not been asked yet. There is at least one.
    named_by: VecDeque<PublicKey>,
    /// When to ask the first of them.
    graft_at: Instant,
    /// Its number in the order of naming.
    named: u64,
}

#[derive(Debug, Default)]
pub(super) struct Tree {
    awaited: SortedMap<ShortId, Awaited>,
    named: u64,
    /// That of this node's last publication.
    last_own: Option<Number>,
    /// When the next HAVEs are due.
    name_at: Option<Instant>,
    /// No publisher is reported as shut earlier.
    reports_from: Instant,
    /// Whether the last run has left publications unsent.
    pub(super) waits_for_room: bool,
    /// How many publications it has taken from peers.
    pub(super) received: u64,
    /// How many have come from peers, with the repeated and the refused ones.
    pub(super) copies: u64,
}

/// What a publisher signs.
fn signed_text(hash: &Hash) -> Vec<u8> {
    [LABEL, hash].concat()
}

/// Whether its publisher's clock can explain a publication's expiry. Spec TOP-6.
fn is_fresh(
    cx: &dyn Context,
    id: &ShortId,
    publication: &Publication<'_>,
    forgotten: &Forgotten,
) -> bool {
    let time = cx.time().as_secs();
    let skew = cx.settings().skew.as_secs();
    let expiry = u64::from(publication.expiry);
    let may_be_replay = forgotten.may_include(&publication.publisher, publication.expiry);
    if time < expiry {
        let is_replay = may_be_replay && forgotten.includes(id);
        return !is_replay && expiry <= time + LIFE_SECS + skew;
    }
    time < expiry + skew && !may_be_replay
}

fn is_signed(publication: &Publication<'_>, hash: &Hash) -> bool {
    let signature = Signature(publication.signature);
    publication
        .publisher
        .verify(&signed_text(hash), &signature)
        .is_ok()
}

impl Subscription {
    /// Signs a publication of this node, and spreads it.
    pub(super) fn publish(
        &mut self,
        cx: &mut dyn Context,
        below: &Below<'_>,
        rng: &mut Drbg,
        request: &request::Publish,
        room: Room,
    ) -> Result<(), RequestError> {
        let own = cx.address();
        let expiry =
            u32::try_from(cx.time().as_secs() + LIFE_SECS).map_err(|_| Refusal::NoClock)?;
        let number = number_after(self.tree.last_own, rng);
        let mut publication = Publication {
            signature: [0; SIGNATURE_LEN],
            publisher: own,
            nonce: number.to_nonce(),
            expiry,
            grant: request.grant.as_ref().map_or(&[], |Hex(grant)| grant),
            body: &request.hex.0,
        };
        if publication.body.len() > MAX_BODY {
            return Err(RequestError::coded(
                Code::TooLarge,
                format!("a publication has at most {MAX_BODY} bytes"),
            ));
        }
        if !self.is_allowed(cx, below, &publication) {
            return Err(RequestError::coded(
                Code::NotPermitted,
                "a topic with an owner needs that one's valid grant to publish, and any other takes none",
            ));
        }
        let backlog = self.backlog();
        let backlog_bytes = backlog * cost_of(publication.body.len());
        if backlog >= MAX_BACKLOG || backlog_bytes > room.budget / BACKLOG_PART {
            return Err(Refusal::Backpressure.into());
        }
        let hash = publication.hash(&self.topic.key);
        publication.signature = cx.keys().sign(&signed_text(&hash)).0;
        self.spread(cx, prefix(&hash), &publication, own, room)
            .map_err(|NoRoom| Refusal::Backpressure)?;
        self.tree.last_own = Some(number);
        Ok(())
    }

    /// Whether its publisher may publish in this topic. Spec TOP-6.
    fn is_allowed(
        &self,
        cx: &dyn Context,
        below: &Below<'_>,
        publication: &Publication<'_>,
    ) -> bool {
        let door = Door::Publication {
            topic: self.topic.name,
            grant: publication.grant,
        };
        below.guard(cx).lets_in(&publication.publisher, door)
    }

    /// How far the fastest eager peer is behind, or else the fastest lazy one. A single slow peer does not hold up the
    /// publisher.
    fn backlog(&self) -> usize {
        let eager_peers = self.peers.values().filter(|peer| peer.is_eager);
        let unsent = eager_peers.map(|peer| peer.to_send.len()).min();
        let unnamed = self.peers.values().map(|peer| peer.to_name.len()).min();
        unsent.or(unnamed).unwrap_or(0)
    }

    /// Keeps a new publication, and queues it for the peers that may lack it. Spec TOP-7.
    fn spread(
        &mut self,
        cx: &mut dyn Context,
        id: ShortId,
        publication: &Publication<'_>,
        source: PublicKey,
        room: Room,
    ) -> Result<(), NoRoom> {
        self.cache.insert(cx, id, publication, source, room)?;
        let named_by = match self.tree.awaited.remove(&id) {
            Some(awaited) => awaited.named_by,
            None => VecDeque::new(),
        };
        for (key, peer) in self.peers.iter_mut() {
            let has_it = *key == source || named_by.contains(key);
            if has_it {
                continue;
            }
            if peer.is_eager {
                peer.to_send.push_back(id);
            } else {
                peer.to_name.push_back(id);
            }
        }
        Ok(())
    }

    /// Spec TOP-6, TOP-8.
    pub(super) fn on_publish(
        &mut self,
        cx: &mut dyn Context,
        below: &Below<'_>,
        from: PublicKey,
        publication: &Publication<'_>,
        room: Room,
    ) {
        self.tree.copies += 1;
        let hash = publication.hash(&self.topic.key);
        let id = prefix(&hash);
        if self.cache.has(&id) {
            self.prune(cx, from);
            return;
        }
        let is_valid = publication.is_numbered()
            && !self.cache.may_have_evicted(publication)
            && is_fresh(cx, &id, publication, &self.cache.forgotten)
            && is_signed(publication, &hash);
        if !is_valid {
            return;
        }
        if !self.is_allowed(cx, below, publication) {
            self.report_if_shut(cx, below, publication);
        } else if self.spread(cx, id, publication, from, room).is_ok() {
            self.tree.received += 1;
        } else {
            self.cache.note_refused(id, publication);
        }
    }

    /// Only the user can end the doubt, and has to learn whom it shuts out. Spec SRV-18.
    fn report_if_shut(
        &mut self,
        cx: &mut dyn Context,
        below: &Below<'_>,
        publication: &Publication<'_>,
    ) {
        let now = cx.now();
        let (topic, publisher) = (self.topic.name, &publication.publisher);
        if now < self.tree.reports_from
            || !below
                .guard(cx)
                .is_shut_out(publisher, topic, publication.grant)
        {
            return;
        }
        self.tree.reports_from = now.plus(REPORT_PAUSE);
        if let Some(issuer) = topic.owner {
            cx.emit(Event::PublisherShut {
                topic: Hex(self.topic.id.into()),
                publisher: (*publisher).into(),
                issuer: issuer.into(),
            });
        }
    }

    /// Makes a peer lazy, at both ends. Spec TOP-8.
    fn prune(&mut self, cx: &mut dyn Context, key: PublicKey) {
        if let Some(peer) = self.peers.get_mut(&key) {
            peer.is_eager = false;
        }
        self.topic.send(cx, key, &Frame::Prune);
    }

    /// Spec TOP-8.
    pub(super) fn on_prune(&mut self, from: PublicKey) {
        if let Some(peer) = self.peers.get_mut(&from) {
            peer.is_eager = false;
            while let Some(id) = peer.to_send.pop_front() {
                peer.to_name.push_back(id);
            }
        }
    }

    /// Begins to wait for the named publications that it lacks. Spec TOP-8.
    pub(super) fn on_have(&mut self, now: Instant, from: PublicKey, ids: &[ShortId]) {
        let all_awaited = self.tree.awaited.values();
        let named_before = all_awaited.filter(|awaited| awaited.named_by.contains(&from));
        let room = MAX_AWAITED.saturating_sub(named_before.count());
        let lacking = ids.iter().filter(|id| !self.cache.has(id));
        for id in lacking.take(room) {
            self.tree.named += 1;
            let awaited = self.tree.awaited.entry(*id).or_insert(Awaited {
                named_by: VecDeque::new(),
                graft_at: now.plus(GRAFT_AFTER),
                named: self.tree.named,
            });
            if !awaited.named_by.contains(&from) {
                awaited.named_by.push_back(from);
            }
        }
    }

    /// Spec TOP-8.
    pub(super) fn on_graft(&mut self, from: PublicKey, ids: &[ShortId]) {
        let Some(peer) = self.peers.get_mut(&from) else {
            return;
        };
        peer.is_eager = true;
        for id in ids {
            // Each is queued once, or a short frame that repeats one id would bring many copies.
            if self.cache.has(id) && !peer.to_send.contains(id) {
                peer.to_send.push_back(*id);
            }
        }
    }

    pub(super) fn keep_tree(&mut self, cx: &mut dyn Context) {
        self.graft_overdue(cx);
        self.send_to_peers(cx);
    }

    /// Asks for each publication that is overdue, from the next peer that has named it. Spec TOP-8.
    fn graft_overdue(&mut self, cx: &mut dyn Context) {
        let now = cx.now();
        let mut wanted_from = SortedMap::<PublicKey, Vec<(u64, ShortId)>>::new();
        self.tree.awaited.retain(|id, awaited| {
            // One that was dropped or blocked since must not cost a turn.
            awaited
                .named_by
                .retain(|peer| self.peers.contains_key(peer));
            if awaited.graft_at <= now
                && let Some(peer) = awaited.named_by.pop_front()
            {
                wanted_from
                    .entry(peer)
                    .or_default()
                    .push((awaited.named, *id));
                awaited.graft_at = now.plus(GRAFT_AFTER);
            }
            !awaited.named_by.is_empty()
        });
        for awaited in self.tree.awaited.values() {
            self.alarm.ring_by(awaited.graft_at);
        }
        for (key, mut wanted) in wanted_from {
            let Some(peer) = self.peers.get_mut(&key) else {
                continue;
            };
            peer.is_eager = true;
            sort_by_key(&mut wanted, |(named, _)| *named);
            let wanted: Vec<ShortId> = wanted.into_iter().map(|(_, id)| id).collect();
            for ids in wanted.chunks(MAX_ITEMS) {
                self.topic.send(cx, key, &Frame::Graft(ids));
            }
        }
    }

    /// Sends each peer as many of its publications as there is room for, and its HAVEs if they are due. Spec TOP-7.
    fn send_to_peers(&mut self, cx: &mut dyn Context) {
        let now = cx.now();
        let is_time_to_name = self.run_naming_timer(now);
        for (key, peer) in self.peers.iter_mut() {
            // Some may have left the cache while they waited.
            for queue in [&mut peer.to_send, &mut peer.to_name] {
                if queue.len() > 2 * self.cache.len() {
                    queue.retain(|id| self.cache.has(id));
                }
            }
            while !peer.to_send.is_empty()
                && let Some(allowance) = cx.live().allowance_in_series(key, now)
                && let Some(id) = peer.to_send.pop_front()
            {
                if let Some(publication) = self.cache.get(&id) {
                    let payload = self.topic.payload(&Frame::Publish(publication));
                    cx.send_loose_under(allowance, *key, &payload);
                }
            }
            if is_time_to_name {
                // More frames at once would push each other out.
                let due = core::iter::from_fn(|| peer.to_name.pop_front()).take(MAX_REPLAY);
                let to_name: Vec<ShortId> = due.filter(|id| self.cache.has(id)).collect();
                for ids in to_name.chunks(MAX_ITEMS) {
                    self.topic.send(cx, *key, &Frame::Have(ids));
                }
            }
        }
        // Some may be left to name.
        self.run_naming_timer(now);
        self.tree.waits_for_room = self.peers.values().any(|peer| !peer.to_send.is_empty());
        if self.tree.waits_for_room {
            self.alarm.ring_by(now.plus(RETRY_AFTER));
        }
    }

    /// The timer runs while there is anything to name. Returns true, and stops, once it has run out.
    fn run_naming_timer(&mut self, now: Instant) -> bool {
        if self.peers.values().all(|peer| peer.to_name.is_empty()) {
            self.tree.name_at = None;
            return false;
        }
        let name_at = *self.tree.name_at.get_or_insert(now.plus(NAME_AFTER));
        let has_run_out = self.alarm.check(now, name_at);
        if has_run_out {
            self.tree.name_at = None;
        }
        has_run_out
    }
}
