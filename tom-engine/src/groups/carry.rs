//! Brings posts to those who lack them: through a hub at first, and by offers later. Spec: groups, "Carrying".

use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::Span;

use super::addressees::Addressees;
use super::agenda::Order;
use super::bits::Bits;
use super::frames::tell_live;
use super::group::Group;
use super::held::{Held, Plan};
use super::peers::{KEEPERS, Peers};
use super::posts::Posts;
use super::receipts::RECEIPTS_IN_FRAME;
use crate::api::GroupState;
use crate::context::Context;
use crate::wire::group::{DIRECT, Frame, HUB, READER, SHADOW};
use crate::wire::roster::ShortId;

/// How long a keeper has before the next one steps in. An author waits this long for a hub's receipt, and then tries
/// another hub. The shadow begins to offer a post after one turn, and the candidate after two. Spec GRP-13, GRP-15.
pub(super) const KEEPER_TURN: Span = Span::from_secs(5);
/// The author begins to offer its post once every keeper has had its turn.
pub(super) const AUTHOR_WAITS: Span = KEEPER_TURN.times(KEEPERS as u64);
/// After this many hubs without a receipt, the author is the hub itself. Spec GRP-13.
const MAX_HUBS: u8 = 3;
/// What has found no room among the loose frames is tried again after this long.
const LOOK_AGAIN: Span = Span::from_millis(100);
/// An offer names no more posts than one frame has receipts for.
const MAX_OFFERED: usize = RECEIPTS_IN_FRAME;

/// The addressee of a copy, by its number, and what it is to be.
#[derive(Clone, Copy, Debug)]
struct Recipient {
    number: usize,
    role: u8,
}

impl Held {
    /// Queues a copy for all who are owed one, and makes the first two of them the standbys. Spec GRP-14.
    pub(super) fn become_hub(&mut self, peers: &Peers) {
        let count = if planted!(no_standbys) {
            0
        } else {
            KEEPERS - 1
        };
        let readers = peers
            .present(&self.to)
            .filter(|number| self.owed.has(*number));
        self.standbys = readers.take(count).collect();
        self.queue = self.owed.clone();
        self.plan = Plan::Nothing;
    }

    /// Who gets the next copy. The standbys come first, so that they have the post if the hub ends halfway.
    fn next_recipient(&self, busy: &[PublicKey]) -> Option<Recipient> {
        let is_free = |number: &usize| !busy.contains(&self.key_of(*number));
        for (&number, role) in self.standbys.iter().zip(SHADOW..) {
            if self.queue.has(number) && is_free(&number) {
                return Some(Recipient { number, role });
            }
        }
        let number = self.queue.iter().find(is_free)?;
        let role = if self.signature.is_some() {
            READER
        } else {
            DIRECT
        };
        Some(Recipient { number, role })
    }

    fn send_copy(&self, cx: &mut dyn Context, group: &ShortId, to: PublicKey, role: u8) {
        if let Some(post) = self.post() {
            let signature = self.signature;
            tell_live(
                cx,
                group,
                to,
                &Frame::Post {
                    role,
                    signature,
                    post,
                },
            );
        }
    }

    /// Sends it to those at another view who are no addressees. Only planted bugs call this.
    pub(super) fn misdirect(&self, cx: &mut dyn Context, group: &ShortId, others: &Addressees) {
        for member in &others.members {
            if !self.is_addressed_to(&member.key) {
                self.send_copy(cx, group, member.key, READER);
            }
        }
    }
}

impl Group {
    /// Gives an own post to the first member in rank that is present, after `tries` others. Spec GRP-13.
    pub(super) fn hand_to_hub(&mut self, cx: &mut dyn Context, id: &ShortId, tries: u8) {
        let Some(held) = self.posts.all.get_mut(id) else {
            return;
        };
        self.posts.agenda.note_change(held);
        let first = self.peers.present(&held.to).next();
        let Some(hub) = first.filter(|hub| tries < MAX_HUBS && held.owed.has(*hub)) else {
            // The author is first itself, or has tried enough, or the first has the post already.
            held.become_hub(&self.peers);
            return;
        };
        held.send_copy(cx, &self.id, held.key_of(hub), HUB);
        if planted!(hub_is_no_addressee) {
            let Some(former) = self.views.previous() else {
                return;
            };
            held.misdirect(cx, &self.id, former);
        }
        held.plan = Plan::HandOver {
            hub,
            tries: tries + 1,
            until: cx.now().plus(KEEPER_TURN),
        };
    }

