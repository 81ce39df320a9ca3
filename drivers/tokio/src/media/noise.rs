//! A socket of its own for Noise links. Without one they share QUIC's sockets.
//!
//! Holes are punched from QUIC's sockets, so these carry Noise too, but only for addresses that they have sent a
//! check to. A node without QUIC has only this socket.

use std::collections::VecDeque;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::task::{Context, Poll};

use tokio::io::Interest;
use tokio::net::UdpSocket;
use tom_core::api::SocketId;
use tom_core::time::Instant;
use tom_engine::noise::{Batch, Path};
use tom_host::Translator;
use tom_smol::socket::{Intake, Socket};
use tom_udp::Routes;

use super::Engine;
use super::punch::{Arrived, is_dht_packet};

/// The two ways out, as sockets in [`Routes`].
pub(super) const NOISE_PORT: u16 = tom_udp::LISTENER;
pub(super) const QUIC_SOCKETS: u16 = 1;

#[derive(Debug)]
pub(crate) struct NoiseSocket {
    pub(super) socket: Socket,
    /// Another handle of the socket, to wait with.
    readiness: UdpSocket,
    intake: Intake,
    send_buffer_full: bool,
    pub(super) routes: Routes,
    /// The source of the latest check, if that reached this socket.
    pub(super) checked_by: Option<SocketAddr>,
}

impl NoiseSocket {
    pub(crate) fn bind(addr: SocketAddr) -> io::Result<Self> {
        let socket = Socket::bind(addr)?;
        Ok(Self {
            readiness: UdpSocket::from_std(socket.handle()?)?,
            socket,
            intake: Intake::new(),
            send_buffer_full: false,
            routes: Routes::default(),
            checked_by: None,
        })
    }

    pub(crate) const fn local_addr(&self) -> SocketAddr {
        self.socket.local()
    }

    /// Ready when there is something to read, or room again for what is to be sent.
    pub(super) fn poll_ready(&self, cx: &mut Context<'_>) -> Poll<()> {
        let is_ready = |poll| matches!(poll, Poll::Ready(Ok(())));
        let has_room = self.send_buffer_full && is_ready(self.readiness.poll_send_ready(cx));
        if has_room || is_ready(self.readiness.poll_recv_ready(cx)) {
            Poll::Ready(())
        } else {
            Poll::Pending
        }
    }

    /// Reads once. Checks and the DHT's packets are set aside, and the rest goes to the engine.
    pub(super) fn read(
        &mut self,
        now: Instant,
        engine: &mut Engine,
        translator: &Translator,
        checks: &mut VecDeque<Arrived>,
        dht_packets: &mut Vec<(SocketAddr, Vec<u8>)>,
    ) {
        let read = self.readiness.try_io(Interest::READABLE, || {
            let some = self.socket.receive(&mut self.intake);
            some.then_some(())
                .ok_or_else(|| ErrorKind::WouldBlock.into())
        });
        if read.is_err() {
            return;
        }
        engine.hurry(self.intake.is_full());
        for (path, packet) in self.intake.packets() {
            let Some(remote) = translator.inbound(path.remote) else {
                continue;
            };
            if let Some(mut check) = Arrived::parse(SocketId::LISTENER, remote, packet) {
                check.at_noise_port = true;
                checks.push_back(check);
            } else if is_dht_packet(packet) {
                dht_packets.push((remote, packet.to_vec()));
            } else if self.routes.admit(NOISE_PORT, remote) {
                let _lost_if_busy =
                    engine.packet(now, SocketId::LISTENER, Path { remote, ..path }, packet);
            }
        }
    }

    /// Returns false if the socket is full.
    pub(super) fn send(&mut self, batch: &Batch, translator: &Translator) -> bool {
        let to = translator.outbound(batch.path.remote);
        self.send_buffer_full = to.is_some_and(|to| !self.socket.send_to(to, batch));
        if self.send_buffer_full {
            // Tokio learns it from a call of its own.
            let would_block = || io::Result::<()>::Err(ErrorKind::WouldBlock.into());
            let _blocked = self.readiness.try_io(Interest::WRITABLE, would_block);
        }
        !self.send_buffer_full
    }
}
