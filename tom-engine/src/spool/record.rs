//! The record of a message that waits in the store: a head, for an incoming one its neighbour and trace, and the payload.
//!
//! | bytes | field |
//! |---:|---|
//! | 1 | layout, 1 |
//! | 32 | the recipient or the sender |
//! | 8 | expiry, in Unix seconds, little-endian |
//! | 4 | length of the payload, little-endian |
//! | 1 | class |
//! | 1 | flags |
//! | 4 | the port, if the flags say so |

use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::UnixTime;
use tom_core::wire::{Class, port};
use zeroize::Zeroizing;

use crate::Port;

/// The kinds of these records. They are restored after the core's.
pub(super) const OUTGOING: u8 = 0x80;
pub(super) const INCOMING: u8 = 0x81;

pub(super) const MAX_HEAD_LEN: usize = HEAD_LEN + 4;
const HEAD_LEN: usize = 47;
const LAYOUT: u8 = 1;

pub(super) const TRACE: u8 = 1;
pub(super) const IN_SESSION: u8 = 2;
pub(super) const LATE: u8 = 4;
pub(super) const QUIET: u8 = 8;
const HAS_PORT: u8 = 16;
/// An incoming message was hybrid, or an outgoing one has to be.
pub(super) const HYBRID: u8 = 32;
/// An outgoing message does not wait for a pair key.
pub(super) const ANY_PROTECTION: u8 = 64;
/// The application has chosen the lifetime of an outgoing message.
pub(super) const CHOSEN_LIFE: u8 = 128;

#[derive(Clone, Copy, Debug)]
pub(super) struct Head {
    pub(super) party: PublicKey,
    pub(super) port: Port,
    pub(super) expiry: UnixTime,
    pub(super) len: u32,
    pub(super) class: Class,
    pub(super) flags: u8,
}

/// Checking a key costs more than all else that is done with a message, so a known one is only compared.
pub(super) fn read_key(bytes: &[u8; 32], likely: Option<PublicKey>) -> Option<PublicKey> {
    let known = likely.filter(|key| key.as_bytes() == bytes);
    known.or_else(|| PublicKey::from_bytes(*bytes).ok())
}

impl Head {
    pub(super) fn write(self, extra: &[u8], payload: &[u8]) -> Zeroizing<Vec<u8>> {
        let (flag, port) = if self.port == Port::default() {
            (0, &[][..])
        } else {
            (HAS_PORT, &self.port.0.0[..])
        };
        let parts: [&[u8]; 8] = [
            &[LAYOUT],
            self.party.as_bytes(),
            &self.expiry.as_secs().to_le_bytes(),
            &self.len.to_le_bytes(),
            &[self.class as u8, self.flags | flag],
            port,
            extra,
            payload,
        ];
        parts.concat().into()
    }

    pub(super) fn read(record: &[u8], likely: Option<PublicKey>) -> Option<Self> {
        let (party, rest) = record.strip_prefix(&[LAYOUT])?.split_first_chunk()?;
        let (expiry, rest) = rest.split_first_chunk()?;
        let (len, &[class, flags, ref rest @ ..]) = rest.split_first_chunk()? else {
            return None;
        };
        let len = u32::from_le_bytes(*len);
        (len <= u16::MAX.into()).then_some(Self {
            party: read_key(party, likely)?,
            port: if flags & HAS_PORT == 0 {
                Port::default()
            } else {
                Port(port::Port(*rest.first_chunk()?))
            },
            expiry: UnixTime::from_secs(u64::from_le_bytes(*expiry)),
            len,
            class: Class::from_bits(class),
            flags,
        })
    }

    /// Reads a whole record: its head, what follows that, and the payload.
    pub(super) fn split(record: &[u8], party: PublicKey) -> Option<(Self, &[u8], &[u8])> {
        let head = Self::read(record, Some(party))?;
        let rest = record.get(
            if head.flags & HAS_PORT == 0 {
                HEAD_LEN
            } else {
                MAX_HEAD_LEN
            }..,
        )?;
        let (extra, payload) = rest.split_at(rest.len().checked_sub(head.len as usize)?);
        Some((head, extra, payload))
    }
}
