//! The functions of the book that the link needs beside Noise. Spec: conventions, "Functions".

use anyhow::{Result, anyhow};
use chacha20poly1305::{AeadInOut, ChaCha20Poly1305, KeyInit, Nonce};
use hmac::{Hmac, Mac};
use serde_json::json;
use sha2::{Digest, Sha256, Sha512};

use crate::craft::{Peer, cat, hex, inspect, unhex};

pub(super) type Key = [u8; 32];

pub(super) fn random(len: usize) -> Result<Vec<u8>> {
    let mut bytes = vec![0; len];
    getrandom::fill(&mut bytes).map_err(|error| anyhow!("no entropy: {error}"))?;
    Ok(bytes)
}

/// An identity that no device knows.
pub(crate) fn stranger() -> Result<Peer> {
    Peer::from_seed(hex(&random(32)?))
}

pub(super) fn x_secret(peer: &Peer) -> Result<Vec<u8>> {
    Ok(Sha512::digest(unhex(&json!(peer.seed))?)[..32].to_vec())
}

pub(super) fn x_public(peer: &Peer) -> Result<Vec<u8>> {
    unhex(&inspect("key", &json!({ "pk": peer.pk }))?["xPk"])
}

/// The packet, followed by its `mac1` for the receiver with this X25519 key.
pub(super) fn with_mac(packet: &[u8], receiver: &[u8]) -> Result<Vec<u8>> {
    let key = Sha256::digest(cat![b"tom-mac1", receiver]);
    let mut mac = Hmac::<Sha256>::new_from_slice(&key)?;
    mac.update(packet);
    Ok(cat![packet, mac.finalize().into_bytes()[..8]])
}

/// The difficulty that a stamp meets. Spec NLK-10.
pub(super) fn stamp_bits(cookie: &[u8], mac1: &[u8], stamp: &[u8]) -> u32 {
    let hash = Sha256::digest(cat![b"tom-pow", cookie, mac1, stamp]);
    u32::from_be_bytes([hash[0], hash[1], hash[2], hash[3]]).leading_zeros()
}

fn nonce(n: u64) -> Nonce {
    let mut nonce = Nonce::default();
    nonce[4..].copy_from_slice(&n.to_le_bytes());
    nonce
}

pub(super) fn encrypt(key: &Key, n: u64, head: &[u8], plain: &[u8]) -> Result<Vec<u8>> {
    let mut text = plain.to_vec();
    let cipher = ChaCha20Poly1305::new(key.into());
    let tag = cipher.encrypt_inout_detached(&nonce(n), head, text.as_mut_slice().into())?;
    Ok(cat![text, tag])
}

pub(super) fn decrypt(key: &Key, n: u64, head: &[u8], sealed: &[u8]) -> Option<Vec<u8>> {
    let (text, tag) = sealed.split_last_chunk::<16>()?;
    let mut text = text.to_vec();
    let cipher = ChaCha20Poly1305::new(key.into());
    let verified =
        cipher.decrypt_inout_detached(&nonce(n), head, text.as_mut_slice().into(), tag.into());
    verified.is_ok().then_some(text)
}

pub(super) fn rekey(key: &Key) -> Result<Key> {
    Ok(encrypt(key, u64::MAX, &[], &[0; 32])?[..32].try_into()?)
}
