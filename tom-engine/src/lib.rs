//! A whole ToM node without I/O. Every driver and binding runs this one, and adds only sockets, timers and disks.
//!
//! [`tom_core::Node`] is the protocol. An [`Engine`] adds the policy around it: Noise links, which addresses may be
//! dialled, invites, contact memory, joining and finding friends again, and one [vocabulary](api) of requests,
//! replies and events. It is `no_std` and needs an allocator.
//!
//! A driver repeats three steps: feed what has happened, [`poll`](Engine::poll) and send
//! [packets](Engine::packets) until none is left, and sleep until the [deadline](Engine::deadline).
//!
//! ```
//! use tom_core::{Node, Settings, entropy::Seed, identity::SoftKeys, storage::*, time::Instant};
//! use tom_engine::{Config, Engine, Output, api::request::Join};
//!
//! // Take the key and both seeds from the system's entropy.
//! let (keys, now) = (SoftKeys::from_seed([1; 32]), Instant::ZERO);
//! let heap = Heap::with_capacities(Capacities::phone());
//! let node = Node::with_settings(heap, &keys, Settings::default(), Seed::new([2; 32]), now).unwrap();
//! let mut engine = Engine::new(node, &keys, Config::default(), &Seed::new([3; 32]), now);
//! engine.clock(now, 1_800_000_000_000);
//!
//! let invite = "tom://tom1qrgy4v3jws4mf2e6zd5t63s4unndqgj2kudqz6a0s5s2xvkfw7rnw4lysdd@192.0.2.7:4433";
//! engine.request(now, Join::new(invite.into()).into()).unwrap();
//! engine.tick(now);
//! while let Some(output) = engine.poll() {
//!     if let Output::Reply { result, .. } = output {
//!         println!("{result:?}");
//!     }
//! }
//! while let Some(batch) = engine.packets() {
//!     println!("send {} bytes to {}", batch.bytes.len(), batch.path.remote);
//!     engine.packets_sent();
//! }
//! ```
//!
//! The chapter "Architecture" of the book shows how the engine's parts fit together.
#![cfg_attr(not(test), no_std)]

extern crate alloc;

/// Whether a planted bug is active. Without `--cfg tom_planted` there are none.
macro_rules! planted {
    ($bug:ident) => {{
        #[cfg(tom_planted)]
        let is_active = $crate::planted::is(stringify!($bug));
        #[cfg(not(tom_planted))]
        let is_active = false;
        is_active
    }};
}

pub mod address;
pub mod api;
mod base;
mod contacts;
mod context;
mod directory;
mod engine;
mod files;
mod groups;
mod guard;
mod invite;
mod join;
mod links;
mod messenger;
pub mod noise;
mod order;
mod output;
#[cfg(tom_planted)]
#[doc(hidden)]
pub mod planted;
mod ports;
mod rooms;
mod services;
mod sorted;
mod spool;
mod store_key;
mod streams;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
mod topics;
#[doc(hidden)]
pub mod web;
#[doc(hidden)]
pub mod wire;

pub use api::port::Port;
pub use base::Recorder;
pub use engine::{Acceptance, Config, Engine, TransportConfig};
pub use invite::{Invite, InviteError, ParsePeerError, Peer, PeerError};
pub use join::{Contacts, JoinConfig};
pub use links::{Link, LinkEvent, Tamperer, TcpFallback, TransportKind};
pub use output::{
    FileAnswer, FileError, FileJob, FileKind, FileStep, Found, Message, Output, Transmit,
};
pub use spool::SpoolLimits;
pub use store_key::StoreKey;

/// A router's build has only ports for messages. The linker drops the other rooms.
const HAS_STREAMS: bool = !cfg!(tom_router);
