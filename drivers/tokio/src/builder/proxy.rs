//! A node whose only way out is a proxy. Spec: link-noise, "Through a proxy".

use tom_host::{Identity, Translator};

use super::Builder;
use crate::bootstrap::LocalNetwork;
use crate::media::{Media, TcpFallback};
use crate::pump::Advertise;
use crate::{Error, Proxy, flavour};

/// Whether a node uses a proxy.
#[derive(Clone, Copy, Debug)]
pub(super) enum Choice {
    /// Its data directory decides.
    AsSaved,
    Direct,
    Through(Proxy),
}

impl Builder {
    /// Makes every link go through this proxy, which also resolves host names. The node then listens nowhere, sends no
    /// UDP and announces no address, and its invites name only relays. It can link only with nodes that
    /// [accept TCP](Builder::offer_tcp). While the proxy is down it has no links, and keeps trying.
    ///
    /// [`Builder::start`] fails if another setting would go around the proxy. Only a carrier that you
    /// [attach](crate::Client::attach) does.
    ///
    /// Default: the proxy that `tom --proxy` has saved in the [data directory](Builder::data), if any. `None` ignores
    /// that one. This call saves nothing.
    #[must_use]
    pub fn proxy(mut self, proxy: Option<Proxy>) -> Self {
        self.proxy = proxy.map_or(Choice::Direct, Choice::Through);
        self
    }

    /// The proxy in force, after [`apply_proxy`](Self::apply_proxy). A build for routers links none of its code.
    pub(super) const fn chosen_proxy(&self) -> Option<Proxy> {
        match self.proxy {
            Choice::Through(proxy) if !flavour::ROUTER => Some(proxy),
            Choice::Through(_) | Choice::AsSaved | Choice::Direct => None,
        }
    }

    /// Turns off whatever would go around the proxy.
    pub(super) fn apply_proxy(&mut self) -> Result<(), Error> {
        let Choice::Through(proxy) = self.proxy else {
            return Ok(());
        };
        if flavour::ROUTER {
            let why = "this build for routers cannot use a proxy; the full `tom` can";
            return Err(Error::Settings(why.into()));
        }
        if let Some(setting) = self.against_proxy() {
            return Err(Error::Settings(format!(
                "the proxy {proxy} rules out {setting}; leave that out, or end the use of the proxy with `--proxy none`"
            )));
        }
        self.advertise = Advertise::These(Vec::new());
        self.settings.traversal = None;
        self.sources.lan = LocalNetwork::Never;
        self.sources.proxied = true;
        self.noise_beside_quic = false;
        self.tcp.fallback = TcpFallback::Any;
        Ok(())
    }

    /// A setting that would reveal the node's address, or that cannot work through a proxy.
    fn against_proxy(&self) -> Option<&'static str> {
        #[cfg(feature = "radio")]
        if self.radio.is_some() {
            return Some("a radio (--radio)");
        }
        let advertises = matches!(&self.advertise, Advertise::These(addrs) if !addrs.is_empty());
        let conflicts = [
            (self.listen.is_some(), "listening (--listen)"),
            (self.tcp.listens(), "accepting TCP (--tcp)"),
            (
                self.noise.is_some() || !self.quic,
                "Noise over UDP (--link)",
            ),
            (
                self.sources.lan == LocalNetwork::Always,
                "the local network (--lan)",
            ),
            (self.sources.roaming, "roaming (--roaming)"),
            (self.sources.public, "the DHT (--public)"),
            (
                self.sources.meet,
                "the DHT (--meet, or `meet` in config.toml)",
            ),
            (advertises, "advertising addresses (--advertise)"),
            (
                !self.sources.hosts.is_empty(),
                "a host name in invites (--host)",
            ),
            (self.server, "serving strangers (--server)"),
            (self.connectivity.port_mapping == Some(true), "port mapping"),
            (self.connectivity.ipv6_only, "choosing IPv6 (--ipv6-only)"),
            (
                !self.connectivity.relayed,
                "doing without relays (--no-relay)",
            ),
        ];
        conflicts
            .into_iter()
            .find_map(|(holds, setting)| holds.then_some(setting))
    }

    /// Opens no socket.
    pub(super) fn media_through(&self, proxy: Proxy, identity: &Identity) -> Result<Media, Error> {
        let streams = self.tcp.idle(identity, &Translator::default())?;
        Ok(Media::through(proxy, streams))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Connectivity;

    // Covers: NLK-51
    #[test]
    fn whatever_would_go_around_the_proxy_is_refused_by_name() {
        let addr = "192.0.2.7:4433".parse().unwrap();
        let proxied = || Builder::default().proxy("socks5h://127.0.0.1:9".parse().ok());
        let usual = Connectivity::default();
        for (mut builder, name) in [
            (proxied().listen(addr), "--listen"),
            (proxied().listen_tcp(addr), "--tcp"),
            (proxied().offer_tcp(true), "--tcp"),
            (proxied().noise(addr), "--link"),
            (proxied().quic(false), "--link"),
            #[cfg(feature = "lan")]
            (proxied().lan(true), "--lan"),
            #[cfg(feature = "dht")]
            (proxied().public(true), "--public"),
            #[cfg(feature = "dht")]
            (proxied().meet(true), "--meet"),
            (proxied().roaming(true), "--roaming"),
            (proxied().advertise(vec![addr]), "--advertise"),
            (proxied().host("ann.example"), "--host"),
            (proxied().server(true), "--server"),
            (
                proxied().connectivity(usual.port_mapping(true)),
                "port mapping",
            ),
            (proxied().connectivity(usual.ipv6_only(true)), "--ipv6-only"),
            (proxied().connectivity(usual.relayed(false)), "--no-relay"),
        ] {
            let error = builder.apply_proxy().unwrap_err().to_string();
            assert!(error.contains(name), "{error}");
        }
        let mut private = proxied()
            .advertise(Vec::new())
            .connectivity(usual.strict(true));
        private.apply_proxy().unwrap();
    }
}
