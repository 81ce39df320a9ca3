//! Spec: devices, "The page".

use tom_core::crypto::{Suite, Tom1};
use tom_core::radio::MeshSettings;
use tom_device::{Channel, Host, Page, Recovery, SecondGateway};

use crate::common::address;

#[test]
fn a_page_reads_back_and_any_damage_is_noticed() {
    let mut page = Page::new(address(1), address(2));
    assert_eq!(Page::parse(&page.to_bytes()), Some(page));
    page.address = "192.0.2.1:4433".parse().ok();
    page.channel = Channel::new(869_525_000, 14, &MeshSettings::lora(10).duty(100));
    assert_eq!(Page::parse(&page.to_bytes()), Some(page));
    for at in 0..Page::LEN {
        let mut bytes = page.to_bytes();
        bytes[at] ^= 1;
        assert_eq!(Page::parse(&bytes), None);
    }
    assert_eq!(Page::parse(&[0xFF; Page::LEN]), None);
}

fn long_page() -> Page {
    let mut second = SecondGateway::new(address(3));
    second.address = "192.0.2.2:4434".parse().ok();
    second.host = Host::new(&"b".repeat(Host::LONGEST));
    let mut page = Page::new(address(1), address(2));
    page.address = "192.0.2.1:4433".parse().ok();
    page.host = Host::new("gateway.example");
    page.second = Some(second);
    page
}

#[test]
fn a_long_page_reads_back_and_any_damage_or_missing_byte_is_noticed() {
    let bytes = long_page().write(&mut [0; _]).to_vec();
    assert_eq!(bytes.len(), Page::LONG_LEN);
    assert_eq!(Page::read(&bytes), Some(long_page()));
    for at in 0..bytes.len() {
        let mut damaged = bytes.clone();
        damaged[at] ^= 1;
        assert_eq!(Page::read(&damaged), None);
        assert_eq!(Page::read(&bytes[..at]), None);
    }
}

#[test]
fn the_first_half_of_a_long_page_is_a_page_for_earlier_firmware() {
    let bytes = long_page().write(&mut [0; _]).to_vec();
    let mut short = long_page();
    (short.host, short.second) = (None, None);
    assert_eq!(Page::parse(bytes.first_chunk().unwrap()), Some(short));
    assert_eq!(short.write(&mut [0; _]), short.to_bytes());
}

#[test]
fn a_recovery_key_lies_in_the_first_half_and_spoils_the_checksum_of_earlier_firmware() {
    let mut page = Page::new(address(1), address(2));
    page.recovery = Some(Recovery::new(Some(&address(3)), 0x0102_0304_0506));
    let bytes = page.to_bytes();
    assert_eq!(bytes[96], 2);
    assert_eq!(bytes[97..113], address(3).as_bytes()[..16]);
    assert_eq!(bytes[113..124], [6, 5, 4, 3, 2, 1, 0, 0, 0, 0, 0]);
    let [a, b, c, d, ..] = Tom1::sha256(&[&bytes[..124]]);
    assert_eq!(bytes[124..], [a ^ 2, b, c, d]);
    assert_eq!(Page::parse(&bytes), Some(page));

    let mut long = long_page();
    long.recovery = page.recovery;
    assert_eq!(Page::read(long.write(&mut [0; _])), Some(long));
}

#[test]
fn a_host_is_a_name_or_an_ipv6_address_and_nothing_else() {
    for name in ["gw-1.example", "2001:db8::1"] {
        assert_eq!(Host::new(name).unwrap().as_str(), name);
    }
    for name in ["", "a b", "a\0b", "gw;reboot", "é", &"a".repeat(44)] {
        assert_eq!(Host::new(name), None);
    }
}
