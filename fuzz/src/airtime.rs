//! The file with a radio's airtime: what is read is written back, and a damaged line frees none of the others' airtime.

#[path = "../../drivers/tokio/src/pump/air/minutes.rs"]
mod minutes;

use minutes::Minutes;
use tom_core::time::Span;

const NOW_MS: u64 = 1_800_000_000_000;

pub fn run(bytes: &[u8]) -> u64 {
    let mut minutes = Minutes::parse(bytes, NOW_MS);
    let found = minutes.entries(NOW_MS).count();
    assert_eq!(Minutes::parse(minutes.to_text().as_bytes(), NOW_MS), minutes);
    let with_a_whole_line = Minutes::parse(&[bytes, b"\n30000000 500\n"].concat(), NOW_MS);
    let (_, airtime) = with_a_whole_line.entries(NOW_MS).last().unwrap();
    assert!(airtime >= Span::from_millis(500));
    minutes.book(NOW_MS, Span::from_millis(400));
    assert!(minutes.entries(NOW_MS).count() <= 62);
    found as u64
}

pub fn seeds() -> Vec<(String, Vec<u8>)> {
    crate::named([
        ("whole", b"29999990 400\n29999999 65535\n"),
        ("future", b"18446744073709551615 9\n30000000 65535\n"),
        ("damaged", b"2999\xff990 400\n29999991 400\n"),
    ])
}
