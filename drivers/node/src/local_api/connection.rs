//! A client's connection: lines of bounded length in, JSON out.

use std::io;
use std::pin::Pin;

use futures_util::StreamExt;
use futures_util::stream::Peekable;
use serde::Serialize;
use serde_json::json;
use tokio::io::AsyncWriteExt;
use tokio_util::codec::{FramedRead, LinesCodec, LinesCodecError};

use super::Stream;

/// A longer request closes the connection.
pub(super) const MAX_REQUEST: usize = 256 << 10;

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

    /// Returns when a TCP client's input ends, so that a dead client frees its place. Clients of the Unix socket
    /// are not counted, and may close their input and go on reading. Safe to cancel.
    pub(super) async fn abandoned(&mut self) {
        let is_unix = matches!(self.stream(), Stream::Left(_));
        if is_unix || matches!(Pin::new(&mut self.lines).peek().await, Some(Ok(_))) {
            std::future::pending().await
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
