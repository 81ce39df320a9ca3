//! A subscriber takes peers, and notices when they are gone. Spec: topics, "The mesh".

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::entropy::Drbg;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::cache::MAX_REPLAY;
use super::subscription::Subscription;
use super::{Below, shuffle};
use crate::context::Context;
use crate::guard::Door;
use crate::wire::roster::{PHONE, ShortId};
use crate::wire::topic::{Frame, MAX_REFERRALS};

/// A subscriber with this many peers refers any other to them. Spec TOP-4.
pub(super) const MAX_PEERS: usize = 12;
const MAX_PEERS_OF_PHONE: usize = 8;
/// A subscriber with more peers gives some up for each that it has asked itself. Spec TOP-13.
const ENOUGH_PEERS: usize = 6;
/// One would keep the number of links in a topic, which newcomers and returns keep raising.
const GIVEN_UP_AT_ONCE: usize = 2;
/// A peer that has been silent for this long gets another JOIN, which it has to answer. Spec TOP-5.
const PROBE_AFTER: Span = Span::from_secs(60);
/// One that has been silent for this long is taken for gone. Spec TOP-5.
const DROP_AFTER: Span = Span::from_secs(75);

#[derive(Debug)]
pub(super) struct Peer {
    /// An eager peer is sent each new publication, and a lazy one only its id.
    pub(super) is_eager: bool,
    /// The publications to send to it.
    pub(super) to_send: VecDeque<ShortId>,
    /// Those to name to it in a HAVE.
    pub(super) to_name: VecDeque<ShortId>,
    /// Whether this node has asked it. Those who ask take the places of such peers last.
    is_chosen: bool,
    last_heard: Instant,
    /// Whether it has been sent a JOIN since then.
    is_probed: bool,
}

impl Subscription {
    /// Notes that a peer is still there. Returns false if this is no peer.
    pub(super) fn hear_peer(&mut self, now: Instant, key: &PublicKey) -> bool {
        let Some(peer) = self.peers.get_mut(key) else {
            return false;
        };
        peer.last_heard = now;
        peer.is_probed = false;
        true
    }

    /// A node on a radio has only the peers that it has asked itself. Spec TOP-4.
    pub(super) const fn takes_peers(&self) -> bool {
        self.class >= PHONE
    }

    const fn room_for_peers(&self) -> usize {
        let most = if self.class > PHONE {
            MAX_PEERS
        } else {
            MAX_PEERS_OF_PHONE
        };
        most.saturating_sub(self.peers.len())
    }

    /// A new peer is eager, and is told of what it may just have missed. Spec TOP-7.
    fn add_peer(&mut self, cx: &dyn Context, key: PublicKey, is_chosen: bool) {
        let now = cx.now();
        let peer = Peer {
            is_chosen,
            is_eager: true,
            to_send: VecDeque::new(),
            to_name: self.cache.replay(now, &cx.address()),
            last_heard: now,
            is_probed: false,
        };
        self.peers.insert(key, peer);
        self.lost.retain(|lost| *lost != key);
    }

    /// Spec TOP-4, TOP-12.
    pub(super) fn on_join(&mut self, cx: &mut dyn Context, rng: &mut Drbg, from: PublicKey) {
        let is_peer = self.hear_peer(cx.now(), &from);
        if !is_peer {
            if !self.takes_peers() || !self.make_room_for(cx, rng, from) {
                self.refer(cx, rng, from);
                return;
            }
            self.add_peer(cx, from, false);
        } else if let Some(peer) = self.peers.get_mut(&from)
            && peer.to_name.len() < MAX_REPLAY
        {
            // It has restarted, or has heard nothing for a minute. Spec TOP-7.
            peer.to_name
                .extend(self.cache.replay(cx.now(), &cx.address()));
        }
        let proof = self.topic.proof(&cx.address(), &from);
        self.topic.send(cx, from, &Frame::Welcome(proof));
    }

    /// The peer that makes room is referred to the asker, which has room itself. Spec TOP-12.
    fn make_room_for(&mut self, cx: &mut dyn Context, rng: &mut Drbg, asker: PublicKey) -> bool {
        if self.room_for_peers() > 0 {
            return true;
        }
        if !self.refused.insists(cx.now(), asker) {
            return false;
        }
        let spare = self.pick_peer(rng, |_, peer| Some((peer.is_chosen, peer.is_eager)));
        if let Some(spare) = spare {
            self.peers.remove(&spare);
            let proof = self.topic.proof(&cx.address(), &spare);
            self.topic
                .send(cx, spare, &Frame::Refer(proof, [asker].into()));
        }
        spare.is_some()
    }

