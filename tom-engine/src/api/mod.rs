//! The one vocabulary of requests, replies and events.
//!
//! Rust programs use these types. Each struct in [`request`] names the type of its [`reply`] through [`TypedRequest`].
//! The local API, C, Python and JavaScript use their JSON, and their schema and types are generated from these.
//!
//! Later releases add requests, fields, events and values such as states. Ignore what you do not know.

mod code;
mod date;
mod declare;
pub(crate) mod durable;
mod error;
mod event;
#[doc(hidden)]
pub mod from_json;
mod grant;
mod groups;
pub(crate) mod port;
mod recipient;
pub mod reply;
pub mod request;
#[cfg(feature = "schema")]
mod schema;
mod services;
mod status;
mod typed;
mod values;
mod wrong_name;

pub use code::Code;
pub(crate) use date::date;
pub use error::RequestError;
pub(crate) use error::stream_text;
pub use event::Event;
pub use groups::{GroupState, MemberRole};
pub(crate) use port::{OwnPort, checked_name};
#[doc(hidden)]
pub use recipient::Recipient;
pub use reply::Reply;
pub use request::Request;
#[cfg(feature = "schema")]
pub use schema::schema;
pub use services::{Outcome, TransferState};
pub use typed::TypedRequest;
pub use values::{Address, Hex, Id, Protection, Role, State};
#[doc(hidden)]
pub use wrong_name::wrong_name;

/// The version of the vocabulary. A release that adds a request, a field or a value raises it.
pub const VERSION: u32 = 7;

/// Pairs a request with its [`Output::Reply`](crate::Output::Reply). An engine numbers its requests from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestId(pub u64);

/// Writes a request's result as JSON: the reply, or a [`reply::Error`].
#[must_use]
pub fn to_json(result: &Result<Reply, RequestError>) -> alloc::string::String {
    let json = match result {
        Ok(reply) => serde_json::to_string(reply),
        Err(error) => serde_json::to_string(&reply::Error::from(error)),
    };
    // Only a map whose keys are not strings could fail.
    json.unwrap_or_default()
}
