//! The one table of the causes of failures and waits.

use core::fmt;

use serde::{Serialize, Serializer};

const RETRY: bool = true;
const FINAL: bool = false;

macro_rules! codes {
    ($(#[doc = $meaning:literal] $variant:ident = $name:literal, $may_retry:ident;)*) => {
        /// Why something has failed or waits. Unlike the text beside it, a code keeps its name and its meaning.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum Code {
            $(#[doc = $meaning] $variant,)*
        }

        impl Code {
            /// Every code, with its meaning, for the manual.
            #[doc(hidden)]
            pub const MEANINGS: &[(Self, &str)] = &[$((Self::$variant, $meaning)),*];

            /// The code's name in JSON, such as `outbox_full`.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }

            /// The code with this name, if this release knows it.
            #[must_use]
            pub fn from_name(name: &str) -> Option<Self> {
                [$(Self::$variant),*].into_iter().find(|code| code.name() == name)
            }

            /// Whether the same request may succeed later, without anybody mending anything. It is false where the
            /// node goes on trying by itself.
            #[must_use]
            pub const fn may_retry(self) -> bool {
                match self {
                    $(Self::$variant => $may_retry,)*
                }
            }
        }
    };
}

codes! {
    /// Any failure that has no code of its own.
    Failed = "failed", FINAL;
    /// The text is no request that this node knows, or a field has the wrong type or form.
    Unreadable = "unreadable", FINAL;
    /// A value is wrong, or does not fit the node's state.
    Invalid = "invalid", FINAL;
    /// An invite or a peer is malformed or cut off.
    BadInvite = "bad_invite", FINAL;
    /// A message, call, post or folder is too large. Send it in parts.
    TooLarge = "too_large", FINAL;
    /// The message, stream, transfer, group, post, port, invite or name is not known here, or not any more.
    NotFound = "not_found", FINAL;
    /// This node lacks the role or the grant for that.
    NotPermitted = "not_permitted", FINAL;
    /// This node's build, driver or settings cannot do that.
    Unsupported = "unsupported", FINAL;
    /// It would harm the group, so the request needs `force`.
    NeedsForce = "needs_force", FINAL;
    /// A table is full until the application ends or removes something in it.
    Limit = "limit", FINAL;
    /// This node has too much under way at the moment.
    Busy = "busy", RETRY;
    /// The outbox has no room, so the message was not accepted.
    OutboxFull = "outbox_full", RETRY;
    /// The time is up before the node has accepted the message, since its outbox or its disk is full. Look for the message in the outbox before you send it again.
    NotAccepted = "not_accepted", FINAL;
    /// The machine's clock is not set.
    NoClock = "no_clock", FINAL;
    /// An invite needs a `HOST:PORT`, and the node advertises none.
    NoPlace = "no_place", FINAL;
    /// The request was carried out, but the store has failed, or has taken nothing for 30 s, so a restart may undo it. A message may still leave.
    NotStored = "not_stored", FINAL;
    /// A node cannot start, because of its folder, its socket or its settings.
    CannotStart = "cannot_start", FINAL;
    /// The store holds another identity than the one that was given.
    OtherIdentity = "other_identity", FINAL;
    /// The node is not running. A request that was under way may have been carried out.
    NodeStopped = "node_stopped", FINAL;
    /// The time is up without a proof, as when the recipient is away. The node goes on trying: do not send it again.
    Unproven = "unproven", FINAL;
    /// The life of a message, a post or a transfer has ended without a proof. It may still have arrived.
    Expired = "expired", RETRY;
    /// The anchor has no version left.
    LastAnchor = "last_anchor", FINAL;

    /// Another application serves that name here.
    ServiceTaken = "service_taken", FINAL;
    /// The directory lists no provider of the service.
    NoProvider = "no_provider", RETRY;
    /// The provider has not answered in time. It may be away.
    NoAnswer = "no_answer", RETRY;
    /// The provider has no such service, or does not admit this node. It does not tell which.
    NoService = "no_service", FINAL;
    /// The provider's application has refused the caller, as when its server is down.
    ProviderRefused = "provider_refused", RETRY;
    /// The other node has no room for more from this one.
    PeerBusy = "peer_busy", RETRY;
    /// The grant has expired.
    GrantExpired = "grant_expired", FINAL;
    /// The grant was revoked.
    GrantRevoked = "grant_revoked", FINAL;
    /// The other application has dropped the stream or the call, as when its program or handler fails.
    Aborted = "aborted", FINAL;
    /// The other node has forgotten the stream, as after a restart.
    StreamLost = "stream_lost", RETRY;
    /// The other end of an open stream has fallen silent.
    PeerSilent = "peer_silent", RETRY;
    /// One end of the stream has broken the protocol.
    Violation = "violation", FINAL;
    /// This node has too many streams.
    TooManyStreams = "too_many_streams", RETRY;
    /// This node's application has left too many bytes unread.
    Unread = "unread", FINAL;
    /// This node's application has closed the stream.
    StreamClosed = "stream_closed", FINAL;

    /// The group has no room for another member.
    GroupFull = "group_full", FINAL;
    /// The group's roster takes no more changes.
    RosterFull = "roster_full", FINAL;
    /// There is no room for posts until earlier ones expire.
    PostsFull = "posts_full", RETRY;
    /// Leaving would abandon posts that some members have not proven. Wait, or use `force`.
    UnprovenPosts = "unproven_posts", RETRY;
    /// No member that is online sends the post's file.
    NoSource = "no_source", RETRY;

    /// Somebody has cancelled the transfer. Its field `declined` says whether that was the recipient's answer to the offer.
    Cancelled = "cancelled", FINAL;
    /// A folder holds something that cannot be sent. `skip_unsendable` leaves that out.
    Unsendable = "unsendable", FINAL;
    /// This node cannot read or write a file. Once that is mended, `get_file` resumes an incoming transfer.
    Disk = "disk", FINAL;
    /// A file's name is taken, or the disk cannot hold it. `get_file` resumes with `rename` or another folder.
    NameTaken = "name_taken", FINAL;
    /// The sender's file has changed, or is not offered any more. Only a new offer helps.
    SourceChanged = "source_changed", FINAL;

    /// It waits for room among the messages in memory.
    AwaitsRoom = "awaits_room", FINAL;
    /// It waits for this node's disk.
    AwaitsDisk = "awaits_disk", FINAL;
    /// It waits behind earlier messages, or its recipient is full.
    AwaitsTurn = "awaits_turn", FINAL;
    /// It waits for a post-quantum key, which needs its recipient online once.
    AwaitsKey = "awaits_key", FINAL;
    /// It requires post-quantum encryption, which its recipient lacks.
    AwaitsHybrid = "awaits_hybrid", FINAL;
    /// Its recipient has lost its post-quantum encryption. It waits for `unpin`.
    AwaitsUnpin = "awaits_unpin", FINAL;
    /// It waits for a neighbour that can take it: the node has no link, or knows no way to its recipient.
    AwaitsRoute = "awaits_route", FINAL;
    /// It waits for the other node, which may be away.
    AwaitsPeer = "awaits_peer", FINAL;
    /// The offer waits until its recipient accepts it.
    AwaitsAcceptance = "awaits_acceptance", FINAL;
    /// The transfer has stopped at its recipient, who can resume it.
    AwaitsResume = "awaits_resume", FINAL;
    /// It waits for the DHT, which does not answer, or which this node does not use.
    AwaitsDht = "awaits_dht", FINAL;
    /// The other node is online, but the two NATs need a node that both can reach.
    AwaitsRelay = "awaits_relay", FINAL;

    // New codes come last, since a program may have cast the others to numbers.
    /// That key is retired, since it was lost or stolen. Get a new invite from its person, and verify it.
    Retired = "retired", FINAL;
    /// This node has blocked the offer's sender, who is not told. Within the offer's day, `unblock` brings it back.
    Blocked = "blocked", FINAL;
    /// This node has recalled the message. It may still have arrived.
    Recalled = "recalled", FINAL;
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl Serialize for Code {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}

#[cfg(feature = "schema")]
impl schemars::JsonSchema for Code {
    fn schema_name() -> alloc::borrow::Cow<'static, str> {
        "Code".into()
    }

    fn json_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
        use alloc::vec::Vec;
        let all = Self::MEANINGS.iter().map(|(code, _)| code);
        schemars::json_schema!({
            "type": "string",
            "examples": all.clone().collect::<Vec<_>>(),
            "x-retry": all.filter(|code| code.may_retry()).collect::<Vec<_>>(),
        })
    }
}
