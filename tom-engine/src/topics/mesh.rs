//! A subscriber finds its peers, and notices when they are gone. Spec: topics, "The mesh".

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};

use super::{Peer, Subscription, Topics};
use crate::Engine;
use crate::guard::Door;
use crate::sorted::{SortedMap, sort_by_cached_key};
use crate::wire::topic::{self, Frame, MAX_REFERRALS};

const WANTED: usize = 4;
const MAX_PEERS: usize = 12;
const MAX_CANDIDATES: usize = 64;
/// One search asks no more than so many.
const MAX_ASKED: usize = 256;
const PATIENCE: Span = Span::from_secs(2);
const PROBE_AFTER: Span = Span::from_secs(60);
const DROP_AFTER: Span = Span::from_secs(75);
const HOUR: Span = Span::from_secs(3_600);

#[derive(Debug)]
pub(super) struct Search {
    /// The last is asked first, so that referrals lead away from the directory's few.
    candidates: Vec<PublicKey>,
    /// Each with the end of the wait for its answer.
    asked: SortedMap<PublicKey, Instant>,
    /// How many more are to welcome it.
    missing: usize,
    lookup: Option<u64>,
    looked: Option<Instant>,
    interval: Span,
    began: Instant,
}

impl Search {
    pub(super) const fn new(now: Instant) -> Self {
        Self {
            candidates: Vec::new(),
            asked: SortedMap::new(),
            missing: WANTED,
            lookup: None,
            looked: None,
            interval: Span::from_secs(1),
            began: now,
        }
    }

    fn add(&mut self, keys: impl Iterator<Item = PublicKey>) {
        self.candidates.extend(keys);
        self.candidates
            .drain(..self.candidates.len().saturating_sub(MAX_CANDIDATES));
    }
}

impl Topics {
    pub(crate) fn subscribers_found(
        &mut self,
        now: Instant,
        lookup: u64,
        mut found: Vec<PublicKey>,
    ) -> Option<()> {
        let topic = self
            .all
            .values_mut()
            .find(|topic| topic.search.lookup == Some(lookup))?;
        sort_by_cached_key(&mut found, |_| self.rng.next_u64());
        topic.search.asked.retain(|_, until| *until > now);
        topic.search.add(found.into_iter());
        (topic.search.lookup, topic.wake_at) = (None, now);
        Some(())
    }
}

impl<K: Keys> Engine<K> {
    fn proof_for(&self, topic: &Subscription, to: &PublicKey) -> topic::Proof {
        topic::proof(&topic.key, &self.address(), to)
    }

    /// Spec TOP-4.
    pub(super) fn refer(&mut self, topic: &Subscription, to: PublicKey) {
        let mut others: Vec<_> = topic
            .peers
            .keys()
            .copied()
            .filter(|peer| *peer != to)
            .collect();
        sort_by_cached_key(&mut others, |_| self.topics.rng.next_u64());
        others.truncate(MAX_REFERRALS);
        self.tell_subscriber(
            &topic.id,
            to,
            &Frame::Refer(self.proof_for(topic, &to), others),
        );
    }

    /// Returns false if there is no room.
    fn add_peer(&mut self, topic: &mut Subscription, key: PublicKey) -> bool {
        if topic.peers.len() >= MAX_PEERS && !topic.peers.contains_key(&key) {
            return false;
        }
        let (now, news) = (self.now, topic.tree.recent(self.now));
        let peer = topic.peers.entry(key).or_insert(Peer {
            is_eager: true,
            heard: now,
            is_probed: false,
            queue: VecDeque::new(),
            news,
        });
        (peer.heard, peer.is_probed) = (now, false);
        true
    }

