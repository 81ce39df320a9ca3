//! `tom mcp serve` and `tom mcp connect`: the lines of a stdio server, carried by a stream.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io::IsTerminal;
use std::time::Duration;

use anyhow::{Context, bail, ensure};
use clap::Args;
use futures_util::TryStreamExt;
use serde_json::Value;
use tokio::io::{AsyncRead, AsyncWriteExt};
use tokio::process::Child;
use tokio::sync::Mutex;
use tokio::time::timeout;
use tokio_util::codec::{FramedRead, LinesCodec};

use super::access::{self, Access, REFUSED, Rules};
use crate::process::Process;
use crate::services::offer::OfferArgs;
use crate::services::stream::Stream;
use crate::services::target::TargetArgs;
use crate::{Common, DONE, WrongInput, say, who};

const MAX_SERVERS: usize = 16;
const MAX_SERVERS_EACH: usize = 4;
/// A longer line of a caller ends its stream.
const MAX_REQUEST: usize = 4 << 20;
/// The same for a line of the server, which may hold pictures.
const MAX_ANSWER: usize = 16 << 20;
/// How long a server may go on after its input has ended, and how long a refusal waits for a request.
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
    // Processes are few, so one caller must not have them all.
    let running = RefCell::new(Vec::<String>::new());
    // More streams than servers are accepted, so that a caller who finds no room is told so.
    let serving = offer.run(2 * MAX_SERVERS, async |caller, stream| {
        let Some(access) = rules.access(caller) else {
            return turn_away(stream, "the grant gives no tool of this server").await;
        };
        let own = running
            .borrow()
            .iter()
            .filter(|other| **other == caller.address)
            .count();
        if own >= MAX_SERVERS_EACH || running.borrow().len() >= MAX_SERVERS {
            return turn_away(stream, "too many connections are open").await;
        }
        let mut process = match Process::start(&args.command, "TOM_CALLER", &caller.address) {
            Ok(process) => process,
            Err(error) => {
                return turn_away(stream, "the server cannot start")
                    .await
                    .context(error);
            }
        };
        running.borrow_mut().push(caller.address.clone());
        let result = relay(&access, &mut process.0, stream).await;
        let mut running = running.borrow_mut();
        if let Some(at) = running.iter().position(|other| *other == caller.address) {
            running.swap_remove(at);
        }
        result
    });
    serving.await
}

fn lines<R: AsyncRead>(input: R, limit: usize) -> FramedRead<R, LinesCodec> {
    FramedRead::new(input, LinesCodec::new_with_max_length(limit))
}

fn line(message: &Value) -> Vec<u8> {
    format!("{message}\n").into_bytes()
}

async fn relay(access: &Access, server: &mut Child, stream: &mut Stream) -> anyhow::Result<()> {
    let pipes = server.stdin.take().zip(server.stdout.take());
    let (mut stdin, stdout) = pipes.context("the server has no pipes")?;
    // Both directions write to the caller: one answers, and the other refuses.
    let writer = Mutex::new(&mut stream.writer);
    let inward = async {
        let mut requests = lines(stream.reader.bytes(), MAX_REQUEST);
        while let Some(request) = requests.try_next().await? {
            match access.inward(&request) {
                Ok(message) => timeout(STUCK, stdin.write_all(&line(&message)))
                    .await
                    .context("the server does not read")??,
                Err(Some(refusal)) => writer.lock().await.write(&line(&refusal)).await?,
                Err(None) => {}
            }
        }
        drop(stdin);
        tokio::time::sleep(GRACE).await;
        bail!("the server has not ended with its input")
    };
    let outward = async {
        let mut answers = lines(stdout, MAX_ANSWER);
        while let Some(answer) = answers.try_next().await? {
            if let Some(message) = access.outward(&answer) {
                writer.lock().await.write(&line(&message)).await?;
            }
        }
        writer.lock().await.end().await
    };
    tokio::select! {
        result = inward => result,
        result = outward => result,
    }
}

async fn turn_away(stream: &mut Stream, why: &str) -> anyhow::Result<()> {
    let Stream { reader, writer } = stream;
    refuse(reader.bytes(), why, async |answer| {
        writer.write(&line(&answer)).await
    })
    .await;
    writer.end().await?;
    bail!("{why}")
}

/// Answers a client's opening with an error. Its user would otherwise see only a closed connection.
async fn refuse(
    input: impl AsyncRead + Unpin,
    why: &str,
    mut answer: impl AsyncFnMut(Value) -> anyhow::Result<()>,
) {
    let answering = async {
        let mut requests = lines(input, MAX_REQUEST);
        while let Some(request) = requests.try_next().await? {
            let request = serde_json::from_str(&request)?;
            if let Some(refusal) = access::refusal(&request, REFUSED, why) {
                answer(refusal).await?;
                // After this one, a client tries `initialize`.
                if request["method"] != "server/discover" {
                    break;
                }
            }
        }
        anyhow::Ok(())
    };
    let _or_nobody_asks = timeout(GRACE, answering).await;
}

pub(super) async fn connect(common: &Common, target: &TargetArgs) -> anyhow::Result<u8> {
    let opening = async { Stream::connect(common, &target.resolve(common).await?).await };
    let mut stream = match opening.await {
        Ok(stream) => stream,
        Err(error) if std::io::stdin().is_terminal() => return Err(error),
        Err(error) => {
            let why = format!("{}: {error:#}", target.target);
            refuse(tokio::io::stdin(), &why, async |answer| {
                Ok(say::write(answer)?)
            })
            .await;
            return Err(error);
        }
    };
    let Stream { reader, writer } = &mut stream;
    let up = async {
        // What has arrived is still printed, and the reader learns of a reset too.
        let _ended = writer.copy_from(tokio::io::stdin()).await;
        std::future::pending().await
    };
    let result = tokio::select! {
        result = reader.print() => result,
        result = up => result,
    };
    stream.close(common).await;
    result.map(|()| DONE)
}
