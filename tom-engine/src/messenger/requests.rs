//! The application's requests about messages and peers.

use alloc::vec::Vec;

use tom_core::api::{Command, MessageState, Outgoing, Policy, Protection};
use tom_core::error::{Misuse, Refusal};
use tom_core::identity::{Keys, PublicKey};
use tom_core::report::{PeerInfo, UnsettledMessage};
use tom_core::time::{Instant, Span};
use tom_core::wire::{Handle, MessageId};

use super::anchors::{Reader, parse_state};
use super::deposit::youngest_unkept;
use super::{Caller, Messenger, Submission, waits};
use crate::api::{Id, Reply, RequestError, RequestId, reply, request};
use crate::context::Context;
use crate::links::Purpose;
use crate::ports::Ports;
use crate::{Invite, Peer, Port};

/// How long a `dial` with `retry` waits for a link.
const RETRY_PATIENCE: Span = Span::from_secs(5);
/// The most such requests that wait.
const MAX_RETRY_DIALS: usize = 256;

#[derive(Debug)]
pub(super) struct RetryDial {
    id: RequestId,
    peer: Peer,
    pub(super) until: Instant,
}

impl<K: Keys> Messenger<K> {
    /// Returns the message's id, unless it waits for room. The reply then comes later.
    pub(crate) fn submit(
        &mut self,
        id: RequestId,
        request: &request::Submit,
        ports: &Ports,
    ) -> Result<Option<MessageId>, RequestError> {
        let message = Outgoing::new(request.to.0, &request.hex.0)
            .lifetime(request.life_s.map(Span::from_secs))
            .trace(request.trace)
            .policy(request.require_hybrid.then_some(Policy::Require));
        let port = match &request.port {
            Some(name) => Port::named(name)?,
            None => Port::default(),
        };
        let until = self
            .base
            .now
            .plus(Span::from_millis(request.wait_ms.into()));
        let submission = Submission {
            id,
            caller: Caller::Request { until },
            port,
            is_quiet: request.quiet,
            is_automatic: request.automatic,
        };
        self.send_or_wait(submission, ports.protect(port, message))
    }

    pub(crate) fn recall(&mut self, id: Id) -> Result<(), Refusal> {
        let spool = self.spool.get_mut();
        if spool.is_some_and(|spool| spool.recall(id.0, &mut self.base.outputs)) {
            return Ok(());
        }
        let id = self.base.node.whole_id(id.0);
        let id = id.ok_or(Refusal::Misuse(Misuse::UnknownId))?;
        self.command(Command::Recall(id))?;
        Ok(())
    }

    pub(crate) fn path(&mut self, id: Id) -> Option<reply::Path> {
        let node = &mut self.base.node;
        let id = node.whole_id(id.0)?;
        let mut path = reply::Path::from(node.message_path(id)?);
        if path.state.0 == MessageState::Expired {
            path.recalling_at = Some(node.unconfirmed_holders(id));
        }
        Some(path)
    }

    /// The messages under way, oldest first, and then those that wait in the store. Their ages include earlier runs.
    pub(crate) fn outbox(&mut self) -> Vec<UnsettledMessage> {
        let mut messages = self.base.node.unsettled();
        for message in &mut messages {
            if let Some(earlier) = self.records.earlier_age.get(&message.id) {
                let millis = message.age.as_millis().saturating_add(earlier.as_millis());
                message.age = Span::from_millis(millis);
            }
        }
        if let Some(spool) = self.spool.get() {
            spool.list_outgoing(self.base.now, self.base.time(), &mut messages);
        }
        messages
    }

    pub(crate) fn list_outbox(&mut self) -> Vec<reply::Unsettled> {
        let now = self.base.time().as_secs();
        let mut listed = Vec::new();
        for message in self.outbox() {
            let search = self.rendezvous.progress_with(self.base.now, &message.to);
            let (code, reason) = waits::explain(&message, &self.encryption(&message.to), search);
            listed.push(reply::Unsettled {
                id: message.id.into(),
                to: message.to.into(),
                state: message.state.into(),
                age_s: message.age.as_secs(),
                left_s: message.end.as_secs().saturating_sub(now),
                bytes: message.len,
                holders: message.holders,
                carriers: message.carriers,
                awaits_key: message.awaits_key,
                code,
                reason: reason.into(),
            });
        }
        listed
    }

    pub(crate) fn encryption(&mut self, peer: &PublicKey) -> reply::Encryption {
        let pair = self.base.node.pair_status(peer);
        let protection = pair.map_or(Protection::Classical, |pair| pair.protection);
        reply::Encryption {
            protection: protection.into(),
            pinned: pair.is_some_and(|pair| pair.is_pinned),
            peer_is_classical: pair.is_some_and(|pair| pair.is_classical),
        }
    }

    pub(crate) fn list_peers(&mut self) -> Vec<reply::KnownPeer> {
        let peers = self.base.node.known_peers().into_iter();
        let describe = |peer: PeerInfo| reply::KnownPeer {
            protection: self
                .base
                .node
                .pair_status(&peer.key)
                .map(|pair| pair.protection.into()),
            ..peer.into()
        };
        peers.map(describe).collect()
    }

