//! Shows the listener and the extra sockets to QUIC as one socket.

use std::io::{self, IoSliceMut};
use std::net::{SocketAddr, UdpSocket};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, ready};

use quinn::udp::{RecvMeta, Transmit};
use quinn::{AsyncUdpSocket, UdpPoller};
use tom_udp::LISTENER;

use super::{Sockets, canonical};

#[derive(Debug)]
struct Merged {
    listener: Arc<dyn AsyncUdpSocket>,
    sockets: Arc<Sockets>,
    /// The listener was read last, so the extra sockets come first.
    extras_first: AtomicBool,
}

#[cfg(target_os = "linux")]
fn wrap(listener: UdpSocket) -> io::Result<Arc<dyn AsyncUdpSocket>> {
    Ok(Arc::new(super::listener::Listener::new(listener)?))
}

#[cfg(not(target_os = "linux"))]
fn wrap(listener: UdpSocket) -> io::Result<Arc<dyn AsyncUdpSocket>> {
    quinn::Runtime::wrap_udp_socket(&quinn::TokioRuntime, listener)
}

impl Sockets {
    /// A socket for the endpoint, with a new handle to the listener. Extra sockets and routes outlive it.
    pub(crate) fn merged(self: &Arc<Self>) -> io::Result<Arc<dyn AsyncUdpSocket>> {
        Ok(Arc::new(Merged {
            listener: wrap(self.listener.try_clone()?)?,
            sockets: self.clone(),
            extras_first: AtomicBool::new(false),
        }))
    }
}

impl Merged {
    /// Reads one socket. Returns its number and how many buffers it has filled.
    fn poll_any(
        &self,
        cx: &mut Context<'_>,
        bufs: &mut [IoSliceMut<'_>],
        meta: &mut [RecvMeta],
    ) -> Poll<io::Result<(u16, usize)>> {
        let first = self.extras_first.load(Ordering::Relaxed);
        self.sockets.reader.register(cx.waker());
        if self.sockets.pauses.load(Ordering::Acquire) > 0 {
            return Poll::Pending;
        }
        for extras in [first, !first] {
            let read = if extras {
                let open = self.sockets.extras_if_any();
                open.and_then(|mut open| open.read(|extra| extra.receive(cx, bufs, meta)))
            } else {
                match self.listener.poll_recv(cx, bufs, meta)? {
                    Poll::Ready(filled) => Some((LISTENER, filled)),
                    Poll::Pending => None,
                }
            };
            if let Some(read) = read {
                self.extras_first.store(!extras, Ordering::Relaxed);
                return Poll::Ready(Ok(read));
            }
        }
        Poll::Pending
    }
}

impl AsyncUdpSocket for Merged {
    fn create_io_poller(self: Arc<Self>) -> Pin<Box<dyn UdpPoller>> {
        self.listener.clone().create_io_poller()
    }

    fn try_send(&self, transmit: &Transmit<'_>) -> io::Result<()> {
        let remote = transmit.destination;
        let Some(destination) = self.sockets.outbound(remote) else {
            return Ok(());
        };
        let transmit = Transmit {
            destination,
            ..*transmit
        };
        if let Some(extras) = self.sockets.extras_if_any()
            && let Some(extra) = extras.towards(canonical(remote))
        {
            extra.send(&transmit);
            return Ok(());
        }
        self.listener.try_send(&transmit)
    }

    fn poll_recv(
        &self,
        cx: &mut Context<'_>,
        bufs: &mut [IoSliceMut<'_>],
        meta: &mut [RecvMeta],
    ) -> Poll<io::Result<usize>> {
        let (socket, filled) = ready!(self.poll_any(cx, bufs, meta))?;
        let mut extras = self.sockets.extras_if_any();
        for (buf, meta) in bufs.iter_mut().zip(meta).take(filled) {
            match self.sockets.inbound(meta.addr) {
                Some(addr) => meta.addr = addr,
                // Quinn skips an empty buffer.
                None => meta.len = 0,
            }
            self.sockets.diverted.sift(socket, buf, meta);
            if let Some(extras) = &mut extras
                && meta.len > 0
                && !extras.routes.admit(socket, canonical(meta.addr))
            {
                meta.len = 0;
            }
        }
        Poll::Ready(Ok(filled))
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.sockets.local)
    }

    fn max_transmit_segments(&self) -> usize {
        self.listener.max_transmit_segments()
    }

    fn max_receive_segments(&self) -> usize {
        self.listener.max_receive_segments()
    }

    fn may_fragment(&self) -> bool {
        self.listener.may_fragment()
    }
}
