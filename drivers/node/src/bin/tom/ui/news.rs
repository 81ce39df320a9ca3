//! What the node tells the window.

use jiff::Timestamp;
use serde_json::{Value, json};
use tom::api::request;

use super::history::{Entry, Key};
use super::model::{Model, is_person};
use crate::control::{list, text};
use crate::groups::named::Group;
use crate::{say, who};

/// The digits of a message's id that every answer and event has.
const SHORT_ID: usize = 16;
/// How many settled messages are checked for a late proof or a read receipt.
const MAX_RECHECKED: usize = 256;

fn body(item: &Value) -> String {
    String::from_utf8_lossy(&say::unhex(text(item, "hex")).unwrap_or_default()).into()
}

/// An entry of this moment.
pub(super) fn entry(chat: &str, author: &str, id: &str) -> Entry {
    Entry {
        chat: chat.into(),
        author: author.into(),
        id: id.into(),
        time: Timestamp::now().as_second(),
        unread: !author.is_empty(),
        ..Entry::default()
    }
}

impl Model<'_> {
    pub(super) fn receive(&mut self, message: &Value) -> Key {
        let from = text(message, "from");
        let mut entry = entry(from, from, text(message, "id"));
        entry.time = (text(message, "time").parse()).map_or(entry.time, Timestamp::as_second);
        (entry.text, entry.late) = (body(message), message["late"] == true);
        entry.path = json!({ "neighbour": message["neighbour"], "declared": message["declared"] });
        let key = entry.key();
        // `tom trace` sends empty ones.
        if !entry.text.is_empty() {
            self.history.add(entry);
        }
        key
    }

    pub(super) async fn refresh(&mut self) -> anyhow::Result<()> {
        self.status = self.ask(request::Status::new()).await?;
        self.peers = self.ask(request::Peers::new()).await?;
        self.people = who::Directory::open(&self.common.dir()?, who::present(&self.peers))?;
        // A node of an earlier release has neither.
        self.groups = self.ask(request::Groups::new()).await.unwrap_or_default();
        self.transfers = self
            .ask(request::Transfers::new())
            .await
            .unwrap_or_default();
        self.note_transfers();
        for group in list(&self.groups.clone()) {
            if group["state"] == "member" {
                let _it_may_have_just_left = self.read_posts(text(group, "group")).await;
            }
        }
        // Relays are reported some time after the proof.
        if let Some(key) = self.view.selected.clone().filter(|_| self.view.shows_path) {
            self.read_path(&key).await?;
        }
        self.dropped += self.history.trim(&self.strangers());
        Ok(())
    }

    fn note_transfers(&mut self) {
        for transfer in list(&self.transfers) {
            let (peer, is_own) = (text(transfer, "peer"), transfer["outgoing"] == true);
            let mut entry = entry(peer, if is_own { "" } else { peer }, text(transfer, "id"));
            let key = entry.key();
            if !is_own && transfer["state"] == "offered" {
                entry.text = text(transfer, "name").into();
                self.history.add(entry);
            }
            self.history.change(&key, |it| it.file = transfer.clone());
        }
    }

    async fn read_posts(&mut self, id: &str) -> anyhow::Result<()> {
        let mut group = Group {
            id: say::parse(id)?,
            name: String::new(),
            node: self.host.talk().await?,
        };
        let cursor = self.cursors.entry(id.into()).or_default();
        for post in cursor.catch_up(&mut group).await? {
            let is_own = post["author"] == self.status["address"];
            let author = if is_own { "" } else { text(&post, "author") };
            let mut entry = entry(id, author, text(&post, "id"));
            (entry.order, entry.file) = (text(&post, "order").into(), post["file"].clone());
            entry.text = entry.file["name"].as_str().map_or(body(&post), Into::into);
            let key = entry.key();
            self.history.add(entry);
            if is_own {
                self.read_proofs(&key).await?;
            }
        }
        Ok(())
    }

    async fn read_proofs(&mut self, key @ [group, _, post]: &Key) -> anyhow::Result<()> {
        let request = request::Proofs::new(say::parse(group)?, say::parse(post)?);
        // The node forgets a post after a day.
        if let Ok(proofs) = self.ask(request).await {
            let proof = |it: &Value| (text(it, "address").into(), it["proven"] == true);
            let proofs = list(&proofs).iter().map(proof).collect();
            self.history.change(key, |entry| entry.proofs = proofs);
        }
        Ok(())
    }

    /// Returns the state of an own message, if the node still knows it.
    async fn read_path(&mut self, key @ [_, _, id]: &Key) -> anyhow::Result<Option<String>> {
        if self.history.get(key).is_none_or(|it| it.state.is_empty()) {
            return Ok(None);
        }
        let path = self.ask(request::Path::new(say::parse(id)?)).await?;
        let state = path["state"].as_str().map(str::to_owned);
        if state.is_some() {
            let path = json!({ "attempts": path["attempts"], "declared": path["declared"] });
            self.history.change(key, |entry| entry.path = path);
        }
        Ok(state)
    }

    /// Asks about own messages whose events were not heard. One that the node has forgotten stays unknown.
    pub(super) async fn catch_up(&mut self) -> anyhow::Result<()> {
        let outbox = self.ask(request::Outbox::new()).await?;
        let under_way = self.history.entries().iter().filter(|it| it.is_under_way());
        for key in under_way.map(Entry::key).collect::<Vec<_>>() {
            let waiting = list(&outbox).iter().find(|it| it["id"] == key[2]);
            let state = self.read_path(&key).await?;
            let state = state.or(waiting.map(|it| text(it, "state").into()));
            let holders = waiting.and_then(|it| it["holders"].as_u64());
            self.history.change(&key, |entry| {
                entry.state = state.unwrap_or("unknown".into());
                entry.holders = holders.unwrap_or(0);
            });
        }
        let may_advance = |it: &&Entry| matches!(it.state.as_str(), "delivered" | "expired");
        let settled = self.history.entries().iter().rev().filter(may_advance);
        for key in Vec::from_iter(settled.take(MAX_RECHECKED).map(Entry::key)) {
            if let Some(state) = self.read_path(&key).await?
                && matches!(state.as_str(), "delivered" | "read")
            {
                self.history.change(&key, |entry| entry.state = state);
            }
        }
        // Reading the posts again brings their proofs.
        self.cursors.clear();
        Ok(())
    }

    pub(super) async fn hear(&mut self, event: &Value) -> anyhow::Result<()> {
        let id = text(event, "id");
        let is_meant = |entry: &&Entry| {
            entry.id.get(..SHORT_ID) == id.get(..SHORT_ID) && !entry.state.is_empty()
        };
        let own = self.history.entries().iter().rfind(is_meant);
        match (text(event, "event"), own.map(Entry::key)) {
            ("message", Some(key)) => {
                let state = text(event, "state").into();
                self.history.change(&key, |entry| entry.state = state);
                self.read_path(&key).await?;
            }
            ("kept", Some(key)) => {
                let holders = event["holders"].as_u64().unwrap_or(0);
                self.history.change(&key, |entry| entry.holders = holders);
            }
            ("proven", _) => {
                let key = [text(event, "group"), "", id].map(String::from);
                self.read_proofs(&key).await?;
            }
            ("missed", _) => self.catch_up().await?,
            ("store_fails", _) => {
                self.complain("the node cannot write to its disk, so messages wait")
            }
            _ => {}
        }
        Ok(())
    }

    /// No stranger gets a read receipt.
    pub(super) async fn mark_read(&mut self, on_screen: &[Key]) -> anyhow::Result<()> {
        for key @ [chat, from, id] in on_screen {
            let Some(entry) = self.history.get(key).filter(|entry| entry.unread) else {
                continue;
            };
            if entry.file.is_null() && is_person(chat) && !self.strangers().contains(chat) {
                let read = request::Read::new(say::parse(from)?, say::parse(id)?);
                let _the_node_may_have_forgotten_it = self.ask(read).await;
            }
            self.history.change(key, |entry| entry.unread = false);
        }
        Ok(())
    }
}