    pub(crate) fn look_up(&mut self, request: &request::LookUp) -> Result<(), RequestError> {
        let Ok(handle) = request.handle.0[..].try_into() else {
            return Err(RequestError::input("not a handle of 16 digits"));
        };
        self.command(Command::LookUp(Handle(handle)))?;
        Ok(())
    }

    /// Dials a peer until it answers, and again whenever it is lost.
    pub(crate) fn join(&mut self, peer: &Peer) -> Result<(), RequestError> {
        self.base.wake();
        if !self.network.seeker.invited_by(peer, self.base.now) {
            return Err(RequestError::TooManyPeers);
        }
        self.rendezvous.note_invite(peer, self.base.now);
        self.make_contact(peer.address);
        if !self.to_prepare.contains(&peer.address) {
            self.to_prepare.push(peer.address);
        }
        Ok(())
    }

    /// Stores the invite before the request's reply, so that a crash after that does not lose it. Spec DRV-34.
    pub(crate) fn join_and_store(&mut self, peer: &Peer) -> Result<(), RequestError> {
        self.join(peer)?;
        self.rendezvous.store(&mut self.base.outputs);
        if self.network.stores_peers {
            self.network.remember_peers(&mut self.base);
        }
        Ok(())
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
    pub(crate) fn keep_on_request(
        &mut self,
        id: RequestId,
        request: &request::Keep,
    ) -> Result<(), RequestError> {
        let peer = Peer::parse(&request.peer).map_err(RequestError::bad_invite)?;
        self.network
            .dial(&mut self.base, peer, Purpose::Keep(Some(id)));
        Ok(())
    }

    /// The reply says whether a link has come up.
    pub(crate) fn dial_on_request(
        &mut self,
        id: RequestId,
        request: &request::Dial,
    ) -> Result<(), RequestError> {
        let peer = Peer::parse(&request.peer).map_err(RequestError::bad_invite)?;
        if !request.retry {
            self.network
                .dial(&mut self.base, peer, Purpose::Request(id));
            return Ok(());
        }
        if self.retry_dials.len() >= MAX_RETRY_DIALS {
            return Err(Refusal::Backpressure.into());
        }
        self.join(&peer)?;
        let until = self.base.now.plus(RETRY_PATIENCE);
        self.retry_dials.push(RetryDial { id, peer, until });
        Ok(())
    }

    pub(super) fn continue_retry_dials(&mut self) {
        let links = &self.network.links;
        for dial in core::mem::take(&mut self.retry_dials) {
            let is_linked = dial.peer.address == self.base.address()
                || links.has(&dial.peer.address)
                || dial.peer.relays().any(|relay| links.has(&relay.address));
            if is_linked || dial.until <= self.base.now {
                self.base.outputs.reply(dial.id, Ok(Reply::done(is_linked)));
            } else {
                self.retry_dials.push(dial);
            }
        }
    }

    /// Returns false if this node cannot reach any holder. Spec CUS-19.
    pub(crate) fn deposit_now(&mut self) -> bool {
        self.network.links().next().is_some() && self.command(Command::Deposit).is_ok()
    }

    /// The reply says whether every message is proven or has a holder.
    pub(crate) fn deposit_on_request(&mut self, id: RequestId) -> Result<(), Refusal> {
        self.deposits.check_room()?;
        let is_safe = youngest_unkept(&mut self.base, &self.spool).is_none();
        if is_safe || !self.deposit_now() {
            self.base.outputs.reply(id, Ok(Reply::done(is_safe)));
        } else {
            self.deposits.push(self.base.now, id);
        }
        Ok(())
    }

    pub(crate) fn read_anchor(
        &mut self,
        id: RequestId,
        request: &request::Anchor,
    ) -> Result<(), RequestError> {
        let of = request.of.map_or(self.base.address(), |of| of.0);
        let reader = self.anchors.new_reader(id, of)?;
        self.start_reading(reader);
        Ok(())
    }

    fn start_reading(&mut self, reader: Reader) {
        let refusal = self.command(Command::ReadAnchor(reader.of)).err();
        self.anchors
            .on_read_started(&mut self.base, reader, refusal);
    }

    pub(crate) fn set_anchor(
        &mut self,
        id: RequestId,
        request: request::SetAnchor,
    ) -> Result<(), RequestError> {
        let state = parse_state(request.hex)?;
        // The event of an earlier change must not answer this request.
        self.drain_core();
        if self.anchors.is_writing() {
            return Err(Refusal::Backpressure.into());
        }
        self.command(Command::SetAnchor(state))?;
        let reads_back = !request.unconfirmed;
        self.anchors
            .on_write_started(&mut self.base, id, state, reads_back);
        Ok(())
    }

    pub(super) fn continue_anchors(&mut self) {
        let expired = self.anchors.take_expired_write(self.base.now);
        for reader in self.anchors.take_due_readers(self.base.now) {
            self.start_reading(reader);
        }
        if let Some(id) = expired {
            self.base.outputs.reply(id, Err(RequestError::NotSigned));
        }
    }

    /// Nobody waits for this reply any more.
    pub(crate) fn cancel(&mut self, id: RequestId) {
        self.backlog.cancel(id);
        self.anchors.cancel(id);
        self.deposits.cancel(id);
        self.retry_dials.retain(|dial| dial.id != id);
        self.base.outputs.cancel_reply(id);
    }
}
