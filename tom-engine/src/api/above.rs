//! The replies about ports, services and files.

use alloc::string::String;
use alloc::vec::Vec;

use serde::Serialize;

use super::reply::replies;
use super::{Address, Hex};

/// What has become of a call. These three will always be all.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    /// The whole reply has come.
    Replied,
    /// It has not run, and never will.
    Refused,
    /// It may have run.
    Unknown,
}

/// How far a transfer has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum TransferState {
    /// The sender reads it for the first time.
    Hashing,
    /// It waits for the recipient's user.
    Offered,
    /// It was accepted, and goes on whenever both nodes run.
    Moving,
    /// The recipient has all of it, verified and durable. Only this proves delivery.
    Done,
    /// It has stopped. What has arrived is kept.
    Failed,
    /// One of the users has ended it.
    Cancelled,
}

replies! {
    /// An open port.
    OpenedPort {
        /// Its name.
        port: String,
        /// What stands for it in messages.
        number: u32,
        /// Who may write to it.
        allow: Vec<Address>,
        /// Everybody may.
        public: bool,
    }
    /// A service of this node.
    Served {
        /// Its name.
        service: String,
        /// Who may use it without a grant.
        allow: Vec<Address>,
        /// Everybody may.
        public: bool,
        /// It is in the directory.
        listed: bool,
        /// Its tags there.
        tags: Vec<String>,
        /// What it does, if it is a tool.
        description: Option<String>,
        /// That tool's JSON Schema, as text.
        input_schema: Option<String>,
    }
    /// A stream that a caller has opened. It has to be closed, or answered with `reply`.
    Accepted {
        /// Its number at this node.
        stream: u64,
        /// The caller.
        from: Address,
        /// Those of its grant. Without one it has all but right 31.
        rights: u32,
        /// The whole request, if it is a call.
        request: Option<Hex>,
        /// How long its caller will wait.
        deadline_ms: Option<u64>,
    }
    /// A stream that a provider has admitted. It has to be closed.
    Connected {
        /// Its number at this node.
        stream: u64,
        /// The provider.
        provider: Address,
    }
    /// The outcome of a call.
    Called {
        /// Whether it has run.
        outcome: Outcome,
        /// The reply.
        hex: Hex,
        /// Who has replied, or may have run it.
        provider: Option<Address>,
        /// Why there is no reply, for people. The wording may change.
        reason: Option<String>,
    }
    /// Bytes of a stream.
    Chunk {
        /// Up to 120,000. There are none only at the end.
        hex: Hex,
        /// These are the last.
        ended: bool,
    }
    /// An entry of the directory.
    Provider {
        /// Who offers the service.
        address: Address,
        /// What it says of itself.
        tags: Vec<String>,
    }
    /// A grant that this node has signed.
    Granted {
        /// What its holder shows.
        grant: Hex,
        /// The start of its last link's id.
        id: Hex,
        /// Who may use it.
        holder: Address,
        /// The service's name.
        service: String,
        /// Its bits.
        rights: u32,
        /// In Unix seconds.
        expires: u32,
        /// It is refused until `confirm_grants`, because its revocation may have been lost.
        shut: bool,
    }
    /// A file or a folder on its way.
    Transfer {
        /// Its id at this node.
        id: Hex,
        /// The other end.
        peer: Address,
        /// This node sends it.
        outgoing: bool,
        /// What the sender calls it.
        name: String,
        /// The bytes of all its files.
        size: u64,
        /// Their number.
        files: u32,
        /// The bytes hashed, sent or written so far.
        done: u64,
        /// How far it has come.
        state: TransferState,
        /// Why it has stopped, for people. The wording may change.
        error: Option<String>,
        /// Where it is, or will be, on this machine.
        path: Option<String>,
    }
}
