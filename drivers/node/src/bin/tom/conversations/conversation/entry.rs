//! A message, a post or a file in a conversation.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tom::MessageState;
use tom::api::reply::{Attempt, Path, Post, Relay};
use tom::api::{TransferState, request};
use tom::local_api::answers::Message;

use super::DeliveryState;
use crate::shared::WrongInput;
use crate::shared::control::read;
use crate::shared::output::say;

/// The digits of a message's id that every answer and event has.
const SHORT_ID: usize = 16;
/// A post expires this long after it was written.
pub(crate) const POST_LIFE_SECS: i64 = 86_100;

/// In Unix seconds. A node of release 0.3 tells only when the post expires.
pub(crate) fn time_of_writing(post: &Post) -> i64 {
    match post.written {
        0 => i64::from(post.expires) - POST_LIFE_SECS,
        written => written.into(),
    }
}

/// A message, a post or a file. Its JSON is a line of the history of `tom ui`, so its fields have to stay.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Entry {
    /// The conversation: the other person's address, or a group's id.
    pub(crate) chat: String,
    /// Empty in this node's own.
    pub(crate) author: String,
    pub(crate) id: String,
    /// In Unix seconds.
    pub(crate) time: i64,
    /// What a post is sorted by.
    pub(crate) order: String,
    pub(crate) text: String,
    pub(crate) unread: bool,
    pub(crate) late: bool,
    /// The user had written in its conversation before. This outlasts the trimming of what they wrote.
    pub(crate) follows_own: bool,
    /// Only in the history's file, where such a line removes the entry.
    pub(crate) trimmed: bool,
    pub(crate) state: DeliveryState,
    /// Of an own message: the user has taken it back.
    pub(crate) recalled: bool,
    /// Of an own message: how many other nodes hold it.
    pub(crate) holders: u64,
    /// Of an own post: each member, and whether they have proven it.
    pub(crate) proofs: Vec<(String, bool)>,
    /// A [`Route`] or null.
    pub(crate) path: Value,
    /// A transfer or a post's file as the local API gives it, or null. [`Entry::attachment`] reads it.
    pub(crate) file: Value,
}

/// What tells an entry from all others.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Key {
    pub(crate) chat: String,
    pub(crate) author: String,
    pub(crate) id: String,
}

tom::answers! {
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
        path: Option<String>,
    }
}

impl Entry {
    /// An entry of this moment, without contents. An empty `author` is this node.
    pub(crate) fn new(chat: &str, author: &str, id: &str) -> Self {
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
    pub(crate) fn sent(to: &str, id: &str, text: String) -> Self {
        Self {
            text,
            state: DeliveryState::Known(MessageState::Pending),
            ..Self::new(to, "", id)
        }
    }

    pub(crate) fn received(message: &Message) -> Self {
        let mut entry = Self::new(&message.from, &message.from, &message.id);
        // A node of release 0.1 does not say when a message was written.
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
    pub(crate) fn posted(group: &str, post: &Post, is_own: bool) -> Self {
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
            time: time_of_writing(post),
            order: post.order.to_string(),
            text,
            file: json!(post.file),
            ..Self::new(group, &author, &post.id.to_string())
        }
    }

    pub(crate) fn key(&self) -> Key {
        Key {
            chat: self.chat.clone(),
            author: self.author.clone(),
            id: self.id.clone(),
        }
    }

    pub(crate) fn is(&self, key: &Key) -> bool {
        self.id == key.id && self.author == key.author && self.chat == key.chat
    }

    pub(crate) fn is_own(&self) -> bool {
        self.author.is_empty()
    }

    /// Whether this node has sent it to one person, so that it has a delivery state.
    pub(crate) fn is_own_message(&self) -> bool {
        self.state != DeliveryState::None
    }

    /// When it was written, or else first seen.
    pub(crate) fn written(&self) -> Timestamp {
        Timestamp::from_second(self.time).unwrap_or_default()
    }

    pub(crate) fn attachment(&self) -> Option<Attachment> {
        read(&self.file).ok().flatten()
    }

    pub(crate) fn route(&self) -> Option<Route> {
        read(&self.path).ok().flatten()
    }

    /// Keeps the way that this incoming message has come.
    pub(crate) fn note_arrival(&mut self, message: &Message) {
        self.path = json!({
            "neighbour": message.neighbour,
            "declared": message.declared,
            "protection": message.protection,
        });
    }

    /// Keeps the way that this own message has gone.
    pub(crate) fn note_path(&mut self, path: &Path) {
        self.path = json!({
            "attempts": path.attempts,
            "declared": path.declared,
            "protection": path.protection,
        });
    }

    /// The request that tells the author of this incoming message that it was read.
    pub(crate) fn read_receipt(&self, author: tom::Address) -> Result<request::Read, WrongInput> {
        Ok(request::Read::new(author.into(), say::parse(&self.id)?))
    }
}

/// Whether a conversation is with a person. A group's id is hexadecimal.
pub(crate) fn is_person(chat: &str) -> bool {
    // A history that was edited may hold anything, and the window shows the last 12 characters of an address.
    const SHORTEST: usize = 13;
    chat.starts_with("tom1") && chat.is_ascii() && chat.len() >= SHORTEST
}

/// The part of a message's id by which answers and events are matched. The rest depends on the node's release.
pub(crate) fn short_id(id: &str) -> &str {
    id.get(..SHORT_ID).unwrap_or(id)
}
