//! Why a request has failed. Each text says what happened and what to do about it.

use alloc::format;
use alloc::string::{String, ToString};

use tom_core::error::{Full, Misuse, Refusal, TableName};

use super::Code;
use crate::noise::DialError;

/// Why a request has failed. A message that is not proven delivered is no error.
///
/// Act on its [`code`](Self::code), and show people its `Display`.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RequestError {
    /// The request is malformed.
    #[error("{why}")]
    #[non_exhaustive]
    Input {
        /// The cause, for programs.
        code: Code,
        /// The cause, for people.
        why: String,
    },
    /// The node refused the request, and nothing has changed.
    #[error("{}", refusal_text(*.0))]
    Refused(Refusal),
    /// The node cannot stay linked with more peers.
    #[error("too many peers are kept connected; forget one or raise the transport's `max_kept`")]
    TooManyPeers,
    /// An invite needs an address, and the node advertises none.
    #[error("this node tells nobody where it is; give the invite a HOST:PORT")]
    NoPlace,
    /// The node has no address, and does not know where its gateway is.
    #[error(
        "this node has no IP address, and its gateway has not said where it is; share the bare address, or give the invite the gateway's place as `tab.invalid:1,GATEWAY@HOST:PORT`"
    )]
    NoGatewayPlace,
    /// The anchor has the highest version there is, and cannot change.
    #[error(
        "the anchor has no version left, so somebody else may have this key; make a new identity"
    )]
    LastAnchor,
    /// The new anchor was not signed in time, probably because the disk fails.
    #[error("the anchor is not signed yet, and the node goes on trying; see its status")]
    NotSigned,
    /// The outbox has no room for another message, and no waiting message is leaving.
    #[error(
        "the outbox is full: {messages} messages with {bytes} bytes wait in the store for {heaviest}; wait until they \
         have arrived, recall some, or raise the limit"
    )]
    #[non_exhaustive]
    OutboxFull {
        /// The recipient whose messages take up the most room.
        heaviest: super::Address,
        /// How many messages wait for that recipient.
        messages: u32,
        /// The total size of their payloads, in bytes.
        bytes: u64,
    },
    /// Another application already offers a service of this name.
    #[error("`{0}` is served here already; end that, or choose another name")]
    PortTaken(String),
    /// No provider has admitted a stream.
    #[error("cannot connect: {why}")]
    #[non_exhaustive]
    NotConnected {
        /// The cause, for programs.
        code: Code,
        /// The cause, for people.
        why: String,
    },
    /// A stream has ended early.
    #[error("the stream was reset: {why}")]
    #[non_exhaustive]
    Reset {
        /// The cause, for programs.
        code: Code,
        /// The cause, for people.
        why: String,
    },
    /// A group has as many members and invitations as its devices can serve.
    #[error("the group is full: with its devices it has room for {most}")]
    #[non_exhaustive]
    GroupFull {
        /// The most members and invitations that the group can have.
        most: u32,
    },
    /// A group has had as many changes as its roster holds.
    #[error("the group's roster is full; start a new group")]
    RosterFull,
    /// This node's posts of the last day have used up its share of the room for posts.
    #[error("there is no room for more posts until earlier ones expire")]
    NoRoomForPosts,
    /// The node cannot leave a group, because this many of its posts are not proven by every member.
    #[error("{0} of your posts are not proven by every member; wait, or leave by force")]
    UnprovenPosts(u32),
    /// A post's file has not arrived.
    #[error("cannot fetch the file: {why}")]
    #[non_exhaustive]
    NotFetched {
        /// The cause, for programs.
        code: Code,
        /// The cause, for people.
        why: String,
    },
    /// The request was carried out, but the driver could not store it.
    #[error(
        "not stored: the node cannot write to its disk, which may be full. It has taken the request, but a restart may undo that"
    )]
    NotStored,
}

impl RequestError {
    /// Whether the request itself was at fault, so that repeating it cannot help.
    #[must_use]
    pub const fn is_input(&self) -> bool {
        matches!(self, Self::Input { .. } | Self::Refused(Refusal::Misuse(_)))
    }

    /// The cause, for programs.
    #[must_use]
    pub const fn code(&self) -> Code {
        match self {
            Self::Input { code, .. }
            | Self::NotConnected { code, .. }
            | Self::Reset { code, .. }
            | Self::NotFetched { code, .. } => *code,
            Self::Refused(refusal) => refusal_code(*refusal),
            Self::TooManyPeers => Code::Limit,
            Self::NoPlace | Self::NoGatewayPlace => Code::NoPlace,
            Self::LastAnchor => Code::LastAnchor,
            Self::NotSigned => Code::AwaitsDisk,
            Self::OutboxFull { .. } => Code::OutboxFull,
            Self::PortTaken(_) => Code::ServiceTaken,
            Self::GroupFull { .. } => Code::GroupFull,
            Self::RosterFull => Code::RosterFull,
            Self::NoRoomForPosts => Code::PostsFull,
            Self::UnprovenPosts(_) => Code::UnprovenPosts,
            Self::NotStored => Code::NotStored,
        }
    }

