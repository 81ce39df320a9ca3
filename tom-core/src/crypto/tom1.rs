//! Suite 1: X25519, ChaCha20-Poly1305, SHA-256, HMAC-SHA256. Spec: conventions, "Functions".

use super::{BadTag, Suite, TAG_LEN, backend, sealed};

/// The suite of protocol version 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tom1;

impl sealed::Sealed for Tom1 {}

impl Suite for Tom1 {
    fn x25519(secret: &[u8; 32], public: &[u8; 32]) -> [u8; 32] {
        #[cfg(feature = "sim-suites")]
        if let Some(shared) = super::memo::x25519(secret, public) {
            return shared;
        }
        backend::x25519(secret, public)
    }

    fn x25519_base(secret: &[u8; 32]) -> [u8; 32] {
        #[cfg(feature = "sim-suites")]
        if let Some(public) = super::memo::x25519_base(secret) {
            return public;
        }
        backend::x25519_base(secret)
    }

    fn aead_seal(key: &[u8; 32], n: u64, ad: &[u8], buf: &mut [u8]) -> [u8; TAG_LEN] {
        backend::aead_seal(key, n, ad, buf)
    }

    fn aead_open(
        key: &[u8; 32],
        n: u64,
        ad: &[u8],
        buf: &mut [u8],
        tag: &[u8; TAG_LEN],
    ) -> Result<(), BadTag> {
        backend::aead_open(key, n, ad, buf, tag)
    }

    fn sha256(parts: &[&[u8]]) -> [u8; 32] {
        backend::sha256(parts)
    }

    fn hmac(key: &[u8; 32], parts: &[&[u8]]) -> [u8; 32] {
        backend::hmac(key, parts)
    }
}
