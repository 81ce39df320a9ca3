//! `tom send --file`, `tom get`. The node moves the files; these start that and watch it.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, anyhow, bail};
use clap::Args;
use indicatif::{DecimalBytes, ProgressBar, ProgressStyle};
use serde_json::Value;
use tom::api::{Hex, request};

use super::control::{Conversation, text};
use super::host::Host;
use super::who::{self, Directory, Who};
use super::{Common, DONE, Join, NOT_PROVEN, WrongInput, ending, say};

const LOOK_AGAIN: Duration = Duration::from_millis(100);
/// How often a command that runs its own node looks whether the other end has heard of the outcome.
const LINGER: u32 = 100;
/// The node answers a send at once, unless it has to compare the path with an earlier transfer.
const USUAL_ANSWER: Duration = Duration::from_secs(2);
const BAR: &str = "{msg} {wide_bar} {decimal_bytes} of {decimal_total_bytes}, {decimal_bytes_per_sec}, {eta} left";

#[derive(Debug, Args)]
#[command(
    after_help = "Nothing is written until you name an offer, nor outside the folder or over an existing file. A transfer resumes by \
    itself whenever both nodes run.\n\nExit code 3: interrupted before it was whole."
)]
pub(crate) struct GetArgs {
    /// The id of an offer, or a sender to take all their offers or wait for the next. A name that begins with a dot is taken only by its id. Without either, offers and transfers are listed
    which: Option<String>,
    /// The folder to write into [default: the one that holds what has arrived earlier, or the current one]
    #[arg(long, value_name = "DIR")]
    into: Option<PathBuf>,
    /// Decline instead, or end a transfer. An id may also be that of one which you send
    #[arg(long, requires = "which")]
    cancel: bool,
    #[command(flatten)]
    join: Join,
}

