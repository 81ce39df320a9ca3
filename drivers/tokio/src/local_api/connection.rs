//! A client's connection: lines of bounded length in, JSON out.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::Peekable;
use serde::Serialize;
use tokio::io::{AsyncWrite, AsyncWriteExt, Interest};
use tokio_util::codec::{FramedRead, LinesCodec, LinesCodecError};

use crate::Sending;

/// The node's end of a connection to the Unix socket, or over TCP.
#[cfg(unix)]
pub(super) type Stream =
    tokio_util::either::Either<super::unix_stream::UnixStream, tokio::net::TcpStream>;
#[cfg(not(unix))]
pub(super) use super::Stream;

/// A longer request closes the connection.
pub(super) const MAX_REQUEST: usize = 256 << 10;
const LOOK_AGAIN: Duration = Duration::from_secs(1);
/// So many bytes of answers are written without waiting for more.
const BATCH: usize = 32 << 10;
/// A client that leaves so many bytes of answers unread is not read either.
const MAX_UNREAD: usize = 1 << 20;

pub(super) struct Connection {
    lines: Peekable<FramedRead<Stream, LinesCodec>>,
    /// Answers that are not written yet. JSON comes in tiny pieces, and unlike `BytesMut` a vector takes them inline.
    queued: Vec<u8>,
    /// How many bytes have left.
    written: u64,
    /// The sends whose last answers are queued, each with the count of bytes at which its answer has left.
    answered: VecDeque<(u64, Sending)>,
}

impl Connection {
    pub(super) fn new(stream: Stream, max_line: usize) -> Self {
        let lines = FramedRead::new(stream, LinesCodec::new_with_max_length(max_line)).peekable();
        Self {
            lines,
            queued: Vec::new(),
            written: 0,
            answered: VecDeque::new(),
        }
    }

    pub(super) fn set_max_line(&mut self, max_line: usize) {
        *self.lines.get_mut().decoder_mut() = LinesCodec::new_with_max_length(max_line);
    }

    /// Writes the queued answers while it waits. No line follows an error. Safe to cancel.
    pub(super) async fn next_line(&mut self) -> Result<Option<String>, LinesCodecError> {
        poll_fn(|cx| {
            ready!(self.poll_room(cx))?;
            let line = self.lines.poll_next_unpin(cx);
            if line.is_pending() {
                ready!(self.poll_flush(cx))?;
            }
            line.map(Option::transpose)
        })
        .await
    }

    /// Writes the queued answers, and returns when the client has gone. One of the Unix socket may close its input and
    /// go on reading. Over TCP the two cannot be told apart. Safe to cancel.
    pub(super) async fn abandoned(&mut self) {
        if self.flush().await.is_err() {
            return;
        }
        let has_more = matches!(Pin::new(&mut self.lines).peek().await, Some(Ok(_)));
        loop {
            let ready = match &*self.stream() {
                #[cfg(unix)]
                Stream::Left(unix) => unix.write_readiness().await,
                #[cfg(not(unix))]
                Stream::Left(tcp) => tcp.ready(Interest::WRITABLE).await,
                Stream::Right(tcp) if has_more => tcp.ready(Interest::WRITABLE).await,
                Stream::Right(_) => return,
            };
            if !ready.is_ok_and(|ready| !ready.is_write_closed()) {
                return;
            }
            // A socket that stays writable has no event to wait for.
            tokio::time::sleep(LOOK_AGAIN).await;
        }
    }

    /// Waits for `work`, unless that takes long and the client has gone. One that hangs up at once is still served.
    pub(super) async fn unless_abandoned<T>(
        &mut self,
        work: impl Future<Output = T>,
    ) -> io::Result<T> {
        let gone = async {
            let _noticed_below = self.flush().await;
            tokio::time::sleep(LOOK_AGAIN).await;
            self.abandoned().await;
        };
        tokio::select! {
            biased;
            done = work => Ok(done),
            () = gone => Err(io::Error::new(io::ErrorKind::BrokenPipe, "the client has hung up")),
        }
    }

