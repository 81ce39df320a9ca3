//! Gives each invite its ticket, and lists and cancels those invites. Spec RDV-19, RDV-20.

use alloc::string::ToString;
use alloc::{format, vec::Vec};

use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::time::UnixTime;

use super::Rendezvous;
use super::tickets::{Issued, MAX_INVITES, name_of};
use crate::api::{Code, Hex, RequestError, reply, request};
use crate::base::Base;
use crate::links::Network;
use crate::{HAS_RENDEZVOUS, Invite};

impl Rendezvous {
    /// The invite has a ticket if this node uses a board, and the request names no places.
    pub(crate) fn make_invite<K: Keys>(
        &mut self,
        base: &mut Base<K>,
        network: &mut Network<K>,
        request: request::Invite,
    ) -> Result<reply::Invite, RequestError> {
        let ticket = (self.is_on() && request.at.is_empty()).then(|| self.next_ticket(base.time()));
        let mut invite = network.make_invite(base, request, ticket)?;
        let Some(ticket) = ticket else {
            return Ok(invite);
        };
        let id = Hex(name_of(&ticket).into());
        if self.open(base.time()).any(|it| it.ticket == ticket) {
            invite.warnings.push(format!(
                "{MAX_INVITES} invites are open, so this one shares its secret with the last, {id}: cancelling either \
                 cancels both. Cancel some to make room"
            ));
        }
        invite.id = Some(id.to_string());
        self.tickets.issue(ticket, base.now, base.time());
        self.store(&mut base.outputs);
        base.wake();
        Ok(invite)
    }

    fn next_ticket(&mut self, time: UnixTime) -> PublicKey {
        let shared = self.open(time).nth(MAX_INVITES - 1).map(|it| it.ticket);
        shared.unwrap_or_else(|| *SoftKeys::from_seed(self.rng.array()).public())
    }

    /// The oldest comes first.
    fn open(&self, time: UnixTime) -> impl Iterator<Item = &Issued> {
        let all = self.tickets.issued.iter();
        all.filter(move |issued| issued.is_open(time))
    }

    pub(crate) fn list_invites(
        &self,
        time: UnixTime,
    ) -> Result<Vec<reply::OpenInvite>, RequestError> {
        if !HAS_RENDEZVOUS {
            return Err(unsupported());
        }
        let describe = |issued: &Issued| reply::OpenInvite {
            id: Hex(issued.name().into()).to_string(),
            expires: issued.expiry.map_or(0, UnixTime::as_secs),
            used_by: issued.users.iter().map(|user| (*user).into()).collect(),
        };
        Ok(self.open(time).map(describe).collect())
    }

    pub(crate) fn cancel_invite<K: Keys>(
        &mut self,
        base: &mut Base<K>,
        request: &request::CancelInvite,
    ) -> Result<(), RequestError> {
        if !HAS_RENDEZVOUS {
            return Err(unsupported());
        }
        let id = id_in(&request.invite)?;
        let is_meant = |issued: &Issued| issued.name()[..] == id.0;
        if !self.open(base.time()).any(is_meant) {
            let why = "that is no open invite of this node: it has expired, was cancelled, or is somebody else's";
            return Err(RequestError::coded(Code::NotFound, why));
        }
        self.cancel(base, is_meant);
        Ok(())
    }

    /// The user has just blocked this peer.
    pub(crate) fn cancel_invites_of<K: Keys>(&mut self, base: &mut Base<K>, peer: &PublicKey) {
        if HAS_RENDEZVOUS {
            self.cancel(base, |issued| issued.may_be_known_to(peer));
        }
    }

    /// It stores at once, so that the request's reply waits for the disk. Spec DRV-34.
    fn cancel<K: Keys>(&mut self, base: &mut Base<K>, is_meant: impl Fn(&Issued) -> bool) {
        let issued = &mut self.tickets.issued;
        issued.retain(|it| it.expiry.is_none() || !is_meant(it));
        self.store(&mut base.outputs);
        base.wake();
    }
}

fn unsupported() -> RequestError {
    let why = "this build lacks the DHT, so its invites have no secret";
    RequestError::coded(Code::Unsupported, why)
}

/// The text is an invite, or its id.
fn id_in(text: &str) -> Result<Hex, RequestError> {
    if let Ok(id) = text.parse() {
        return Ok(id);
    }
    let invite: Invite = text.parse().map_err(RequestError::bad_invite)?;
    let why =
        "this invite has no secret, so there is nothing to cancel: it only says where its maker is";
    let ticket = invite.peer.ticket();
    let ticket = ticket.ok_or_else(|| RequestError::input(why))?;
    Ok(Hex(name_of(&ticket).into()))
}
