//! A group with a retired key in it. Spec RET-7.
//!
//! All members have to agree on the roster, so a node cannot leave out what a thief signs. It pauses instead.

use alloc::{format, vec::Vec};

use tom_core::identity::PublicKey;
use tom_core::time::Instant;

use super::Groups;
use super::group::Group;
use crate::api::{Code, GroupState, RequestError};
use crate::context::Context;

impl Group {
    /// Those whose additions count.
    fn signers(&self) -> impl Iterator<Item = PublicKey> {
        let open = self.roster.logs.iter().filter(|log| !log.is_closed);
        open.map(|log| log.signer)
    }

    /// A retired key that can add anybody.
    pub(super) fn retired_admin(&self, cx: &dyn Context) -> Option<PublicKey> {
        self.signers().find(|key| cx.contacts().is_retired(key))
    }

    /// Refuses a post or an invitation that could bring a thief something to read.
    pub(super) fn check_no_retired_reader(&self, cx: &mut dyn Context) -> Result<(), RequestError> {
        // A hub that has not heard would give it a copy.
        let has_hub = self.current.needs_hub(cx);
        let mut members = self.current.members.iter().map(|member| member.key);
        let member = members.find(|key| has_hub && cx.contacts().is_retired(key));
        let (key, remedy) = match (self.retired_admin(cx), member) {
            (Some(key), _) if key == self.owner() || key == self.founder() => {
                (key, "can add anybody to this group; start a new one")
            }
            (Some(key), _) => (
                key,
                "is still an admin; wait until the owner has removed it",
            ),
            (None, Some(key)) => (key, "is still a member; wait until an admin has removed it"),
            (None, None) => return Ok(()),
        };
        let why = format!("the retired key {key} {remedy}");
        Err(RequestError::coded(Code::Retired, why))
    }

    pub(super) fn remove_retired(&mut self, cx: &mut dyn Context) {
        if cx.contacts().retired.is_empty() || self.own_log(&cx.address()).is_none() {
            return;
        }
        let members = self.current.members.iter().map(|member| member.key);
        let all = members.chain(self.invited.keys().copied());
        for key in Vec::from_iter(all.filter(|key| cx.contacts().is_retired(key))) {
            let _may_need_the_owner = self.remove_member(cx, key);
        }
    }
}

impl Groups {
    fn joined(&self) -> impl Iterator<Item = &Group> {
        let all = self.table.all.values().map(|group| &**group);
        all.filter(|group| group.state == GroupState::Member)
    }

    pub(crate) fn on_retired(&mut self, cx: &mut dyn Context) {
        let inviters = self.invitations.iter().map(|invitation| invitation.inviter);
        for inviter in Vec::from_iter(inviters.filter(|key| cx.contacts().is_retired(key))) {
            self.forget_invitations_from(cx, &inviter);
        }
        for group in self.table.all.values_mut() {
            group.duties.hourly_at = Instant::ZERO;
            group.alarm.ring_by(Instant::ZERO);
        }
    }

    /// Those who can remove a key from the groups that it shares with this node.
    pub(crate) fn admins_beside(&self, key: &PublicKey) -> Vec<PublicKey> {
        let mut admins = Vec::new();
        for group in self.joined().filter(|group| group.is_member(key)) {
            admins.extend(group.signers().filter(|signer| group.is_member(signer)));
        }
        admins
    }

    pub(crate) fn fellow_members(&self) -> impl Iterator<Item = PublicKey> {
        self.joined().flat_map(|group| group.current.keys_by_rank())
    }
}
