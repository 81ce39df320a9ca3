//! The two kinds of node.

use std::collections::BTreeMap;

use serde::Deserialize;
use tom_core::api::Policy;
use tom_core::config::{Name, NetworkSettings};
use tom_core::entropy::Seed;
use tom_core::identity::SoftKeys;
use tom_core::time::Instant;
use tom_engine::Setup;
use tom_engine::web::{Polled, Tab};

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
    #[serde(default)]
    copied: bool,
    #[serde(default)]
    contacts_only: bool,
}

#[expect(clippy::large_enum_variant, reason = "there is only one")]
pub enum Kind {
    Tab(Tab<&'static SoftKeys>),
    /// With Noise links over one UDP socket.
    Socket(Engine),
}

pub struct Node {
    pub kind: Kind,
    /// The caller's number for each request that has no reply yet, by its id.
    pub requests: BTreeMap<u64, u64>,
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
        let name = name.transpose()?;
        let mut setup = Setup::durable().with_store(options.durable);
        // WebAssembly commits all memory that it allocates, and a phone ends a tab that takes much.
        setup.allocates_on_demand = true;
        // The package has both, in a browser and in Node.js.
        setup.config.files = true;
        setup.config.resolver = true;
        setup.config.join.invites_tabs = true;
        let settings = &mut setup.settings;
        settings.copied = options.copied;
        if options.hybrid_only {
            settings.hybrid = Some(Policy::Require);
        }
        if options.is_tab {
            settings.open = Some(NetworkSettings::default().service(TAB_SERVICE));
        }
        // A tab has no UDP socket, and punching reveals the address that `direct` is to hide.
        if options.is_tab || !options.direct {
            settings.traversal = None;
        }
        settings.open = settings.open.map(|open| open.name(name));
        let keys = &*Box::leak(Box::new(SoftKeys::from_seed(secret)));
        let seed = Seed::new(seed).with_source(crate::read_entropy);
        let kind = if options.is_tab {
            Tab::new(setup, keys, options.direct, &seed, now).map(Kind::Tab)
        } else {
            setup.build(keys, &seed, now).map(Kind::Socket)
        };
        let kind = kind.map_err(|_| "the settings do not fit")?;
        let requests = BTreeMap::new();
        let mut node = Self { kind, requests };
        if options.contacts_only {
            node.engine().admit_only_contacts(Some(Vec::new()));
        }
        Ok(node)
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
