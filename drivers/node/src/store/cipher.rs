//! Encrypts records, including their keys and expiry times.

use std::io;

use chacha20poly1305::aead::AeadInOut;
use chacha20poly1305::{KeyInit, XChaCha20Poly1305};
use hmac::{Hmac, Mac};
use sha2::Sha256;
use tom_core::time::UnixTime;
use tom_host::random;

use super::records::{Kept, Key};

/// Random, so that two copies of a store that go on under one key never use a nonce twice.
const NONCE: usize = 24;
const TAG: usize = 16;

/// One key of a store, and what is derived from it.
pub(super) struct Cipher {
    prf: Hmac<Sha256>,
    aead: XChaCha20Poly1305,
}

impl Cipher {
    pub(super) fn new(key: &[u8; 32]) -> Self {
        let mut block = [0; 64];
        block[..32].copy_from_slice(key);
        let prf = <Hmac<Sha256> as KeyInit>::new(&block.into());
        let aead = XChaCha20Poly1305::new(&derive(&prf, b"records").into());
        Self { prf, aead }
    }

    /// Identifies the key without revealing it.
    pub(super) fn id(&self) -> [u8; 32] {
        derive(&self.prf, b"id")
    }

    /// A record's key in the table.
    pub(super) fn name(&self, key: &Key) -> [u8; 32] {
        derive(&self.prf, key)
    }

    pub(super) fn seal(&self, key: &Key, kept: &Kept) -> io::Result<Vec<u8>> {
        let nonce: [u8; NONCE] = random().map_err(io::Error::other)?;
        let end = kept.end.map_or(0, UnixTime::as_secs);
        let parts: [&[u8]; 7] = [
            &nonce,
            key,
            &kept.version.to_le_bytes(),
            &end.to_le_bytes(),
            &kept.place.to_le_bytes(),
            &kept.since.as_secs().to_le_bytes(),
            &kept.bytes,
        ];
        let mut sealed = parts.concat();
        let text = &mut sealed[NONCE..];
        let tag = self
            .aead
            .encrypt_inout_detached(&nonce.into(), b"", text.into())
            .map_err(|_| io::ErrorKind::FileTooLarge)?;
        sealed.extend_from_slice(&tag);
        Ok(sealed)
    }

    /// `None`: this was not sealed under this key.
    pub(super) fn decrypt(&self, sealed: &[u8]) -> Option<(Key, Kept)> {
        let (nonce, text) = sealed.split_first_chunk::<NONCE>()?;
        let (text, tag) = text.split_last_chunk::<TAG>()?;
        let mut text = text.to_vec();
        self.aead
            .decrypt_inout_detached(
                &(*nonce).into(),
                b"",
                text.as_mut_slice().into(),
                &(*tag).into(),
            )
            .ok()?;
        let mut rest = text.as_slice();
        let key = take(&mut rest)?;
        let version = u32::from_le_bytes(take(&mut rest)?);
        let [end, place, since] = [take(&mut rest)?, take(&mut rest)?, take(&mut rest)?];
        let end = u64::from_le_bytes(end);
        let kept = Kept {
            version,
            end: (end > 0).then(|| UnixTime::from_secs(end)),
            place: u64::from_le_bytes(place),
            since: UnixTime::from_secs(u64::from_le_bytes(since)),
            bytes: rest.to_vec(),
        };
        Some((key, kept))
    }
}

fn derive(prf: &Hmac<Sha256>, what: &[u8]) -> [u8; 32] {
    let mut prf = prf.clone();
    prf.update(what);
    prf.finalize().into_bytes().into()
}

fn take<const N: usize>(rest: &mut &[u8]) -> Option<[u8; N]> {
    let (first, behind) = rest.split_first_chunk()?;
    *rest = behind;
    Some(*first)
}
