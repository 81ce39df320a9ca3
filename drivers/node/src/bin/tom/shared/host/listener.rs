//! A listener that can leave a sender's messages in the node, and go on with those of the others.
//!
//! Unconfirmed messages would fill its window. But a listener for one sender takes precedence, so an idle one keeps
//! that sender's messages out of the way.

use std::collections::BTreeMap;

use anyhow::ensure;
use tom::local_api::answers::Message;

use super::Host;
use crate::shared::control::{Answer, Connection, Request};
use crate::shared::output::say;

/// The most messages that are unconfirmed at once.
pub(crate) const WINDOW: usize = 256;
/// The most senders with an idle listener. The messages of further ones wait in the window.
const MAX_IDLE: usize = 64;

pub(crate) struct Listener {
    node: Connection,
    /// `None` for everybody.
    from: Option<String>,
    /// The senders whose messages wait, each with its idle listener if there was room for one.
    paused: BTreeMap<String, Option<Connection>>,
}

impl Listener {
    /// Listens on the connection's port. Also returns whether another listener competes for these messages.
    pub(crate) async fn open(
        mut node: Connection,
        from: Option<String>,
    ) -> anyhow::Result<(Self, bool)> {
        let has_rival = node.listen(from.clone(), WINDOW).await?;
        let paused = BTreeMap::new();
        Ok((Self { node, from, paused }, has_rival))
    }

    /// The next messages of senders that are not paused, which may be none. Safe to cancel.
    pub(crate) async fn next(&mut self) -> anyhow::Result<Vec<Answer<Message>>> {
        let mut messages = self.node.next_messages().await?;
        ensure!(!messages.is_empty(), say::node_stopped());
        messages.retain(|message| !self.paused.contains_key(&message.from));
        Ok(messages)
    }

    /// Sends these requests, each of which is a [`taken`](crate::shared::control::taken).
    pub(crate) async fn confirm(&mut self, taken: &[Request]) -> anyhow::Result<()> {
        self.node.put_all(taken).await
    }

    pub(crate) fn paused(&self) -> impl Iterator<Item = &String> {
        self.paused.keys()
    }

    /// Leaves this sender's messages in the node. Returns whether all unconfirmed messages have gone back to the node,
    /// so that they can be confirmed only when they come again.
    pub(crate) async fn pause(&mut self, host: &Host, sender: &str) -> anyhow::Result<bool> {
        if self.from.is_some() || self.paused.values().flatten().count() >= MAX_IDLE {
            self.paused.insert(sender.into(), None);
            return Ok(false);
        }
        let mut idle = self.connect(host).await?;
        idle.listen(Some(sender.into()), 1).await?;
        self.paused.insert(sender.into(), Some(idle));
        self.hand_back(host).await?;
        Ok(true)
    }

    /// Lets this sender's messages come, from the oldest unconfirmed one on. Returns the same as [`Self::pause`].
    pub(crate) async fn resume(&mut self, host: &Host, sender: &str) -> anyhow::Result<bool> {
        let is_in_window = matches!(self.paused.remove(sender), Some(None));
        if is_in_window {
            self.hand_back(host).await?;
        }
        Ok(is_in_window)
    }

    async fn connect(&self, host: &Host) -> anyhow::Result<Connection> {
        let mut node = host.talk().await?;
        node.port.clone_from(&self.node.port);
        Ok(node)
    }

    async fn hand_back(&mut self, host: &Host) -> anyhow::Result<()> {
        let next = self.connect(host).await?;
        // It ends first, or later messages would overtake those that it holds.
        std::mem::replace(&mut self.node, next).finish().await;
        self.node.listen(self.from.clone(), WINDOW).await.map(drop)
    }

    /// See [`Connection::finish`].
    pub(crate) async fn finish(self) {
        self.node.finish().await;
    }
}
