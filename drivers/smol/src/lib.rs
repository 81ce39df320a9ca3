//! ToM over the Noise link on UDP, without tokio: a small node for smol, or any other executor.
//!
//! ```no_run
//! # async fn example(friend: tom_core::identity::PublicKey) -> Result<(), tom_smol::Error> {
//! use tom_smol::{Driver, Identity, Options};
//! let (client, driver) = Driver::bind(Identity::generate()?, Options::default())?;
//! std::thread::spawn(|| async_io::block_on(driver.run())); // or spawn it on your executor
//! client.send_message(friend, "hi").await?; // returns when it is proven delivered, or has expired
//! while let Some(message) = client.next().await {
//!     println!("{}: {:?}", message.from, message.bytes);
//! }
//! # Ok(()) }
//! ```
//!
//! The node sends, receives and relays messages. It stores nothing on disk, so undelivered messages are lost
//! when it stops, and their senders get no proof. The command does the same:
//!
//! ```sh
//! tom-smol --identity id --listen '[::]:4433' listen                  # prints who it is, then messages
//! tom-smol --peer ADDRESS@192.0.2.7:4433 send ADDRESS 'hello'         # exits with 0 when it is proven
//! tom-smol --peer ADDRESS@192.0.2.7:4433 chat ADDRESS                 # each line is a message
//! ```
//!
//! [`Client::call`] makes any other [request](tom_engine::api::request), such as those for invites and anchors.
//!
//! # The link
//!
//! The Noise link, which `spec/src/link-noise.md` specifies, adds 25 bytes to a
//! datagram. [`Endpoint`] manages all links of one socket and does no I/O, so it works with any runtime and
//! with simulated time. Without the feature `node`, this crate has only the endpoint and the [`Socket`], and
//! needs no runtime.
//!
//! * A peer is identified by the session id in its packets. It can change its address without losing
//!   messages.
//! * Nodes behind NATs get a direct link by hole punching. An IPv6-only node reaches IPv4 peers through NAT64.
//! * Packets for one peer are sent and received in batches if the kernel supports it (GSO, GRO).
//! * In a handshake flood, senders are asked for a cookie and a stamp. They displace no peer and get back no
//!   more bytes than they sent. Under overload, established sessions come first.
//! * A message holds 1,066 bytes, or 65 kB with [`Options::long_messages`].
//!
//! # Performance
//!
//! In a checkout, two benchmarks measure it. `MEASUREMENTS.md` has their method and figures.
//!
//! ```sh
//! python3 -m checks.beside --only sockets     # compared with Prns, Reticulum and NATS
//! cargo bench -p tom-smol -- --flood          # 100,000 forged handshakes a second against a relay
//! ```
//!
//! # Map
//!
//! | file | subject |
//! |---|---|
//! | `socket` | the UDP socket |
//! | `driver/` | the loop between engine and socket |
//! | `client`, `error` | the application's side |
#![cfg_attr(docsrs, feature(doc_cfg))]

#[cfg(feature = "node")]
mod client;
#[cfg(feature = "node")]
mod driver;
pub mod endpoint;
#[cfg(feature = "node")]
mod error;
#[cfg(feature = "node")]
mod options;
pub mod socket;

#[cfg(feature = "node")]
pub use client::{Broadcast, Client, Message, Status};
#[cfg(feature = "node")]
pub use driver::Driver;
pub use endpoint::Endpoint;
#[cfg(feature = "node")]
pub use error::Error;
#[cfg(feature = "node")]
pub use options::Options;
pub use socket::Socket;
pub use tom_engine::api;
#[cfg(feature = "node")]
pub use tom_host::Identity;
