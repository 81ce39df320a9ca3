use super::*;
use crate::address::tests::{ips, machine};

// There is no runtime here, so starting a mapper would panic.
#[test]
fn the_router_is_left_alone_without_a_nat_or_a_link_to_the_internet() {
    for (socket, own, neighbours) in [
        (
            "[::]:7",
            "10.0.0.7 2001:db8::7",
            "127.0.0.1 10.0.0.9 fd00::9 2001:db8::7",
        ),
        ("[::]:7", "198.51.100.7", "203.0.113.9"),
        ("127.0.0.1:7", "10.0.0.7", "203.0.113.9"),
    ] {
        let mut node = machine(socket, own);
        node.allow_mapping(true, false);
        node.update_mappings(&ips(neighbours), "127.0.0.1:9".parse().ok());
        assert_eq!(node.mapping(node.sockets[0]), PortMapping::Idle);
    }
}

#[test]
fn the_router_is_that_of_the_cheapest_default_route_of_the_interface() {
    let route = |name, last, metric, mask| {
        let router = u32::from_ne_bytes([10, 0, 0, last]);
        format!("{name}\t00000000\t{router:08X}\t0003\t0\t0\t{metric}\t{mask}\t0\t0\t0\n")
    };
    let table = [
        "Iface\tDestination\n\n".into(),
        route("eth1", 1, 0, "00000000"),
        route("eth0", 2, 0, "00000080"),
        route("eth0", 3, 600, "00000000"),
        route("eth0", 4, 100, "00000000"),
    ]
    .concat();
    assert_eq!(
        gateway::default_route(&table, "eth0"),
        Some([10, 0, 0, 4].into())
    );
    assert_eq!(gateway::default_route(&table, "tun0"), None);
}
