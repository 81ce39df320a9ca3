//! `tom chat GROUP`: typed lines are posts.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde_json::{Value, json};
use tokio::time::{Instant, sleep_until};
use tom::api::request;

use super::screen::{Screen, Typed};
use super::{gone, text::short};
use crate::control::{Conversation, Request, text};
use crate::groups::named::{self, Group};
use crate::groups::post::is_delivered;
use crate::groups::read::{Cursor, shown};
use crate::{Common, DONE, NOT_PROVEN, ending, groups, say, who};

/// An own post that lacks a proof.
struct Open {
    label: String,
    /// The members whose proofs have been shown.
    told: BTreeSet<String>,
}

struct Chat<'a> {
    json: bool,
    group: Group,
    people: who::Directory,
    screen: &'a Screen,
    open: BTreeMap<String, Open>,
    typed: u64,
    /// The lines that were refused, or were for nobody.
    lost: usize,
}

/// Whether a name is that of a group that this node is in, and no person's. Anybody can claim a name or send an
/// invitation, so neither counts.
pub(super) async fn is_meant(common: &Common, given: &str) -> bool {
    let Ok(Some(mut node)) = Conversation::find(common).await else {
        return false;
    };
    // A node of an earlier release has no groups.
    let all = named::all(&mut node).await.unwrap_or_default();
    let is_joined = |group: &&Value| group["state"] == "member";
    let person = common.dir().and_then(|dir| who::certain(&dir, given));
    named::meant(&all, given).iter().any(is_joined) && !matches!(person, Ok(Some(_)))
}

pub(super) async fn run(common: &Common, given: &str, wait_s: u64) -> anyhow::Result<u8> {
    let mut group = Group::open(common, given).await?;
    let people = who::Directory::ask(&common.dir()?, Some(&mut group.node)).await?;
    let (mut screen, typed) = Screen::open(common.json)?;
    let mut chat = Chat {
        json: common.json,
        group,
        people,
        screen: &screen,
        open: BTreeMap::new(),
        typed: 0,
        lost: 0,
    };
    let ended = tokio::select! {
        ended = chat.talk(common, typed, Duration::from_secs(wait_s)) => ended,
        () = ending::requested(false) => Ok(()),
    };
    let (lines, unproven) = (chat.typed, chat.open.len() + chat.lost);
    let left = screen.close().saturating_sub(lines);
    if left > 0 {
        say::line(format_args!("your last lines were not sent: {left}"));
    }
    if unproven > 0 && common.json {
        say::line(json!({ "lines": lines, "unproven": unproven }));
    } else if unproven > 0 {
        say::line(format_args!(
            "{unproven} of {lines} lines not proven by every member"
        ));
    }
    ended.map(|()| if unproven == 0 { DONE } else { NOT_PROVEN })
}

impl Chat<'_> {
    /// Runs until the input ends, then until all lines are proven or `wait` has passed.
    async fn talk(
        &mut self,
        common: &Common,
        mut typed: Typed,
        wait: Duration,
    ) -> anyhow::Result<()> {
        let mut events = Conversation::running(common).await?;
        events.ask(&Request::Events).await?;
        self.screen.greet_group(self.json, &self.group.name);
        let mut cursor = Cursor::default();
        for post in cursor.catch_up(&mut self.group).await? {
            self.show(post).await?;
        }
        let (id, mut end) = (self.group.id.to_string(), None);
        while end.is_none() || !self.open.is_empty() {
            tokio::select! {
                event = events.answer() => {
                    let event = event?.ok_or_else(gone)?;
                    if event["event"] == "missed" || event["group"] == id {
                        self.hear(&event, &mut cursor).await?;
                    }
                }
                line = typed.recv(), if end.is_none() => match line {
                    Some(line) => self.post(line?.1).await?,
                    None => end = Some(Instant::now() + wait),
                },
                () = sleep_until(end.unwrap_or_else(Instant::now)), if end.is_some() => break,
            }
            let mark = match (self.typed, self.open.len()) {
                (0, _) => " ",
                (_, 0) if self.lost == 0 => "✓",
                _ => "…",
            };
            self.screen.mark(mark, self.typed);
        }
        Ok(())
    }

    async fn hear(&mut self, event: &Value, cursor: &mut Cursor) -> anyhow::Result<()> {
        if event["event"] == "proven" {
            return self.check(text(event, "id")).await;
        }
        // Only own posts have that count.
        let posts = cursor.catch_up(&mut self.group).await?.into_iter();
        for post in posts.filter(|post| post["unproven"].is_null()) {
            self.show(post).await?;
        }
        if event["event"] == "missed" {
            for id in self.open.keys().cloned().collect::<Vec<_>>() {
                self.check(&id).await?;
            }
        } else if event["state"] == "left" {
            anyhow::bail!("you are no member of {} any more", self.group.name);
        }
        Ok(())
    }

    async fn show(&self, post: Value) -> anyhow::Result<()> {
        let line = if self.json {
            json!({ "post": post }).to_string()
        } else {
            shown(&self.people.name(text(&post, "author")), &post)
        };
        self.screen.show(line).await
    }

    async fn post(&mut self, line: Vec<u8>) -> anyhow::Result<()> {
        if line.is_empty() {
            return Ok(());
        }
        let label = short(&String::from_utf8_lossy(&line));
        // It counts as lost until the node has answered, since the chat may be ended meanwhile.
        (self.typed, self.lost) = (self.typed + 1, self.lost + 1);
        let post: anyhow::Result<Value> = match groups::body(line) {
            Ok(hex) => self.group.ask(|id| request::Post::new(id, hex)).await,
            Err(error) => Err(error),
        };
        match post {
            Ok(post) if post["unproven"] == 0 => {
                let error = anyhow::anyhow!("the group has no other member: {label}");
                self.screen.error(self.json, &error);
            }
            Ok(post) => {
                let (id, told) = (text(&post, "id").to_owned(), BTreeSet::new());
                self.open.insert(id, Open { label, told });
                self.lost -= 1;
            }
            Err(error) => self.screen.error(self.json, &error),
        }
        Ok(())
    }

    /// Shows who is new among those who have proven a post.
    async fn check(&mut self, id: &str) -> anyhow::Result<()> {
        let Some(open) = self.open.get_mut(id) else {
            return Ok(());
        };
        // It may have expired. The end of the node shows in its events.
        let Ok(proofs) = self.group.proofs(&say::parse(id)?, Duration::ZERO).await else {
            return Ok(());
        };
        let new: Vec<String> = proofs
            .iter()
            .filter(|proof| proof.proven && open.told.insert(proof.address.clone()))
            .map(|proof| self.people.name(&proof.address))
            .collect();
        let delivered = is_delivered(&proofs);
        if self.json && !new.is_empty() {
            let proofs = json!({ "id": id, "delivered": delivered, "proofs": proofs });
            self.screen.print(json!({ "sent": proofs }));
        } else if !new.is_empty() {
            let mark = if delivered { '✓' } else { '…' };
            let (new, proven, all) = (new.join(", "), open.told.len(), proofs.len());
            self.screen.print(format_args!(
                "  {mark} proven by {new} ({proven} of {all}): {}",
                open.label
            ));
        }
        if delivered {
            self.open.remove(id);
        }
        Ok(())
    }
}
