//! A client's end of a connection: it writes requests and reads answers, one line of JSON each.
//!
//! The command is hardly optimised, so its work for each byte is done here. A generic or `async` function would be
//! compiled in the command after all.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Mutex, PoisonError};

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use serde::Serialize;
use serde_json::Value;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::sync::{mpsc, oneshot};
use tom_engine::api;

use super::{Request, Stream};

/// What one read takes from the node.
const BUFFER: usize = 64 << 10;
/// The requests that wait to be written to a shared connection.
const QUEUE: usize = 16;

/// A request of the local API, or of the engine.
pub trait ToLine {
    /// Appends its JSON, without the end of the line.
    fn write_json(&self, line: &mut Vec<u8>) -> serde_json::Result<()>;
}

impl ToLine for Request {
    fn write_json(&self, line: &mut Vec<u8>) -> serde_json::Result<()> {
        serde_json::to_writer(line, self)
    }
}

impl ToLine for api::Request {
    fn write_json(&self, line: &mut Vec<u8>) -> serde_json::Result<()> {
        serde_json::to_writer(line, self)
    }
}

/// Reads a line as JSON.
pub fn parse(line: &str) -> serde_json::Result<Value> {
    serde_json::from_str(line)
}

/// Removes the tag of an answer, and returns it.
pub fn take_tag(answer: &mut Value) -> Option<u64> {
    answer.as_object_mut()?.remove("tag")?.as_u64()
}

/// Reads an event; `None` if the command does not act on it, or if it is of a later release.
pub fn into_event(json: Value) -> Option<api::Event> {
    api::from_json::event(&json).ok()?
}

/// A connection to a running node.
#[derive(Debug)]
pub struct Lines(tokio::io::Lines<BufReader<Stream>>);

impl Lines {
    /// Takes a socket that is connected.
    pub fn new(stream: Stream) -> Self {
        Self(BufReader::with_capacity(BUFFER, stream).lines())
    }

    /// Writes whole lines.
    pub fn write<'a>(&'a mut self, lines: &'a [u8]) -> BoxFuture<'a, io::Result<()>> {
        self.0.get_mut().write_all(lines).boxed()
    }

    /// The next line; `None` when the node has hung up. Safe to cancel.
    pub fn read(&mut self) -> BoxFuture<'_, io::Result<Option<String>>> {
        self.0.next_line().boxed()
    }

    /// Whether [`Self::read`] would return without a wait.
    pub fn has_line(&mut self) -> bool {
        self.0.get_mut().buffer().contains(&b'\n')
    }

    /// The connection's bytes from here on. The node must have answered `attach`.
    pub fn into_bytes(self) -> BufReader<Stream> {
        self.0.into_inner()
    }

    /// Lets many callers use the connection at once. The node must have answered `multiplex`, and all before it.
    pub fn share(self) -> SharedLines {
        let (requests, asked) = mpsc::channel(QUEUE);
        let stream = self.0.into_inner().into_inner();
        crate::spawn(exchange(stream, asked).map(drop));
        SharedLines(requests)
    }
}

/// A connection on which each answer finds its request by a tag.
#[derive(Clone, Debug)]
pub struct SharedLines(mpsc::Sender<Asked>);

#[derive(Debug)]
struct Asked {
    request: api::Request,
    answer: oneshot::Sender<Value>,
}

#[derive(Serialize)]
struct Tagged {
    tag: u64,
    #[serde(flatten)]
    request: api::Request,
}

impl SharedLines {
    /// The answer to a request; `None` when the node has hung up.
    pub fn ask(&self, request: api::Request) -> BoxFuture<'_, Option<Value>> {
        Box::pin(async {
            let (answer, answered) = oneshot::channel();
            self.0.send(Asked { request, answer }).await.ok()?;
            answered.await.ok()
        })
    }

    /// Whether the node has hung up.
    pub fn is_closed(&self) -> bool {
        self.0.is_closed()
    }
}

/// Writes requests and hands out their answers. When it ends, all who wait learn that the node has hung up.
async fn exchange(stream: Stream, mut asked: mpsc::Receiver<Asked>) -> io::Result<()> {
    let (input, mut output) = tokio::io::split(stream);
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
        Ok(())
    };
    let reading = async {
        let mut lines = BufReader::with_capacity(BUFFER, input).lines();
        while let Some(line) = lines.next_line().await? {
            let json = parse(&line)?;
            let tag = json["tag"].as_u64().ok_or(io::ErrorKind::InvalidData)?;
            if let Some(answer) = waiting().remove(&tag) {
                let _may_have_gone = answer.send(json);
            }
        }
        Ok(())
    };
    tokio::select! {
        result = writing => result,
        result = reading => result,
    }
}
