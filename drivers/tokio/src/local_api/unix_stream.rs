//! The node's end of a connection to the Unix socket.
//!
//! A socket that is watched for room wakes its thread whenever the client reads an answer. This one is watched for room
//! only while it is full.

use std::io::{self, ErrorKind, Read, Write};
use std::net::Shutdown;
use std::os::unix::net;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::unix::AsyncFd;
use tokio::io::{AsyncRead, AsyncWrite, Interest, ReadBuf, Ready};

const BOTH: Interest = Interest::READABLE.add(Interest::WRITABLE);
/// Only Linux reports a client that has gone whatever the socket is watched for.
const USUAL: Interest = if cfg!(target_os = "linux") {
    Interest::READABLE
} else {
    BOTH
};

#[derive(Debug)]
pub(super) struct UnixStream {
    /// `None` after it could not be watched.
    socket: Option<AsyncFd<net::UnixStream>>,
    interest: Interest,
}

impl UnixStream {
    pub(super) fn new(stream: tokio::net::UnixStream) -> io::Result<Self> {
        Ok(Self {
            socket: Some(watch(stream.into_std()?, USUAL)?),
            interest: USUAL,
        })
    }

    /// Returns once the client has gone. It may also return if there is room.
    pub(super) async fn write_readiness(&self) -> io::Result<Ready> {
        Ok(self.socket()?.writable().await?.ready())
    }

    fn socket(&self) -> io::Result<&AsyncFd<net::UnixStream>> {
        self.socket.as_ref().ok_or(ErrorKind::NotConnected.into())
    }

    fn watch_for(&mut self, interest: Interest, cx: &Context<'_>) -> io::Result<()> {
        if interest == self.interest {
            return Ok(());
        }
        let socket = self.socket.take().ok_or(ErrorKind::NotConnected)?;
        self.socket = Some(watch(socket.into_inner(), interest)?);
        self.interest = interest;
        // A read that is waiting has to register again.
        cx.waker().wake_by_ref();
        Ok(())
    }

    fn poll_write_when_ready(&self, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        loop {
            let mut readiness = ready!(self.socket()?.poll_write_ready(cx))?;
            if let Ok(written) = readiness.try_io(|socket| socket.get_ref().write(bytes)) {
                return Poll::Ready(written);
            }
        }
    }
}

#[allow(
    deprecated,
    reason = "its successor is unsafe, and this one is sound for a type that owns its descriptor"
)]
fn watch(socket: net::UnixStream, interest: Interest) -> io::Result<AsyncFd<net::UnixStream>> {
    AsyncFd::with_interest(socket, interest)
}

impl AsyncRead for UnixStream {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        loop {
            let mut readiness = ready!(self.socket()?.poll_read_ready(cx))?;
            let space = buf.initialize_unfilled();
            let Ok(read) = readiness.try_io(|socket| socket.get_ref().read(space)) else {
                continue;
            };
            let len = read?;
            // Space is left only if the socket is empty, which saves the call that would say so.
            if 0 < len && len < space.len() {
                readiness.clear_ready();
            }
            buf.advance(len);
            return Poll::Ready(Ok(()));
        }
    }
}

impl AsyncWrite for UnixStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        if !self.interest.is_writable() {
            match self.socket()?.get_ref().write(bytes) {
                Err(error) if error.kind() == ErrorKind::WouldBlock => self.watch_for(BOTH, cx)?,
                written => return Poll::Ready(written),
            }
        }
        let len = ready!(self.poll_write_when_ready(cx, bytes))?;
        if len == bytes.len() {
            self.watch_for(USUAL, cx)?;
        }
        Poll::Ready(Ok(len))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(self.socket()?.get_ref().shutdown(Shutdown::Write))
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    #[tokio::test]
    async fn a_socket_that_was_full_goes_on_in_both_directions_and_sees_its_client_go() {
        let (ours, mut theirs) = tokio::net::UnixStream::pair().unwrap();
        let mut ours = UnixStream::new(ours).unwrap();
        let answers = vec![7; 4 << 20];
        let len = answers.len();
        let client = tokio::spawn(async move {
            let mut read = vec![0; len];
            theirs.read_exact(&mut read).await.unwrap();
            theirs.write_u8(1).await.unwrap();
            read
        });
        let node = async {
            ours.write_all(&answers).await.unwrap();
            assert_eq!(ours.interest, USUAL);
            assert_eq!(ours.read_u8().await.unwrap(), 1);
            assert!(client.await.unwrap() == answers);
            while !ours.write_readiness().await.unwrap().is_write_closed() {
                tokio::task::yield_now().await;
            }
        };
        let limit = Duration::from_secs(30);
        tokio::time::timeout(limit, node).await.unwrap();
    }
}
