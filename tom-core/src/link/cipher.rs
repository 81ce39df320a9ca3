//! The two directions of a session: counters, keys and the replay window. Spec NLK-13 to NLK-17.

use super::packet::{DATA, DATA_HEAD, DATA_OVERHEAD, LinkSid, put};
use super::reject::Reject;
use super::rules::{KEY_PACKETS, LIFE_PACKETS, WINDOW};
use crate::crypto::{Key, Suite, TAG_LEN};

/// The sending direction. Spec NLK-13, NLK-14.
#[derive(Debug)]
pub(super) struct Tx {
    key: Key,
    n: u32,
}

/// Why a datagram was not sealed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TxError {
    /// Every counter of the session is used.
    Spent,
    /// The buffer is too short for the datagram and its overhead.
    Short,
}

impl Tx {
    pub(super) const fn new(key: Key) -> Self {
        Self { key, n: 0 }
    }

    /// Packets sent so far.
    pub(super) const fn count(&self) -> u32 {
        self.n
    }

    /// Seals the `len` bytes at `buf[DATA_HEAD..]` in place; returns the packet's length.
    pub(super) fn seal<C: Suite>(
        &mut self,
        to: LinkSid,
        buf: &mut [u8],
        len: usize,
    ) -> Result<usize, TxError> {
        if self.n >= LIFE_PACKETS {
            return Err(TxError::Spent);
        }
        let whole = len.checked_add(DATA_OVERHEAD).ok_or(TxError::Short)?;
        let packet = buf.get_mut(..whole).ok_or(TxError::Short)?;
        let (head, rest) = packet
            .split_first_chunk_mut::<DATA_HEAD>()
            .ok_or(TxError::Short)?;
        let (text, tag) = rest
            .split_last_chunk_mut::<TAG_LEN>()
            .ok_or(TxError::Short)?;
        if self.n > 0 && self.n.is_multiple_of(KEY_PACKETS) {
            self.key = self.key.next::<C>();
        }
        put(head, &[&[DATA], &to.0, &self.n.to_le_bytes()]);
        *tag = C::aead_seal(self.key.as_bytes(), u64::from(self.n), head, text);
        self.n += 1;
        Ok(whole)
    }
}

/// The receiving direction. Until a packet authenticates, nothing changes except that the next key
/// may be cached. Spec NLK-15, NLK-16.
#[derive(Debug)]
pub(super) struct Rx {
    /// The previous key, while the replay window still covers its packets.
    previous: Option<Key>,
    current: Key,
    /// Derived when a packet first claims to use it, then cached so that forgeries cause no further
    /// derivations.
    next: Option<Key>,
    /// `n / KEY_PACKETS` of the current key.
    key_epoch: u32,
    /// The highest counter received plus one, or 0 if there is none.
    upto: u32,
    /// Bit i: the counter `upto - 1 - i` was received.
    seen: u64,
}

impl Rx {
    pub(super) const fn new(key: Key) -> Self {
        Self {
            previous: None,
            current: key,
            next: None,
            key_epoch: 0,
            upto: 0,
            seen: 0,
        }
    }

    /// The highest counter received plus one.
    pub(super) const fn count(&self) -> u32 {
        self.upto
    }

    /// Decrypts a DATA packet in place, marks its counter as used, and returns its datagram.
    pub(super) fn open<'b, C: Suite>(
        &mut self,
        n: u32,
        packet: &'b mut [u8],
    ) -> Result<&'b mut [u8], Reject> {
        self.fresh(n)?;
        let (head, rest) = packet
            .split_first_chunk_mut::<DATA_HEAD>()
            .ok_or(Reject::BadLength)?;
        let (text, tag) = rest
            .split_last_chunk_mut::<TAG_LEN>()
            .ok_or(Reject::BadLength)?;
        let key = self.key_for::<C>(n)?;
        C::aead_open(key.as_bytes(), u64::from(n), head, text, tag).map_err(|_| Reject::BadTag)?;
        self.spend(n);
        Ok(text)
    }

    fn fresh(&self, n: u32) -> Result<(), Reject> {
        if n >= LIFE_PACKETS {
            return Err(Reject::TooFar);
        }
        match self.upto.checked_sub(n) {
            // Newer than everything so far.
            None | Some(0) => Ok(()),
            Some(back) if back > WINDOW => Err(Reject::Replay),
            Some(back) if self.seen >> (back - 1) & 1 == 1 => Err(Reject::Replay),
            Some(_) => Ok(()),
        }
    }

    fn key_for<C: Suite>(&mut self, n: u32) -> Result<&Key, Reject> {
        let key_epoch = n / KEY_PACKETS;
        if key_epoch == self.key_epoch {
            Ok(&self.current)
        } else if key_epoch == self.key_epoch + 1 {
            Ok(self.next.get_or_insert_with(|| self.current.next::<C>()))
        } else if key_epoch > self.key_epoch {
            Err(Reject::TooFar)
        } else {
            // An older counter gets here only if it is in the window, so its key still exists.
            self.previous.as_ref().ok_or(Reject::Replay)
        }
    }

    fn spend(&mut self, n: u32) {
        match self.upto.checked_sub(n) {
            Some(back) if back > 0 => self.seen |= 1u64.checked_shl(back - 1).unwrap_or(0),
            _ => {
                // The number of counters skipped.
                let ahead = n - self.upto;
                self.seen = self.seen.checked_shl(ahead + 1).unwrap_or(0) | 1;
                self.upto = n + 1;
            }
        }
        if n / KEY_PACKETS > self.key_epoch
            && let Some(next) = self.next.take()
        {
            self.previous = Some(core::mem::replace(&mut self.current, next));
            self.key_epoch += 1;
        }
        if self.upto >= self.key_epoch * KEY_PACKETS + WINDOW {
            self.previous = None;
        }
    }
}

#[cfg(test)]
mod tests;
