//! `tom mcp serve`: the lines of a stdio server, carried by a stream.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::time::Duration;

use anyhow::{Context, bail, ensure};
use clap::Args;
use tokio::io::AsyncWriteExt;
use tokio::sync::{Mutex, watch};
use tokio::time::{sleep, timeout};

use super::access::{self, Access, Rules};
use super::filter::{Filter, Verdict};
use super::rpc::{self, Lines, MAX_ANSWER, MAX_REQUEST};
use crate::services::offer::OfferArgs;
use crate::services::programs::{self, Program, Programs};
use crate::services::stream::Stream;
use crate::shared::people::who;
use crate::shared::{Common, WrongInput};

/// How long a server may be silent after its input has ended.
const GRACE: Duration = Duration::from_secs(5);
/// While a server does not read, the end of its stream goes unnoticed.
const STUCK: Duration = Duration::from_secs(60);

#[derive(Debug, Args)]
#[command(
    after_help = "Each connection gets a process of its own, which runs as you. TOM_CALLER has the caller's address."
)]
pub(super) struct ServeArgs {
    /// The service's name: lower-case letters, digits, `.`, `_` and `-`
    #[arg(value_name = "SERVICE[@OWNER]")]
    name: String,
    /// Who may use the whole server, or only these tools. Can be repeated
    #[arg(long, value_name = "WHO[:TOOL,TOOL]", num_args = 1.., conflicts_with = "anybody")]
    allow: Vec<String>,
    /// The tools that `tom grant --right N` gives. A grant without --right gives the whole server. Can be repeated
    #[arg(long = "right", value_name = "N=TOOL,TOOL", value_parser = access::right, conflicts_with = "anybody")]
    rights: Vec<(u8, access::Tools)>,
    #[command(flatten)]
    offer: OfferArgs,
    /// The server, which speaks MCP on stdin and stdout
    #[arg(last = true, required = true)]
    command: Vec<OsString>,
}

pub(super) async fn serve(common: &Common, args: &ServeArgs) -> anyhow::Result<u8> {
    let mut people = BTreeMap::new();
    let mut allow = Vec::new();
    for text in &args.allow {
        let (who, access) = access::person(text).ok_or_else(|| {
            WrongInput(format!(
                "`{text}` has no list of tools after the colon; write WHO:TOOL,TOOL, or WHO alone for the whole server"
            ))
        })?;
        let address = who::entitled(common, who, &access.in_words())?.address;
        ensure!(
            people.insert(address.to_string(), access).is_none(),
            WrongInput(format!(
                "`{who}` is allowed twice; write WHO:TOOL,TOOL once"
            ))
        );
        allow.push(address.into());
    }

    let rules = Rules {
        people,
        rights: args.rights.clone(),
    };
    let offer = args.offer.open(common, &args.name, &allow).await?;
    let programs = Programs::new(&args.command);
    let serving = offer.run(programs::MAX_STREAMS, async |caller, stream| {
        let filter = match rules.access(caller) {
            Some(Access::Whole) => None,
            Some(Access::Only(tools)) => Some(Filter::new(tools)),
            None => return turn_away(stream, "the grant gives no tool of this server").await,
        };
        if !programs.has_room_for(caller) {
            return turn_away(stream, "too many connections are open").await;
        }
        let mut server = programs.start(caller).await?;
        let note = |what: &str| offer.note(caller, what);
        relay(filter.as_ref(), &mut server, stream, note).await
    });
    let result = serving.await;
    programs.finish().await;
    result
}

/// Without a filter, every byte passes.
async fn relay(
    filter: Option<&Filter>,
    server: &mut Program,
    stream: &mut Stream,
    note: impl Fn(&str),
) -> anyhow::Result<()> {
    let mut stdin = server.stdin.take().context("the server has no pipes")?;
    // Both directions write to the caller: one answers, and the other refuses.
    let writer = Mutex::new(&mut stream.writer);
    let (input_is_open, mut input) = watch::channel(());
    let inward = async {
        let mut requests = Lines::new(stream.reader.bytes(), MAX_REQUEST);
        while let Some(line) = requests.next().await? {
            match judge(filter, Filter::inward, line, MAX_REQUEST)? {
                Verdict::Pass(line) => {
                    let written = timeout(STUCK, stdin.write_all(&line)).await;
                    // What it has written before its end still goes out.
                    if written.context("the server does not read")?.is_err() {
                        break;
                    }
                }
                Verdict::Refuse(Some(error)) => writer.lock().await.write(&error).await?,
                Verdict::Refuse(None) | Verdict::Withhold => {}
            }
        }
        drop(stdin);
        drop(input_is_open);
        std::future::pending().await
    };
    let outward = async {
        let mut answers = Lines::new(&mut server.stdout, MAX_ANSWER);
        loop {
            let overdue = async {
                let _ended = input.changed().await;
                sleep(GRACE).await;
            };
            let line = tokio::select! {
                line = answers.next() => line?,
                () = overdue => bail!("the server has not ended with its input"),
            };
            let Some(line) = line else {
                return writer.lock().await.end().await;
            };
            match judge(filter, Filter::outward, line, MAX_ANSWER)? {
                Verdict::Pass(line) => writer.lock().await.write(&line).await?,
                Verdict::Withhold => {}
                Verdict::Refuse(error) => {
                    note("does not get a line of the server, which is no JSON-RPC message");
                    writer
                        .lock()
                        .await
                        .write(&error.unwrap_or_default())
                        .await?;
                }
            }
        }
    };
    tokio::select! {
        result = inward => result,
        result = outward => result,
    }
}

fn judge(
    filter: Option<&Filter>,
    direction: fn(&Filter, &[u8]) -> Verdict,
    line: Vec<u8>,
    limit: usize,
) -> anyhow::Result<Verdict> {
    let Some(filter) = filter else {
        return Ok(Verdict::Pass(line));
    };
    ensure!(
        !rpc::is_cut(&line, limit),
        "a line has more than {limit} bytes, and cannot be checked"
    );
    Ok(direction(filter, &line))
}

async fn turn_away(stream: &mut Stream, why: &str) -> anyhow::Result<()> {
    let Stream { reader, writer } = stream;
    let mut requests = Lines::new(reader.bytes(), MAX_REQUEST);
    rpc::refuse_opening(&mut requests, why, async |error| writer.write(&error).await).await;
    writer.end().await?;
    bail!("{why}")
}
