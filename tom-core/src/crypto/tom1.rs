//! Suite 1: X25519, ChaCha20-Poly1305, SHA-256, HMAC-SHA256. Spec: conventions, "Functions".

use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;

use super::{BadTag, Suite, TAG_LEN, backend, portable, sealed};

/// The suite of protocol version 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tom1;

impl sealed::Sealed for Tom1 {}

impl Suite for Tom1 {
    fn x25519(secret: &[u8; 32], public: &[u8; 32]) -> [u8; 32] {
        backend::x25519(secret, public)
    }

    fn x25519_base(secret: &[u8; 32]) -> [u8; 32] {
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
        portable::sha256(parts)
    }

    fn hmac(key: &[u8; 32], parts: &[&[u8]]) -> [u8; 32] {
        // HMAC pads a short key with zeros to its block; doing it here leaves no error to handle.
        let mut block = [0; 64];
        block
            .iter_mut()
            .zip(key)
            .for_each(|(slot, byte)| *slot = *byte);
        let mut mac = <Hmac<Sha256> as KeyInit>::new(&block.into());
        zeroize::Zeroize::zeroize(&mut block);
        for part in parts {
            mac.update(part);
        }
        mac.finalize().into_bytes().into()
    }
}
