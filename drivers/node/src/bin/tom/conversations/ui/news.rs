//! What the node tells the window.

use std::collections::BTreeSet;

use anyhow::Context;
use tokio::time::Instant;
use tom::MessageState;
use tom::api::{GroupState, Hex, Id, TransferState, request};

use super::model::Model;
use super::room::Kind;
use crate::conversations::conversation::{
    DeliveryState, Entry, Key, Progress, Update, is_person, short_id,
};
use crate::shared::control::patience;
use crate::shared::output::say;
use crate::shared::people::who;
use crate::shared::waiting::{Announcement, Item};

/// How many settled messages are checked for a late proof or a read receipt.
const MAX_RECHECKED: usize = 256;

impl Model<'_> {
    async fn has_bus(&self) -> anyhow::Result<bool> {
        let mut node = self.host.talk().await?;
        let status = node.call_for_json(request::Status::new().into()).await?;
        Ok(crate::shared::carrier::bus(&status)?.is_some())
    }

    /// Asks for what no event reports, or what is cheaper to ask for than to follow.
    pub(super) async fn refresh(&mut self) -> anyhow::Result<()> {
        let status = patience::unless_silent(self.host.status()).await;
        self.status = status.context(patience::NO_ANSWER)??;
        self.is_on_bus = self.status.links.is_empty() && self.has_bus().await?;
        self.peers = self.ask(request::Peers::new()).await?.typed;
        self.people = who::Directory::open(&self.common.dir()?, who::present(&self.peers))?;
        // A router's node, or one without ports, refuses some of the following.
        self.contacts = BTreeSet::from_iter(self.host.talk().await?.contacts().await?);
        if let Ok(blocked) = self.ask(request::Blocked::new()).await {
            self.blocked = blocked.iter().map(ToString::to_string).collect();
        }
        self.contacts.retain(|it| !self.blocked.contains(it));
        if let Ok(groups) = self.ask(request::Groups::new()).await {
            self.groups = groups.typed;
        }
        let _or_what_is_known = self.refresh_retired().await;
        let _or_what_is_known = self.refresh_transfers().await;
        self.announce();
        self.has_waiting_posts = false;
        for group in self.groups.clone() {
            if group.state == GroupState::Member || group.unread > 0 {
                let _it_may_have_just_left = self.read_posts(group.group).await;
            }
        }
        // Relays are reported some time after the proof.
        if self.view.shows_path
            && let Some(key) = self.view.selected.clone()
        {
            self.read_path(&key).await?;
        }
        self.history.trim(&self.strangers());
        Ok(())
    }

    async fn refresh_retired(&mut self) -> anyhow::Result<()> {
        let all = self.ask(request::Retirements::new()).await?.typed;
        let all = BTreeSet::from_iter(all.iter().map(|it| it.address.to_string()));
        let before = self.retired.as_ref().unwrap_or(&all);
        let news = all.difference(before).map(|address| {
            let name = who::without_suffix(&self.people.name(address));
            format!("{name} has retired their key, since it was lost or stolen")
        });
        let news = Vec::from_iter(news).join("\n");
        if !news.is_empty() {
            self.notice = Some((news, true));
        }
        self.retired = Some(all);
        Ok(())
    }

    pub(super) async fn refresh_transfers(&mut self) -> anyhow::Result<()> {
        self.transfers = self.ask(request::Transfers::new()).await?.into_items();
        self.note_transfers();
        Ok(())
    }

    /// Mentions new offers and invitations, once no other notice is in the way.
    fn announce(&mut self) {
        if self.notice.is_some() {
            return;
        }
        let items = Item::all(self.transfers(), &self.groups);
        let items = self.announcer.unmentioned(items, Instant::now());
        let is_contact =
            |from: &str| self.contacts.contains(from) || self.people.petname(from).is_some();
        let mut lines = Vec::new();
        for announcement in self.announcer.choose(items, is_contact) {
            lines.push(match announcement {
                Announcement::Item(item) => {
                    format!(
                        "{}; Tab leads there, then /accept",
                        item.describe(&self.people)
                    )
                }
                Announcement::More(senders) => senders.describe(&self.people),
            });
        }
        self.report(Ok(lines.join("\n")));
    }

    fn note_transfers(&mut self) {
        for transfer in &self.transfers {
            let peer = transfer.peer.to_string();
            let author = if transfer.outgoing { "" } else { &peer };
            let mut entry = Entry::new(&peer, author, &transfer.id.to_string());
            let key = entry.key();
            if !transfer.outgoing && transfer.state == TransferState::Offered {
                entry.text.clone_from(&transfer.name);
                self.history.add(entry);
            }
            self.history
                .change(&key, |entry| entry.file = transfer.json.clone());
        }
    }

    /// Takes a group's new posts, up to the first that has no room.
    async fn read_posts(&mut self, id: Hex) -> anyhow::Result<()> {
        let chat = id.to_string();
        loop {
            let after = self.places.get(&chat).copied().unwrap_or_default();
            let handled = self.handled_place(&chat)?;
            let request = request::Posts::new(id.clone()).after(after);
            let request = request.handled(Some(handled));
            let page = self.host.talk().await?.call(request).await?;
            if page.is_empty() {
                return Ok(());
            }
            let mut room = self.room();
            for post in page {
                let is_own = post.author.to_string() == self.status.address;
                let entry = Entry::posted(&chat, &post, is_own);
                let key = entry.key();
                if !self.history.knows(&key) {
                    if !is_own && !self.admits(&room, &chat) {
                        self.has_waiting_posts = true;
                        return Ok(());
                    }
                    room.count(&entry, Kind::Group);
                    self.history.add(entry);
                }
                self.places.insert(chat.clone(), post.place);
                if is_own {
                    self.read_proofs(&key).await?;
                }
            }
        }
    }

    /// The place up to which the node may forget a group's posts: they are on disk, or else the user has seen them.
    fn handled_place(&mut self, chat: &str) -> anyhow::Result<u64> {
        self.history.save()?;
        let is_unseen = |entry: &Entry| entry.unread && entry.chat == chat;
        let is_safe = self.history.is_kept() || !self.history.entries().iter().any(is_unseen);
        let taken = self.places.get(chat).filter(|_| is_safe);
        Ok(taken.copied().unwrap_or_default())
    }

    async fn read_proofs(&mut self, post: &Key) -> anyhow::Result<()> {
        let request = request::Proofs::new(say::parse(&post.chat)?, say::parse(&post.id)?);
        // The node keeps only so many outcomes.
        if let Ok(proofs) = self.ask(request).await {
            self.history.change(post, |entry| {
                entry.take_proofs(&proofs);
            });
        }
        Ok(())
    }

    /// Keeps the path of an own message. Returns its state, if the node still knows it.
    async fn read_path(&mut self, key: &Key) -> anyhow::Result<Option<MessageState>> {
        if !self.history.get(key).is_some_and(Entry::is_own_message) {
            return Ok(None);
        }
        let path = self.ask(request::Path::new(say::parse(&key.id)?)).await?;
        let Some(path) = path.typed else {
            return Ok(None);
        };
        self.history.change(key, |entry| entry.note_path(&path));
        Ok(Some(path.state.0))
    }

    /// Asks about own messages whose events were not heard.
    pub(super) async fn catch_up(&mut self) -> anyhow::Result<()> {
        self.recheck_under_way().await?;
        self.recheck_settled().await?;
        // Reading the posts again brings their proofs.
        self.places.clear();
        Ok(())
    }

    /// The node may have restarted since, so its word replaces the state even if that is a step back.
    async fn recheck_under_way(&mut self) -> anyhow::Result<()> {
        let outbox = self.ask(request::Outbox::new()).await?;
        let entries = self.history.entries().iter();
        let under_way: Vec<Key> = entries
            .filter(|entry| entry.state.is_under_way())
            .map(Entry::key)
            .collect();
        for key in under_way {
            let reference = key.id.parse().ok().map(Id::reference);
            let waiting = outbox
                .iter()
                .find(|it| Some(it.id.reference()) == reference);
            let state = self.read_path(&key).await?;
            // A node of 0.7 has no path for a message that waits in its store.
            let state = state.or(waiting.map(|message| message.state.0));
            self.history.change(&key, |entry| {
                entry.state = state.map_or(DeliveryState::Unknown, DeliveryState::Known);
                entry.holders = waiting.map_or(0, |message| message.holders.into());
            });
        }
        Ok(())
    }

    /// A delivered message may have been read since, and an expired one proven.
    async fn recheck_settled(&mut self) -> anyhow::Result<()> {
        let may_advance = |entry: &&Entry| {
            matches!(
                entry.state,
                DeliveryState::Known(MessageState::Delivered | MessageState::Expired)
            )
        };
        let settled = self.history.entries().iter().rev().filter(may_advance);
        let latest: Vec<Key> = settled.take(MAX_RECHECKED).map(Entry::key).collect();
        for key in latest {
            if let Some(state) = self.read_path(&key).await?
                && DeliveryState::Known(state).is_proven()
            {
                self.advance(&key, Progress::reached(state));
            }
        }
        Ok(())
    }

    fn advance(&mut self, key: &Key, progress: Progress) {
        self.history.change(key, |entry| {
            entry.advance(progress);
        });
    }

    pub(super) async fn update(&mut self, update: Update) -> anyhow::Result<()> {
        match update {
            Update::Message { id, progress } => {
                let is_meant = |entry: &&Entry| entry.is_own_message() && short_id(&entry.id) == id;
                // Without an entry, another program has sent it.
                if let Some(key) = self
                    .history
                    .entries()
                    .iter()
                    .rfind(is_meant)
                    .map(Entry::key)
                {
                    self.advance(&key, progress);
                    self.read_path(&key).await?;
                }
            }
            Update::Proven(post) => self.read_proofs(&post).await?,
            // The next refresh reads the groups with their posts.
            Update::Group { .. } => {}
            Update::Missed => self.catch_up().await?,
        }
        Ok(())
    }

    /// No stranger gets a read receipt.
    pub(super) async fn mark_read(&mut self, on_screen: &[Key]) -> anyhow::Result<()> {
        for key in on_screen {
            let Some(entry) = self.history.get(key).filter(|entry| entry.unread) else {
                continue;
            };
            let is_message = entry.file.is_null() && is_person(&key.chat);
            if is_message && !self.strangers().contains(&key.chat) {
                let author: tom::api::Address = say::parse(&key.author)?;
                let _the_node_may_have_forgotten_it = self.ask(entry.read_receipt(author.0)?).await;
            }
            self.history.change(key, |entry| entry.unread = false);
        }
        Ok(())
    }
}