    /// Draws one among the peers with the lowest rank. Those without a rank stay out of it.
    fn pick_peer(
        &self,
        rng: &mut Drbg,
        rank: impl Fn(&PublicKey, &Peer) -> Option<(bool, bool)>,
    ) -> Option<PublicKey> {
        let peers = self.peers.iter();
        let ranked = peers.filter_map(|(key, peer)| Some((rank(key, peer)?, rng.next_u64(), *key)));
        ranked.min().map(|(.., key)| key)
    }

    /// Spec TOP-3, TOP-13.
    pub(super) fn on_welcome(&mut self, cx: &mut dyn Context, rng: &mut Drbg, from: PublicKey) {
        let now = cx.now();
        let was_asked = self.search.note_answer(now, &from);
        let is_peer = self.hear_peer(now, &from);
        if is_peer {
            // It answers a probe, or both have asked each other at once.
            return;
        }
        if !was_asked {
            // It takes this node for its peer, and a REFER ends that.
            self.refer(cx, rng, from);
            return;
        }
        self.add_peer(cx, from, true);
        self.search.note_new_peer();
        let excess = self.peers.len().saturating_sub(ENOUGH_PEERS);
        for _ in 0..excess.min(GIVEN_UP_AT_ONCE) {
            // A lazy peer is no part of the tree. A newcomer has asked this node, and may have no other yet.
            let rank = |key: &PublicKey, peer: &Peer| {
                (*key != from).then_some((peer.is_eager, !peer.is_chosen))
            };
            if let Some(spare) = self.pick_peer(rng, rank) {
                self.peers.remove(&spare);
                self.refer(cx, rng, spare);
            }
        }
    }

    /// A subscriber refuses a JOIN, or a peer leaves. Spec TOP-4.
    pub(super) fn on_refer(&mut self, now: Instant, from: PublicKey, others: Vec<PublicKey>) {
        let was_asked = self.search.note_answer(now, &from);
        self.lost.retain(|lost| *lost != from);
        let was_peer = self.peers.remove(&from).is_some();
        if was_asked || was_peer {
            self.search.add_candidates(others);
        }
    }

    /// Tells a subscriber that it is no peer, and names some that it may ask instead. Spec TOP-4.
    fn refer(&self, cx: &mut dyn Context, rng: &mut Drbg, to: PublicKey) {
        let peers = self.peers.keys().copied();
        let mut others: Vec<PublicKey> = peers.filter(|peer| *peer != to).collect();
        shuffle(&mut others, rng);
        others.truncate(MAX_REFERRALS);
        let proof = self.topic.proof(&cx.address(), &to);
        self.topic.send(cx, to, &Frame::Refer(proof, others));
    }

    /// Refers the peers to each other, so that they can close the gap. Spec TOP-4.
    pub(super) fn leave_mesh(&self, cx: &mut dyn Context, rng: &mut Drbg) {
        for peer in self.peers.keys() {
            self.refer(cx, rng, *peer);
        }
    }

    pub(super) fn keep_mesh(&mut self, cx: &mut dyn Context, below: &mut Below<'_>) {
        self.drop_gone_and_blocked_peers(cx, below);
        self.probe_silent_peers(cx);
        self.seek_peers(cx, below.directory);
    }

    /// Spec TOP-5.
    fn drop_gone_and_blocked_peers(&mut self, cx: &dyn Context, below: &Below<'_>) {
        let now = cx.now();
        let guard = below.guard(cx);
        for (key, _) in self
            .peers
            .take_if(|_, peer| peer.last_heard.plus(DROP_AFTER) <= now)
        {
            self.lost.add(now, key);
        }
        self.peers
            .retain(|key, _| guard.lets_in(key, Door::Handshake));
        self.lost.retain(|key| guard.lets_in(key, Door::Handshake));
        // A JOIN would tell a blocked key that this node is there. Spec PRT-14.
        (self.search).retain_candidates(|key| guard.lets_in(key, Door::Handshake));
    }

    /// Spec TOP-5.
    fn probe_silent_peers(&mut self, cx: &mut dyn Context) {
        let now = cx.now();
        for (key, peer) in self.peers.iter_mut() {
            let probe_at = peer.last_heard.plus(PROBE_AFTER);
            if !peer.is_probed && self.alarm.check(now, probe_at) {
                peer.is_probed = true;
                self.topic.send_join(cx, *key);
            }
            if peer.is_probed {
                self.alarm.ring_by(peer.last_heard.plus(DROP_AFTER));
            }
        }
    }
}
