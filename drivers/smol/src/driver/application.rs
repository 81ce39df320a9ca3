//! Passes the clients' commands to the engine, and its outputs to them.

use tom_core::api::{DeliveryId, MessageState, Outgoing};
use tom_core::error::Refusal;
use tom_core::wire::MessageId;
use tom_engine::api::{Event, RequestError};
use tom_engine::{Acceptance, Output, Port};

use super::{Driver, Settled};
use crate::client::{Broadcast, Command, Message, SendRequest, Status};

impl Driver {
    /// Confirms a message, so that its sender gets the proof.
    pub(super) fn taken(&mut self, id: DeliveryId) {
        let _may_have_expired = self.engine.confirm(self.now, id);
    }

    pub(super) fn command(&mut self, command: Command) {
        match command {
            Command::Send(request) => self.send(request),
            Command::Status(reply) => {
                let _nobody_waits = reply.try_send(Status {
                    links: self
                        .engine
                        .links()
                        .map(|(_, link)| (link.peer, link.remote))
                        .collect(),
                    peers: self.engine.noise_peers(),
                    stats: self.engine.core().stats().clone(),
                });
            }
            Command::Call(request, reply) => {
                self.drain();
                for (id, _) in self.calls.extract_if(.., |_, reply| reply.is_closed()) {
                    self.engine.cancel(id);
                }
                match self.engine.request(self.now, request) {
                    Ok(id) => _ = self.calls.insert(id, reply),
                    Err(refusal) => _ = reply.try_send(Err(refusal.into())),
                }
            }
        }
    }

    fn send(&mut self, SendRequest { to, bytes, settled }: SendRequest) {
        let message = Outgoing::new(to, &bytes);
        match self.engine.send_or_wait(self.now, Port::default(), message) {
            Ok(Acceptance::Now(id)) => self.watch(settled, Ok(id)),
            Ok(Acceptance::Later(id)) => _ = self.senders.insert(id, settled),
            Err(error) => self.watch(settled, Err(error)),
        }
    }

    fn watch(&mut self, settled: Settled, accepted: Result<MessageId, RequestError>) {
        let refusal = match accepted {
            Ok(id) => {
                self.watched.insert(id, settled);
                return;
            }
            Err(RequestError::Refused(refusal)) => refusal,
            // Only a node with a store has other errors.
            Err(_) => Refusal::Backpressure,
        };
        let _nobody_waits = settled.try_send(Err(refusal));
    }

    /// A message whose sender has stopped waiting for room must not leave later.
    pub(super) fn cancel_abandoned_sends(&mut self) {
        for (id, _) in self
            .senders
            .extract_if(.., |_, settled| settled.is_closed())
        {
            self.engine.cancel(id);
        }
    }

    /// Carries out all outputs but packets. A channel that is closed means that the node is about to end.
    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "this driver has no store, resolver or transport"
    )]
    pub(super) fn drain(&mut self) {
        while let Some(output) = self.engine.poll() {
            match output {
                Output::Message(message) => {
                    let received = Message {
                        id: message.id,
                        from: message.from,
                        bytes: message.payload,
                        in_session: message.in_session,
                    };
                    let _ended = self.messages.try_send((received, message.protection));
                }
                Output::Event(event) => self.event(event),
                Output::Broadcast {
                    payload, neighbour, ..
                } => {
                    let _ended = self.broadcasts.force_send(Broadcast {
                        bytes: payload,
                        neighbour,
                    });
                }
                Output::Reply { id, result, .. } => {
                    if let Some(reply) = self.calls.remove(&id) {
                        let _nobody_waits = reply.try_send(result);
                    }
                }
                Output::Accepted { id, result, .. } => {
                    if let Some(settled) = self.senders.remove(&id) {
                        self.watch(settled, result);
                    }
                }
                Output::Check {
                    socket,
                    remote,
                    bytes,
                    ..
                } => self.check(socket, remote, &bytes),
                Output::Connect { socket, remote, .. } => _ = self.extras.connect(socket.0, remote),
                _ => {}
            }
        }
    }

    fn event(&mut self, event: Event) {
        if let Event::Message { id, state, .. } = event
            && matches!(
                state.0,
                MessageState::Delivered | MessageState::Read | MessageState::Expired
            )
            && let Some(settled) = self.watched.remove(&id)
        {
            let _nobody_waits = settled.try_send(Ok(state.0));
        }
        let _ended = self.events.force_send(event);
    }
}
