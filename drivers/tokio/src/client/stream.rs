//! A stream as `AsyncRead` and `AsyncWrite`.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::{Buf, Bytes};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::task::JoinHandle;
use tom_engine::api::{Hex, Reply, request};

use super::Client;
use super::services::Farewell;
use crate::{Address, Error};

/// The most that one request writes.
const CHUNK: usize = 120_000;

type Pending = Option<JoinHandle<Result<Reply, Error>>>;

/// An ordered stream of bytes between a caller and a service, in both directions. If it is dropped before `shutdown`
/// has returned, the other end gets an error instead of an end of file.
#[derive(Debug)]
pub struct Stream {
    pub(super) id: u64,
    pub(super) close: Farewell,
    peer: Address,
    reading: Pending,
    unread: Bytes,
    has_ended: bool,
    writing: Pending,
    is_shut_down: bool,
}

fn poll_reply(pending: &mut Pending, cx: &mut Context<'_>) -> Poll<io::Result<Option<Reply>>> {
    let Some(task) = pending else {
        return Poll::Ready(Ok(None));
    };
    let result = ready!(Pin::new(task).poll(cx)).unwrap_or(Err(Error::Stopped));
    *pending = None;
    Poll::Ready(result.map(Some).map_err(reset))
}

fn reset(error: Error) -> io::Error {
    io::Error::new(io::ErrorKind::ConnectionReset, error)
}

impl Stream {
    pub(super) fn new(client: &Client, id: u64, peer: Address) -> Self {
        let close = Farewell::new(client, request::StreamClose::new(id));
        Self {
            id,
            close,
            peer,
            reading: None,
            unread: Bytes::new(),
            has_ended: false,
            writing: None,
            is_shut_down: false,
        }
    }

    /// The authenticated address of the other end.
    #[must_use]
    pub const fn peer(&self) -> Address {
        self.peer
    }

    /// Ends this direction, and waits until the application at the other end has read everything. Nothing else proves
    /// that it has.
    ///
    /// # Errors
    /// The stream was reset first.
    pub async fn finish(&mut self) -> io::Result<()> {
        tokio::io::AsyncWriteExt::shutdown(self).await?;
        self.close
            .client
            .call(request::StreamWait::new(self.id))
            .await
            .map(drop)
            .map_err(reset)
    }
}

impl AsyncRead for Stream {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        if this.unread.is_empty() && !this.has_ended {
            this.reading
                .get_or_insert_with(|| this.close.start(request::StreamRead::new(this.id)));
            if let Some(Reply::Chunk(chunk)) = ready!(poll_reply(&mut this.reading, cx))? {
                this.unread = chunk.hex.0.into();
                this.has_ended = chunk.ended;
            }
        }
        let len = this.unread.len().min(buf.remaining());
        buf.put_slice(&this.unread[..len]);
        this.unread.advance(len);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Stream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<io::Result<usize>> {
        ready!(self.as_mut().poll_flush(cx))?;
        let part = &buf[..buf.len().min(CHUNK)];
        self.writing = Some(
            self.close
                .start(request::StreamWrite::new(self.id, Hex(part.into()))),
        );
        Poll::Ready(Ok(part.len()))
    }

    /// Returns once the node has taken what was written.
    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        poll_reply(&mut self.writing, cx).map_ok(drop)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        if !self.is_shut_down {
            ready!(self.as_mut().poll_flush(cx))?;
            let end = request::StreamWrite::new(self.id, Hex(Vec::new())).end(true);
            self.writing = Some(self.close.start(end));
            self.is_shut_down = true;
        }
        self.poll_flush(cx)
    }
}
