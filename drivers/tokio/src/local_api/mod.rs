//! The local API: one JSON value per line, a request, then answers. The manual and the schema are in the folder `api`.
//!
//! It is public only for the command and the Python package, and may change in any release.

mod access;
pub mod answers;
pub mod carrier;
mod clients;
mod connection;
mod failure;
pub mod json;
pub mod lines;
mod multiplex;
mod owned;
mod pipeline;
mod server;
#[cfg_attr(not(unix), path = "no_socket.rs")]
mod socket;
pub mod status;
mod streams;
mod tcp;
#[cfg(unix)]
mod unix_stream;

use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use tokio::net::TcpStream;
use tokio_util::either::Either;

pub use access::{Access, Token, loopback};
pub use clients::{Clients, Seat};
pub use failure::{Failure, WrongInput, is_input};
pub use server::{Control, accepted, claim, claim_for_running_node, serve};
pub use socket::{Listener, is_served};

/// The Unix socket, or TCP.
#[cfg(unix)]
pub type Stream = Either<tokio::net::UnixStream, TcpStream>;
/// Always TCP.
#[cfg(not(unix))]
pub type Stream = Either<TcpStream, TcpStream>;

/// A request that is about the connection, or is answered with a stream. All others are the engine's.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the manual describes the fields")]
#[serde(tag = "do", rename_all = "snake_case")]
pub enum Request {
    /// Authenticate. It is the first line over TCP, and an error anywhere else.
    Auth { token: Token },
    /// Get the versions of the API and of the program.
    Version,
    /// Send these bytes; answers with the id, then when it is delivered or the wait is over.
    Send {
        to: String,
        hex: String,
        wait_ms: u64,
        /// With a tag the next send need not wait, and the answers repeat it.
        #[serde(skip_serializing_if = "Option::is_none")]
        tag: Option<u64>,
        #[serde(skip_serializing_if = "Option::is_none")]
        life_s: Option<u64>,
        #[serde(skip_serializing_if = "Option::is_none")]
        port: Option<String>,
        #[serde(default, skip_serializing_if = "core::ops::Not::not")]
        require_hybrid: bool,
        #[serde(default, skip_serializing_if = "core::ops::Not::not")]
        trace: bool,
        #[serde(default, skip_serializing_if = "core::ops::Not::not")]
        quiet: bool,
        #[serde(default, skip_serializing_if = "core::ops::Not::not")]
        automatic: bool,
    },
    /// Send these bytes; answers with the id, then with each state the message reaches.
    Follow {
        to: String,
        hex: String,
        /// The lifetime. The default is the maximum.
        life_s: Option<u64>,
        /// Ask relays to declare themselves.
        trace: bool,
        #[serde(skip_serializing_if = "Option::is_none")]
        port: Option<String>,
    },
    /// Stream waiting and new messages, from one sender or from all senders without their own listener. A message
    /// stays with the node until `Taken` comes back. Until then, no more than `window` are sent.
    Listen {
        from: Option<String>,
        /// Must be true. A client that leaves it out would send no `Taken`, and hang after one message.
        #[serde(default)]
        confirm: bool,
        #[serde(skip_serializing_if = "Option::is_none")]
        window: Option<usize>,
        #[serde(skip_serializing_if = "Option::is_none")]
        port: Option<String>,
    },
    /// The oldest unconfirmed message has been read, or `count` of them, or the one with `from` and `id`.
    Taken {
        #[serde(skip_serializing_if = "Option::is_none")]
        count: Option<usize>,
        #[serde(skip_serializing_if = "Option::is_none")]
        from: Option<String>,
        #[serde(skip_serializing_if = "Option::is_none")]
        id: Option<String>,
        /// The program has finished with them, so their proofs need not wait for the disk.
        #[serde(default, skip_serializing_if = "core::ops::Not::not")]
        handled: bool,
    },
    /// Stop the stream. Answered once all confirmations are durable.
    Stop,
    /// Events from now on.
    Events,
    /// Broadcasts from now on.
    Broadcasts,
    /// From now on, take many requests at once, each with a tag.
    Multiplex,
    /// From now on, this connection is a carrier of the node.
    Attach(carrier::Description),
    /// End the node, if it is a `tom node`.
    Shutdown,
    /// Meet contacts through the DHT, until the node ends.
    Meet,
    /// Set the relay's misbehaviour. Works only on a node started as an adversary.
    Misbehave { how: String },
}

impl crate::Client {
    /// Serves the local API in a data directory, so that `tom` and `tom mcp` can use this node. It ends when the result is
    /// dropped.
    ///
    /// # Errors
    /// Another node serves there, or the socket cannot be made.
    pub fn serve_local_api(&self, dir: &Path) -> std::io::Result<impl Send + use<>> {
        let listener = claim_for_running_node(dir);
        let listener = listener.map_err(|error| std::io::Error::other(error.to_string()))?;
        Ok(serve(listener, dir, self.clone(), None))
    }
}

/// Where the socket of a data directory is.
#[must_use]
pub fn socket(dir: &Path) -> PathBuf {
    dir.join("control")
}

/// Whether a process has the identity of a data directory. It keeps that until its store is closed.
#[must_use]
pub fn is_in_use(dir: &Path) -> bool {
    crate::builder::identity::is_in_use(dir)
}
