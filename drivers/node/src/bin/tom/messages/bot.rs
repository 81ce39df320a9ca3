//! `tom bot`: answers each message with an echo, or with the output of a command.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::time::Duration;

use anyhow::{Context, bail, ensure};
use clap::Args;
use futures_util::future::try_join_all;
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::Instant;
use tom::api::{Code, Hex, request};
use tom::local_api::Failure;
use tom::local_api::answers::Message;
use tom_host::duration;

use crate::shared::control::Connection;
use crate::shared::host::{Host, restart};
use crate::shared::output::{say, warnings};
use crate::shared::people::who;
use crate::shared::system::ending;
use crate::shared::system::process::{self, Process};
use crate::shared::{Common, DONE, Join, WrongInput};

/// An output of up to this length fits a message.
const MAX_OUTPUT: usize = 65_000;
/// Otherwise two bots would answer each other as fast as they can.
const ANSWERS_A_MINUTE: u32 = 60;
const MINUTE: Duration = Duration::from_secs(60);
/// How often an allowed sender's message looks whether the minute is over.
const LOOK_AGAIN: Duration = Duration::from_secs(1);
/// The most senders whose answers are counted.
const MAX_SENDERS: usize = 4_096;

#[derive(Debug, Args)]
#[command(
    after_help = "The command runs once for each message, without a shell. It gets the message on stdin and the \
                  sender's address in TOM_FROM. What it prints is the answer; if it prints nothing, there is none. \
                  After a crash or a restart of the node, it may run again for the same message.\n\nA sender gets at most 60 answers a minute. \
                  Further messages wait if --allow names their sender, and are otherwise discarded. \
                  Two bots that stay within that limit answer each other without end. \
                  An answer is also discarded if the outbox has no room for that sender.\n\n\
                  Example: tom bot --allow Ann -- tr a-z A-Z"
)]
pub(crate) struct BotArgs {
    /// Answer only these people; messages from others stay in the inbox
    #[arg(long, value_name = "WHO", value_delimiter = ',')]
    allow: Vec<String>,
    /// Run the command for everybody
    #[arg(long, conflicts_with = "allow")]
    anybody: bool,
    /// Run nothing for a message that came outside a session, as a first one does; its sender is asked to repeat it
    #[arg(long)]
    only_sessions: bool,
    /// Read this port, which `tom port` has opened, instead of the default one. Answers go to the sender's default port
    #[arg(long, value_name = "NAME")]
    port: Option<String>,
    /// How long the command may take
    #[arg(long, value_name = "DURATION", default_value = "30s", value_parser = duration::or_seconds)]
    timeout: Duration,
    #[command(flatten)]
    join: Join,
    /// The program and its arguments; without one, the answer is an echo
    #[arg(last = true)]
    command: Vec<OsString>,
}

pub(crate) async fn run(common: &Common, args: BotArgs) -> anyhow::Result<u8> {
    ensure!(
        args.command.is_empty() || args.anybody || !args.allow.is_empty(),
        WrongInput("say who may run the command, with --allow WHO or --anybody".into())
    );
    if let Some(program) = args.command.first() {
        process::check_exists(program)?;
    }
    let mut senders = Vec::new();
    for who in &args.allow {
        let who = who::entitled(common, who, "to get answers")?;
        senders.push(Some(who.address.to_string()));
    }
    if senders.is_empty() {
        senders.push(None);
    }
    let host = Host::alone(common, &args.join).await?;
    let mut witness = host.talk().await?;
    if let Some(port) = &args.port {
        warnings::note_if_closed(&mut witness, port).await?;
    }
    let mut listeners = listen(&args, &host, &senders).await?;
    let ended = ending::requested(false);
    let address = witness.status().await?.address;
    say::never_wait();
    let text = format!("answering as {address}; end with Ctrl-C");
    common.report(json!({ "answering": address }), text);
    let result = tokio::select! {
        result = serve_all(common, &args, &host, &senders, &mut listeners, witness) => result,
        () = ended => Ok(()),
    };
    for node in listeners {
        node.finish().await;
    }
    host.end().await;
    result.map(|()| DONE)
}

/// Opens one listener for each of `senders`. `None` stands for everybody.
async fn listen(
    args: &BotArgs,
    host: &Host,
    senders: &[Option<String>],
) -> anyhow::Result<Vec<Connection>> {
    let mut listeners = Vec::new();
    for sender in senders {
        let mut node = host.talk().await?;
        node.port.clone_from(&args.port);
        if node.listen(sender.clone(), 1).await? {
            say::aside(say::OTHER_LISTENER);
        }
        listeners.push(node);
    }
    Ok(listeners)
}

/// Listens again after each restart of the node. `witness` is an idle connection, whose end tells that from a fault.
async fn serve_all(
    common: &Common,
    args: &BotArgs,
    host: &Host,
    senders: &[Option<String>],
    listeners: &mut Vec<Connection>,
    mut witness: Connection,
) -> anyhow::Result<()> {
    loop {
        let serving = async {
            if listeners.is_empty() {
                *listeners = listen(args, host, senders).await?;
            }
            let each = listeners
                .iter_mut()
                .map(|node| serve(common, args, host, node));
            try_join_all(each).await
        };
        let result = serving.await;
        // Nobody would start the bot's own node again.
        if host.own().is_some() || !restart::has_stopped(common, &mut witness).await {
            return result.map(drop);
        }
        listeners.clear();
        witness = host.wait_for_node().await;
    }
}

