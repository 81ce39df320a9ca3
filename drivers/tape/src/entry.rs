//! The lines of a tape.

use serde::{Deserialize, Serialize};

/// The first line of a tape.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Header {
    /// Always `tom-tape`.
    pub format: String,
    /// The version of the format, which is 1.
    pub version: u32,
    /// The node's profile: `leaf`, `relay` or `full`.
    pub profile: String,
    /// The capacities of the node's tables.
    pub limits: Limits,
    /// The node's settings.
    pub config: Config,
    /// Wall time at the start, in seconds since 1970.
    pub started: u64,
    /// How many old entries were discarded.
    pub dropped: u64,
}

/// A node's settings; times in milliseconds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[expect(missing_docs, reason = "named as in `tom_core::Settings`")]
pub struct Config {
    pub skew: u64,
    pub max_envelope: u32,
    pub durable: bool,
    pub seal_opens_per_second: u32,
    pub retry_first: u64,
    pub retry_max: u64,
    pub taken_wait: u64,
    pub ask_wait: u64,
    pub hold_max: u64,
}

/// The capacities of a node's tables, in entries; `scratch` in bytes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[expect(missing_docs, reason = "named as the tables are")]
pub struct Limits {
    /// The name of this set of capacities: `desktop`, `server`, `minimum` or `other`.
    pub name: String,
    pub links: u32,
    pub contacts: u32,
    pub sessions: u32,
    pub pending: u32,
    pub outbox: u32,
    pub proofs: u32,
    pub inbox: u32,
    pub opened: u32,
    pub delivered: u32,
    pub forwards: u32,
    pub returns: u32,
    pub routes: u32,
    pub asks: u32,
    pub jobs: u32,
    pub blocks: u32,
    pub scratch: u32,
}

/// One input or output: any line of a tape but the first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// Milliseconds since the start.
    pub ms: u64,
    /// What happened.
    #[serde(flatten)]
    pub what: What,
}

/// An input, or an output that is used to compare runs. `peer`, `to` and `from` are aliases, and `message`
/// numbers this node's messages. These numbers are local to one tape.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "is", rename_all = "snake_case")]
#[expect(missing_docs, reason = "the table in the specification says each")]
pub enum What {
    Tick,
    Up {
        link: u32,
        peer: u32,
        mtu: u32,
        max_frame: u32,
        dialed: bool,
        /// Whether the link was already up when the oldest remaining entry was written.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        synthetic: bool,
    },
    Down {
        link: u32,
    },
    Changed {
        link: u32,
        mtu: u32,
    },
    Blocked {
        link: u32,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        synthetic: bool,
    },
    Writable {
        link: u32,
    },
    DialFailed {
        peer: u32,
    },
    Datagram {
        link: u32,
        len: u32,
        frames: Vec<Frame>,
    },
    Send {
        to: u32,
        len: u32,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        lifetime_ms: Option<u64>,
        /// The priority: 0 control, 1 interactive, 2 normal, 3 bulk.
        class: u8,
        trace: bool,
        /// The message's number, or `None` if it was refused.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        message: Option<u32>,
    },
    Read {
        from: u32,
    },
    Candidates {
        count: u32,
    },
    LookUp,
    Gossip {
        len: u32,
    },
    Recall {
        message: u32,
    },
    Sent {
        link: u32,
        ok: bool,
    },
    Clock {
        unix: u64,
    },
    Taken {
        delivery: u32,
    },
    Restored {
        kind: u8,
        len: u32,
    },
    Persisted {
        kind: u8,
        ok: bool,
    },
    Reseed,
    /// Output: a message of this node reached a state.
    State {
        message: u32,
        state: u8,
    },
    /// Output: the node closes a link, which is down from then on.
    Close {
        link: u32,
    },
    /// Output: a message for the application.
    Deliver {
        delivery: u32,
        from: u32,
        len: u32,
    },
}

/// One frame of a datagram.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Frame {
    /// The frame's type, or 0 if the remaining bytes are not a frame.
    #[serde(rename = "type")]
    pub ftype: u8,
    /// The kind of the envelope in the frame, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kind: Option<u8>,
    /// The length in bytes of the frame's body, or of the remaining bytes if they are not a frame.
    pub len: u32,
}
