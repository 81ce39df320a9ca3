//! What a page says of its recovery key. Spec: devices, "Recovery".

use tom_core::identity::PublicKey;

const KEY_LEN: usize = 16;
const DATE_LEN: usize = 6;
const NO_KEY: [u8; KEY_LEN] = [0; _];

/// The key that can take a device from its owner by sending it a page, and the date that such a page has to exceed.
/// Only firmware with [`Pages`](crate::Pages) obeys it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Recovery(pub(crate) [u8; KEY_LEN + DATE_LEN]);

impl Recovery {
    /// For a page that is written at this Unix time. Without a key, the page removes the one that sends it.
    #[must_use]
    pub fn new(key: Option<&PublicKey>, unix_ms: u64) -> Self {
        let mut bytes = [0; _];
        if let Some(key) = key {
            bytes[..KEY_LEN].copy_from_slice(&key.as_bytes()[..KEY_LEN]);
        }
        bytes[KEY_LEN..].copy_from_slice(&unix_ms.to_le_bytes()[..DATE_LEN]);
        Self(bytes)
    }

    /// Whether this is the recovery key.
    #[must_use]
    pub fn names(&self, key: &PublicKey) -> bool {
        self.names_bytes(key.as_bytes())
    }

    pub(crate) fn names_bytes(&self, key: &[u8; 32]) -> bool {
        self.key().is_some_and(|start| key.starts_with(&start))
    }

    /// The start of the key.
    pub(crate) fn key(&self) -> Option<[u8; KEY_LEN]> {
        self.0.first_chunk().copied().filter(|it| *it != NO_KEY)
    }

    pub(crate) fn date(&self) -> u64 {
        let [.., a, b, c, d, e, f] = self.0;
        u64::from_le_bytes([a, b, c, d, e, f, 0, 0])
    }
}
