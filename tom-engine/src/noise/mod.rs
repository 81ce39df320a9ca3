//! The Noise link, over packets and over streams. Spec: link-noise.
//!
//! An [`Engine`](crate::Engine) runs an [`Endpoint`] itself. A [`StreamLink`] belongs to one connection, and its
//! driver feeds it to the engine like any other link.

mod endpoint;
// The conformance suite runs the links of another implementation with these.
#[doc(hidden)]
pub mod fragments;
pub(crate) mod greetings;
mod stream;

pub use endpoint::{Batch, Config, Datagram, DialError, Endpoint, Event, Path, Sending};
pub(crate) use stream::IDLE_TIMEOUT;
pub use stream::{StreamError, StreamLink};
