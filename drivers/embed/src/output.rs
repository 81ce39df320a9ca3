//! What the caller must do.

use std::net::SocketAddr;

use tom_core::api::{Event, RecordKey, SocketId};
use tom_core::identity::PublicKey;
use tom_core::time::UnixTime;

use crate::Engine;

/// One thing for the caller to do. [`Engine::poll`] returns it together with the bytes that it refers to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Output {
    /// Send the bytes as one UDP packet. A failure counts as packet loss.
    Packet {
        /// The destination. If a contact named it, it has passed [`tom_host::may_be_dialled`].
        to: SocketAddr,
    },
    /// Hand the bytes to the application, then call [`Engine::done`].
    Message {
        /// The message's stable id.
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
        /// The record's key. The record replaces any other with this key.
        key: RecordKey,
        /// The record's version.
        version: u32,
        /// The time from which the record may be removed without a `Forget`.
        expires: Option<UnixTime>,
    },
    /// Remove a record, if it exists.
    Forget {
        /// The record's key.
        key: RecordKey,
    },
}

/// One thing for the caller to do, in the engine's own terms.
#[derive(Debug)]
#[non_exhaustive]
pub enum Polled {
    /// Send the bytes to this address as one UDP packet. A failure counts as packet loss.
    Packet(SocketAddr, Vec<u8>),
    /// A message, an event, a broadcast, a reply, or a record to store or forget. Ignore any other output.
    Output(tom_engine::Output),
}

impl Engine {
    /// The next output, and its packet, payload or record. It skips the outputs that only [`poll_all`](Self::poll_all)
    /// can return.
    pub fn poll(&mut self) -> Option<(Output, &[u8])> {
        loop {
            if let Some((output, bytes)) = narrow(self.poll_all()?) {
                self.bytes = bytes.into();
                return Some((output, &self.bytes));
            }
        }
    }

    /// The next output of any kind.
    pub fn poll_all(&mut self) -> Option<Polled> {
        use tom_engine::Output as Any;
        // Packets that wait leave first, so that links seldom block.
        let output = if self.inner.packets().is_none() {
            self.inner.poll()
        } else {
            None
        };
        Some(match output {
            None => {
                let batch = self.inner.packets()?;
                let packet = Polled::Packet(batch.path.remote, batch.bytes.clone());
                self.inner.packets_sent();
                packet
            }
            Some(Any::Check {
                socket: SocketId::LISTENER,
                remote,
                bytes,
                ..
            }) => Polled::Packet(remote, bytes),
            Some(Any::File(job)) => {
                self.file_jobs.push_back(job);
                return self.poll_all();
            }
            Some(output) => Polled::Output(output),
        })
    }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "`Output` cannot grow")]
fn narrow(polled: Polled) -> Option<(Output, Vec<u8>)> {
    use tom_engine::Output as Any;
    Some(match polled {
        Polled::Packet(to, bytes) => (Output::Packet { to }, bytes),
        Polled::Output(output) => match output {
            Any::Message(message) => {
                let (id, from, in_session) =
                    (message.id.to_bytes(), message.from, message.in_session);
                (
                    Output::Message {
                        id,
                        from,
                        in_session,
                    },
                    message.payload,
                )
            }
            Any::Event(event) => (Output::Event(event.to_core()?), Vec::new()),
            Any::Store {
                key,
                version,
                expires,
                mut bytes,
                ..
            } => {
                let key = RecordKey::from_bytes(key.0)?;
                (
                    Output::Store {
                        key,
                        version,
                        expires,
                    },
                    std::mem::take(&mut *bytes),
                )
            }
            Any::Forget(key) => (
                Output::Forget {
                    key: RecordKey::from_bytes(key.0)?,
                },
                Vec::new(),
            ),
            _ => return None,
        },
    })
}
