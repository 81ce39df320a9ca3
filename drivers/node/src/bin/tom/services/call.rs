//! `tom call` and `tom find`

use std::io::{self, IsTerminal, Read};

use anyhow::{Context, ensure};
use clap::Args;
use serde_json::{Value, json};

use super::target::{self, TargetArgs};
use super::{ask, stream};
use crate::control::text;
use crate::{COULD_NOT, Common, DONE, NOT_PROVEN, WrongInput, say, who};

/// The most bytes in a request.
const MAX_REQUEST: usize = 120_000;

#[derive(Debug, Args)]
#[command(
    after_help = "Exit code 1: refused, so it has not run. Exit code 3: no reply, and it may have run."
)]
pub(crate) struct CallArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// The request; `-` reads it from stdin, byte for byte [default: empty]
    text: Option<String>,
    /// How many seconds to wait for the reply
    #[arg(long, value_name = "SECS", default_value_t = 10, value_parser = clap::value_parser!(u32).range(1..=3_600))]
    wait: u32,
    /// Running it twice does no harm, so another provider may be tried after silence
    #[arg(long)]
    idempotent: bool,
}

#[derive(Debug, Args)]
pub(crate) struct FindArgs {
    /// SERVICE@OWNER for the providers that OWNER has approved, or SERVICE, which anybody can offer
    service: String,
    /// Only providers with this tag. Can be repeated
    #[arg(long = "tag", value_name = "TAG")]
    tags: Vec<String>,
}

/// The `hex` of a call. The node would hang up on a much longer line without saying why.
pub(crate) fn request_hex(bytes: &[u8]) -> anyhow::Result<String> {
    ensure!(
        bytes.len() <= MAX_REQUEST,
        WrongInput(format!("a request has at most {MAX_REQUEST} bytes"))
    );
    Ok(say::hex(bytes))
}

pub(super) async fn call(common: &Common, args: CallArgs) -> anyhow::Result<u8> {
    let mut bytes = args.text.unwrap_or_default().into_bytes();
    if bytes == b"-" {
        bytes.clear();
        let mut input = io::stdin().take(MAX_REQUEST as u64 + 1);
        input.read_to_end(&mut bytes).context("reading stdin")?;
    }
    let mut request = args.target.resolve(common).await?.request("call");
    request["hex"] = request_hex(&bytes)?.into();
    request["deadline_ms"] = (args.wait * 1_000).into();
    request["idempotent"] = args.idempotent.into();
    let mut answer: Value = ask(common, request).await?;
    let reply = say::unhex(text(&answer, "hex")).map_err(anyhow::Error::msg)?;
    let (code, meaning) = match text(&answer, "outcome") {
        "replied" => (DONE, ""),
        "refused" => (COULD_NOT, "refused, so it has not run"),
        _ => (NOT_PROVEN, "no reply, and it may have run"),
    };
    if common.json {
        answer["text"] = str::from_utf8(&reply).ok().filter(|_| code == DONE).into();
        say::line(answer);
    } else if code == DONE {
        stream::print(&reply).await?;
        if io::stdout().is_terminal() && !reply.ends_with(b"\n") {
            say::line("");
        }
    } else {
        let reason = say::printable(text(&answer, "reason"));
        say::aside(format_args!("tom: {meaning}: {reason}"));
    }
    Ok(code)
}

pub(super) async fn find(common: &Common, args: FindArgs) -> anyhow::Result<u8> {
    let service = target::service(common, &args.service).await?;
    let find = json!({ "do": "find", "service": service, "tags": args.tags });
    let providers: Vec<Value> = ask(common, find).await?;
    ensure!(
        !providers.is_empty(),
        "no provider of `{}` was found",
        args.service
    );
    target::note_if_open(common, &service);
    let people = who::Directory::open(&common.dir()?, Vec::new())?;
    for provider in providers {
        if common.json {
            say::line(provider);
            continue;
        }
        let tags = provider["tags"].as_array().into_iter().flatten();
        let tags: Vec<&str> = tags.filter_map(Value::as_str).collect();
        let line = format!(
            "{}  {}",
            people.full_name(text(&provider, "address")),
            tags.join(",")
        );
        say::line(say::printable(line.trim_end()));
    }
    Ok(DONE)
}
