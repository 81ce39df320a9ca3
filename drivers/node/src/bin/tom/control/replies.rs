//! The answers that only the local API has, as `api/connection.json` describes them. The engine's are in
//! `tom::api::reply`.
//!
//! Addresses stay text here, since checking one costs more than printing a message. So do ids, since a node of an
//! earlier release gives them in other lengths.
#![cfg_attr(
    not(feature = "cli"),
    allow(dead_code, reason = "only `tom ui` and `tom mcp` read some fields")
)]

use tom::api::Hex;
use tom::api::reply::Relay;

use super::readable;

readable! {
    /// The answer to any request that has failed. In other answers `error` is missing.
    Failure {
        error: Option<String>,
        /// The request was at fault.
        input: bool,
    }
    /// The answer to `auth`.
    Admitted {
        /// Shows that the port is still the node's.
        node_token: serde_json::Value,
    }
    /// The answer to `version`.
    Version {
        api: u32,
        /// The node is part of another program, and no `tom node`.
        embedded: bool,
    }
    /// The first and the last answer to `listen`.
    Listening {
        /// Missing in the messages between those two.
        listening: Option<bool>,
        /// The node keeps each message until it is confirmed.
        confirm: bool,
        /// How many other listeners share these messages.
        others: u64,
    }
    /// How far a message has come, as `send` and `follow` report it.
    Delivery {
        id: String,
        state: String,
        /// The recipient has proven that it has the message.
        delivered: bool,
        holders: u64,
        /// The microseconds since the node accepted the message.
        us: u64,
        radio_wait_ms: Option<u64>,
        /// Missing until the message is settled.
        protection: Option<String>,
    }
    /// An item of the reply to `contacts`, which may have thousands.
    Contact {
        address: String,
    }
    /// An incoming message.
    Message {
        from: String,
        id: String,
        /// When it was written, in RFC 3339.
        time: Option<String>,
        hex: Hex,
        in_session: bool,
        late: bool,
        /// A node of an earlier release does not say it.
        protection: Option<String>,
        /// The address that handed it over.
        neighbour: String,
        declared: Vec<Relay>,
    }
}

impl Delivery {
    pub(crate) const fn ms(&self) -> u64 {
        self.us / 1_000
    }
}

impl Message {
    /// The payload, if it is text.
    pub(crate) fn text(&self) -> Option<&str> {
        str::from_utf8(&self.hex.0).ok()
    }

    /// `tom trace` sends an empty message, which is not meant to be read.
    pub(crate) fn is_trace(&self) -> bool {
        self.hex.0.is_empty()
    }
}
