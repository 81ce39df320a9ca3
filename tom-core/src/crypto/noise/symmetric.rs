//! The chaining key and the handshake hash, and the Noise operations on them.

use zeroize::{Zeroize, ZeroizeOnDrop};

use super::{NoiseError, Split};
use crate::crypto::{Key, Suite, TAG_LEN, wipe};
use crate::identity::{SharedSecret, XPublic};

/// The Noise protocol name. It is exactly 32 bytes long, so it serves as the initial hash.
const NAME: &[u8; 32] = b"Noise_IK_25519_ChaChaPoly_SHA256";

/// Noise's symmetric state without its cipher key, which lives only between two steps.
#[derive(Clone)]
pub(super) struct Symmetric {
    pub(super) ck: [u8; 32],
    pub(super) h: [u8; 32],
}

impl Drop for Symmetric {
    fn drop(&mut self) {
        self.zeroize();
    }
}

impl ZeroizeOnDrop for Symmetric {}

impl Zeroize for Symmetric {
    fn zeroize(&mut self) {
        wipe(&mut self.ck);
        wipe(&mut self.h);
    }
}

impl Symmetric {
    /// Initialises the state with the protocol name, the prologue and the responder's key. Spec
    /// SES-1.
    pub(super) fn start<C: Suite>(prologue: &[u8], responder: &XPublic) -> Self {
        let mut state = Self {
            ck: *NAME,
            h: *NAME,
        };
        state.mix_hash::<C>(prologue);
        state.mix_hash::<C>(&responder.0);
        state
    }

    pub(super) fn mix_hash<C: Suite>(&mut self, data: &[u8]) {
        self.h = C::sha256(&[&self.h, data]);
    }

    /// MixKey: the new cipher key; its nonce counter starts at 0 and is used once here.
    pub(super) fn mix_key<C: Suite>(&mut self, secret: &SharedSecret) -> Key {
        let (ck, k) = hkdf2::<C>(&self.ck, secret.as_bytes());
        self.ck = *ck.as_bytes();
        k
    }

    /// Encrypts `part[..part.len() - 16]` in place and writes the tag after it. Fails if `part` is
    /// shorter than a tag.
    pub(super) fn seal<C: Suite>(&mut self, k: &Key, part: &mut [u8]) -> Result<(), NoiseError> {
        let (text, tag) = part
            .split_last_chunk_mut::<TAG_LEN>()
            .ok_or(NoiseError::Short)?;
        *tag = C::aead_seal(k.as_bytes(), 0, &self.h, text);
        self.mix_hash::<C>(part);
        Ok(())
    }

    /// Decrypts `part` in place. The plaintext is all but its last 16 bytes.
    pub(super) fn open<C: Suite>(&mut self, k: &Key, part: &mut [u8]) -> Result<(), NoiseError> {
        // The hash covers the ciphertext, which the decryption replaces.
        let h = C::sha256(&[&self.h, part]);
        let (text, tag) = part
            .split_last_chunk_mut::<TAG_LEN>()
            .ok_or(NoiseError::Short)?;
        C::aead_open(k.as_bytes(), 0, &self.h, text, tag)?;
        self.h = h;
        Ok(())
    }

    /// The steps `e, ee, se`, which are the same at both ends.
    pub(super) fn second<C: Suite>(
        &self,
        e_public: &[u8; 32],
        ee: &SharedSecret,
        se: &SharedSecret,
    ) -> (Self, Key) {
        let mut state = self.clone();
        state.mix_hash::<C>(e_public);
        // `ee` only advances the chaining key. `se` replaces its cipher key before any use.
        let _unused = state.mix_key::<C>(ee);
        let k = state.mix_key::<C>(se);
        (state, k)
    }

    pub(super) fn split<C: Suite>(&self) -> Split {
        let (k_i2r, k_r2i) = hkdf2::<C>(&self.ck, &[]);
        Split {
            k_i2r,
            k_r2i,
            ack_root: Key::new(C::hmac(&self.ck, &[b"tom-ackroot"])),
            h: self.h,
        }
    }
}

/// HKDF of Noise with two outputs.
fn hkdf2<C: Suite>(ck: &[u8; 32], input: &[u8]) -> (Key, Key) {
    let temp = Key::new(C::hmac(ck, &[input]));
    let first = Key::new(C::hmac(temp.as_bytes(), &[&[1]]));
    let second = Key::new(C::hmac(temp.as_bytes(), &[first.as_bytes(), &[2]]));
    (first, second)
}
