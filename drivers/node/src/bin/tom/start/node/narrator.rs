//! Tells the person who runs `tom node` what happens, and what to type next.

use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use tokio::time::Instant;
use tom::api::request;
use tom::{Address, Client};

use crate::shared::output::say;
use crate::shared::people::who::{Directory, RETIRED};

/// How often it looks at the node.
const LOOK: Duration = Duration::from_secs(1);
/// A node with more links mentions only the people that its owner has named.
const FEW: usize = 8;
/// So that nobody fills the log by coming and going.
const LINES_AN_HOUR: usize = 60;
const HOUR: Duration = Duration::from_secs(3_600);

/// What may still be said about links in this hour.
struct Allowance {
    since: Instant,
    used: usize,
}

impl Allowance {
    fn admit(&mut self, now: Instant, line: String) -> Option<String> {
        if now - self.since >= HOUR {
            self.since = now;
            self.used = 0;
        }
        self.used += 1;
        match self.used.cmp(&LINES_AN_HOUR) {
            Ordering::Less => Some(line),
            Ordering::Equal => Some("links change often; `tom peers` shows who is there".into()),
            Ordering::Greater => None,
        }
    }
}

/// `joins`: the node was told of somebody to dial.
pub(crate) async fn run(client: Client, dir: PathBuf, joins: bool) {
    if !joins {
        say::line(
            "next, in another window: `tom invite` brings somebody in, and `tom stop` ends this node",
        );
    }
    let mut linked = BTreeSet::new();
    let mut allowance = Allowance {
        since: Instant::now(),
        used: 0,
    };
    loop {
        // This also gives a new neighbour the time to tell its name.
        tokio::time::sleep(LOOK).await;
        let Ok(report) = client.report().await else {
            return;
        };
        let now: BTreeSet<Address> = report.links.iter().map(|link| link.peer).collect();
        if now != linked
            && let Ok(people) = people(&client, &dir).await
        {
            // A router's node may keep no such list.
            let blocked = client.request(request::Blocked::new()).await;
            let blocked = blocked.iter().flatten().map(|it| it.0).collect();
            for change in changes(&linked, &now, &blocked, &people) {
                if let Some(line) = allowance.admit(Instant::now(), change) {
                    say::line(line);
                }
            }
            let callers = report.links.iter().filter(|link| !link.dialed);
            crate::shared::people::invitees::Invitees::admit(&dir, callers.map(|link| link.peer));
            linked = now;
        }
    }
}

async fn people(client: &Client, dir: &Path) -> anyhow::Result<Directory> {
    let peers = client
        .known_peers()
        .await?
        .into_iter()
        .filter(|peer| peer.near);
    Directory::open(
        dir,
        peers
            .filter_map(|peer| Some((peer.key, peer.name?)))
            .collect(),
    )
}

fn changes(
    before: &BTreeSet<Address>,
    now: &BTreeSet<Address>,
    blocked: &BTreeSet<Address>,
    people: &Directory,
) -> Vec<String> {
    let mut lines = Vec::new();
    if before.is_empty() {
        lines.push("joined; `tom peers` shows who is there".into());
    }
    for peer in before.symmetric_difference(now) {
        let address = peer.to_string();
        if people.petname(&address).is_none() && before.len().max(now.len()) > FEW {
            continue;
        }
        let name = people.name(&address);
        // A key that is shut out may still relay, but nobody can talk with it.
        if blocked.contains(peer) || name.ends_with(RETIRED) {
            continue;
        }
        // The command may be pasted into a shell, and the name is somebody else's text.
        let plain = &crate::shared::people::who::without_suffix(&name);
        let is_word = !plain.starts_with('-')
            && plain
                .chars()
                .all(|c| c.is_alphanumeric() || "-_.·".contains(c));
        let word = crate::shared::people::who::typable(if is_word { plain } else { &address });
        if now.contains(peer) {
            lines.push(format!("{name} is here; talk with `tom chat {word}`"));
        } else {
            lines.push(format!("{name} is no longer linked"));
        }
    }
    if now.is_empty() {
        lines.push("no link is left; the node goes on trying".into());
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn somebody_who_comes_and_goes_adds_a_bounded_number_of_lines() {
        let since = Instant::now();
        let mut allowance = Allowance { since, used: 0 };
        let said = (0..2 * 3_600)
            .filter_map(|second| allowance.admit(since + LOOK * second, String::new()));
        assert_eq!(said.count(), 2 * LINES_AN_HOUR);
    }
}