    /// Spec TOP-3, TOP-4.
    pub(super) fn on_mesh_frame(
        &mut self,
        topic: &mut Subscription,
        from: PublicKey,
        frame: Frame<'_>,
    ) {
        let (now, is_peer) = (self.now, topic.peers.contains_key(&from));
        let was_asked = topic.search.asked.contains_key(&from);
        if !matches!(frame, Frame::Join(_)) {
            topic
                .search
                .asked
                .entry(from)
                .and_modify(|until| *until = now);
        }
        match frame {
            Frame::Join(_) if (topic.takes_peers || is_peer) && self.add_peer(topic, from) => {
                self.tell_subscriber(
                    &topic.id,
                    from,
                    &Frame::Welcome(self.proof_for(topic, &from)),
                );
            }
            Frame::Welcome(_) if (was_asked || is_peer) && self.add_peer(topic, from) => {
                topic.search.missing = topic.search.missing.saturating_sub((!is_peer).into());
            }
            Frame::Join(_) | Frame::Welcome(_) => self.refer(topic, from),
            Frame::Refer(_, others) if was_asked || is_peer => {
                topic.peers.remove(&from);
                topic.search.add(others.into_iter());
            }
            Frame::Refer(..)
            | Frame::Publish(_)
            | Frame::Have(_)
            | Frame::Graft(_)
            | Frame::Prune => {}
        }
    }

    /// Spec TOP-5.
    pub(super) fn keep_mesh(&mut self, topic: &mut Subscription) {
        let now = self.now;
        let guard = self.guard();
        topic.peers.retain(|key, peer| {
            now < peer.heard.plus(DROP_AFTER) && guard.lets_in(key, Door::Handshake)
        });
        for (key, heard, is_probed) in topic
            .peers
            .iter()
            .map(|(key, peer)| (*key, peer.heard, peer.is_probed))
            .collect::<Vec<_>>()
        {
            if topic.is_due(
                now,
                heard.plus(if is_probed { DROP_AFTER } else { PROBE_AFTER }),
            ) {
                topic
                    .peers
                    .entry(key)
                    .and_modify(|peer| peer.is_probed = true);
                topic.is_due(now, heard.plus(DROP_AFTER));
                self.tell_subscriber(&topic.id, key, &Frame::Join(self.proof_for(topic, &key)));
            }
        }
        self.seek_peers(topic);
    }

    /// Spec TOP-3.
    fn seek_peers(&mut self, topic: &mut Subscription) {
        let (now, own) = (self.now, self.address());
        if topic.is_due(now, topic.search.began.plus(HOUR)) {
            topic.search = Search {
                missing: 1,
                interval: HOUR,
                ..Search::new(now)
            };
        }
        let lacking = WANTED.saturating_sub(topic.peers.len());
        let missing = topic
            .search
            .missing
            .max(lacking)
            .min(MAX_PEERS - topic.peers.len());
        let mut waiting: Vec<_> = topic
            .search
            .asked
            .values()
            .copied()
            .filter(|until| *until > now)
            .collect();
        while waiting.len() < missing
            && topic.search.asked.len() < MAX_ASKED
            && let Some(key) = topic.search.candidates.pop()
        {
            if key != own
                && !topic.peers.contains_key(&key)
                && !topic.search.asked.contains_key(&key)
            {
                topic.search.asked.insert(key, now.plus(PATIENCE));
                waiting.push(now.plus(PATIENCE));
                self.tell_subscriber(&topic.id, key, &Frame::Join(self.proof_for(topic, &key)));
            }
        }
        waiting
            .iter()
            .for_each(|until| _ = topic.is_due(now, *until));
        let (looked, interval) = (topic.search.looked, topic.search.interval);
        let pause = if topic.peers.is_empty() {
            interval.min(PROBE_AFTER)
        } else {
            interval
        };
        if looked.is_none_or(|looked| {
            lacking > 0 && waiting.is_empty() && topic.is_due(now, looked.plus(pause))
        }) {
            topic.search.lookup = self.look_for(topic.listed_as(), &[], None).ok();
            (topic.search.looked, topic.search.interval, self.live.is_due) =
                (Some(now), interval.times(2).min(HOUR), true);
            topic.is_due(now, now.plus(pause));
        } else if lacking == 0 {
            topic.search.interval = Span::from_secs(1);
        }
    }
}
