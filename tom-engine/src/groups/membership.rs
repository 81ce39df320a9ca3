//! Who comes and goes, and what an admin signs for that. Spec: groups, "Joining and leaving".

use alloc::vec::Vec;

use tom_core::identity::PublicKey;

use super::addressees::MAX_DIRECT;
use super::admins::{Ending, open_logs_of};
use super::frames::{tell_live, tell_stored};
use super::group::{Group, Part};
use super::here::Here;
use super::record;
use crate::api::{Code, Event, GroupState, Hex, RequestError};
use crate::context::Context;
use crate::wire::group::Frame;
use crate::wire::roster::{Change, Entry, FOUNDERS_LOG, Log, Member, Roster};

/// In a fuller roster this node adds nobody. It takes more entries from others. Spec: groups, "Limits".
const MAX_ENTRIES_FOR_ADDITIONS: usize = 4_096;

/// Whether `signer` has added somebody who is gone without a REMOVE: the end of a log has undone the ADD.
fn has_added_in_vain(roster: &Roster, signer: &PublicKey, gone: &Member) -> bool {
    let is_its_addition = |entry: &Entry| {
        let adds_it = matches!(entry.change, Change::Add { key, .. } if key == gone.key);
        adds_it && roster.logs[entry.log].signer == *signer
    };
    roster.removed_stay(&gone.key) < gone.stay && roster.entries.iter().any(is_its_addition)
}

/// Where a node stands, by its user's consent and by the roster. Spec GRP-6.
fn state_of(group: &Group, own: &PublicKey) -> GroupState {
    let part = &group.part;
    if part.has_left() {
        return GroupState::Left;
    }
    let is_added = group
        .current
        .get(own)
        .is_some_and(|member| member.stay >= part.consent);
    if is_added {
        GroupState::Member
    } else if part.is_answered || group.roster.removed_stay(own) >= part.consent {
        GroupState::Left
    } else {
        GroupState::Joining
    }
}

/// Who may remove a node: the owner, the admins, and its inviter if the roster does not show the node yet.
fn removers_of(group: &Group, own: &PublicKey) -> Vec<PublicKey> {
    let mut removers = Vec::new();
    for member in &group.current.members {
        if member.is_admin || member.key == group.founder() {
            removers.push(member.key);
        }
    }
    if !group.is_member(own) {
        removers.push(group.part.inviter);
    }
    removers.retain(|remover| remover != own);
    removers
}

impl Group {
    /// The log in which this node may sign, if it is the owner or an admin.
    pub(super) fn own_log(&self, own: &PublicKey) -> Option<&Log> {
        if self.state != GroupState::Member {
            return None;
        }
        Some(&self.roster.logs[self.log_of(own)?])
    }

    /// The place of the open log in which a key signs: its latest as an owner, or else its first as an admin.
    pub(super) fn log_of(&self, signer: &PublicKey) -> Option<usize> {
        let logs = &self.roster.logs;
        let mut best: Option<usize> = None;
        for (place, log) in logs.iter().enumerate() {
            let is_better = best.is_none_or(|best| log.generation > logs[best].generation);
            if log.signer == *signer && !log.is_closed && is_better {
                best = Some(place);
            }
        }
        best
    }

    /// Works out what new entries, or the user's decision, have changed. Spec GRP-6.
    pub(super) fn refresh(&mut self, cx: &mut dyn Context) {
        if !self.is_stale {
            return;
        }
        self.is_stale = false;
        let Some(current) = self.views.at(&self.roster, &self.roster.view()) else {
            // A roster knows its own heads, so this does not happen.
            return;
        };
        let now = cx.now();
        let own = cx.address();
        let former = core::mem::replace(&mut self.current, current);
        cx.note_new_members();
        // The group has just been entered or restored, so nothing in it is news.
        let is_first = former.members.is_empty();

        // The owner may never have heard of such a member, so this node tells it. Spec GRP-7.
        for member in &former.members {
            if !self.is_member(&member.key) && has_added_in_vain(&self.roster, &own, member) {
                self.send_entries(cx, member.key);
            }
        }
        // After a restart, everybody is offered at once what it is owed.
        let first_offer = is_first.then_some(now);
        self.peers.match_members(&self.current, first_offer);
        // The change may leave a log to be closed, or a LEAVE to be sent.
        self.duties.hourly_at = now;

        let former_state = self.state;
        self.state = state_of(self, &own);
        if is_first {
            return;
        }
        let has_new_state = self.state != former_state;
        if has_new_state {
            self.part.is_answered |= self.state == GroupState::Member;
            self.part.since = cx.time();
            self.catching_up.begin(now);
            record::store_group(cx, self);
            self.prepare_members(cx);
        }
        if has_new_state || former.members != self.current.members {
            cx.emit(Event::Group {
                group: Hex(self.id.into()),
                state: self.state,
            });
        }
    }

