//! ToM links over QUIC, on tokio: authenticated peers exchange opaque link datagrams.
//!
//! A [`Transport`] is one UDP socket that dials and listens. Read incoming data from its [`Events`]. The
//! protocol engine sees only link numbers, byte strings and events, and nothing of QUIC or TLS.
//!
//! ```no_run
//! # async fn example(keys: std::sync::Arc<dyn tom_quinn::LinkKeys>, peer: [u8; 32]) -> std::io::Result<()> {
//! use tom_quinn::{Config, Event, Transport};
//! let (transport, mut events) = Transport::bind("[::]:0".parse().unwrap(), keys, Config::default())?;
//! transport.keep(peer, vec!["192.0.2.7:4433".parse().unwrap()]);
//! let mut batch = Vec::new();
//! while events.recv_many(&mut batch, 256).await > 0 {
//!     for event in batch.drain(..) {
//!         if let Event::Received { link, bytes } = event {
//!             let _ = transport.send(link, &bytes); // an echo
//!         }
//!     }
//! }
//! # Ok(()) }
//! ```
//!
//! **Authentication.** Both sides present a raw Ed25519 public key (RFC 7250) and prove it in the TLS 1.3
//! handshake. There are no certificates. A dialler accepts only the identity it asked for. Resumption and
//! 0-RTT are among the [`Options`].
//!
//! **Transmission.** A message that fits the path is sent as one QUIC datagram. A longer one, up to
//! [`MAX_MESSAGE`], gets its own unidirectional stream. Streams are reliable, but the network may lose
//! datagrams. The receiver also discards the oldest unread datagrams beyond
//! [`Config::datagram_receive_bytes`], and the sender discards those that no longer fit when the MTU shrinks.
//! A full send queue loses nothing: [`Transport::send`] returns [`SendOutcome::Blocked`], and
//! [`Event::Writable`] follows.
//!
//! | file | subject |
//! |---|---|
//! | `config`, `options`, `event`, `error`, `stats` | what goes in and comes out |
//! | `keys`, `tls` | identities, and the handshake that proves them |
//! | `endpoint`, `runtime` | the socket, its transport parameters and its timers |
//! | `congestion` | how much may be in flight |
//! | `sockets/` | hole punching and NAT64, below QUIC |
//! | `transport`, `registry` | the handle, and the live links |
//! | `accept`, `dial`, `keep`, `backoff` | how links come up and come back |
//! | `early/` | session tickets and 0-RTT |
//! | `browsers/` | WebTransport on the same port |
//! | `moved` | what becomes of links when addresses change |
//! | `link`, `lane`, `inbox` | how bytes go out and come in |

mod accept;
mod backoff;
mod browsers;
mod config;
mod congestion;
mod dial;
mod early;
mod endpoint;
mod error;
mod event;
mod inbox;
mod keep;
mod key_exchange;
mod keys;
mod lane;
mod link;
mod moved;
mod options;
mod registry;
mod runtime;
mod sockets;
mod stats;
mod tls;
mod transport;

#[doc(hidden)]
pub use browsers::{Browser, BrowserStream, Browsers};
pub use config::Config;
pub use early::Early;
pub use error::{DialError, DownReason, KeyRefusal};
pub use event::{Event, Events, LinkId, SendOutcome};
pub use keys::{LinkKeys, PeerId};
pub use options::Options;
pub use sockets::{Bare, Translator};
pub use stats::{LinkStats, TransportStats};
pub use transport::Transport;

/// The longest link datagram a link carries, in bytes: a full envelope with its frame and trailers.
/// Spec LNK-2.
pub const MAX_MESSAGE: usize = 65_600;

/// The application protocol both sides must name in the handshake.
pub const ALPN: &[u8] = b"tom/1";
