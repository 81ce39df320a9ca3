//! `tom get`.

use std::io::IsTerminal;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::ensure;
use clap::Args;
use serde_json::json;
use tokio::time::Instant;
use tom::api::reply::Transfer;
use tom::api::{Code, Hex, TransferState, request};

use super::session::Session;
use super::watch::Watch;
use super::{MAX_AT_ONCE, begun_in, check, code_of, describe, finish, piped, whole_folder};
use crate::shared::control::Connection;
use crate::shared::control::{Answer, patience};
use crate::shared::decisions;
use crate::shared::host::Host;
use crate::shared::output::say::{self, failed};
use crate::shared::output::text::is_hidden;
use crate::shared::people::who::{self, Directory, Who};
use crate::shared::{Common, DONE, Join, NOT_PROVEN, WrongInput};

/// The hexadecimal digits in a transfer's id.
const ID_DIGITS: usize = 16;
/// An offer that is announced has this long to come.
const ANNOUNCED_OFFER: Duration = Duration::from_secs(60);

#[derive(Debug, Args)]
#[command(
    after_help = "Nothing is written until you name an offer, nor outside the folder or over an existing file. A transfer resumes by \
    itself whenever both nodes run.\n\nExit code 3: interrupted before it was whole, or the sender has announced more than has come."
)]
pub(crate) struct GetArgs {
    /// The id of an offer, or a sender to take all their offers or wait for the next. A name that begins with a dot is taken only by its id. Without either, offers and transfers are listed
    which: Option<String>,
    /// The folder to write into, which is made if it is missing [default: the one that holds what has arrived earlier, or the current one]
    #[arg(long, value_name = "DIR")]
    into: Option<PathBuf>,
    /// Where a name is taken, or the disk cannot hold it, choose another such as `scan (1).pdf`, and so keep both files
    #[arg(long, requires = "which")]
    rename: bool,
    /// Write one file to stdout once all of it has arrived, and keep no copy
    #[arg(long, requires = "which", conflicts_with_all = ["into", "rename", "cancel"])]
    stdout: bool,
    /// Decline instead, or end a transfer. An id may also be that of one which you send
    #[arg(long, requires = "which")]
    cancel: bool,
    #[command(flatten)]
    join: Join,
}

fn can_resume(transfer: &Transfer) -> bool {
    transfer.state == TransferState::Failed && code_of(transfer) != Code::SourceChanged
}

async fn list(common: &Common) -> anyhow::Result<u8> {
    let is_offline = Connection::find(common).await?.is_none();
    let all = decisions::read(common, request::Transfers::new()).await?;
    let all = all.into_items();
    let people = Directory::open(&common.dir()?, Vec::new())?;
    for transfer in &all {
        let way = if transfer.outgoing { "to" } else { "from" };
        let peer = people.full_name(&transfer.peer.to_string());
        let what = describe(transfer);
        let state = super::state_of(transfer);
        let text = format!("{}  {what} {way} {peer}, {state}", transfer.id);
        common.report(people.json_about(&transfer.peer, &transfer.json), text);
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
    // A sender's bytes could control a terminal.
    let is_stdout_free = !common.json && !std::io::stdout().is_terminal();
    ensure!(
        !args.stdout || is_stdout_free,
        WrongInput(
            "--stdout needs a pipe or a file, and no --json; write `tom get WHO --stdout > FILE`"
                .into()
        )
    );
    let is_id = which.len() == ID_DIGITS && which.bytes().all(|digit| digit.is_ascii_hexdigit());
    let who = if is_id {
        None
    } else {
        let who = who::recipient(common, &args.join, which, who::Bare::Refused).await;
        if who.is_err() && !common.json {
            say::aside("tom: name a sender, or an offer's whole id from the list of `tom get`");
        }
        Some(who?)
    };
    let into = whole_folder(args.into.as_deref().unwrap_or(".".as_ref()))?;
    let host = match &who {
        Some(who) => Host::open(common, &args.join, who).await?,
        None => Host::alone(common, &args.join).await?,
    };
    finish(host, async |host| {
        let mut getter = Getter {
            session: Session::open(common, host).await?,
            args: &args,
            into,
            tried: Vec::new(),
            left_out: Vec::new(),
        };
        piped::sweep(&mut getter.session).await?;
        if let Some(who) = &who {
            return getter.take_all_from(who).await;
        }
        getter.take_one(which).await?;
        Ok(DONE)
    })
    .await
}

fn no_such_offer() -> anyhow::Error {
    tom::local_api::Failure::input(
        Code::NotFound,
        "there is no such offer; `tom get` lists them",
    )
    .into()
}

struct Getter<'a> {
    session: Session<'a>,
    args: &'a GetArgs,
    /// The whole path of `--into`, or of the current folder.
    into: String,
    /// The transfers that this command has taken up, whatever came of them.
    tried: Vec<Hex>,
    /// The offers with hidden names of which it has told the user.
    left_out: Vec<Hex>,
}

