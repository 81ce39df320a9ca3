//! How a node dials and keeps its links.

use std::time::Duration;

use tom_core::config::NetworkSettings;
use tom_core::time::Span;
use tom_engine::{Config, JoinConfig, TransportConfig};
use tom_quinn::Options;

use super::Builder;

/// The keep-alive interval at rest. It leaves time for retries before a mapping of 30 s times out.
const REST: Duration = Duration::from_secs(25);
/// The head start of QUIC at a node that was told to expect Noise links.
const SHORT_HEAD_START: Span = Span::from_millis(300);
/// The neighbours that a phone looks for, and the most that it accepts.
const PHONE_WANTED: u8 = 3;
const PHONE_MOST: u8 = 4;
/// A phone's service level in its peer record.
const PHONE_SERVICE: u8 = 2;
/// The most neighbours that a server accepts, and its service level.
const SERVER_MOST: u8 = 112;
const SERVER_SERVICE: u8 = 4;
const SERVER_LINKS: u32 = 2_048;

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

    pub(super) fn engine_config(&self, join: JoinConfig) -> Config {
        let mut transport = TransportConfig::default();
        (transport.max_kept, transport.rest_interval) =
            (self.transport.max_kept, self.rest_interval());
        transport.tcp = self.tcp.fallback;
        transport.proxied = self.chosen_proxy().is_some();
        if self.noise.is_some() {
            transport.head_start = SHORT_HEAD_START;
        }
        let mut config = Config::default();
        config.noise.take_if(|_| !self.has_noise());
        config.transport = self.has_quic().then_some(transport);
        (config.join, config.resolver, config.files) = (join, true, true);
        config.stores_decisions = self.store.is_some();
        config.spool = (self.settings.durable && !crate::flavour::ROUTER).then_some(self.spool);
        config
    }

    pub(super) fn link_options(&self) -> Options {
        let mut options = Options::default();
        (options.probe, options.short_queues) = (true, true);
        options.rest = self.phone.then_some(REST);
        options.early_data = !self.connectivity.strict;
        options
    }

    /// A node closes idle links once three quarters of its table are used, so a server keeps 1,536.
    pub(super) fn make_room_for_a_server(&mut self) {
        let is_server = self.server && !self.phone && !crate::flavour::ROUTER;
        if is_server && self.capacities == super::default_capacities() {
            self.capacities = self
                .capacities
                .links(SERVER_LINKS)
                .routes(4 * SERVER_LINKS)
                .jobs(24_576);
            if self.transport.max_links == tom_quinn::Config::default().max_links {
                self.transport.max_links = SERVER_LINKS as usize;
            }
        }
    }

    pub(super) fn network_settings(&self) -> NetworkSettings {
        let mut open = self.settings.open.unwrap_or_default();
        open.roaming |= self.sources.roaming;
        if crate::flavour::ROUTER {
            // Envelopes held for others, peer records and broadcasts.
            open = open
                .custody(open.custody.min(512))
                .peers(open.peers.min(256))
                .heard(open.heard.min(1_024));
        } else if self.settings.open.is_none() && !self.phone {
            open = open.ample_custody();
        }
        if self.phone {
            open.wanted(open.wanted.min(PHONE_WANTED))
                .most(open.most.min(PHONE_MOST))
                .service(open.service.min(PHONE_SERVICE))
        } else if self.server {
            open.most(SERVER_MOST).service(SERVER_SERVICE)
        } else {
            open
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Connectivity;

    #[test]
    fn a_strict_node_has_no_early_data() {
        assert!(Builder::default().link_options().early_data);
        let strict = Builder::default().connectivity(Connectivity::default().strict(true));
        assert!(!strict.link_options().early_data);
    }
}
