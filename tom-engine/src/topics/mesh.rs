//! A subscriber takes peers, and notices when they are gone. Spec: topics, "The mesh".

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::entropy::Drbg;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::subscription::Subscription;
use super::{Below, shuffle};
use crate::context::Context;
use crate::guard::Door;
use crate::wire::roster::ShortId;
use crate::wire::topic::{Frame, MAX_REFERRALS};

/// A subscriber with this many peers refers any other to them. Spec TOP-4.
pub(super) const MAX_PEERS: usize = 12;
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
    pub(super) to_name: Vec<ShortId>,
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

    pub(super) fn has_room_for_peer(&self) -> bool {
        self.peers.len() < MAX_PEERS
    }

    /// A new peer is eager, and is told of what it may just have missed. Spec TOP-7.
    fn add_peer(&mut self, now: Instant, key: PublicKey) {
        let peer = Peer {
            is_eager: true,
            to_send: VecDeque::new(),
            to_name: self.cache.own_and_recent(now),
            last_heard: now,
            is_probed: false,
        };
        self.peers.insert(key, peer);
        self.lost.retain(|lost| *lost != key);
    }

    /// Spec TOP-4.
    pub(super) fn on_join(&mut self, cx: &mut dyn Context, rng: &mut Drbg, from: PublicKey) {
        let is_peer = self.hear_peer(cx.now(), &from);
        if !is_peer {
            if !self.takes_peers || !self.has_room_for_peer() {
                self.refer(cx, rng, from);
                return;
            }
            self.add_peer(cx.now(), from);
        }
        let proof = self.topic.proof(&cx.address(), &from);
        self.topic.send(cx, from, &Frame::Welcome(proof));
    }

    /// Spec TOP-3.
    pub(super) fn on_welcome(&mut self, cx: &mut dyn Context, rng: &mut Drbg, from: PublicKey) {
        let now = cx.now();
        let was_asked = self.search.note_answer(now, &from);
        let is_peer = self.hear_peer(now, &from);
        if is_peer {
            // It answers a probe, or both have asked each other at once.
            return;
        }
        if was_asked && self.has_room_for_peer() {
            self.add_peer(now, from);
            self.search.note_new_peer();
        } else {
            // It takes this node for its peer, and a REFER ends that.
            self.refer(cx, rng, from);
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
