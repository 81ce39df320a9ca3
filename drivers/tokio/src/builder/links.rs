//! How a node dials and keeps its links.

use std::time::Duration;

use tom_core::config::NetworkSettings;
use tom_core::time::Span;
use tom_engine::{JoinConfig, Setup, TransportConfig, noise};
use tom_quinn::Options;

use super::Builder;

/// The keep-alive interval at rest. It leaves time for retries before a mapping of 30 s times out.
const REST: Duration = Duration::from_secs(25);
/// The head start of QUIC at a node that was told to expect Noise links.
const SHORT_HEAD_START: Span = Span::from_millis(300);

impl Builder {
    /// Saves battery and data: in a large network the node stays out of the ring and keeps only its two homes as
    /// neighbours. Even links to contacts have just one keep-alive every 25 s. If its router silently gets another
    /// address, it may be unreachable for that long. Default: no.
    #[must_use]
    pub fn phone(mut self, phone: bool) -> Self {
        self.phone = phone;
        self
    }

    /// Offers more to the open network: the node keeps up to 112 neighbours, which shortens everybody's routes. Unless
    /// you set [capacities](Self::capacities), it takes 2,048 links instead of 256. For a machine that is always on and that strangers can dial. Ignored on a [phone](Self::phone). Default: no.
    #[must_use]
    pub fn server(mut self, server: bool) -> Self {
        self.server = server;
        self
    }

    /// Makes this a roaming node, for a device that is carried around without internet access. It links to the nodes
    /// that it finds in the [local network](Self::lan). Nodes that both roam carry each other's messages towards their
    /// recipients, and so learn who those are for. Links to other nodes are as usual. It needs the open network.
    /// Default: no.
    #[must_use]
    pub fn roaming(mut self, roaming: bool) -> Self {
        self.sources.roaming = roaming;
        self
    }

    /// The interval of links at rest, if it differs from that of the others. One that was set on purpose stays.
    fn rest_interval(&self) -> Option<Span> {
        let usual = self.transport.keep_alive == tom_quinn::Config::default().keep_alive;
        (usual && self.settings.open.is_some() && !self.phone)
            .then_some(Span::from_secs(REST.as_secs()))
    }

    pub(super) const fn has_quic(&self) -> bool {
        crate::flavour::QUIC && self.quic
    }

    pub(super) const fn has_noise(&self) -> bool {
        self.noise_beside_quic || self.noise.is_some() || !self.has_quic()
    }

    fn transport_config(&self) -> TransportConfig {
        let mut transport = TransportConfig::default();
        (transport.max_kept, transport.rest_interval) =
            (self.transport.max_kept, self.rest_interval());
        transport.tcp = self.tcp.fallback;
        transport.proxied = self.chosen_proxy().is_some();
        if self.noise.is_some() {
            transport.head_start = SHORT_HEAD_START;
        }
        transport
    }

    pub(super) fn setup(&self, join: JoinConfig) -> Setup {
        let mut setup = Setup::native().with_store(self.settings.durable);
        // These began as the recipe's, and have the builder's options in them.
        setup.settings = self.settings;
        setup.capacities = self.capacities;
        let config = &mut setup.config;
        config.join = join;
        config.slows_strangers = self.slows_strangers;
        // Its sockets send many packets in one call.
        config.noise = self.has_noise().then(noise::Config::default);
        config.transport = self.has_quic().then(|| self.transport_config());
        // `--no-store` keeps them too.
        config.stores_decisions = self.store.is_some();
        // They are in the file `peers`, which a backup holds.
        config.stores_peers = false;
        // A router has too little flash.
        config.spool = (self.settings.durable && !crate::flavour::ROUTER).then_some(self.spool);
        setup
    }

    pub(super) fn link_options(&self) -> Options {
        let mut options = Options::default();
        (options.probe, options.short_queues) = (true, true);
        options.rest = self.phone.then_some(REST);
        options.early_data = !self.connectivity.strict;
        options
    }

    /// Applies [`phone`](Self::phone) or [`server`](Self::server).
    pub(super) fn fit_to_device(&mut self) {
        let mut setup = self.setup(JoinConfig::default());
        if self.phone {
            setup = setup.phone();
        } else if self.server {
            setup = setup.server();
        }
        let has_grown = setup.capacities != self.capacities;
        if has_grown && self.transport.max_links == tom_quinn::Config::default().max_links {
            self.transport.max_links = setup.capacities.links as usize;
        }
        self.settings = setup.settings;
        self.capacities = setup.capacities;
    }

    pub(super) fn network_settings(&self) -> NetworkSettings {
        let usual = Setup::native().settings.open;
        let usual = usual.filter(|_| !crate::flavour::ROUTER);
        let mut open = self.settings.open.or(usual).unwrap_or_default();
        open.roaming |= self.sources.roaming;
        if crate::flavour::ROUTER {
            // Envelopes held for others, peer records and broadcasts.
            open = open
                .custody(open.custody.min(512))
                .peers(open.peers.min(256))
                .heard(open.heard.min(1_024));
        }
        open
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Connectivity;

    #[test]
    fn the_default_node_is_the_native_recipe_apart_from_its_io() {
        let mut own = Builder::default()
            .store("store")
            .slow_strangers(true)
            .into_setup()
            .unwrap();
        let native = Setup::native();
        own.config.transport = None;
        own.config.noise.as_mut().unwrap().segments = 1;
        own.config.stores_peers = true;
        own.config.join = native.config.join.clone();
        assert_eq!(format!("{own:#?}"), format!("{native:#?}"));
    }

    #[test]
    fn a_private_node_is_unlisted() {
        let is_unlisted = |builder: Builder| builder.into_setup().unwrap().settings.unlisted;
        let proxy = "socks5h://127.0.0.1:9".parse().ok();
        assert!(is_unlisted(Builder::default().proxy(proxy)));
        assert!(is_unlisted(Builder::default().contacts_only(true)));
        assert!(is_unlisted(Builder::default().advertise(Vec::new())));
        assert!(!is_unlisted(Builder::default()));
    }

    #[test]
    fn a_strict_node_has_no_early_data() {
        assert!(Builder::default().link_options().early_data);
        let strict = Builder::default().connectivity(Connectivity::default().strict(true));
        assert!(!strict.link_options().early_data);
    }
}
