//! The listener on Linux. It makes fewer system calls for a packet than quinn's own wrapper.
//!
//! A socket that is watched for room wakes its thread after every packet that it has sent. This one is watched for room
//! only while it is full.

use std::io::{self, ErrorKind, IoSliceMut};
use std::net::{SocketAddr, UdpSocket};
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;

use quinn::udp::{RecvMeta, Transmit, UdpSocketState};
use quinn::{AsyncUdpSocket, UdpPoller};
use tokio::io::Interest;
use tokio::io::unix::AsyncFd;

/// The pause of a full socket that cannot be watched, for lack of file descriptors.
const TRY_AGAIN: Duration = Duration::from_millis(1);

#[derive(Debug)]
pub(super) struct Listener {
    socket: AsyncFd<UdpSocket>,
    state: UdpSocketState,
    room: Arc<Room>,
}

/// Whether the socket takes packets.
#[derive(Debug, Default)]
struct Room {
    /// While it is full: the connections that wait, each once.
    waiting: Mutex<Option<Vec<Waker>>>,
}

impl Room {
    fn lock(&self) -> MutexGuard<'_, Option<Vec<Waker>>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Holds the senders back until the socket has room again.
    fn note_full(self: &Arc<Self>, socket: &UdpSocket) {
        let mut waiting = self.lock();
        if waiting.is_some() {
            return;
        }
        *waiting = Some(Vec::new());
        drop(waiting);
        let handle = socket.try_clone();
        let room = self.clone();
        tokio::spawn(async move {
            if until_writable(handle).await.is_err() {
                tokio::time::sleep(TRY_AGAIN).await;
            }
            let waiting = room.lock().take();
            for waker in waiting.into_iter().flatten() {
                waker.wake();
            }
        });
    }
}

#[allow(
    deprecated,
    reason = "its successor is unsafe, and this one is sound for a type that owns its descriptor"
)]
fn watch(socket: UdpSocket, interest: Interest) -> io::Result<AsyncFd<UdpSocket>> {
    AsyncFd::with_interest(socket, interest)
}

async fn until_writable(handle: io::Result<UdpSocket>) -> io::Result<()> {
    let watched = watch(handle?, Interest::WRITABLE)?;
    watched.writable().await.map(drop)
}

#[derive(Debug)]
struct RoomPoller(Arc<Room>);

impl UdpPoller for RoomPoller {
    fn poll_writable(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let mut waiting = self.0.lock();
        let Some(wakers) = waiting.as_mut() else {
            return Poll::Ready(Ok(()));
        };
        if !wakers.iter().any(|waker| waker.will_wake(cx.waker())) {
            wakers.push(cx.waker().clone());
        }
        Poll::Pending
    }
}

impl Listener {
    pub(super) fn new(socket: UdpSocket) -> io::Result<Self> {
        Ok(Self {
            state: UdpSocketState::new((&socket).into())?,
            socket: watch(socket, Interest::READABLE)?,
            room: Arc::default(),
        })
    }
}

impl AsyncUdpSocket for Listener {
    fn create_io_poller(self: Arc<Self>) -> Pin<Box<dyn UdpPoller>> {
        Box::pin(RoomPoller(self.room.clone()))
    }

    fn try_send(&self, transmit: &Transmit<'_>) -> io::Result<()> {
        let socket = self.socket.get_ref();
        let sent = self.state.send(socket.into(), transmit);
        sent.inspect_err(|error| {
            if error.kind() == ErrorKind::WouldBlock {
                self.room.note_full(socket);
            }
        })
    }

    fn poll_recv(
        &self,
        cx: &mut Context<'_>,
        bufs: &mut [IoSliceMut<'_>],
        meta: &mut [RecvMeta],
    ) -> Poll<io::Result<usize>> {
        loop {
            let mut readiness = ready!(self.socket.poll_read_ready(cx))?;
            let read =
                readiness.try_io(|socket| self.state.recv(socket.get_ref().into(), bufs, meta));
            // As in quinn's wrapper, no error of one packet ends the endpoint.
            let Ok(Ok(filled)) = read else { continue };
            // Buffers are left only if the socket is empty, and the next packet is a new event.
            if filled < bufs.len().min(quinn::udp::BATCH_SIZE) {
                readiness.clear_ready();
            }
            return Poll::Ready(Ok(filled));
        }
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.socket.get_ref().local_addr()
    }

    fn max_transmit_segments(&self) -> usize {
        self.state.max_gso_segments()
    }

    fn max_receive_segments(&self) -> usize {
        self.state.gro_segments()
    }

    fn may_fragment(&self) -> bool {
        self.state.may_fragment()
    }
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;

    use futures_util::FutureExt;

    use super::*;

    #[tokio::test]
    async fn all_who_have_found_the_socket_full_go_on_once_it_has_room() {
        let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
        let listener = Arc::new(Listener::new(socket).unwrap());
        listener.room.note_full(listener.socket.get_ref());
        let mut senders = tokio::task::JoinSet::new();
        for _ in 0..3 {
            let mut poller = listener.clone().create_io_poller();
            let mut writable = poll_fn(move |cx| poller.as_mut().poll_writable(cx));
            assert!((&mut writable).now_or_never().is_none());
            senders.spawn(writable);
        }
        let all = tokio::time::timeout(Duration::from_secs(30), senders.join_all());
        assert!(all.await.unwrap().iter().all(Result::is_ok));
    }
}
