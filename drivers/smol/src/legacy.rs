//! The interface of release 0.1, which uses the engine's deprecated types.
#![expect(deprecated, reason = "this is the deprecated layer")]

use std::net::SocketAddr;

use tom_core::Config;
use tom_core::identity::PublicKey;
use tom_core::output::State;
use tom_core::storage::Limits;

use crate::{Client, Driver, Error, Identity, Options, endpoint};

/// The predecessor of [`Options`], which documents the fields.
#[deprecated = "use `Options`"]
#[expect(missing_docs, reason = "the successor documents the fields")]
#[derive(Clone, Debug)]
pub struct Settings {
    pub listen: SocketAddr,
    pub peers: Vec<(PublicKey, Vec<SocketAddr>)>,
    pub advertise: Option<Vec<SocketAddr>>,
    pub engine: Config,
    pub limits: Limits,
    pub links: endpoint::Config,
}

impl Default for Settings {
    fn default() -> Self {
        let new = Options::default();
        Self {
            listen: new.listen,
            peers: new.peers,
            advertise: new.advertise,
            engine: new.engine.into(),
            limits: new.limits.into(),
            links: new.links,
        }
    }
}

impl Driver {
    /// Opens the socket of a node, like [`Self::bind`].
    #[deprecated = "use `bind`"]
    pub fn new(identity: Identity, settings: Settings) -> Result<(Client, Self), Error> {
        let options = Options::default()
            .listen(settings.listen)
            .peers(settings.peers)
            .advertise(settings.advertise)
            .engine(settings.engine.into())
            .limits(settings.limits.into())
            .links(settings.links);
        Self::bind(identity, options)
    }
}

impl Client {
    /// Sends a message, like [`Self::send_message`].
    #[deprecated = "use `send_message`"]
    pub async fn send(&self, to: PublicKey, bytes: impl Into<Vec<u8>>) -> Result<State, Error> {
        self.send_message(to, bytes).await.map(State::from)
    }
}
