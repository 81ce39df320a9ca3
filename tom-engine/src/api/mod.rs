//! The one vocabulary of requests, replies and events.
//!
//! Rust programs use these types. The local API, C and Python use their JSON, whose schema and Python types are
//! generated from them. A new request takes an entry in [`request`], an arm in `handle.rs`, and a type in [`reply`]
//! if none fits.
//!
//! Later releases add requests, fields, events and values such as states. Ignore what you do not know.

mod above;
mod anchors;
mod declare;
pub(crate) mod durable;
mod error;
mod event;
mod groups;
mod handle;
pub mod reply;
pub mod request;
#[cfg(feature = "schema")]
mod schema;
mod status;
mod typed;
mod values;

pub use above::{Outcome, TransferState};
pub(crate) use anchors::date;
pub use error::RequestError;
pub use event::Event;
pub use groups::{GroupState, MemberRole};
pub(crate) use handle::Requests;
pub use reply::Reply;
pub use request::Request;
#[cfg(feature = "schema")]
pub use schema::schema;
pub use typed::TypedRequest;
pub use values::{Address, Hex, Id, ReceivedId, Role, State};

/// The version of the vocabulary. A release that adds a request, a field or a value raises it.
pub const VERSION: u32 = 3;

/// Pairs a request with its [`Output::Reply`](crate::Output::Reply). An engine counts them from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestId(pub u64);

/// A request's result as JSON: the reply, or an object with the fields `error` and `input`.
#[must_use]
pub fn to_json(result: &Result<Reply, RequestError>) -> alloc::string::String {
    let json = match result {
        Ok(reply) => serde_json::to_string(reply),
        Err(error) => serde_json::to_string(&reply::Error::from(error)),
    };
    // Only a map whose keys are not strings could fail.
    json.unwrap_or_default()
}
