//! The flags for [`tom::Connectivity`].

use clap::Args;

use super::headings;

#[derive(Clone, Debug, Default, PartialEq, Eq, Args)]
pub(crate) struct Restrictions {
    /// Use no IPv4 for links. In an IPv6-only network, IPv4 peers are still reached through NAT64
    #[arg(long, help_heading = headings::LINKS)]
    ipv6_only: bool,
    /// Never ask the router to forward a port (PCP, NAT-PMP, UPnP)
    #[arg(long, help_heading = headings::LINKS)]
    no_port_mapping: bool,
    /// Send messages over direct links only. Relays still help to set those up, and this node still relays for others
    #[arg(long, help_heading = headings::LINKS)]
    no_relay: bool,
    /// Use no QUIC 0-RTT data, no port mapping, no port search against symmetric NATs and no 6to4 or Teredo address,
    /// and accept no browsers
    #[arg(long, help_heading = headings::LINKS)]
    strict: bool,
}

impl Restrictions {
    pub(crate) fn connectivity(&self) -> tom::Connectivity {
        let mut connectivity = tom::Connectivity::default();
        connectivity.port_mapping = self.no_port_mapping.then_some(false);
        connectivity
            .ipv6_only(self.ipv6_only)
            .relayed(!self.no_relay)
            .strict(self.strict)
    }
}
