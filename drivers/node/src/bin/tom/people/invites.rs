//! `tom invites`: lists and cancels the invites that have a secret, and says which of them a block has cancelled.

use clap::Args;
use tom::Address;
use tom::api::reply::OpenInvite;
use tom::api::request;

use crate::shared::control::{Answer, Connection};
use crate::shared::decisions::list;
use crate::shared::host::Host;
use crate::shared::output::say;
use crate::shared::people::who::Directory;
use crate::shared::{Common, DONE};

const WHAT_STAYS: &str = "a cancelled invite still has your address, and the IP addresses and relays that are written in \
                          it. Whoever reaches you there can write to you, and those who have met you stay in touch";

#[derive(Debug, Args)]
#[command(
    after_help = "Only an invite that was made with --meet and without --at has a secret, with which its holders find \
                  you through the DHT for a week. Any other only says where you are, and cannot be cancelled."
)]
pub(crate) struct InvitesArgs {
    /// End the secret of this invite, or of `all`; may be given several times
    #[arg(long, value_name = "ID|INVITE|all")]
    cancel: Vec<String>,
}

pub(crate) async fn run(common: &Common, args: InvitesArgs) -> anyhow::Result<u8> {
    if args.cancel.is_empty() {
        let people = Directory::open(&common.dir()?, Vec::new())?;
        for invite in list(common, request::Invites::new()).await? {
            let now = tom_host::clock::unix().as_secs();
            let left = say::span(invite.expires.saturating_sub(now));
            let text = format!("{}  for {left}{}", invite.id, users(&invite, &people));
            common.report(invite, text);
        }
        return Ok(DONE);
    }
    let host = Host::for_settings(common).await?;
    let result = async { cancel(common, &mut host.talk().await?, args.cancel).await }.await;
    host.end().await;
    result.map(|()| DONE)
}

async fn cancel(common: &Common, node: &mut Connection, named: Vec<String>) -> anyhow::Result<()> {
    let before = open(node).await?;
    let named = if named.iter().any(|word| word == "all") {
        before.iter().map(|invite| invite.id.clone()).collect()
    } else {
        named
    };
    if named.is_empty() && !common.json {
        say::aside("no invite is open");
    }
    // One that has lapsed must not leave the later ones open.
    let mut result = Ok(());
    for invite in named {
        let answer = node.call(request::CancelInvite::new(invite)).await;
        result = result.and(answer.map(drop));
    }
    let people = Directory::open(&common.dir()?, Vec::new())?;
    let cancelled = gone(before, &open(node).await?);
    let is_any = !cancelled.is_empty();
    for invite in cancelled {
        let text = format!("cancelled {}{}", invite.id, users(&invite, &people));
        common.report(invite, text);
    }
    if is_any && !common.json {
        say::aside(format_args!("tom: {WHAT_STAYS}"));
    }
    result
}

/// Blocks somebody. Returns the node's answer, and what the user has to know about their invites.
pub(crate) async fn block(
    node: &mut Connection,
    address: Address,
) -> anyhow::Result<(serde_json::Value, Option<String>)> {
    // A node of release 0.6 lists none, and cancels none.
    let before = open(node).await.unwrap_or_default();
    let request = request::Block::new(address.into());
    let answer = node.call_for_json(request.into()).await?;
    let left = open(node).await.unwrap_or_default();
    let mut notes = Vec::new();
    for invite in gone(before, &left) {
        let others = invite.used_by.iter().filter(|user| user.0 != address);
        let others: Vec<String> = others.map(ToString::to_string).collect();
        notes.push(format!("your invite {} is cancelled", invite.id));
        if !others.is_empty() {
            notes.push(format!(
                "it was also used by {}, who can still find you if you have met",
                others.join(", ")
            ));
        }
    }
    if !left.is_empty() {
        notes.push(
            "whoever has an invite that `tom invites` lists can still find you, under any identity"
                .into(),
        );
    }
    Ok((answer, (!notes.is_empty()).then(|| notes.join("; "))))
}

async fn open(node: &mut Connection) -> anyhow::Result<Vec<Answer<OpenInvite>>> {
    let answer = node.call_with_json(request::Invites::new()).await?;
    Ok(answer.into_items())
}

fn gone(
    mut before: Vec<Answer<OpenInvite>>,
    after: &[Answer<OpenInvite>],
) -> Vec<Answer<OpenInvite>> {
    before.retain(|invite| after.iter().all(|other| other.id != invite.id));
    before
}

fn users(invite: &OpenInvite, people: &Directory) -> String {
    let line = |user: &tom::api::Address| {
        format!("\n  used by {}", people.name_and_address(&user.to_string()))
    };
    invite.used_by.iter().map(line).collect()
}
