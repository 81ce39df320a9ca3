//! `--meet`: asks the user once, tells a running node, and says how the search for somebody stands.

use std::io::{self, IsTerminal};
use std::time::Duration;

use serde_json::json;
use tom::api::Code;
use tom::local_api::status::Status;
use tom::local_api::{self, Request};
use tom::{Address, Client, Invite};

use super::control::{self, Connection, patience};
use super::output::say;
use super::unlock::passphrase::is_background_job;
use super::{Common, Join, config};

pub(crate) const IS_BUILT: bool = cfg!(feature = "dht");
const LOOK_AGAIN: Duration = Duration::from_secs(2);
const QUESTION: &str = "\
Outside its own network, this invite works only if both ends meet through the BitTorrent DHT.
  - The DHT's nodes see that two IP addresses share a record. They see no name and no message.
  - Your provider or employer sees BitTorrent traffic.
  - Your contacts, and whoever uses your invite, can look up your IP address there.
    A block ends that for one person, and cancels the invites that they have used there.
    Any other invite works for a week, unless you cancel it with `tom invites`.
Meet through the DHT from now on? [y/N]";

/// Whether an invite is meant for other machines, and names nothing that works from another network.
pub(crate) fn is_needed_for(invite: &Invite) -> bool {
    let ips = invite.peer.ips_with_relays();
    !invite.peer.works_from_outside() && ips.iter().any(|ip| !ip.is_loopback())
}

/// Asks a person who has not decided yet, and saves the answer. A script is never asked.
pub(crate) fn ask(common: &Common) -> anyhow::Result<bool> {
    let is_terminal =
        io::stdin().is_terminal() && io::stdout().is_terminal() && io::stderr().is_terminal();
    let is_person = is_terminal && !common.json && !is_background_job();
    if !IS_BUILT || !is_person || common.api_file.is_some() || config::meet::is_decided(common)? {
        return Ok(false);
    }
    let agrees = say::ask(QUESTION)?;
    config::meet::save(common, agrees)?;
    Ok(agrees)
}

/// The same if one of these invites of others needs it.
fn ask_for<'a>(
    common: &Common,
    invites: impl IntoIterator<Item = &'a Invite>,
) -> anyhow::Result<bool> {
    let needs_it = |invite: &Invite| invite.peer.ticket().is_some() && is_needed_for(invite);
    Ok(invites.into_iter().any(needs_it) && ask(common)?)
}

/// For a command that is about to start a node.
pub(crate) fn before_start(common: &Common, join: &mut Join) -> anyhow::Result<()> {
    if IS_BUILT && !join.meet && !join.public {
        join.meet = ask_for(common, &join.invites)?;
    }
    Ok(())
}

/// For a command that uses the running node, perhaps with its recipient's invite.
pub(crate) async fn beside_node(
    common: &Common,
    join: &Join,
    invite: Option<&Invite>,
    node: &mut Connection,
) -> anyhow::Result<()> {
    if join.meet {
        join.ensure_no_dht_router()?;
        return turn_on(common, node).await;
    }
    let has_ticket = IS_BUILT && invite.is_some_and(|invite| invite.peer.ticket().is_some());
    if has_ticket && node.status().await?.rendezvous.is_none() && ask_for(common, invite)? {
        turn_on(common, node).await?;
    }
    Ok(())
}

/// Turns it on in the running node, and for later starts.
pub(crate) async fn turn_on(common: &Common, node: &mut Connection) -> anyhow::Result<()> {
    node.tell(&Request::Meet).await?;
    if IS_BUILT && common.api_file.is_none() {
        config::meet::save(common, true)?;
    }
    Ok(())
}

/// How the search for somebody stands, by its code.
#[expect(clippy::wildcard_enum_match_arm, reason = "a search has no other code")]
pub(crate) const fn progress(code: Code) -> &'static str {
    match code {
        Code::AwaitsDht => "cannot be found, since the DHT does not answer; is UDP blocked here?",
        Code::AwaitsPeer => {
            "is away, does not look for you with --meet, or one of your clocks is wrong"
        }
        Code::AwaitsRelay => {
            "is online, but your two NATs let no link through; join a node that both can reach"
        }
        _ => "is being looked for in the DHT",
    }
}

/// Until the command ends, says how the search for its recipient stands. `own` is the command's node, if it has one.
pub(crate) fn watch(common: &Common, own: Option<Client>, recipient: Address) {
    if !IS_BUILT {
        return;
    }
    let common = common.clone();
    tom::spawn(async move {
        let mut told = None;
        tokio::time::sleep(patience::USUAL_WAIT).await;
        while let Ok(Status {
            rendezvous: Some(rendezvous),
            ..
        }) = status(&common, own.as_ref()).await
        {
            if let Some(sought) = rendezvous
                .sought
                .iter()
                .find(|it| it.address.0 == recipient)
                && told.replace(sought.code) != Some(sought.code)
            {
                let text = format!("the recipient {}", progress(sought.code));
                say::note(json!({ "waiting": true, "code": sought.code }), &text);
            }
            tokio::time::sleep(LOOK_AGAIN).await;
        }
    });
}

async fn status(common: &Common, own: Option<&Client>) -> anyhow::Result<Status> {
    match own {
        Some(client) => status_of(client).await,
        None => Connection::running(common).await?.status().await,
    }
}

pub(crate) async fn status_of(client: &Client) -> anyhow::Result<Status> {
    control::read(&local_api::json::status(client).await?)
}
