//! The client's side of the local API: one JSON value per line, a request, then answers. The manual and the schema
//! are in the folder `api`.
//!
//! JSON becomes types here, so that the rest of the command names no key of an answer. The running node may be of
//! a later release than the command, so unknown fields and events are ignored. One that is too old is refused.
//!
//! | file | subject |
//! |---|---|
//! | `answer` | an answer both as a type and as JSON |
//! | `patience` | what a command waits on |
//! | `changes` | waiting for the node's events |

mod answer;
#[cfg(feature = "cli")]
pub(crate) mod changes;
pub(crate) mod patience;
#[cfg(test)]
mod tests;

use std::path::Path;
use std::time::Duration;

use anyhow::{Context, anyhow, bail, ensure};
use serde::Deserialize;
use serde_json::Value;
use tokio::net::TcpStream;
use tom::api::from_json::FromJson;
use tom::api::{self, Code, Event, TypedRequest, request};
use tom::flavour::ROUTER;
use tom::local_api::answers::{Admitted, Listening, Message, Version};
use tom::local_api::lines::{self, Lines, ToLine};
use tom::local_api::status::Status;
use tom::local_api::{Failure, Stream, Token};

use crate::shared::Common;
pub(crate) use answer::{Answer, read};
pub(crate) use tom::local_api::json::add_fields;
pub(crate) use tom::local_api::{Access, Request, loopback};

/// The version of the local API in release 0.7.
const LEAST_API: u32 = 6;
const TOO_OLD: &str =
    "the running node is older than release 0.7; end it with `tom stop`, and start it again";
/// The time to connect over TCP and authenticate.
const ADMITTED: Duration = Duration::from_secs(60);
/// The time for confirmations to become durable, unless the disk is failing.
const SETTLED: Duration = Duration::from_secs(5);

/// A request whose reply the command can read.
pub(crate) trait Call: TypedRequest<Reply: FromJson> {}

impl<R: TypedRequest<Reply: FromJson>> Call for R {}

/// A connection to a running node.
#[derive(Debug)]
pub(crate) struct Connection {
    lines: Lines,
    /// The version is checked with the first request, so that connecting never waits for a node that hangs.
    must_check_version: bool,
    /// The port to listen on.
    pub(crate) port: Option<String>,
    /// The options by which it was found.
    origin: Option<Box<Common>>,
}

