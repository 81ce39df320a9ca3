//! `tom send --file`, `tom get`. The node moves the files; these start that and watch it.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, bail};
use clap::Args;
use indicatif::{DecimalBytes, ProgressBar, ProgressStyle};
use tom::api::from_json::Named;
use tom::api::reply::Transfer;
use tom::api::{Hex, TransferState, request};

use super::control::{Answer, Connection};
use super::host::Host;
use super::who::{self, Directory, Who};
use super::{Common, DONE, Join, NOT_PROVEN, WrongInput, ending, say};

const LOOK_AGAIN: Duration = Duration::from_millis(100);
/// How often a command that runs its own node looks whether the other end has heard of the outcome.
const LINGER: u32 = 100;
/// The node answers a send at once, unless it has to compare the path with an earlier transfer.
const USUAL_ANSWER: Duration = Duration::from_secs(2);
const BAR: &str = "{msg} {wide_bar} {decimal_bytes} of {decimal_total_bytes}, {decimal_bytes_per_sec}, {eta} left";
/// The hexadecimal digits in a transfer's id.
const ID_DIGITS: usize = 16;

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

/// The absolute path as text, since the node has another working directory.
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

fn describe(transfer: &Transfer) -> String {
    let size = DecimalBytes(transfer.size);
    let name = transfer.name.escape_debug();
    match transfer.files {
        1 => format!("{name} ({size})"),
        files => format!("{name} ({files} files, {size})"),
    }
}

async fn all(node: &mut Connection) -> anyhow::Result<Vec<Answer<Transfer>>> {
    let all = node.call_with_json(request::Transfers::new()).await;
    let all = all.context("a transfer that has begun resumes when the node runs again")?;
    Ok(all.into_items())
}

/// Shows a transfer until it has ended, or has left the state `only_while`.
async fn watch(
    common: &Common,
    node: &mut Connection,
    mut transfer: Answer<Transfer>,
    only_while: Option<TransferState>,
) -> anyhow::Result<Transfer> {
    let bar = if common.json {
        ProgressBar::hidden()
    } else {
        ProgressBar::no_length()
    };
    bar.set_style(ProgressStyle::with_template(BAR)?);
    let mut shown = None;
    loop {
        let state = transfer.state;
        bar.set_length(transfer.size);
        bar.set_position(transfer.done);
        if shown != Some(state) {
            shown = Some(state);
            bar.reset_eta();
            bar.set_message(state.name());
            if common.json {
                say::line(&transfer);
            } else if state == TransferState::Offered {
                let text = format!(
                    "offering {}; it moves once they run `tom get`",
                    describe(&transfer)
                );
                bar.suspend(|| say::aside(text));
            }
        }
        let is_under_way = matches!(
            state,
            TransferState::Hashing | TransferState::Offered | TransferState::Moving
        );
        if !is_under_way || only_while.is_some_and(|watched| watched != state) {
            bar.finish_and_clear();
            return Ok(transfer.typed);
        }
        tokio::time::sleep(LOOK_AGAIN).await;
        let found = all(node)
            .await?
            .into_iter()
            .find(|other| other.id == transfer.id);
        transfer = found.context("the transfer has not moved for a day, and is given up")?;
    }
}

/// Fails if the transfer has failed or was cancelled.
fn check(transfer: &Transfer) -> anyhow::Result<()> {
    if matches!(
        transfer.state,
        TransferState::Failed | TransferState::Cancelled
    ) {
        let why = transfer.error.as_deref().unwrap_or("it was cancelled");
        bail!("{}: {}", describe(transfer), say::printable(why));
    }
    Ok(())
}

/// A transfer that only a new offer can mend says so in its error.
fn can_resume(transfer: &Transfer) -> bool {
    let why = transfer.error.as_deref().unwrap_or_default();
    let needs_offer = why.ends_with("sent again") || why.ends_with("ask for the file again");
    transfer.state == TransferState::Failed && !needs_offer
}

/// The folder that holds the `done` bytes of a transfer to `path`. In any other, all would have to come again.
pub(crate) fn begun_in(path: Option<&str>, done: u64) -> Option<&str> {
    let (folder, _name) = path?.rsplit_once('/')?;
    (done > 0).then_some(folder)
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
            let outbox = client.outbox().await?;
            if !outbox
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

async fn make_offer(
    node: &mut Connection,
    offer: request::SendFile,
) -> anyhow::Result<Answer<Transfer>> {
    let mut answer = std::pin::pin!(node.call_with_json(offer));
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
        let only_while = no_wait.then_some(TransferState::Hashing);
        let transfer = watch(common, &mut node, transfer, only_while).await?;
        check(&transfer)?;
        if common.json {
            return Ok(DONE);
        }
        if transfer.state == TransferState::Done {
            say::line(format_args!(
                "delivered {} to {}",
                describe(&transfer),
                who.shown
            ));
        } else {
            say::line(format_args!(
                "offered, transfer {}; {}",
                transfer.id,
                host.afterwards()
            ));
        }
        Ok(DONE)
    })
    .await
}

