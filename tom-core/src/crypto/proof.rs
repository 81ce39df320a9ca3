//! Proof of delivery. Only the two ends can derive an envelope's ACK secret, and the header holds a
//! commitment to it. Revealing the secret proves that the message was decrypted. Spec: session,
//! "0-RTT" and "Transport".

use subtle::ConstantTimeEq;

use super::Suite;
use crate::identity::Handle;

/// The ACK secret of a SEAL, derived from the chaining key after the handshake's first message.
#[must_use]
pub fn ack_secret_seal<C: Suite>(ck: &[u8; 32]) -> [u8; 16] {
    first(&C::hmac(ck, &[b"tom-ack"]))
}

/// The ACK secret of DATA envelope `n`. `dir` is 0 from initiator to responder, and 1 the other way. `sealed` is the
/// ciphertext with its tag. Spec HRD-3.
#[must_use]
pub fn ack_secret_bound<C: Suite>(ack_root: &[u8; 32], dir: u8, n: u32, sealed: &[u8]) -> [u8; 16] {
    let nonce = u64::from(dir) << 32 | u64::from(n);
    // Two tags under one nonce would give their key away, so only a hash of the tag is ever published.
    let mut tag = C::aead_seal(ack_root, nonce, sealed, &mut []);
    let secret = first(&C::sha256(&[b"tom-ackb", &tag]));
    super::wipe(&mut tag);
    secret
}

/// The session ids from which an end has to choose. `ck` is the chaining key after the handshake's first
/// message, and `dir` is 0 for the initiator and 1 for the responder. Spec HRD-1.
#[must_use]
pub fn binding_sids<C: Suite>(ck: &[u8; 32], dir: u8) -> [[u8; 4]; 8] {
    let hash = C::hmac(ck, &[b"tom-sid", &[dir]]);
    hash.as_chunks().0.try_into().unwrap_or_default()
}

/// The ephemeral secret of a SEAL. Two payloads get different ones, even from one `random`. Spec HRD-5.
#[must_use]
pub fn hedged_ephemeral<C: Suite>(random: &[u8; 32], prologue: &[u8], payload: &[u8]) -> [u8; 32] {
    C::hmac(random, &[prologue, payload])
}

/// The commitment to `secret` for a message to `recipient` that expires at `expiry` (Unix seconds).
#[must_use]
pub fn commit<C: Suite>(expiry: u32, recipient: &Handle, secret: &[u8; 16]) -> [u8; 8] {
    first(&C::sha256(&[
        b"tom-ackc",
        &expiry.to_le_bytes(),
        &recipient.0,
        secret,
    ]))
}

/// Whether `secret` matches `commitment`. Runs in constant time. Spec ENV-21, CON-8.
#[must_use]
pub fn verify_proof<C: Suite>(
    commitment: &[u8; 8],
    expiry: u32,
    recipient: &Handle,
    secret: &[u8; 16],
) -> bool {
    commit::<C>(expiry, recipient, secret)
        .ct_eq(commitment)
        .into()
}

/// The first `N <= 32` bytes of a hash.
fn first<const N: usize>(hash: &[u8; 32]) -> [u8; N] {
    const { assert!(N <= 32) };
    hash.first_chunk().copied().unwrap_or([0; N])
}

/// What a hybrid SEAL mixes into its handshake in place of the static-static agreement `ss`. Spec HYB-1.
#[must_use]
pub fn hybrid_agreement<C: Suite>(pair_key: &[u8; 32], ss: &[u8; 32]) -> [u8; 32] {
    C::hmac(pair_key, &[b"ToM1-pair", ss])
}
