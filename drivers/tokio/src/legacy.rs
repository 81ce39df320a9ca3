//! The first release's closed types, as a layer over their successors. Nothing new goes here.
#![expect(deprecated, reason = "this is the deprecated layer")]

use std::net::SocketAddr;
use std::time::Duration;

use tom_core::identity::PublicKey;
use tom_core::stats::Stats;
use tom_core::storage::TableUse;

use crate::{Builder, Client, Error, LinkStatus, MessageId, StoreHealth};

pub use tom_core::Config as EngineConfig;
pub use tom_core::error::Drop;
pub use tom_core::output::State;
pub use tom_core::report::{PathReport, PeerView, Vitals};
pub use tom_core::storage::Limits;

/// A snapshot of a running node.
#[derive(Clone, Debug)]
#[deprecated(note = "use `Report`")]
pub struct Status {
    /// The node's address.
    pub address: PublicKey,
    /// The local address to which the node's UDP socket is bound.
    pub listen: SocketAddr,
    /// The local address of the node's [socket for Noise links](crate::Builder::noise), if it has one.
    pub noise: Option<SocketAddr>,
    /// The time since the node started.
    pub uptime: Duration,
    /// The node's live links.
    pub links: Vec<LinkStatus>,
    /// The addresses at which the node tells others to dial it.
    pub candidates: Vec<SocketAddr>,
    /// The number of unconfirmed messages in the inbox.
    pub waiting: usize,
    /// Whether messages survive the process.
    pub store: StoreState,
    /// The node's place in the open network. Outside that network, all figures are zero.
    pub vitals: Vitals,
    /// The node's counts of messages, sessions, bytes and drops.
    pub stats: Stats,
    /// How full the engine's tables are.
    pub tables: Vec<TableUse>,
}

/// The condition of a node's [store](crate::Builder::store).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[deprecated(note = "use `StoreHealth`")]
pub enum StoreState {
    /// The node has no store.
    Off,
    /// Writes succeed.
    Works,
    /// Writes fail, for example because the disk is full. Messages wait.
    Fails,
}

impl Status {
    /// Lists each reason for which the node has dropped input, with its count.
    pub fn drops(&self) -> impl Iterator<Item = (Drop, u64)> + '_ {
        crate::status::drops(&self.stats)
    }
}

impl Builder {
    /// The capacities of the engine's tables.
    #[deprecated(note = "use `capacities`")]
    #[must_use]
    pub fn limits(self, limits: Limits) -> Self {
        self.capacities(limits.into())
    }

    /// The engine's settings.
    #[deprecated(note = "use `settings`")]
    #[must_use]
    pub fn engine(self, config: EngineConfig) -> Self {
        self.settings(config.into())
    }
}

impl Client {
    /// The attempts made for one of this node's messages.
    ///
    /// # Errors
    /// The node was shut down.
    #[deprecated(note = "use `message_path`")]
    pub async fn path(&self, id: MessageId) -> Result<Option<PathReport>, Error> {
        Ok(self.message_path(id).await?.map(Into::into))
    }

    /// The peer records that this node knows.
    ///
    /// # Errors
    /// The node was shut down.
    #[deprecated(note = "use `known_peers`")]
    pub async fn peers(&self) -> Result<Vec<PeerView>, Error> {
        Ok(self
            .known_peers()
            .await?
            .into_iter()
            .map(Into::into)
            .collect())
    }

    /// Returns a snapshot of the node.
    ///
    /// # Errors
    /// The node was shut down.
    #[deprecated(note = "use `report`")]
    pub async fn status(&self) -> Result<Status, Error> {
        let report = self.report().await?;
        Ok(Status {
            address: report.address,
            listen: report.listen,
            noise: report.noise,
            uptime: report.uptime,
            links: report.links,
            candidates: report.candidates,
            waiting: report.waiting,
            vitals: report.vitals.into(),
            stats: report.stats,
            tables: report.tables.into_iter().map(Into::into).collect(),
            store: match report.store {
                StoreHealth::Off => StoreState::Off,
                StoreHealth::Works => StoreState::Works,
                StoreHealth::Fails => StoreState::Fails,
            },
        })
    }
}

/// A relay on a declared path. Prefer [`Message::relays`](crate::Message::relays), whose items can grow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Hop {
    /// The first four bytes of the relay's handle.
    pub relay: [u8; 4],
    /// How long the relay says it held the message, capped at 65.535 s.
    pub held: Duration,
}
