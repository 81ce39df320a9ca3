//! The client's side of the local API: one JSON value per line, a request, then answers. The manual and the schema
//! are in the folder `api`.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context, anyhow, bail, ensure};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::net::TcpStream;
use tom::api;
use tom::local_api::{Stream, Token};

use super::Common;
pub(crate) use tom::local_api::{Access, Request, loopback};

/// The time to connect over TCP and authenticate.
const ADMITTED: Duration = Duration::from_secs(60);
/// The time for confirmations to become durable, unless the disk is failing.
const SETTLED: Duration = Duration::from_secs(5);
/// What one read takes from the node.
const BUFFER: usize = 64 << 10;

/// A connection to a running node.
#[derive(Debug)]
pub(crate) struct Conversation {
    lines: Lines<BufReader<Stream>>,
    /// Messages have to be confirmed: a node of an earlier release does not wait for that.
    confirms: bool,
    /// The port to listen on.
    pub(crate) port: Option<String>,
}

impl Conversation {
    fn new(stream: Stream) -> Self {
        Self {
            lines: BufReader::with_capacity(BUFFER, stream).lines(),
            confirms: false,
            port: None,
        }
    }

    /// Reaches the node that runs with the files in `dir`; `None` when none does.
    #[cfg(unix)]
    pub(crate) async fn open(dir: &Path) -> anyhow::Result<Option<Self>> {
        match tokio::net::UnixStream::connect(tom::local_api::socket(dir)).await {
            Ok(stream) => Ok(Some(Self::new(Stream::Left(stream)))),
            Err(error) if error.kind() == std::io::ErrorKind::PermissionDenied => {
                bail!(
                    "cannot reach a node in {}: {error}; run this as its owner",
                    dir.display()
                )
            }
            Err(_) => Ok(None),
        }
    }

    #[cfg(not(unix))]
    pub(crate) async fn open(dir: &Path) -> anyhow::Result<Option<Self>> {
        match tom::local_api::is_served(dir) {
            true => Self::over_tcp(&Access::file(dir)).await.map(Some),
            false => Ok(None),
        }
    }

    async fn over_tcp(file: &Path) -> anyhow::Result<Self> {
        let access = Access::load(file)?;
        let stream = TcpStream::connect(access.address).await?;
        stream.set_nodelay(true)?;
        let mut node = Self::new(Stream::Right(stream));
        let answer = node
            .ask(&Request::Auth {
                token: access.token,
            })
            .await?;
        let token = Token::deserialize(&answer["node_token"]).ok();
        ensure!(
            token == Some(access.node_token),
            "another program has taken its port"
        );
        Ok(node)
    }

    /// Reaches the node that the options name; `None` when none runs in the data directory. With `--api-file` a
    /// missing node is an error, so that no command starts its own under another identity.
    pub(crate) async fn find(common: &Common) -> anyhow::Result<Option<Self>> {
        let Some(file) = &common.api_file else {
            return Self::open(&common.dir()?).await;
        };
        let node = tokio::time::timeout(ADMITTED, Self::over_tcp(file)).await;
        node.unwrap_or_else(|_| Err(anyhow!("it does not answer")))
            .map(Some)
            .with_context(|| format!("cannot reach the node of {}", file.display()))
    }

    /// Reaches the node that the options name, and says how to start one when none runs.
    pub(crate) async fn running(common: &Common) -> anyhow::Result<Self> {
        let dir = common.dir()?;
        Self::find(common).await?.ok_or_else(|| {
            anyhow!(
                "no node runs with the files in {}; start one with `tom node`, or name its directory with --data",
                dir.display()
            )
        })
    }

    /// Sends a request.
    pub(crate) async fn put(&mut self, request: &impl Serialize) -> anyhow::Result<()> {
        self.put_all(std::slice::from_ref(request)).await
    }

    /// Sends requests in one write.
    pub(crate) async fn put_all(&mut self, requests: &[impl Serialize]) -> anyhow::Result<()> {
        let mut lines = Vec::new();
        for request in requests {
            serde_json::to_writer(&mut lines, request).context("cannot write the request")?;
            lines.push(b'\n');
        }
        self.lines
            .get_mut()
            .write_all(&lines)
            .await
            .context("the running node does not take the request")
    }