    /// In a small group, a post goes to each member. Only the newcomer asks for the keys, so that no admin can make a
    /// member keep any number of them. Spec HYB-24.
    fn prepare_members(&self, cx: &mut dyn Context) {
        let (own, members) = (cx.address(), &self.current.members);
        if self.state == GroupState::Member && members.len() <= MAX_DIRECT {
            for member in members.iter().filter(|member| member.key != own) {
                cx.prepare(member.key);
            }
        }
    }

    /// Adds an entry to this node's log. The group is stale until it is refreshed.
    pub(super) fn sign(
        &mut self,
        cx: &mut dyn Context,
        change: Change,
    ) -> Result<(), RequestError> {
        let own = cx.address();
        let Some(mut log) = self.own_log(&own) else {
            return Err(RequestError::coded(
                Code::NotPermitted,
                "only the group's owner and its admins can do that",
            ));
        };
        if matches!(change, Change::Remove { key, .. } if key == self.founder()) {
            // It counts only there, even if the founder has another log as an heir. Spec GRP-2.
            log = &self.roster.logs[FOUNDERS_LOG];
        }
        // This limit never holds up what takes rights away.
        let gives_rights = matches!(change, Change::Add { .. } | Change::Open(_));
        if gives_rights && self.roster.entries.len() >= MAX_ENTRIES_FOR_ADDITIONS {
            return Err(RequestError::RosterFull);
        }
        let parent = log
            .newest
            .map_or(log.root, |place| self.roster.entries[place].hash);
        let entry = change.sign(&cx.keys(), &parent);
        self.roster.insert(&entry).ok_or(RequestError::RosterFull)?;
        record::store_newest_entry(cx, self);
        self.is_stale = true;

        self.duties.unannounced.push(entry);
        if let Change::Add { key, .. } | Change::Remove { key, .. } = change
            && key != own
        {
            self.duties.concerned.push(key);
        }
        Ok(())
    }

    /// It also withdraws an invitation, and any other admin's with the same stay.
    pub(super) fn remove_member(
        &mut self,
        cx: &mut dyn Context,
        key: PublicKey,
    ) -> Result<(), RequestError> {
        let stay = if let Some(member) = self.current.get(&key) {
            member.stay
        } else if let Some(invited) = self.invited.get(&key) {
            invited.stay
        } else {
            return Err(RequestError::coded(
                Code::NotFound,
                "that address is neither a member nor invited",
            ));
        };
        let own = cx.address();
        if key == own || key == self.owner() || key == self.founder() {
            return Err(RequestError::input(
                "nobody removes the owner, the founder or themselves",
            ));
        }
        let its_logs = open_logs_of(&self.roster, &key);
        if !its_logs.is_empty() {
            self.check_owner(&own)?;
        }

        self.end_logs(cx, &its_logs, Ending::Close)?;
        self.sign(cx, Change::Remove { key, stay })?;
        if self.invited.remove(&key).is_some() {
            record::unstore_invited(cx, &self.id, &key);
        }
        Ok(())
    }

    /// An admin removes itself. Any other member asks the admins for that. Spec GRP-6.
    pub(super) fn leave(&mut self, cx: &mut dyn Context) -> Result<(), RequestError> {
        let own = cx.address();
        let stay = self
            .current
            .get(&own)
            .map_or(self.part.consent, |member| member.stay);
        if self.own_log(&own).is_some() {
            self.sign(cx, Change::Remove { key: own, stay })?;
        } else if self.state != GroupState::Left {
            for remover in removers_of(self, &own) {
                let _repeated_hourly = tell_stored(cx, &self.id, remover, &Frame::Leave(stay));
            }
        }
        self.part.consent = Part::NO_CONSENT;
        self.is_stale = true;
        record::store_group(cx, self);
        Ok(())
    }

    /// Asks again to be removed. The answer to the HERE brings the REMOVE, if this node has missed it. Spec GRP-6.
    pub(super) fn repeat_leave(&self, cx: &mut dyn Context, stay: u32) {
        let own = cx.address();
        let here = Here::of(self, &own);
        for remover in removers_of(self, &own) {
            tell_live(cx, &self.id, remover, &Frame::Leave(stay));
            tell_live(cx, &self.id, remover, &here.frame());
        }
    }

    /// Spec GRP-6.
    pub(super) fn on_leave(&mut self, cx: &mut dyn Context, key: PublicKey, left_stay: u32) {
        let Some(stay) = self.current.get(&key).map(|member| member.stay) else {
            // It may have left before its ACCEPT has arrived.
            self.end_invitation(cx, &key, left_stay);
            return;
        };
        let has_joined_again = stay > left_stay;
        // The founder signs its own REMOVE.
        if has_joined_again || key == self.founder() {
            return;
        }
        let _this_node_may_be_no_admin = self.sign(cx, Change::Remove { key, stay });
    }
}
