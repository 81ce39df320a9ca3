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
//! The node sends, receives, and carries messages for others. It keeps nothing on disk: what was not delivered
//! when it ends is lost, and its senders know. The command does the same:
//!
//! ```sh
//! tom-smol --identity id --listen '[::]:4433' listen                  # prints who it is, then messages
//! tom-smol --peer ADDRESS@192.0.2.7:4433 send ADDRESS 'hello'         # exits with 0 when it is proven
//! tom-smol --peer ADDRESS@192.0.2.7:4433 chat ADDRESS                 # each line is a message
//! ```
//!
//! # The link
//!
//! What the book calls the [Noise link](https://github.com/tom-protocol/tom/blob/main/spec/src/link-noise.md), 25
//! bytes on top of a datagram. [`Endpoint`] is all links of one socket without the socket: packets, addresses and
//! time go in, packets and events come out, so it runs under any runtime, and in tests in no time at all. Without the
//! feature `node` this crate is that and the [`Socket`], and pulls in no runtime.
//!
//! * A peer is found by the name its packets carry. It may change its address at any moment, and does not lose a
//!   message by it.
//! * Packets for one peer leave in one system call, and come in so, where the kernel can (GSO, GRO).
//! * Whoever floods it with handshakes is asked for a cookie and a stamp, takes no place of a peer's, and gets back
//!   no more bytes than it sent. When more comes than can be read, those in session go first.
//! * Frames longer than a packet cannot leave: messages are of up to 1,066 bytes, unless
//!   [`Config::packet`](endpoint::Config::packet) says that all paths carry more. For longer ones there is QUIC.
//!
//! # What it costs
//!
//! Messages of 200 bytes from A over a relay to B, in a session, each proven by B: three processes on loopback, the
//! CPU time of all three, medians of one run in which the three take turns on two busy cores.
//!
//! | | at a time | messages/s | CPU µs/message | messages/CPU-s |
//! |---|---:|---:|---:|---:|
//! | ToM | 1 | 8,901 | 147 | 6,783 |
//! | ToM | 16 | 38,918 | 28 | 35,920 |
//! | Reticulum 1.5.7 | 1 | 1,039 | 986 | 1,014 |
//! | Reticulum 1.5.7 | 16 | 2,174 | 787 | 1,271 |
//! | Prns 0.3.7 | 1 | 5,877 | 297 | 3,368 |
//! | Prns 0.3.7 | 16 | 9,507 | 196 | 5,094 |
//!
//! Reticulum (Python) and Prns (Rust) run over TCP, and B signs each proof; in a ToM session the proof is a secret
//! that only who opened the message knows. One at a time is mostly the waking of processes.
//!
//! ```sh
//! drivers/smol/benches/beside/run.py          # this table
//! cargo bench -p tom-smol -- --flood          # 100,000 forged handshakes a second against a relay
//! ```
//!
//! That flood costs the relay a third of a core. Steady traffic in session kept 98 % of its messages a second, and its
//! p99 was 1.4 to 1.7 times what it is without.
//!
//! | file | subject |
//! |---|---|
//! | `endpoint/` | links, without I/O |
//! | `socket` | the UDP socket |
//! | `driver/` | the loop between engine, links and socket |
//! | `client`, `error` | the application's side |

#[cfg(feature = "node")]
mod client;
#[cfg(feature = "node")]
mod driver;
pub mod endpoint;
#[cfg(feature = "node")]
mod error;
#[cfg(feature = "node")]
mod legacy;
#[cfg(feature = "node")]
mod options;
pub mod socket;

#[cfg(feature = "node")]
pub use client::{Client, Message, Status};
#[cfg(feature = "node")]
pub use driver::Driver;
pub use endpoint::Endpoint;
#[cfg(feature = "node")]
pub use error::Error;
#[cfg(feature = "node")]
#[allow(deprecated, reason = "the path of release 0.1")]
pub use legacy::Settings;
#[cfg(feature = "node")]
pub use options::Options;
pub use socket::Socket;
#[cfg(feature = "node")]
pub use tom_host::Identity;
