//! ToM, The Open Messaging: bytes from A to B without a server.
//!
//! B is a public key. A message is sealed to it, travels through any relays, and counts as
//! delivered only when B acknowledges it. This crate is the protocol as a state machine. A [`Node`]
//! does no I/O, reads no clock and draws no randomness. A *driver* tells it what happened and
//! carries out its outputs. The crate is `no_std`, needs no allocator and has no `unsafe`. It has
//! not been audited.
//!
//! A driver needs [`Node`], [`Settings`], a [`storage`], and the inputs and outputs in [`api`]. With
//! an allocator, start from the crate `tom-engine` instead: it makes the links too, over UDP or any
//! other medium.
//!
//! # Building a node
//!
//! A node needs storage, keys, settings and a seed. `Heap` storage needs the feature `heap`.
//!
//! ```
//! use tom_core::storage::{Capacities, Heap};
//! use tom_core::time::{Instant, UnixTime};
//! use tom_core::{Node, Settings, entropy::Seed, error::ConfigError, identity::SoftKeys};
//!
//! /// `secret` is the identity: draw it once and keep it. Draw `seed` anew at every start.
//! fn build(secret: [u8; 32], seed: [u8; 32], unix: u64) -> Result<Node<Heap>, ConfigError> {
//!     let storage = Heap::with_capacities(Capacities::desktop());
//!     let (keys, now) = (SoftKeys::from_seed(secret), Instant::ZERO);
//!     let mut node = Node::with_settings(storage, keys, Settings::default(), Seed::new(seed), now)?;
//!     node.clock(now, UnixTime::from_secs(unix));
//!     Ok(node)
//! }
//! # build([1; 32], [2; 32], 1_800_000_000).unwrap();
//! ```
//!
//! # The run loop
//!
//! A driver feeds inputs, polls outputs and sleeps until the deadline. This one serves one link.
//! The link's other end must be authenticated, for example by QUIC, by [`link`] or by a private
//! cable.
//!
//! ```
//! use std::{io, net::UdpSocket, time};
//! use tom_core::{Node, api::LinkId, api::Event, api::Output, storage::Storage, time::Instant};
//! fn drive(node: &mut Node<impl Storage>, link: LinkId, socket: &UdpSocket,
//!          done: fn(Event) -> bool) -> io::Result<()> {
//!     let start = time::Instant::now();
//!     let now = || Instant::from_millis(start.elapsed().as_millis() as u64);
//!     let (mut out, mut datagram) = (vec![0; node.max_output()], vec![0; 65_535]);
//!     loop {
//!         // Do what the node asks for, until it asks for nothing more.
//!         while let Some(output) = node.poll_output(&mut out).map_err(io::Error::other)? {
//!             match output {
//!                 Output::Transmit(transmit) => drop(socket.send(transmit.bytes)?),
//!                 Output::Deliver(delivery) => {
//!                     println!("{}: {:?}", delivery.from, delivery.payload);
//!                     let id = delivery.id; // it is acknowledged once you say that you have it
//!                     node.confirm(now(), id).map_err(io::Error::other)?;
//!                 }
//!                 Output::Notify(event) if done(event) => return Ok(()),
//!                 _ => {} // other links to dial or close, records to keep
//!             }
//!         }
//!         // Sleep until bytes come, or until the node wants to be woken; say which it was.
//!         let wait = node.next_deadline().map(|wake| wake.at.since(now()).as_millis().max(1));
//!         socket.set_read_timeout(wait.map(time::Duration::from_millis))?;
//!         match socket.recv(&mut datagram) {
//!             Ok(len) => drop(node.datagram(now(), link, &mut datagram[..len])),
//!             Err(_) => node.tick(now()),
//!         }
//!     }
//! }
//! # use tom_core::identity::{Keys, PublicKey, SoftKeys};
//! # use tom_core::{Settings, entropy::Seed, api::Outgoing, api::MessageState, storage::{Heap, Capacities}};
//! # fn node(n: u8, peer: PublicKey) -> Node<Heap> {
//! #     let (tables, keys) = (Heap::with_capacities(Capacities::desktop()), SoftKeys::from_seed([n; 32]));
//! #     let (seed, now) = (Seed::new([n + 9; 32]), Instant::ZERO);
//! #     let mut node = Node::with_settings(tables, keys, Settings::default(), seed, now).unwrap();
//! #     node.clock(now, tom_core::time::UnixTime::from_secs(1_800_000_000));
//! #     node.link_up(now, LinkId(1), peer, n == 1).unwrap();
//! #     node
//! # }
//! # let [a, b] = [1, 2].map(|n| *SoftKeys::from_seed([n; 32]).public());
//! # let (mut alice, mut bob) = (node(1, b), node(2, a));
//! # let sockets = [UdpSocket::bind("127.0.0.1:0").unwrap(), UdpSocket::bind("127.0.0.1:0").unwrap()];
//! # let [to_a, to_b] = [0, 1].map(|i| sockets[i].local_addr().unwrap());
//! # let [at_a, at_b] = sockets;
//! # at_a.connect(to_b).unwrap();
//! # at_b.connect(to_a).unwrap();
//! # std::thread::spawn(move || drive(&mut bob, LinkId(1), &at_b, |_| false));
//! # alice.send_message(Instant::ZERO, Outgoing::new(b, b"hello")).unwrap();
//! # let delivered = |event| matches!(event, Event::Message { state: MessageState::Delivered, .. });
//! # drive(&mut alice, LinkId(1), &at_a, delivered).unwrap();
//! ```
//!
//! [`Node::handle_input`] accepts every [`Input`](api::Input), and the typed calls above are
//! shortcuts for it. For complete programs, see `examples/two_nodes.rs` (no I/O),
//! `examples/custom_io.rs` (bare pipes, without authentication or repair) and, in the repository, firmware for a Cortex-M4. The
//! crate `tom-engine` builds a whole node on this crate, still without I/O, and `tom` runs that node on a computer.
//! To test your own driver, use `driver_check` with the feature `driver-check`.
//!
//! # The contract
//!
//! The node makes seven guarantees. `tests/contract.rs` has a property test for each.
//!
//! 1. *Any order is safe.* You may feed inputs before draining. If the output queues lack room, the
//!    input is refused or dropped with `Backpressure`, and nothing else changes.
//! 2. *A drained node always has room for one input.* The capacities are checked for this at
//!    compile time.
//! 3. *Progress.* After a `Tick` at `now` and a drain, the deadline is `None` or later than `now`.
//! 4. *Completeness.* Waking only at deadlines gives the same outputs as waking every millisecond.
//! 5. *Monotonic time.* A `now` earlier than the last one is treated as the last one, and counted.
//! 6. *Bounded work.* The capacities bound the work per input, and a poll encodes one datagram.
//! 7. *Determinism.* The storage, the seed and the inputs determine every output byte.
//!
//! One tick processes at most 64 entries. If more are due at once, clause 3 holds after enough
//! rounds of tick and drain to process them, plus one. With `Heap` storage, clause 2 is checked
//! when the node is built, because the capacities are not known earlier.
//!
//! # Errors, by whose fault
//!
//! | type | whose fault | effect |
//! |---|---|---|
//! | [`ConfigError`](error::ConfigError) | the configuration's | nothing was built |
//! | [`Refusal`](error::Refusal) | the caller's, or there is no room yet | nothing changed |
//! | [`DropReason`](error::DropReason) | the network's | counted under its number; each says what changed |
//! | [`Event::Bug`](api::Event::Bug) | ours | the input was dropped; tests panic instead |
//!
//! Bytes from the network never cause an error.
//!
//! # Map
//!
//! | module | what is in it |
//! |---|---|
//! | [`node`], [`api`] | the state machine, its inputs and its outputs |
//! | [`config`], [`storage`] | its settings; its memory, in arrays or on the heap, sized once |
//! | [`identity`] | keys, addresses `tom1...` |
//! | [`time`], [`entropy`] | instants and seeds, both from the driver |
//! | `tape` (with `alloc`) | inputs that own their bytes, to record and replay a run |
//! | [`error`], [`stats`], [`report`], [`invariant`] | faults, counters, a message's path |
//! | [`link`] | an authenticated link over any packet medium, independent of the node |
//! | [`radio`] | links over a shared radio channel, or a slow line with small packets |
//! | [`wire`], [`crypto`] | the wire format and the cryptography, usable without a node |
//!
//! The protocol's logic is private, with one folder per concern: `session` (end-to-end keys),
//! `delivery` (the state of each message), `flow` (shares and windows), `routing` (the next hop), `neighbour` (HELLO, PING and
//! time) and `open` (ring, custody, accounts and more). `dispatch` passes inputs to them and
//! connects them. `src/concern.rs` defines what each concern offers, and which lower concerns it may
//! borrow. The code cites the chapters and rules of the specification in `spec/`.
//!
//! # Features
//!
//! | feature | adds |
//! |---|---|
//! | `records` (default) | durable nodes |
//! | `relay` (default) | forwarding for other nodes |
//! | `heap` | tables on the heap, sized at run time |
//! | `open` | the open network: the ring, broadcasts, custody and prekeys; implies `heap` |
//! | `alloc` | both `heap` and `open` |
//! | `hybrid` | post-quantum encryption with ML-KEM-768, which `Settings::hybrid` turns on; implies `open` |
//! | `tables` | precomputed curve tables, which are faster but take more flash |
//! | `simd` | faster X25519, ChaCha20-Poly1305 and SHA-256 on x86-64 and AArch64, chosen at run time. It needs `std` and a C compiler |
//! | `driver-check` | the test kit for drivers |
#![cfg_attr(docsrs, feature(doc_cfg))]
#![no_std]
#![cfg_attr(
    not(feature = "open"),
    allow(
        dead_code,
        unused_imports,
        reason = "used by the open network; its build checks that"
    )
)]
#![warn(clippy::indexing_slicing)]

