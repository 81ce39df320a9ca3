//! Requests, renews and removes a mapping by PCP, NAT-PMP or UPnP.

use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::num::NonZeroU16;
use std::time::Duration;

use crab_nat::{InternetProtocol, PortMappingOptions, PortMappingType, TimeoutConfig, natpmp, pcp};
use igd_next::PortMappingProtocol::UDP;
use igd_next::aio::tokio::{Tokio, search_gateway};
use igd_next::{AddPortError, SearchOptions};

use crate::address::{MappingProtocol, PortMapping};

type Failure = Box<dyn std::error::Error + Send + Sync>;
type Gateway = igd_next::aio::Gateway<Tokio>;

/// The lifetime to ask for, in seconds. A node that crashes leaves its mapping for this long.
const LIFETIME: u32 = 1_200;
/// Renewals come early, since they also repair a mapping that the router has lost without a word.
const RENEW: Duration = Duration::from_secs(60);
/// UPnP's renewal takes two HTTP requests, so it is rarer.
const RENEW_UPNP: Duration = Duration::from_secs(300);
/// How long to search for a UPnP router. It may delay its answer by 3 s.
const SEARCH: Duration = Duration::from_secs(5);
/// Three tries in 1.75 s.
const TRIES: TimeoutConfig = TimeoutConfig {
    initial_timeout: Duration::from_millis(250),
    max_retries: 2,
    max_retry_timeout: None,
};
/// The mapping's name in the router's list.
const DESCRIPTION: &str = "ToM";

/// A mapping that the router has granted.
pub(super) struct Lease {
    protocol: MappingProtocol,
    outside: SocketAddr,
    grant: Grant,
}

enum Grant {
    /// By PCP or NAT-PMP.
    Datagram(crab_nat::PortMapping),
    Upnp(Gateway),
}

impl Lease {
    /// Tries each protocol in turn. Some NAT-PMP routers ignore PCP instead of refusing it.
    pub(super) async fn request(router: Ipv4Addr, inside: SocketAddrV4) -> Option<Self> {
        for protocol in [
            MappingProtocol::Pcp,
            MappingProtocol::NatPmp,
            MappingProtocol::Upnp,
        ] {
            match request(protocol, router, inside).await {
                Ok((outside, grant)) => {
                    return Some(Self {
                        protocol,
                        outside,
                        grant,
                    });
                }
                Err(error) => tracing::debug!(%error, "no port mapping by {}", protocol.name()),
            }
        }
        None
    }

    pub(super) async fn renew(&mut self, inside: SocketAddrV4) -> Result<(), Failure> {
        match &mut self.grant {
            Grant::Datagram(mapping) => {
                mapping.renew().await?;
                self.outside = outside(mapping).await?;
            }
            Grant::Upnp(gateway) => {
                add_port(gateway, self.outside.port(), inside).await?;
                self.outside.set_ip(gateway.get_external_ip().await?);
            }
        }
        Ok(())
    }

    pub(super) async fn remove(self) {
        let removed = match self.grant {
            Grant::Datagram(mapping) => mapping.try_drop().await.is_ok(),
            Grant::Upnp(gateway) => gateway.remove_port(UDP, self.outside.port()).await.is_ok(),
        };
        tracing::debug!(removed, "asked the router to remove the port mapping");
    }

    pub(super) fn lifetime(&self) -> Duration {
        Duration::from_secs(match &self.grant {
            Grant::Datagram(mapping) => mapping.lifetime().into(),
            Grant::Upnp(_) => LIFETIME.into(),
        })
    }

    pub(super) fn renew_after(&self) -> Duration {
        match &self.grant {
            Grant::Datagram(_) => RENEW.min(self.lifetime() / 2),
            Grant::Upnp(_) => RENEW_UPNP,
        }
    }

    pub(super) const fn state(&self) -> PortMapping {
        PortMapping::Mapped {
            protocol: self.protocol,
            outside: self.outside,
        }
    }
}

/// Asks for the same port outside as inside, so that invites stay valid across restarts.
async fn request(
    protocol: MappingProtocol,
    router: Ipv4Addr,
    inside: SocketAddrV4,
) -> Result<(SocketAddr, Grant), Failure> {
    let (router, udp) = (router.into(), InternetProtocol::Udp);
    let port = NonZeroU16::try_from(inside.port())?;
    let options = PortMappingOptions {
        external_port: Some(port),
        lifetime_seconds: Some(LIFETIME),
        timeout_config: Some(TRIES),
    };
    let mapping = match protocol {
        MappingProtocol::Pcp => {
            let request = pcp::BaseMapRequest::new(router, (*inside.ip()).into(), udp, port);
            pcp::port_mapping(request, None, None, options).await?
        }
        MappingProtocol::NatPmp => natpmp::port_mapping(router, udp, port, options).await?,
        MappingProtocol::Upnp => return request_upnp(inside).await,
    };
    Ok((outside(&mapping).await?, Grant::Datagram(mapping)))
}

async fn outside(mapping: &crab_nat::PortMapping) -> Result<SocketAddr, Failure> {
    let ip = match mapping.mapping_type() {
        PortMappingType::Pcp { external_ip, .. } => external_ip.to_canonical(),
        PortMappingType::NatPmp => natpmp::external_address(mapping.gateway(), Some(TRIES))
            .await?
            .into(),
    };
    Ok((ip, mapping.external_port().get()).into())
}

async fn request_upnp(inside: SocketAddrV4) -> Result<(SocketAddr, Grant), Failure> {
    let mut options = SearchOptions::default();
    options.bind_addr = (*inside.ip(), 0).into();
    options.timeout = Some(SEARCH);
    let gateway = search_gateway(options).await?;
    let ip = gateway.get_external_ip().await?;
    let port = if add_port(&gateway, inside.port(), inside).await.is_ok() {
        inside.port()
    } else {
        gateway
            .add_any_port(UDP, inside.into(), LIFETIME, DESCRIPTION)
            .await?
    };
    Ok(((ip, port).into(), Grant::Upnp(gateway)))
}

async fn add_port(gateway: &Gateway, port: u16, inside: SocketAddrV4) -> Result<(), AddPortError> {
    let add = |lifetime| gateway.add_port(UDP, port, inside.into(), lifetime, DESCRIPTION);
    match add(LIFETIME).await {
        Err(AddPortError::OnlyPermanentLeasesSupported) => add(0).await,
        result => result,
    }
}