    pub(crate) fn input(why: impl ToString) -> Self {
        Self::coded(Code::Invalid, why)
    }

    /// An [`Input`](Self::Input) whose cause is more exact than [`Code::Invalid`].
    #[doc(hidden)]
    pub fn coded(code: Code, why: impl ToString) -> Self {
        let why = why.to_string();
        Self::Input { code, why }
    }

    pub(crate) fn bad_invite(why: impl ToString) -> Self {
        Self::coded(Code::BadInvite, why)
    }

    pub(crate) fn not_fetched(code: Code, why: &str) -> Self {
        let why = why.into();
        Self::NotFetched { code, why }
    }

    pub(crate) fn reset(code: Code) -> Self {
        let why = stream_text(code);
        Self::Reset { code, why }
    }
}

/// Why a stream or a call has failed.
const STREAM_TEXTS: [(Code, &str); 15] = [
    (Code::Aborted, "the other end has given up"),
    (
        Code::StreamLost,
        "the other node does not know the stream; it may have restarted",
    ),
    (
        Code::NoService,
        "there is no such service, or it is not open to this address",
    ),
    (
        Code::PeerBusy,
        "the other node is busy, and has no room for more from this one",
    ),
    (Code::GrantExpired, "the grant has expired"),
    (Code::GrantRevoked, "the grant was revoked"),
    (Code::Violation, "one end has broken the protocol"),
    (Code::PeerSilent, "the other node does not answer"),
    (
        Code::TooManyStreams,
        "this node has too many streams; close some",
    ),
    (
        Code::Unread,
        "too many bytes have waited unread in this node's streams",
    ),
    (
        Code::ProviderRefused,
        "the provider has refused; its server is down or full",
    ),
    (Code::StreamClosed, "the stream has been closed"),
    (Code::NoAnswer, "no answer has come in time"),
    (
        Code::Busy,
        "this node is looking for too many services at once",
    ),
    (Code::NoProvider, "no provider was found"),
];

pub(crate) fn stream_text(code: Code) -> String {
    let row = STREAM_TEXTS.iter().find(|(other, _)| *other == code);
    row.map_or(code.name(), |(_, text)| text).into()
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the type can grow")]
const fn refusal_code(refusal: Refusal) -> Code {
    match refusal {
        Refusal::Misuse(Misuse::TooLong { .. }) => Code::TooLarge,
        Refusal::Misuse(Misuse::UnknownId) => Code::NotFound,
        Refusal::Misuse(Misuse::NotOpen) => Code::Unsupported,
        Refusal::Misuse(Misuse::Retired) => Code::Retired,
        Refusal::Misuse(_) => Code::Invalid,
        Refusal::Full(Full {
            table: TableName::Outbox | TableName::Blocks,
            ..
        }) => Code::OutboxFull,
        Refusal::NoClock => Code::NoClock,
        _ => Code::Busy,
    }
}

impl From<Refusal> for RequestError {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal)
    }
}

impl From<DialError> for RequestError {
    fn from(error: DialError) -> Self {
        match error {
            DialError::Full => Self::TooManyPeers,
            DialError::Own | DialError::Nowhere | DialError::Linked => Self::input(error),
        }
    }
}

#[expect(
    clippy::wildcard_enum_match_arm,
    reason = "an application cannot cause the others"
)]
fn refusal_text(refusal: Refusal) -> String {
    match refusal {
        Refusal::Misuse(Misuse::TooLong { max }) => {
            format!("the message is too long: at most {max} bytes fit; send it in parts")
        }
        Refusal::Misuse(Misuse::Lifetime) => {
            "a message lives 1 s to 23 h 55 min; choose a lifetime in between".into()
        }
        Refusal::Misuse(Misuse::ToSelf) => {
            "the recipient is this node itself; give somebody else's address".into()
        }
        Refusal::Misuse(Misuse::NotOpen) => {
            "this node keeps to its peers; start it in the open network".into()
        }
        Refusal::Misuse(Misuse::Retired) => {
            "that key is retired for good, and a thief may have it; ask its person for a new invite, and verify that"
                .into()
        }
        Refusal::Misuse(Misuse::UnknownId) => {
            "that message is not known here any more; nothing was done".into()
        }
        Refusal::Full(_) => {
            "as much is under way as this node has room for; wait until messages have arrived, or \
                             raise its limits"
                .into()
        }
        Refusal::Backpressure => "the node is busy; try again".into(),
        Refusal::NoClock => {
            "this machine's clock shows a time that no message can have; set it right and try again"
                .into()
        }
        other => format!("the node refused: {other}"),
    }
}
