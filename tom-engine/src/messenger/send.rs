//! A message's way to the core: it may wait in the backlog, gets its id, and may wait in the store.

use tom_core::api::{Command, Outgoing};
use tom_core::error::{Misuse, Refusal};
use tom_core::identity::Keys;
use tom_core::wire::port::PortHeader;
use tom_core::wire::{Class, MessageId};

use super::{Caller, Messenger, Submission};
use crate::Port;
use crate::api::RequestError;
use crate::api::durable::Change;
use crate::context::Context;

impl<K: Keys> Messenger<K> {
    /// Accepts a message, and returns its id. It has none yet if it waits for room.
    pub(crate) fn send_or_wait(
        &mut self,
        submission: Submission,
        message: Outgoing<'_>,
    ) -> Result<Option<MessageId>, RequestError> {
        let now = self.base.now;
        if self.backlog.may_bypass(now, &submission, &message.to) {
            let attempt = self.accept_submission(submission, message);
            if let Some(result) = submission.outcome(attempt, now, &message.to, &self.spool) {
                return result.map(Some);
            }
        }
        self.backlog.push(submission, &message)?;
        Ok(None)
    }

    /// Offers each queue's messages in order, until one has to wait. Returns whether any has left.
    pub(super) fn offer_backlog(&mut self) -> bool {
        let Some(mut queues) = self.backlog.take_ready() else {
            return false;
        };
        let now = self.base.now;
        let mut has_moved = false;
        for queue in &mut queues {
            while let Some((submission, message)) = queue.front() {
                let attempt = self.accept_submission(submission, message);
                let Some(result) = submission.outcome(attempt, now, &message.to, &self.spool)
                else {
                    break;
                };
                submission.answer(&mut self.base.outputs, result);
                queue.pop_front();
                has_moved = true;
            }
        }
        self.backlog.put_back(queues, has_moved);
        has_moved
    }

    fn accept_submission(
        &mut self,
        submission: Submission,
        message: Outgoing<'_>,
    ) -> Result<MessageId, Refusal> {
        let has_reply = submission.caller != Caller::Driver;
        // While it waits, it must not count among the replies that wait for the disk: one absent recipient could use
        // those up. So it takes its place here.
        if has_reply {
            self.base.outputs.check_room_for_reply(Change::Mail)?;
        }
        // Spec PRT-18.
        let class = submission.is_automatic.then_some(Class::Bulk);
        let message = message.class(class.unwrap_or(message.class));
        let id = self.send(submission.port, submission.is_quiet, message)?;
        if !submission.is_quiet {
            self.note_written_to(message.to);
        }
        if submission.is_automatic {
            self.note_stranger(message.to);
        } else {
            self.make_contact(message.to);
        }
        if has_reply {
            self.base.outputs.hold_reply(submission.id, Change::Mail);
            // So that the message's first event comes before the reply.
            self.drain_core();
        }
        Ok(id)
    }

    /// Takes a message of the application, and returns its public id. With `quiet`, neither end tells the other its addresses.
    pub(crate) fn send(
        &mut self,
        port: Port,
        quiet: bool,
        message: Outgoing<'_>,
    ) -> Result<MessageId, Refusal> {
        self.base.outputs.check_room()?;
        let flags = if quiet { PortHeader::QUIET } else { 0 };
        let id = self.accept_message(PortHeader::new(port.0, flags), message)?;
        Ok(self.base.outputs.public_id(id.reference()))
    }

    pub(super) fn accept_message(
        &mut self,
        header: PortHeader,
        message: Outgoing<'_>,
    ) -> Result<MessageId, Refusal> {
        self.contacts.check_not_retired(&message.to)?;
        let port = Port(header.port);
        let party = port.party(message.to.handle());
        let spooled = self
            .spool
            .get()
            .and_then(|spool| spool.newest_outgoing(&message.to, port));
        let last = spooled.or_else(|| self.base.newest_unsettled(&message.to, port));
        let (id, skip) = self.outbox.next_id(party, last).unzip();
        let mut message: Outgoing<'_> = message;
        message.id = id.as_ref();
        let id = if spooled.is_some() {
            // It must not overtake those that wait.
            self.outbox
                .spool(&mut self.base, &mut self.spool, header, message)?
        } else {
            match self.send_to_core(header, message) {
                Err(Refusal::Full(_)) if self.spool.get().is_some() => {
                    self.outbox
                        .spool(&mut self.base, &mut self.spool, header, message)?
                }
                result => result?,
            }
        };
        self.outbox.on_accepted(party, id);
        if message.lifetime.is_some() {
            self.base.note_chosen_life();
        }
        if let Some(skip) = skip.flatten() {
            let notice = Command::ReportSkip(message.to, skip.to_notice(port));
            let _only_saves_a_wait = self.command(notice);
            if self.outbox.recalls.find(party).is_some() {
                self.outbox.stay_ahead_of(&mut self.base, party, skip.to);
            }
        }
        if !self.network.carriers.is_unused() {
            let has_link = self.network.links().next().is_some();
            self.network.carriers.note_message(&message.to, has_link);
        }
        Ok(id)
    }

    pub(super) fn send_to_core(
        &mut self,
        header: PortHeader,
        message: Outgoing<'_>,
    ) -> Result<MessageId, Refusal> {
        if Port(header.port) != Port::default() {
            let queue = self.base.node.port_queue(&message.to, header.port);
            self.shares.check_outbox(queue.messages, queue.blocks)?;
        }
        let body;
        let mut message: Outgoing<'_> = message;
        // Without a header, a node without ports can read it.
        if header != PortHeader::default() {
            body = [&header.to_bytes(), message.payload].concat();
            message.payload = &body;
            message.on_port = true;
        }
        match self.command(Command::Send(message)) {
            Ok(Some(id)) => {
                self.base.outputs.note_message(id, Port(header.port));
                self.unkept.on_sent(self.base.now);
                Ok(id)
            }
            Err(Refusal::Misuse(Misuse::TooLong { max })) if message.on_port => {
                let max = max.saturating_sub(PortHeader::LEN as u32);
                Err(Refusal::Misuse(Misuse::TooLong { max }))
            }
            Err(refusal) => Err(refusal),
            // The core never takes a message without giving it an id.
            Ok(None) => Err(Refusal::Backpressure),
        }
    }
}
