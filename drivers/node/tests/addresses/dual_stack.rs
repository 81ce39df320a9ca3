//! IPv6 beside IPv4, and without it.

use super::*;

#[test]
fn a_default_node_advertises_all_addresses_and_accepts_both_families() {
    let Some(lab) = Lab::new("dual", 2) else {
        return;
    };
    add_ipv6(&lab, 0, "3fff:a");
    add_ipv6(&lab, 1, "3fff:b");
    sh(&lab.machine(0), "ip addr add 100.64.0.2/24 dev eth0");
    let server = Host::start(&lab.machine(0), &["--closed"]);
    let hosts = ["[3fff:a::2]", "10.77.0.2", "100.64.0.2"];
    let _clients = [hosts[0], hosts[1]].map(|host| {
        let client = Host::start(&lab.machine(1), &["--peer", &server.at(&[host])]);
        client.wait_for("/links", host);
        server.wait_for("/links", client.node.address());
        client
    });
    let expected = hosts.map(|host| format!("{host}:{}", server.port()));
    assert_eq!(server.get("/candidates"), serde_json::json!(expected));
    server.assert_says("IPv6       3fff:a::2, public");
}

#[test]
fn ipv6_is_preferred_and_ipv4_takes_over_where_it_is_broken() {
    let Some(lab) = Lab::new("broken6", 2) else {
        return;
    };
    add_ipv6(&lab, 0, "3fff:c");
    add_ipv6(&lab, 1, "3fff:d");
    let server = Host::start(&lab.machine(0), &["--closed"]);
    let peer = server.at(&["[3fff:c::2]", "10.77.0.2"]);
    let before = Host::start(&lab.machine(1), &["--peer", &peer]);
    before.wait_for("/links", "3fff:c::2");
    // Both keep their addresses and routes, and nothing reports an error.
    let drop_all = "nft add table ip6 broken
        nft add chain ip6 broken through '{ type filter hook forward priority 0; policy drop; }'";
    sh(&lab.router(), drop_all);
    let after = Host::start(&lab.machine(1), &["--peer", &peer]);
    for client in [after, before] {
        assert!(client.reaches(&server, "60"));
        assert!(client.shows("/links", "10.77.0.2"));
    }
}

#[test]
fn a_link_local_peer_is_reached_with_and_without_a_scope() {
    let Some(lab) = Lab::new("scope", 2) else {
        return;
    };
    sh(
        &lab.machine(1),
        "ip addr flush dev eth0; ip addr add fe80::2/64 dev eth0 nodad",
    );
    sh(&lab.router(), "ip addr add fe80::1/64 dev port1 nodad");
    let server = Host::start(&lab.machine(1), &["--closed"]);
    server.wait_for("/candidates", "[fe80::2]");
    // The router has two interfaces, and the peer is on the second.
    for host in ["[fe80::2%port1]", "[fe80::2]"] {
        let client = Host::start(&lab.router(), &["--peer", &server.at(&[host])]);
        assert!(client.reaches(&server, "60"), "{host}");
    }
}

/// The server owns the translated address itself, so this needs no NAT64 gateway.
#[test]
fn the_nat64_prefix_is_discovered_in_each_network() {
    let Some(lab) = Lab::new("nat64", 1) else {
        return;
    };
    let (machine, etc, dir) = (lab.machine(0), Dir::new("etc"), Dir::new("nat64"));
    add_ipv6(&lab, 0, "3fff:a");
    sh(&machine, "ip -4 addr flush dev eth0");
    sh(
        &lab.router(),
        "ip addr add 3fff:64:c633:6409::/128 dev port0 nodad",
    );
    let server = Host::start(&lab.router(), &["--closed"]);
    std::fs::create_dir(etc.path()).unwrap();
    let write = |name, text| std::fs::write(etc.path().join(name), text).unwrap();
    write("nsswitch.conf", "hosts: files\n");
    write("hosts", "3fff:64:c000:aa:: ipv4only.arpa\n");
    // `ip netns exec` gives the process its own mounts.
    let script = r#"mount -n --bind "$0" /etc && exec "$@""#;
    let mut command = Command::new("ip");
    command.args([
        "netns",
        "exec",
        &machine,
        "sh",
        "-c",
        script,
        etc.text(),
        env!("CARGO_BIN_EXE_tom"),
    ]);
    let node = Node::spawn(command, &dir, &["--peer", &server.at(&["198.51.100.9"])]);
    let client = Host { node, dir };
    assert!(client.reaches(&server, "60"));
    client.assert_says("through NAT64 (3fff:64::/32)");

    write("hosts", "");
    add_ipv6(&lab, 0, "3fff:b");
    client.wait_for("/reachability/nat64", "64:ff9b::/96");
    lab.put_it_in_again(0, 0);
    client.wait_for("/reachability/nat64", "null");
}
