//! The replies to requests. [`TypedRequest`](super::TypedRequest) says which request gets which.

use alloc::boxed::Box;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::net::SocketAddr;

use serde::Serialize;
use tom_core::report::{AnchorReport, MessagePath, PeerInfo};
use tom_core::time::Span;
use tom_core::wire::TraceEntry;

use super::declare::any_reply;
pub use super::groups::{Group, Member, Post, PostedFile, Proof, Publication, Subscription};
pub use super::services::{
    Accepted, Called, Chunk, Connected, Granted, OpenedPort, Provider, Served, Transfer,
};
pub use super::status::{
    CarrierStats, Counters, Declined, DropCount, Gateway, LinkStatus, Network, Queue, Queues,
    Rendezvous, Score, Slowed, Sought, Status, Table, VitalSigns,
};
use super::{Address, Code, Hex, Id, Protection, RequestError, State};

/// Declares structs that are written as JSON and read back from it, have a schema, and can grow.
macro_rules! replies {
    ($($(#[$meta:meta])* $name:ident { $($(#[$field_meta:meta])* $field:ident: $type:ty,)* })*) => {$(
        #[derive(Clone, Debug, serde::Serialize)]
        #[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
        #[non_exhaustive]
        $(#[$meta])*
        pub struct $name {
            $($(#[$field_meta])* pub $field: $type,)*
        }

        // A struct with a `&'static str` cannot be read back. With `for<'a>` it then lacks the trait, and still compiles.
        impl $crate::api::from_json::FromJson for $name
        where
            $(for<'a> $type: $crate::api::from_json::FromJson,)*
        {
            #[inline]
            fn from_json(json: &serde_json::Value) -> Result<Self, $crate::api::from_json::Malformed> {
                Ok(Self {
                    $($field: $crate::api::from_json::field(json, stringify!($field))?,)*
                })
            }
        }
    )*};
}
pub(super) use replies;

any_reply! {
    /// The reply to `dial`, and to the requests that have no result.
    Done(Done),
    /// The reply to `submit`.
    Submitted(Submitted),
    /// The reply to `outbox`.
    Outbox(Vec<Unsettled>),
    /// The reply to `outcomes`.
    Outcomes(Vec<Ended>),
    /// The reply to `path`.
    Path(Option<Path>),
    /// The reply to `encryption`.
    Encryption(Encryption),
    /// The reply to `status`.
    Status(Status, in Box),
    /// The reply to `peers`.
    Peers(Vec<KnownPeer>),
    /// The reply to `invite`.
    Invite(Invite),
    /// The reply to `invites`.
    [skip] Invites(Vec<OpenInvite>),
    /// The reply to `join`.
    Joining(Joining),
    /// The reply to `anchor` and `set_anchor`.
    Anchor(Anchor, in Box),
    /// The reply to `open_port`.
    OpenedPort(OpenedPort),
    /// The reply to `ports`.
    Ports(Vec<OpenedPort>),
    /// The reply to `blocked`.
    Blocked(Vec<Address>),
    /// The reply to `contacts`.
    [skip] Contacts(Vec<Contact>),
    /// The reply to `safety_number`.
    [skip] SafetyNumber(SafetyNumber),
    /// The reply to `services`.
    [skip] Services(Vec<Served>),
    /// The reply to `accept`.
    [skip] Accepted(Accepted),
    /// The reply to `connect`.
    [skip] Connected(Connected),
    /// The reply to `call`.
    [skip] Called(Called),
    /// The reply to `stream_read`.
    [skip] Chunk(Chunk),
    /// The reply to `find`.
    [skip] Providers(Vec<Provider>),
    /// The reply to `grant`.
    [skip] Granted(Granted),
    /// The reply to `grants`.
    [skip] Grants(Vec<Granted>),
    /// The reply to `send_file`, `get_file`, `fetch_file`, `cancel_transfer` and `transfer_status`.
    [skip] Transfer(Transfer, in Box),
    /// The reply to `transfers` and `offers`.
    [skip] Transfers(Vec<Transfer>),
    /// The reply to `create_group` and `accept_invitation`.
    [skip] Group(Group, in Box),
    /// The reply to `groups`.
    [skip] Groups(Vec<Group>),
    /// The reply to `members`.
    [skip] Members(Vec<Member>),
    /// The reply to `post` and `post_file`.
    [skip] Post(Post, in Box),
    /// The reply to `posts`.
    [skip] Posts(Vec<Post>),
    /// The reply to `proofs`.
    [skip] Proofs(Vec<Proof>),
    /// The reply to `subscribe` and `publish`.
    [skip] Subscription(Subscription),
    /// The reply to `subscriptions`.
    [skip] Subscriptions(Vec<Subscription>),
    /// The reply to `publications`.
    [skip] Publications(Vec<Publication>),
    /// The reply to `set_name`, `remove_name` and `set_verified`.
    [skip] Person(Person),
    /// The reply to `people`.
    [skip] People(Vec<Person>),
    /// The reply to `sign_retirement` and `retire`.
    [skip] Retirement(Retirement),
    /// The reply to `retirements`.
    [skip] Retirements(Vec<Retirement>),
}

impl Reply {
    pub(crate) const OK: Self = Self::done(true);

    pub(crate) const fn done(ok: bool) -> Self {
        Self::Done(Done { ok, given_up: None })
    }
}

replies! {
    /// The reply to a request that has failed.
    Error {
        /// What went wrong, in words for people. The wording may change.
        error: String,
        /// Whether the request itself was at fault.
        input: bool,
        /// The cause, for programs.
        code: Code,
        /// Whether the same request may succeed later.
        retry: bool,
    }
    /// The reply to a request that was carried out and has no other result.
    Done {
        /// True, except in the reply to a `dial` that has made no link, or to a `deposit` that has left something undone.
        ok: bool,
        /// What this kind of node gives up in carrying out the request, if anything.
        #[serde(skip_serializing_if = "Option::is_none")]
        given_up: Option<String>,
    }
    /// The reply to `submit`: the message is in the outbox, and is not delivered yet.
    Submitted {
        /// The message's id, which its recipient sees too.
        id: Id,
        /// Set if this kind of node has nobody to hold the message.
        #[serde(skip_serializing_if = "Option::is_none")]
        given_up: Option<String>,
    }
    /// An outgoing message that is still under way.
    Unsettled {
        /// The message's id.
        id: Id,
        /// The recipient's address.
        to: Address,
        /// The furthest state that the message has reached.
        state: State,
        /// The seconds since the node accepted the message, counted across restarts.
        age_s: u64,
        /// The seconds until the message expires.
        left_s: u64,
        /// The message's length on the wire, in bytes.
        bytes: u32,
        /// How many other nodes have shown that they hold the message for its recipient.
        holders: u8,
        /// How many copies were given to roaming nodes since this node started. Nothing shows that they have kept them.
        carriers: u8,
        /// Whether the message waits for a pair key with its recipient. The request `encryption` says more.
        awaits_key: bool,
        /// What the message waits for.
        code: Code,
        /// The same in words for people. The wording may change.
        reason: String,
    }
    /// How an outgoing message has ended.
    Ended {
        /// The message's id.
        id: Id,
        /// The recipient's address.
        to: Address,
        /// `delivered`, `read` or `expired`.
        state: State,
        /// Why there is no proof: `expired`, `recalled`, `retired` or `too_large`. Null for a proven message.
        code: Option<Code>,
        /// The seconds since the node has found that the message has ended.
        ago_s: u64,
    }
    /// How messages to a peer are encrypted.
    Encryption {
        /// `hybrid` if there is a pair key. Otherwise the next message asks for one.
        protection: Protection,
        /// Whether nothing classical is sent to the peer, which has promised to store a pair key.
        pinned: bool,
        /// Whether the peer last answered as a node without hybrid encryption does. If it is pinned, it gets nothing until `unpin`.
        peer_is_classical: bool,
    }
    /// The attempts to deliver an outgoing message. Of one from before a restart, only the `state` may be left.
    Path {
        /// The message's id.
        id: Id,
        /// The furthest state that the message has reached.
        state: State,
        /// The milliseconds since the node accepted the message.
        age_ms: u64,
        /// How many times the message was transmitted.
        sends: u32,
        /// Whether the message was sent in a session. It is false for a 0-RTT message.
        in_session: bool,
        /// The weakest protection of any of the message's envelopes, or null while it has none.
        protection: Option<Protection>,
        /// The first attempt and the latest ones.
        attempts: Vec<Attempt>,
        /// The relays that named themselves. Their claims are not verified.
        declared: Vec<Relay>,
        /// The handles of the neighbours to try next.
        backups: Vec<String>,
        /// How many nodes have yet to confirm that they have deleted a recalled message. Null unless it has expired or was recalled.
        recalling_at: Option<u32>,
        /// True if one of them passes no recall on, and so cannot confirm for the nodes that it has given a copy.
        #[serde(skip_serializing_if = "Option::is_none")]
        recall_unverified: Option<bool>,
    }
    /// One transmission of a message.
    Attempt {
        /// The handle of the neighbour that the message was sent to.
        neighbour: String,
        /// Whether that neighbour is the recipient.
        direct: bool,
        /// After how many milliseconds the neighbour said that it had accepted the message.
        taken_ms: Option<u64>,
        /// After how many milliseconds the neighbour said that it had passed the message on.
        passed_ms: Option<u64>,
    }
    /// A relay that named itself on the path of a traced message.
    #[derive(PartialEq, Eq)]
    Relay {
        /// The first four bytes of the relay's handle.
        relay: Hex,
        /// How long the relay says it held the message, in milliseconds.
        held_ms: u16,
    }
    /// The signed record in which a node of the open network describes itself.
    KnownPeer {
        /// The peer's address.
        address: Address,
        /// The peer's handle.
        handle: String,
        /// The name that the peer claims, or an empty text. Anybody can claim any name.
        name: String,
        /// Whether the peer is a neighbour of this node.
        near: bool,
        /// Whether the peer claims that strangers can dial it.
        serves: bool,
        /// The level of service that the peer offers to the network.
        service: u8,
        /// When the peer signed the record, in Unix seconds.
        time: u32,
        /// Each `HOST:PORT` at which the peer says it can be dialled.
        at: Vec<String>,
        /// How messages to the peer are encrypted, or null if this node has not found out yet.
        protection: Option<Protection>,
    }
    /// Somebody whom the user has turned to.
    Contact {
        /// The contact's address.
        address: Address,
    }
    /// What the address book says about somebody.
    Person {
        /// The person's address.
        address: Address,
        /// The user's own names for the person, in alphabetical order.
        names: Vec<String>,
        /// Whether the user has compared the safety number.
        verified: bool,
        /// Four characters to show after a claimed name, as in `Ann·k7q2`. They prove nothing.
        mark: String,
        /// The mark continued to twelve characters, for two people whose marks are the same.
        long_mark: String,
    }
    /// A key that is no longer to be trusted, by its own word. It names no successor.
    Retirement {
        /// The retired address.
        address: Address,
        /// The statement, as a text to print or to paste.
        statement: String,
        /// Those who are to be told, and have not proven it yet.
        untold: Vec<Address>,
        /// Those of `untold` whose node answers but does not take the statement. It does not know the key, or has no room.
        declining: Vec<Address>,
        /// Always empty.
        outdated: Vec<Address>,
        /// How many nodes may still hold this node's mail for that key, and hand it over. It falls to 0 as they confirm the recall. Unknown ones count as one, for a day after a restore or a start without a store.
        recalling_at: u32,
        /// What this node gives up, in the reply to `retire`: one that stores no decisions forgets the retirement when it stops.
        #[serde(skip_serializing_if = "Option::is_none")]
        given_up: Option<String>,
    }
    /// The number that two people compare. It is the same at both ends.
    SafetyNumber {
        /// Its 60 decimal digits. Show them in groups of five, and put them in a QR code as they are.
        digits: String,
    }
    /// An invite with which others can reach this node.
    Invite {
        /// The invite's text, which begins with `tom://`.
        invite: String,
        /// This node's address, as the invite names it.
        address: Address,
        /// Each `HOST:PORT` that the invite names.
        places: Vec<String>,
        /// Each relay that the invite names, as `ADDRESS@HOST:PORT`.
        relays: Vec<String>,
        /// What may keep the invite from working, in words for people. The wording may change.
        warnings: Vec<String>,
        /// The name that the invite claims.
        name: Option<String>,
        /// Its id, for `cancel_invite`. An invite without a secret has none.
        #[serde(skip_serializing_if = "Option::is_none")]
        id: Option<String>,
    }
    /// An invite whose secret still works.
    OpenInvite {
        /// Its id, for `cancel_invite`.
        id: String,
        /// When its secret expires, in Unix seconds.
        expires: u64,
        /// The first 32 addresses that have asked for this node with its secret. Its holders can claim any address.
        used_by: Vec<Address>,
    }
    /// The node has begun to dial the maker of an invite. The event `neighbour_up` or `unreachable` follows.
    Joining {
        /// The address of the invite's maker.
        address: Address,
        /// The name that the invite's maker claims.
        name: Option<String>,
    }
    /// What an identity's observers report about its anchor and its presence. Whatever is unknown is null.
    Anchor {
        /// The address of the anchor's owner.
        address: Address,
        /// The anchor's version. 0 means that the observers hold no anchor.
        version: Option<u32>,
        /// The anchor's 32 bytes.
        state: Option<Hex>,
        /// The day in UTC on which the identity was first seen, as in `2026-12-31`.
        known_since: Option<String>,
        /// The day in UTC on which the identity was last seen.
        last_seen: Option<String>,
        /// On how many days the identity was seen.
        days: Option<u16>,
        /// How many observers answered.
        answered: u8,
        /// How many of the observers that answered hold this anchor.
        agree: u8,
        /// Two different states that the owner signed as the same version, if it has done so.
        evidence: Option<Vec<Claim>>,
        /// What became of the new anchor. Only the reply to `set_anchor` has this field.
        #[serde(skip_serializing_if = "Option::is_none")]
        set: Option<AnchorChange>,
        /// The core's report of the same reading, if the observers were asked.
        #[serde(skip)]
        report: Option<AnchorReport>,
    }
    /// One state of an anchor, with its owner's signature.
    Claim {
        /// The day of the signature, in days since 1970.
        day: u32,
        /// The anchor's version.
        version: u32,
        /// The anchor's 32 bytes.
        state: Hex,
        /// The owner's signature.
        signature: Hex,
    }
    /// What became of a new anchor.
    AnchorChange {
        /// The new anchor's version, or null if no observer answered. The node then keeps trying while it runs.
        version: Option<u32>,
        /// Whether most of the observers that answered hold the new anchor. This node does not count.
        confirmed: bool,
    }
}

impl From<&RequestError> for Error {
    fn from(error: &RequestError) -> Self {
        Self {
            error: error.to_string(),
            input: error.is_input(),
            code: error.code(),
            retry: error.code().may_retry(),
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

impl Path {
    /// That of a message of which no attempt is known.
    pub(crate) fn of_state(id: Id, state: tom_core::api::MessageState) -> Self {
        Self {
            id,
            state: state.into(),
            age_ms: 0,
            sends: 0,
            in_session: false,
            protection: None,
            attempts: Vec::new(),
            declared: Vec::new(),
            backups: Vec::new(),
            recalling_at: None,
            recall_unverified: None,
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
            protection: path.protection.map(Into::into),
            attempts: attempts.collect(),
            declared: path.relays().map(Relay::from).collect(),
            backups: path.backups().iter().map(ToString::to_string).collect(),
            recalling_at: None,
            recall_unverified: None,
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
            protection: None,
        }
    }
}
