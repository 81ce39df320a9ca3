//! Inviting, and answering an invitation. Spec: groups, "Joining and leaving".

use alloc::boxed::Box;
use alloc::vec::Vec;

use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Span, UnixTime};

use super::held::oldest_of_heaviest;
use super::{DAY, Group, State};
use crate::Engine;
use crate::api::{Event, Hex, RequestError, reply};
use crate::wire::group::Frame;
use crate::wire::prefix;
use crate::wire::roster::{Change, Charter, ShortId};

/// An invitation travels for up to a day, lasts one, and its acceptance may be under way for another.
pub(super) const INVITED_FOR: Span = Span::from_secs(3 * 24 * 3_600);
const MAX_INVITATIONS: usize = 32;
const MAX_OF_INVITER: usize = 4;

/// One that this node has got.
#[derive(Clone, Debug)]
pub(super) struct Invitation {
    pub(super) charter: Charter,
    pub(super) inviter: PublicKey,
    pub(super) stay: u32,
    pub(super) until: UnixTime,
}

impl Invitation {
    pub(super) fn group(&self) -> ShortId {
        prefix(&self.charter.hash())
    }
}

fn no_invitation() -> RequestError {
    RequestError::input("there is no invitation to that group; one lasts a day")
}

impl<K: Keys> Engine<K> {
    /// Spec GRP-5.
    pub(super) fn invite_member(
        &mut self,
        group: &mut Group,
        key: PublicKey,
    ) -> Result<(), RequestError> {
        if group.own_log(&self.address()).is_none() {
            return Err(RequestError::input(
                "only the group's owner and its admins can invite",
            ));
        } else if group.is_member(&key) {
            return Err(RequestError::input("that address is a member already"));
        }
        group.check_room(
            group.invited.len() + usize::from(!group.invited.contains_key(&key)),
            None,
        )?;
        let invited = (
            group
                .roster
                .removed_stay(&key)
                .checked_add(1)
                .ok_or(RequestError::RosterFull)?,
            self.time().plus(INVITED_FOR),
        );
        self.tell(
            &group.id,
            key,
            &Frame::Invite {
                stay: invited.0,
                charter: group.roster.charter.clone(),
            },
        )?;
        self.store_invited(&group.id, &key, invited);
        group.invited.insert(key, invited);
        self.make_contact(key);
        Ok(())
    }

    /// Every inviter gets an answer, since anybody who knows a charter can invite. Accepting twice changes nothing.
    pub(super) fn accept_invitation(&mut self, id: &ShortId) -> Result<reply::Group, RequestError> {
        self.drop_invitations(|_| false);
        let all: Vec<_> = self
            .groups
            .invitations
            .iter()
            .filter(|invitation| invitation.group() == *id)
            .cloned()
            .collect();
        let Some(first) = all.iter().min_by_key(|invitation| invitation.stay) else {
            let own = self.address();
            let joined = self
                .with_group(id, |_, group| group.describe(&own))
                .filter(|group| group.state != State::Left);
            return joined.ok_or_else(no_invitation);
        };
        let group = self.add_group(first.charter.clone(), first.stay, first.inviter)?;
        for invitation in &all {
            self.tell(
                id,
                invitation.inviter,
                &Frame::Accept {
                    stay: invitation.stay,
                    class: self.class(),
                },
            )?;
        }
        self.drop_invitations(|invitation| invitation.group() == *id);
        Ok(group)
    }

    pub(super) fn decline_invitation(&mut self, id: &ShortId) -> Result<(), RequestError> {
        let all = Some(self.drop_invitations(|invitation| invitation.group() == *id))
            .filter(|all| !all.is_empty())
            .ok_or_else(no_invitation)?;
        all.iter().try_for_each(|invitation| {
            self.tell(id, invitation.inviter, &Frame::Decline(invitation.stay))
        })
    }

    pub(super) fn on_invitation(
        &mut self,
        inviter: PublicKey,
        stay: u32,
        charter: Charter,
    ) -> Option<()> {
        let invitation = Invitation {
            charter,
            inviter,
            stay,
            until: self.time().plus(DAY),
        };
        let id = invitation.group();
        let is_needless = |group: &Group| {
            let is_answered = group.state == State::Member
                || group.state == State::Joining && group.part.inviter == inviter;
            group.roster.charter != invitation.charter || is_answered && group.part.consent >= stay
        };
        let known = self.groups.all.get(&id).map(Box::as_ref);
        (!known.is_some_and(is_needless)).then_some(())?;
        self.drop_invitations(|old| old.group() == id && old.inviter == inviter);
        let mut inviters: Vec<_> = self
            .groups
            .invitations
            .iter()
            .map(|old| old.inviter)
            .collect();
        inviters.push(inviter);
        let evicted = if inviters.iter().filter(|other| **other == inviter).count() > MAX_OF_INVITER
        {
            inviters.iter().position(|other| *other == inviter)
        } else {
            (inviters.len() > MAX_INVITATIONS).then(|| oldest_of_heaviest(&inviters))
        };
        if let Some(old) = evicted.map(|at| self.groups.invitations.remove(at)) {
            self.unstore_invitation(&old);
        }
        self.store_invitation(&invitation);
        self.groups.invitations.push(invitation);
        self.emit(Event::Group {
            group: Hex(id.into()),
            state: State::Invited,
        });
        Some(())
    }

    pub(crate) fn forget_invitations_from(&mut self, inviter: &PublicKey) {
        self.drop_invitations(|invitation| invitation.inviter == *inviter);
    }

    /// Takes out those chosen. Those that have expired go too.
    pub(super) fn drop_invitations(
        &mut self,
        is_chosen: impl Fn(&Invitation) -> bool,
    ) -> Vec<Invitation> {
        let time = self.steady_time(DAY);
        let mut dropped: Vec<_> = self
            .groups
            .invitations
            .extract_if(.., |old| old.until <= time || is_chosen(old))
            .collect();
        dropped.iter().for_each(|old| self.unstore_invitation(old));
        dropped.retain(|old| old.until > time);
        dropped
    }

    pub(super) fn take_invited(
        &mut self,
        group: &mut Group,
        key: &PublicKey,
        stay: u32,
    ) -> Option<()> {
        group
            .invited
            .get(key)
            .filter(|(invited, _)| *invited == stay)?;
        group.invited.remove(key);
        self.unstore_invited(&group.id, key);
        Some(())
    }

    /// Spec GRP-5.
    pub(super) fn on_acceptance(
        &mut self,
        group: &mut Group,
        key: PublicKey,
        mut stay: u32,
        class: u8,
    ) -> Option<()> {
        self.take_invited(group, &key, stay)?;
        if planted!(stay_fixed_late) {
            stay = group.roster.removed_stay(&key) + 1;
        }
        (stay > group.roster.removed_stay(&key)).then_some(())?;
        group
            .check_room((!group.is_member(&key)).into(), Some(class))
            .ok()?;
        self.sign(group, Change::Add { key, stay, class }).ok()
    }

    pub(super) fn on_refusal(
        &mut self,
        group: &mut Group,
        key: PublicKey,
        stay: u32,
    ) -> Option<()> {
        self.take_invited(group, &key, stay)?;
        self.emit(Event::Declined {
            group: Hex(group.id.into()),
            by: key.into(),
        });
        Some(())
    }
}
