//! `tom block` and `tom unblock`.

use clap::Subcommand;
use serde_json::json;
use tom::Address;
use tom::api::request;

use crate::shared::decisions::{change, list};
use crate::shared::people::who::{self, Directory};
use crate::shared::{Common, DONE};

#[derive(Debug, Subcommand)]
pub(crate) enum What {
    /// Take nothing more from somebody, without telling them; or list whom you have blocked
    Block {
        /// An address or a name
        who: Option<String>,
    },
    /// Lift a block
    Unblock {
        /// An address or a name
        who: String,
    },
}

pub(crate) async fn run(common: &Common, what: What) -> anyhow::Result<u8> {
    match what {
        What::Block { who: None } => list_blocked(common).await?,
        What::Block { who: Some(who) } => {
            let who = who::find(common, &who).await?;
            let done = format!("{} is blocked; `tom unblock` lifts that", who.in_full());
            block(common, who.address, done).await?;
        }
        What::Unblock { who } => {
            let who = who::find(common, &who).await?;
            let done = format!("{} is not blocked", who.in_full());
            change(
                common,
                request::Unblock::new(who.address.into()).into(),
                done,
            )
            .await?;
        }
    }
    Ok(DONE)
}

#[cfg(feature = "cli")]
async fn block(common: &Common, address: Address, done: String) -> anyhow::Result<()> {
    use crate::shared::host::Host;
    use crate::shared::open_invites;
    use crate::shared::output::say;

    let host = Host::for_settings(common).await?;
    let blocked = async { open_invites::block(&mut host.talk().await?, address).await }.await;
    host.end().await;
    let (answer, about_invites) = blocked?;
    common.report(answer, done);
    if let Some(text) = about_invites {
        say::note(json!({ "invites": true }), &text);
    }
    Ok(())
}

/// A router's invites have no secret.
#[cfg(not(feature = "cli"))]
async fn block(common: &Common, address: Address, done: String) -> anyhow::Result<()> {
    change(common, request::Block::new(address.into()).into(), done).await
}

async fn list_blocked(common: &Common) -> anyhow::Result<()> {
    let blocked = list(common, request::Blocked::new()).await?;
    let people = Directory::open(&common.dir()?, Vec::new())?;
    for address in blocked {
        let text = people.name_and_address(&address.typed.to_string());
        common.report(json!({ "address": address.json }), text);
    }
    Ok(())
}