pub(crate) fn whole(path: &Path) -> anyhow::Result<String> {
    let wrong = |why: String| WrongInput(format!("cannot use {}: {why}", path.display()));
    let whole = std::fs::canonicalize(path)
        .map_err(|error| wrong(format!("{error}; {}", tom_host::remedy(&error))))?;
    let text = whole
        .to_str()
        .ok_or_else(|| wrong("its name is not UTF-8; rename it".into()))?;
    // With this prefix, Windows does not take `/` between components.
    Ok(text.strip_prefix(r"\\?\").unwrap_or(text).into())
}

/// Whether a name begins with a dot. Shells and other programs run such files unasked, and listings leave them out.
pub(crate) fn is_hidden(name: &str) -> bool {
    // Apple's HFS+ skips these when it compares names.
    let is_skipped =
        |c| matches!(c, '\u{200c}'..='\u{200f}' | '\u{206a}'..='\u{206f}' | '\u{feff}');
    name.trim_start_matches(is_skipped).starts_with('.')
}

fn id(transfer: &Value) -> Result<Hex, WrongInput> {
    say::parse(text(transfer, "id"))
}

fn describe(transfer: &Value) -> String {
    let size = DecimalBytes(transfer["size"].as_u64().unwrap_or(0));
    let name = text(transfer, "name").escape_debug();
    match transfer["files"].as_u64() {
        Some(1) => format!("{name} ({size})"),
        files => format!("{name} ({} files, {size})", files.unwrap_or(0)),
    }
}

async fn all(node: &mut Conversation) -> anyhow::Result<Vec<Value>> {
    let all = node.call(request::Transfers::new()).await;
    Ok(serde_json::from_value(all.context(
        "a transfer that has begun resumes when the node runs again",
    )?)?)
}

/// Shows a transfer until it has ended, or has left the state `until`.
async fn watch(
    common: &Common,
    node: &mut Conversation,
    mut transfer: Value,
    until: Option<&str>,
) -> anyhow::Result<Value> {
    let bar = if common.json {
        ProgressBar::hidden()
    } else {
        ProgressBar::no_length()
    }
    .with_style(ProgressStyle::with_template(BAR)?);
    let mut shown = String::new();
    loop {
        let state = text(&transfer, "state").to_owned();
        bar.set_length(transfer["size"].as_u64().unwrap_or(0));
        bar.set_position(transfer["done"].as_u64().unwrap_or(0));
        if state != shown {
            bar.reset_eta();
            bar.set_message(state.clone());
            if common.json {
                say::line(&transfer);
            } else if state == "offered" {
                bar.suspend(|| {
                    say::aside(format_args!(
                        "offering {}; it moves once they run `tom get`",
                        describe(&transfer)
                    ))
                });
            }
        }
        if !["hashing", "offered", "moving"].contains(&state.as_str())
            || until.is_some_and(|until| until != state)
        {
            bar.finish_and_clear();
            return Ok(transfer);
        }
        shown = state;
        tokio::time::sleep(LOOK_AGAIN).await;
        let found = all(node)
            .await?
            .into_iter()
            .find(|other| other["id"] == transfer["id"]);
        transfer = found
            .ok_or_else(|| anyhow!("the transfer has not moved for a day, and is given up"))?;
    }
}

fn check(transfer: &Value) -> anyhow::Result<()> {
    if matches!(text(transfer, "state"), "failed" | "cancelled") {
        bail!(
            "{}: {}",
            describe(transfer),
            say::printable(transfer["error"].as_str().unwrap_or("it was cancelled"))
        );
    }
    Ok(())
}

/// A transfer that only a new offer can mend says so in its error.
fn can_resume(transfer: &Value) -> bool {
    let needs_offer = |words| text(transfer, "error").ends_with(words);
    text(transfer, "state") == "failed"
        && !["sent again", "ask for the file again"]
            .into_iter()
            .any(needs_offer)
}

/// The folder that holds a part of it. In any other, all would have to come again.
pub(crate) fn begun_in(transfer: &Value) -> Option<&str> {
    let (folder, _name) = text(transfer, "path").rsplit_once('/')?;
    (transfer["done"] != 0).then_some(folder)
}

/// Runs a command's work, and then ends its own node, if it has one.
async fn finish(
    host: Host,
    work: impl AsyncFnOnce(&Host) -> anyhow::Result<u8>,
) -> anyhow::Result<u8> {
    let result = tokio::select! {
        result = work(&host) => result,
        () = ending::requested(false) => {
            say::aside(format_args!("tom: not finished; {}", host.afterwards()));
            host.end().await;
            return Ok(NOT_PROVEN);
        }
    };
    if let Some(client) = host.own() {
        for _ in 0..LINGER {
            tokio::time::sleep(LOOK_AGAIN).await;
            if !client
                .outbox()
                .await?
                .iter()
                .any(|message| message.age < LOOK_AGAIN * LINGER)
            {
                break;
            }
        }
    }
    host.end().await;
    result
}

async fn make_offer(node: &mut Conversation, offer: request::SendFile) -> anyhow::Result<Value> {
    let mut answer = std::pin::pin!(node.call(offer));
    if let Ok(answer) = tokio::time::timeout(USUAL_ANSWER, &mut answer).await {
        return answer;
    }
    say::aside(
        "waiting for the node, which reads all of it to see whether an earlier send has the same bytes",
    );
    answer.await
}

pub(crate) async fn send(
    common: &Common,
    join: &Join,
    who: &Who,
    path: &Path,
    no_wait: bool,
) -> anyhow::Result<u8> {
    let offer = request::SendFile::new(who.address.into(), whole(path)?);
    finish(Host::open(common, join, who).await?, async |host| {
        let mut node = host.talk().await?;
        let transfer = make_offer(&mut node, offer).await?;
        let transfer = watch(common, &mut node, transfer, no_wait.then_some("hashing")).await?;
        check(&transfer)?;
        match text(&transfer, "state") {
            _ if common.json => {}
            "done" => say::line(format_args!(
                "delivered {} to {}",
                describe(&transfer),
                who.shown
            )),
            _ => say::line(format_args!(
                "offered, transfer {}; {}",
                text(&transfer, "id"),
                host.afterwards()
            )),
        }
        Ok(DONE)
    })
    .await
}

async fn list(common: &Common) -> anyhow::Result<u8> {
    let host = Host::for_settings(common).await?;
    let (all, is_offline) = (all(&mut host.talk().await?).await, host.own().is_some());
    host.end().await;
    let (all, people) = (all?, Directory::open(&common.dir()?, Vec::new())?);
    for transfer in &all {
        if common.json {
            say::line(transfer);
            continue;
        }
        let (way, peer) = (
            if transfer["outgoing"] == true {
                "to"
            } else {
                "from"
            },
            people.full_name(text(transfer, "peer")),
        );
        let why = transfer["error"]
            .as_str()
            .map_or(String::new(), |why| format!(": {}", say::printable(why)));
        say::line(format_args!(
            "{}  {} {way} {peer}, {}{why}",
            text(transfer, "id"),
            describe(transfer),
            text(transfer, "state")
        ));
    }
    if !common.json {
        let idle = if is_offline {
            "no node runs here, so no new offer comes; "
        } else {
            ""
        };
        say::aside(format_args!(
            "{idle}take an offer with `tom get ID`, or wait for one with `tom get WHO`"
        ));
    }
    Ok(DONE)
}

pub(crate) async fn get(common: &Common, args: GetArgs) -> anyhow::Result<u8> {
    let Some(which) = &args.which else {
        return list(common).await;
    };
    let into = whole(args.into.as_deref().unwrap_or(".".as_ref()))?;
    let is_id = which.len() == 16 && which.bytes().all(|digit| digit.is_ascii_hexdigit());
    let who = if is_id {
        None
    } else {
        Some(who::recipient(common, &args.join, which, who::Bare::Refused).await?)
    };
    let host = match &who {
        Some(who) => Host::open(common, &args.join, who).await?,
        None => Host::alone(common, &args.join).await?,
    };
    finish(host, async |host| {
        let mut node = host.talk().await?;
        for transfer in choose(common, &mut node, which, who.as_ref(), args.cancel).await? {
            if args.cancel {
                let cancelled = node
                    .call(request::CancelTransfer::new(id(&transfer)?))
                    .await?;
                say::line(if common.json {
                    cancelled.to_string()
                } else {
                    format!("cancelled {}", describe(&transfer))
                });
                continue;
            }
            let transfer = match text(&transfer, "state") {
                "moving" | "done" => transfer,
                _ => {
                    let begun = begun_in(&transfer).filter(|_| args.into.is_none());
                    let into = begun.unwrap_or(&into).into();
                    node.call(request::GetFile::new(id(&transfer)?, into))
                        .await?
                }
            };
            let transfer = watch(common, &mut node, transfer, None).await?;
            check(&transfer).map_err(|error| match can_resume(&transfer) {
                true => anyhow!("{error}. Then `tom get {}` goes on", text(&transfer, "id")),
                false => error,
            })?;
            if !common.json {
                say::line(format_args!(
                    "got {}: {}",
                    describe(&transfer),
                    say::printable(text(&transfer, "path"))
                ));
            }
        }
        Ok(DONE)
    })
    .await
}

/// The transfer with this id, or those from a sender that are still to come.
async fn choose(
    common: &Common,
    node: &mut Conversation,
    id: &str,
    who: Option<&Who>,
    cancels: bool,
) -> anyhow::Result<Vec<Value>> {
    let (peer, mut has_said) = (who.map(|who| who.address.to_string()), common.json);
    let mut left_out = Vec::new();
    loop {
        let mut found = all(node).await?;
        found.retain(|transfer| match &peer {
            Some(peer) => {
                transfer["peer"] == *peer
                    && transfer["outgoing"] == false
                    && matches!(text(transfer, "state"), "offered" | "moving")
            }
            None => {
                text(transfer, "id").eq_ignore_ascii_case(id)
                    && (cancels || transfer["outgoing"] == false)
            }
        });
        if who.is_some() && !cancels {
            left_out = leave_out_hidden(&mut found, &left_out);
        }
        match who {
            _ if !found.is_empty() => return Ok(found),
            Some(who) if !cancels && !std::mem::replace(&mut has_said, true) => {
                say::aside(format_args!("waiting for an offer from {}", who.shown))
            }
            Some(_) if !cancels => tokio::time::sleep(LOOK_AGAIN).await,
            _ => {
                return Err(
                    WrongInput("there is no such offer; `tom get` lists them".into()).into(),
                );
            }
        }
    }
}

/// Takes out the offers with hidden names, and returns them. It tells the user of those that are not `known`.
fn leave_out_hidden(transfers: &mut Vec<Value>, known: &[Value]) -> Vec<Value> {
    let needs_id = |it: &mut Value| it["state"] == "offered" && is_hidden(text(it, "name"));
    let hidden: Vec<_> = transfers.extract_if(.., needs_id).collect();
    for offer in hidden.iter().filter(|offer| !known.contains(offer)) {
        say::aside(format_args!(
            "not taken: {} is hidden, and programs may run it unasked; if you expect it, run `tom get {}`",
            describe(offer),
            text(offer, "id")
        ));
    }
    hidden
}
