//! What the caller must do.

use std::net::SocketAddr;

use tom_core::api::SocketId;
use tom_engine::Output;

use crate::Engine;

/// One thing for the caller to do.
#[derive(Debug)]
pub enum Polled {
    /// Send the bytes to this address as one UDP packet. A failure counts as packet loss. If a contact named the
    /// address, it has passed [`tom_host::may_be_dialled`].
    Packet(SocketAddr, Vec<u8>),
    /// A message, an event, a broadcast, a reply, or a record to store or forget. Ignore any other output.
    Output(Output),
}

impl Engine {
    /// The next thing to do.
    pub fn poll(&mut self) -> Option<Polled> {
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
            Some(Output::Check {
                socket: SocketId::LISTENER,
                remote,
                bytes,
                ..
            }) => Polled::Packet(remote, bytes),
            Some(Output::File(job)) => {
                self.file_jobs.push_back(job);
                return self.poll();
            }
            Some(output) => Polled::Output(output),
        })
    }
}
