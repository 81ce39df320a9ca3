//! Spec: sleep, "The page".

use tom_core::radio::MeshSettings;
use tom_device::{Channel, Page};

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