    /// Follows the plans that are due, sends the copies for which there is room, and then makes the offers that are due.
    pub(super) fn carry(&mut self, cx: &mut dyn Context) {
        let now = cx.now();
        self.posts.agenda.update(&mut self.posts.all);
        while let Some(id) = self.posts.agenda.take_due_plan(now, &mut self.alarm) {
            self.follow_plan(cx, &id);
            self.posts.agenda.update(&mut self.posts.all);
        }

        // The members that have no room for another copy in this run.
        let mut busy = Vec::new();
        while cx.live().has_bulk_room(now)
            && let Some(id) = self.posts.agenda.next_to_copy(&self.posts.all, &busy)
        {
            self.send_copies(cx, &id, &mut busy);
        }
        if self.posts.agenda.has_copies() {
            self.alarm.ring_by(now.plus(LOOK_AGAIN));
        }

        for (member, at) in self.peers.planned_offers() {
            if self.alarm.check(cx.now(), at) {
                self.offer_posts(cx, member);
            }
        }
    }

    /// Takes the next step of a post's plan if it is due.
    fn follow_plan(&mut self, cx: &mut dyn Context, id: &ShortId) {
        let now = cx.now();
        let Some(held) = self.posts.all.get_mut(id).filter(|held| !held.is_over) else {
            return;
        };
        self.posts.agenda.note_change(held);
        match held.plan {
            Plan::Nothing => {}
            // A receipt has put it off.
            Plan::HandOver { until, .. } | Plan::StandBy(until) if until > now => {}
            Plan::HandOver { hub, tries, .. } => {
                if let Some(peer) = self.peers.get_mut(&held.key_of(hub)) {
                    peer.is_silent = true;
                }
                self.hand_to_hub(cx, id, tries);
            }
            Plan::StandBy(_) => {
                held.plan = Plan::Nothing;
                for number in held.owed.iter() {
                    if let Some(peer) = self.peers.get_mut(&held.key_of(number)) {
                        peer.offer_now_unless_away(now);
                    }
                }
            }
        }
    }

    /// Sends a post to those in its queue, as far as there is room.
    fn send_copies(&mut self, cx: &mut dyn Context, id: &ShortId, busy: &mut Vec<PublicKey>) {
        let now = cx.now();
        let Some(held) = self.posts.all.get_mut(id) else {
            return;
        };
        while cx.live().has_bulk_room(now)
            && let Some(recipient) = held.next_recipient(busy)
        {
            let key = held.key_of(recipient.number);
            if !cx.live().has_loose_room(&key) {
                busy.push(key);
                continue;
            }
            held.queue.remove(recipient.number);
            self.posts.agenda.note_copy_sent(held, &key);
            if planted!(trusts_the_ack) {
                held.owed.remove(recipient.number);
            }
            // An addressee that has been removed since is no peer, and gets nothing. Spec GRP-16.
            if let Some(peer) = self.peers.get_mut(&key) {
                peer.note_copy_sent(now);
                held.send_copy(cx, &self.id, key, recipient.role);
            }
        }
        if held.queue.is_empty() {
            // This frees its memory.
            held.queue = Bits::default();
        }
    }

    /// Names the posts whose receipts this node lacks from a member. It answers with them, or asks. Spec GRP-15.
    fn offer_posts(&mut self, cx: &mut dyn Context, member: PublicKey) {
        let now = cx.now();
        let Some(peer) = self.peers.get_mut(&member) else {
            return;
        };
        if !cx.live().has_bulk_room(now) {
            self.alarm.ring_by(now.plus(LOOK_AGAIN));
            return;
        }
        let Posts { agenda, all, .. } = &mut self.posts;
        // One more than fits shows that there are more.
        let mut ids = agenda.offers_for(all, &member, Order::OldestFirst, MAX_OFFERED + 1);
        if ids.is_empty() || self.state == GroupState::Joining {
            peer.offer_at = None;
            return;
        }
        peer.is_owed_more = ids.len() > MAX_OFFERED;
        if peer.is_owed_more {
            // Half are the oldest and half the newest, so that posts which it refuses hold up no others.
            let half = MAX_OFFERED / 2;
            let newest = agenda.offers_for(all, &member, Order::NewestFirst, half);
            ids.truncate(half);
            ids.extend(newest.iter().rev());
        }
        let next_offer = peer.note_offer_sent(now);
        self.alarm.ring_by(next_offer);
        tell_live(
            cx,
            &self.id,
            member,
            &Frame::Have {
                prove: true,
                ids: &ids,
            },
        );
    }
}
