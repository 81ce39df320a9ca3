use std::net::{Ipv4Addr, SocketAddr};

use super::*;

fn at(text: &str) -> SocketAddr {
    text.parse().unwrap()
}

#[test]
fn special_ranges_are_recognised_up_to_their_edges() {
    for (name, ips) in [
        ("public", "100.63.255.255 100.128.0.0 172.32.0.0 2001:1::1"),
        ("private", "10.0.0.1 172.31.255.255 ::ffff:192.168.0.1"),
        ("unique-local", "fc00::1 fdff::1 fec0::1"),
        ("carrier-nat", "100.64.0.0 100.127.255.255"),
        ("nat64", "64:ff9b::192.0.2.1 64:ff9b:1:2::"),
        ("6to4", "2002:c000:201::1"),
        ("teredo", "2001:0:ffff::1"),
        ("link-local", "fe80::1 febf::1 169.254.1.1"),
        ("ds-lite", "192.0.0.0 192.0.0.7"),
        ("loopback", "127.1.2.3 ::1"),
        ("reserved", "0.0.0.0 192.0.0.8 224.0.0.1 :: ff02::1"),
    ] {
        for ip in ips.split(' ') {
            assert_eq!(AddressKind::of(ip.parse().unwrap()).name(), name, "{ip}");
        }
    }
}

#[test]
fn the_examples_of_rfc_6052_are_embedded_extracted_and_discovered() {
    let ip = Ipv4Addr::new(192, 0, 2, 33);
    for (network, bits, embedded) in [
        ("2001:db8::", 32, "2001:db8:c000:221::"),
        ("2001:db8:100::", 40, "2001:db8:1c0:2:21::"),
        ("2001:db8:122::", 48, "2001:db8:122:c000:2:2100::"),
        ("2001:db8:122:300::", 56, "2001:db8:122:3c0:0:221::"),
        ("2001:db8:122:344::", 64, "2001:db8:122:344:c0:2:2100::"),
        ("2001:db8:122:344::", 96, "2001:db8:122:344::192.0.2.33"),
        ("64:ff9b::", 96, "64:ff9b::192.0.2.33"),
    ] {
        let prefix = Nat64Prefix::new(network.parse().unwrap(), bits).unwrap();
        let embedded = embedded.parse().unwrap();
        assert_eq!(prefix.extract(embedded), Some(ip));
        assert_eq!(prefix.embed(ip), embedded);
        assert_eq!(prefix.extract("3fff::1".parse().unwrap()), None);
        for last in [170, 171] {
            let answer = prefix.embed(Ipv4Addr::new(192, 0, 0, last));
            assert_eq!(Nat64Prefix::discover(answer), Some(prefix));
        }
    }
}

#[test]
fn odd_answers_give_the_right_prefix_or_none() {
    let discover = |text: &str| Nat64Prefix::discover(text.parse().unwrap());
    let twice = discover("2001:db8:c000:aa::c000:aa").unwrap();
    assert_eq!(twice.to_string(), "2001:db8:c000:aa::/96");
    for answer in ["2001:db8::1", "::ffff:192.0.0.170", "ff02::192.0.0.170"] {
        assert_eq!(discover(answer), None, "{answer}");
    }
    for bits in [0, 72, 128, 255] {
        assert_eq!(Nat64Prefix::new(1.into(), bits), None);
    }
}

#[test]
fn only_public_addresses_are_translated() {
    let socket = Translator::default();
    let (plain, embedded) = (at("192.0.2.1:7"), at("[64:ff9b::192.0.2.1]:7"));
    assert_eq!(socket.outbound(plain), Some(plain));
    socket.clone().set_prefix(Some(Nat64Prefix::WELL_KNOWN));
    assert_eq!(socket.outbound(plain), Some(embedded));
    assert_eq!(socket.outbound(at("[::ffff:192.0.2.1]:7")), Some(embedded));
    assert_eq!(socket.inbound(embedded), Some(plain));
    for same in ["10.0.0.1:7", "[64:ff9b::127.0.0.1]:7", "[fe80::1%2]:7"].map(at) {
        assert_eq!(socket.outbound(same), Some(same));
        assert_eq!(socket.inbound(same), Some(same));
    }
}

#[test]
fn forbidden_addresses_pass_in_neither_direction() {
    let socket = Translator::default().ipv4(false).tunnels(false);
    for addr in [
        "192.0.2.1:7",
        "[::ffff:10.0.0.1]:7",
        "[2002::1]:7",
        "[2001::1]:7",
    ]
    .map(at)
    {
        assert_eq!((socket.outbound(addr), socket.inbound(addr)), (None, None));
    }
    socket.set_prefix(Some(Nat64Prefix::WELL_KNOWN));
    assert!(socket.outbound(at("192.0.2.1:7")).is_some());
}
