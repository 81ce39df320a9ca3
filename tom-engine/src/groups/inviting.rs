//! An admin invites somebody, and takes the answer. Spec: groups, "Joining and leaving".

use tom_core::identity::PublicKey;
use tom_core::time::{Span, UnixTime};

use super::frames::{tell_live, tell_stored};
use super::group::Group;
use super::{DAY, record};
use crate::api::{Code, Event, GroupState, Hex, RequestError};
use crate::context::Context;
use crate::wire::group::Frame;
use crate::wire::roster::Change;

/// An invitation travels for up to a day, lasts one, and its acceptance may be under way for another.
pub(super) const INVITED_FOR: Span = DAY.times(3);

/// What this node has offered somebody.
#[derive(Clone, Copy, Debug)]
pub(super) struct Invited {
    pub(super) stay: u32,
    pub(super) until: UnixTime,
    /// Their node has had no room for the invitation.
    pub(super) is_dropped: bool,
}

impl Group {
    /// The stay is fixed here, so that a late or repeated ACCEPT cannot undo a removal. Spec GRP-5.
    pub(super) fn invite(
        &mut self,
        cx: &mut dyn Context,
        key: PublicKey,
    ) -> Result<(), RequestError> {
        if self.own_log(&cx.address()).is_none() {
            return Err(RequestError::coded(
                Code::NotPermitted,
                "only the group's owner and its admins can invite",
            ));
        }
        if self.is_member(&key) {
            return Err(RequestError::input("that address is a member already"));
        }
        // The newcomer has not heard, and would post to the thief.
        self.check_no_retired_reader(cx)?;
        // All who are invited may accept.
        let is_new = !self.invited.contains_key(&key);
        let newcomers = self.invited.len() + usize::from(is_new);
        self.current.check_room(newcomers, None)?;

        let last_stay = self.roster.removed_stay(&key);
        let stay = last_stay.checked_add(1).ok_or(RequestError::RosterFull)?;
        let until = cx.time().plus(INVITED_FOR);
        let charter = self.roster.charter.clone();
        tell_stored(cx, &self.id, key, &Frame::Invite { stay, charter })?;

        let invited = Invited {
            stay,
            until,
            is_dropped: false,
        };
        record::store_invited(cx, &self.id, &key, invited);
        self.invited.insert(key, invited);
        cx.make_contact(key);
        Ok(())
    }

    /// Ends this node's invitation of a key, if it is for this stay. Returns whether it was.
    pub(super) fn end_invitation(
        &mut self,
        cx: &mut dyn Context,
        key: &PublicKey,
        stay: u32,
    ) -> bool {
        let is_invited = self
            .invited
            .get(key)
            .is_some_and(|invited| invited.stay == stay);
        if is_invited {
            self.invited.remove(key);
            record::unstore_invited(cx, &self.id, key);
        }
        is_invited
    }

    /// Spec GRP-5, GRP-30.
    pub(super) fn on_accept(&mut self, cx: &mut dyn Context, key: PublicKey, stay: u32, class: u8) {
        let was_invited = self.end_invitation(cx, &key, stay);
        if was_invited && self.add(cx, key, stay, class) || self.is_member(&key) {
            return;
        }
        // Anybody who knows the group's id could fill the outbox otherwise.
        if was_invited {
            let _the_outbox_may_be_full = tell_stored(cx, &self.id, key, &Frame::Decline(stay));
        } else {
            tell_live(cx, &self.id, key, &Frame::Decline(stay));
        }
    }

    /// Returns false if the invitation has become void.
    fn add(&mut self, cx: &mut dyn Context, key: PublicKey, mut stay: u32, class: u8) -> bool {
        let last_stay = self.roster.removed_stay(&key);
        if planted!(stay_fixed_late) {
            stay = last_stay + 1;
        }
        if stay <= last_stay {
            // An admin has ended this stay since the invitation.
            return false;
        }
        // Another admin may have added it already.
        let newcomers = usize::from(!self.is_member(&key));
        if self.current.check_room(newcomers, Some(class)).is_err() {
            // The group has filled up, or is too large for a member on a radio.
            return false;
        }
        // This node may be no admin any more.
        self.sign(cx, Change::Add { key, stay, class }).is_ok()
    }

    /// Somebody declines this node's invitation, or its own inviter cannot add it. Spec GRP-30.
    pub(super) fn on_decline(&mut self, cx: &mut dyn Context, key: PublicKey, stay: u32) {
        if self.end_invitation(cx, &key, stay) {
            cx.emit(Event::Declined {
                group: Hex(self.id.into()),
                by: key.into(),
                dropped: false,
            });
        } else if self.state == GroupState::Joining
            && (self.part.inviter, self.part.consent) == (key, stay)
        {
            // The consent stays, since another inviter may still add this node.
            self.part.is_answered = true;
            self.is_stale = true;
        }
    }

    /// The invitation stays listed, so that a user who does not watch the events learns of it too. Spec GRP-25.
    pub(super) fn on_dropped(&mut self, cx: &mut dyn Context, key: PublicKey, stay: u32) {
        let Some(invited) = self.invited.get_mut(&key) else {
            return;
        };
        if invited.stay != stay || invited.is_dropped {
            return;
        }
        invited.is_dropped = true;
        record::store_invited(cx, &self.id, &key, *invited);
        cx.emit(Event::Declined {
            group: Hex(self.id.into()),
            by: key.into(),
            dropped: true,
        });
    }
}
