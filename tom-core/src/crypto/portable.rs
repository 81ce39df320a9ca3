//! X25519, ChaCha20-Poly1305 and SHA-256 for any processor.

use chacha20poly1305::aead::AeadInOut;
use chacha20poly1305::{ChaCha20Poly1305, KeyInit};
use curve25519_dalek::constants::X25519_BASEPOINT;
use curve25519_dalek::montgomery::MontgomeryPoint;
use hmac::{Hmac, Mac};
use sha2::{Digest, Sha256};

use super::{BadTag, TAG_LEN};

pub(crate) fn sha256(parts: &[&[u8]]) -> [u8; 32] {
    let mut hash = Sha256::new();
    for part in parts {
        hash.update(part);
    }
    hash.finalize().into()
}

pub(super) fn hmac(key: &[u8; 32], parts: &[&[u8]]) -> [u8; 32] {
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

/// Noise's nonce for ChaCha20-Poly1305: four zero bytes, then `n` little endian.
pub(super) fn nonce(n: u64) -> [u8; 12] {
    let [a, b, c, d, e, f, g, h] = n.to_le_bytes();
    [0, 0, 0, 0, a, b, c, d, e, f, g, h]
}

pub(super) fn x25519(secret: &[u8; 32], public: &[u8; 32]) -> [u8; 32] {
    MontgomeryPoint(*public).mul_clamped(*secret).to_bytes()
}

pub(super) fn x25519_base(secret: &[u8; 32]) -> [u8; 32] {
    // Without tables the ladder is about as fast, and needs less stack.
    if !cfg!(any(feature = "heap", feature = "tables")) {
        return x25519(secret, &X25519_BASEPOINT.0);
    }
    MontgomeryPoint::mul_base_clamped(*secret).to_bytes()
}

pub(super) fn aead_seal(key: &[u8; 32], n: u64, ad: &[u8], buf: &mut [u8]) -> [u8; TAG_LEN] {
    let cipher = ChaCha20Poly1305::new(key.into());
    match cipher.encrypt_inout_detached(&nonce(n).into(), ad, (&mut *buf).into()) {
        Ok(tag) => tag.into(),
        // This fails only above 256 GB. Wipe the buffer so that no plaintext can be sent.
        Err(_) => {
            buf.fill(0);
            [0; TAG_LEN]
        }
    }
}

pub(super) fn aead_open(
    key: &[u8; 32],
    n: u64,
    ad: &[u8],
    buf: &mut [u8],
    tag: &[u8; TAG_LEN],
) -> Result<(), BadTag> {
    ChaCha20Poly1305::new(key.into())
        .decrypt_inout_detached(&nonce(n).into(), ad, buf.into(), tag.into())
        .map_err(|_| BadTag)
}
