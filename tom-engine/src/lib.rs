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
//! | folder | subject |
//! |---|---|
//! | `engine/` | the loop around the core: inputs, outputs, time and records |
//! | `api/` | requests, replies and events, and how each request is carried out |
//! | `order/` | one sender's messages reach the application in the order of writing |
//! | `spool/` | messages that wait in the driver's store while the core is full |
//! | `guard/` | who may do what, and who is a contact |
//! | `ports/` | several applications on one node, and live messages |
//! | `streams/`, `services/`, `directory/`, `files/` | what two ends do above messages |
//! | `groups/`, `topics/` | the same among many |
//! | `wire/` | their layouts |
//! | `links/` | the table of links, dials, the fallback to TCP, and links that the driver feeds: QUIC, streams, a radio |
//! | `web/` | the links of a node in a web page |
//! | `noise/` | the Noise link over packets and streams |
//! | `join/`, `invite/` | finding the first link, and friends |
//! | `address/` | which addresses may be dialled |
//! | `sorted/` | maps, sets and sorts that make little machine code |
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
mod directory;
mod engine;
mod files;
mod groups;
mod guard;
mod invite;
mod join;
mod links;
pub mod noise;
mod order;
#[cfg(tom_planted)]
#[doc(hidden)]
pub mod planted;
mod ports;
mod services;
mod sorted;
mod spool;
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

pub use engine::{
    Backlog, Config, Engine, Message, Output, Recorder, StoreKey, Tamperer, Transmit,
    TransportConfig,
};
pub use files::{FileAnswer, FileError, FileJob, FileKind, FileStep, Found};
pub use invite::{Invite, InviteError, ParsePeerError, Peer, PeerError};
pub use join::{Contacts, JoinConfig};
pub use links::{Link, LinkEvent, TcpFallback, TransportKind};
pub use ports::Port;
pub use spool::SpoolLimits;
