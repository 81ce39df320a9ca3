//! The messages that the node hands over, and when it may forget them.

use std::collections::VecDeque;

use anyhow::ensure;

use super::model::Model;
use crate::control::replies::Message;
use crate::control::{Answer, Connection};
use crate::conversation::Key;
use crate::say;

const MAX_UNCONFIRMED: usize = 256;
/// When that many are held, strangers' messages among this many of the oldest give way.
const MAY_GIVE_WAY: usize = MAX_UNCONFIRMED / 4;

pub(super) struct Inbox {
    node: Connection,
    /// Oldest first, which is the only order in which they can be confirmed.
    unconfirmed: VecDeque<Key>,
}

impl Inbox {
    pub(super) async fn open(model: &mut Model<'_>) -> anyhow::Result<Self> {
        let mut node = model.host.talk().await?;
        if node.listen(None, MAX_UNCONFIRMED).await? {
            model.complain(say::OTHER_LISTENER);
        }
        let unconfirmed = VecDeque::new();
        Ok(Self { node, unconfirmed })
    }

    /// Safe to cancel.
    pub(super) async fn next(&mut self) -> anyhow::Result<Vec<Answer<Message>>> {
        let messages = self.node.next_messages().await?;
        ensure!(!messages.is_empty(), say::NODE_STOPPED);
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
        let may_give_way = if self.is_full() { MAY_GIVE_WAY } else { 0 };
        let is_done = |(place, key): &(usize, &Key)| {
            !is_only_in_memory(key) || (*place < may_give_way && strangers.contains(&key.chat))
        };
        let count = self
            .unconfirmed
            .iter()
            .enumerate()
            .take_while(is_done)
            .count();
        if count > 0 {
            self.unconfirmed.drain(..count);
            self.node.confirm(count).await?;
        }
        Ok(())
    }

    /// Leaves the unconfirmed messages with the node, unless the user has seen them all.
    pub(super) async fn close(mut self, are_all_seen: bool) {
        if are_all_seen && !self.unconfirmed.is_empty() {
            let _or_they_come_again = self.node.confirm(self.unconfirmed.len()).await;
        }
        self.node.finish().await;
    }
}
