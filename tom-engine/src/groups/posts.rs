//! Writing a post, and taking one. Spec: groups, "Carrying".

use alloc::{format, vec::Vec};

use tom_core::identity::{Keys, PublicKey, Signature};
use tom_core::time::Span;
use tom_core::wire::port::PortHeader;

use super::held::{Bits, Held, Plan};
use super::{DAY, Group, State, record};
use crate::api::{Event, Hex, RequestError};
use crate::engine::Kind;
use crate::guard::Door;
use crate::wire::group::{
    CANDIDATE, DIRECT, ENTRIES, Frame, HUB, MAX_BODY, POST_LABEL, Post, SHADOW,
};
use crate::wire::roster::{COMPUTER, ON_RADIO, ShortId};
use crate::{Engine, StoreKey};

/// With more members, posts go through a hub.
const MAX_DIRECT: usize = 8;
const MAX_BODY_ON_RADIO: usize = 800;
/// A hub gets so long, and then each keeper behind it.
pub(super) const TURN: Span = Span::from_secs(5);

/// How a post has come.
#[derive(Clone, Copy, Debug)]
pub(super) struct Copy {
    pub(super) from: PublicKey,
    pub(super) is_live: bool,
    pub(super) role: u8,
    pub(super) signature: Option<[u8; 64]>,
}

impl Group {
    pub(super) fn max_body(&self) -> usize {
        if self.current.has_radio() {
            MAX_BODY_ON_RADIO
        } else {
            MAX_BODY
        }
    }

    /// Spec GRP-12.
    pub(super) fn has_hub(&self, own: &PublicKey) -> bool {
        let (members, is_on_radio) = (
            &self.current.members,
            self.current
                .get(own)
                .is_some_and(|own| own.class == ON_RADIO),
        );
        members.len() > MAX_DIRECT
            || is_on_radio
                && members.len() > 2
                && members.iter().any(|member| member.class >= COMPUTER)
    }
}

impl<K: Keys> Engine<K> {
    /// Spec GRP-12, GRP-13.
    pub(super) fn write_post(
        &mut self,
        group: &mut Group,
        kind: u8,
        body: &[u8],
    ) -> Result<ShortId, RequestError> {
        let (own, time, life) = (
            self.address(),
            self.time().as_secs(),
            self.node.settings().max_lifetime(),
        );
        let author = group
            .current
            .number_of(&own)
            .filter(|_| group.state == State::Member);
        let author = author.ok_or_else(|| {
            RequestError::input("this node is no member of that group, or not yet")
        })?;
        let expiry = u32::try_from(time + life.as_secs())
            .ok()
            .filter(|_| time > 0)
            .ok_or(tom_core::error::Refusal::NoClock)?;
        let (number, view) = (
            group.part.number.wrapping_add((kind != ENTRIES).into()),
            group.roster.view(),
        );
        let clock = (group.posts.clock + 1)
            .max(self.unix_ms())
            .min(1_000 * u64::from(expiry));
        let post = Post {
            author: author as u16,
            number,
            clock,
            expiry,
            kind,
            view: &view,
            body,
        };
        self.check_length(group, post)?;
        let signature = group.has_hub(&own).then(|| {
            self.node
                .keys()
                .sign(&[POST_LABEL, &post.hash(&group.roster.hash)].concat())
                .0
        });
        let held = Held::new(
            &group.roster.hash,
            &post,
            signature,
            group.current.clone(),
            &own,
        );
        let id = held
            .and_then(|held| self.hold(group, held))
            .ok_or(RequestError::NoRoomForPosts)?;
        group.part.number = number;
        self.store_group(group);
        match signature {
            Some(_) => _ = self.hand_to_hub(group, &id, 0),
            None => self.send_to_each(group, id, post),
        }
        Ok(id)
    }

