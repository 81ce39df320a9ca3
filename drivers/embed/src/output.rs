//! What the caller must do.

use std::net::SocketAddr;

use tom_core::api::{self, Event, Input, RecordKey, RecordKind, SendResult, SocketId};
use tom_core::identity::PublicKey;
use tom_core::time::UnixTime;
use tom_core::wire::Candidates;
use tom_host::may_be_dialled;
use tom_smol::endpoint::{self, Sending};

use crate::Engine;
use crate::backlog::Feedback;

/// One thing for the caller to do with the bytes that come with it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Output {
    /// Send the bytes as one UDP packet. A failure counts as packet loss.
    Packet {
        /// The destination. If a contact named it, it has passed [`may_be_dialled`].
        to: SocketAddr,
    },
    /// Hand the bytes to the application, then call [`Engine::done`].
    Message {
        /// Its stable id.
        id: [u8; 16],
        /// The authenticated sender.
        from: PublicKey,
        /// False for a 0-RTT message, which has weaker guarantees.
        in_session: bool,
    },
    /// An event for the application.
    Event(Event),
    /// Store the version and the bytes durably, in the order of the outputs. Then call [`Engine::stored`].
    Store {
        /// The record replaces any other with this key.
        key: RecordKey,
        /// Its version.
        version: u32,
        /// From this time on, it may be removed unasked.
        expires: Option<UnixTime>,
    },
    /// Remove a record, if it exists.
    Forget {
        /// Its key.
        key: RecordKey,
    },
}

impl Engine {
    /// The next output, and its packet, payload or record.
    pub fn poll(&mut self) -> Option<(Output, &[u8])> {
        self.bytes.clear();
        let mut scratch = std::mem::take(&mut *self.scratch);
        let output = self.next_output(&mut scratch);
        *self.scratch = scratch;
        Some((output?, &self.bytes))
    }

    fn next_output(&mut self, scratch: &mut [u8]) -> Option<Output> {
        loop {
            let caught_up = self.catch_up();
            if let Some(batch) = self.links.outgoing() {
                let to = batch.path.remote;
                self.bytes.extend_from_slice(&batch.bytes);
                self.links.sent();
                return Some(Output::Packet { to });
            }
            match self.node.poll_output(scratch).ok()? {
                Some(output) => {
                    if let Some(output) = self.carry_out(output) {
                        return Some(output);
                    }
                }
                None if caught_up => return None,
                // A drained node has room for the next input. Spec DRV-2.
                None => {}
            }
        }
    }

    /// Carries out what concerns the links, and returns what concerns the caller.
    fn carry_out(&mut self, output: api::Output<'_>) -> Option<Output> {
        match output {
            api::Output::Transmit(transmit) => {
                if self.links.send(self.now, transmit.link, transmit.bytes) == Sending::Gone {
                    let (ticket, result) = (transmit.ticket, SendResult::Failed);
                    let _may_be_lost = self.input(Input::Sent { ticket, result });
                }
            }
            api::Output::Dial { peer, candidates } => self.dial(peer, candidates),
            api::Output::Connect {
                peer,
                socket,
                remote,
            } if self.may_use(socket, remote) => {
                let _not_reported = self.links.connect(self.now, &peer, remote);
            }
            api::Output::Close(link) => {
                self.remotes.remove(&link);
                self.links.close(self.now, link);
            }
            api::Output::Check(check) if self.may_use(check.socket, check.remote) => {
                self.bytes.extend_from_slice(check.bytes);
                return Some(Output::Packet { to: check.remote });
            }
            api::Output::Deliver(message) => {
                self.bytes.extend_from_slice(message.payload);
                return Some(Output::Message {
                    id: message.id.to_bytes(),
                    from: message.from,
                    in_session: message.in_session,
                });
            }
            api::Output::Notify(event) => return Some(Output::Event(event)),
            api::Output::Persist(record) => {
                let (key, version, expires) = (record.key, record.version, record.end());
                if key.kind == RecordKind::Inbox {
                    self.unstored.entry(key.id).or_default().version = version;
                }
                self.bytes.extend_from_slice(record.bytes);
                return Some(Output::Store {
                    key,
                    version,
                    expires,
                });
            }
            api::Output::Forget(key) => {
                if key.kind == RecordKind::Inbox {
                    self.unstored.remove(&key.id);
                }
                return Some(Output::Forget { key });
            }
            api::Output::Heard { .. } | api::Output::Check(_) | api::Output::Connect { .. } | _ => {
            }
        }
        None
    }

    fn dial(&mut self, peer: PublicKey, candidates: &[u8]) {
        let named = Candidates::parse(candidates)
            .into_iter()
            .flatten()
            .map(SocketAddr::from);
        let safe: Vec<_> = named
            .filter(|addr| may_be_dialled(*addr, self.loopback))
            .collect();
        if self.links.dial(self.now, &peer, &safe).is_err() {
            let failed = endpoint::Event::DialFailed { peer };
            self.backlog.push_back(Feedback::Link(failed));
        }
    }

    fn may_use(&self, socket: SocketId, remote: SocketAddr) -> bool {
        socket == SocketId::LISTENER && may_be_dialled(remote, self.loopback)
    }
}
