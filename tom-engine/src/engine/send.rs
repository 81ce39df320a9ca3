//! A message from the application gets its id, and goes to the core or waits in the store.

use tom_core::api::{Command, Input, Outgoing, Verdict};
use tom_core::error::{Full, Misuse, Refusal, TableName};
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};
use tom_core::wire::MessageId;
use tom_core::wire::port::PortHeader;

use super::{Engine, Output};
use crate::Port;
use crate::api::Event;

/// By this age a message has found its holders, if it finds any. Spec FLW-27.
const KEPT_WITHIN: Span = Span::from_secs(8);
const LOOK_EVERY: Span = Span::from_secs(1);

/// Which messages are still to be checked for holders.
#[derive(Clone, Copy, Debug)]
pub(super) struct Unchecked {
    /// Those accepted from then on.
    from: Instant,
    newest: Instant,
}

impl Unchecked {
    pub(super) const fn deadline(self) -> Instant {
        self.from.plus(KEPT_WITHIN).plus(LOOK_EVERY)
    }
}

impl<K: Keys> Engine<K> {
    /// Queues a message. On a durable node it is safe, and leaves, only once its record is stored.
    ///
    /// # Errors
    /// After [`Refusal::Backpressure`], poll and call again. After [`Refusal::Full`], wait until a message settles.
    pub fn send(&mut self, now: Instant, message: Outgoing<'_>) -> Result<MessageId, Refusal> {
        self.send_on(now, Port::default(), false, message)
    }

    /// The same for any port of the recipient. With `quiet`, neither end tells the other its addresses. A node of
    /// release 0.2 drops all but what [`send`](Self::send) gives.
    ///
    /// # Errors
    /// As [`send`](Self::send).
    pub fn send_on(
        &mut self,
        now: Instant,
        port: Port,
        quiet: bool,
        message: Outgoing<'_>,
    ) -> Result<MessageId, Refusal> {
        let id = self.send_automatically(now, port, quiet, message)?;
        self.make_contact(message.to);
        Ok(id)
    }

    /// The same for a message that the user has not asked for, such as a bot's answer. It makes no contact.
    pub(crate) fn send_automatically(
        &mut self,
        now: Instant,
        port: Port,
        quiet: bool,
        message: Outgoing<'_>,
    ) -> Result<MessageId, Refusal> {
        self.advance(now);
        self.check_room()?;
        let id = self.accept_message(
            PortHeader::new(port.0, if quiet { PortHeader::QUIET } else { 0 }),
            message,
        )?;
        self.start(now);
        if !quiet {
            self.written_to(message.to);
        }
        Ok(id)
    }

    /// Sends a message to one of the engine's own ports.
    pub(crate) fn send_notice(
        &mut self,
        to: PublicKey,
        port: Port,
        bytes: &[u8],
    ) -> Result<MessageId, Refusal> {
        self.accept_message(PortHeader::new(port.0, 0), Outgoing::new(to, bytes))
    }

    pub(crate) fn accept_message(
        &mut self,
        header: PortHeader,
        message: Outgoing<'_>,
    ) -> Result<MessageId, Refusal> {
        let (to, port) = (message.to, Port(header.port));
        let spooled = self.newest_spooled(&to, port);
        let unsettled = spooled.or_else(|| {
            if port == Port::default() {
                self.node.newest_unsettled(&to)
            } else {
                self.node.port_queue(&to, port.0).newest
            }
        });
        let id = unsettled
            .filter(|_| self.numbers_messages)
            .map(|unsettled| self.numbering.following(port.party(to.handle()), unsettled));
        let mut message: Outgoing<'_> = message;
        message.id = id.as_ref();
        let id = match spooled
            .is_none()
            .then(|| self.send_to_core(header, message))
        {
            Some(Err(full @ Refusal::Full(_))) => {
                self.spool_outgoing(header, message).unwrap_or(Err(full))
            }
            Some(result) => result,
            None => self
                .spool_outgoing(header, message)
                .unwrap_or(Err(Refusal::Backpressure)),
        }?;
        self.numbering.note_accepted(port.party(to.handle()), id);
        self.begin_contact_list();
        Ok(id)
    }

    /// Spec PRT-8.
    fn check_port_share(&mut self, to: &PublicKey, port: Port) -> Result<(), Refusal> {
        let (queue, (capacity, blocks)) =
            (self.node.port_queue(to, port.0), self.ports.outbox_share);
        let has_room = queue.messages < capacity && queue.blocks < blocks;
        has_room.then_some(()).ok_or(Refusal::Full(Full {
            table: TableName::Outbox,
            capacity,
        }))
    }

    pub(crate) fn send_to_core(
        &mut self,
        header: PortHeader,
        message: Outgoing<'_>,
    ) -> Result<MessageId, Refusal> {
        let (body, mut message): (_, Outgoing<'_>) = (
            (header != PortHeader::default())
                .then(|| [&header.to_bytes(), message.payload].concat()),
            message,
        );
        if let Some(body) = &body {
            (message.payload, message.on_port) = (body, true);
        }
        if Port(header.port) != Port::default() {
            self.check_port_share(&message.to, Port(header.port))?;
        }
        match self.feed_or_drain(|| Input::Command(Command::Send(message))) {
            Verdict::Accepted(Some(id)) => {
                let (from, newest) = (
                    self.unchecked.map_or(self.now, |known| known.from),
                    self.now,
                );
                self.unchecked = self
                    .node
                    .settings()
                    .open
                    .map(|_| Unchecked { from, newest });
                Ok(id)
            }
            Verdict::Refused(Refusal::Misuse(Misuse::TooLong { max })) if message.on_port => {
                Err(Refusal::Misuse(Misuse::TooLong {
                    max: max.saturating_sub(PortHeader::LEN as u32),
                }))
            }
            Verdict::Refused(refusal) => Err(refusal),
            // The core gives neither for a send.
            Verdict::Accepted(None) | Verdict::Dropped(_) => Err(Refusal::Backpressure),
        }
    }

    /// Reports the messages that have reached their age without a proof or a holder.
    pub(super) fn report_unkept(&mut self) -> Option<()> {
        let now = self.now;
        let Unchecked { from, newest } = self
            .unchecked
            .take_if(|unchecked| unchecked.deadline() <= now)?;
        // The core's ages are those of its last input.
        self.feed_or_drain(|| Input::Tick);
        let unkept = self.node.unsettled().into_iter().filter(|message| {
            message.holders == 0 && message.age > KEPT_WITHIN && message.age <= now.since(from)
        });
        self.outputs
            .extend(unkept.map(|message| Output::Event(Event::NotKept { id: message.id })));
        let from = Instant::from_millis(now.as_millis() - KEPT_WITHIN.as_millis());
        self.unchecked = (from <= newest).then_some(Unchecked { from, newest });
        Some(())
    }
}
