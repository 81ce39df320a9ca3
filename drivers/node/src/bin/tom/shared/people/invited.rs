//! Joining by an invite: store the friend's name, and say so if they do not answer.

use std::path::Path;
use std::time::Duration;

use serde_json::json;
use tom::local_api::status::Status;
use tom::names::claimed;
use tom::{Client, Invite};

use super::who;
use crate::shared::output::say::{self, note};

/// An invite is reported as unanswered after this long.
const PATIENCE: Duration = Duration::from_secs(5);
/// How often the links are checked until then.
const POLL: Duration = Duration::from_millis(10);

/// What the user does with an invite.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Use {
    Joins,
    /// It may be a stranger's, so its name does not become the user's own.
    Answers,
}

/// Stores the names in the invites that the user joins by.
pub(crate) fn store_names(dir: &Path, invites: &[Invite]) {
    for invite in invites {
        store_name(dir, invite, Use::Joins);
    }
}

/// Stores the name in an invite that the user writes to.
pub(crate) fn store_answered(dir: &Path, invite: &Invite) {
    store_name(dir, invite, Use::Answers);
}

/// A failure is printed and stops nothing.
fn store_name(dir: &Path, invite: &Invite, how: Use) {
    if let Err(error) = name(dir, invite, how) {
        say::error(&error);
    }
}

/// Keeps the inviter's claimed name, unless it could be mistaken for somebody else's.
fn name(dir: &Path, invite: &Invite, how: Use) -> anyhow::Result<()> {
    let address = invite.peer.address;
    let mut names = who::names(dir)?;
    let Some(theirs) = &invite.name else {
        return Ok(());
    };
    let is_answered = names.answered().any(|(_, other)| *other == address);
    if names.of(&address).is_some() || (how == Use::Answers && is_answered) {
        return Ok(());
    }
    tom::private_dir(dir)?;
    let shown = claimed(theirs, &address);
    let name = petname(&shown);
    let other = names.mistaken_for(&name, &address);
    let mut fields = json!({ "address": address.to_string() });
    let text = if let Some(other) = other.or_else(|| names.mistaken_for(theirs, &address)) {
        fields["looks_like"] = json!(other);
        format!(
            "whoever made this invite calls themselves {shown}, which looks like your `{other}`, who is somebody \
             else; name them with `tom name NAME {address}`"
        )
    } else if how == Use::Answers && names.set_answered(&name, address).is_ok() {
        fields["name"] = json!(name);
        fields["claimed"] = json!(true);
        let mut claims = names.answered();
        if claims.any(|(claim, other)| claim == name && *other != address) {
            format!(
                "another invite has claimed the name `{name}` too, so it means nobody until you say \
                 `tom name {name} ADDRESS`; this one is of {address}"
            )
        } else {
            format!(
                "whoever made this invite calls themselves {shown}: `tom chat {name}`. If you know them, make the \
                 name yours with `tom name {name} {address}`"
            )
        }
    } else if how == Use::Joins && names.set(&name, address).is_ok() {
        fields["name"] = json!(name);
        format!("whoever made this invite is `{name}` here: `tom chat {name}`")
    } else {
        format!("{shown} made this invite; name them with `tom name NAME {address}`")
    };
    note(fields, &text);
    Ok(())
}

/// The petname in a claimed name: without its mark, and one word.
fn petname(claimed: &str) -> String {
    let name = claimed.rsplit_once('·').map_or(claimed, |(name, _)| name);
    let words: Vec<&str> = name.split_whitespace().collect();
    let name = words.join("-").replace('\'', "");
    name.trim_start_matches(|c: char| !c.is_alphanumeric())
        .into()
}

/// Waits a few seconds for links to the makers of these invites. Returns the invites still without one.
pub(crate) async fn unanswered(client: &Client, mut invites: Vec<Invite>) -> Vec<Invite> {
    let end = tokio::time::Instant::now() + PATIENCE;
    invites.retain(|invite| invite.peer.address != client.address());
    while let Ok(status) = client.report().await {
        invites.retain(|invite| !status.links.iter().any(|link| reaches(link, invite)));
        if invites.is_empty() || end <= tokio::time::Instant::now() {
            return invites;
        }
        tokio::time::sleep(POLL).await;
    }
    Vec::new()
}

/// Whether a link goes to the maker of an invite, or to one of the relays that it names.
fn reaches(link: &tom::LinkStatus, invite: &Invite) -> bool {
    let mut relays = invite.peer.relays();
    link.peer == invite.peer.address || relays.any(|relay| relay.address == link.peer)
}

/// Prints which of these invites nobody answers.
pub(crate) async fn watch(client: Client, invites: Vec<Invite>) {
    for invite in unanswered(&client, invites).await {
        if let Ok(status) = crate::shared::meet::status_of(&client).await {
            say_unanswered(&invite, &status);
        }
    }
}

pub(crate) fn say_unanswered(Invite { peer, name }: &Invite, status: &Status) {
    let whose = name.as_ref().map_or_else(String::new, |name| {
        format!(" of {}", claimed(name, &peer.address))
    });
    let advice = if status.driver.proxy.is_some() {
        format!(
            "Through a proxy that may take a minute, and {}",
            crate::shared::options::proxy::NEEDS_TCP
        )
    } else if peer.ticket().is_some() && status.rendezvous.is_some() {
        "Meeting through the DHT takes up to half a minute, and `tom status` says how it stands"
            .into()
    } else if peer.ticket().is_some() {
        "From another network it may need --meet, which uses the BitTorrent DHT".into()
    } else {
        "Does `tom node` run there, and can this machine reach it? If they have moved, ask them for a new invite".into()
    };
    // The ticket is a secret, and stays out of logs.
    let mut places = peer.direct().place;
    places.extend(peer.relays().map(|relay| format!(",{relay}")));
    let text =
        format!("nobody answers the invite{whose} at {places}. {advice}. This node goes on trying");
    let address = peer.address.to_string();
    note(json!({ "unanswered": address, "at": places }), &text);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_claimed_name_becomes_one_word() {
        let address = tom::Identity::from_seed([1; 32]).address();
        for (theirs, here) in [
            ("Ann A.", "Ann-A."),
            ("  Zoë\t K ", "Zoë-K"),
            ("O'Neil", "ONeil"),
            ("-bob", "bob"),
        ] {
            assert_eq!(petname(&claimed(theirs, &address)), here);
        }
    }
}
