//! What a node answers.

use alloc::boxed::Box;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::net::SocketAddr;

use serde::Serialize;
use tom_core::report::{AnchorReport, MessagePath, PeerInfo};
use tom_core::time::Span;
use tom_core::wire::TraceEntry;

pub use super::above::{
    Accepted, Called, Chunk, Connected, Granted, OpenedPort, Provider, Served, Transfer,
};
pub use super::groups::{Group, Member, Post, PostedFile, Proof, Publication, Subscription};
pub use super::status::{
    Counters, DropCount, LinkStatus, Network, Queue, Queues, Score, Status, Table, VitalSigns,
};
use super::{Address, Hex, Id, RequestError, State};

/// Declares structs that are written as JSON, have a schema, and can grow.
macro_rules! replies {
    ($($(#[$meta:meta])* $name:ident { $($(#[$field_meta:meta])* $field:ident: $type:ty,)* })*) => {$(
        #[derive(Clone, Debug, serde::Serialize)]
        #[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
        #[non_exhaustive]
        $(#[$meta])*
        pub struct $name {
            $($(#[$field_meta])* pub $field: $type,)*
        }
    )*};
}
pub(super) use replies;

/// The answer to a request. Its JSON is that of its contents.
#[derive(Clone, Debug, Serialize)]
#[serde(untagged)]
#[non_exhaustive]
pub enum Reply {
    /// To `dial`, and to the requests that have no result.
    Done(Done),
    /// To `submit`.
    Submitted(Submitted),
    /// To `outbox`.
    Outbox(Vec<Unsettled>),
    /// To `path`.
    Path(Option<Path>),
    /// To `status`.
    Status(Box<Status>),
    /// To `peers`.
    Peers(Vec<KnownPeer>),
    /// To `invite`.
    Invite(Invite),
    /// To `join`.
    Joining(Joining),
    /// To `anchor` and `set_anchor`.
    Anchor(Box<Anchor>),
    /// To `open_port`.
    OpenedPort(OpenedPort),
    /// To `ports`.
    Ports(Vec<OpenedPort>),
    /// To `blocked`.
    Blocked(Vec<Address>),
    /// To `services`.
    #[cfg_attr(tom_router, serde(skip))]
    Services(Vec<Served>),
    /// To `accept`.
    #[cfg_attr(tom_router, serde(skip))]
    Accepted(Accepted),
    /// To `connect`.
    #[cfg_attr(tom_router, serde(skip))]
    Connected(Connected),
    /// To `call`.
    #[cfg_attr(tom_router, serde(skip))]
    Called(Called),
    /// To `stream_read`.
    #[cfg_attr(tom_router, serde(skip))]
    Chunk(Chunk),
    /// To `find`.
    #[cfg_attr(tom_router, serde(skip))]
    Providers(Vec<Provider>),
    /// To `grant`.
    #[cfg_attr(tom_router, serde(skip))]
    Granted(Granted),
    /// To `grants`.
    #[cfg_attr(tom_router, serde(skip))]
    Grants(Vec<Granted>),
    /// To `send_file`, `get_file`, `fetch_file` and `cancel_transfer`.
    #[cfg_attr(tom_router, serde(skip))]
    Transfer(Box<Transfer>),
    /// To `transfers`.
    #[cfg_attr(tom_router, serde(skip))]
    Transfers(Vec<Transfer>),
    /// To `create_group` and `accept_invitation`.
    #[cfg_attr(tom_router, serde(skip))]
    Group(Box<Group>),
    /// To `groups`.
    #[cfg_attr(tom_router, serde(skip))]
    Groups(Vec<Group>),
    /// To `members`.
    #[cfg_attr(tom_router, serde(skip))]
    Members(Vec<Member>),
    /// To `post` and `post_file`.
    #[cfg_attr(tom_router, serde(skip))]
    Post(Box<Post>),
    /// To `posts`.
    #[cfg_attr(tom_router, serde(skip))]
    Posts(Vec<Post>),
    /// To `proofs`.
    #[cfg_attr(tom_router, serde(skip))]
    Proofs(Vec<Proof>),
    /// To `subscribe` and `publish`.
    #[cfg_attr(tom_router, serde(skip))]
    Subscription(Subscription),
    /// To `subscriptions`.
    #[cfg_attr(tom_router, serde(skip))]
    Subscriptions(Vec<Subscription>),
    /// To `publications`.
    #[cfg_attr(tom_router, serde(skip))]
    Publications(Vec<Publication>),
}

impl Reply {
    pub(crate) const OK: Self = Self::done(true);

    pub(crate) const fn done(ok: bool) -> Self {
        Self::Done(Done { ok })
    }
}

replies! {
    /// A request has failed.
    Error {
        /// For people. The wording may change.
        error: String,
        /// The request was at fault.
        input: bool,
    }
    /// A request was carried out.
    Done {
        /// False only for a dial that has found no link.
        ok: bool,
    }
    /// A message is in the outbox. It is not delivered yet.
    Submitted {
        /// Its id, which its recipient sees too.
        id: Id,
    }
    /// A message under way.
    Unsettled {
        /// Its id.
        id: Id,
        /// The recipient.
        to: Address,
        /// How far it has come.
        state: State,
        /// Seconds since it was accepted, restarts included.
        age_s: u64,
        /// Seconds until it expires.
        left_s: u64,
        /// Its length as it travels.
        bytes: u32,
        /// How many holders have shown that they have it in custody.
        holders: u8,
        /// How many copies were given to roaming nodes since the start. Nothing shows that they have them.
        carriers: u8,
    }
    /// The attempts made for a message.
    Path {
        /// The message.
        id: Id,
        /// How far it has come.
        state: State,
        /// The time since it was accepted.
        age_ms: u64,
        /// How often it was sent.
        sends: u32,
        /// False for a 0-RTT message.
        in_session: bool,
        /// The first attempt and the latest ones.
        attempts: Vec<Attempt>,
        /// The relays that named themselves. Nothing verifies this.
        declared: Vec<Relay>,
        /// The handles of the neighbours to try next.
        backups: Vec<String>,
    }
    /// One transmission of a message.
    Attempt {
        /// The handle of the neighbour that it went to.
        neighbour: String,
        /// That neighbour is the recipient.
        direct: bool,
        /// When the neighbour said that it accepted it.
        taken_ms: Option<u64>,
        /// When it said that it passed it on.
        passed_ms: Option<u64>,
    }
    /// A relay on a declared path.
    #[derive(PartialEq, Eq)]
    Relay {
        /// The first four bytes of its handle.
        relay: Hex,
        /// How long it says it held the message.
        held_ms: u16,
    }
    /// A peer record of the open network.
    KnownPeer {
        /// Its owner.
        address: Address,
        /// The owner's handle.
        handle: String,
        /// The name that it claims, or empty. Anybody may claim any name.
        name: String,
        /// It is a neighbour.
        near: bool,
        /// It claims that strangers can dial it.
        serves: bool,
        /// Its service level.
        service: u8,
        /// When it signed the record, in Unix seconds.
        time: u32,
        /// Where it says it can be dialled.
        at: Vec<String>,
    }
    /// An invite to this node.
    Invite {
        /// `tom://...`
        invite: String,
        /// The address in it.
        address: Address,
        /// Each `HOST:PORT` in it.
        places: Vec<String>,
        /// Each relay in it, as `ADDRESS@HOST:PORT`.
        relays: Vec<String>,
        /// What may keep it from working, for people. The wording may change.
        warnings: Vec<String>,
        /// The name in it.
        name: Option<String>,
    }
    /// The node has begun to dial the maker of an invite. The event `neighbour_up` or `unreachable` follows.
    Joining {
        /// The maker.
        address: Address,
        /// The name that they claim.
        name: Option<String>,
    }
    /// What an identity's observers say. What is unknown is null.
    Anchor {
        /// The identity.
        address: Address,
        /// The version of its anchor. 0 means that the observers hold none.
        version: Option<u32>,
        /// The anchor's 32 bytes.
        state: Option<Hex>,
        /// The day in UTC on which it was first seen, as `2026-12-31`.
        known_since: Option<String>,
        /// The day on which it was last seen.
        last_seen: Option<String>,
        /// On how many days it was seen.
        days: Option<u16>,
        /// How many observers answered.
        answered: u8,
        /// How many of them hold this anchor.
        agree: u8,
        /// Two states that it signed as the same version.
        evidence: Option<Vec<Claim>>,
        /// The result of `set_anchor`.
        #[serde(skip_serializing_if = "Option::is_none")]
        set: Option<AnchorChange>,
        /// The same as the core reports it, if there was a reading.
        #[serde(skip)]
        report: Option<AnchorReport>,
    }
    /// A signed state of an anchor.
    Claim {
        /// The day of the signature, counted from 1970.
        day: u32,
        /// The version.
        version: u32,
        /// The state.
        state: Hex,
        /// The signature.
        signature: Hex,
    }
    /// What has become of a new anchor.
    AnchorChange {
        /// Null if no observer answered. The node then goes on trying while it runs.
        version: Option<u32>,
        /// An observer has shown it.
        confirmed: bool,
    }
}

impl From<&RequestError> for Error {
    fn from(error: &RequestError) -> Self {
        Self {
            error: error.to_string(),
            input: error.is_input(),
        }
    }
}

impl From<TraceEntry> for Relay {
    fn from(entry: TraceEntry) -> Self {
        Self {
            relay: Hex(entry.handle.into()),
            held_ms: entry.ms,
        }
    }
}

impl From<MessagePath> for Path {
    fn from(path: MessagePath) -> Self {
        let attempts = path.attempts().iter().map(|attempt| Attempt {
            neighbour: attempt.neighbour.to_string(),
            direct: attempt.direct,
            taken_ms: attempt.taken.map(Span::as_millis),
            passed_ms: attempt.passed.map(Span::as_millis),
        });
        Self {
            id: path.id.into(),
            state: path.state.into(),
            age_ms: path.age.as_millis(),
            sends: path.sends,
            in_session: path.in_session,
            attempts: attempts.collect(),
            declared: path.relays().map(Relay::from).collect(),
            backups: path.backups().iter().map(ToString::to_string).collect(),
        }
    }
}

impl From<PeerInfo> for KnownPeer {
    fn from(peer: PeerInfo) -> Self {
        let addrs = peer.addresses.as_slice().iter();
        Self {
            address: peer.key.into(),
            handle: peer.key.handle().to_string(),
            near: peer.near,
            serves: peer.serves,
            service: peer.service,
            time: peer.time,
            at: addrs
                .map(|addr| SocketAddr::from(*addr).to_string())
                .collect(),
            name: peer.name.unwrap_or_default(),
        }
    }
}
