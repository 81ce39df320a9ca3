//! Carries out the engine's outputs.

use std::net::SocketAddr;

use tom_core::api::{Event as Fact, Input, LinkEvent, MessageState, Output, SendResult, Transmit};
use tom_core::wire::{Candidates, MessageId};
use tom_host::may_be_dialled;

use super::Driver;
use crate::client::Message;
use crate::endpoint::Sending;

impl Driver {
    /// Drains all outputs and feeds the send results back at once.
    pub(super) fn drain(&mut self) {
        let mut buf = std::mem::take(&mut self.buf);
        loop {
            match self.engine.poll_output(&mut buf) {
                Ok(Some(output)) => self.output(output),
                Ok(None) => break,
                Err(short) => buf.resize(short.need, 0),
            }
        }
        self.buf = buf;
    }

    fn output(&mut self, output: Output<'_>) {
        match output {
            Output::Transmit(transmit) => self.transmit(&transmit),
            Output::Deliver(delivery) => {
                let message = Message {
                    id: delivery.id,
                    from: delivery.from,
                    bytes: delivery.payload.to_vec(),
                    in_session: delivery.in_session,
                };
                // Without an application the node is about to end, and its sender keeps the message.
                let _ended = self.messages.try_send(message);
            }
            Output::Dial { peer, candidates } => {
                let addresses = self.dialable(candidates);
                if self.links.dial(self.now, &peer, &addresses).is_err() {
                    let failed = LinkEvent::DialFailed { peer };
                    self.engine.handle_input(self.now, Input::Link(failed));
                }
            }
            Output::Check(check) if self.may_dial(check.remote) => self.check(&check),
            Output::Connect {
                peer,
                socket,
                remote,
            } if self.may_dial(remote) => self.connect(&peer, socket, remote),
            Output::Close(link) => {
                self.peers.remove(&link);
                self.links.close(self.now, link);
            }
            Output::Notify(Fact::Message { id, state }) => self.reached(id, state),
            // No application of this driver asks for them, and it keeps no records.
            Output::Notify(_) | Output::Heard { .. } | Output::Persist(_) | Output::Forget(_) => {}
            Output::Check(_) | Output::Connect { .. } | _ => {}
        }
    }

    fn transmit(&mut self, transmit: &Transmit<'_>) {
        let link = transmit.link;
        match self.links.send(self.now, link, transmit.bytes) {
            Sending::Taken => {}
            Sending::Last => {
                let blocked = LinkEvent::Blocked { link };
                self.engine.handle_input(self.now, Input::Link(blocked));
            }
            Sending::Gone => {
                let sent = Input::Sent {
                    ticket: transmit.ticket,
                    result: SendResult::Failed,
                };
                self.engine.handle_input(self.now, sent);
            }
        }
    }

    fn reached(&mut self, id: MessageId, state: MessageState) {
        let settled = matches!(
            state,
            MessageState::Delivered | MessageState::Read | MessageState::Expired
        );
        if settled && let Some(settled) = self.watched.remove(&id) {
            let _nobody_waits = settled.try_send(Ok(state));
        }
    }

    /// Writes queued packets to the socket and resumes blocked links.
    pub(super) fn flush(&mut self) {
        loop {
            self.stuck = false;
            while let Some(batch) = self.links.outgoing() {
                let to = self.on_wire(batch.path.remote);
                if let Some(extra) = self.extras.towards(batch.path.remote) {
                    let _lost_if_full = extra.get_ref().send_to(to, batch);
                } else if !self.socket.get_ref().send_to(to, batch) {
                    self.stuck = true;
                    break;
                }
                self.links.sent();
            }
            self.links.takes(self.socket.get_ref().segments());
            self.link_events();
            self.drain();
            if self.stuck || self.links.outgoing().is_none() {
                return;
            }
        }
    }

    /// A contact's addresses, without those that are unsafe to dial.
    fn dialable(&self, candidates: &[u8]) -> Vec<SocketAddr> {
        let Ok(list) = Candidates::parse(candidates) else {
            return Vec::new();
        };
        let fits = |addr: &SocketAddr| self.may_dial(*addr);
        list.map(SocketAddr::from).filter(fits).collect()
    }

    /// Where packets for `remote` really go.
    pub(super) fn on_wire(&self, remote: SocketAddr) -> SocketAddr {
        self.nat64.translator.outbound(remote).unwrap_or(remote)
    }

    fn may_dial(&self, addr: SocketAddr) -> bool {
        may_be_dialled(addr, self.told.iter().any(|own| own.ip().is_loopback()))
    }
}