/// Confirms a message only once the outbox has taken or refused its answer.
async fn serve(
    common: &Common,
    args: &BotArgs,
    host: &Host,
    node: &mut Connection,
) -> anyhow::Result<()> {
    let mut answered = Answered::new(Instant::now());
    loop {
        let messages = node.next_messages().await?;
        ensure!(!messages.is_empty(), say::node_stopped());
        for message in messages.iter().filter(|message| !message.is_trace()) {
            let from = &message.from;
            // Somebody who is allowed by name has a listener of their own, which may wait.
            while !args.allow.is_empty() && !answered.admit(Instant::now(), from) {
                tokio::time::sleep(LOOK_AGAIN).await;
            }
            let outcome = if !args.allow.is_empty() || answered.admit(Instant::now(), from) {
                answer(args, host, message).await?
            } else {
                format!("no answer: they have had {ANSWERS_A_MINUTE} in this minute")
            };
            if common.json {
                say::line(json!({ "from": from, "id": message.id, "outcome": outcome }));
            } else {
                let name = who::Directory::open(&common.dir()?, Vec::new())?.full_name(from);
                say::line(format_args!("{name}: {outcome}"));
            }
        }
        node.confirm(messages.len()).await?;
    }
}

/// Says what became of the message. Fails only if no message could be answered.
async fn answer(args: &BotArgs, host: &Host, message: &Message) -> anyhow::Result<String> {
    let to = &message.from;
    let input = message.hex.0.clone();
    let (output, outcome) = if args.only_sessions && !message.in_session {
        let request = "tom bot: not run, since it came outside a session; send it again";
        (
            request.into(),
            "not run: it came outside a session".to_owned(),
        )
    } else if args.command.is_empty() {
        (input, "answered".to_owned())
    } else {
        let mut process = Process::start(&args.command, "TOM_FROM", to)?;
        match output_of(&mut process.0, &input, args.timeout).await {
            Ok(output) => (output, "answered".to_owned()),
            Err(error) => (format!("tom bot: {error}").into(), error.to_string()),
        }
    };
    if output.is_empty() {
        return Ok("no answer: the command printed nothing".into());
    }
    // Unlike `send`, this does not wait for room, so an absent sender holds up nobody.
    let submit = request::Submit::new(say::parse(to)?, Hex(output)).automatic(true);
    let submit = tom::api::Request::from(submit);
    let mut node = host.talk().await?;
    node.put(&submit).await?;
    let accepted = node.answer_or_error().await?.context(say::node_stopped())?;
    match Failure::from_json(&accepted) {
        Some(failure) if failure.code == Code::NodeStopped => Err(failure.into()),
        Some(failure) => Ok(format!("no answer: {failure}")),
        None => Ok(outcome),
    }
}

async fn output_of(
    child: &mut tokio::process::Child,
    input: &[u8],
    limit: Duration,
) -> anyhow::Result<Vec<u8>> {
    let pipes = child.stdin.take().zip(child.stdout.take());
    let (mut stdin, stdout) = pipes.context("the command has no pipes")?;
    // Both at once, since a command may fill its output pipe before it has read all its input.
    let write = async move {
        let _it_need_not_read = stdin.write_all(input).await;
        Ok(())
    };
    let read = async {
        let mut output = Vec::new();
        let mut stdout = stdout.take(MAX_OUTPUT as u64 + 1);
        stdout.read_to_end(&mut output).await?;
        ensure!(
            output.len() <= MAX_OUTPUT,
            "the command printed more than {MAX_OUTPUT} bytes"
        );
        Ok((output, child.wait().await?))
    };
    let both = async { tokio::try_join!(write, read) };
    let Ok(result) = tokio::time::timeout(limit, both).await else {
        bail!("the command took more than {} s", limit.as_secs_f64());
    };
    let ((), (mut output, status)) = result?;
    ensure!(
        status.success() || status.code().is_some() && !output.is_empty(),
        "the command failed ({status})"
    );
    if str::from_utf8(&output).is_ok() {
        output.pop_if(|last| *last == b'\n');
    }
    Ok(output)
}

/// How many answers each sender has had in the current minute.
struct Answered {
    since: Instant,
    counts: BTreeMap<String, u32>,
}

impl Answered {
    const fn new(since: Instant) -> Self {
        let counts = BTreeMap::new();
        Self { since, counts }
    }

    fn admit(&mut self, now: Instant, sender: &str) -> bool {
        // A full table starts anew, since refusing would let a crowd shut others out.
        if now - self.since >= MINUTE || self.counts.len() >= MAX_SENDERS {
            *self = Self::new(now);
        }
        let count = self.counts.entry(sender.to_owned()).or_default();
        *count = count.saturating_add(1);
        *count <= ANSWERS_A_MINUTE
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_sender_has_a_share_of_a_minute_and_a_crowd_shuts_out_nobody() {
        let now = Instant::now();
        let mut answered = Answered::new(now);
        assert_eq!((0..99).filter(|_| answered.admit(now, "ann")).count(), 60);
        assert!(answered.admit(now, "ben"));
        assert!(answered.admit(now + Duration::from_secs(60), "ann"));
        assert!((0..3 * MAX_SENDERS).all(|sender| answered.admit(now, &sender.to_string())));
        assert!(answered.counts.len() <= MAX_SENDERS);
    }
}
