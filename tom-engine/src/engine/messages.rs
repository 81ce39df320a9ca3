//! Sending messages, and confirming those that have come.

use alloc::vec::Vec;

use tom_core::api::{DeliveryId, Outgoing};
use tom_core::error::Refusal;
use tom_core::identity::Keys;
use tom_core::report::{MessagePath, UnsettledMessage};
use tom_core::time::Instant;
use tom_core::wire::MessageId;

use super::Engine;
use crate::Port;
use crate::api::reply::Queues;
use crate::api::{RequestError, RequestId};
use crate::context::Context;
use crate::messenger::{Caller, Proof, Submission};
use crate::spool::Spool;

/// When a message is accepted.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Acceptance {
    Now(MessageId),
    /// [`Output::Accepted`](crate::Output::Accepted) will have this id.
    Later(RequestId),
}

/// The fields `quiet` and `automatic` of the request `submit`.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Manner {
    pub is_quiet: bool,
    pub is_automatic: bool,
}

impl<K: Keys> Engine<K> {
    /// Queues a message. On a durable node, it is neither safe nor sent until its record is stored.
    ///
    /// Like every `MessageId` that the engine gives out, the result is the id that the recipient sees.
    ///
    /// # Errors
    /// After [`Refusal::Backpressure`], poll and call again. After [`Refusal::Full`], wait until a message settles.
    pub fn send(&mut self, now: Instant, message: Outgoing<'_>) -> Result<MessageId, Refusal> {
        self.send_on(now, Port::default(), false, message)
    }

    /// Queues a message like [`send`](Self::send), but for any port of the recipient. With `quiet`, neither end tells
    /// the other its addresses. A node without ports drops any message that `send` could not have sent.
    ///
    /// # Errors
    /// As for [`send`](Self::send).
    pub fn send_on(
        &mut self,
        now: Instant,
        port: Port,
        quiet: bool,
        message: Outgoing<'_>,
    ) -> Result<MessageId, Refusal> {
        self.advance(now);
        watched!(self.watch => admit_message()?);
        let message = self.rooms.ports.protect(port, message);
        let id = self.messenger.send(port, quiet, message)?;
        // Only now, since a message that is refused must not end the time for restoring.
        self.start(now);
        if !quiet {
            self.messenger.note_written_to(message.to);
        }
        self.messenger.make_contact(message.to);
        Ok(id)
    }

    /// Like [`send_on`](Self::send_on), but a message without room waits for it, behind the earlier ones for that port
    /// of its recipient. [`cancel`](Self::cancel) ends the wait.
    ///
    /// # Errors
    /// The message can never be sent, or the recipient's queue has stalled.
    #[doc(hidden)]
    pub fn send_or_wait(
        &mut self,
        now: Instant,
        port: Port,
        message: Outgoing<'_>,
    ) -> Result<Acceptance, RequestError> {
        self.send_or_wait_as(now, port, Manner::default(), message)
    }

    /// The same for a message that may be quiet or automatic.
    ///
    /// # Errors
    /// As for [`send_or_wait`](Self::send_or_wait).
    #[doc(hidden)]
    pub fn send_or_wait_as(
        &mut self,
        now: Instant,
        port: Port,
        manner: Manner,
        message: Outgoing<'_>,
    ) -> Result<Acceptance, RequestError> {
        self.start(now);
        let submission = Submission {
            id: RequestId(self.last_request + 1),
            caller: Caller::Driver,
            port,
            is_quiet: manner.is_quiet,
            is_automatic: manner.is_automatic,
        };
        let message = self.rooms.ports.protect(port, message);
        if let Some(id) = self.messenger.send_or_wait(submission, message)? {
            return Ok(Acceptance::Now(id));
        }
        self.last_request += 1;
        Ok(Acceptance::Later(submission.id))
    }

    /// Confirms that the application has safely received a message. Until then it keeps its place in the inbox. A
    /// volatile node sends the proof only now. A durable node has sent it once the message was stored, and hands the
    /// message over again after a restart unless it was confirmed. Spec DRV-12.
    ///
    /// # Errors
    /// No unconfirmed message has this id.
    pub fn confirm(&mut self, now: Instant, id: DeliveryId) -> Result<(), Refusal> {
        self.confirm_as(now, id, Proof::OnceStored)
    }

    /// Like [`confirm`](Self::confirm), for a message that the program has finished with. Its proof then needs no
    /// record. Never call it on the program's behalf. Spec DRV-48.
    ///
    /// # Errors
    /// No unconfirmed message has this id.
    #[doc(hidden)]
    pub fn confirm_handled(&mut self, now: Instant, id: DeliveryId) -> Result<(), Refusal> {
        self.confirm_as(now, id, Proof::AtOnce)
    }

    fn confirm_as(&mut self, now: Instant, id: DeliveryId, proof: Proof) -> Result<(), Refusal> {
        self.advance(now);
        watched!(self.watch => confirmed(id));
        let messenger = &mut self.messenger;
        let is_charged = messenger.inbound().is_charged(id);
        messenger.confirm(id, proof)?;
        if is_charged {
            messenger.pacing.note_taken(messenger.base.now, id.sender);
        }
        Ok(())
    }

    /// The messages under way, oldest first, and then those that wait in the store. Their ages include earlier runs.
    pub fn outbox(&mut self) -> Vec<UnsettledMessage> {
        let messenger = &mut self.messenger;
        let base = &mut messenger.base;
        let mut messages = messenger.outbox.unsettled(base, &messenger.spool);
        for message in &mut messages {
            message.id = base.outputs.public_id(message.id.reference());
        }
        messages
    }

    /// The attempts made for one of this node's messages, or `None` if the core does not have it.
    pub fn message_path(&mut self, id: MessageId) -> Option<MessagePath> {
        self.messenger.base.message_path(id.reference())
    }

    /// The messages that wait in the store because the core has no room for them. `None` without
    /// [`Config::spool`](crate::Config::spool).
    #[must_use]
    pub fn queues(&self) -> Option<Queues> {
        self.messenger.spool.get().map(Spool::describe)
    }

    /// How many received messages wait in the store and have not been handed over yet.
    #[must_use]
    pub fn unread_in_store(&self) -> usize {
        self.messenger.spool.get().map_or(0, Spool::unread)
    }

    /// The name of an open port.
    #[must_use]
    pub fn port_name(&self, port: Port) -> Option<&str> {
        self.rooms.ports.name(port)
    }
}
