//! Pairs each request with the type of its reply.

use alloc::vec::Vec;

use super::reply::{
    Accepted, Anchor, Called, Chunk, Connected, Done, Granted, Group, Invite, Joining, KnownPeer,
    Member, OpenedPort, Path, Post, Proof, Provider, Publication, Served, Status, Submitted,
    Subscription, Transfer, Unsettled,
};
use super::{Address, Reply, Request};

/// A request that names the type of its reply. Every struct in [`request`](super::request) implements it, and no other
/// type can.
pub trait TypedRequest: Into<Request> + Sealed {
    /// What the node answers when the request succeeds.
    type Reply;

    /// Unwraps a reply to this request. Returns `None` if the reply has another type, so it answers another request.
    fn reply_in(reply: Reply) -> Option<Self::Reply>;
}

/// Other crates cannot name this, so they cannot implement [`TypedRequest`].
pub trait Sealed {}

/// The contents of one variant of [`Reply`].
pub(super) trait FromReply: Sized {
    fn from_reply(reply: Reply) -> Option<Self>;
}

/// Names the variant of [`Reply`] that holds each type. A `*` marks the variants that hold a box.
macro_rules! held_by {
    ($($type:ty: $variant:ident $(($unbox:tt))?,)*) => {$(
        impl FromReply for $type {
            #[inline]
            fn from_reply(reply: Reply) -> Option<Self> {
                let Reply::$variant(contents) = reply else {
                    return None;
                };
                Some($($unbox)? contents)
            }
        }
    )*};
}

held_by! {
    Done: Done,
    Submitted: Submitted,
    Vec<Unsettled>: Outbox,
    Option<Path>: Path,
    Status: Status(*),
    Vec<KnownPeer>: Peers,
    Invite: Invite,
    Joining: Joining,
    Anchor: Anchor(*),
    OpenedPort: OpenedPort,
    Vec<OpenedPort>: Ports,
    Vec<Address>: Blocked,
    Vec<Served>: Services,
    Accepted: Accepted,
    Connected: Connected,
    Called: Called,
    Chunk: Chunk,
    Vec<Provider>: Providers,
    Granted: Granted,
    Vec<Granted>: Grants,
    Transfer: Transfer(*),
    Vec<Transfer>: Transfers,
    Group: Group(*),
    Vec<Group>: Groups,
    Vec<Member>: Members,
    Post: Post(*),
    Vec<Post>: Posts,
    Vec<Proof>: Proofs,
    Subscription: Subscription,
    Vec<Subscription>: Subscriptions,
    Vec<Publication>: Publications,
}
