//! Spec: devices, "The page".

use tom_core::radio::MeshSettings;
use tom_device::{Channel, Host, Page, SecondGateway};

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
fn a_host_is_a_name_or_an_ipv6_address_and_nothing_else() {
    for name in ["gw-1.example", "2001:db8::1"] {
        assert_eq!(Host::new(name).unwrap().as_str(), name);
    }
    for name in ["", "a b", "a\0b", "gw;reboot", "é", &"a".repeat(44)] {
        assert_eq!(Host::new(name), None);
    }
}
