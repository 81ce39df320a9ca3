//! The replies about ports, services and files.

use alloc::string::String;
use alloc::vec::Vec;

use serde::Serialize;

use super::reply::replies;
use super::{Address, Code, Hex};

/// The outcome of a call to a service. No later release will add another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    /// The whole reply has arrived.
    Replied,
    /// The call has not run, and never will.
    Refused,
    /// No reply has arrived, and the call may have run.
    Unknown,
}

/// The state of a file transfer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum TransferState {
    /// The sender is reading the file to compute its hashes.
    Hashing,
    /// The offer waits for the recipient's user to accept it.
    Offered,
    /// The offer was accepted, and the transfer continues whenever both nodes run.
    Moving,
    /// The recipient has the whole file, verified and on disk. Only this state proves delivery.
    Done,
    /// The transfer has stopped. The part that has arrived is kept.
    Failed,
    /// The transfer was cancelled or declined, or its age, a block or a retirement has ended it. Its code says which.
    Cancelled,
}

replies! {
    /// A port that is open for messages.
    OpenedPort {
        /// The port's name.
        port: String,
        /// The number that stands for the port's name in messages.
        number: u32,
        /// The addresses that may write to the port.
        allow: Vec<Address>,
        /// Whether everybody may write to the port.
        public: bool,
        /// Whether the port takes only messages with hybrid encryption.
        require_hybrid: bool,
    }
    /// A service that this node offers.
    Served {
        /// The service's name.
        service: String,
        /// The addresses that may use the service without a grant.
        allow: Vec<Address>,
        /// Whether everybody may use the service.
        public: bool,
        /// Whether the service is listed in the directory.
        listed: bool,
        /// The service's tags in the directory.
        tags: Vec<String>,
        /// What the service does, if it is an MCP tool.
        description: Option<String>,
        /// The JSON Schema of the MCP tool's arguments, as text.
        input_schema: Option<String>,
    }
    /// A stream or a call that a caller has opened. Close it, or answer a call with the request `reply`.
    Accepted {
        /// The stream's number at this node.
        stream: u64,
        /// The caller's authenticated address.
        from: Address,
        /// The rights in the caller's grant, one bit each. A caller that is admitted without a grant has bits 0 to 30.
        rights: u32,
        /// The caller's whole request, if this is a call.
        request: Option<Hex>,
        /// How long the caller will wait, in milliseconds.
        deadline_ms: Option<u64>,
    }
    /// A stream that a provider has accepted. Close it when you are done.
    Connected {
        /// The stream's number at this node.
        stream: u64,
        /// The provider's address.
        provider: Address,
    }
    /// The result of a call to a service.
    Called {
        /// Whether the call was answered, was refused, or may have run.
        outcome: Outcome,
        /// The provider's reply, if there is one.
        hex: Hex,
        /// The provider that has replied, or that may have run the call.
        provider: Option<Address>,
        /// Why there is no reply, in words for people. The wording may change.
        reason: Option<String>,
        /// The same for programs.
        code: Option<Code>,
        /// Whether another call may succeed. If the outcome is `unknown`, that could run it twice.
        retry: bool,
    }
    /// The next bytes of a stream.
    Chunk {
        /// Up to 120,000 bytes. They are empty only at the stream's end.
        hex: Hex,
        /// Whether these are the stream's last bytes.
        ended: bool,
    }
    /// A provider of a service, as the directory lists it.
    Provider {
        /// The provider's address.
        address: Address,
        /// The tags that the provider has given itself.
        tags: Vec<String>,
    }
    /// A grant that this node has signed.
    Granted {
        /// The signed grant, which its holder presents to a provider.
        grant: Hex,
        /// The grant's short id: the first bytes of the id of the last link in its chain.
        id: Hex,
        /// The address that may use the grant.
        holder: Address,
        /// The service's name.
        service: String,
        /// The rights that the grant gives, one bit each.
        rights: u32,
        /// When the grant expires, in Unix seconds.
        expires: u32,
        /// Whether the grant is refused until `confirm_grants`, because its revocation may have been lost.
        shut: bool,
        /// The providers that have not proven its revocation yet, and may still honour it. Empty unless it is revoked.
        revoking_at: Vec<Address>,
    }
    /// A transfer of a file or a folder, in either direction.
    Transfer {
        /// The transfer's id at this node.
        id: Hex,
        /// The address of the other end.
        peer: Address,
        /// Whether this node is the sender.
        outgoing: bool,
        /// The name that the sender gave the file or folder.
        name: String,
        /// The total size of all its files, in bytes.
        size: u64,
        /// The number of files in the transfer.
        files: u32,
        /// The number of bytes that were hashed, sent or written so far.
        done: u64,
        /// The transfer's state.
        state: TransferState,
        /// Why the transfer has stopped, here or at its recipient, in words for people. The wording may change.
        error: Option<String>,
        /// Why the transfer has stopped, or what it waits for. It is null while it moves, and once it is done.
        code: Option<Code>,
        /// Whether its recipient has declined the offer. The code is then `cancelled`.
        declined: bool,
        /// When the transfer was sent, by its sender's clock, in Unix seconds.
        sent: u64,
        /// How many more transfers its sender has announced. The recipient knows this once the transfer is done.
        more: u32,
        /// Where the file or folder is, or will be, on this machine.
        path: Option<String>,
        /// What the sender has left out and why, in words for people. A restart forgets it.
        skipped: Vec<String>,
    }
}
