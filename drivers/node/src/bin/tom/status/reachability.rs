//! The lines of `tom status` about NAT, port mapping and IPv6.

use serde_json::Value;

use super::text;

/// No lines for a node of the first release, or for one that listens on loopback.
pub(super) fn lines(report: &Value) -> Vec<String> {
    if report.is_null()
        || report["ipv4"]["kind"] == "loopback"
        || report["ipv6"]["kind"] == "loopback"
    {
        return Vec::new();
    }
    let parts = [
        ("NAT", nat(report)),
        ("mapping", mapping(&report["mapping"])),
        ("IPv4", ipv4(report)),
        ("IPv6", ipv6(&report["ipv6"])),
    ];
    parts
        .map(|(subject, what)| format!("{subject:11}{what}"))
        .into()
}

fn nat(report: &Value) -> String {
    let nat = &report["nat"];
    let (kind, result) = match nat["kind"].as_str() {
        Some("none") => (
            "none",
            "others can dial this node unless a firewall stops them",
        ),
        Some("stable") => (
            "keeps one port for all destinations",
            "direct links usually work",
        ),
        Some("varying") => (
            "symmetric, with a new port for each destination",
            "direct links take longer, and some peers need a relay",
        ),
        _ => return "unknown until two neighbours outside this network have seen this node".into(),
    };
    let result = if report["mapping"]["state"] == "mapped" {
        "others can dial the mapped port"
    } else {
        result
    };
    let by = match nat["observers"].as_u64() {
        Some(count @ 2..) => format!("{count} neighbours"),
        _ => "one neighbour, so this is a guess".into(),
    };
    format!(
        "{kind}: {result} (seen at {} by {by})",
        text(nat.get("outside"))
    )
}

fn mapping(report: &Value) -> String {
    let (outside, protocol) = (text(report.get("outside")), text(report.get("protocol")));
    match report["state"].as_str() {
        Some("mapped") => format!("the router forwards {outside} to this node ({protocol})"),
        Some("not-public") => {
            format!("the router forwards {outside} ({protocol}), but it is behind another NAT")
        }
        Some("unavailable") => "none: the router granted no request by PCP, NAT-PMP or UPnP".into(),
        Some("asking") => "waiting for the router".into(),
        Some("idle") => "not needed so far".into(),
        _ => "off".into(),
    }
}

fn ipv4(report: &Value) -> String {
    let what = match (report["ipv4"]["kind"].as_str(), report["nat64"].as_str()) {
        (None, Some(prefix)) => {
            return format!("none: IPv4 peers are dialled through NAT64 ({prefix})");
        }
        (None, None) => return "none: peers that have only IPv4 need a relay".into(),
        (Some("carrier-nat"), _) => "behind the provider's NAT, or in a VPN",
        (Some("ds-lite"), _) => "carried over IPv6 to the provider's NAT (DS-Lite or 464XLAT)",
        (Some(kind), _) => kind,
    };
    format!("{}, {what}", text(report["ipv4"].get("address")))
}

fn ipv6(report: &Value) -> String {
    let what = match report["kind"].as_str() {
        None => return "none: peers that have only IPv6 may need a relay".into(),
        Some("public") => "public: peers try it first",
        Some("6to4") => "a 6to4 tunnel: peers try IPv4 first",
        Some("teredo") => "a Teredo tunnel: peers try IPv4 first",
        Some(_) => "valid only in the local network",
    };
    format!("{}, {what}", text(report.get("address")))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_node_of_the_first_release_gets_no_lines() {
        assert_eq!(lines(&Value::Null), [""; 0]);
    }

    #[test]
    fn a_nat_is_explained_and_one_observer_is_a_guess() {
        let line = |kind, observers| {
            nat(
                &json!({ "nat": { "kind": kind, "outside": "192.0.2.1:7", "observers": observers } }),
            )
        };
        assert!(line("varying", 2).ends_with("need a relay (seen at 192.0.2.1:7 by 2 neighbours)"));
        assert!(line("stable", 1).contains("a guess"));
        assert!(line("unknown", 0).starts_with("unknown"));
    }
}
