//! What goes into a [`Node`](crate::Node) and what comes out. Spec: driver.
//!
//! Later releases may add variants and fields to the types marked `non_exhaustive`. A driver may
//! ignore an output or event that it does not know. It must store records of every kind.
//!
//! For bindings to other languages and for logs, `code()` and `name()` identify a variant.
//! Neither ever changes, whereas `Debug` output may.

mod calls;
mod event;
mod input;
#[cfg(feature = "open")]
mod outcomes;
mod output;
#[doc(hidden)]
pub mod ports;
mod protection;
mod record;
#[cfg(feature = "open")]
mod roles;
mod socket;
mod spare;
#[cfg(test)]
mod tests;
mod wait;

pub use crate::timer::{Deadline, WakeReason};
pub use event::{Event, MessageState, Role};
#[doc(hidden)]
pub use input::Dating;
pub use input::{Command, Input, LinkEvent, LinkId, Outgoing, SendResult, SkipNotice};
#[cfg(feature = "open")]
#[doc(hidden)]
pub use outcomes::Proven;
pub use output::{DeliveryId, Incoming, Output, ShortBuffer, Ticket, Transmit, Verdict};
pub use protection::{PairStatus, Policy, Protection};
pub use record::{Record, RecordKey, RecordKind};
pub use socket::{Check, SocketId};
#[doc(hidden)]
pub use spare::{Gateway, SlowWay, SpareLink};
pub use wait::Wait;
