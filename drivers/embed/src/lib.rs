//! A whole ToM node over the Noise link, without I/O. The bindings for other languages wrap it.
//!
//! [`Engine`] joins [`tom_core::Node`] and [`tom_smol::Endpoint`]. The caller owns one UDP socket, the clock and
//! the storage. It feeds inputs, polls until no output is left, and sleeps until the deadline.
//!
//! ```
//! use tom_embed::tom_core::{api::Outgoing, entropy::Seed, time::Instant};
//! use tom_embed::{Engine, Identity, Options, Output};
//!
//! let (now, seed) = (Instant::ZERO, Seed::new(tom_host::random()?));
//! let mut engine = Engine::new(Identity::generate()?, Options::default(), &seed, now)?;
//! engine.clock(now, 1_800_000_000_000)?;
//! let friend = Identity::generate()?.address();
//! engine.peer(now, &friend, &["192.0.2.7:4433".parse()?])?;
//! engine.send(now, Outgoing::new(friend, b"hi"))?;
//! while let Some((output, bytes)) = engine.poll() {
//!     if let Output::Packet { to } = output {
//!         println!("send {} bytes to {to}", bytes.len());
//!     }
//! }
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod backlog;
mod engine;
mod error;
mod options;
mod output;

pub use engine::Engine;
pub use error::Error;
pub use options::Options;
pub use output::Output;
pub use tom_core;
pub use tom_host::Identity;

/// No packet, payload or record from [`Engine::poll`] is longer.
pub const MAX_OUTPUT: usize = 4_096;
/// The longest payload of a message, which must fit in one packet.
pub const MAX_PAYLOAD: usize = 1_066;