    /// A node without long messages could store a longer post, but never send it.
    fn check_length(&mut self, group: &Group, post: Post<'_>) -> Result<(), RequestError> {
        let (mut head, signature) = (
            Vec::new(),
            group.has_hub(&self.address()).then_some([0; 64]),
        );
        let (len, role, post) = (post.body.len(), DIRECT, Post { body: &[], ..post });
        Frame::Post {
            role,
            signature,
            post,
        }
        .write(&group.id, &mut head);
        let room = self
            .node
            .max_payload()
            .saturating_sub(PortHeader::LEN + head.len());
        // Members also get a change of the roster when they compare theirs.
        let most = group.max_body().min(if post.kind == ENTRIES {
            usize::MAX
        } else {
            room
        });
        (len <= most).then_some(()).ok_or_else(|| {
            RequestError::input(format!(
                "a post to this group has at most {most} bytes; send more as a file"
            ))
        })
    }

    /// Spec GRP-12.
    fn send_to_each(&mut self, group: &mut Group, id: ShortId, post: Post<'_>) {
        let (own, frame) = (
            self.address(),
            Frame::Post {
                role: DIRECT,
                signature: None,
                post,
            },
        );
        for member in group
            .current
            .members
            .iter()
            .filter(|member| member.key != own)
        {
            let _offered_later = self.tell(&group.id, member.key, &frame);
        }
        group
            .posts
            .all
            .entry(id)
            .and_modify(|held| held.plan = Plan::StandBy(self.now.plus(TURN.times(3))));
    }

    /// `None`: there is no room, or it is held already.
    fn hold(&mut self, group: &mut Group, mut held: Held) -> Option<ShortId> {
        let others: usize = self.groups.all.values().map(|other| other.posts.used).sum();
        let (id, is_durable) = (held.id(), self.node.settings().durable);
        (!group.posts.all.contains_key(&id)
            && group
                .posts
                .has_room(&held, self.groups.budget.saturating_sub(others)))
        .then_some(())?;
        held.place = (group.posts.last_place + 1).max(self.unix_ms());
        self.store_post(&group.id, group.posts.insert(held));
        if !is_durable {
            self.on_post_stored(group, &id);
        }
        Some(id)
    }

    /// Answers the store for any record of a group. A post that cannot be stored has not arrived. Spec GRP-18.
    pub(crate) fn group_record_stored(&mut self, key: StoreKey, ok: bool) -> Option<()> {
        let (group, id) = record::ids(key).filter(|_| Kind::of(key) == Some(Kind::Post))?;
        self.with_group(&group, |engine, group| match group.posts.all.get(&id)? {
            held if !ok && !held.is_own() => group.posts.remove(&id),
            _ => engine.on_post_stored(group, &id),
        })?
    }

    fn on_post_stored(&mut self, group: &mut Group, id: &ShortId) -> Option<()> {
        let held = group
            .posts
            .all
            .get_mut(id)
            .filter(|held| !held.is_durable)?;
        held.is_durable = true;
        if held.post()?.kind != ENTRIES {
            self.emit(Event::Post {
                group: Hex(group.id.into()),
                id: Hex(id.into()),
                author: held.key(held.author).into(),
            });
        }
        let (to, is_live) = held.receipt_for.take()?;
        self.prove(group, id, to, is_live)
    }

