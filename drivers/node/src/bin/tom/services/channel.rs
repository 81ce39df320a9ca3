//! The way to the node for a stream's requests. Many streams share one connection, so that they take no open files.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use anyhow::Context;
use serde::Serialize;
use serde_json::Value;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::sync::{mpsc, oneshot};
use tom::api;

use crate::shared::Common;
use crate::shared::control::{Call, Connection, Request, checked, read};

/// The requests that wait to be written to the node.
const QUEUE: usize = 16;
/// What one read takes from the node.
const BUFFER: usize = 64 << 10;
const HUNG_UP: &str = "the running node hung up without an answer";

#[derive(Debug)]
pub(super) struct Asked {
    request: api::Request,
    answer: oneshot::Sender<Value>,
}

#[derive(Serialize)]
struct Tagged {
    tag: u64,
    #[serde(flatten)]
    request: api::Request,
}

#[derive(Debug)]
pub(super) enum Channel {
    Shared(mpsc::Sender<Asked>),
    /// A connection that handles one request at a time.
    Own(Box<Connection>),
}

impl Channel {
    pub(super) async fn call<R: Call>(&mut self, request: R) -> anyhow::Result<R::Reply> {
        let requests = match self {
            Self::Shared(requests) => requests,
            Self::Own(node) => return node.call(request).await,
        };
        let (answer, answered) = oneshot::channel();
        let request = request.into();
        let sent = requests.send(Asked { request, answer }).await;
        sent.ok().context(HUNG_UP)?;
        let answer = checked(answered.await.ok().context(HUNG_UP)?)?;
        read(&answer["reply"])
    }
}

/// Where a command gets its channels.
#[derive(Debug)]
pub(super) struct Channels<'a> {
    common: &'a Common,
    /// It is opened again after the node has restarted.
    shared: Option<tokio::sync::Mutex<mpsc::Sender<Asked>>>,
}

impl<'a> Channels<'a> {
    /// Each is a connection of its own.
    pub(super) const fn separate(common: &'a Common) -> Self {
        Self {
            common,
            shared: None,
        }
    }

    /// They share one connection, unless the node is of a release without `multiplex`.
    pub(super) async fn shared(common: &'a Common) -> anyhow::Result<Self> {
        let node = Connection::running(common).await?;
        let shared = multiplex(node).await.ok().map(tokio::sync::Mutex::new);
        Ok(Self { common, shared })
    }

    pub(super) const fn are_shared(&self) -> bool {
        self.shared.is_some()
    }

    pub(super) async fn open(&self) -> anyhow::Result<Channel> {
        let Some(shared) = &self.shared else {
            let node = Connection::running(self.common).await?;
            return Ok(Channel::Own(Box::new(node)));
        };
        let mut requests = shared.lock().await;
        if requests.is_closed() {
            *requests = multiplex(Connection::running(self.common).await?).await?;
        }
        Ok(Channel::Shared(requests.clone()))
    }
}

async fn multiplex(mut node: Connection) -> anyhow::Result<mpsc::Sender<Asked>> {
    node.tell(&Request::Multiplex).await?;
    let (requests, asked) = mpsc::channel(QUEUE);
    tokio::spawn(exchange(node, asked));
    Ok(requests)
}

/// Writes requests and hands out their answers. When it ends, all who wait learn that the node has hung up.
async fn exchange(node: Connection, mut asked: mpsc::Receiver<Asked>) -> anyhow::Result<()> {
    let (input, mut output) = tokio::io::split(node.into_socket());
    let waiting = Mutex::new(BTreeMap::<u64, oneshot::Sender<Value>>::new());
    let waiting = || waiting.lock().unwrap_or_else(PoisonError::into_inner);
    let writing = async {
        let mut tag = 0;
        while let Some(Asked { request, answer }) = asked.recv().await {
            tag += 1;
            waiting().insert(tag, answer);
            let mut line = serde_json::to_vec(&Tagged { tag, request })?;
            line.push(b'\n');
            output.write_all(&line).await?;
        }
        anyhow::Ok(())
    };
    let reading = async {
        let mut lines = BufReader::with_capacity(BUFFER, input).lines();
        while let Some(line) = lines.next_line().await? {
            let json: Value = serde_json::from_str(&line)?;
            let tag = json["tag"].as_u64().context("an answer has no tag")?;
            if let Some(answer) = waiting().remove(&tag) {
                let _may_have_gone = answer.send(json);
            }
        }
        anyhow::Ok(())
    };
    tokio::select! {
        result = writing => result,
        result = reading => result,
    }
}
