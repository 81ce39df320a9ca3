//! What waits for the user: offers of files, invitations to groups and unread messages. `tom node`, `listen`, `chat`,
//! `status` and `ui` all have their words from here.
//!
//! | file | subject |
//! |---|---|
//! | `item` | one offer or invitation, and the command that takes it |
//! | `announcer` | which of them to mention, so that nobody can flood a terminal |

mod announcer;
mod item;

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::json;
use tokio::time::{Instant, sleep};
use tom::api::request;

use crate::shared::Common;
use crate::shared::control::Connection;
use crate::shared::output::say;
use crate::shared::people::who::Directory;
pub(crate) use announcer::{Announcement, Announcer};
pub(crate) use item::{Item, quoted};

const LOOK_AGAIN: Duration = Duration::from_secs(1);

/// The lines about the offers and invitations that `announcer` has not mentioned yet.
pub(crate) async fn news(
    common: &Common,
    node: &mut Connection,
    announcer: &mut Announcer,
) -> anyhow::Result<Vec<String>> {
    // A router's node has neither.
    let transfers = node.call(request::Transfers::new()).await;
    let groups = node.call(request::Groups::new()).await;
    let items = Item::all(&transfers.unwrap_or_default(), &groups.unwrap_or_default());
    let items = announcer.unmentioned(items, Instant::now());
    if items.is_empty() {
        return Ok(Vec::new());
    }
    let people = Directory::ask(&common.dir()?, Some(node)).await?;
    let contacts = BTreeSet::from_iter(node.contacts().await?);
    let is_contact = |from: &str| contacts.contains(from) || people.petname(from).is_some();
    let line = |announcement: Announcement| match announcement {
        Announcement::Item(item) => format!("{}; {}", item.describe(&people), item.command()),
        Announcement::More(senders) => format!(
            "{}; `tom get` and `tom group list` show all",
            senders.describe(&people)
        ),
    };
    let announcements = announcer.choose(items, is_contact);
    Ok(announcements.into_iter().map(line).collect())
}

/// Says what waits now, and then what comes, until the command ends. `is_reading` tells whether the command has been
/// reading messages since it was last asked, so that those in the inbox may be its own.
pub(crate) async fn announce(common: &Common, is_reading: impl Fn() -> bool + Send + 'static) {
    let mut watcher = Watcher {
        common: common.clone(),
        announcer: Announcer::new(Instant::now()),
        unread: Unread::default(),
    };
    let _the_next_look_may_succeed = watcher.look(is_reading()).await;
    tom::spawn(async move {
        loop {
            sleep(LOOK_AGAIN).await;
            let _the_node_may_come_back = watcher.look(is_reading()).await;
        }
    });
}

struct Watcher {
    common: Common,
    announcer: Announcer,
    unread: Unread,
}

impl Watcher {
    async fn look(&mut self, is_reading: bool) -> anyhow::Result<()> {
        let mut node = Connection::running(&self.common).await?;
        for line in news(&self.common, &mut node, &mut self.announcer).await? {
            say::note(json!({ "waits_for_you": "offer" }), &line);
        }
        let count = if is_reading {
            0
        } else {
            node.status().await?.driver.waiting
        };
        if let Some(line) = self.unread.news(count) {
            say::note(json!({ "waits_for_you": "messages" }), &line);
        }
        Ok(())
    }
}

/// The messages that nobody reads.
#[derive(Default)]
struct Unread {
    at_last_look: u64,
    told: u64,
}

impl Unread {
    fn news(&mut self, count: u64) -> Option<String> {
        // Only a message that has waited through two looks has no listener.
        let stayed = self.at_last_look.min(count);
        self.at_last_look = count;
        self.told = self.told.min(stayed);
        // Ever more seldom, so that nobody can fill the log.
        if stayed == 0 || stayed < 2 * self.told {
            return None;
        }
        self.told = stayed;
        let what = if stayed == 1 {
            "message waits"
        } else {
            "messages wait"
        };
        Some(format!("{stayed} {what}; read with `tom listen`"))
    }
}
