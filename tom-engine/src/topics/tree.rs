//! Publications flow over the eager peers, and the lazy ones mend gaps. Spec: topics, "The tree".

use alloc::collections::{BTreeMap, VecDeque};
use alloc::{format, vec::Vec};

use tom_core::error::Refusal;
use tom_core::identity::{Keys, PublicKey, Signature};
use tom_core::time::{Instant, Span};

use super::Subscription;
use crate::Engine;
use crate::api::{Hex, RequestError, reply, request};
use crate::sorted::{SortedMap, SortedSet};
use crate::wire::grant::{Grant, Scope};
use crate::wire::group::{MAX_BODY, MAX_ITEMS};
use crate::wire::prefix;
use crate::wire::roster::ShortId;
use crate::wire::topic::{Frame, LABEL, Publication};

const LIFE_S: u64 = 90;
const OVERHEAD: usize = 512;
const NAME_AFTER: Span = Span::from_millis(100);
const GRAFT_AFTER: Span = Span::from_millis(300);
const RECENT: Span = Span::from_secs(5);
/// The most publications that one peer has named and that are awaited.
const MAX_AWAITED: usize = 512;
/// A node publishes no more while a peer's queue is so long.
const MAX_OWN_QUEUE: usize = 64;
const PAGE: usize = 100_000;

#[derive(Debug)]
struct Kept {
    bytes: Vec<u8>,
    publisher: PublicKey,
    /// The peer that it came from, or this node.
    source: PublicKey,
    is_own: bool,
    place: u64,
    came: Instant,
    until: Instant,
}

#[derive(Debug, Default)]
pub(super) struct Tree {
    kept: BTreeMap<ShortId, Kept>,
    /// No tree, however long it gets: places only rise, and a purge removes all its entries in one pass.
    by_place: SortedMap<u64, ShortId>,
    /// Who has named it and was not asked yet, and when to ask the next.
    awaited: BTreeMap<ShortId, (VecDeque<PublicKey>, Instant)>,
    name_at: Option<Instant>,
    purge_at: Instant,
    used: usize,
    /// The bytes of each publisher, and those that each peer has brought.
    used_by: [BTreeMap<PublicKey, usize>; 2],
    pub(super) received: u64,
    pub(super) copies: u64,
    last_place: u64,
}

impl Tree {
    /// Spec TOP-7.
    pub(super) fn recent(&self, now: Instant) -> Vec<ShortId> {
        let ids = self
            .by_place
            .values()
            .filter(|id| self.kept[*id].is_own || now.since(self.kept[*id].came) < RECENT);
        ids.copied().collect()
    }

    pub(super) fn page(&self, after: u64) -> Vec<reply::Publication> {
        let mut size = 0;
        let later = self
            .by_place
            .range(after.saturating_add(1)..)
            .filter_map(|(place, id)| {
                Some((*place, Publication::parse(&self.kept.get(id)?.bytes)?))
            });
        let page = later.take_while(|(_, publication)| {
            size += publication.body.len() + 256;
            size < PAGE
        });
        page.map(|(place, publication)| reply::Publication {
            place,
            publisher: publication.publisher.into(),
            hex: Hex(publication.body.into()),
        })
        .collect()
    }

    /// Spec TOP-9.
    fn has_room(&self, cost: usize, parties: [PublicKey; 2], others: usize) -> bool {
        let used = |at: usize| self.used_by[at].get(&parties[at]).copied().unwrap_or(0);
        others
            .checked_sub(self.used + cost)
            .is_some_and(|free| used(0) < free && used(1) < 2 * free && self.used < 4 * free)
    }

    fn purge(&mut self, now: Instant) {
        let mut expired = Vec::new();
        for (_, kept) in self.kept.extract_if(.., |_, kept| kept.until <= now) {
            let cost = kept.bytes.len() + OVERHEAD;
            self.used -= cost;
            expired.push(kept.place);
            for (used_by, party) in self.used_by.iter_mut().zip([kept.publisher, kept.source]) {
                used_by.entry(party).and_modify(|used| *used -= cost);
            }
        }
        let expired = SortedSet::from_iter(expired);
        self.by_place.retain(|place, _| !expired.contains(place));
        self.used_by
            .iter_mut()
            .for_each(|used_by| used_by.retain(|_, used| *used > 0));
        self.purge_at = now.plus(Span::from_secs(1));
    }
}

