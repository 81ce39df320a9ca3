//! Brings posts to those who lack them, and receipts to their authors. Spec: groups, "Carrying".

use alloc::vec::Vec;

use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};

use super::held::{Bits, Held, Plan};
use super::posts::TURN;
use super::{Group, HOUR, State};
use crate::Engine;
use crate::sorted::sort_by;
use crate::wire::group::{DIRECT, Frame, HUB, READER, SHADOW};
use crate::wire::roster::{Member, ShortId};

/// So many receipts fit a message that every relay carries.
pub(super) const RECEIPTS_IN_FRAME: usize = 56;
const MAX_HUBS: u8 = 3;
const FIRST_OFFER: Span = Span::from_secs(10);
const LOOK_AGAIN: Span = Span::from_millis(100);

/// What a node knows of another member's presence.
#[derive(Debug, Default)]
pub(super) struct Peer {
    /// When it is next offered what it is owed.
    offer_at: Option<Instant>,
    /// The offers since it was last heard.
    unanswered: u32,
    pub(super) is_silent: bool,
    /// The last offer could not name all.
    pub(super) is_owed_more: bool,
}

impl Peer {
    pub(super) fn offer_by(&mut self, at: Instant) {
        self.offer_at = Some(self.offer_at.map_or(at, |known| known.min(at)));
    }

    pub(super) fn note_heard(&mut self, now: Instant) {
        self.unanswered = 0;
        if core::mem::take(&mut self.is_silent) {
            self.offer_by(now);
        }
    }

    /// A member that may have been away is offered what it is owed.
    pub(super) fn returned(now: Instant) -> Self {
        Self {
            offer_at: Some(now),
            ..Self::default()
        }
    }
}

impl Group {
    /// The addressees in the order of rank, without those who have been silent or removed.
    pub(super) fn present<'a>(&'a self, to: &'a super::Addressees) -> impl Iterator<Item = usize> {
        let is_present = |number: &usize| {
            self.peers
                .get(&to.members[*number].key)
                .is_some_and(|peer| !peer.is_silent)
        };
        to.ranking.iter().copied().filter(is_present)
    }

    /// Spec GRP-14.
    pub(super) fn become_hub(&mut self, id: &ShortId) -> Option<()> {
        let held = self.posts.all.get(id)?;
        let standbys = self
            .present(&held.to)
            .filter(|number| held.owed.has(*number))
            .take(if planted!(no_standbys) { 0 } else { 2 })
            .collect();
        let held = self.posts.all.get_mut(id)?;
        (held.standbys, held.queue, held.plan) = (standbys, held.owed.clone(), Plan::Nothing);
        self.posts.active.insert((held.place, *id));
        Some(())
    }

    /// Spec GRP-11.
    pub(super) fn on_want(&mut self, from: PublicKey, ids: &[ShortId]) -> Option<()> {
        for id in ids {
            let held = self
                .posts
                .all
                .get_mut(id)
                .filter(|held| held.signature.is_some() || held.is_own());
            if let Some((number, held)) =
                held.and_then(|held| Some((held.to.number_of(&from)?, held)))
            {
                held.queue.set(number, true);
                // So that its receipt is passed on.
                held.owed.set(
                    number,
                    held.owed.has(number) || !held.is_own() && number != held.author,
                );
                self.posts.active.insert((held.place, *id));
            }
        }
        Some(())
    }
}

impl Held {
    /// Standbys first, so that they have it if the hub ends halfway.
    fn next_in_queue(&self, is_free: impl Fn(&PublicKey) -> bool) -> Option<(usize, u8)> {
        let standbys = self
            .standbys
            .iter()
            .copied()
            .zip(SHADOW..)
            .filter(|(number, _)| self.queue.has(*number));
        let role = if self.signature.is_some() {
            READER
        } else {
            DIRECT
        };
        standbys
            .chain(self.queue.iter().map(|number| (number, role)))
            .find(|(number, _)| is_free(&self.key(*number)))
    }
}

impl<K: Keys> Engine<K> {
    fn send_copy(&mut self, group: &ShortId, held: &Held, number: usize, role: u8) -> Option<()> {
        self.tell_live(
            group,
            held.key(number),
            &Frame::Post {
                role,
                signature: held.signature,
                post: held.post()?,
            },
        );
        Some(())
    }

    /// Only planted bugs call this.
    pub(super) fn misdirect(
        &mut self,
        group: &Group,
        id: &ShortId,
        members: &[Member],
    ) -> Option<()> {
        let held = group.posts.all.get(id)?;
        let frame = Frame::Post {
            role: READER,
            signature: held.signature,
            post: held.post()?,
        };
        for member in members
            .iter()
            .filter(|member| held.to.get(&member.key).is_none())
        {
            self.tell_live(&group.id, member.key, &frame);
        }
        Some(())
    }

