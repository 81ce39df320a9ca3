//! A bot's answer to one message.

use std::process::ExitStatus;
use std::time::Duration;

use anyhow::{Context, bail, ensure};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tom::api::{Code, Hex, request};
use tom::local_api::Failure;
use tom::local_api::answers::Message;

use super::BotArgs;
use crate::shared::host::Host;
use crate::shared::output::say;
use crate::shared::system::process::Process;

/// An output of up to this length fits a message.
const MAX_OUTPUT: usize = 65_000;
const KEPT: &str = "the message stays in the inbox, and may run again";

/// What became of a message.
pub(super) struct Outcome {
    pub(super) text: String,
    /// Whether the node may forget it.
    pub(super) is_handled: bool,
}

impl Outcome {
    fn handled(text: impl Into<String>) -> Self {
        let text = text.into();
        let is_handled = true;
        Self { text, is_handled }
    }

    fn failed(why: impl std::fmt::Display) -> Self {
        let text = format!("{why}; {KEPT}");
        let is_handled = false;
        Self { text, is_handled }
    }
}

/// Returns once the outbox has taken or refused the answer. Fails only if no message could be answered.
pub(super) async fn answer(
    args: &BotArgs,
    host: &Host,
    message: &Message,
) -> anyhow::Result<Outcome> {
    let to = &message.from;
    let input = message.hex.0.clone();
    let mut has_run = false;
    let (output, outcome) = if args.only_sessions && !message.in_session {
        let request = "tom bot: not run, since it came outside a session; send it again";
        let outcome = Outcome::handled("not run: it came outside a session");
        (request.into(), outcome)
    } else if args.command.is_empty() {
        (input, Outcome::handled("answered"))
    } else {
        let late = if message.late { "1" } else { "" };
        let mut process = Process::start(&args.command, &[("TOM_FROM", to), ("TOM_LATE", late)])?;
        match output_of(&mut process.0, &input, args.timeout).await {
            Ok((output, status)) if status.success() => {
                has_run = true;
                (output, Outcome::handled("answered"))
            }
            // What it has printed may say why.
            Ok((output, status)) => (output, Outcome::failed(failure(status))),
            Err(error) => {
                let outcome = Outcome::failed(error);
                (format!("tom bot: {}", outcome.text).into(), outcome)
            }
        }
    };
    if output.is_empty() {
        return Ok(Outcome::handled("no answer: the command printed nothing"));
    }
    // Two bots would answer each other for ever. Spec PRT-18.
    if message.automatic {
        let text = "no answer: it is automatic itself";
        return Ok(match (has_run, outcome.is_handled) {
            (true, _) => Outcome::handled(text),
            // Without a command, only an answer would have handled it.
            (false, true) => Outcome::failed(text),
            (false, false) => outcome,
        });
    }
    Ok(match submit(host, to, output).await? {
        None => outcome,
        // The command has done its work, and must not do it again.
        Some(refusal) if has_run => Outcome::handled(format!("no answer: {refusal}")),
        Some(refusal) => Outcome::failed(format_args!("no answer: {refusal}")),
    })
}

/// Returns the node's refusal, if any. Unlike `send`, it does not wait for room, so an absent sender holds up nobody.
async fn submit(host: &Host, to: &str, bytes: Vec<u8>) -> anyhow::Result<Option<Failure>> {
    let submit = request::Submit::new(say::parse(to)?, Hex(bytes)).automatic(true);
    let mut node = host.talk().await?;
    node.put(&tom::api::Request::from(submit)).await?;
    let accepted = node.answer_or_error().await?.context(say::node_stopped())?;
    match Failure::from_json(&accepted) {
        Some(failure) if failure.code == Code::NodeStopped => Err(failure.into()),
        refusal => Ok(refusal),
    }
}

async fn output_of(
    child: &mut tokio::process::Child,
    input: &[u8],
    limit: Duration,
) -> anyhow::Result<(Vec<u8>, ExitStatus)> {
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
    if str::from_utf8(&output).is_ok() {
        output.pop_if(|last| *last == b'\n');
    }
    ensure!(
        status.success() || status.code().is_some() && !output.is_empty(),
        failure(status)
    );
    Ok((output, status))
}

fn failure(status: ExitStatus) -> String {
    format!("the command failed ({status})")
}