impl Getter<'_> {
    async fn take_one(&mut self, id: &str) -> anyhow::Result<()> {
        let mut transfers = self.session.transfers().await?;
        transfers.retain(|transfer| {
            transfer.id.to_string().eq_ignore_ascii_case(id)
                && (self.args.cancel || !transfer.outgoing)
        });
        let transfer = transfers.pop().ok_or_else(no_such_offer)?;
        let people = Directory::open(&self.session.common.dir()?, Vec::new())?;
        let sender = people.name(&transfer.peer.to_string());
        self.take(transfer, sender).await
    }

    async fn take_all_from(&mut self, who: &Who) -> anyhow::Result<u8> {
        let mut offers = self.untried_offers(who).await?;
        if offers.is_empty() {
            ensure!(!self.args.cancel, no_such_offer());
            if !self.session.common.json {
                say::aside(format_args!("waiting for an offer from {}", who.shown));
            }
            offers = self.next_offers(who, Duration::MAX).await?;
        }
        if self.args.stdout {
            offers.truncate(1);
        } else if !self.args.cancel {
            return self.fetch_all(who, offers).await;
        }
        for offer in offers {
            self.take(offer, who.shown.clone()).await?;
        }
        Ok(DONE)
    }

    /// Fetches these offers side by side, and those that follow. One that fails stops no other, and gives the exit code.
    async fn fetch_all(
        &mut self,
        who: &Who,
        mut offers: Vec<Answer<Transfer>>,
    ) -> anyhow::Result<u8> {
        let json = self.session.common.json;
        let mut watch = Watch::new(json, who.shown.clone())?;
        let mut code = DONE;
        let mut announced = 0;
        while watch.count() > 0 || !offers.is_empty() {
            for offer in offers {
                // Two of one name would both find it free.
                if watch.count() == MAX_AT_ONCE || watch.has_name(&offer.name) {
                    break;
                }
                self.tried.push(offer.id.clone());
                match self.accept(offer).await {
                    Ok(transfer) => watch.add(transfer),
                    Err(error) => code = watch.suspend(|| failed(&error)),
                }
            }
            watch.look(&mut self.session).await?;
            while let Some(transfer) = watch.take_oldest() {
                announced = transfer.more as usize;
                if let Err(error) = watch.suspend(|| self.report(&transfer)) {
                    code = watch.suspend(|| failed(&error));
                }
            }
            let wait = match watch.count() {
                0 if announced > self.left_out.len() => ANNOUNCED_OFFER,
                _ => Duration::ZERO,
            };
            let why = "waiting for more that the sender has announced";
            offers = patience::explain(why, self.next_offers(who, wait)).await?;
        }
        if code == DONE && announced > self.left_out.len() {
            let text =
                format!("{announced} more are announced, but not offered yet; run this again");
            say::note(json!({ "more": announced, "code": Code::Unproven }), &text);
            return Ok(NOT_PROVEN);
        }
        Ok(code)
    }

    /// Waits until there is one.
    async fn next_offers(
        &mut self,
        who: &Who,
        patience: Duration,
    ) -> anyhow::Result<Vec<Answer<Transfer>>> {
        let began = Instant::now();
        loop {
            let offers = self.untried_offers(who).await?;
            let left = patience.saturating_sub(began.elapsed());
            if !offers.is_empty() || left.is_zero() {
                return Ok(offers);
            }
            self.session.wait(left).await;
        }
    }

    /// What is still to come from a sender. That includes what has failed here, since its sender waits for it.
    async fn untried_offers(&mut self, who: &Who) -> anyhow::Result<Vec<Answer<Transfer>>> {
        let mut offers = self.session.transfers().await?;
        offers.retain(|transfer| {
            let is_to_come = matches!(
                transfer.state,
                TransferState::Offered | TransferState::Moving
            ) || can_resume(transfer);
            let is_theirs = transfer.peer.0 == who.address && !transfer.outgoing;
            is_theirs && is_to_come && !self.tried.contains(&transfer.id)
        });
        if !self.args.cancel {
            self.left_out = leave_out_hidden(&mut offers, &self.left_out);
        }
        Ok(offers)
    }

    async fn take(&mut self, transfer: Answer<Transfer>, sender: String) -> anyhow::Result<()> {
        if self.args.cancel {
            return self.cancel(&transfer).await;
        }
        let mut watch = Watch::new(self.session.common.json, sender)?;
        watch.add(self.accept(transfer).await?);
        let transfer = loop {
            match watch.take_oldest() {
                Some(transfer) => break transfer,
                None => watch.look(&mut self.session).await?,
            }
        };
        drop(watch);
        self.report(&transfer)?;
        if self.args.stdout {
            piped::print(
                self.session.common,
                transfer.path.clone().unwrap_or_default(),
            )
            .await?;
            say::aside(format_args!("got {}", describe(&transfer)));
        }
        Ok(())
    }

    async fn cancel(&mut self, transfer: &Transfer) -> anyhow::Result<()> {
        let cancel = request::CancelTransfer::new(transfer.id.clone());
        let cancelled = self.session.ask(cancel).await?;
        if self.session.common.json {
            say::line(cancelled);
        } else {
            say::line(format_args!("cancelled {}", describe(transfer)));
        }
        Ok(())
    }

    fn folder_for(&self, transfer: &Transfer) -> anyhow::Result<String> {
        let common = self.session.common;
        if self.args.stdout {
            let what = describe(transfer);
            ensure!(
                transfer.files == 1,
                WrongInput(format!("{what} is a folder; get it without --stdout"))
            );
            return piped::folder(common, &transfer.id.to_string());
        }
        Ok(match begun_in(transfer.path.as_deref(), transfer.done) {
            Some(begun) if self.args.into.is_none() && !piped::holds(common, begun) => begun.into(),
            Some(_) | None => self.into.clone(),
        })
    }

    /// Accepts or resumes a transfer, unless it moves or is done already.
    async fn accept(&mut self, transfer: Answer<Transfer>) -> anyhow::Result<Answer<Transfer>> {
        if matches!(transfer.state, TransferState::Moving | TransferState::Done) {
            let path = Path::new(transfer.path.as_deref().unwrap_or_default());
            let what = describe(&transfer);
            ensure!(
                transfer.state == TransferState::Moving || path.exists(),
                "{what} has been fetched already, and no copy is left; ask for it again"
            );
            ensure!(
                self.args.into.is_none() || path.starts_with(&self.into),
                "{what} has been accepted already, as {}",
                super::shown_path(path)
            );
            return Ok(transfer);
        }
        let get = request::GetFile::new(transfer.id.clone(), self.folder_for(&transfer)?);
        self.session.ask(get.rename(self.args.rename)).await
    }

    /// Says how a transfer has ended.
    fn report(&self, transfer: &Transfer) -> anyhow::Result<()> {
        if let Err(mut error) = check(transfer) {
            if can_resume(transfer) {
                let advice = format!(". Then `tom get {}` goes on", transfer.id);
                error = say::advise(error, code_of(transfer), &advice);
            }
            let advice = ". With --rename it gets another name instead, and --cancel declines it";
            return Err(say::advise(error, Code::NameTaken, advice));
        }
        if !self.args.stdout && !self.session.common.json {
            let path = say::printable(transfer.path.as_deref().unwrap_or_default());
            say::line(format_args!("got {}: {path}", describe(transfer)));
        }
        Ok(())
    }
}

/// Takes out the offers with hidden names, and returns their ids. It tells the user of those that are not `known`.
fn leave_out_hidden(transfers: &mut Vec<Answer<Transfer>>, known: &[Hex]) -> Vec<Hex> {
    let needs_id = |transfer: &mut Answer<Transfer>| {
        transfer.state != TransferState::Moving && is_hidden(&transfer.name)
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
