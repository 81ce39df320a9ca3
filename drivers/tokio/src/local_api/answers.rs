//! The answers that only the local API has, as `api/connection.json` describes them. The server writes
//! them, and the command reads them.
//!
//! Addresses and ids stay text here, since checking an address costs more than printing a message.
#![expect(missing_docs, reason = "the manual describes the fields")]

use tom_engine::api::Hex;
use tom_engine::api::reply::Relay;

/// Declares structs that are written as JSON, and read back as leniently as the engine's replies.
#[doc(hidden)]
#[macro_export]
macro_rules! answers {
    ($($(#[$meta:meta])* $name:ident { $($(#[$field_meta:meta])* $field:ident: $type:ty,)* $(..$rest:ty)? })*) => {$(
        $(#[$meta])*
        #[derive(Clone, Debug, serde::Serialize)]
        pub struct $name {
            $($(#[$field_meta])* pub $field: $type,)*
            $(#[serde(flatten)] pub driver: $rest,)?
        }

        impl $name {
            pub const KEYS: &[&str] = &[$(stringify!($field)),*];
        }

        impl $crate::api::from_json::FromJson for $name {
            fn from_json(json: &serde_json::Value) -> Result<Self, $crate::api::from_json::Malformed> {
                Ok(Self {
                    $($field: $crate::api::from_json::field(json, stringify!($field))?,)*
                    $(driver: <$rest>::from_json(json)?,)?
                })
            }
        }
    )*};
}

answers! {
    /// The answer to `auth`.
    Admitted {
        /// Shows that the port is still the node's.
        node_token: serde_json::Value,
    }
    /// The answer to `version`.
    Version {
        api: u32,
        release: String,
        /// The node is part of another program, and no `tom node`.
        #[serde(skip_serializing_if = "core::ops::Not::not")]
        embedded: bool,
    }
    /// The first and the last answer to `listen`.
    Listening {
        /// Missing in the messages between those two.
        listening: Option<bool>,
        /// Always true: the node keeps each message until it is confirmed.
        confirm: bool,
        /// How many other listeners share these messages.
        others: u64,
        /// The most messages that may be unconfirmed. A node of 0.7 does not say.
        window: Option<u64>,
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
        #[serde(skip_serializing_if = "Option::is_none")]
        radio_wait_ms: Option<u64>,
        /// Missing until the message is settled.
        #[serde(skip_serializing_if = "Option::is_none")]
        protection: Option<String>,
        #[serde(skip_serializing_if = "Option::is_none")]
        tag: Option<u64>,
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
        /// The payload, if it is text.
        text: Option<String>,
        direct: bool,
        in_session: bool,
        late: bool,
        #[serde(skip_serializing_if = "core::ops::Not::not")]
        automatic: bool,
        protection: String,
        /// The address that handed it over.
        neighbour: String,
        declared: Vec<Relay>,
    }
}

impl Delivery {
    pub const fn ms(&self) -> u64 {
        self.us / 1_000
    }
}

impl Message {
    /// `tom trace` sends an empty message, which is not meant to be read.
    pub fn is_trace(&self) -> bool {
        self.hex.0.is_empty()
    }
}
