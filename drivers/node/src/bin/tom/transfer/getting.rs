//! `tom get`.

use std::io::IsTerminal;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{bail, ensure};
use clap::Args;
use tom::api::from_json::Named;
use tom::api::reply::Transfer;
use tom::api::{Hex, TransferState, request};

use super::session::Session;
use super::watch::Watch;
use super::{LOOK_AGAIN, begun_in, check, describe, finish, is_hidden, piped, whole_folder};
use crate::control::Answer;
use crate::host::Host;
use crate::who::{self, Directory, Who};
use crate::{Common, DONE, Join, WrongInput, failed, say};

/// The hexadecimal digits in a transfer's id.
const ID_DIGITS: usize = 16;
/// A sender of many paths offers the next within this time, once it hears that one has arrived.
const NEXT_OFFER: Duration = Duration::from_secs(1);

#[derive(Debug, Args)]
#[command(
    after_help = "Nothing is written until you name an offer, nor outside the folder or over an existing file. A transfer resumes by \
    itself whenever both nodes run.\n\nExit code 3: interrupted before it was whole."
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

/// A transfer that only a new offer can mend says so in its error.
fn can_resume(transfer: &Transfer) -> bool {
    let why = transfer.error.as_deref().unwrap_or_default();
    let needs_offer = why.ends_with("sent again") || why.ends_with("ask for the file again");
    transfer.state == TransferState::Failed && !needs_offer
}

async fn list(common: &Common) -> anyhow::Result<u8> {
    let host = Host::for_settings(common).await?;
    let all = async { Session::open(common, &host).await?.transfers().await }.await;
    let is_offline = host.own().is_some();
    host.end().await;
    let all = all?;
    let people = Directory::open(&common.dir()?, Vec::new())?;
    for transfer in &all {
        if common.json {
            say::line(people.json_about(&transfer.peer, &transfer.json));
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
    WrongInput("there is no such offer; `tom get` lists them".into()).into()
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
        self.take(transfer, &sender).await
    }

    /// Takes what the sender offers, also meanwhile. One that fails stops no other, and gives the exit code.
    async fn take_all_from(&mut self, who: &Who) -> anyhow::Result<u8> {
        let mut code = DONE;
        let mut offers = self.first_offers(who).await?;
        while !offers.is_empty() {
            for offer in offers {
                self.tried.push(offer.id.clone());
                if let Err(error) = self.take(offer, &who.shown).await {
                    code = failed(self.session.common.json, &error);
                }
                if self.args.stdout {
                    return Ok(code);
                }
            }
            if self.args.cancel {
                break;
            }
            offers = self.untried_offers(who).await?;
            if offers.is_empty() && self.tried.len() > 1 {
                tokio::time::sleep(NEXT_OFFER).await;
                offers = self.untried_offers(who).await?;
            }
        }
        Ok(code)
    }

    /// Waits until there is one, unless they are to be cancelled.
    async fn first_offers(&mut self, who: &Who) -> anyhow::Result<Vec<Answer<Transfer>>> {
        let mut offers = self.untried_offers(who).await?;
        if !offers.is_empty() {
            return Ok(offers);
        }
        if self.args.cancel {
            return Err(no_such_offer());
        }
        if !self.session.common.json {
            say::aside(format_args!("waiting for an offer from {}", who.shown));
        }
        while offers.is_empty() {
            tokio::time::sleep(LOOK_AGAIN).await;
            offers = self.untried_offers(who).await?;
        }
        Ok(offers)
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

    async fn take(&mut self, transfer: Answer<Transfer>, sender: &str) -> anyhow::Result<()> {
        let common = self.session.common;
        if self.args.cancel {
            return self.cancel(&transfer).await;
        }
        let transfer = self.fetch(transfer, sender).await?;
        let path = transfer.path.clone().unwrap_or_default();
        if self.args.stdout {
            ensure!(
                std::path::Path::new(&path).exists(),
                "{} has been fetched already, and no copy is left; ask for it again",
                describe(&transfer)
            );
            piped::print(common, path).await?;
            say::aside(format_args!("got {}", describe(&transfer)));
        } else if !common.json {
            let path = say::printable(&path);
            say::line(format_args!("got {}: {path}", describe(&transfer)));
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

    /// Accepts or resumes a transfer, unless it moves or is done already, and shows it until it has ended.
    async fn fetch(
        &mut self,
        mut transfer: Answer<Transfer>,
        sender: &str,
    ) -> anyhow::Result<Transfer> {
        if !matches!(transfer.state, TransferState::Moving | TransferState::Done) {
            let get = request::GetFile::new(transfer.id.clone(), self.folder_for(&transfer)?);
            transfer = self.session.ask(get.rename(self.args.rename)).await?;
        }
        let mut watch = Watch::new(self.session.common.json, sender.into())?;
        watch.add(transfer);
        let transfer = watch.next(&mut self.session, |_| false).await?;
        let Err(error) = check(&transfer) else {
            return Ok(transfer);
        };
        let id = &transfer.id;
        if super::needs_other_name(&error) {
            bail!(
                "{error}. Then `tom get {id}` goes on. With --rename it gets another name instead, and --cancel declines it"
            );
        }
        if can_resume(&transfer) {
            bail!("{error}. Then `tom get {id}` goes on");
        }
        Err(error)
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
