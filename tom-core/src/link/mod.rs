//! An authenticated link over any packet medium, using Noise IK. It is simple enough for every port
//! to implement. Spec: link-noise.
//!
//! This module is sans-I/O and independent of the node. It turns the core's datagrams into packets
//! for UDP, a serial line or another medium, and back. It does not inspect the datagrams.
//!
//! ```text
//! packets from the medium -> Gate::admit -> NoiseLink::handle -> datagrams for the core
//! datagrams of the core   -> NoiseLink::seal ------------------> packets for the medium
//!                            NoiseLink::tick, poll ------------> handshakes, keepalives, Up, Down
//! ```
//!
//! * [`Gate`] filters packets before they cost anything. It checks their format and first MAC, and
//!   under load demands address validation and a proof of work. A node has one gate.
//! * [`NoiseLink`] is the channel to one peer. It holds at most one handshake in each direction,
//!   the current session and the previous one. A driver has one per peer, and finds the right one
//!   with [`owns`](NoiseLink::owns). Nothing here grows with traffic.
//!
//! The driver feeds packets and ticks, drains [`poll`](NoiseLink::poll) after each, and sleeps
//! until [`deadline`](NoiseLink::deadline).

mod channel;
mod cipher;
mod dial;
mod gate;
pub mod packet;
mod reject;
#[doc(hidden)]
pub mod rules;
mod session;
mod stamp;
mod timers;

pub use channel::{Accept, Heard, LinkOutput, NoiseLink, SealError};
pub use gate::{Admit, Admitted, Gate, GateConfig};
pub use packet::{LinkSid, Packet};
pub use reject::Reject;

#[cfg(test)]
mod tests;
