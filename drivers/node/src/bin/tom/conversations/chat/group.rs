//! `tom chat GROUP`: typed lines are posts.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::json;
use tokio::time::{Instant, sleep_until};
use tom::api::{Code, GroupState, request};

use super::gone;
use super::screen::{Screen, Typed};
use crate::conversations::conversation::{Entry, Update};
use crate::conversations::groups;
use crate::conversations::groups::named::{self, Group};
use crate::conversations::groups::read::{Cursor, ReadPost};
use crate::shared::control::{Connection, Request};
use crate::shared::output::say;
use crate::shared::output::text::short;
use crate::shared::people::who;
use crate::shared::system::ending;
use crate::shared::{Common, DONE, NOT_PROVEN, waiting};

/// The user is told of lines that lack a proof after this long.
const SLOW: Duration = Duration::from_secs(3);

struct Chat<'a> {
    json: bool,
    group: Group,
    people: who::Directory,
    screen: &'a Screen,
    /// The own posts that lack a proof, by id.
    open: BTreeMap<String, Entry>,
    typed: u64,
    /// The lines that were refused, or were for nobody.
    lost: usize,
}

/// Whether a name is that of a group that this node is in, and no person's. Anybody can claim a name or send an
/// invitation, so neither counts.
pub(super) async fn is_meant(common: &Common, given: &str) -> bool {
    let Ok(Some(mut node)) = Connection::find(common).await else {
        return false;
    };
    // A router's node has no groups.
    let all = node.call(request::Groups::new()).await.unwrap_or_default();
    let meant = named::meant(&all, given);
    let is_joined = meant.iter().any(|group| group.state == GroupState::Member);
    let person = common.dir().and_then(|dir| who::certain(&dir, given));
    is_joined && !matches!(person, Ok(Some(_)))
}

pub(super) async fn run(common: &Common, given: &str, wait: Duration) -> anyhow::Result<u8> {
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
        ended = chat.talk(common, typed, wait) => ended.map(|()| DONE),
        () = ending::requested(false) => Ok(super::code_if_cut_short()),
    };
    let lines = chat.typed;
    let unproven = chat.open.len() + chat.lost;
    screen.close(lines);
    if unproven > 0 && common.json {
        say::line(json!({ "lines": lines, "unproven": unproven, "code": Code::Unproven }));
    } else if unproven > 0 {
        say::line(format_args!(
            "{unproven} of {lines} lines not proven by every member"
        ));
    }
    ended.map(|code| if unproven == 0 { code } else { NOT_PROVEN })
}

