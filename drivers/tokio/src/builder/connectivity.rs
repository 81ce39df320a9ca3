//! Which ways of reaching others a node may use.

use std::net::SocketAddr;

use tom_host::Translator;

use super::Builder;
use crate::error::Error;
use crate::pump::Advertise;

/// Restricts how a node reaches others. By default it uses whatever works.
///
/// ```
/// # use tom_tokio as tom;
/// let direct_ipv6 = tom::Connectivity::default().ipv6_only(true).relayed(false);
/// let builder = tom::Client::builder().connectivity(direct_ipv6);
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Connectivity {
    /// Whether links use only IPv6. See [`Connectivity::ipv6_only()`].
    pub ipv6_only: bool,
    /// Whether to ask the router to forward a port, or `None` for the default. See [`Connectivity::port_mapping()`].
    pub port_mapping: Option<bool>,
    /// Whether this node's messages may pass through relays. See [`Connectivity::relayed()`].
    pub relayed: bool,
    /// Whether to turn off what a security policy may forbid. See [`Connectivity::strict()`].
    pub strict: bool,
}

impl Default for Connectivity {
    fn default() -> Self {
        Self {
            ipv6_only: false,
            port_mapping: None,
            relayed: true,
            strict: false,
        }
    }
}

impl Connectivity {
    /// Links use no IPv4 packets, and no IPv4 interface is a candidate. In a network that has only IPv6, the node still
    /// reaches IPv4 peers through NAT64. Multicast DNS and the resolver are not restricted. Default: no.
    #[must_use]
    pub const fn ipv6_only(mut self, ipv6_only: bool) -> Self {
        self.ipv6_only = ipv6_only;
        self
    }

    /// Whether to ask the router to forward the node's port, by PCP, NAT-PMP or UPnP. The node asks only once it has
    /// made an invite, has a link to a public address, or neighbours see it behind a NAT. Default: yes, unless the node is strict, is IPv6
    /// only, has [explicit addresses](Builder::advertise) or lacks the cargo feature `port-mapping`.
    #[must_use]
    pub const fn port_mapping(mut self, port_mapping: bool) -> Self {
        self.port_mapping = Some(port_mapping);
        self
    }

    /// Whether this node's messages may pass through relays. If not, they wait for a direct link. Relays still help
    /// to set that link up, and this node still relays for others. Default: yes.
    #[must_use]
    pub const fn relayed(mut self, relayed: bool) -> Self {
        self.relayed = relayed;
        self
    }

    /// Turns off five things that a security policy may forbid. Default: no.
    ///
    /// - QUIC 0-RTT data, which an eavesdropper can replay. The protocol's own 0-RTT messages are not affected.
    /// - Port mapping, which changes the router's configuration.
    /// - The port search against symmetric NATs, which looks like a port scan. Plain hole punching stays on.
    /// - Links to and from 6to4 and Teredo addresses. The node's own are not candidates either.
    /// - Links from browsers, whose TLS has a published key, and the answers to their STUN requests.
    #[must_use]
    pub const fn strict(mut self, strict: bool) -> Self {
        self.strict = strict;
        self
    }

    pub(crate) fn translator(self) -> Translator {
        Translator::default()
            .ipv4(!self.ipv6_only)
            .tunnels(!self.strict)
    }
}

impl Builder {
    /// Restricts how the node reaches others. [`Builder::start`] fails if that contradicts another setting.
    #[must_use]
    pub fn connectivity(mut self, connectivity: Connectivity) -> Self {
        self.connectivity = connectivity;
        self
    }

    /// The setting that rules out a port mapping, if any.
    fn against_mapping(&self) -> Option<&'static str> {
        let reasons = [
            (
                !cfg!(feature = "port-mapping"),
                "a build without the feature `port-mapping`",
            ),
            (self.connectivity.strict, "strict mode"),
            (self.connectivity.ipv6_only, "IPv6-only mode"),
            (
                self.advertise != Advertise::Found,
                "advertising explicit addresses",
            ),
        ];
        reasons
            .into_iter()
            .find_map(|(holds, why)| holds.then_some(why))
    }

    #[cfg(feature = "port-mapping")]
    pub(super) fn maps_ports(&self) -> bool {
        self.connectivity.port_mapping != Some(false) && self.against_mapping().is_none()
    }

    /// Passes the restrictions on to the engine and the transport.
    pub(super) fn apply_connectivity(&mut self) -> Result<(), Error> {
        self.check_connectivity()?;
        let Connectivity {
            relayed, strict, ..
        } = self.connectivity;
        let traversal = &mut self.settings.traversal;
        // An offer reveals the outside address.
        if self.settings.tell_seen || !relayed {
            traversal.get_or_insert_default();
        }
        if let Some(traversal) = traversal {
            traversal.relayed &= relayed;
            traversal.search &= !strict;
        }
        Ok(())
    }

    /// Refuses settings that contradict each other.
    fn check_connectivity(&self) -> Result<(), Error> {
        if let (Some(true), Some(why)) = (self.connectivity.port_mapping, self.against_mapping()) {
            return Err(Error::Settings(format!("{why} rules out port mapping")));
        }
        let translator = self.connectivity.translator();
        let check = |verb: &str, addr: &SocketAddr| {
            let why = if translator.allows(addr.ip()) {
                return Ok(());
            } else if addr.ip().to_canonical().is_ipv4() {
                format!("an IPv6-only node cannot {verb} the IPv4 address {addr}")
            } else {
                format!("a strict node cannot {verb} the 6to4 or Teredo address {addr}")
            };
            Err(Error::Settings(why))
        };
        if let Advertise::These(addrs) = &self.advertise {
            addrs.iter().try_for_each(|addr| check("advertise", addr))?;
        }
        let mut sockets = self
            .listen
            .iter()
            .chain(&self.noise)
            .chain(&self.tcp.listen);
        sockets.try_for_each(|addr| check("listen on", addr))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strict_mode_turns_off_the_port_search() {
        for strict in [false, true] {
            let mut builder =
                Builder::default().connectivity(Connectivity::default().strict(strict));
            builder.apply_connectivity().unwrap();
            assert_eq!(builder.settings.traversal.unwrap().search, !strict);
        }
    }

    #[test]
    fn a_demand_for_port_mapping_is_refused_where_it_cannot_be_met() {
        let mapped = Connectivity::default().port_mapping(true);
        let with = |connectivity| Builder::default().connectivity(connectivity);
        for builder in [
            with(mapped.strict(true)),
            with(mapped.ipv6_only(true)),
            with(mapped).advertise(Vec::new()),
        ] {
            let error = builder.check_connectivity().unwrap_err().to_string();
            assert!(error.contains("rules out port mapping"), "{error}");
        }
    }
}
