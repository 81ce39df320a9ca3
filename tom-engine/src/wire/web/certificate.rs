//! The certificate that all nodes show to browsers. Spec WEB-2.

use alloc::vec::Vec;

use tom_core::time::UnixTime;

use crate::api::date;
use crate::wire::{Hash, hash};

const DAY: u64 = 86_400;
const ALGORITHM: &[u8] = b"\x30\x0a\x06\x08\x2a\x86\x48\xce\x3d\x04\x03\x02";
const NAME: &[u8] = b"\x30\x0e\x31\x0c\x30\x0a\x06\x03\x55\x04\x03\x0c\x03tom";
const CURVE: &[u8] =
    b"\x30\x13\x06\x07\x2a\x86\x48\xce\x3d\x02\x01\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07";
const POINT: &[u8] = b"\x03\x42\x00\x04\
    \x0c\x46\x5e\xb2\x61\x7d\x57\xc5\xb5\x70\xee\x1a\x4b\xed\xef\xe0\
    \x6d\xbd\x52\x20\xc7\x54\x35\x6f\xfc\xf5\x1e\x24\xb9\xb3\xb2\x2b\
    \x87\x69\x8b\x1f\x8a\xcd\x10\xa7\x99\x03\x4b\xe5\x89\x27\x7e\x37\
    \x0f\x38\x56\xeb\x97\xb4\x89\xa3\x48\x0c\xb7\xcc\x19\xa4\xc9\x43";

/// Its private key, in PKCS #8. It is no secret.
#[must_use]
pub fn key() -> Vec<u8> {
    let parts: [&[u8]; 6] = [
        b"\x30\x81\x87\x02\x01\x00",
        CURVE,
        b"\x04\x6d\x30\x6b\x02\x01\x01\x04\x20",
        &hash(&[b"ToM1-web"]),
        b"\xa1\x44",
        POINT,
    ];
    parts.concat()
}

/// The one to show at this time, in DER.
#[must_use]
pub fn at(time: UnixTime) -> Vec<u8> {
    // Its year has four digits.
    let first_day = time.as_secs().min(u32::MAX.into()) / (7 * DAY) * 7;
    let midnight = |day: u64| date(UnixTime::from_secs(day * DAY)).replace('-', "") + "000000Z";
    let (from, until) = (
        midnight(first_day.saturating_sub(3)),
        midnight(first_day + 10),
    );
    let parts: [&[u8]; 14] = [
        b"\x30\x81\xe1\x30\x81\xc7\xa0\x03\x02\x01\x02\x02\x01\x01",
        ALGORITHM,
        NAME,
        b"\x30\x22\x18\x0f",
        from.as_bytes(),
        b"\x18\x0f",
        until.as_bytes(),
        NAME,
        b"\x30\x59",
        CURVE,
        POINT,
        b"\xa3\x12\x30\x10\x30\x0e\x06\x03\x55\x1d\x11\x04\x07\x30\x05\x82\x03tom",
        ALGORITHM,
        b"\x03\x09\x00\x30\x06\x02\x01\x01\x02\x01\x01",
    ];
    parts.concat()
}

/// The hashes that a tab accepts at this time.
#[must_use]
pub fn hashes(time: UnixTime) -> [Hash; 3] {
    let secs = time.as_secs();
    [
        secs.saturating_sub(7 * DAY),
        secs,
        secs.saturating_add(7 * DAY),
    ]
    .map(|secs| hash(&[&at(UnixTime::from_secs(secs))]))
}
