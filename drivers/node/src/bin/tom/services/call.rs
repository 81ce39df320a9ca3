//! `tom call` and `tom find`: one request to a service, and the directory's list of its providers.

use std::io::{self, IsTerminal};

use anyhow::ensure;
use clap::Args;
use serde_json::json;
use tom::api::{Code, Hex, Outcome, request};
use tom::local_api::Failure;
use tom_host::duration;

use super::stream;
use super::target::{self, TargetArgs};
use crate::conversations::groups::given_bytes;
use crate::shared::control::{Connection, add_fields, ask, patience};
use crate::shared::host::restart;
use crate::shared::output::say;
use crate::shared::people::who;
use crate::shared::{COULD_NOT, Common, DONE, NOT_PROVEN};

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
    /// How long to wait for the reply [default: 10s, and more over a slow carrier]
    #[arg(long = "wait", value_name = "DURATION", value_parser = wait_ms)]
    wait_ms: Option<u32>,
    /// Running it twice does no harm, so another provider may be tried after silence
    #[arg(long)]
    idempotent: bool,
}

fn wait_ms(text: &str) -> Result<u32, &'static str> {
    let millis = u32::try_from(duration::or_seconds(text)?.as_millis()).ok();
    millis
        .filter(|millis| (1_000..=3_600_000).contains(millis))
        .ok_or("a call waits from 1s to 1h")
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
pub(crate) fn request_hex(bytes: Vec<u8>) -> anyhow::Result<Hex> {
    ensure!(
        bytes.len() <= MAX_REQUEST,
        Failure::input(
            Code::TooLarge,
            format!("a request has at most {MAX_REQUEST} bytes")
        )
    );
    Ok(Hex(bytes))
}

pub(super) async fn call(common: &Common, args: CallArgs) -> anyhow::Result<u8> {
    let bytes = given_bytes(args.text.unwrap_or_default(), MAX_REQUEST)?;
    let reason = target::PROVIDER_IS_SILENT;
    let call = patience::explain(reason, args.target.call(common, bytes)).await?;
    let provider = call.to.first().map(|provider| provider.0);
    let calling = async {
        let call = call.deadline_ms(args.wait_ms).idempotent(args.idempotent);
        let mut node = Connection::running(common).await?;
        match node.call_with_json(call).await {
            Ok(answer) => Ok(answer),
            Err(error) => Err(restart::with_cause(common, error).await),
        }
    };
    let mut answer = match provider {
        Some(peer) => patience::explain_silence(common, peer, reason, calling).await?,
        None => patience::explain(reason, calling).await?,
    };
    let reply = &answer.typed.hex.0;
    let (code, meaning) = match answer.outcome {
        Outcome::Replied => (DONE, ""),
        Outcome::Refused => (COULD_NOT, "refused, so it has not run"),
        Outcome::Unknown => (NOT_PROVEN, "no reply, and it may have run"),
    };
    if common.json {
        let text = str::from_utf8(reply).ok().filter(|_| code == DONE);
        add_fields(&mut answer.json, json!({ "text": text }));
        say::line(answer);
    } else if code == DONE {
        stream::print(reply).await?;
        if io::stdout().is_terminal() && !reply.ends_with(b"\n") {
            say::line("");
        }
    } else {
        let reason = say::printable(answer.reason.as_deref().unwrap_or_default());
        say::aside(format_args!("tom: {meaning}: {reason}"));
        if answer.code == Some(Code::ProviderRefused) {
            say::aside("tom: use `tom connect` for what `tom expose` offers");
        }
    }
    Ok(code)
}

pub(super) async fn find(common: &Common, args: FindArgs) -> anyhow::Result<u8> {
    let service = who::service(common, &args.service).await?;
    let find = request::Find::new(service.clone()).tags(args.tags);
    let providers = ask(common, find).await?.into_items();
    ensure!(
        !providers.is_empty(),
        tom::local_api::Failure::new(
            tom::api::Code::NoProvider,
            format!("no provider of `{}` was found", args.service)
        )
    );
    target::note_if_open(&service);
    let people = who::Directory::open(&common.dir()?, Vec::new())?;
    for provider in providers {
        let name = people.full_name(&provider.address.to_string());
        let line = format!("{name}  {}", provider.tags.join(","));
        common.report(provider, say::printable(line.trim_end()));
    }
    Ok(DONE)
}
