//! The application's requests that give the core a command, and that a part has to prepare or follow up.

use tom_core::api::{Command, MessageState};
use tom_core::error::{Misuse, Refusal};
use tom_core::identity::{Keys, PublicKey};
use tom_core::wire::Reference;

use super::Messenger;
use super::anchors::{Reader, parse_state};
use crate::Port;
use crate::api::{Reply, RequestError, RequestId, reply, request};
use crate::base::Ending;

impl<K: Keys> Messenger<K> {
    pub(crate) fn recall(&mut self, reference: Reference, why: Ending) -> Result<(), Refusal> {
        if self.end_spooled(reference, why) {
            self.outbox.on_ended_unproven(reference);
            return Ok(());
        }
        let id = self.base.node.whole_id(reference);
        let id = id.ok_or(Refusal::Misuse(Misuse::UnknownId))?;
        let node = &mut self.base.node;
        let addressee = node.port_of(id).map(Port).zip(node.recipient_of(id));
        self.command(Command::Recall(id))?;
        if let Some((port, to)) = addressee.filter(|(port, _)| !port.is_internal()) {
            let party = port.party(to.handle());
            self.outbox.stay_ahead_of(&mut self.base, party, reference);
        }
        self.base.keep_end(id, why);
        self.deposits.note_recall(self.base.now);
        Ok(())
    }

    pub(crate) fn path(&mut self, reference: Reference) -> Option<reply::Path> {
        // An end that is about to be reported must not stay unseen.
        self.drain_core();
        let end = self.base.see_outcome(reference);
        self.base.path_in_core(reference).or_else(|| {
            let id = self.base.outputs.public_id(reference).into();
            if let Some(end) = end {
                return Some(reply::Path::of_state(id, end));
            }
            let spool = self.spool.get()?;
            let age = spool.age_of_outgoing(self.base.now, reference)?;
            let mut path = reply::Path::of_state(id, MessageState::Pending);
            path.age_ms = age.as_millis();
            Some(path)
        })
    }

    /// Updates the records of proven and of recalled messages. They are incomplete until all records are back.
    pub(crate) fn store_ended(&mut self) {
        if !self.records.is_restoring() {
            self.base.store_proven();
            let time = self.base.confirmed_time().as_secs();
            self.outbox.recalls.expire(&mut self.base.outputs, time);
        }
    }

    /// Returns false if this node cannot reach any holder. Spec CUS-19.
    pub(crate) fn deposit_now(&mut self) -> bool {
        self.network.links().next().is_some() && self.command(Command::Deposit).is_ok()
    }

    /// The reply says whether every message is proven or has a holder, and every recall is confirmed.
    pub(crate) fn deposit_on_request(&mut self, id: RequestId) -> Result<(), Refusal> {
        self.deposits.check_room()?;
        self.store_ended();
        let undone = self.deposits.youngest_undone(&mut self.base, &self.spool);
        let is_safe = undone.is_none();
        if is_safe || !self.deposit_now() {
            self.base.outputs.reply(id, Ok(Reply::done(is_safe)));
        } else {
            self.deposits.push(self.base.now, id);
        }
        Ok(())
    }

    /// For `Prepare` and `Unprepare`. A refusal does no harm: the first message then asks for the key. Spec HYB-24.
    pub(crate) fn command_if_hybrid(&mut self, command: Command<'_>) {
        if self.base.node.settings().hybrid.is_some() {
            let _only_a_prefetch = self.command(command);
        }
    }

    pub(crate) fn unpin(&mut self, peer: PublicKey) -> Result<(), Refusal> {
        self.command(Command::Unpin(peer))?;
        self.contacts.unpin(peer, &mut self.base.outputs);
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
        self.retry_dials.cancel(id);
        self.base.outputs.cancel_reply(id);
    }
}
