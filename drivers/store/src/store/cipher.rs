//! Encrypts what the store writes, with XChaCha20-Poly1305.

use std::io;

use chacha20::{R20, hchacha};
use tom_core::crypto::{Key, Suite, Tom1};

use super::machine::random;

/// Random, so that two copies of a store that go on under one key never use a nonce twice.
const NONCE: usize = 24;
const TAG: usize = 16;
/// What sealing adds.
pub(super) const OVERHEAD: usize = NONCE + TAG;

/// What is derived from one key of a store.
pub(crate) struct Cipher {
    /// Identifies the key without revealing it.
    pub(super) id: [u8; 32],
    key: Key,
}

impl Cipher {
    pub(crate) fn new(key: &[u8; 32]) -> Self {
        Self {
            id: Self::id_of(key),
            key: Key::new(Tom1::hmac(key, &[b"records"])),
        }
    }

    pub(crate) fn id_of(key: &[u8; 32]) -> [u8; 32] {
        Tom1::hmac(key, &[b"id"])
    }

    /// The key and counter with which the core's cipher, which is faster than a portable one, takes a long nonce.
    fn extend(&self, nonce: &[u8; NONCE]) -> (Key, u64) {
        let [front @ .., a, b, c, d, e, f, g, h] = *nonce;
        let key = hchacha::<R20>(self.key.as_bytes().into(), &front.into());
        (
            Key::new(key.into()),
            u64::from_le_bytes([a, b, c, d, e, f, g, h]),
        )
    }

    /// Appends the nonce, the ciphertext and the tag.
    pub(crate) fn seal(&self, associated: &[u8], text: &[u8], out: &mut Vec<u8>) -> io::Result<()> {
        let nonce: [u8; NONCE] = random()?;
        out.extend_from_slice(&nonce);
        let start = out.len();
        out.extend_from_slice(text);
        let (key, counter) = self.extend(&nonce);
        let tag = Tom1::aead_seal(key.as_bytes(), counter, associated, &mut out[start..]);
        out.extend_from_slice(&tag);
        Ok(())
    }

    /// `None`: this was not sealed under this key.
    pub(crate) fn open(&self, associated: &[u8], sealed: &[u8]) -> Option<Vec<u8>> {
        let (nonce, text) = sealed.split_first_chunk::<NONCE>()?;
        let (text, tag) = text.split_last_chunk::<TAG>()?;
        let mut text = text.to_vec();
        let (key, counter) = self.extend(nonce);
        Tom1::aead_open(key.as_bytes(), counter, associated, &mut text, tag).ok()?;
        Some(text)
    }
}

#[cfg(test)]
mod tests {
    use chacha20poly1305::aead::AeadInOut;
    use chacha20poly1305::{KeyInit, XChaCha20Poly1305};

    use super::*;

    #[test]
    fn another_implementation_opens_what_it_seals() {
        let (cipher, mut sealed) = (Cipher::new(&[1; 32]), Vec::new());
        cipher.seal(b"head", b"text", &mut sealed).unwrap();
        let (nonce, rest) = sealed.split_first_chunk_mut::<NONCE>().unwrap();
        let (text, tag) = rest.split_last_chunk_mut::<TAG>().unwrap();
        let other = XChaCha20Poly1305::new(cipher.key.as_bytes().into());
        other
            .decrypt_inout_detached(&(*nonce).into(), b"head", text.into(), &(*tag).into())
            .unwrap();
        assert_eq!(text, b"text");
    }
}
