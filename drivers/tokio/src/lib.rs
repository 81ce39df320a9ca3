//! The driver of ToM for computers, on tokio: QUIC, UDP and TCP, discovery, the store and the local API.
//!
//! ```no_run
//! # async fn example(invite: &str) -> Result<(), tom_tokio::Error> {
//! let node = tom_tokio::Client::start().await?;
//! node.deliver(invite, b"hi").await?;
//! # Ok(()) }
//! ```
//!
//! A [`Client`] is a running node, and a [`Builder`] starts one with other settings. [`Client::attach`] adds a link over
//! your own I/O.
//!
//! Use it through the crate `tom`, which re-exports all of it and has the guide. It is a crate of its own so that it
//! can be optimised without the command, most of whose code runs once.
#![cfg_attr(docsrs, feature(doc_cfg))]

// | module | subject |
// |---|---|
// | `client`, `builder` | the running node, and its settings |
// | `message`, `sending`, `event`, `status` | what comes out |
// | `error` | what goes wrong |
// | `bootstrap` | the files, the multicast and the DHT by which a node gets its first link |
// | `address` | its candidates, port mappings and NAT64 |
// | `names` | names for people: yours, and those they claim |
// | `store` | reads what a stopped node has left in its `tom-store` |
// | `pump` | the one task that drives the engine |
// | `media` | what links run over: QUIC, Noise, or both |
// | `proxy` | the address of a SOCKS proxy |
// | `tape` | the flight recorder |
// | `local_api` | the server of the local API, and the lines of its client |
// | `conversation` | the model behind `tom chat` and `tom ui` |
// | `terminal` | other people's text, made safe to print |

mod address;
#[doc(hidden)]
pub mod adversary;
mod bootstrap;
mod builder;
mod client;
#[cfg(feature = "local-api")]
#[doc(hidden)]
pub mod conversation;
mod error;
mod event;
#[cfg(feature = "local-api")]
#[doc(hidden)]
pub mod local_api;
mod media;
mod message;
#[cfg(feature = "names")]
pub mod names;
mod progress;
mod proxy;
mod pump;
mod saved;
mod sending;
mod status;
#[doc(hidden)]
pub mod store;
#[cfg(feature = "tape")]
mod tape;
mod task;
#[cfg(feature = "local-api")]
#[doc(hidden)]
pub mod terminal;

pub use address::{MappingProtocol, PortMapping, Reachability};
pub use bootstrap::Cache;
pub use builder::{Builder, Connectivity};
pub use client::{Attachment, Client, Incoming, Outgoing, Service, Stream};
pub use error::Error;
pub use event::{ApiEvents, Broadcast, Broadcasts};
pub use media::{LinkTransport, TcpFallback, TransportKind};
pub use message::{Held, Message, Messages, Relay};
pub use proxy::Proxy;
pub use sending::{Delivery, Sending};
pub use status::{LinkStatus, ModemHealth, RadioStatus, Report, StoreHealth, Waiting};

pub use task::{block_on, spawn};
pub use tom_core::Settings;
pub use tom_core::api::{DeliveryId, MessageState, Role};
pub use tom_core::api::{Policy, Protection};
pub use tom_core::error::{DropReason, Refusal};
pub use tom_core::identity::{AddressError, Handle, PublicKey as Address};
pub use tom_core::report::{
    AnchorReport, Health, MessagePath, NatKind, NatStatus, NetworkStatus, PeerInfo, Score,
    VitalSigns,
};
pub use tom_core::storage::Capacities;
pub use tom_core::time::Span;
pub use tom_core::wire::open::Claim;
pub use tom_core::wire::{Class, MessageId, Reference};
pub use tom_engine::{Carrier, CarrierError, Invite, InviteError, ParsePeerError, Peer, Port, api};
pub use tom_host::{
    AddressKind, Error as IdentityError, Identity, Nat64Prefix, data_dir, private_dir,
};
pub use tom_quinn::Config as TransportConfig;
#[cfg(feature = "radio")]
pub use tom_radio::rnode::{RNodeError, RNodeSettings};
use tom_store::lock;
#[doc(hidden)]
pub use tom_store::{flavour, folder};
