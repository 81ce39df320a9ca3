//! Carries out the engine's outputs.

use std::net::SocketAddr;
use std::time::{Duration, UNIX_EPOCH};

use tom_core::api::{
    Event as Fact, Input, LinkEvent, LinkId, MessageState, Output, SendResult, Transmit,
};
use tom_core::time::{Span, UnixTime};
use tom_core::wire::{Candidates, MessageId, Trace, TraceEntry};
use tom_host::may_be_dialled;
use tom_quinn::SendOutcome;

use super::Pump;
use crate::event::Event;
use crate::{Hop, Message};

/// The entries of a declared path; none when nobody asked for one.
fn declared(path: &[u8]) -> Vec<Hop> {
    let hop = |entry: TraceEntry| Hop {
        relay: entry.handle,
        held: Duration::from_millis(entry.ms.into()),
    };
    Trace::parse(path).map_or(Vec::new(), |trace| trace.entries().map(hop).collect())
}

impl Pump {
    /// Drains all outputs. The results of sends are fed back at once.
    pub(super) fn drain(&mut self) {
        let mut buf = std::mem::take(&mut self.buf);
        loop {
            match self.node.poll_output(&mut buf) {
                Ok(Some(output)) => {
                    if let Some(tape) = &mut self.tape {
                        tape.output(self.now, &output);
                    }
                    self.output(output);
                }
                Ok(None) => break,
                Err(short) => {
                    tracing::error!(?short, "an output outgrew the buffer; please report it");
                    buf.resize(short.need, 0);
                }
            }
        }
        self.buf = buf;
    }

    fn transmit(&mut self, transmit: &Transmit<'_>) {
        let link = tom_quinn::LinkId(transmit.link.0);
        if self.send_early(link, transmit.bytes) {
            return;
        }
        if let Some(live) = self.links.get(link) {
            self.rest.sent(&live.peer, transmit.bytes, self.now);
        }
        let outcome = match &self.adversary {
            None => self.media.send(self.now, link, transmit.bytes),
            Some(adversary) => {
                let mut bytes = transmit.bytes.to_vec();
                adversary.outgoing(&mut bytes);
                self.media.send(self.now, link, &bytes)
            }
        };
        match outcome {
            SendOutcome::Queued => {}
            SendOutcome::Blocked => {
                if let Some(live) = self.links.get_mut(link) {
                    live.stuck = Some(transmit.bytes.to_vec());
                }
                self.input(Input::Link(LinkEvent::Blocked {
                    link: transmit.link,
                }));
            }
            SendOutcome::Gone | SendOutcome::TooLong => {
                let ticket = transmit.ticket;
                self.input(Input::Sent {
                    ticket,
                    result: SendResult::Failed,
                });
            }
        }
    }

    fn output(&mut self, output: Output<'_>) {
        if let Some(air) = &mut self.air
            && air.takes(self.now, &output)
        {
            return;
        }
        match output {
            Output::Transmit(transmit) => self.transmit(&transmit),
            Output::Deliver(delivery) if self.was_taken(delivery.id) => {
                self.inbox.confirm(delivery.id, None);
            }
            Output::Deliver(delivery) => {
                self.rest.message(delivery.from, self.now);
                let now = self.time().as_secs();
                let end = self.node.end_of(delivery.id);
                let ends = end.map_or(now, UnixTime::as_secs);
                // Most messages live for as long as they can.
                let life = self.node.settings().max_lifetime().as_secs();
                let time = |secs| UNIX_EPOCH + Duration::from_secs(secs);
                self.inbox.put(Message {
                    id: delivery.id,
                    from: delivery.from,
                    bytes: delivery.payload.to_vec(),
                    written: time(ends.saturating_sub(life).min(now)),
                    ends: time(ends),
                    expiry: self.now.plus(Span::from_secs(ends.saturating_sub(now))),
                    in_session: delivery.in_session,
                    class: delivery.class,
                    neighbour: delivery.neighbour,
                    declared: declared(delivery.declared_path),
                    commands: self.commands_back.clone(),
                });
            }
            Output::Dial { peer, candidates } => {
                let addrs = self.dialable(candidates);
                tracing::debug!(%peer, ?addrs, "dialling a contact");
                if addrs.is_empty() || !self.media.dial(self.now, &peer, addrs) {
                    self.input(Input::Link(LinkEvent::DialFailed { peer }));
                }
            }
            Output::Check(check) if self.may_dial(check.remote) => self.media.check(&check),
            Output::Connect {
                peer,
                socket,
                remote,
            } if self.may_dial(remote) => {
                tracing::debug!(%peer, socket = socket.0, %remote, "a check got through");
                self.media.connect(self.now, &peer, socket, remote);
            }
            Output::Close(LinkId(link)) => {
                self.early.remove(&tom_quinn::LinkId(link));
                self.media.close(self.now, tom_quinn::LinkId(link));
            }
            Output::Notify(Fact::NeighbourGone { peer }) if self.is_early(&peer) => {}
            Output::Notify(fact) => self.notify(fact),
            // No application of this driver listens to broadcasts yet.
            Output::Heard { .. } => {}
            Output::Persist(record) => self.persist(&record),
            Output::Forget(key) => self.forget(key),
            Output::Check(_) | Output::Connect { .. } | _ => {}
        }
    }

    fn notify(&mut self, fact: Fact) {
        if let Fact::Message { id, state } = fact {
            self.message_reached(id, state);
        }
        if let Fact::Kept { id, holders } = fact
            && let Some(watched) = self.watched.get(&id)
        {
            watched.send_modify(|progress| progress.holders = holders);
        }
        if let Fact::AnchorRead { peer } = fact {
            self.answer_readers(peer);
        }
        if let Fact::AnchorSet { version } = fact {
            self.answer_setter(Ok(version));
        }
        if let Fact::Twin { by } = fact {
            self.twin = Some(by);
        }
        if let Some(event) = Event::from_core(fact) {
            let _nobody_listens = self.events.send(event);
        }
    }

    fn message_reached(&mut self, id: MessageId, state: MessageState) {
        if crate::sending::is_settled(state) {
            if let Some(watched) = self.watched.remove(&id) {
                watched.send_modify(|progress| progress.state = state);
            }
        } else if let Some(watched) = self.watched.get(&id) {
            watched.send_modify(|progress| progress.state = state);
        }
    }

    /// A contact's addresses, without those that it must not make this node dial.
    fn dialable(&self, candidates: &[u8]) -> Vec<SocketAddr> {
        let Ok(list) = Candidates::parse(candidates) else {
            return Vec::new();
        };
        list.map(SocketAddr::from)
            .filter(|addr| self.may_dial(*addr))
            .collect()
    }

    fn may_dial(&self, addr: SocketAddr) -> bool {
        let told = self.links.candidates().iter();
        // An open node that tells nobody its addresses still has to find others on this machine.
        let open_here = self.node.settings().open.is_some() && self.links.at_home();
        let loopback = told.map(SocketAddr::ip).any(|ip| ip.is_loopback()) || open_here;
        may_be_dialled(addr, loopback)
    }
}
