//! `tom send --file`, `tom get`. The node moves the files; these start that and watch it.
//!
//! | file | subject |
//! |---|---|
//! | `sending`, `getting` | the two commands |
//! | `outgoing` | transfers in `tom outbox` and `tom recall` |
//! | `session` | requests to a node that may restart |
//! | `watch` | progress, and what a transfer waits on |
//! | `piped` | the copies of stdin, and of what goes to stdout |

mod getting;
pub(crate) mod outgoing;
mod piped;
mod sending;
mod session;
mod watch;

use std::path::Path;
use std::time::Duration;

use anyhow::bail;
use indicatif::DecimalBytes;
use serde_json::json;
use tom::api::from_json::Named;
use tom::api::reply::Transfer;
use tom::api::{Code, TransferState};
use tom::local_api::Failure;

use crate::shared::host::Host;
use crate::shared::output::say;
use crate::shared::system::ending;
use crate::shared::{NOT_PROVEN, WrongInput};
pub(crate) use getting::{GetArgs, get};
pub(crate) use sending::{Files, name_skip_flag, send};

/// A node has at most this many transfers under way with one peer, in each direction.
const MAX_AT_ONCE: usize = 32;
const LOOK_AGAIN: Duration = Duration::from_millis(100);
/// How often a command that runs its own node looks whether the other end has heard of the outcome.
const LINGER: u32 = 100;

fn unusable(path: &Path, error: &std::io::Error) -> WrongInput {
    let remedy = tom_host::remedy(error);
    WrongInput(format!(
        "cannot use {}: {error}; {remedy}",
        shown_path(path)
    ))
}

fn shown_path(path: &Path) -> String {
    say::printable(&path.to_string_lossy())
}

/// The absolute path as text, since the node has another working directory. A link keeps its own name.
pub(crate) fn whole(path: &Path) -> anyhow::Result<String> {
    let resolve = |part: &Path| part.canonicalize().map_err(|error| unusable(path, &error));
    let mut whole = resolve(path)?;
    if let Some(name) = path.file_name()
        && let Some(folder) = path.parent()
    {
        // The folder of a bare name is empty.
        whole = resolve(&Path::new(".").join(folder))?.join(name);
    }
    let Some(text) = whole.to_str() else {
        let path = shown_path(path);
        bail!(WrongInput(format!(
            "cannot use {path}: its name is not UTF-8; rename it"
        )));
    };
    // With this prefix, Windows does not take `/` between components.
    Ok(text.strip_prefix(r"\\?\").unwrap_or(text).into())
}

/// The same for a folder to write into, which is made if it is missing.
pub(crate) fn whole_folder(path: &Path) -> anyhow::Result<String> {
    std::fs::create_dir_all(path).map_err(|error| unusable(path, &error))?;
    whole(path)
}

fn describe(transfer: &Transfer) -> String {
    let size = DecimalBytes(transfer.size);
    let name = say::printable(&transfer.name);
    match transfer.files {
        // A folder that has not been listed yet has no count.
        0 => name.to_string(),
        1 => format!("{name} ({size})"),
        files => format!("{name} ({files} files, {size})"),
    }
}

/// Its state, and its error if it has one.
fn state_of(transfer: &Transfer) -> String {
    let state = match transfer.code {
        _ if transfer.declined => "declined",
        Some(code) if transfer.state == TransferState::Cancelled => code.name(),
        _ => transfer.state.name(),
    };
    match &transfer.error {
        Some(why) => format!("{state}: {}", say::printable(why)),
        None => state.to_owned(),
    }
}

const fn is_under_way(transfer: &Transfer) -> bool {
    matches!(
        transfer.state,
        TransferState::Hashing | TransferState::Offered | TransferState::Moving
    )
}

fn code_of(transfer: &Transfer) -> Code {
    transfer.code.unwrap_or(Code::Failed)
}

/// Whether the node has room for one more transfer once an earlier one has ended.
fn lacks_room(error: &anyhow::Error) -> bool {
    matches!(Failure::of(error).code, Code::Limit | Code::Busy)
}

/// Fails if the transfer has failed or was cancelled.
fn check(transfer: &Transfer) -> anyhow::Result<()> {
    if matches!(
        transfer.state,
        TransferState::Failed | TransferState::Cancelled
    ) {
        let why = transfer.error.as_deref().unwrap_or("it was cancelled");
        let text = format!("{}: {}", describe(transfer), say::printable(why));
        bail!(Failure::new(code_of(transfer), text));
    }
    Ok(())
}

/// The folder that holds the `done` bytes of a transfer to `path`. In any other, all would have to come again.
pub(crate) fn begun_in(path: Option<&str>, done: u64) -> Option<&str> {
    let (folder, _name) = path?.rsplit_once('/')?;
    (done > 0).then_some(folder)
}

/// Says that the command was interrupted before the end of a transfer, and what becomes of that.
pub(crate) fn say_unfinished(afterwards: &str) {
    let text = format!("not finished; {afterwards}");
    say::note(json!({ "code": Code::Unproven }), &text);
}

/// Runs a command's work, and then ends its own node, if it has one.
async fn finish(
    host: Host,
    work: impl AsyncFnOnce(&Host) -> anyhow::Result<u8>,
) -> anyhow::Result<u8> {
    let result = tokio::select! {
        result = work(&host) => result,
        () = ending::requested(false) => {
            say_unfinished(host.afterwards());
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
