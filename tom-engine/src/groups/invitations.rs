//! The invitations that this node has got, and the user's answer. Spec: groups, "Joining and leaving".

use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::UnixTime;

use super::frames::{tell_live, tell_stored};
use super::group::Group;
use super::posts::oldest_of_heaviest;
use super::{DAY, Groups, record, short_id};
use crate::api::{Code, Event, GroupState, Hex, RequestError, reply, request};
use crate::context::Context;
use crate::sorted::sort_by_key;
use crate::wire::group::Frame;
use crate::wire::prefix;
use crate::wire::roster::{Charter, ShortId};

/// Spec: groups, "Limits".
const MAX_INVITATIONS: usize = 32;
/// So that one stranger cannot fill the list.
const MAX_PER_STRANGER: usize = 4;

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

    /// A stranger is told only live, or anybody could fill the outbox by making keys. Spec GRP-25.
    fn tell_dropped(&self, cx: &mut dyn Context) {
        let frame = Frame::Dropped(self.stay);
        if cx.contacts().has(&self.inviter) {
            let _the_outbox_may_be_full = tell_stored(cx, &self.group(), self.inviter, &frame);
        } else {
            tell_live(cx, &self.group(), self.inviter, &frame);
        }
    }

    /// Whether it is of no use to a node that knows a group with its short id.
    fn is_needless(&self, known: &Group) -> bool {
        if known.roster.charter != self.charter {
            // It is for another group, and only one of the two can be kept.
            return true;
        }
        let waits_for_inviter =
            known.state == GroupState::Joining && known.part.inviter == self.inviter;
        let is_answered = known.state == GroupState::Member || waits_for_inviter;
        is_answered && known.part.consent >= self.stay
    }
}

/// Oldest first.
#[derive(Debug, Default)]
pub(super) struct Invitations(Vec<Invitation>);

impl Invitations {
    pub(super) fn iter(&self) -> impl Iterator<Item = &Invitation> {
        self.0.iter()
    }

    pub(super) fn has_one_from(&self, inviter: &PublicKey) -> bool {
        self.iter().any(|invitation| invitation.inviter == *inviter)
    }

    pub(super) fn restore(&mut self, invitation: Invitation) {
        self.0.push(invitation);
        // Records come in the order of their keys. All invitations last equally long, so the oldest ends first.
        sort_by_key(&mut self.0, |invitation| invitation.until);
    }

    /// Adds one, in place of an earlier one from its inviter to the same group.
    fn add(&mut self, cx: &mut dyn Context, new: Invitation) {
        let group = new.group();
        self.take(cx, &|old| {
            old.group() == group && old.inviter == new.inviter
        });
        if let Some(place) = self.place_to_evict(cx, new.inviter) {
            let evicted = self.0.remove(place);
            record::unstore_invitation(cx, &evicted);
            evicted.tell_dropped(cx);
        }
        record::store_invitation(cx, &new);
        self.0.push(new);
    }

    /// The one that has to make room for another from this inviter, if any has to.
    fn place_to_evict(&self, cx: &dyn Context, inviter: PublicKey) -> Option<usize> {
        let mut inviters: Vec<PublicKey> = self.iter().map(|old| old.inviter).collect();
        inviters.push(inviter);
        let from_inviter = inviters.iter().filter(|other| **other == inviter).count();
        if from_inviter > MAX_PER_STRANGER && !cx.contacts().has(&inviter) {
            inviters.iter().position(|other| *other == inviter)
        } else if inviters.len() > MAX_INVITATIONS {
            // Anybody can make keys, so strangers displace each other before any contact.
            let mut rivals = inviters.clone();
            rivals.retain(|rival| !cx.contacts().has(rival));
            if rivals.is_empty() || rivals == [inviter] {
                return Some(oldest_of_heaviest(&inviters));
            }
            let heaviest = rivals[oldest_of_heaviest(&rivals)];
            inviters.iter().position(|other| *other == heaviest)
        } else {
            None
        }
    }

    pub(super) fn drop_expired(&mut self, cx: &mut dyn Context) {
        self.take(cx, &|_| false);
    }

    /// Takes out those that are chosen. Any that have expired are dropped on the way, and not returned.
    pub(super) fn take(
        &mut self,
        cx: &mut dyn Context,
        is_chosen: &dyn Fn(&Invitation) -> bool,
    ) -> Vec<Invitation> {
        let time = cx.steady_time(DAY);
        let mut chosen = Vec::new();
        for invitation in self
            .0
            .extract_if(.., |old| old.until <= time || is_chosen(old))
        {
            record::unstore_invitation(cx, &invitation);
            if invitation.until > time {
                chosen.push(invitation);
            }
        }
        chosen
    }
}

fn no_invitation() -> RequestError {
    RequestError::coded(
        Code::NotFound,
        "there is no invitation to that group; one lasts a day",
    )
}

impl Groups {
    pub(super) fn on_invitation(
        &mut self,
        cx: &mut dyn Context,
        inviter: PublicKey,
        stay: u32,
        charter: Charter,
    ) {
        let invitation = Invitation {
            charter,
            inviter,
            stay,
            until: cx.time().plus(DAY),
        };
        let id = invitation.group();
        if let Some(known) = self.table.all.get(&id)
            && invitation.is_needless(known)
        {
            return;
        }
        // A withdrawn invitation may come after the one that has replaced it.
        let is_newer =
            |old: &Invitation| old.group() == id && old.inviter == inviter && old.stay > stay;
        if self.invitations.iter().any(is_newer) {
            return;
        }
        self.invitations.add(cx, invitation);
        cx.emit(Event::Group {
            group: Hex(id.into()),
            state: GroupState::Invited,
        });
    }

    /// Every inviter gets an answer, since anybody who knows a charter can invite.
    pub(crate) fn accept_invitation(
        &mut self,
        cx: &mut dyn Context,
        request: &request::AcceptInvitation,
    ) -> Result<reply::Group, RequestError> {
        let id = short_id(&request.group)?;
        let is_to_group = |invitation: &Invitation| invitation.group() == id;
        self.invitations.drop_expired(cx);
        let to_group = || {
            self.invitations
                .iter()
                .filter(|invitation| is_to_group(invitation))
        };

        // Consent to a stay covers all later ones, so the lowest holds whichever inviter is genuine.
        let Some(lowest) = to_group().min_by_key(|invitation| invitation.stay) else {
            // Accepting twice changes nothing.
            return match self.table.open(cx, &id) {
                Some(group) if group.state != GroupState::Left => Ok(group.describe(cx)),
                Some(_) | None => Err(no_invitation()),
            };
        };
        let group = self
            .table
            .enter(cx, lowest.charter.clone(), lowest.stay, lowest.inviter)?;
        for invitation in to_group() {
            let accept = Frame::Accept {
                stay: invitation.stay,
                class: cx.device_class(),
            };
            tell_stored(cx, &id, invitation.inviter, &accept)?;
        }
        self.invitations.take(cx, &is_to_group);
        Ok(group)
    }

    pub(crate) fn decline_invitation(
        &mut self,
        cx: &mut dyn Context,
        request: &request::DeclineInvitation,
    ) -> Result<(), RequestError> {
        let id = short_id(&request.group)?;
        let declined = self
            .invitations
            .take(cx, &|invitation| invitation.group() == id);
        if declined.is_empty() {
            return Err(no_invitation());
        }
        for invitation in &declined {
            tell_stored(
                cx,
                &id,
                invitation.inviter,
                &Frame::Decline(invitation.stay),
            )?;
        }
        Ok(())
    }
}
