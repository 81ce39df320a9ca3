//! Whose messages a device takes. Spec: devices, "The owner".

use crate::identity::PublicKey;

/// So many bytes of a key take 2^128 tries to match, and the whole key would take twice the RAM.
const KEPT: usize = 16;

/// What a device keeps of a key.
pub(crate) type KeyStart = [u8; KEPT];

/// The node whose commands a device has to take, whatever strangers send it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Owner {
    key: KeyStart,
    pub(crate) is_alone: bool,
}

impl Owner {
    pub(crate) fn new(key: &PublicKey, is_alone: bool) -> Self {
        let key = key.as_bytes().first_chunk().copied().unwrap_or_default();
        Self { key, is_alone }
    }

    pub(crate) fn is(&self, sender: &PublicKey) -> bool {
        sender.as_bytes().first_chunk() == Some(&self.key)
    }
}
