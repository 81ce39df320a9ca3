//! Builds the first handshake message from the book, with any 32 bytes as the sender's key. Only
//! the primitives come from the reference; Wycheproof's vectors check those.

use anyhow::Result;
use serde_json::{Value, json};
use tom_core::crypto::{Suite, Tom1};
use tom_core::identity::{Keys, SoftKeys, XPublic};

use super::sheet::Sheet;
use crate::craft::*;

/// The expiry of each forged SEAL.
const SOON: u32 = UNIX + 600;

/// Noise's SymmetricState.
struct Symmetric {
    h: [u8; 32],
    ck: [u8; 32],
    key: [u8; 32],
}

impl Symmetric {
    fn hash(&mut self, bytes: &[u8]) {
        self.h = Tom1::sha256(&[&self.h, bytes]);
    }

    /// HKDF with two outputs, as in Noise.
    fn mix(&mut self, shared: &[u8; 32]) {
        let temp = Tom1::hmac(&self.ck, &[shared]);
        self.ck = Tom1::hmac(&temp, &[&[1]]);
        self.key = Tom1::hmac(&temp, &[&self.ck, &[2]]);
    }

    /// Each key encrypts once here, under nonce 0.
    fn encrypt(&mut self, plain: &[u8]) -> Vec<u8> {
        let mut bytes = plain.to_vec();
        let tag = Tom1::aead_seal(&self.key, 0, &self.h, &mut bytes);
        bytes.extend(tag);
        self.hash(&bytes);
        bytes
    }
}

/// Seals a content that asks for nothing to a new identity; `sign` is bit 0 of `pflags`.
/// Returns the request to decrypt it, and its ACK secret in hex.
pub(super) fn forged(sheet: &mut Sheet, x: [u8; 32], sign: bool) -> Result<(Value, String)> {
    let (seed, ephemeral): ([u8; 32], [u8; 32]) = (sheet.array(), sheet.array());
    let me = inspect("identity", &json!({ "seed": hex(&seed) }))?;
    let (pk, handle) = (unhex(&me["pk"])?, unhex(&me["handle"])?);
    let their: [u8; 32] = unhex(&me["xPk"])?[..].try_into()?;
    let head = header(SEAL, 0x20, 8, SOON, &handle);
    let (h, key) = (*b"Noise_IK_25519_ChaChaPoly_SHA256", [0; 32]);
    let mut noise = Symmetric { h, ck: h, key };
    noise.hash(&cat![b"ToM1-seal", head[..2], SOON.to_le_bytes(), [0], pk]);
    noise.hash(&their);
    let e = Tom1::x25519_base(&ephemeral);
    noise.hash(&e);
    noise.mix(&Tom1::x25519(&ephemeral, &their));
    let sealed_key = noise.encrypt(&x);
    // Key agreement fails for a weak key, and the recipient reads no further.
    let agreed = SoftKeys::from_seed(seed).agree(&XPublic(x));
    let agreed = agreed.map_or([0; 32], |secret| *secret.as_bytes());
    noise.mix(&agreed);
    let sealed = noise.encrypt(&[u8::from(sign), 0x00]);
    let bytes = cat![head, [0], e, sealed_key, sealed];
    let proof = Tom1::hmac(&noise.ck, &[b"tom-ack"]);
    let ask = json!({ "seed": hex(&seed), "bytes": hex(&bytes) });
    Ok((ask, hex(&proof[..16])))
}