    /// Spec GRP-17.
    pub(super) fn on_post(&mut self, group: &mut Group, copy: Copy, post: &Post<'_>) -> Option<()> {
        let (time, settings) = (self.time().as_secs(), self.node.settings());
        let left = u64::from(post.expiry).checked_sub(time + 1)?;
        (left < settings.max_lifetime().as_secs() + 2 * settings.skew.as_secs()).then_some(())?;
        let id = crate::wire::prefix(&post.hash(&group.roster.hash));
        let is_twin = |held: &Held| {
            held.post().is_some_and(|other| {
                (other.author, other.number, other.view) == (post.author, post.number, post.view)
            })
        };
        if planted!(dedups_by_number)
            && !group.posts.all.contains_key(&id)
            && group.posts.all.values().any(is_twin)
        {
            return None;
        }
        if !group.posts.all.contains_key(&id) {
            if post.kind == ENTRIES {
                self.take_entries(group, &copy.from, post.body.as_chunks().0);
            }
            let Some(to) = group
                .at_view(post.view)
                .filter(|_| group.state != State::Joining)
            else {
                (!planted!(holds_nothing_back)).then(|| group.posts.hold_back(copy, post));
                return self.begin_sync(group, copy.from);
            };
            let held = Held::new(
                &group.roster.hash,
                post,
                copy.signature,
                to,
                &self.address(),
            )?;
            let author = held.key(held.author);
            let is_carried = group.is_member(&author)
                || group.is_member(&copy.from) && !planted!(refuses_removed_authors);
            let is_genuine = || {
                copy.signature.map_or(copy.from == author, |signature| {
                    author
                        .verify(&[POST_LABEL, &held.hash].concat(), &Signature(signature))
                        .is_ok()
                })
            };
            (group.state == State::Member
                && is_carried
                && self.guard().lets_in(&author, Door::Post)
                && is_genuine())
            .then_some(())?;
            self.hold(group, held)?;
        }
        self.take_role(group, &id, copy);
        self.prove(group, &id, copy.from, copy.is_live)
    }

    /// Spec GRP-14, GRP-15.
    fn take_role(&mut self, group: &mut Group, id: &ShortId, copy: Copy) -> Option<()> {
        let is_member = group.is_member(&copy.from);
        let held = group.posts.all.get_mut(id).filter(|held| {
            !held.is_own() && held.signature.is_some() && held.standbys.is_empty()
        })?;
        let sender = held.to.number_of(&copy.from)?;
        match copy.role {
            HUB if sender == held.author => {
                held.owed = Bits::all_but(held.to.members.len(), &[held.own, sender]);
                group.become_hub(id)?;
                if planted!(hub_uses_own_roster) {
                    self.misdirect(group, id, &group.current.members);
                }
            }
            SHADOW | CANDIDATE if is_member && held.owed.is_empty() => {
                held.owed = Bits::all_but(held.to.members.len(), &[held.own, held.author]);
                held.plan = Plan::StandBy(self.now.plus(TURN.times((copy.role - HUB).into())));
                group.posts.active.insert((held.place, *id));
            }
            _ => return None,
        }
        self.store_owed(&group.id, group.posts.all.get(id)?);
        Some(())
    }

    pub(super) fn take_held_back(&mut self, group: &mut Group) {
        for (copy, bytes) in core::mem::take(&mut group.posts.held_back) {
            match Post::parse(&bytes).filter(|post| u64::from(post.expiry) > self.time().as_secs())
            {
                Some(post) if group.state != State::Joining && group.roster.knows(post.view) => {
                    _ = self.on_post(group, copy, &post)
                }
                Some(post) => {
                    group.wake(self.now.plus(Span::from_secs(
                        u64::from(post.expiry) - self.time().as_secs(),
                    )));
                    group.posts.held_back.push_back((copy, bytes));
                }
                None => {}
            }
        }
    }

    /// Spec GRP-18.
    pub(super) fn purge_posts(&mut self, group: &mut Group) {
        let time = self.steady_time(DAY).as_secs();
        if group
            .posts
            .first_expiry
            .is_some_and(|first| u64::from(first) <= time)
        {
            let expired = group
                .posts
                .all
                .values()
                .filter(|held| u64::from(held.expiry) <= time);
            for id in expired.map(Held::id).collect::<Vec<_>>() {
                group.posts.remove(&id);
                self.unstore_post(&group.id, &id);
            }
            group.posts.first_expiry = group.posts.all.values().map(|held| held.expiry).min();
        }
        if let Some(first) = group.posts.first_expiry {
            group.wake(
                self.now.plus(Span::from_millis(
                    (1_000 * u64::from(first))
                        .saturating_sub(1_000 * time + self.unix_ms() % 1_000)
                        .max(1),
                )),
            );
        }
    }
}
