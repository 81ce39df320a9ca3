//! Nodes in the local network, found by multicast DNS (RFC 6762, RFC 6763).
//!
//! A node announces the service `_tom._udp.local.` under its handle, with its address in the TXT record `a`.
//! Everybody in the local network sees that address, where the node listens and when it comes and goes. They do not
//! see its contacts. Announcements need no trust, since a dialled node must prove its identity. Where multicast does
//! not work nobody is found, and nothing else changes.

use std::net::{IpAddr, SocketAddr, SocketAddrV6};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::BoxStream;
use mdns_sd::{ResolvedService, ScopedIp, ServiceDaemon, ServiceEvent, ServiceInfo};
use tom_core::identity::PublicKey;
use tom_engine::api::Hex;
use tom_host::may_be_dialled;

use crate::Peer;

const SERVICE: &str = "_tom._udp.local.";
/// The TXT record with the address.
const ADDRESS: &str = "a";

/// The time limit for the goodbye announcement.
const GOODBYE: Duration = Duration::from_millis(500);

/// The maximum number of addresses per node, so that a long announcement cannot crowd out its other addresses.
const MAX_ADDRS: usize = 8;

/// This node's presence in the local network. It ends on drop.
pub(crate) struct Lan {
    daemon: ServiceDaemon,
    found: BoxStream<'static, ServiceEvent>,
    /// This node is reachable only on this machine, and so are the nodes it finds.
    here: bool,
}

impl Lan {
    /// Announces the node, unless it is hidden, and looks for others; `None` where that does not work.
    pub(crate) fn start(own: PublicKey, local: SocketAddr, hidden: bool) -> Option<Self> {
        let started = ServiceDaemon::new().and_then(|daemon| {
            if !hidden {
                daemon.register(announcement(own, local)?)?;
            }
            Self::with(daemon, local.ip().is_loopback())
        });
        match started {
            Ok(lan) => Some(lan),
            Err(error) => {
                tracing::warn!(%error, "nodes in the local network are not looked for");
                None
            }
        }
    }

    fn with(daemon: ServiceDaemon, here: bool) -> mdns_sd::Result<Self> {
        let found = daemon.browse(SERVICE)?.into_stream().boxed();
        Ok(Self {
            daemon,
            found,
            here,
        })
    }

    /// The next node found, which may be this one. Returns `None` when discovery has ended.
    pub(crate) fn poll_next(&mut self, cx: &mut Context<'_>) -> Poll<Option<Peer>> {
        while let Some(event) = ready!(self.found.poll_next_unpin(cx)) {
            if let ServiceEvent::ServiceResolved(service) = event
                && let Some(peer) = peer(&service, self.here)
            {
                tracing::debug!(%peer, "found in the local network");
                return Poll::Ready(Some(peer));
            }
        }
        Poll::Ready(None)
    }

    /// Stops, and waits until the goodbye is sent.
    pub(crate) async fn leave(self) {
        if let Ok(gone) = self.daemon.shutdown() {
            let _ = tokio::time::timeout(GOODBYE, gone.recv_async()).await;
        }
    }
}

impl Drop for Lan {
    fn drop(&mut self) {
        let _ = self.daemon.shutdown();
    }
}

/// Builds a node's announcement.
fn announcement(own: PublicKey, local: SocketAddr) -> mdns_sd::Result<ServiceInfo> {
    let name = Hex(own.handle().0.into()).to_string();
    let host = format!("{name}.local.");
    let txt = [(ADDRESS, own.to_string())];
    let bound = (!local.ip().is_unspecified()).then_some(local.ip());
    let bound: &[IpAddr] = bound.as_slice();
    let mut service = ServiceInfo::new(SERVICE, &name, &host, bound, local.port(), &txt[..])?;
    if bound.is_empty() {
        service = service.enable_addr_auto();
    }
    // The name is derived from the key, so a conflict can only be this node after a restart.
    service.set_requires_probe(false);
    Ok(service)
}

/// The peer in an announcement. Anybody can announce any address, and have this node dial it.
fn peer(service: &ResolvedService, here: bool) -> Option<Peer> {
    let address = service.get_property_val_str(ADDRESS)?.parse().ok()?;
    let port = service.get_port();
    let mut addrs: Vec<SocketAddr> = service
        .get_addresses()
        .iter()
        .map(|ip| match ip {
            ScopedIp::V6(v6) => SocketAddrV6::new(*v6.addr(), port, 0, v6.scope_id().index).into(),
            ScopedIp::V4(_) | _ => SocketAddr::new(ip.to_ip_addr(), port),
        })
        .filter(|at| may_be_dialled(*at, here))
        .collect();
    // The set has no order of its own.
    addrs.sort_unstable();
    addrs.truncate(MAX_ADDRS);
    (!addrs.is_empty()).then(|| Peer::at(address, &addrs))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use mdns_sd::IfKind;

    use super::*;
    use crate::Identity;

    /// Says why a test cannot run here. In the gate, which sets `TOM_GATE=1`, that fails it.
    #[track_caller]
    fn skip(why: &str) {
        use std::io::Write;

        let is_gate = std::env::var_os("TOM_GATE").is_some_and(|value| value == "1");
        assert!(!is_gate, "the gate skips no test, and this one {why}");
        let thread = std::thread::current();
        let test = thread.name().unwrap_or("a test");
        // The harness would swallow what `eprintln!` says in a test that passes.
        let _ = writeln!(std::io::stderr(), "\nSKIPPED: {test} {why}");
    }

    /// Uses its own port and only loopback, so that it meets no real node.
    fn lan(seed: u8, port: u16) -> mdns_sd::Result<Lan> {
        let daemon = ServiceDaemon::new_with_port(port)?;
        daemon.disable_interface(IfKind::All)?;
        daemon.enable_interface(IfKind::LoopbackV4)?;
        let own = Identity::from_seed([seed; 32]).address();
        let at = SocketAddr::from(([127, 0, 0, 1], 4000 + u16::from(seed)));
        daemon.register(announcement(own, at)?)?;
        Lan::with(daemon, true)
    }

    #[tokio::test]
    async fn two_nodes_find_each_other() {
        let free = std::net::UdpSocket::bind("127.0.0.1:0").unwrap();
        let port = free.local_addr().unwrap().port();
        drop(free);
        let (Ok(mut a), Ok(_b)) = (lan(1, port), lan(2, port)) else {
            skip("needs a multicast socket");
            return;
        };
        let other = Identity::from_seed([2; 32]).address();
        let met = async {
            loop {
                let peer = std::future::poll_fn(|cx| a.poll_next(cx)).await.unwrap();
                if peer.address == other {
                    return peer;
                }
            }
        };
        match tokio::time::timeout(Duration::from_secs(30), met).await {
            Ok(peer) => assert_eq!(peer.place, "127.0.0.1:4002"),
            Err(_) => skip("has heard nothing, and needs multicast on loopback"),
        }
    }
}
