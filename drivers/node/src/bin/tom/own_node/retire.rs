//! `tom retire` and `tom retired`: the way out of a key that is lost or stolen.

use std::io::{self, IsTerminal, Read};
use std::path::PathBuf;

use anyhow::ensure;
use clap::Args;
use serde_json::json;
use tom::api::{Address, reply, request};
use tom_engine::wire::retirement::Statement;

use super::backup::{self, BackupArgs};
use crate::shared::control::{Answer, Connection};
use crate::shared::host::Host;
use crate::shared::output::say;
use crate::shared::people::who::{self, Directory};
use crate::shared::{Common, DONE, WrongInput, decisions};

/// So many addresses fit into one request.
const TOLD_AT_ONCE: usize = 2_000;
const MAX_TEXT: u64 = 1 << 20;

#[derive(Debug, Args)]
#[command(
    after_help = "Without a statement or a backup, it retires this node's own key. Whoever hears of it sends nothing \
                  more to that key, and takes nothing from it. A thief still reaches whoever has not heard."
)]
pub(crate) struct RetireArgs {
    /// A text with a statement, which begins with tom-retired:, or `-` to read it from stdin
    #[arg(conflicts_with_all = ["backup", "print"])]
    statement: Vec<String>,
    /// Retire the key in this backup, and tell the people in it from this node
    #[arg(long, value_name = "FILE")]
    backup: Option<PathBuf>,
    /// Read the backup's passphrase from this file instead of asking. The variable TOM_PASSPHRASE works too
    #[arg(long, value_name = "FILE", requires = "backup")]
    passphrase_file: Option<PathBuf>,
    /// Only print the statement, to keep on paper for later. Nothing is retired yet
    #[arg(long, conflicts_with_all = ["tell", "stop_telling", "yes"])]
    print: bool,
    /// With a statement or a backup: tell this address, name or invite too, until they have proven it
    #[arg(long, value_name = "WHO")]
    tell: Vec<String>,
    /// With a statement or a backup: give up on those who have not proven it
    #[arg(long, conflicts_with = "tell")]
    stop_telling: bool,
    /// Do not ask, although it cannot be undone
    #[arg(long)]
    yes: bool,
}

/// A statement, and whom to give it to.
struct Plan {
    statement: Statement,
    tell: Vec<Address>,
    /// Where some of them are.
    invites: Vec<String>,
    /// What a backup calls them.
    petnames: Vec<(String, tom::Address)>,
}

pub(crate) async fn run(common: &Common, args: RetireArgs) -> anyhow::Result<u8> {
    let mut plan = plan(common, &args).await?;
    let address = plan.statement.key().to_string();
    let statement = plan.statement.to_text();
    if args.print {
        common.report(
            json!({ "address": address, "statement": statement }),
            &statement,
        );
        say::note(
            json!({ "retired": false }),
            "nothing is retired yet. Keep this on paper, away from this machine: whoever has it can retire the key, for good",
        );
        return Ok(DONE);
    }
    for text in &args.tell {
        let who = who::find(common, text).await?;
        plan.tell.push(who.address.into());
        plan.invites.extend(who.invite.map(|it| it.to_string()));
    }
    if args.stop_telling {
        (plan.tell, plan.invites) = (Vec::new(), Vec::new());
    }
    let mut people = Directory::open(&common.dir()?, Vec::new())?;
    let is_own = args.statement.is_empty() && args.backup.is_none();
    if !args.yes {
        let who = if is_own {
            format!("this node's OWN key, {address}")
        } else {
            people.name_and_address(&address)
        };
        confirm(&who, plan.tell.len())?;
    }
    if is_own {
        // The node knows them all, and who has heard already.
        plan.tell.clear();
    }
    let host = Host::for_settings(common).await?;
    let mut node = host.talk().await?;
    let retired = carry_out(&mut node, &plan, args.stop_telling).await;
    drop(node);
    let is_running = host.own().is_none();
    host.end().await;
    let retired = retired?;
    take_over_names(common, &plan)?;
    people.reread_petnames()?;
    common.report(&retired, describe(&retired, &people));
    if let Some(given_up) = &retired.given_up {
        say::note(json!({ "given_up": given_up }), given_up);
    }
    if is_open(&retired) {
        say_what_to_do(is_running);
    }
    Ok(DONE)
}

fn is_open(retired: &reply::Retirement) -> bool {
    !retired.untold.is_empty() || retired.recalling_at > 0
}

fn say_what_to_do(is_running: bool) {
    let node = if is_running {
        "keep the node running"
    } else {
        "start `tom node`"
    };
    let text = format!(
        "{node}, in their network, so that it can tell them; `tom retired` shows who is left"
    );
    say::note(json!({ "running": is_running }), &text);
}

/// Gives those who are told their names from the backup, unless the name or the person has another here.
fn take_over_names(common: &Common, plan: &Plan) -> anyhow::Result<()> {
    let mut names = who::names(&common.dir()?)?;
    for (name, address) in &plan.petnames {
        let is_free = names.get(name).is_none() && names.of(address).is_none();
        if is_free && plan.tell.contains(&(*address).into()) {
            names.set(name, *address)?;
        }
    }
    Ok(())
}

