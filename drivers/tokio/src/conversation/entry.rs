//! A message, a post or a file in a conversation.

use crate::MessageState;
use crate::api::reply::{Attempt, Path, Post, Relay};
use crate::api::{TransferState, request};
use crate::local_api::answers::Message;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::DeliveryState;
use crate::api::from_json::FromJson;
use crate::local_api::WrongInput;

/// The digits of a message's reference. The ids of posts and files have no more.
const SHORT_ID: usize = 16;
/// A post expires this long after it was written.
pub const POST_LIFE_SECS: i64 = 86_100;

/// A message, a post or a file. Its JSON is a line of the history of `tom ui`, so its fields have to stay.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Entry {
    /// The conversation: the other person's address, or a group's id.
    pub chat: String,
    /// Empty in this node's own.
    pub author: String,
    pub id: String,
    /// In Unix seconds.
    pub time: i64,
    /// What a post is sorted by.
    pub order: String,
    pub text: String,
    pub unread: bool,
    pub late: bool,
    /// The user had written in its conversation before. This outlasts the trimming of what they wrote.
    pub follows_own: bool,
    /// Only in the history's file, where such a line removes the entry.
    pub trimmed: bool,
    pub state: DeliveryState,
    /// Of an own message: the user has taken it back.
    pub recalled: bool,
    /// Of an own message: how many other nodes hold it.
    pub holders: u64,
    /// Of an own post: each member, and whether they have proven it.
    pub proofs: Vec<(String, bool)>,
    /// A [`Route`] or null.
    pub path: Value,
    /// A transfer or a post's file as the local API gives it, or null. [`Entry::attachment`] reads it.
    pub file: Value,
}

/// What tells an entry from all others.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key {
    pub chat: String,
    pub author: String,
    pub id: String,
}

crate::answers! {
    /// The way that a message has taken, as far as it is known.
    Route {
        /// Of an incoming message: the address that handed it over.
        neighbour: Option<String>,
        /// Of an own message.
        attempts: Vec<Attempt>,
        declared: Vec<Relay>,
        protection: Option<String>,
    }
    /// The file of an entry.
    Attachment {
        name: String,
        size: u64,
        done: u64,
        /// `None` for a post's file, which has no transfer of its own.
        state: Option<TransferState>,
        error: String,
        declined: bool,
        path: Option<String>,
    }
}

impl Entry {
    /// An entry of this moment, without contents. An empty `author` is this node.
    pub fn new(chat: &str, author: &str, id: &str) -> Self {
        Self {
            chat: chat.into(),
            author: author.into(),
            id: id.into(),
            time: Timestamp::now().as_second(),
            unread: !author.is_empty(),
            ..Self::default()
        }
    }

    /// An own message that no neighbour has yet.
    pub fn sent(to: &str, id: &str, text: String) -> Self {
        Self {
            text,
            state: DeliveryState::Known(MessageState::Pending),
            ..Self::new(to, "", id)
        }
    }

    pub fn received(message: &Message) -> Self {
        let mut entry = Self::new(&message.from, &message.from, &message.id);
        if let Some(time) = &message.time
            && let Ok(written) = time.parse::<Timestamp>()
        {
            entry.time = written.as_second();
        }
        entry.text = String::from_utf8_lossy(&message.hex.0).into_owned();
        entry.late = message.late;
        entry
    }

    /// A post in the group with this id. The text of one with a file is the file's name.
    pub fn posted(group: &str, post: &Post, is_own: bool) -> Self {
        let author = if is_own {
            String::new()
        } else {
            post.author.to_string()
        };
        let text = match &post.file {
            Some(file) => file.name.clone(),
            None => String::from_utf8_lossy(&post.hex.0).into_owned(),
        };
        Self {
            time: post.written.into(),
            order: post.order.to_string(),
            text,
            file: json!(post.file),
            ..Self::new(group, &author, &post.id.to_string())
        }
    }

    pub fn key(&self) -> Key {
        Key {
            chat: self.chat.clone(),
            author: self.author.clone(),
            id: self.id.clone(),
        }
    }

    pub fn is(&self, key: &Key) -> bool {
        short_id(&self.id) == short_id(&key.id)
            && self.author == key.author
            && self.chat == key.chat
    }

    pub fn is_own(&self) -> bool {
        self.author.is_empty()
    }

    /// Whether this node has sent it to one person, so that it has a delivery state.
    pub fn is_own_message(&self) -> bool {
        self.state != DeliveryState::None
    }

    /// When it was written, or else first seen.
    pub fn written(&self) -> Timestamp {
        Timestamp::from_second(self.time).unwrap_or_default()
    }

    pub fn attachment(&self) -> Option<Attachment> {
        Option::from_json(&self.file).ok().flatten()
    }

    pub fn route(&self) -> Option<Route> {
        Option::from_json(&self.path).ok().flatten()
    }

    /// Keeps the way that this incoming message has come.
    pub fn note_arrival(&mut self, message: &Message) {
        self.path = json!({
            "neighbour": message.neighbour,
            "declared": message.declared,
            "protection": message.protection,
        });
    }

    /// Keeps the way that this own message has gone.
    pub fn note_path(&mut self, path: &Path) {
        self.path = json!({
            "attempts": path.attempts,
            "declared": path.declared,
            "protection": path.protection,
        });
    }

    /// The request that tells the author of this incoming message that it was read.
    pub fn read_receipt(&self, author: crate::Address) -> Result<request::Read, WrongInput> {
        let id = self.id.parse().map_err(WrongInput)?;
        Ok(request::Read::new(author.into(), id))
    }
}

/// Whether a conversation is with a person. A group's id is hexadecimal.
pub fn is_person(chat: &str) -> bool {
    // A history that was edited may hold anything, and the window shows the last 12 characters of an address.
    const SHORTEST: usize = 13;
    chat.starts_with("tom1") && chat.is_ascii() && chat.len() >= SHORTEST
}

/// The part of an id that tells one author's entries apart. The rest depends on the release of the node that gave it.
pub fn short_id(id: &str) -> &str {
    id.get(..SHORT_ID).unwrap_or(id)
}