async fn list(common: &Common) -> anyhow::Result<u8> {
    let host = Host::for_settings(common).await?;
    let all = all(&mut host.talk().await?).await;
    let is_offline = host.own().is_some();
    host.end().await;
    let all = all?;
    let people = Directory::open(&common.dir()?, Vec::new())?;
    for transfer in &all {
        if common.json {
            say::line(transfer);
            continue;
        }
        let way = if transfer.outgoing { "to" } else { "from" };
        let peer = people.full_name(&transfer.peer.to_string());
        let why = match &transfer.error {
            Some(why) => format!(": {}", say::printable(why)),
            None => String::new(),
        };
        say::line(format_args!(
            "{}  {} {way} {peer}, {}{why}",
            transfer.id,
            describe(transfer),
            transfer.state.name()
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
    let is_id = which.len() == ID_DIGITS && which.bytes().all(|digit| digit.is_ascii_hexdigit());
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
                cancel(common, &mut node, &transfer).await?;
                continue;
            }
            let begun = begun_in(transfer.path.as_deref(), transfer.done);
            let folder = match begun {
                Some(begun) if args.into.is_none() => begun.to_owned(),
                Some(_) | None => into.clone(),
            };
            fetch(common, &mut node, transfer, folder).await?;
        }
        Ok(DONE)
    })
    .await
}

async fn cancel(common: &Common, node: &mut Connection, transfer: &Transfer) -> anyhow::Result<()> {
    let cancel = request::CancelTransfer::new(transfer.id.clone());
    let cancelled = node.call_for_json(cancel.into()).await?;
    if common.json {
        say::line(cancelled);
    } else {
        say::line(format_args!("cancelled {}", describe(transfer)));
    }
    Ok(())
}

/// Accepts or resumes a transfer, unless it moves or is done already, and shows it until it has ended.
async fn fetch(
    common: &Common,
    node: &mut Connection,
    mut transfer: Answer<Transfer>,
    folder: String,
) -> anyhow::Result<()> {
    if !matches!(transfer.state, TransferState::Moving | TransferState::Done) {
        let get = request::GetFile::new(transfer.id.clone(), folder);
        transfer = node.call_with_json(get).await?;
    }
    let transfer = watch(common, node, transfer, None).await?;
    if let Err(error) = check(&transfer) {
        if can_resume(&transfer) {
            bail!("{error}. Then `tom get {}` goes on", transfer.id);
        }
        return Err(error);
    }
    if !common.json {
        let path = say::printable(transfer.path.as_deref().unwrap_or_default());
        say::line(format_args!("got {}: {path}", describe(&transfer)));
    }
    Ok(())
}

/// The transfer with this id, or those from a sender that are still to come. It waits for a sender's first offer.
async fn choose(
    common: &Common,
    node: &mut Connection,
    id: &str,
    who: Option<&Who>,
    cancels: bool,
) -> anyhow::Result<Vec<Answer<Transfer>>> {
    let is_meant = |transfer: &Answer<Transfer>| match who {
        Some(who) => {
            let is_to_come = matches!(
                transfer.state,
                TransferState::Offered | TransferState::Moving
            );
            transfer.peer.0 == who.address && !transfer.outgoing && is_to_come
        }
        None => transfer.id.to_string().eq_ignore_ascii_case(id) && (cancels || !transfer.outgoing),
    };
    let awaited = who.filter(|_| !cancels);
    let mut has_said_so = common.json;
    let mut left_out = Vec::new();
    loop {
        let mut found = all(node).await?;
        found.retain(is_meant);
        if awaited.is_some() {
            left_out = leave_out_hidden(&mut found, &left_out);
        }
        if !found.is_empty() {
            return Ok(found);
        }
        let Some(sender) = awaited else {
            bail!(WrongInput(
                "there is no such offer; `tom get` lists them".into()
            ));
        };
        if !has_said_so {
            say::aside(format_args!("waiting for an offer from {}", sender.shown));
            has_said_so = true;
        }
        tokio::time::sleep(LOOK_AGAIN).await;
    }
}

/// Takes out the offers with hidden names, and returns their ids. It tells the user of those that are not `known`.
fn leave_out_hidden(transfers: &mut Vec<Answer<Transfer>>, known: &[Hex]) -> Vec<Hex> {
    let needs_id = |transfer: &mut Answer<Transfer>| {
        transfer.state == TransferState::Offered && is_hidden(&transfer.name)
    };
    let mut hidden = Vec::new();
    for offer in transfers.extract_if(.., needs_id) {
        if !known.contains(&offer.id) {
            say::aside(format_args!(
                "not taken: {} is hidden, and programs may run it unasked; if you expect it, run `tom get {}`",
                describe(&offer),
                offer.id
            ));
        }
        hidden.push(offer.typed.id);
    }
    hidden
}