    /// Adds an answer that leaves with the next flush, so that many share a system call.
    pub(super) fn queue(&mut self, value: &impl Serialize) -> io::Result<()> {
        serde_json::to_writer(&mut self.queued, value)?;
        self.queued.push(b'\n');
        Ok(())
    }

    /// Keeps a send until the queued answers have left. Only then does the node take its outcome for seen.
    pub(super) fn keep_until_written(&mut self, sending: Sending) {
        let end = self.written + self.queued.len() as u64;
        self.answered.push_back((end, sending));
    }

    pub(super) fn queue_error(&mut self, tag: Option<u64>, error: anyhow::Error) -> io::Result<()> {
        let mut answer = super::Failure::of(&error).to_json();
        if let Some(tag) = tag {
            answer["tag"] = tag.into();
        }
        self.queue(&answer)
    }

    pub(super) fn has_batch(&self) -> bool {
        self.queued.len() >= BATCH
    }

    /// For a client that can no longer read them.
    pub(super) fn discard_answers(&mut self) {
        self.queued.clear();
    }

    /// Writes what it can of a full batch, and waits only while too much is unread. Safe to cancel.
    pub(super) async fn make_room(&mut self) -> io::Result<()> {
        poll_fn(|cx| self.poll_room(cx)).await
    }

    fn poll_room(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        if self.has_batch() && self.poll_flush(cx)?.is_pending() && self.is_far_behind() {
            return Poll::Pending;
        }
        Poll::Ready(Ok(()))
    }

    fn is_far_behind(&self) -> bool {
        self.queued.len() >= MAX_UNREAD
    }

    /// Reads nothing meanwhile, so it deadlocks with a client that is writing. Safe to cancel.
    pub(super) async fn flush(&mut self) -> io::Result<()> {
        poll_fn(|cx| self.poll_flush(cx)).await
    }

    /// Flushes, unless input comes first: a client may read nothing until it has written all. Returns whether it came.
    pub(super) async fn flush_until_input(&mut self) -> io::Result<bool> {
        poll_fn(|cx| {
            if self.poll_flush(cx)?.is_ready() {
                return Poll::Ready(Ok(false));
            }
            if self.is_far_behind() {
                return Poll::Pending;
            }
            Pin::new(&mut self.lines).poll_peek(cx).map(|_| Ok(true))
        })
        .await
    }

    fn poll_flush(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        while !self.queued.is_empty() {
            let stream = Pin::new(self.lines.get_mut().get_mut());
            let written = ready!(stream.poll_write(cx, &self.queued))?;
            if written == 0 {
                return Poll::Ready(Err(io::ErrorKind::WriteZero.into()));
            }
            self.queued.drain(..written);
            self.written += written as u64;
            let has_left = |(end, _): &mut (u64, Sending)| *end <= self.written;
            while self.answered.pop_front_if(has_left).is_some() {}
        }
        // An idle connection keeps no large buffer.
        if self.queued.capacity() >= 4 * BATCH {
            self.queued = Vec::new();
        }
        Poll::Ready(Ok(()))
    }

    /// Writes an answer. If input comes first, the rest leaves during the connection's next wait.
    pub(super) async fn put(&mut self, value: &(impl Serialize + Sync)) -> io::Result<()> {
        self.queue(value)?;
        self.flush_until_input().await.map(drop)
    }

    pub(super) async fn put_error(&mut self, error: anyhow::Error) -> io::Result<()> {
        self.queue_error(None, error)?;
        self.flush_until_input().await.map(drop)
    }

    pub(super) async fn shutdown(&mut self) -> io::Result<()> {
        self.stream().shutdown().await
    }

    pub(super) fn stream(&mut self) -> &mut Stream {
        self.lines.get_mut().get_mut()
    }
}
