//! ToM, The Open Messaging, for programs on computers: a node in two lines.
//!
//! ```no_run
//! # async fn example(invite: &str) -> Result<(), tom::Error> {
//! let node = tom::Client::start().await?;
//! node.deliver(invite, b"hi").await?;
//! # Ok(()) }
//! ```
//!
//! The node seals the message for its recipient, finds a route (direct or over relays) and retries over other routes.
//! Only the recipient's proof counts as delivery. `deliver` returns when the proof arrives, and is an error
//! without one. [`Client::send`] instead reports how far the message got.
//!
//! The other side reads a stream:
//!
//! ```no_run
//! # async fn example() -> Result<(), tom::Error> {
//! let node = tom::Client::start().await?;
//! println!("I am {}", node.address());
//! let mut messages = node.messages();
//! while let Some(message) = messages.next().await {
//!     println!("{}: {}", message.from, message.text());
//!     message.read().await?; // a read receipt, if you like
//! }
//! # Ok(()) }
//! ```
//!
//! A new node needs a first contact. Give it a [`Builder::seed`], give it an [`Invite`] with [`Builder::join`], or
//! let it search the local network with `Builder::lan`. It remembers the peers it meets. A message's progress is a
//! [`MessageState`]; the protocol is specified in `spec/`. This crate drives `tom-engine` on computers: it adds QUIC
//! (`tom-quinn`), time, randomness and the identity file. The outbox and the inbox are lost when the process ends,
//! unless the node has a [`Builder::store`].
//!
//! # Ports, services and files
//!
//! Applications that share a node each read their own [`Port`]. A [`Service`] takes calls, and [`Stream`]s that are
//! `AsyncRead` and `AsyncWrite`. Nothing is open to anybody until you say so. Blocking, grants, the directory and files
//! are [requests](api::request) for [`Client::call`].
//!
//! ```no_run
//! # async fn example(node: tom::Client, friend: tom::Address) -> Result<(), tom::Error> {
//! use tom::api::request::Serve;
//!
//! let mut service = node.serve(Serve::new("upper".into()).allow(vec![friend.into()])).await?;
//! loop {
//!     let call = service.accept().await?;
//!     let reply = call.request.as_deref().unwrap_or_default().to_ascii_uppercase();
//!     let _caller_has_gone = call.reply(reply).await;
//! }
//! # }
//! ```
//!
//! # Roles and anchors
//!
//! A node in the open network also works for others. [`Client::role`] names that work, [`Client::score`] weighs it
//! against what the node takes, and [`Client::vital_signs`] shows the network's health.
//!
//! An identity can publish an anchor: 32 bytes with a version. Its observers hold it while the owner is offline.
//!
//! ```no_run
//! # async fn example(node: tom::Client, friend: tom::Address, hash: [u8; 32]) -> Result<(), tom::Error> {
//! println!("mine has version {}", node.set_anchor(hash).await?);
//! let theirs = node.anchor(friend).await?;
//! if theirs.answered > 0 && theirs.evidence.is_none() {
//!     println!("theirs has version {}: {:02x?}", theirs.version, theirs.state);
//! }
//! # Ok(()) }
//! ```
//!
//! # Source files
//!
//! | file | subject |
//! |---|---|
//! | `client`, `builder` | the running node, and its settings |
//! | `message`, `sending`, `event`, `status` | what comes out |
//! | `error` | what goes wrong |
//! | `bootstrap` | the files, the multicast and the DHT by which a node gets its first link |
//! | `address` | its candidates, port mappings and NAT64 |
//! | `files` | reads and writes for transfers |
//! | `names` | names for people: yours, and those they claim |
//! | `store` | what survives the process |
//! | `pump` | the one task that drives the engine |
//! | `media` | what links run over: QUIC, Noise, or both |
//! | `flavour` | what a build for routers leaves out |
//! | `legacy` | the first release's closed types, as a layer over their successors |
//! | `tape` | the flight recorder |
//! | `local_api` | the server of the local API |
//! | `bin/tom` | the command `tom` |

mod address;
#[doc(hidden)]
pub mod adversary;
mod bootstrap;
mod builder;
mod client;
mod error;
mod event;
#[doc(hidden)]
pub mod flavour;
mod legacy;
#[cfg(feature = "local-api")]
#[doc(hidden)]
pub mod local_api;
mod lock;
mod media;
mod message;
#[cfg(feature = "names")]
pub mod names;
mod pump;
mod sending;
mod status;
#[doc(hidden)]
pub mod store;
#[cfg(feature = "tape")]
mod tape;
mod task;

pub use address::{MappingProtocol, PortMapping, Reachability};
pub use bootstrap::Cache;
pub use builder::{Builder, Connectivity};
pub use client::{Client, Incoming, Outgoing, Service, Stream};
pub use error::Error;
pub use event::{ApiEvents, Broadcast, Broadcasts, Event, Events};
pub use legacy::*;
pub use media::{LinkTransport, TcpFallback, TransportKind};
pub use message::{Held, Message, Messages, Relay};
pub use sending::{Delivery, Sending};
pub use status::{LinkStatus, ModemHealth, RadioStatus, Report, StoreHealth, Waiting};

pub use task::spawn;
pub use tom_core::Settings;
pub use tom_core::api::{DeliveryId, MessageState, Role};
pub use tom_core::error::{DropReason, Refusal};
pub use tom_core::identity::{AddressError, Handle, PublicKey as Address};
pub use tom_core::report::{
    AnchorReport, MessagePath, NatKind, NatStatus, NetworkStatus, PeerInfo, Score, VitalSigns,
};
pub use tom_core::storage::Capacities;
pub use tom_core::wire::open::Claim;
pub use tom_core::wire::{Class, MessageId, Reference};
pub use tom_engine::{Invite, InviteError, ParsePeerError, Peer, PeerError, Port, api};
pub use tom_host::{
    AddressKind, Error as IdentityError, Identity, Nat64Prefix, data_dir, private_dir,
};
pub use tom_quinn::Config as TransportConfig;
#[cfg(feature = "radio")]
pub use tom_radio::rnode::{RNodeError, RNodeSettings};
