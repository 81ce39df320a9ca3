//! The groups that this node is in, or has lately left, and the budgets that their posts share.

use alloc::boxed::Box;
use alloc::format;

use tom_core::identity::PublicKey;

use super::group::{Group, Part};
use super::{record, short_id};
use crate::api::{Code, GroupState, Hex, RequestError, reply};
use crate::context::Context;
use crate::sorted::SortedMap;
use crate::wire::roster::{Charter, ShortId};

/// Spec: groups, "Limits".
const MAX_GROUPS: usize = 64;

#[derive(Debug)]
pub(super) struct Table {
    /// Boxed, since a group is large and the map moves its values.
    pub(super) all: SortedMap<ShortId, Box<Group>>,
    /// The bytes that all posts within their day may take, and likewise all unread ones.
    pub(super) budget: usize,
}

impl Table {
    pub(super) const fn new(budget: usize) -> Self {
        Self {
            all: SortedMap::new(),
            budget,
        }
    }

    /// A group that has been told how much of the budgets the others leave it.
    pub(super) fn get_with_allowance(&mut self, id: &ShortId) -> Option<&mut Group> {
        let (mut live, mut unread) = (self.budget, self.budget);
        for other in self.all.values().filter(|other| other.id != *id) {
            live = live.saturating_sub(other.posts.live.used);
            unread = unread.saturating_sub(other.posts.unread.used);
        }
        let group = self.all.get_mut(id)?;
        group.posts.live.allowance = live;
        group.posts.unread.allowance = unread;
        Some(group)
    }

    /// Gets a group ready for a request or a frame. Either may give it work, so it also runs in the next round.
    pub(super) fn open(&mut self, cx: &mut dyn Context, id: &ShortId) -> Option<&mut Group> {
        let group = self.get_with_allowance(id)?;
        group.refresh(cx);
        group.alarm.ring_by(cx.now());
        cx.wake();
        Some(group)
    }

    /// Opens the group that a request names.
    pub(super) fn open_named(
        &mut self,
        cx: &mut dyn Context,
        id: &Hex,
    ) -> Result<&mut Group, RequestError> {
        self.open(cx, &short_id(id)?).ok_or_else(|| {
            RequestError::coded(Code::NotFound, format!("this node is in no group {id}"))
        })
    }

    /// Notes that the user consents to this stay in a group, which may be new or known.
    pub(super) fn enter(
        &mut self,
        cx: &mut dyn Context,
        charter: Charter,
        stay: u32,
        inviter: PublicKey,
    ) -> Result<reply::Group, RequestError> {
        let own = cx.address();
        let part = Part {
            consent: stay,
            inviter,
            is_answered: inviter == own,
            last_number: 0,
            since: cx.time(),
        };
        let new = Group::new(charter, part);
        let id = new.id;
        if self.all.len() >= MAX_GROUPS && !self.all.contains_key(&id) {
            self.make_room(cx)?;
        }

        let group = self.all.entry(id).or_insert(Box::new(new));
        // A false invitation must not end a membership.
        if group.state != GroupState::Member {
            group.part = Part {
                last_number: group.part.last_number,
                ..part
            };
        }
        group.is_stale = true;
        group.catching_up.begin(cx.now());

        let group = self.open_named(cx, &Hex(id.into()))?;
        record::store_group(cx, group);
        Ok(group.describe(cx))
    }

    /// Forgets a group that this node has left.
    fn make_room(&mut self, cx: &mut dyn Context) -> Result<(), RequestError> {
        let left = self
            .all
            .values()
            .find(|group| group.state == GroupState::Left && !group.awaits_reader());
        let Some(id) = left.map(|group| group.id) else {
            return Err(RequestError::coded(
                Code::Limit,
                format!("this node is in {MAX_GROUPS} groups; leave one"),
            ));
        };
        self.forget(cx, &id);
        Ok(())
    }

    pub(super) fn forget(&mut self, cx: &mut dyn Context, id: &ShortId) {
        if let Some(group) = self.all.remove(id) {
            record::unstore_group(cx, &group);
            group.readers.dismiss(cx);
        }
    }
}