async fn plan(common: &Common, args: &RetireArgs) -> anyhow::Result<Plan> {
    let mut petnames = Vec::new();
    let (text, tell, invites) = if let Some(file) = &args.backup {
        let file = BackupArgs::new(file.clone(), args.passphrase_file.clone());
        let found = backup::sign_retirement(&file)?;
        petnames = found.petnames;
        (found.signed.statement, found.signed.untold, found.invites)
    } else if args.statement.is_empty() {
        // On a new node these are meant for the old key, and must not cost the new one.
        ensure!(
            args.tell.is_empty() && !args.stop_telling,
            WrongInput(
                "say which key: give its statement, as `tom retired` prints it, or --backup FILE"
                    .into()
            )
        );
        let dir = common.dir()?;
        let runs = Connection::find(common).await?.is_some();
        ensure!(
            runs || dir.join("identity").exists(),
            WrongInput(format!(
                "there is no identity in {}; give a statement, or --backup FILE",
                dir.display()
            ))
        );
        let signed = decisions::read(common, request::SignRetirement::new()).await?;
        let mut tell = signed.typed.untold;
        // A store that is only read does not have the names.
        let named = who::names(&dir)?;
        tell.extend(named.iter().map(|(_, it)| Address::from(*it)));
        tell.sort_by_key(|it| it.0);
        tell.dedup();
        (signed.typed.statement, tell, Vec::new())
    } else if args.statement == ["-"] {
        let mut bytes = Vec::new();
        io::stdin().take(MAX_TEXT).read_to_end(&mut bytes)?;
        (tom_host::text::decode_lossy(&bytes), Vec::new(), Vec::new())
    } else {
        (args.statement.join(" "), Vec::new(), Vec::new())
    };
    let why = if Statement::is_meant(&text) {
        "that statement is cut off, mistyped or forged; nothing has changed"
    } else {
        "that is no statement, which begins with tom-retired:. Only a key's holder can make one; `tom block` shuts anybody out"
    };
    let statement = Statement::find(&text).ok_or(WrongInput(why.into()))?;
    Ok(Plan {
        statement,
        tell,
        invites,
        petnames,
    })
}

fn confirm(who: &str, to_tell: usize) -> anyhow::Result<()> {
    let told = match to_tell {
        0 => String::new(),
        1 => ", and one person is told".into(),
        count => format!(", and {count} people are told"),
    };
    let effect = format!("This retires {who}{told}. It is final: nobody can undo it");
    ensure!(
        io::stdin().is_terminal(),
        WrongInput(format!("{effect}. If you mean that, add --yes"))
    );
    let agrees = say::ask(&format!("{effect}. Go on? [y/N]"))?;
    ensure!(agrees, "nothing has changed");
    Ok(())
}

async fn carry_out(
    node: &mut Connection,
    plan: &Plan,
    stop_telling: bool,
) -> anyhow::Result<Answer<reply::Retirement>> {
    let retire = || request::Retire::new(plan.statement.to_text());
    let mut chunks = plan.tell.chunks(TOLD_AT_ONCE);
    let first = retire().tell(chunks.next().unwrap_or_default().into());
    let mut retired = node
        .call_with_json(first.stop_telling(stop_telling))
        .await?;
    for chunk in chunks {
        retired = node.call_with_json(retire().tell(chunk.into())).await?;
    }
    for invite in &plan.invites {
        if let Err(why) = node.call(request::Join::new(invite.clone())).await {
            let text = format!("{invite} is not dialled, so only relays can tell them: {why:#}");
            say::note(json!({ "not_dialled": invite }), &text);
        }
    }
    Ok(retired)
}

fn describe(retired: &reply::Retirement, people: &Directory) -> String {
    let name = |address: &Address| people.name_and_address(&address.to_string());
    let mut lines = vec![
        format!(
            "{} is retired",
            who::without_suffix(&name(&retired.address))
        ),
        format!("  {}", retired.statement),
    ];
    if retired.recalling_at > 0 {
        lines.push(
            "  holders may still have your mail for it, until they confirm its recall or it expires".into(),
        );
    }
    for peer in &retired.untold {
        let state = if retired.declining.contains(peer) {
            "does not know that key, or has no room for the statement: send them its text"
        } else {
            "has not proven that they have heard"
        };
        lines.push(format!("  {} {state}", name(peer)));
    }
    lines.join("\n")
}

pub(crate) async fn list(common: &Common) -> anyhow::Result<u8> {
    let mut all = decisions::list(common, request::Retirements::new()).await?;
    if !all.is_empty() && Connection::find(common).await?.is_none() {
        // A store that is only read does not say how the recalls stand.
        let host = Host::for_settings(common).await?;
        let whole = (host.talk().await?)
            .call_with_json(request::Retirements::new())
            .await;
        host.end().await;
        all = whole?.into_items();
        if all.iter().any(|it| is_open(it)) {
            say_what_to_do(false);
        }
    }
    let people = Directory::open(&common.dir()?, Vec::new())?;
    for retired in all {
        common.report(&retired, describe(&retired, &people));
    }
    Ok(DONE)
}
