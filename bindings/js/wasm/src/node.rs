//! The two kinds of node.

use std::collections::BTreeMap;

use serde::Deserialize;
use tom_core::Settings;
use tom_core::api::Policy;
use tom_core::config::{Name, NetworkSettings, TraversalSettings};
use tom_core::entropy::{Drbg, Seed};
use tom_core::identity::SoftKeys;
use tom_core::storage::{Capacities, Heap};
use tom_core::time::Instant;
use tom_engine::api::RequestId;
use tom_engine::web::{Polled, Tab};
use tom_engine::{Config, Contacts, noise};

/// A tab comes and goes as a phone does.
const TAB_SERVICE: u8 = 2;

pub type Engine = tom_engine::Engine<&'static SoftKeys>;

#[derive(Deserialize)]
pub struct Options {
    is_tab: bool,
    durable: bool,
    direct: bool,
    #[serde(default)]
    hybrid_only: bool,
    name: Option<String>,
}

#[expect(clippy::large_enum_variant, reason = "there is only one")]
pub enum Kind {
    Tab(Tab<&'static SoftKeys>),
    /// With Noise links over one UDP socket.
    Socket(Engine),
}

pub struct Node {
    pub kind: Kind,
    /// The caller's number for each request that has no reply yet.
    pub requests: BTreeMap<RequestId, u64>,
}

impl Node {
    pub fn new(
        options: Options,
        secret: [u8; 32],
        seed: [u8; 32],
        now: Instant,
    ) -> Result<Self, String> {
        let name = options.name.map(|text| {
            Name::new(&text).ok_or("a name has no control characters and 1 to 32 bytes: 16 Cyrillic letters, or 10 Chinese")
        });
        let open = NetworkSettings::default().name(name.transpose()?);
        let policy = if options.hybrid_only {
            Policy::Require
        } else {
            Policy::Prefer
        };
        let settings = Settings::default()
            .durable(options.durable)
            .hybrid(Some(policy));
        let settings = if options.is_tab {
            settings.open(Some(open.service(TAB_SERVICE)))
        } else {
            // A search for ports needs more than one socket.
            let traversal = TraversalSettings::default().search(false);
            let settings = settings.open(Some(open.ample_custody()));
            settings.traversal(options.direct.then_some(traversal))
        };
        let mut config = Config::default();
        config.noise = Some(noise::Config {
            segments: 1,
            ..noise::Config::default()
        });
        config.join.contacts = Some(Contacts::default());
        config.stores_peers = true;
        (config.files, config.resolver, config.proof_waits_for_store) = (true, true, true);
        let keys = &*Box::leak(Box::new(SoftKeys::from_seed(secret)));
        let mut seeds = Drbg::new(&Seed::new(seed).with_source(crate::read_entropy), "wasm");
        let heap = Heap::on_demand(Capacities::desktop());
        let core = tom_core::Node::with_settings(heap, keys, settings, seeds.seed(), now);
        let (core, seed) = (core.map_err(|_| "the settings do not fit")?, seeds.seed());
        let kind = if options.is_tab {
            Kind::Tab(Tab::new(core, keys, config, options.direct, &seed, now))
        } else {
            Kind::Socket(Engine::new(core, keys, config, &seed, now))
        };
        Ok(Self {
            kind,
            requests: BTreeMap::new(),
        })
    }

    pub const fn engine(&mut self) -> &mut Engine {
        match &mut self.kind {
            Kind::Tab(tab) => &mut tab.engine,
            Kind::Socket(engine) => engine,
        }
    }

    pub fn poll(&mut self) -> Option<Polled> {
        match &mut self.kind {
            Kind::Tab(tab) => tab.poll(),
            Kind::Socket(engine) => engine.poll().map(Polled::Output),
        }
    }

    pub fn tick(&mut self, now: Instant) {
        match &mut self.kind {
            Kind::Tab(tab) => tab.tick(now),
            Kind::Socket(engine) => engine.tick(now),
        }
    }

    pub fn deadline(&self) -> Option<Instant> {
        match &self.kind {
            Kind::Tab(tab) => Some(tab.deadline()),
            Kind::Socket(engine) => engine.deadline(),
        }
    }
}
