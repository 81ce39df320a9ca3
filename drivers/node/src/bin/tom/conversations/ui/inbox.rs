//! The messages that the node hands over, and when it may forget them.

use std::collections::BTreeSet;

use tom::api::request::SlowStrangers;
use tom::local_api::answers::Message;

use super::model::Model;
use crate::conversations::conversation::Key;
use crate::conversations::received;
use crate::shared::control::{Answer, Request, taken};
use crate::shared::host::listener::{Listener, WINDOW};
use crate::shared::output::say;

pub(super) struct Inbox {
    listener: Listener,
    /// Those that the window has taken, oldest first.
    unconfirmed: Vec<Key>,
    /// The senders for whose last message there was no room, and who are not paused yet.
    refused: BTreeSet<String>,
}

impl Inbox {
    pub(super) async fn open(model: &mut Model<'_>) -> anyhow::Result<Self> {
        let mut node = model.host.talk().await?;
        // A person has to read what this program takes.
        let count_taken = SlowStrangers::new(true).taken(true).only_taken(true);
        let _a_node_without_ports_refuses = node.call(count_taken).await;
        let (listener, has_rival) = Listener::open(node, None).await?;
        if has_rival {
            model.complain(say::OTHER_LISTENER);
        }
        Ok(Self {
            listener,
            unconfirmed: Vec::new(),
            refused: BTreeSet::new(),
        })
    }

    /// Safe to cancel.
    pub(super) async fn next(&mut self) -> anyhow::Result<Vec<Answer<Message>>> {
        self.listener.next().await
    }

    /// Adds the messages that have room to the history. Call [`Self::settle`] before the next ones.
    pub(super) fn receive(&mut self, model: &mut Model<'_>, messages: &[Answer<Message>]) {
        let mut room = model.room();
        for message in messages {
            let mut entry = received(message);
            let key = entry.key();
            if !message.is_trace() && model.history.get(&key).is_none() {
                if !model.admits(&room, &key.chat) {
                    self.refused.insert(key.chat);
                    continue;
                }
                entry.note_arrival(message);
                room.count(&entry, model.kind(&key.chat));
                model.history.add(entry);
            }
            self.unconfirmed.push(key);
        }
    }

    /// Whether messages wait in the node until the user has read others.
    pub(super) fn is_full(&self, model: &Model<'_>) -> bool {
        let mut paused = self.listener.paused();
        self.unconfirmed.len() >= WINDOW || paused.any(|sender| !model.blocked.contains(sender))
    }

    /// Call it once the history is saved.
    pub(super) async fn settle(&mut self, model: &Model<'_>) -> anyhow::Result<()> {
        self.confirm(model).await?;
        let mut is_handed_back = false;
        for sender in std::mem::take(&mut self.refused) {
            is_handed_back |= self.listener.pause(model.host, &sender).await?;
        }
        let paused: Vec<String> = self.listener.paused().cloned().collect();
        if !paused.is_empty() {
            let room = model.room();
            for sender in paused.iter().filter(|sender| model.admits(&room, sender)) {
                is_handed_back |= self.listener.resume(model.host, sender).await?;
            }
        }
        if is_handed_back {
            // They come again, and the history knows them.
            self.unconfirmed.clear();
        }
        Ok(())
    }

    /// Without a history, an unread message stays with the node, since the terminal may be closed at any time.
    async fn confirm(&mut self, model: &Model<'_>) -> anyhow::Result<()> {
        let is_safe = |key: &mut Key| {
            model.history.is_kept() || !model.history.get(key).is_some_and(|entry| entry.unread)
        };
        let safe = self.unconfirmed.extract_if(.., is_safe);
        let safe: Vec<Request> = safe.map(confirmation).collect();
        self.listener.confirm(&safe).await
    }

    /// Leaves the unconfirmed messages with the node, unless the user has seen them all.
    pub(super) async fn close(mut self, are_all_seen: bool) {
        if are_all_seen {
            let seen: Vec<Request> = self.unconfirmed.into_iter().map(confirmation).collect();
            let _or_they_come_again = self.listener.confirm(&seen).await;
        }
        self.listener.finish().await;
    }
}

fn confirmation(key: Key) -> Request {
    taken(key.author, key.id)
}
