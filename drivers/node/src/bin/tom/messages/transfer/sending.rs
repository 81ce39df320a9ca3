//! `tom send --file`.

use std::collections::VecDeque;
use std::path::{Path, PathBuf};

use anyhow::{Context, anyhow};
use serde_json::json;
use tom::api::reply::Transfer;
use tom::api::{Code, TransferState, request};

use super::session::Session;
use super::watch::Watch;
use super::{
    MAX_AT_ONCE, check, describe, finish, is_under_way, lacks_room, piped, shown_path, whole,
};
use crate::shared::control::patience;
use crate::shared::host::Host;
use crate::shared::output::say::{self, failed};
use crate::shared::people::who::Who;
use crate::shared::{Common, DONE, Join, WrongInput};

/// A node lists this many offers of one sender.
const MAX_OFFERS: usize = 16;
const LATE_OFFER: &str = "waiting for the node, which has to store the offer, or to compare the path with an earlier send";

/// What to send, and how.
pub(crate) struct Files {
    pub(crate) paths: Vec<PathBuf>,
    pub(crate) skip_unsendable: bool,
    pub(crate) no_wait: bool,
}

/// A path that fails stops no other. The exit code is that of the last failure.
pub(crate) async fn send(
    common: &Common,
    join: &Join,
    who: &Who,
    files: Files,
) -> anyhow::Result<u8> {
    let mut code = DONE;
    let mut offers = Vec::new();
    for path in &files.paths {
        if let Some(obstacle) = obstacle(path) {
            if files.skip_unsendable {
                let text = format!("skipped: {obstacle}");
                say::note(json!({ "transfer": "skipped" }), &text);
            } else {
                let error = obstacle.context("not sent; --skip-unsendable leaves out such paths");
                code = failed(&error);
            }
            continue;
        }
        match source(common, path) {
            Ok(path) => {
                let offer = request::SendFile::new(who.address.into(), path);
                offers.push(offer.skip_unsendable(files.skip_unsendable));
            }
            Err(error) => code = failed(&error),
        }
    }
    if offers.is_empty() {
        return Ok(code);
    }
    finish(Host::open(common, join, who).await?, async |host| {
        crate::shared::meet::watch(common, None, who.address);
        let mut session = Session::open(common, host).await?;
        piped::sweep(&mut session).await?;
        let failure = offer_all(&mut session, who, offers, files.no_wait).await?;
        if files.no_wait {
            note_surplus(&mut session, who).await?;
        }
        Ok(failure.unwrap_or(code))
    })
    .await
}

/// Why a path that exists cannot be sent, such as one that a shell's `*` has found. The node judges what is inside.
fn obstacle(path: &Path) -> Option<anyhow::Error> {
    path.symlink_metadata().ok()?;
    let shown = shown_path(path).replace('\n', "\\n");
    let Ok(about) = path.metadata() else {
        return Some(WrongInput(format!("{shown} is a link that leads nowhere")).into());
    };
    if !about.is_file() && !about.is_dir() {
        return Some(anyhow!(
            "{shown} is a special file; `--file -` sends what comes from a pipe"
        ));
    }
    let is_barred =
        |letter| tom::terminal::steers_terminal(letter) || matches!(letter, '\t' | '\\');
    let name = path.file_name()?.to_str();
    name.is_none_or(|name| name.contains(is_barred))
        .then(|| WrongInput(format!("{shown} has a name that cannot be sent")).into())
}

fn source(common: &Common, path: &Path) -> anyhow::Result<String> {
    if path == Path::new("-") {
        piped::copy_stdin(common)
    } else {
        whole(path)
    }
}

/// Returns the exit code of the last failure.
async fn offer_all(
    session: &mut Session<'_>,
    who: &Who,
    offers: Vec<request::SendFile>,
    no_wait: bool,
) -> anyhow::Result<Option<u8>> {
    let json = session.common.json;
    let is_enough = |transfer: &Transfer| no_wait && transfer.state != TransferState::Hashing;
    let mut watch = Watch::new(json, who.shown.clone())?;
    let mut offers = VecDeque::from(offers);
    let mut most = MAX_AT_ONCE;
    let mut failure = None;
    loop {
        let step = if watch.count() < most
            && let Some(offer) = offers.pop_front()
        {
            let asked = session.ask(offer.clone().more(offers.len() as u32));
            match patience::explain(LATE_OFFER, asked).await {
                Err(error) if lacks_room(&error) && watch.count() > 0 => {
                    most = watch.count();
                    offers.push_front(offer);
                    Ok(())
                }
                result => result
                    .map(|transfer| watch.add(transfer))
                    .context(say::printable(&offer.path)),
            }
        } else if let Some(transfer) = watch.take_any(is_enough) {
            watch.suspend(|| report(session, who, &transfer))
        } else if watch.count() > 0 {
            watch.look(session).await
        } else {
            return Ok(failure);
        };
        if let Err(error) = step {
            failure = Some(watch.suspend(|| failed(&error)));
        }
    }
}

/// Adds the flag to an error of the node that it would mend.
pub(crate) fn name_skip_flag(error: anyhow::Error) -> anyhow::Error {
    say::advise(
        error,
        Code::Unsendable,
        ". With --skip-unsendable the rest is sent",
    )
}

fn report(session: &Session<'_>, who: &Who, transfer: &Transfer) -> anyhow::Result<()> {
    if !is_under_way(transfer)
        && let Some(path) = &transfer.path
    {
        piped::remove(session.common, path);
    }
    check(transfer).map_err(name_skip_flag)?;
    if session.common.json {
        return Ok(());
    }
    if transfer.state == TransferState::Done {
        say::line(format_args!(
            "delivered {} to {}",
            describe(transfer),
            who.shown
        ));
    } else {
        let afterwards = session.host.afterwards();
        say::line(format_args!(
            "offered, transfer {}; {afterwards}",
            transfer.id
        ));
    }
    Ok(())
}

/// Tells of offers that the recipient has no room to list yet.
async fn note_surplus(session: &mut Session<'_>, who: &Who) -> anyhow::Result<()> {
    let mut offers = session.transfers().await?;
    offers.retain(|offer| {
        offer.outgoing && offer.peer.0 == who.address && offer.state == TransferState::Offered
    });
    if offers.len() > MAX_OFFERS {
        let surplus = offers.len() - MAX_OFFERS;
        let text = format!(
            "{} sees only {MAX_OFFERS} of your offers at a time; {surplus} more wait here until those are taken, for up to a day",
            who.shown
        );
        say::note(json!({ "transfer": "waiting" }), &text);
    }
    Ok(())
}
