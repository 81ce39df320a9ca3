//! `tom listen`: prints messages as they arrive, and confirms each only once it has been read.

use std::time::Duration;

use anyhow::Context;
use clap::Args;
use tokio::time::Instant;
use tom::api::{Code, request};
use tom::local_api::Failure;
use tom::local_api::answers::Message;
use tom::local_api::json::message_line;

use crate::shared::control::{Answer, Connection, patience};
use crate::shared::host::Host;
use crate::shared::output::reader::Reader;
use crate::shared::output::{say, text, warnings};
use crate::shared::people::who;
use crate::shared::system::ending;
use crate::shared::{Common, DONE, Join};

/// How often the node is asked what people call themselves.
const NAMES_AGAIN: Duration = Duration::from_secs(1);
const NO_MESSAGE: &str = "waiting for messages; end with Ctrl-C";

#[derive(Debug, Args)]
#[command(
    after_help = "A message leaves the inbox once it is printed or, in a pipe, once it is read. So `tom listen | \
                  head -1` removes one message, and the rest wait for the next `tom listen`."
)]
pub(crate) struct ListenArgs {
    #[command(flatten)]
    join: Join,
    /// Tell senders that their messages were read
    #[arg(long)]
    read: bool,
    /// End after this many messages
    #[arg(long, value_name = "N")]
    count: Option<u64>,
    /// Read this port, which `tom port` has opened, instead of the default one
    #[arg(long, value_name = "NAME")]
    port: Option<String>,
}

pub(crate) async fn run(common: &Common, args: ListenArgs) -> anyhow::Result<u8> {
    let reader = Reader::open()?;
    let host = Host::alone(common, &args.join).await?;
    if let Some(client) = host.own()
        && !common.json
    {
        let address = client.address();
        let local = client.local_addr();
        say::aside(format_args!(
            "listening as {address} on {local} (udp); end with Ctrl-C"
        ));
    }
    let mut node = host.talk().await?;
    if let Some(port) = &args.port {
        warnings::note_if_closed(&mut node, port).await?;
        node.port = Some(port.clone());
    }
    let count = args.count.and_then(|count| usize::try_from(count).ok());
    let window = if args.read {
        1
    } else {
        reader.window().min(count.unwrap_or(usize::MAX))
    };
    if node.listen(None, window).await? {
        say::aside(say::OTHER_LISTENER);
    }
    #[cfg(feature = "cli")]
    crate::shared::waiting::announce(common, || true).await;
    // Only a command that runs its own node needs to clean up on a signal.
    let ended = async {
        match host.own() {
            Some(_) => ending::requested(false).await,
            None => std::future::pending().await,
        }
    };
    let result = tokio::select! {
        result = print(common, &args, &host, &reader, &mut node) => result,
        () = ended => match count {
            Some(_) => Err(anyhow::anyhow!("ended before all messages had come")),
            None => Ok(()),
        },
    };
    node.finish().await;
    host.end().await;
    result.map(|()| DONE)
}

async fn print(
    common: &Common,
    args: &ListenArgs,
    host: &Host,
    reader: &Reader,
    node: &mut Connection,
) -> anyhow::Result<()> {
    let mut left = args.count.unwrap_or(u64::MAX);
    let dir = common.dir()?;
    let mut asked: Option<Instant> = None;
    let mut people = who::Directory::open(&dir, Vec::new())?;
    // The node confirms the oldest, so none that it has handed over may be skipped.
    let mut unprinted = Vec::new();
    let mut is_first = true;
    while left > 0 {
        if unprinted.is_empty() {
            let next = async {
                if std::mem::take(&mut is_first) {
                    patience::explain(NO_MESSAGE, node.next_messages()).await
                } else {
                    node.next_messages().await
                }
            };
            unprinted = tokio::select! {
                messages = next => messages?,
                () = reader.gone() => return Ok(()),
            };
        }
        anyhow::ensure!(!unprinted.is_empty(), say::node_stopped());
        // They may have been given a name since the last message.
        people.reread_petnames()?;
        if !common.json && asked.is_none_or(|at| at.elapsed() >= NAMES_AGAIN) {
            people = who::Directory::ask(&dir, host.talk().await.ok().as_mut()).await?;
            asked = Some(Instant::now());
        }
        let count = usize::try_from(left).unwrap_or(usize::MAX);
        let mut messages: Vec<_> = unprinted.drain(..count.min(unprinted.len())).collect();
        let lines = lines(common, &mut messages, &people);
        if !lines.is_empty() {
            reader.read(lines.join("\n")).await?;
        }
        let confirmed = node.confirm(messages.len()).await;
        let text = "the node has stopped, and will hand over what was last printed once more";
        confirmed.context(Failure::new(Code::NodeStopped, text))?;
        left -= lines.len() as u64;
        // With --read there is one message at a time. One that was not printed gets no receipt.
        if args.read
            && lines.len() == 1
            && let [message] = &messages[..]
        {
            tell_read(host, node, message).await?;
        }
    }
    Ok(())
}

async fn tell_read(host: &Host, node: &mut Connection, message: &Message) -> anyhow::Result<()> {
    if !message.in_session {
        // The new session is usable once the confirmation is durable. An earlier receipt would start a second
        // handshake.
        let earlier = std::mem::replace(node, host.talk().await?);
        node.port.clone_from(&earlier.port);
        earlier.finish().await;
        node.listen(None, 1).await?;
    }
    let read = request::Read::new(say::parse(&message.from)?, say::parse(&message.id)?);
    host.talk().await?.call(read).await.map(drop)
}

/// What is printed for these messages. An empty one gets only a note.
fn lines(
    common: &Common,
    messages: &mut [Answer<Message>],
    people: &who::Directory,
) -> Vec<String> {
    let mut lines = Vec::new();
    let columns = text::columns();
    // Looking a name up costs more than a line, so it is done once for each run of one sender's messages.
    for run in messages.chunk_by_mut(|one, next| one.from == next.from) {
        let from = run[0].from.clone();
        let petname = people.petname(&from);
        let is_verified = people.is_verified(&from);
        let name = people.full_name(&from);
        for message in run {
            if common.json {
                lines.push(message_line(message.json.take(), petname, is_verified));
                continue;
            }
            let head = format!("{name}{}: ", say::lateness(message.late));
            match message.text.as_deref() {
                Some("") => say::aside(format_args!(
                    "{name} sent an empty message, as `tom trace` does"
                )),
                // Further lines are indented, so that they cannot pass for somebody else's. `--json` has the exact text.
                Some(text) => lines.push(text::message(&head, text, columns)),
                None => lines.push(format!("{head}(hex) {}", message.hex)),
            }
        }
    }
    lines
}