    /// Spec GRP-13.
    pub(super) fn hand_to_hub(&mut self, group: &mut Group, id: &ShortId, tries: u8) -> Option<()> {
        let held = group.posts.all.get(id)?;
        let hub = group
            .present(&held.to)
            .next()
            .filter(|hub| tries < MAX_HUBS && held.owed.has(*hub));
        let Some(hub) = hub else {
            return group.become_hub(id);
        };
        self.send_copy(&group.id, held, hub, HUB);
        if planted!(hub_is_no_addressee) {
            let (_, former) = group.views.get(1)?;
            self.misdirect(group, id, &former.members);
        }
        group.posts.all.get_mut(id)?.plan = Plan::HandOver {
            hub,
            tries: tries + 1,
            until: self.now.plus(TURN),
        };
        Some(())
    }

    pub(super) fn carry(&mut self, group: &mut Group) {
        let mut busy = Vec::new();
        for (place, id) in group.posts.active.clone() {
            let is_planned = self.follow_plan(group, &id).is_some();
            if self.send_queue(group, &id, &mut busy).is_none() && !is_planned {
                group.posts.active.remove(&(place, id));
            }
        }
        let now = self.now;
        let timers = group
            .peers
            .iter()
            .filter_map(|(key, peer)| Some((*key, peer.offer_at?)));
        for (member, at) in timers.collect::<Vec<_>>() {
            if group.is_due(now, Some(at)) {
                self.offer_posts(group, member);
            }
        }
        self.send_receipts(group);
    }

    /// `None`: it has no plan any more.
    fn follow_plan(&mut self, group: &mut Group, id: &ShortId) -> Option<()> {
        let (now, held) = (self.now, group.posts.all.get_mut(id)?);
        match held.plan {
            Plan::Nothing => return None,
            Plan::HandOver { until: at, .. } | Plan::StandBy(at) if at > now => group.wake(at),
            Plan::HandOver { hub, tries, .. } => {
                group
                    .peers
                    .get_mut(&held.key(hub))
                    .into_iter()
                    .for_each(|peer| peer.is_silent = true);
                self.hand_to_hub(group, id, tries);
                group.wake(now.plus(TURN));
            }
            Plan::StandBy(_) => {
                held.plan = Plan::Nothing;
                for number in held.owed.iter() {
                    // One that is away keeps its interval.
                    let peer = group
                        .peers
                        .get_mut(&held.key(number))
                        .filter(|peer| peer.unanswered < 2 || peer.offer_at.is_none());
                    peer.into_iter().for_each(|peer| peer.offer_by(now));
                }
                return None;
            }
        }
        Some(())
    }

    /// `None`: the queue is empty. Spec GRP-16.
    fn send_queue(
        &mut self,
        group: &mut Group,
        id: &ShortId,
        busy: &mut Vec<PublicKey>,
    ) -> Option<()> {
        let held = group
            .posts
            .all
            .get_mut(id)
            .filter(|held| !held.queue.is_empty())?;
        while self.live.has_bulk_room(self.now)
            && let Some((number, role)) = held.next_in_queue(|key| !busy.contains(key))
        {
            let key = held.key(number);
            if !self.live.has_loose_room(&key) {
                busy.push(key);
                continue;
            }
            held.queue.set(number, false);
            held.owed
                .set(number, held.owed.has(number) && !planted!(trusts_the_ack));
            if let Some(peer) = group.peers.get_mut(&key) {
                peer.offer_at.get_or_insert(self.now.plus(FIRST_OFFER));
                self.send_copy(&group.id, held, number, role);
            }
        }
        if held.queue.is_empty() {
            held.queue = Bits::default();
            return None;
        }
        group.wake(self.now.plus(LOOK_AGAIN));
        Some(())
    }

    /// Spec GRP-15.
    fn offer_posts(&mut self, group: &mut Group, member: PublicKey) -> Option<()> {
        let (now, peer) = (self.now, group.peers.get_mut(&member)?);
        if !self.live.has_bulk_room(now) {
            group.wake(now.plus(LOOK_AGAIN));
            return None;
        }
        let owed = group
            .posts
            .all
            .values()
            .filter(|held| held.plan == Plan::Nothing && held.is_owed_to(&member));
        let mut owed: Vec<_> = owed.map(|held| (held.place, held.id())).collect();
        peer.offer_at = None;
        (!owed.is_empty() && group.state != State::Joining).then_some(())?;
        // The newest too, so that posts which it refuses hold up no others.
        sort_by(&mut owed, Ord::cmp);
        let skipped = RECEIPTS_IN_FRAME / 2..owed.len().saturating_sub(RECEIPTS_IN_FRAME / 2);
        peer.is_owed_more = !skipped.is_empty() && owed.drain(skipped).count() > 0;
        let at = now.plus(FIRST_OFFER.times(1 << peer.unanswered.min(9)).min(HOUR));
        (peer.offer_at, peer.is_silent, peer.unanswered) = (
            Some(at),
            peer.is_silent || peer.unanswered > 0,
            peer.unanswered + 1,
        );
        group.wake(at);
        let ids: Vec<_> = owed.into_iter().map(|(_, id)| id).collect();
        self.tell_live(
            &group.id,
            member,
            &Frame::Have {
                prove: true,
                ids: &ids,
            },
        );
        Some(())
    }
}
