//! A whole ToM node over the Noise link, without I/O. The bindings for other languages wrap it.
//!
//! [`Engine`] is a thin layer over [`tom_engine::Engine`] that checks its arguments. The caller owns the clock, the
//! storage, and a UDP socket or [carriers](Engine::attach) or both. It feeds inputs, polls until no output is left, and
//! sleeps until the deadline.
//!
//! ```
//! use tom_embed::tom_core::{api::Outgoing, time::Instant};
//! use tom_embed::{Engine, Identity, Options, Polled};
//!
//! let (now, seed) = (Instant::ZERO, tom_host::seed()?);
//! let mut engine = Engine::new(Identity::generate()?, Options::default(), &seed, now)?;
//! engine.clock(now, 1_800_000_000_000)?;
//! let friend = Identity::generate()?.address();
//! engine.peer(now, &friend, &["192.0.2.7:4433".parse()?])?;
//! engine.send(now, Outgoing::new(friend, b"hi"))?;
//! while let Some(polled) = engine.poll() {
//!     if let Polled::Packet(to, bytes) = polled {
//!         println!("send {} bytes to {to}", bytes.len());
//!     }
//! }
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod carrier;
mod engine;
mod error;
mod options;
mod output;

pub use carrier::{CarrierError, CarrierOptions, Medium};
pub use engine::Engine;
pub use error::Error;
pub use options::Options;
pub use output::Polled;
pub use tom_core;
pub use tom_engine;
pub use tom_host::Identity;

/// The longest payload that fits in one packet, and so needs no recipient or relay that carries long messages.
pub const MAX_PAYLOAD: usize = 1_066;
/// The longest payload of a message.
pub const MAX_LONG_PAYLOAD: usize = 65_399;