impl<K: Keys> Engine<K> {
    pub(super) fn publish(
        &mut self,
        topic: &mut Subscription,
        request: &request::Publish,
    ) -> Result<(), RequestError> {
        let (own, grant) = (
            self.address(),
            request.grant.as_ref().map_or(&[][..], |Hex(grant)| grant),
        );
        let expiry = u32::try_from(self.time().as_secs() + LIFE_S).map_err(|_| Refusal::NoClock)?;
        let mut publication = Publication {
            signature: [0; 64],
            publisher: own,
            nonce: self.topics.rng.array(),
            expiry,
            grant,
            body: &request.hex.0,
        };
        if publication.body.len() > MAX_BODY {
            return Err(RequestError::input(format!(
                "a publication has at most {MAX_BODY} bytes"
            )));
        } else if !self.may_publish(topic, &publication) {
            return Err(RequestError::input(
                "a topic with an owner needs that one's valid grant with right 0, and any other takes none",
            ));
        } else if topic
            .peers
            .values()
            .all(|peer| !peer.is_eager || peer.queue.len() >= MAX_OWN_QUEUE)
            && topic.peers.values().any(|peer| peer.is_eager)
        {
            return Err(Refusal::Backpressure.into());
        }
        let hash = publication.hash(&topic.key);
        publication.signature = self.node.keys().sign(&[LABEL, &hash].concat()).0;
        self.spread(topic, prefix(&hash), &publication, own)
            .ok_or(Refusal::Backpressure.into())
    }

    /// Spec TOP-6.
    fn may_publish(&self, topic: &Subscription, publication: &Publication<'_>) -> bool {
        let Some(owner) = topic
            .name
            .owner
            .filter(|owner| *owner != publication.publisher)
        else {
            return publication.grant.is_empty();
        };
        Grant::parse(publication.grant).is_some_and(|grant| {
            let terms = grant.last().terms;
            (
                grant.issuer(),
                terms.holder,
                terms.service,
                terms.rights & 1,
            ) == (owner, publication.publisher, topic.name.service, 1)
                && grant.scope() != Some(Scope::Service)
                && self.services.grants.lapse(&grant, self.time()).is_none()
                && !self.services.is_shut(&grant)
        })
    }

    /// `None`: there is no room. Spec TOP-7.
    fn spread(
        &mut self,
        topic: &mut Subscription,
        id: ShortId,
        publication: &Publication<'_>,
        source: PublicKey,
    ) -> Option<()> {
        let (now, tree, bytes) = (self.now, &mut topic.tree, publication.to_bytes());
        let (cost, parties) = (bytes.len() + OVERHEAD, [publication.publisher, source]);
        let others: usize = self.topics.all.values().map(|other| other.tree.used).sum();
        tree.has_room(cost, parties, self.topics.budget.saturating_sub(others))
            .then_some(())?;
        (tree.used, tree.last_place) = (tree.used + cost, tree.last_place + 1);
        tree.used_by
            .iter_mut()
            .zip(parties)
            .for_each(|(used_by, party)| *used_by.entry(party).or_default() += cost);
        let until = now.plus(Span::from_secs(
            u64::from(publication.expiry).saturating_sub(self.time().as_secs()),
        ));
        tree.kept.insert(
            id,
            Kept {
                bytes,
                publisher: publication.publisher,
                source,
                is_own: source == self.address(),
                place: tree.last_place,
                came: now,
                until,
            },
        );
        tree.by_place.insert(tree.last_place, id);
        let named_by = tree
            .awaited
            .remove(&id)
            .map_or(VecDeque::new(), |(peers, _)| peers);
        for (_, peer) in topic
            .peers
            .iter_mut()
            .filter(|(key, _)| **key != source && !named_by.contains(key))
        {
            if peer.is_eager {
                peer.queue.push_back(id)
            } else {
                peer.news.push(id)
            }
        }
        Some(())
    }

