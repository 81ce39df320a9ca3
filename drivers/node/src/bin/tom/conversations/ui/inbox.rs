//! The messages that the node hands over, and when it may forget them.

use std::collections::VecDeque;

use anyhow::ensure;
use tom::api::request::SlowStrangers;
use tom::local_api::answers::Message;

use super::model::Model;
use crate::conversations::conversation::Key;
use crate::shared::control::{Answer, Connection, Request};
use crate::shared::output::say;

const MAX_UNCONFIRMED: usize = 256;
/// When that many are held, this many of the oldest of strangers give way.
const MAY_GIVE_WAY: usize = MAX_UNCONFIRMED / 4;

pub(super) struct Inbox {
    node: Connection,
    /// Oldest first.
    unconfirmed: VecDeque<Key>,
}

impl Inbox {
    pub(super) async fn open(model: &mut Model<'_>) -> anyhow::Result<Self> {
        let mut node = model.host.talk().await?;
        // A person has to read what this program takes.
        let count_taken = SlowStrangers::new(true).taken(true).only_taken(true);
        let _a_node_without_ports_refuses = node.call(count_taken).await;
        if node.listen(None, MAX_UNCONFIRMED).await? {
            model.complain(say::OTHER_LISTENER);
        }
        Ok(Self {
            node,
            unconfirmed: VecDeque::new(),
        })
    }

    /// Safe to cancel.
    pub(super) async fn next(&mut self) -> anyhow::Result<Vec<Answer<Message>>> {
        let messages = self.node.next_messages().await?;
        ensure!(!messages.is_empty(), say::node_stopped());
        Ok(messages)
    }

    pub(super) fn receive(&mut self, model: &mut Model<'_>, messages: &[Answer<Message>]) {
        let keys = messages.iter().map(|message| model.receive(message));
        self.unconfirmed.extend(keys);
    }

    pub(super) fn is_full(&self) -> bool {
        self.unconfirmed.len() >= MAX_UNCONFIRMED
    }

    /// Call it once the history is saved. Without a history, an unread message stays with the node, since the terminal
    /// may be closed at any time. Only a stranger's gives way, so that strangers cannot hold up the others.
    pub(super) async fn confirm(&mut self, model: &Model<'_>) -> anyhow::Result<()> {
        let is_only_in_memory = |key: &Key| {
            !model.history.is_kept() && model.history.get(key).is_some_and(|entry| entry.unread)
        };
        let strangers = model.strangers();
        let mut may_give_way = if self.is_full() { MAY_GIVE_WAY } else { 0 };
        let mut oldest = 0;
        let mut later = Vec::new();
        for key in std::mem::take(&mut self.unconfirmed) {
            let must_stay = is_only_in_memory(&key);
            let gives_way = must_stay && may_give_way > 0 && strangers.contains(&key.chat);
            may_give_way -= usize::from(gives_way);
            if must_stay && !gives_way {
                self.unconfirmed.push_back(key);
            } else if self.unconfirmed.is_empty() {
                oldest += 1;
            } else {
                later.push(Request::Taken {
                    count: None,
                    from: Some(key.author),
                    id: Some(key.id),
                    handled: false,
                });
            }
        }
        if oldest > 0 {
            self.node.confirm(oldest).await?;
        }
        self.node.put_all(&later).await
    }

    /// Leaves the unconfirmed messages with the node, unless the user has seen them all.
    pub(super) async fn close(mut self, are_all_seen: bool) {
        if are_all_seen && !self.unconfirmed.is_empty() {
            let _or_they_come_again = self.node.confirm(self.unconfirmed.len()).await;
        }
        self.node.finish().await;
    }
}
