//! The certificate that all nodes show to browsers. Spec WEB-2.
//!
//! Only its dates change, and they have a fixed length. So its DER is put together from fixed pieces. Each field is a
//! tag, a length and a value; a `_HEAD` is only the tag and the length, and the pieces after it are its value.

use alloc::string::String;
use alloc::vec::Vec;

use tom_core::time::UnixTime;

use crate::api::date;
use crate::wire::{Hash, hash};

const SECS_PER_DAY: u64 = 86_400;
const DAYS_PER_WEEK: u64 = 7;
const SECS_PER_WEEK: u64 = DAYS_PER_WEEK * SECS_PER_DAY;
/// A certificate is also valid for this many days before and after its week. That makes 13 days, and a browser accepts
/// at most 14.
const MARGIN_DAYS: u64 = 3;

// The certificate: RFC 5280, section 4.1.

/// `Certificate`: a sequence of 225 bytes.
const CERTIFICATE_HEAD: &[u8] = b"\x30\x81\xe1";
/// `tbsCertificate`, the part that a signature covers: a sequence of 199 bytes.
const SIGNED_PART_HEAD: &[u8] = b"\x30\x81\xc7";
/// `version`: the integer 2, which stands for version 3.
const VERSION_3: &[u8] = b"\xa0\x03\x02\x01\x02";
/// `serialNumber`: the integer 1.
const SERIAL_NUMBER: &[u8] = b"\x02\x01\x01";
/// `signature` and `signatureAlgorithm`: the object identifier 1.2.840.10045.4.3.2.
const ECDSA_WITH_SHA256: &[u8] = b"\x30\x0a\x06\x08\x2a\x86\x48\xce\x3d\x04\x03\x02";
/// `issuer` and `subject`: the common name (2.5.4.3) `tom`.
const NAME: &[u8] = b"\x30\x0e\x31\x0c\x30\x0a\x06\x03\x55\x04\x03\x0c\x03tom";
/// `validity`: a sequence of two times, with 34 bytes.
const VALIDITY_HEAD: &[u8] = b"\x30\x22";
/// `notBefore` and `notAfter`: a `GeneralizedTime` of 15 characters.
const TIME_HEAD: &[u8] = b"\x18\x0f";
/// `subjectPublicKeyInfo`: a sequence of 89 bytes.
const PUBLIC_KEY_INFO_HEAD: &[u8] = b"\x30\x59";
/// `algorithm`: a key on an elliptic curve (1.2.840.10045.2.1), which is P-256 (1.2.840.10045.3.1.7).
const KEY_ON_P256: &[u8] =
    b"\x30\x13\x06\x07\x2a\x86\x48\xce\x3d\x02\x01\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07";
/// `subjectPublicKey`: a bit string of 66 bytes. It has no unused bits (0), and an uncompressed point (4) with its x
/// and its y.
const PUBLIC_KEY: &[u8] = b"\x03\x42\x00\x04\
    \x0c\x46\x5e\xb2\x61\x7d\x57\xc5\xb5\x70\xee\x1a\x4b\xed\xef\xe0\
    \x6d\xbd\x52\x20\xc7\x54\x35\x6f\xfc\xf5\x1e\x24\xb9\xb3\xb2\x2b\
    \x87\x69\x8b\x1f\x8a\xcd\x10\xa7\x99\x03\x4b\xe5\x89\x27\x7e\x37\
    \x0f\x38\x56\xeb\x97\xb4\x89\xa3\x48\x0c\xb7\xcc\x19\xa4\xc9\x43";
/// `extensions`: the field with tag 3, which is a sequence of 16 bytes.
const EXTENSIONS_HEAD: &[u8] = b"\xa3\x12\x30\x10";
/// The only extension, `subjectAltName` (2.5.29.17): the DNS name `tom`.
const SUBJECT_ALT_NAME: &[u8] = b"\x30\x0e\x06\x03\x55\x1d\x11\x04\x07\x30\x05\x82\x03tom";
/// `signatureValue`: a bit string with r = 1 and s = 1. No browser checks it, since it knows the certificate's hash.
const DUMMY_SIGNATURE: &[u8] = b"\x03\x09\x00\x30\x06\x02\x01\x01\x02\x01\x01";