#[cfg(feature = "heap")]
extern crate alloc;
#[cfg(any(
    test,
    feature = "driver-check",
    feature = "simd",
    feature = "sim-suites"
))]
extern crate std;

// The scripts that build packages set this variable.
#[cfg(any(feature = "driver-check", feature = "fuzzing", feature = "sim-suites"))]
const _: () = assert!(
    option_env!("TOM_PACKAGING").is_none(),
    "a package must not have the simulator's fake ciphers, or any other feature of the core that is for tests"
);

/// Whether a planted bug is active. Without `--cfg tom_planted` there are none, and this is `false`.
#[cfg(tom_planted)]
macro_rules! planted {
    ($bug:ident) => {
        $crate::planted::is($crate::planted::Bug::$bug)
    };
}
#[cfg(not(tom_planted))]
macro_rules! planted {
    ($bug:ident) => {
        false
    };
}

#[macro_use]
mod macros;

pub mod api;
#[doc(hidden)]
pub mod bounded;
pub mod config;
pub mod crypto;
#[cfg(feature = "driver-check")]
pub mod driver_check;
pub mod entropy;
pub mod error;
#[cfg(feature = "fuzzing")]
#[doc(hidden)]
pub mod fuzzing;
pub mod identity;
pub mod invariant;
pub mod link;
pub mod node;
mod owner;
#[cfg(tom_planted)]
pub mod planted;
pub mod radio;
pub mod report;
pub mod stats;
pub mod storage;
#[cfg(feature = "heap")]
pub mod tape;
pub mod time;
pub mod wire;

mod clock;
mod concern;
mod context;
mod delivery;
mod dispatch;
mod egress;
mod flow;
mod neighbour;
#[cfg_attr(not(feature = "open"), path = "open/stand_in.rs")]
mod open;
mod policy;
mod record;
mod routing;
mod session;
#[cfg(test)]
mod testing;
mod timer;

pub use config::Settings;
#[doc(hidden)]
pub use flow::{Bbr, Delivery};
pub use node::Node;
