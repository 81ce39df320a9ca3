//! `tom invites`: lists and cancels the invites that have a secret.

use clap::Args;
use tom::api::reply::OpenInvite;
use tom::api::request;

use crate::shared::control::Connection;
use crate::shared::decisions::list;
use crate::shared::host::Host;
use crate::shared::open_invites::{gone, open};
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

fn users(invite: &OpenInvite, people: &Directory) -> String {
    let line = |user: &tom::api::Address| {
        format!("\n  used by {}", people.name_and_address(&user.to_string()))
    };
    invite.used_by.iter().map(line).collect()
}
