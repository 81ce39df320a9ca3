//! Peering on the user's word: joining by an invite, dialling, and all that follows when a peer becomes a contact.
//! Spec PRT-13, DRV-34.

use tom_core::identity::{Keys, PublicKey};

use super::retry::RetryDials;
use crate::api::{Code, RequestError, RequestId, reply, request};
use crate::base::Base;
use crate::contacts::ContactList;
use crate::links::{Network, Purpose};
use crate::pacing::Pacing;
use crate::rendezvous::{NO_BOARD, Rendezvous};
use crate::{Invite, Peer};

/// Borrows the parts that treat a chosen peer differently from a stranger. It never drains the core.
pub(crate) struct Peering<'a, K: Keys> {
    pub(super) base: &'a mut Base<K>,
    pub(super) network: &'a mut Network<K>,
    pub(super) rendezvous: &'a mut Rendezvous,
    pub(super) contacts: &'a mut ContactList,
    pub(super) pacing: &'a mut Pacing,
    pub(super) retry_dials: &'a mut RetryDials,
    pub(super) is_restoring: bool,
}

impl<K: Keys> Peering<'_, K> {
    pub(super) fn make_contact(&mut self, peer: PublicKey) {
        if self.contacts.make(peer, &mut self.base.outputs) {
            self.contacts.copy_pin(self.base, peer);
            self.pacing
                .forgive(self.base.now, &|sender| *sender == peer);
        }
        self.rendezvous.seek_now(self.base, self.network, peer);
    }

    /// The node deals with a peer that the user has not chosen.
    pub(super) fn note_stranger(&mut self, peer: &PublicKey) {
        self.contacts
            .note_stranger(peer, self.base.address(), &mut self.base.outputs);
    }

    /// Call it when all records are restored, and when the driver has named others.
    pub(crate) fn on_contacts_changed(&mut self) {
        self.forgive_contacts();
        self.contacts.unverify_retired(&mut self.base.outputs);
        if !self.is_restoring {
            self.contacts.copy_all_pins(self.base);
        }
    }

    /// Spec PAC-1.
    pub(crate) fn forgive_contacts(&mut self) {
        let is_known = |peer: &PublicKey| self.contacts.has(peer) || self.network.is_kept(peer);
        self.pacing.forgive(self.base.now, &is_known);
    }

    /// Makes a peer a contact, and stays linked with it.
    pub(crate) fn join(&mut self, peer: &Peer) -> Result<(), RequestError> {
        self.befriend(peer)?;
        self.make_contact(peer.address);
        Ok(())
    }

    /// Dials a peer until it answers, and again whenever it is lost.
    fn befriend(&mut self, peer: &Peer) -> Result<(), RequestError> {
        self.contacts.check_not_retired(&peer.address)?;
        // A node that knows no address of its own cannot tell.
        let own = self.network.candidates();
        let is_far = own.iter().any(|it| !it.ip().is_loopback()) && !peer.may_be_near(own);
        if !crate::HAS_RENDEZVOUS
            && peer.needs_board()
            // Even a private relay may be within reach.
            && peer.relays().next().is_none()
            && is_far
            && !self.network.links.has(&peer.address)
        {
            return Err(RequestError::coded(Code::Unsupported, NO_BOARD));
        }
        self.base.wake();
        if !self.network.seeker.invited_by(peer, self.base.now) {
            return Err(RequestError::TooManyPeers);
        }
        self.rendezvous.note_invite(peer, self.base.now);
        self.contacts.prepare_later(peer.address);
        Ok(())
    }

    pub(crate) fn join_and_store(&mut self, peer: &Peer) -> Result<(), RequestError> {
        self.join(peer)?;
        self.store_invite();
        Ok(())
    }

    /// Uses an invite for an automatic message, which makes no contact.
    pub(crate) fn reach(&mut self, peer: &Peer) -> Result<(), RequestError> {
        self.befriend(peer)?;
        self.note_stranger(&peer.address);
        self.store_invite();
        Ok(())
    }

    /// It comes before the request's reply, so that a crash after that does not lose the invite. Spec DRV-34.
    fn store_invite(&mut self) {
        self.rendezvous.store(&mut self.base.outputs);
        if self.network.stores_peers {
            self.network.remember_peers(self.base);
        }
    }

    pub(crate) fn join_by_invite(
        &mut self,
        request: &request::Join,
    ) -> Result<reply::Joining, RequestError> {
        let Invite { peer, name } = request.invite.parse().map_err(RequestError::bad_invite)?;
        self.join_and_store(&peer)?;
        let address = peer.address.into();
        Ok(reply::Joining { address, name })
    }

    /// The reply comes once the peer's host names are resolved.
    pub(crate) fn keep(
        &mut self,
        id: RequestId,
        request: &request::Keep,
    ) -> Result<(), RequestError> {
        let peer = Peer::parse(&request.peer).map_err(RequestError::bad_invite)?;
        self.network.dial(self.base, peer, Purpose::Keep(Some(id)));
        Ok(())
    }

    /// The reply says whether a link has come up.
    pub(crate) fn dial(
        &mut self,
        id: RequestId,
        request: &request::Dial,
    ) -> Result<(), RequestError> {
        let peer = Peer::parse(&request.peer).map_err(RequestError::bad_invite)?;
        if !request.retry {
            self.network.dial(self.base, peer, Purpose::Request(id));
            return Ok(());
        }
        self.retry_dials.check_room()?;
        self.join(&peer)?;
        self.retry_dials.push(self.base.now, id, peer);
        Ok(())
    }
}
