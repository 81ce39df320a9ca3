//! A backup's bytes: the line `tom-backup-1`, a salt of 16 bytes, a nonce of 24, and a JSON object from names to bytes
//! in hexadecimal, under XChaCha20-Poly1305. A reader skips the names that it does not know.

use std::collections::BTreeMap;

use chacha20poly1305::{AeadInOut, KeyInit, XChaCha20Poly1305};
use zeroize::Zeroizing;

const MAGIC: &[u8] = b"tom-backup-1\n";

pub(super) type Files = BTreeMap<String, String>;
pub(super) type Key = [u8; 32];
pub(super) type Salt = [u8; 16];
pub(super) type Nonce = [u8; 24];

/// `None`: the files are too long.
pub(super) fn seal(files: &Files, key: &Key, salt: &Salt, nonce: &Nonce) -> Option<Vec<u8>> {
    let mut body = serde_json::to_vec(files).ok()?;
    let cipher = XChaCha20Poly1305::new(key.into());
    let tag = cipher.encrypt_inout_detached(nonce.into(), MAGIC, (&mut body[..]).into());
    Some([MAGIC, salt, nonce, &body, &tag.ok()?].concat())
}

/// A backup that is still encrypted.
pub(super) struct Sealed<'a> {
    pub(super) salt: &'a Salt,
    nonce: &'a Nonce,
    body: &'a [u8],
    tag: &'a [u8; 16],
}

impl<'a> Sealed<'a> {
    /// `None`: it does not begin as a backup does.
    pub(super) fn parse(bytes: &'a [u8]) -> Option<Self> {
        let (salt, rest) = bytes.strip_prefix(MAGIC)?.split_first_chunk()?;
        let (nonce, rest) = rest.split_first_chunk()?;
        let (body, tag) = rest.split_last_chunk()?;
        Some(Self {
            salt,
            nonce,
            body,
            tag,
        })
    }

    /// `None`: the key is wrong, or the backup is damaged.
    pub(super) fn open(&self, key: &Key) -> Option<Files> {
        let mut body = Zeroizing::new(self.body.to_vec());
        let nonce = self.nonce.into();
        let tag = self.tag.into();
        XChaCha20Poly1305::new(key.into())
            .decrypt_inout_detached(nonce, MAGIC, (&mut body[..]).into(), tag)
            .ok()?;
        serde_json::from_slice(&body).ok()
    }
}
