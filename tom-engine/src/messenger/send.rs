//! A message gets its id, and goes to the core or waits in the store.

use tom_core::api::{Command, Input, Outgoing};
use tom_core::error::{Misuse, Refusal};
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};
use tom_core::wire::MessageId;
use tom_core::wire::port::PortHeader;

use super::Messenger;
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

impl<K: Keys> Messenger<K> {
    /// Takes a message of the application. With `quiet`, neither end tells the other its addresses.
    pub(crate) fn send(
        &mut self,
        port: Port,
        quiet: bool,
        message: Outgoing<'_>,
    ) -> Result<MessageId, Refusal> {
        self.base.outputs.check_room()?;
        let flags = if quiet { PortHeader::QUIET } else { 0 };
        self.accept_message(PortHeader::new(port.0, flags), message)
    }

    pub(super) fn accept_message(
        &mut self,
        header: PortHeader,
        message: Outgoing<'_>,
    ) -> Result<MessageId, Refusal> {
        let port = Port(header.port);
        let party = port.party(message.to.handle());
        let spooled = self
            .spool
            .get()
            .and_then(|spool| spool.newest_outgoing(&message.to, port));
        // Its id follows that of the last message under way, which lets the recipient put them in order.
        let id = match spooled.or_else(|| self.newest_in_core(&message.to, port)) {
            Some(last) if self.numbers_messages => Some(self.numbering.following(party, last)),
            Some(_) | None => None,
        };
        let mut message: Outgoing<'_> = message;
        message.id = id.as_ref();
        let id = if spooled.is_some() {
            // It must not overtake those that wait.
            self.spool_outgoing(header, message)?
        } else {
            match self.send_to_core(header, message) {
                Err(Refusal::Full(_)) if self.spool.get().is_some() => {
                    self.spool_outgoing(header, message)?
                }
                result => result?,
            }
        };
        self.numbering.note_accepted(party, id);
        self.contacts
            .begin(self.base.address(), &mut self.base.outputs);
        Ok(id)
    }

    fn newest_in_core(&mut self, to: &PublicKey, port: Port) -> Option<MessageId> {
        if port == Port::default() {
            self.base.node.newest_unsettled(to)
        } else {
            self.base.node.port_queue(to, port.0).newest
        }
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
        // Without a header, a node of release 0.2 can read it.
        if header != PortHeader::default() {
            body = [&header.to_bytes(), message.payload].concat();
            message.payload = &body;
            message.on_port = true;
        }
        match self.command(Command::Send(message)) {
            Ok(Some(id)) => {
                self.base.outputs.note_message(id, Port(header.port));
                self.watch_for_holders();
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

    /// Only the open network has holders.
    fn watch_for_holders(&mut self) {
        if self.base.node.settings().open.is_some() {
            let newest = self.base.now;
            let from = self.unchecked.map_or(newest, |known| known.from);
            self.unchecked = Some(Unchecked { from, newest });
        }
    }

    /// Reports the messages that have reached their age without a proof or a holder.
    pub(super) fn report_unkept(&mut self) {
        let now = self.base.now;
        let is_due = |unchecked: &mut Unchecked| unchecked.deadline() <= now;
        let Some(Unchecked { from, newest }) = self.unchecked.take_if(is_due) else {
            return;
        };
        // The core's ages are those of its last input.
        self.feed_or_drain(|| Input::Tick);
        for message in self.base.node.unsettled() {
            let has_reached_age = message.age > KEPT_WITHIN && message.age <= now.since(from);
            if has_reached_age && message.holders == 0 {
                self.base.outputs.emit(Event::NotKept { id: message.id });
            }
        }
        let from = Instant::from_millis(now.as_millis() - KEPT_WITHIN.as_millis());
        self.unchecked = (from <= newest).then_some(Unchecked { from, newest });
    }
}
