//! A whole ToM node without I/O. Every driver and binding runs this one, and adds only sockets, timers and disks.
//!
//! [`tom_core::Node`] is the protocol. An [`Engine`] adds the policy around it: Noise links, which addresses may be
//! dialled, invites, contact memory, joining and finding friends again, and one [vocabulary](api) of requests,
//! replies and events. It is `no_std` and needs an allocator.
//!
//! ```
//! use tom_core::{entropy::Seed, identity::SoftKeys, time::Instant};
//! use tom_engine::{Output, Setup, api::request::Join};
//!
//! // Take the key and the seed from the system's entropy, and both times from its clocks.
//! let keys = SoftKeys::from_seed([1; 32]);
//! let now = Instant::ZERO;
//! let mut engine = Setup::volatile().start(&keys, &Seed::new([2; 32]), now, 1_800_000_000_000).unwrap();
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
//!     for packet in batch.packets() {
//!         println!("send {} bytes to {}", packet.len(), batch.path.remote);
//!     }
//!     engine.packets_sent();
//! }
//! ```
//!
//! A driver needs [`Setup`], [`Engine`] and [`Output`], and a [`Carrier`] for any medium but UDP. The crate `tom-host`
//! has two complete examples. `whole_node` has a socket, a folder as its store, and files. `own_transport` has a slow,
//! noisy line beside UDP.
//!
//! # A driver's duties
//!
//! 1. **Start** with a fresh seed and the time. Then [`restore`](Engine::restore) every record with its version, sorted
//!    by key, before any other input. If you can tell that the clock was set while the node was off, first give the
//!    [time](Engine::time) of the last run as it would have continued, and the new one after the records. Messages then
//!    keep their lifetimes (`DRV-31`).
//! 2. **Poll** after each input, until [`poll`](Engine::poll) returns `None`. If a call is refused with `Backpressure`, poll
//!    and make it again.
//! 3. **Send** each of the [`packets`](Engine::packets) and each [`Output::Check`] as a UDP packet of its own, and give each
//!    [`packet`](Engine::packet) that arrives to the engine. The last packets are those of
//!    [`announce_stop`](Engine::announce_stop).
//! 4. **Time.** Call [`tick`](Engine::tick) at the [`deadline`](Engine::deadline), by a clock that never goes back and counts
//!    sleep. Call [`clock`](Engine::clock) about once a minute, and when wall time has jumped.
//! 5. **Store.** Carry out each [`Output::Store`] and [`Output::Forget`] in order, and answer each `Store` with
//!    [`stored`](Engine::stored), once it would survive a power cut or has failed.
//! 6. **Confirm.** Hand each [`Output::Message`] to the application, then [`confirm`](Engine::confirm) it.
//! 7. **Answer** what your [`Config`] has switched on: [`Output::File`], [`Output::Load`] and [`Output::Resolve`].
//! 8. **Links** over a medium of your own: [`attach`](Engine::attach) it, give the engine what arrives with
//!    [`carrier_input`](Engine::carrier_input), send each [`carrier_output`](Engine::carrier_output), and
//!    [`detach`](Engine::detach) it when it is gone. Only a transport that authenticates its peers by itself, as QUIC does,
//!    reports each [`LinkEvent`] instead, and carries out [`Output::Transmit`], [`Output::Close`] and [`Output::Dial`].
//!
//! The engine does the rest. It holds a reply until its change is stored, and reports a store that fails or does not
//! answer. With the feature `driver-check`, the module `driver_check` tests a driver and names the duty that it breaks.
//!
//! The chapter "Architecture" of the book shows how the engine's parts fit together.
#![cfg_attr(docsrs, feature(doc_cfg))]
#![cfg_attr(not(test), no_std)]

extern crate alloc;
#[cfg(all(feature = "driver-check", not(test)))]
extern crate std;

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

/// Makes a call to the driver kit, if that is built and watches this engine.
macro_rules! watched {
    ($watch:expr => $($call:tt)*) => {
        #[cfg(feature = "driver-check")]
        if let Some(watch) = &$watch {
            watch.$($call)*;
        }
    };
}

pub mod address;
pub mod api;
mod base;
mod carrier;
mod contacts;
mod context;
mod directory;
#[cfg(feature = "driver-check")]
pub mod driver_check;
mod engine;
mod files;
mod groups;
mod guard;
mod invite;
mod join;
#[doc(hidden)]
pub mod kinds;
mod links;
mod messenger;
pub mod noise;
mod order;
mod output;
mod pacing;
#[doc(hidden)]
pub mod people;
#[cfg(tom_planted)]
#[doc(hidden)]
pub mod planted;
mod ports;
mod rendezvous;
mod rooms;
mod safety_number;
mod services;
#[doc(hidden)]
pub mod sorted;
mod spool;
mod store_key;
mod streams;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
mod topics;
mod upgrade;
#[doc(hidden)]
pub mod web;
#[doc(hidden)]
pub mod wire;

pub use api::port::Port;
pub use base::Recorder;
pub use carrier::{Carrier, CarrierError, CarrierId};
#[doc(hidden)]
pub use engine::Outcomes;
pub use engine::{Acceptance, Config, Engine, Manner, Setup, TransportConfig};
pub use invite::{Invite, InviteError, ParsePeerError, Peer};
pub use join::{Contacts, JoinConfig};
pub use links::{Link, LinkEvent, Tamperer, TcpFallback, TransportKind};
pub use output::{
    FileAnswer, FileError, FileJob, FileKind, FileStep, Found, Message, Output, Transmit,
    WRITE_TIMEOUT,
};
#[doc(hidden)]
pub use rendezvous::{BoardAnswer, Slot};
#[doc(hidden)]
pub use services::grant_in_record;
pub use spool::SpoolLimits;
pub use store_key::StoreKey;

/// A router's build has only ports for messages. The linker drops the other rooms.
const HAS_STREAMS: bool = !cfg!(tom_router);
/// A tab has no carriers, and no room for their code.
const HAS_CARRIERS: bool = !cfg!(target_family = "wasm");
/// A router's build has room for a bus only where its radio needs the same code.
const HAS_BUS: bool = HAS_CARRIERS && cfg!(any(not(tom_router), feature = "router-bus"));
/// Neither a router's build nor a tab has a board, or room for the code.
const HAS_RENDEZVOUS: bool = !cfg!(any(tom_router, target_family = "wasm"));
