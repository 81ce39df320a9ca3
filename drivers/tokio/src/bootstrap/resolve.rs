//! Resolves host names.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use crate::Peer;

/// Stands for a host whose address only the proxy learns. It is IPv4's dummy address (RFC 7600).
pub(crate) const BY_NAME: IpAddr = IpAddr::V4(Ipv4Addr::new(192, 0, 0, 8));

/// Like [`resolve`], but asks no resolver: each host name gets the address [`BY_NAME`].
pub(crate) fn leave_to_proxy(peer: &Peer) -> Vec<(SocketAddr, String)> {
    // An address with a zone means nothing on another machine.
    let hosts = peer.hosts().filter(|(host, _)| !host.contains('%'));
    let with_address = |(host, port): (&str, u16)| {
        let ip = host.parse().unwrap_or(BY_NAME);
        (SocketAddr::new(ip, port), host.to_owned())
    };
    hosts.map(with_address).collect()
}

/// Whether only Tor knows this name. Asking the DNS would reveal it (RFC 7686).
fn is_onion(host: &str) -> bool {
    let top_level = host.trim_end_matches('.').rsplit('.').next();
    top_level.is_some_and(|label| label.eq_ignore_ascii_case("onion"))
}

/// A peer's socket addresses, each with its host. Empty if no host name resolves yet.
pub(crate) async fn resolve(peer: &Peer) -> Vec<(SocketAddr, String)> {
    let mut addrs = Vec::new();
    for (host, port) in peer.hosts() {
        if is_onion(host) {
            tracing::warn!(%host, "only a node that has Tor as its proxy can reach this name");
            continue;
        }
        match tokio::net::lookup_host((host, port)).await {
            Ok(found) => addrs.extend(found.map(|addr| (addr, host.to_owned()))),
            Err(error) => tracing::warn!(%host, %error, "the peer's name cannot be resolved"),
        }
    }
    addrs
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Identity;

    #[test]
    fn a_name_of_tor_is_known_by_its_last_label() {
        assert!(is_onion("abc.onion") && is_onion("www.abc.ONION."));
        assert!(!is_onion("onion.example") && !is_onion("bunion"));
    }

    #[tokio::test]
    async fn a_network_card_is_known_by_its_name_and_its_number() {
        let address = Identity::from_seed([1; 32]).address();
        let scope = |card: &str| {
            let peer: Peer = format!("{address}@[fe80::1%{card}]:4433").parse().unwrap();
            async move {
                let found = resolve(&peer).await.into_iter();
                found.map(|(addr, _)| addr).collect::<Vec<_>>()
            }
        };
        let Some(card) = if_addrs::get_if_addrs()
            .unwrap()
            .into_iter()
            .find(if_addrs::Interface::is_loopback)
        else {
            return;
        };
        let named = scope(&card.name).await;
        assert_eq!(named, scope(&card.index.unwrap().to_string()).await);
        assert_eq!(named.len(), 1);
        assert_eq!(
            named,
            scope(&format!("25{}", card.name)).await,
            "as in a URI"
        );
    }
}