impl Connection {
    fn new(stream: Stream) -> Self {
        Self {
            lines: Lines::new(stream),
            must_check_version: true,
            port: None,
            origin: None,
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
        if !tom::local_api::is_served(dir) {
            return Ok(None);
        }
        Self::over_tcp(&Access::file(dir)).await.map(Some)
    }

    async fn over_tcp(file: &Path) -> anyhow::Result<Self> {
        let access = Access::load(file)?;
        let stream = TcpStream::connect(access.address).await?;
        stream.set_nodelay(true)?;
        let mut node = Self::new(Stream::Right(stream));
        let auth = Request::Auth {
            token: access.token,
        };
        let admitted: Admitted = read(&checked(node.ask_unchecked(&auth).await?)?)?;
        let token = Token::deserialize(&admitted.node_token).ok();
        ensure!(
            token == Some(access.node_token),
            "another program has taken its port"
        );
        Ok(node)
    }

    /// Reaches the node that the options name; `None` when none runs in the data directory. With `--api-file` a
    /// missing node is an error, so that no command starts its own under another identity.
    pub(crate) async fn find(common: &Common) -> anyhow::Result<Option<Self>> {
        let Some(mut node) = Self::reach(common).await? else {
            return Ok(None);
        };
        node.origin = Some(common.clone().into());
        if !ROUTER {
            patience::watch_node(common);
        }
        Ok(Some(node))
    }

    async fn reach(common: &Common) -> anyhow::Result<Option<Self>> {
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
            stopped(format!(
                "no node runs with the files in {}; start one with `tom node`, or name its directory with --data",
                dir.display()
            )).into()
        })
    }

    /// The versions of any node, however old. An error for an answer reads as version 0.
    pub(crate) async fn version(&mut self) -> anyhow::Result<Version> {
        read(&self.ask_unchecked(&Request::Version).await?)
    }

    /// Lets requests through to a node that is too old, so that it can be stopped.
    pub(crate) const fn allow_any_version(&mut self) {
        self.must_check_version = false;
    }

    /// A node ignores the fields that it does not know, such as `require_hybrid`. So one that is too old gets no request.
    async fn check_version(&mut self) -> anyhow::Result<()> {
        if self.must_check_version {
            let api = self.version().await?.api;
            ensure!(api >= LEAST_API, Failure::new(Code::Unsupported, TOO_OLD));
            self.must_check_version = false;
        }
        Ok(())
    }

    /// Asks without a check of the version, and returns the answer even if it reports an error.
    async fn ask_unchecked(&mut self, request: &Request) -> anyhow::Result<Value> {
        self.write(std::slice::from_ref(request)).await?;
        self.answer_or_error().await?.with_context(no_answer)
    }

    /// Lets many requests share the connection.
    #[cfg(feature = "cli")]
    pub(crate) async fn share(mut self) -> anyhow::Result<lines::SharedLines> {
        self.tell(&Request::Multiplex).await?;
        Ok(self.lines.share())
    }

    /// The connection's bytes, once the node has answered [`Request::Attach`].
    pub(crate) fn into_bytes(self) -> tokio::io::BufReader<Stream> {
        self.lines.into_bytes()
    }

    /// Sends a request.
    pub(crate) async fn put(&mut self, request: &impl ToLine) -> anyhow::Result<()> {
        self.put_all(std::slice::from_ref(request)).await
    }

    /// Sends requests in one write.
    pub(crate) async fn put_all(&mut self, requests: &[impl ToLine]) -> anyhow::Result<()> {
        self.check_version().await?;
        self.write(requests).await
    }

    async fn write(&mut self, requests: &[impl ToLine]) -> anyhow::Result<()> {
        let mut lines = Vec::new();
        for request in requests {
            request
                .write_json(&mut lines)
                .context("cannot write the request")?;
            lines.push(b'\n');
        }
        self.lines.write(&lines).await.with_context(|| {
            stopped("the running node does not take the request, and may have stopped")
        })
    }

    /// The next answer; `None` when there are no more. Safe to cancel.
    pub(crate) async fn answer<T: FromJson>(&mut self) -> anyhow::Result<Option<Answer<T>>> {
        self.next_json().await?.map(Answer::read).transpose()
    }

    async fn next_json(&mut self) -> anyhow::Result<Option<Value>> {
        self.answer_or_error().await?.map(checked).transpose()
    }

    /// The next answer as JSON, even if it reports an error. Safe to cancel.
    pub(crate) async fn answer_or_error(&mut self) -> anyhow::Result<Option<Value>> {
        let line = self
            .lines
            .read()
            .await
            .with_context(|| stopped("the running node hung up, and may have stopped"))?;
        let Some(line) = line else { return Ok(None) };
        lines::parse(&line).map(Some).context(answer::OTHER_VERSION)
    }

    async fn expect_json(&mut self) -> anyhow::Result<Value> {
        self.next_json().await?.with_context(no_answer)
    }

    /// Makes a request that only the local API has, and returns its first answer.
    pub(crate) async fn ask<T: FromJson>(
        &mut self,
        request: &Request,
    ) -> anyhow::Result<Answer<T>> {
        self.put(request).await?;
        Answer::read(self.expect_json().await?)
    }

    /// The same for a request whose answer says only that it has succeeded.
    pub(crate) async fn tell(&mut self, request: &Request) -> anyhow::Result<()> {
        self.put(request).await?;
        self.expect_json().await.map(drop)
    }

    /// Makes a request of the engine's vocabulary, and returns its reply unread.
    ///
    /// The typed calls below all go through this one. It is not generic, so a router's binary has it once.
    pub(crate) async fn call_for_json(&mut self, request: api::Request) -> anyhow::Result<Value> {
        self.put(&request).await?;
        match patience::reason_for(&request) {
            Some(reason) if !ROUTER => patience::explain(reason, self.expect_json()).await,
            Some(_) | None => self.expect_json().await,
        }
    }

    /// Makes a request of the engine's vocabulary, and returns the reply that it names.
    pub(crate) async fn call<R: Call>(&mut self, request: R) -> anyhow::Result<R::Reply> {
        read(&self.call_for_json(request.into()).await?)
    }

    /// The same for a reply that `--json` prints.
    pub(crate) async fn call_with_json<R: Call>(
        &mut self,
        request: R,
    ) -> anyhow::Result<Answer<R::Reply>> {
        Answer::read(self.call_for_json(request.into()).await?)
    }

    /// The local API adds to the engine's status, so this reply has a type of its own.
    pub(crate) async fn status(&mut self) -> anyhow::Result<Status> {
        read(&self.call_for_json(request::Status::new().into()).await?)
    }

    /// The next event after [`Request::Events`] that the command acts on; `None` when the node has stopped. Safe to
    /// cancel.
    pub(crate) async fn next_event(&mut self) -> anyhow::Result<Option<Event>> {
        while let Some(json) = self.next_json().await? {
            if let Some(event) = lines::into_event(json) {
                return Ok(Some(event));
            }
        }
        Ok(None)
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
        let listening: Answer<Listening> = self.ask(&listen).await?;
        Ok(listening.others > 0)
    }

    /// The next messages, which stay with the node until [`Self::confirm`]. If this connection closes first, the next
    /// listener gets them. None at all: the node has stopped. Safe to cancel.
    pub(crate) async fn next_messages(&mut self) -> anyhow::Result<Vec<Answer<Message>>> {
        let mut messages = Vec::new();
        while let Some(mut answer) = self.next_json().await? {
            let message = answer.get_mut("message").map(Value::take);
            messages.push(Answer::read(message.unwrap_or(answer))?);
            // Only whole lines in the buffer are taken, since a wait here could be cancelled and lose the messages.
            if !self.lines.has_line() {
                break;
            }
        }
        Ok(messages)
    }

    /// Confirms the oldest messages, so that the node sends more.
    pub(crate) async fn confirm(&mut self, count: usize) -> anyhow::Result<()> {
        let taken = Request::Taken {
            count: Some(count),
            from: None,
            id: None,
            handled: false,
        };
        self.put(&taken).await
    }

    /// The addresses of the node's contacts. A router's node lists none.
    #[cfg(feature = "cli")]
    pub(crate) async fn contacts(&mut self) -> anyhow::Result<Vec<String>> {
        let Ok(json) = self.call_for_json(request::Contacts::new().into()).await else {
            return Ok(Vec::new());
        };
        let contacts: Vec<tom::local_api::answers::Contact> = read(&json)?;
        Ok(contacts
            .into_iter()
            .map(|contact| contact.address)
            .collect())
    }

    /// Stops listening. On return all confirmations are durable, unless the disk is failing.
    pub(crate) async fn finish(mut self) {
        let finish = async {
            self.put(&Request::Stop).await?;
            // A message that was on its way stays with the node.
            while let Some(answer) = self.answer::<Listening>().await?
                && answer.listening.is_none()
            {}
            anyhow::Ok(())
        };
        let _a_message_may_come_again = tokio::time::timeout(SETTLED, finish).await;
    }
}

/// The request that confirms this message, whichever others are unconfirmed.
#[cfg(feature = "cli")]
pub(crate) const fn taken(from: String, id: String) -> Request {
    Request::Taken {
        count: None,
        from: Some(from),
        id: Some(id),
        handled: false,
    }
}

/// Turns an answer that reports an error into an `Err`.
pub(crate) fn checked(answer: Value) -> anyhow::Result<Value> {
    match Failure::from_json(&answer) {
        None => Ok(answer),
        Some(failure) => Err(failure.into()),
    }
}

fn no_answer() -> Failure {
    stopped("the running node hung up without an answer, and may have stopped")
}

fn stopped(text: impl Into<String>) -> Failure {
    Failure::new(Code::NodeStopped, text)
}

/// Makes one request of the running node.
#[cfg(feature = "cli")]
pub(crate) async fn ask<R: Call>(common: &Common, request: R) -> anyhow::Result<Answer<R::Reply>> {
    Connection::running(common)
        .await?
        .call_with_json(request)
        .await
}

#[cfg(feature = "cli")]
pub(crate) async fn own_address(common: &Common) -> anyhow::Result<String> {
    let status = Connection::running(common).await?.status().await?;
    Ok(status.address)
}