    /// Spec TOP-6, TOP-8.
    pub(super) fn on_tree_frame(
        &mut self,
        topic: &mut Subscription,
        from: PublicKey,
        frame: Frame<'_>,
    ) -> Option<()> {
        let (now, tree, peer) = (self.now, &mut topic.tree, topic.peers.get_mut(&from)?);
        match frame {
            Frame::Publish(publication) => {
                let (hash, time) = (publication.hash(&topic.key), self.time().as_secs());
                tree.copies += 1;
                if tree.kept.contains_key(&prefix(&hash)) {
                    peer.is_eager = false;
                    self.tell_subscriber(&topic.id, from, &Frame::Prune);
                    return None;
                }
                let is_fresh = (time + 1..=time + LIFE_S + self.node.settings().skew.as_secs())
                    .contains(&publication.expiry.into());
                (is_fresh && !self.ports.is_blocked(&publication.publisher)).then_some(())?;
                publication
                    .publisher
                    .verify(&[LABEL, &hash].concat(), &Signature(publication.signature))
                    .ok()?;
                self.may_publish(topic, &publication).then_some(())?;
                self.spread(topic, prefix(&hash), &publication, from)?;
                topic.tree.received += 1;
            }
            Frame::Have(ids) => {
                let room = MAX_AWAITED.saturating_sub(
                    tree.awaited
                        .values()
                        .filter(|(peers, _)| peers.contains(&from))
                        .count(),
                );
                for id in ids
                    .iter()
                    .filter(|id| !tree.kept.contains_key(*id))
                    .take(room)
                {
                    let (peers, _) = tree
                        .awaited
                        .entry(*id)
                        .or_insert((VecDeque::new(), now.plus(GRAFT_AFTER)));
                    peers.extend((!peers.contains(&from)).then_some(from));
                }
            }
            Frame::Graft(ids) => {
                let wanted: Vec<_> = ids
                    .iter()
                    .filter(|id| tree.kept.contains_key(*id) && !peer.queue.contains(id))
                    .collect();
                peer.queue.extend(wanted);
                peer.is_eager = true;
            }
            Frame::Prune => {
                peer.is_eager = false;
                peer.news.extend(peer.queue.drain(..));
            }
            Frame::Join(_) | Frame::Welcome(_) | Frame::Refer(..) => {}
        }
        Some(())
    }

    pub(super) fn keep_tree(&mut self, topic: &mut Subscription) {
        let now = self.now;
        if !topic.tree.kept.is_empty() && topic.is_due(now, topic.tree.purge_at) {
            topic.tree.purge(now);
            topic.is_due(now, topic.tree.purge_at);
        }
        self.graft(topic);
        let has_news = topic.peers.values().any(|peer| !peer.news.is_empty());
        let name_at = has_news.then(|| *topic.tree.name_at.get_or_insert(now.plus(NAME_AFTER)));
        let names = name_at.is_some_and(|at| topic.is_due(now, at));
        topic.tree.name_at.take_if(|_| names || !has_news);
        for (key, peer) in topic.peers.iter_mut() {
            peer.queue.retain(|id| topic.tree.kept.contains_key(id));
            while self.live.has_loose_room(key)
                && self.live.has_bulk_room(now)
                && let Some(id) = peer.queue.pop_front()
            {
                let publication = Publication::parse(&topic.tree.kept[&id].bytes);
                publication.into_iter().for_each(|publication| {
                    self.tell_subscriber(&topic.id, *key, &Frame::Publish(publication))
                });
            }
            if names {
                core::mem::take(&mut peer.news)
                    .chunks(MAX_ITEMS)
                    .for_each(|ids| self.tell_subscriber(&topic.id, *key, &Frame::Have(ids)));
            }
        }
        if topic.peers.values().any(|peer| !peer.queue.is_empty()) {
            self.topics.waiting.insert(topic.id);
            topic.is_due(now, now.plus(NAME_AFTER));
        }
    }

    /// Spec TOP-8.
    fn graft(&mut self, topic: &mut Subscription) {
        let (now, mut wanted) = (self.now, SortedMap::<_, Vec<_>>::new());
        topic.tree.awaited.retain(|id, (peers, at)| {
            if *at <= now
                && let Some(peer) = peers.pop_front()
            {
                wanted.entry(peer).or_default().push(*id);
                *at = now.plus(GRAFT_AFTER);
            }
            !peers.is_empty()
        });
        topic
            .tree
            .awaited
            .values()
            .map(|(_, at)| *at)
            .min()
            .map(|at| topic.is_due(now, at));
        for (key, ids) in wanted {
            topic
                .peers
                .entry(key)
                .and_modify(|peer| peer.is_eager = true);
            ids.chunks(MAX_ITEMS)
                .for_each(|ids| self.tell_subscriber(&topic.id, key, &Frame::Graft(ids)));
        }
    }
}
