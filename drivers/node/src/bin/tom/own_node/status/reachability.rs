//! The lines of `tom status` about NAT, port mapping and IPv6.

use std::net::{IpAddr, SocketAddr};

use tom::local_api::status::{Link, Mapping, Reachability, Source};

const ONLY_LOCAL: &str = "none that leads to the internet, but it links with nodes in this network";

/// No lines for a node that listens on loopback.
pub(super) fn lines(report: &Reachability, links: &[Link]) -> Vec<String> {
    let mut sources = report.ipv4.iter().chain(&report.ipv6);
    if sources.any(|source| source.kind == "loopback") {
        return Vec::new();
    }
    let remotes = links
        .iter()
        .filter_map(|link| link.remote.parse::<SocketAddr>().ok());
    let remotes = remotes.map(|at| at.ip().to_canonical());
    let remotes: Vec<IpAddr> = remotes.filter(|ip| !ip.is_unspecified()).collect();
    let parts = [
        ("NAT", nat(report)),
        ("mapping", mapping(&report.mapping)),
        ("IPv4", ipv4(report, remotes.iter().any(IpAddr::is_ipv4))),
        (
            "IPv6",
            ipv6(report.ipv6.as_ref(), remotes.iter().any(IpAddr::is_ipv6)),
        ),
    ];
    parts
        .map(|(subject, what)| format!("{subject:11}{what}"))
        .into()
}

fn nat(report: &Reachability) -> String {
    let nat = &report.nat;
    let (kind, result) = match nat.kind.as_str() {
        "none" => (
            "none",
            "others can dial this node unless a firewall stops them",
        ),
        "stable" => (
            "keeps one port for all destinations",
            "direct links usually work",
        ),
        "varying" => (
            "symmetric, with a new port for each destination",
            "direct links take longer, and some peers need a relay",
        ),
        _ => return "unknown until two neighbours outside this network have seen this node".into(),
    };
    let result = if report.mapping.state == "mapped" {
        "others can dial the mapped port"
    } else {
        result
    };
    let by = match nat.observers {
        count @ 2.. => format!("{count} neighbours"),
        _ => "one neighbour, so this is a guess".into(),
    };
    let outside = nat.outside.as_deref().unwrap_or_default();
    format!("{kind}: {result} (seen at {outside} by {by})")
}

fn mapping(mapping: &Mapping) -> String {
    let outside = mapping.outside.as_deref().unwrap_or_default();
    let protocol = mapping.protocol.as_deref().unwrap_or_default();
    match mapping.state.as_str() {
        "mapped" => format!("the router forwards {outside} to this node ({protocol})"),
        "not-public" => {
            format!("the router forwards {outside} ({protocol}), but it is behind another NAT")
        }
        "unavailable" => "none: the router granted no request by PCP, NAT-PMP or UPnP".into(),
        "asking" => "waiting for the router".into(),
        "idle" => "not needed so far".into(),
        _ => "off".into(),
    }
}

fn ipv4(report: &Reachability, has_link: bool) -> String {
    let Some(source) = &report.ipv4 else {
        return match &report.nat64 {
            Some(prefix) => format!("none: IPv4 peers are dialled through NAT64 ({prefix})"),
            None if has_link => ONLY_LOCAL.into(),
            None => "none: peers that have only IPv4 need a relay".into(),
        };
    };
    let what = match source.kind.as_str() {
        "carrier-nat" => "behind the provider's NAT, or in a VPN",
        "ds-lite" => "carried over IPv6 to the provider's NAT (DS-Lite or 464XLAT)",
        kind => kind,
    };
    format!("{}, {what}", source.address)
}

fn ipv6(source: Option<&Source>, has_link: bool) -> String {
    let Some(source) = source else {
        if has_link {
            return ONLY_LOCAL.into();
        }
        return "none: peers that have only IPv6 may need a relay".into();
    };
    let what = match source.kind.as_str() {
        "public" => "public: peers try it first",
        "6to4" => "a 6to4 tunnel: peers try IPv4 first",
        "teredo" => "a Teredo tunnel: peers try IPv4 first",
        _ => "valid only in the local network",
    };
    format!("{}, {what}", source.address)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_link_over_ipv4_does_not_stand_below_a_denial_of_ipv4() {
        let link = crate::shared::control::read(&json!({ "remote": "192.168.1.7:4433" }));
        let report = crate::shared::control::read(&json!({})).unwrap();
        let lines = lines(&report, &[link.unwrap()]);
        assert!(lines[2].ends_with(ONLY_LOCAL) && lines[3].ends_with("may need a relay"));
    }

    #[test]
    fn a_nat_is_explained_and_one_observer_is_a_guess() {
        let line = |kind, observers| {
            let json = json!({ "nat": { "kind": kind, "outside": "192.0.2.1:7", "observers": observers } });
            nat(&crate::shared::control::read(&json).unwrap())
        };
        assert!(line("varying", 2).ends_with("need a relay (seen at 192.0.2.1:7 by 2 neighbours)"));
        assert!(line("stable", 1).contains("a guess"));
        assert!(line("unknown", 0).starts_with("unknown"));
    }
}