// The private key: RFC 5208, section 5, and RFC 5915, section 3.

/// `PrivateKeyInfo`: a sequence of 135 bytes.
const PRIVATE_KEY_INFO_HEAD: &[u8] = b"\x30\x81\x87";
/// Its `version`: the integer 0.
const PRIVATE_KEY_INFO_VERSION: &[u8] = b"\x02\x01\x00";
/// Its `privateKey`: an octet string of 109 bytes, which holds an `ECPrivateKey`, a sequence of 107.
const EC_PRIVATE_KEY_HEAD: &[u8] = b"\x04\x6d\x30\x6b";
/// That one's `version`: the integer 1.
const EC_PRIVATE_KEY_VERSION: &[u8] = b"\x02\x01\x01";
/// Its `privateKey`: an octet string of 32 bytes.
const SECRET_SCALAR_HEAD: &[u8] = b"\x04\x20";
/// Its `publicKey`: the field with tag 1, of 68 bytes.
const EC_PUBLIC_KEY_HEAD: &[u8] = b"\xa1\x44";

/// Its private key, in PKCS #8. It is no secret.
#[must_use]
pub fn key() -> Vec<u8> {
    let secret_scalar = hash(&[b"ToM1-web"]);
    [
        PRIVATE_KEY_INFO_HEAD,
        PRIVATE_KEY_INFO_VERSION,
        KEY_ON_P256,
        EC_PRIVATE_KEY_HEAD,
        EC_PRIVATE_KEY_VERSION,
        SECRET_SCALAR_HEAD,
        &secret_scalar,
        EC_PUBLIC_KEY_HEAD,
        PUBLIC_KEY,
    ]
    .concat()
}

/// The beginning of a day of Unix time, as `YYYYMMDD000000Z`.
fn midnight(day: u64) -> String {
    let date = date(UnixTime::from_secs(day * SECS_PER_DAY));
    date.replace('-', "") + "000000Z"
}

/// The one to show at this time, in DER.
#[must_use]
pub fn at(time: UnixTime) -> Vec<u8> {
    // The limit keeps the year at four digits.
    let week = time.as_secs().min(u32::MAX.into()) / SECS_PER_WEEK;
    let first_day = week * DAYS_PER_WEEK;
    let not_before = midnight(first_day.saturating_sub(MARGIN_DAYS));
    let not_after = midnight(first_day + DAYS_PER_WEEK + MARGIN_DAYS);
    let issuer = NAME;
    let subject = NAME;
    [
        CERTIFICATE_HEAD,
        SIGNED_PART_HEAD,
        VERSION_3,
        SERIAL_NUMBER,
        ECDSA_WITH_SHA256,
        issuer,
        VALIDITY_HEAD,
        TIME_HEAD,
        not_before.as_bytes(),
        TIME_HEAD,
        not_after.as_bytes(),
        subject,
        PUBLIC_KEY_INFO_HEAD,
        KEY_ON_P256,
        PUBLIC_KEY,
        EXTENSIONS_HEAD,
        SUBJECT_ALT_NAME,
        // The signed part ends here.
        ECDSA_WITH_SHA256,
        DUMMY_SIGNATURE,
    ]
    .concat()
}

/// The hashes that a tab accepts at this time: those of last week's certificate, this week's and next week's.
#[must_use]
pub fn hashes(time: UnixTime) -> [Hash; 3] {
    let now = time.as_secs();
    let last_week = now.saturating_sub(SECS_PER_WEEK);
    let next_week = now.saturating_add(SECS_PER_WEEK);
    [last_week, now, next_week].map(|secs| hash(&[&at(UnixTime::from_secs(secs))]))
}
