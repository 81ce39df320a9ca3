//! A stream over the local API. Each direction has a channel of its own, since both may wait.

use std::io::{self, IsTerminal};

use bytes::Bytes;
use futures_util::{StreamExt, stream};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tom::api::{Hex, request};

use super::channel::{Channel, Channels};
use super::target::{PROVIDER_IS_SILENT, TargetArgs};
use crate::shared::Common;
use crate::shared::control::patience;
use crate::shared::host::restart;
use crate::shared::output::say;
use crate::shared::output::text::{as_text, unfinished_len};

/// The most bytes in one write.
const CHUNK: usize = 64 << 10;

/// Close it when it is done. Otherwise it lasts as long as its reader's connection to the node.
#[derive(Debug)]
pub(crate) struct Stream {
    pub(crate) reader: Reader,
    pub(crate) writer: Writer,
}

#[derive(Debug)]
pub(crate) struct Reader {
    node: Channel,
    stream: u64,
    ended: bool,
}

#[derive(Debug)]
pub(crate) struct Writer {
    node: Channel,
    stream: u64,
}

impl Stream {
    pub(crate) async fn connect(common: &Common, target: &TargetArgs) -> anyhow::Result<Self> {
        let opening = async {
            let connect = target.resolve(common).await?;
            match Self::connect_over(&Channels::separate(common), connect).await {
                Ok(stream) => Ok(stream),
                Err(error) => Err(restart::with_cause(common, error).await),
            }
        };
        patience::explain(PROVIDER_IS_SILENT, opening).await
    }

    pub(super) async fn connect_over(
        channels: &Channels<'_>,
        connect: request::Connect,
    ) -> anyhow::Result<Self> {
        let mut node = channels.open().await?;
        let opened = node.call(connect).await?;
        Self::new(channels, node, opened.stream).await
    }

    /// Takes the stream that `connect` or `accept` has opened on this channel.
    pub(super) async fn new(
        channels: &Channels<'_>,
        node: Channel,
        stream: u64,
    ) -> anyhow::Result<Self> {
        let reader = Reader {
            node,
            stream,
            ended: false,
        };
        let node = channels.open().await?;
        Ok(Self {
            reader,
            writer: Writer { node, stream },
        })
    }

    /// Tells the caller of an offered service that it is connected, as the first read or write does.
    pub(super) async fn admit(&mut self) -> anyhow::Result<()> {
        self.writer.put(&[], false).await
    }

    /// Resets the stream unless this direction has ended. The node would take seconds to miss a waiting reader.
    pub(crate) async fn close(mut self, common: &Common) {
        let close = request::StreamClose::new(self.reader.stream);
        let _or_gone_already = match self.reader.node {
            Channel::Shared(_) => self.reader.node.call(close).await.map(drop),
            // It may still be in a request.
            Channel::Own(_) => crate::shared::control::ask(common, close).await.map(drop),
        };
    }
}

impl Reader {
    /// The next bytes, or `None` at the proper end. A reset is an error.
    pub(crate) async fn next(&mut self) -> anyhow::Result<Option<Bytes>> {
        while !self.ended {
            let chunk = self
                .node
                .call(request::StreamRead::new(self.stream))
                .await?;
            self.ended = chunk.ended;
            let Hex(bytes) = chunk.hex;
            if !bytes.is_empty() {
                return Ok(Some(bytes.into()));
            }
        }
        Ok(None)
    }

    pub(crate) fn bytes(&mut self) -> impl AsyncRead + Unpin {
        let chunks = stream::try_unfold(self, async |reader| {
            let next = reader.next().await.map_err(io::Error::other)?;
            io::Result::Ok(next.map(|bytes| (bytes, reader)))
        });
        tokio_util::io::StreamReader::new(chunks.boxed_local())
    }

    pub(crate) async fn copy_to(&mut self, mut out: impl AsyncWrite + Unpin) -> anyhow::Result<()> {
        while let Some(bytes) = self.next().await? {
            out.write_all(&bytes).await?;
        }
        Ok(out.shutdown().await?)
    }

    /// Copies to stdout. A terminal gets only text.
    pub(crate) async fn print(&mut self) -> anyhow::Result<()> {
        let is_text = io::stdout().is_terminal();
        let mut waiting = Vec::new();
        while let Some(bytes) = self.next().await? {
            waiting.extend_from_slice(&bytes);
            let held = if is_text { unfinished_len(&waiting) } else { 0 };
            print(waiting.drain(..waiting.len() - held).as_slice()).await?;
        }
        Ok(print(&waiting).await?)
    }
}

/// Prints somebody else's bytes: exactly, except to a terminal.
pub(crate) async fn print(bytes: &[u8]) -> Result<(), say::Unprinted> {
    let mut out = tokio::io::stdout();
    let written = if io::stdout().is_terminal() {
        out.write_all(as_text(bytes).as_bytes()).await
    } else {
        out.write_all(bytes).await
    };
    written.and(out.flush().await).map_err(say::Unprinted)
}

impl Writer {
    pub(crate) async fn write(&mut self, bytes: &[u8]) -> anyhow::Result<()> {
        for chunk in bytes.chunks(CHUNK) {
            self.put(chunk, false).await?;
        }
        Ok(())
    }

    pub(crate) async fn end(&mut self) -> anyhow::Result<()> {
        self.put(&[], true).await
    }

    async fn put(&mut self, bytes: &[u8], end: bool) -> anyhow::Result<()> {
        let write = request::StreamWrite::new(self.stream, Hex(bytes.into())).end(end);
        self.node.call(write).await.map(drop)
    }

    /// Waits until the other node has all that was written.
    pub(super) async fn flush(&mut self) -> anyhow::Result<()> {
        let write = request::StreamWrite::new(self.stream, Hex(Vec::new()));
        self.node.call(write.flush(true)).await.map(drop)
    }

    /// Writes all of `input`, and ends this direction.
    pub(crate) async fn copy_from(&mut self, input: impl AsyncRead + Unpin) -> anyhow::Result<()> {
        self.write_from(input).await?;
        self.end().await
    }

    pub(super) async fn write_from(
        &mut self,
        mut input: impl AsyncRead + Unpin,
    ) -> anyhow::Result<()> {
        // It is not zeroed, so that an idle connection takes little memory.
        let mut buffer = Vec::with_capacity(CHUNK);
        while input.read_buf(&mut buffer).await? > 0 {
            self.write(&buffer).await?;
            buffer.clear();
        }
        Ok(())
    }

    /// Waits until the other application has read everything.
    pub(super) async fn wait(&mut self) -> anyhow::Result<()> {
        self.node
            .call(request::StreamWait::new(self.stream))
            .await
            .map(drop)
    }
}
