//! A client's connection: lines of bounded length in, JSON out.

use std::io;
use std::pin::Pin;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::Peekable;
use serde::Serialize;
use serde_json::json;
use tokio::io::{AsyncWriteExt, Interest};
use tokio_util::codec::{FramedRead, LinesCodec, LinesCodecError};

use super::Stream;

/// A longer request closes the connection.
pub(super) const MAX_REQUEST: usize = 256 << 10;
const LOOK_AGAIN: Duration = Duration::from_secs(1);

pub(super) struct Connection {
    lines: Peekable<FramedRead<Stream, LinesCodec>>,
}

impl Connection {
    pub(super) fn new(stream: Stream, max_line: usize) -> Self {
        let lines = FramedRead::new(stream, LinesCodec::new_with_max_length(max_line)).peekable();
        Self { lines }
    }

    pub(super) fn set_max_line(&mut self, max_line: usize) {
        *self.lines.get_mut().decoder_mut() = LinesCodec::new_with_max_length(max_line);
    }

    /// No line follows an error. Safe to cancel.
    pub(super) async fn next_line(&mut self) -> Result<Option<String>, LinesCodecError> {
        self.lines.next().await.transpose()
    }

    /// Returns when the client has gone. One of the Unix socket may close its input and go on reading. Over TCP the
    /// two cannot be told apart. Safe to cancel.
    pub(super) async fn abandoned(&mut self) {
        let has_more = matches!(Pin::new(&mut self.lines).peek().await, Some(Ok(_)));
        loop {
            let ready = match &*self.stream() {
                Stream::Left(unix) => unix.ready(Interest::WRITABLE).await,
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
            tokio::time::sleep(LOOK_AGAIN).await;
            self.abandoned().await;
        };
        tokio::select! {
            biased;
            done = work => Ok(done),
            () = gone => Err(io::Error::new(io::ErrorKind::BrokenPipe, "the client has hung up")),
        }
    }

    pub(super) async fn put(&mut self, value: &(impl Serialize + Sync)) -> io::Result<()> {
        let line = serde_json::to_string(value)? + "\n";
        self.stream().write_all(line.as_bytes()).await
    }

    pub(super) async fn put_error(&mut self, error: anyhow::Error) -> io::Result<()> {
        let input = super::is_input(&error);
        self.put(&json!({ "error": format!("{error:#}"), "input": input }))
            .await
    }

    pub(super) async fn shutdown(&mut self) -> io::Result<()> {
        self.stream().shutdown().await
    }

    fn stream(&mut self) -> &mut Stream {
        self.lines.get_mut().get_mut()
    }
}
