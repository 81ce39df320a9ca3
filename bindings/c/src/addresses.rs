//! Addresses as text.

use std::collections::BTreeMap;
use std::ffi::c_char;
use std::net::SocketAddr;

use tom_core::identity::PublicKey;

use crate::errors::Result;
use crate::{TOM_ADDRESS_SIZE, TOM_ERR_ADDRESS, TOM_ERR_SOCKET_ADDRESS};

/// As many as a node has contacts.
const CAPACITY: usize = 1_024;

pub(crate) type Text = [c_char; TOM_ADDRESS_SIZE];

/// Caches conversions, since checking a key takes a square root on the curve. A full table starts afresh.
#[derive(Debug, Default)]
pub(crate) struct Addresses {
    keys: BTreeMap<Box<[u8]>, PublicKey>,
    texts: BTreeMap<PublicKey, Text>,
}

impl Addresses {
    /// Parses an address, and ignores an `@` and what follows it.
    pub(crate) fn key(&mut self, text: &[u8]) -> Result<PublicKey> {
        let (text, _) = split_peer(text);
        if let Some(key) = self.keys.get(text) {
            return Ok(*key);
        }
        let key = parse(text).ok_or(TOM_ERR_ADDRESS)?;
        Ok(remember(&mut self.keys, text.into(), key))
    }

    pub(crate) fn text(&mut self, key: PublicKey) -> Text {
        if let Some(text) = self.texts.get(&key) {
            return *text;
        }
        let mut text = [0; TOM_ADDRESS_SIZE];
        for (to, from) in text.iter_mut().zip(key.to_address().bytes()) {
            *to = c_char::from_ne_bytes([from]);
        }
        remember(&mut self.texts, key, text)
    }
}

fn remember<K: Ord, V: Copy>(table: &mut BTreeMap<K, V>, key: K, value: V) -> V {
    if table.len() == CAPACITY {
        table.clear();
    }
    table.insert(key, value);
    value
}

/// Splits `ADDRESS@REST`.
pub(crate) fn split_peer(text: &[u8]) -> (&[u8], &[u8]) {
    let mut parts = text.splitn(2, |byte| *byte == b'@');
    (
        parts.next().unwrap_or_default(),
        parts.next().unwrap_or_default(),
    )
}

/// Parses `IP:PORT,IP:PORT,...`.
pub(crate) fn socket_addresses(text: &[u8]) -> Result<Vec<SocketAddr>> {
    text.split(|byte| *byte == b',')
        .map(|part| parse(part).ok_or(TOM_ERR_SOCKET_ADDRESS))
        .collect()
}

fn parse<T: std::str::FromStr>(text: &[u8]) -> Option<T> {
    str::from_utf8(text).ok()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_cache_starts_afresh() {
        let mut table = (0..CAPACITY).map(|n| (n, n)).collect();
        remember(&mut table, CAPACITY, 7);
        assert_eq!(table, BTreeMap::from([(CAPACITY, 7)]));
    }
}