    /// The next answer; `None` when there are no more.
    pub(crate) async fn answer(&mut self) -> anyhow::Result<Option<Value>> {
        self.answer_or_error().await?.map(checked).transpose()
    }

    /// The same, but an error of the node stays an answer. Safe to cancel.
    pub(crate) async fn answer_or_error(&mut self) -> anyhow::Result<Option<Value>> {
        let line = self
            .lines
            .next_line()
            .await
            .context("the running node hung up")?;
        let Some(line) = line else { return Ok(None) };
        serde_json::from_str(&line)
            .map(Some)
            .context("the running node does not speak this version; restart it")
    }

    /// Sends a request and returns its single answer.
    pub(crate) async fn ask(&mut self, request: &impl Serialize) -> anyhow::Result<Value> {
        self.put(request).await?;
        self.answer()
            .await?
            .ok_or_else(|| anyhow!("the running node hung up without an answer"))
    }

    /// The same for a request of the engine's vocabulary.
    pub(crate) async fn call(&mut self, request: impl Into<api::Request>) -> anyhow::Result<Value> {
        self.ask(&request.into()).await
    }

    /// Subscribes to messages from one sender, or from all senders without their own listener. Returns true if they
    /// already have a listener. Each message then goes to one of the two.
    pub(crate) async fn listen(
        &mut self,
        from: Option<String>,
        window: usize,
    ) -> anyhow::Result<bool> {
        let listen = Request::Listen {
            port: self.port.clone(),
            from,
            confirm: true,
            window: Some(window),
        };
        let answer = self.ask(&listen).await?;
        self.confirms = answer.get("confirm").and_then(Value::as_bool) == Some(true);
        let others = answer.get("others").and_then(Value::as_u64);
        Ok(others.is_some_and(|others| others > 0))
    }

    /// The next messages, which stay with the node until [`Self::confirm`]. If this connection closes first, the next
    /// listener gets them. None at all: the node has stopped. Safe to cancel.
    pub(crate) async fn next_messages(&mut self) -> anyhow::Result<Vec<Value>> {
        let mut messages = Vec::new();
        let mut next = self.answer().await?;
        while let Some(mut answer) = next.take() {
            messages.push(answer.get_mut("message").map(Value::take).unwrap_or(answer));
            if self.confirms && self.lines.get_mut().buffer().contains(&b'\n') {
                next = self.answer().await?;
            }
        }
        Ok(messages)
    }

    /// Confirms the oldest messages, so that the node sends more.
    pub(crate) async fn confirm(&mut self, count: usize) -> anyhow::Result<()> {
        if self.confirms {
            self.put(&Request::Taken { count: Some(count) }).await?;
        }
        Ok(())
    }

    /// Stops listening. On return all confirmations are durable, unless the disk is failing.
    pub(crate) async fn finish(mut self) {
        if !self.confirms {
            return;
        }
        let finish = async {
            self.put(&Request::Stop).await?;
            // A message that was on its way stays with the node.
            while let Some(answer) = self.answer().await?
                && answer.get("listening").is_none()
            {}
            anyhow::Ok(())
        };
        let _a_message_may_come_again = tokio::time::timeout(SETTLED, finish).await;
    }
}

/// Turns an answer that is an error into one.
pub(crate) fn checked(answer: Value) -> anyhow::Result<Value> {
    let Some(error) = answer["error"].as_str() else {
        return Ok(answer);
    };
    if answer["input"] == true {
        return Err(super::WrongInput(error.to_owned()).into());
    }
    bail!("{error}")
}

/// A field of an answer, or nothing.
pub(crate) fn text<'a>(answer: &'a Value, field: &str) -> &'a str {
    answer[field].as_str().unwrap_or_default()
}

/// The items of an answer that is a list, or none.
pub(crate) fn list(answer: &Value) -> &[Value] {
    answer.as_array().map_or(&[], Vec::as_slice)
}
