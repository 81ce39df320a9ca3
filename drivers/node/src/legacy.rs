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

/// A node at one moment.
#[derive(Clone, Debug)]
#[deprecated(note = "use `Report`")]
pub struct Status {
    /// Its identity.
    pub address: PublicKey,
    /// Where its socket is bound.
    pub listen: SocketAddr,
    /// Where it listens for Noise links, if it [does](crate::Builder::noise).
    pub noise: Option<SocketAddr>,
    /// How long it has run.
    pub uptime: Duration,
    /// Its live links.
    pub links: Vec<LinkStatus>,
    /// The candidates it advertises.
    pub candidates: Vec<SocketAddr>,
    /// The number of unconfirmed messages in the inbox.
    pub waiting: usize,
    /// Whether messages survive the process.
    pub store: StoreState,
    /// Figures of the open network; all zero for a node outside it.
    pub vitals: Vitals,
    /// What the engine has counted.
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
    /// The drops that were counted: reason and count.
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

    /// The node as it is now.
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
    /// The first four bytes of its handle.
    pub relay: [u8; 4],
    /// How long it says it held the message, 65.535 s for that or more.
    pub held: Duration,
}
