use tom_host::Nat64Prefix;

use super::*;
use crate::Connectivity;

pub(super) fn ips(list: &str) -> Vec<IpAddr> {
    list.split_whitespace()
        .map(|it| it.parse().unwrap())
        .collect()
}

fn addrs(list: &str) -> Vec<SocketAddr> {
    list.split_whitespace()
        .map(|it| it.parse().unwrap())
        .collect()
}

/// The first address of each family is that of its default route.
pub(super) fn machine(sockets: &str, own: &str) -> Addresses {
    let mut all = ips(own);
    let ipv4 = all.iter().copied().find(IpAddr::is_ipv4);
    let ipv6 = all.iter().copied().find(IpAddr::is_ipv6);
    all.sort();
    Addresses {
        sockets: addrs(sockets),
        interfaces: Interfaces { ipv4, ipv6, all },
        ..Addresses::default()
    }
}

fn advertised(node: &Addresses) -> Vec<SocketAddr> {
    node.candidates(&ips("203.0.113.9"))
}

#[test]
fn loopback_is_advertised_while_all_neighbours_are_on_this_machine() {
    let node = machine("0.0.0.0:7", "10.0.0.7 2001:db8::7");
    let home = addrs("127.0.0.1:7 10.0.0.7:7");
    assert_eq!(node.candidates(&[]), home);
    assert_eq!(node.candidates(&ips("127.0.0.1")), home);
    assert_eq!(node.candidates(&ips("127.0.0.1 10.0.0.9")), home[1..]);
}

#[test]
fn a_socket_on_one_address_advertises_only_that() {
    let sockets = "127.0.0.2:7 127.0.0.2:8";
    assert_eq!(advertised(&machine(sockets, "10.0.0.7")), addrs(sockets));
}

#[test]
fn the_best_of_each_family_and_socket_survive_the_limit() {
    let own = "3fff:9::1 fd01::1 fd02::1 fd03::1 192.168.0.7 172.17.0.1 100.64.0.1";
    let best = "[3fff:9::1]:7 192.168.0.7:7 [3fff:9::1]:8 192.168.0.7:8 172.17.0.1:7 [fd01::1]:7";
    assert_eq!(advertised(&machine("[::]:7 [::]:8", own)), addrs(best));
}

#[test]
fn ds_lite_and_a_second_address_of_one_prefix_are_not_advertised() {
    let node = machine("[::]:7", "fd00::abcd fd00::1 192.0.0.4");
    assert_eq!(advertised(&node), addrs("[fd00::abcd]:7"));
}

#[test]
fn public_addresses_beside_a_vpn_are_not_advertised() {
    let node = machine("[::]:7", "10.8.0.2 fd00::2 198.51.100.7 3fff::1 2002::1");
    assert_eq!(advertised(&node), addrs("10.8.0.2:7 [fd00::2]:7"));
}

#[test]
fn tunnels_come_last_and_restrictions_remove_candidates() {
    let mut node = machine("[::]:7", "2002::1 100.64.0.1");
    let all = addrs("100.64.0.1:7 [2002::1]:7");
    assert_eq!(advertised(&node), all);
    node.translator = Connectivity::default().strict(true).translator();
    assert_eq!(advertised(&node), all[..1]);
    node.translator = Connectivity::default().ipv6_only(true).translator();
    assert_eq!(advertised(&node), all[1..]);
}

#[test]
fn a_mapping_counts_only_if_it_is_public() {
    for outside in addrs("10.0.0.1:7 100.64.0.1:7 192.0.0.2:7 0.0.0.0:7 127.0.0.1:7") {
        let mapping = PortMapping::Mapped {
            protocol: MappingProtocol::Pcp,
            outside,
        };
        assert_eq!((mapping.public(), mapping.name()), (None, "not-public"));
    }
}

#[test]
fn families_alternate_and_native_ipv6_leads() {
    let given = "10.0.0.1:7 192.0.2.1:7 [2001::1]:7 [fd00::1]:7 [3fff::2]:7 [3fff::1]:7";
    let order = "[3fff::2]:7 192.0.2.1:7 [3fff::1]:7 10.0.0.1:7 [fd00::1]:7 [2001::1]:7";
    assert_eq!(order::interleave(addrs(given)), addrs(order));
}

#[test]
fn a_link_local_address_is_tried_on_a_few_interfaces_unless_it_has_a_scope() {
    let tried = |addr| order::with_scopes(addrs(addr)[0], || (1..100).collect());
    assert_eq!(tried("[fe80::1%9]:7"), addrs("[fe80::1%9]:7"));
    assert_eq!(
        tried("[fe80::1]:7")[..2],
        addrs("[fe80::1%1]:7 [fe80::1%2]:7")
    );
    assert_eq!(tried("[fe80::1]:7").len(), order::MAX_SCOPES);
}

#[test]
fn an_address_from_dns64_is_dialled_as_ipv4() {
    let translator = Translator::default();
    translator.set_prefix(Some(Nat64Prefix::WELL_KNOWN));
    let order = dial_order(addrs("[64:ff9b::203.0.113.9]:7"), &translator);
    assert_eq!(order, addrs("203.0.113.9:7"));
}

#[test]
fn nat64_is_used_only_with_an_ipv6_route_and_no_ipv4_route() {
    assert!(machine("[::]:7", "3fff::1").needs_nat64());
    assert!(!machine("[::]:7", "3fff::1 192.0.0.4").needs_nat64());
    assert!(!machine("[::]:7", "").needs_nat64());
    assert!(!machine("[::1]:7", "3fff::1").needs_nat64());
}
