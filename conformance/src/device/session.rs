//! The tester's end of a link's session. It seals under any counter. Spec: link-noise, "Data".

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use snow::HandshakeState;

use super::crypto::{Key, decrypt, encrypt, rekey};
use crate::craft::cat;

const LINK_DATA: u8 = 0xA3;
pub(super) const PER_KEY: u32 = 1 << 16;
/// A responder renews a session that has reached this counter. Spec NLK-18.
pub(super) const WORN: u32 = 14 * PER_KEY;

pub(super) struct Session {
    own_sid: Vec<u8>,
    pub(super) device_sid: Vec<u8>,
    pub(super) hash: Vec<u8>,
    sending: Key,
    receiving: Key,
    /// The counter of the next packet.
    pub(super) next: u32,
    /// The counters that the device has used.
    pub(super) received: BTreeSet<u32>,
}

fn key_at(first: &Key, n: u32) -> Result<Key> {
    (0..n / PER_KEY).try_fold(*first, |key, _| rekey(&key))
}

impl Session {
    pub(super) fn split(mut noise: HandshakeState, own_sid: &[u8], device_sid: &[u8]) -> Self {
        let (i2r, r2i) = noise.dangerously_get_raw_split();
        let (sending, receiving) = if noise.is_initiator() {
            (i2r, r2i)
        } else {
            (r2i, i2r)
        };
        Self {
            own_sid: own_sid.to_vec(),
            device_sid: device_sid.to_vec(),
            hash: noise.get_handshake_hash().to_vec(),
            sending,
            receiving,
            next: 0,
            received: BTreeSet::new(),
        }
    }

    pub(super) fn seal(&mut self, datagram: &[u8]) -> Result<Vec<u8>> {
        let packet = self.seal_at(self.next, datagram)?;
        self.next += 1;
        Ok(packet)
    }

    pub(super) fn seal_at(&self, n: u32, datagram: &[u8]) -> Result<Vec<u8>> {
        let key = key_at(&self.sending, n)?;
        let head = cat![[LINK_DATA], self.device_sid, n.to_le_bytes()];
        Ok(cat![head, encrypt(&key, n.into(), &head, datagram)?])
    }

    pub(super) fn owns(&self, packet: &[u8]) -> bool {
        packet.starts_with(&cat![[LINK_DATA], self.own_sid])
    }

    pub(super) fn open(&mut self, packet: &[u8]) -> Result<Vec<u8>> {
        let (head, sealed) = packet
            .split_at_checked(9)
            .context("a DATA is too short (NLK-13)")?;
        let n = u32::from_le_bytes(head[5..].try_into()?);
        let datagram = decrypt(&key_at(&self.receiving, n)?, n.into(), head, sealed);
        let datagram = datagram.context("a DATA does not authenticate (NLK-13)")?;
        let is_new = self.received.insert(n);
        ensure!(is_new, "two DATA have the counter {n} (NLK-13)");
        Ok(datagram)
    }
}
