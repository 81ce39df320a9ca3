//! Pairs each request with the type of its reply.

use super::{Reply, Request};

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
