//! The bytes of REJOIN and TIME that depend on the mesh's nonce, which the runner cannot know.
//! Spec: conformance-addons, "Sleeper".

use tom_core::crypto::{Suite, Tom1};

use crate::Not;
use crate::ask::{Ask, unclear};

pub(super) const REJOIN: u8 = 0x44;
const TIME: u8 = 0x46;
const GOT: u8 = 0x0A;
const FLAGS_AT: usize = 47;
const MAC_AT: usize = 56;

/// The mesh's own REJOINs.
pub(super) struct Rejoins {
    /// K of SLP-3, as the runner has derived it.
    key: [u8; 32],
    latest: Option<Vec<u8>>,
}

impl Rejoins {
    pub(super) fn new(ask: Ask<'_>) -> Result<Option<Self>, Not> {
        let key = ask.optional("guestKey", Ask::array)?;
        Ok(key.map(|key| Self { key, latest: None }))
    }

    /// Notes a REJOIN that has left, and turns it into what `air` shows.
    pub(super) fn mask(&mut self, record: &mut [u8]) {
        self.latest = Some(record.to_vec());
        let mac = Tom1::hmac(
            &self.key,
            &[&[REJOIN], &record[3..7], &record[FLAGS_AT..MAC_AT]],
        );
        if record[MAC_AT..] == mac[..8] {
            record[FLAGS_AT + 1..].fill(0);
        }
        record[3..7].fill(0);
    }

    /// Makes each GOT and TIME of a packet answer the latest REJOIN.
    pub(super) fn answer(&self, packet: &mut [u8]) -> Result<(), Not> {
        let mut rejoin = self
            .latest
            .clone()
            .ok_or_else(|| unclear("answers", "has no REJOIN"))?;
        rejoin[2] &= 0xF0;
        let digest = Tom1::sha256(&[b"tom-item", &rejoin]);
        let mut rest = packet.get_mut(5..).unwrap_or_default();
        while let Some(&mut len) = rest.split_off_first_mut()
            && let Some(record) = rest.split_off_mut(..usize::from(len))
        {
            if let [GOT | TIME, _, _, ..] = record {
                record[1..3].copy_from_slice(&digest[..2]);
            }
            if record.len() == 16 && record[0] == TIME {
                let mac = Tom1::hmac(&self.key, &[&[TIME], &record[3..8], &rejoin[MAC_AT..]]);
                for (byte, of_mac) in record[8..].iter_mut().zip(mac) {
                    *byte ^= of_mac;
                }
            }
        }
        Ok(())
    }
}
