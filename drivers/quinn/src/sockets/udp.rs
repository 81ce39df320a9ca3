//! An extra socket, and sending without waiting.

use std::io::{self, ErrorKind, IoSliceMut};
use std::net::SocketAddr;
use std::task::{Context, Poll};

use quinn::udp::{RecvMeta, Transmit, UdpSocketState};
use socket2::SockRef;
use tokio::io::Interest;
use tokio::net::UdpSocket;

use crate::config::Config;
use crate::endpoint;

/// Quinn's own wrapper would not do: it refuses to send until the runtime has polled the new socket.
#[derive(Debug)]
pub(super) struct Extra {
    io: UdpSocket,
    state: UdpSocketState,
}

impl Extra {
    pub(super) fn bind(addr: SocketAddr, config: &Config) -> io::Result<Self> {
        let socket = endpoint::socket(addr, config)?;
        Ok(Self {
            state: UdpSocketState::new((&socket).into())?,
            io: UdpSocket::from_std(socket)?,
        })
    }

    pub(super) fn send(&self, transmit: &Transmit<'_>) {
        send(&(&self.io).into(), &self.state, transmit);
    }

    /// Returns the number of buffers filled, or arranges a wake-up.
    pub(super) fn receive(
        &self,
        cx: &mut Context<'_>,
        bufs: &mut [IoSliceMut<'_>],
        meta: &mut [RecvMeta],
    ) -> Option<usize> {
        while let Poll::Ready(Ok(())) = self.io.poll_recv_ready(cx) {
            let read = || self.state.recv((&self.io).into(), bufs, meta);
            if let Ok(filled) = self.io.try_io(Interest::READABLE, read) {
                return Some(filled);
            }
        }
        None
    }
}

/// Sends at once. A full socket loses the packets, as a full queue on the path would.
pub(super) fn send(socket: &SockRef<'_>, state: &UdpSocketState, transmit: &Transmit<'_>) {
    let sent = state.try_send((&**socket).into(), transmit);
    if sent.is_err_and(|error| error.kind() != ErrorKind::WouldBlock) {
        // The source address may be gone, or this path has no segmentation offload.
        let each = transmit.segment_size.unwrap_or(usize::MAX).max(1);
        for packet in transmit.contents.chunks(each) {
            let _lost = socket.send_to(packet, &transmit.destination.into());
        }
    }
}