impl Chat<'_> {
    /// Runs until the input ends, then until all lines are proven or `wait` has passed.
    async fn talk(
        &mut self,
        common: &Common,
        mut typed: Typed,
        wait: Duration,
    ) -> anyhow::Result<()> {
        let mut events = Connection::running(common).await?;
        events.tell(&Request::Events).await?;
        self.screen.greet_group(self.json, &self.group.name);
        let mut cursor = Cursor::default();
        for post in cursor.catch_up(&mut self.group).await? {
            self.show(post).await?;
        }
        cursor.confirm(&mut self.group).await?;
        waiting::announce(common, || false).await;
        let mut end = None;
        let mut slow_at = None;
        while end.is_none() || !self.open.is_empty() {
            tokio::select! {
                event = events.next_event() => {
                    if let Some(update) = Update::of(event?.ok_or_else(gone)?) {
                        self.update(update, &mut cursor).await?;
                    }
                }
                line = typed.recv(), if end.is_none() => match line {
                    Some(line) => {
                        self.post(line?.1).await?;
                        slow_at.get_or_insert_with(|| Instant::now() + SLOW);
                    }
                    None => end = Some(Instant::now() + wait),
                },
                () = sleep_until(slow_at.unwrap_or_else(Instant::now)), if slow_at.is_some() => {
                    slow_at = None;
                    self.report_slow_lines();
                }
                () = sleep_until(end.unwrap_or_else(Instant::now)), if end.is_some() => break,
            }
            if self.open.is_empty() {
                slow_at = None;
            }
            let mark = if self.typed == 0 {
                " "
            } else if self.open.is_empty() && self.lost == 0 {
                "✓"
            } else {
                "…"
            };
            self.screen.mark(mark, self.typed);
        }
        Ok(())
    }

    fn report_slow_lines(&self) {
        let text = format!(
            "waiting for the proofs of members who may be offline; lines without all: {}",
            self.open.len()
        );
        say::note(json!({ "waiting": true }), &text);
    }

    async fn update(&mut self, update: Update, cursor: &mut Cursor) -> anyhow::Result<()> {
        let own_id = self.group.id.to_string();
        match update {
            Update::Proven(post) if post.chat == own_id => self.check(&post.id).await?,
            Update::Group { id, has_left } if id == own_id => {
                self.show_new_posts(cursor).await?;
                anyhow::ensure!(
                    !has_left,
                    "you are no member of {} any more",
                    self.group.name
                );
            }
            Update::Missed => {
                self.show_new_posts(cursor).await?;
                let unproven: Vec<String> = self.open.keys().cloned().collect();
                for id in unproven {
                    self.check(&id).await?;
                }
            }
            Update::Proven(_) | Update::Group { .. } | Update::Message { .. } => {}
        }
        Ok(())
    }

    async fn show_new_posts(&mut self, cursor: &mut Cursor) -> anyhow::Result<()> {
        for read in cursor.catch_up(&mut self.group).await? {
            // Only own posts have that count, and the user has typed those.
            if read.post.unproven.is_none() {
                self.show(read).await?;
            }
        }
        cursor.confirm(&mut self.group).await
    }

    async fn show(&self, read: ReadPost) -> anyhow::Result<()> {
        let line = if self.json {
            let post = self.people.json_about(&read.post.author, &read.post.json);
            json!({ "post": post }).to_string()
        } else {
            read.shown(&self.people.name(&read.post.author.to_string()))
        };
        self.screen.show(line).await
    }

    async fn post(&mut self, line: Vec<u8>) -> anyhow::Result<()> {
        if line.is_empty() {
            return Ok(());
        }
        self.typed += 1;
        // It counts as lost until the node has answered, since the chat may be ended meanwhile.
        self.lost += 1;
        match self.hand_to_node(line).await {
            Ok(entry) => {
                self.open.insert(entry.id.clone(), entry);
                self.lost -= 1;
            }
            Err(error) => self.screen.error(&error),
        }
        Ok(())
    }

    /// Fails if the node refuses the line, or if the post is for nobody.
    async fn hand_to_node(&mut self, line: Vec<u8>) -> anyhow::Result<Entry> {
        let hex = groups::body(line)?;
        let post = self.group.ask(|id| request::Post::new(id, hex)).await?;
        let entry = Entry::posted(&self.group.id.to_string(), &post, true);
        anyhow::ensure!(
            post.unproven != Some(0),
            "the group has no other member: {}",
            short(&entry.text)
        );
        Ok(entry)
    }

    /// Shows who is new among those who have proven a post.
    async fn check(&mut self, id: &str) -> anyhow::Result<()> {
        let Some(entry) = self.open.get_mut(id) else {
            return Ok(());
        };
        // Its group may be gone. The end of the node shows in its events.
        let Ok(proofs) = self.group.proofs(&say::parse(id)?, Duration::ZERO).await else {
            return Ok(());
        };
        let new = entry.take_proofs(&proofs);
        let delivered = entry.is_delivered();
        if self.json && !new.is_empty() {
            let proofs = json!({ "id": id, "delivered": delivered, "proofs": proofs });
            self.screen.print(json!({ "sent": proofs }));
        } else if !new.is_empty() {
            let mark = if delivered { '✓' } else { '…' };
            let names: Vec<String> = new.iter().map(|member| self.people.name(member)).collect();
            self.screen.print(format_args!(
                "  {mark} proven by {} ({} of {}): {}",
                names.join(", "),
                entry.proven_count(),
                proofs.len(),
                short(&entry.text)
            ));
        }
        if delivered {
            self.open.remove(id);
        }
        Ok(())
    }
}
