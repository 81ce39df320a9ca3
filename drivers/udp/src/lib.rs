//! The extra UDP sockets that a driver opens for hole punching. Spec: traversal.
//!
//! A node behind a NAT whose mapping varies sends connectivity checks from many sockets. A link then stays on
//! the socket whose check got through. [`Routes`] knows which socket that is for each remote address, and
//! [`Extras`] opens and closes the sockets. So the link protocol above sees only one socket.
//!
//! Both work with any runtime and read no clock. While they are not empty, the driver calls [`Routes::hold`] for
//! each link and then `sweep`, once per [`SWEEP`].

mod extras;
mod routes;
#[cfg(test)]
mod tests;

use std::ops::RangeInclusive;
use std::time::Duration;

pub use extras::{Extras, can_bind};
pub use routes::Routes;

/// The number of the socket that listens.
pub const LISTENER: u16 = 0;
/// The highest number of an extra socket.
pub const MAX_SOCKET: u16 = 258;
/// Lets the system choose a port.
pub const ANY_PORT: RangeInclusive<u16> = 0..=0;
/// The time between two sweeps.
pub const SWEEP: Duration = Duration::from_secs(1);
