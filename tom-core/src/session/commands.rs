//! A device takes a command only while it is fresh, whatever its gateway replays or says of the time.
//! Spec DEV-24, DEV-25.
//!
//! The device's own handshake message is the challenge: all that the session carries was sealed after it. The counter
//! is checked like LoRaWAN's frame counter, and the deadline like Matter's timed interaction.

use super::Session;
use crate::config::Settings;
use crate::time::{Instant, Span};
use crate::wire::{ContentKind, KIND};

pub(super) const DEADLINE_LEN: usize = 3;
/// A sensor's firmware has no room for an owner's duties.
pub(crate) const CAN_OWN_DEVICES: bool = cfg!(any(feature = "heap", feature = "relay"));

const BYTES: u8 = ContentKind::Bytes as u8;
const COMMAND: u8 = 7;

pub(super) const fn owns_devices(config: &Settings) -> bool {
    config.serves_devices() || CAN_OWN_DEVICES && config.is_device
}

/// Makes a COMMAND of the BYTES of `len` at the start of `buf`. Returns the content's new length.
pub(super) fn put_deadline(buf: &mut [u8], len: usize, seconds: u64) -> Option<usize> {
    let (content, rest) = buf.split_at_mut_checked(len)?;
    let Some(first) = content.first_mut().filter(|it| **it & KIND == BYTES) else {
        return Some(len);
    };
    let [a, b, c, ..] = seconds.min((1 << (8 * DEADLINE_LEN)) - 1).to_le_bytes();
    *rest.first_chunk_mut()? = [a, b, c];
    *first ^= BYTES ^ COMMAND;
    Some(len + DEADLINE_LEN)
}

/// Makes BYTES of a COMMAND, and returns its deadline. The content then ends [`DEADLINE_LEN`] earlier.
fn take_deadline(content: &mut [u8]) -> Option<u32> {
    let ([first, ..], [a, b, c]) = content.split_last_chunk_mut()? else {
        return None;
    };
    (*first & KIND == COMMAND).then(|| {
        *first ^= BYTES ^ COMMAND;
        u32::from_le_bytes([*a, *b, *c, 0])
    })
}

/// The length of this node's own content as it was written, to which it returns.
pub(crate) fn without_deadline(content: &mut [u8]) -> usize {
    let has_one = CAN_OWN_DEVICES && take_deadline(content).is_some();
    content.len() - usize::from(has_one) * DEADLINE_LEN
}

impl Session {
    /// For how many seconds from its start the session may deliver a message with this expiry.
    pub(super) fn deadline(&self, now: Instant, unix: u64, expiry: u32) -> u64 {
        (self.age(now).as_secs() + u64::from(expiry) + 1).saturating_sub(unix)
    }

    /// Whether its peer has begun it, or has named this node as its owner. Spec DEV-1.
    pub(super) const fn peer_calls_in(&self) -> bool {
        !self.handshake.is_initiator() || self.has_deadlines
    }

    /// Whether a device has skipped to this counter, as after a reset. It then takes no command in this session.
    #[inline]
    pub(super) fn shows_reset(&self, n: u32) -> bool {
        CAN_OWN_DEVICES && self.has_deadlines && n > self.rx.highest().map_or(0, |it| it + 1)
    }
}

/// What a device remembers of the last command that it has taken.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LastCommand {
    sid: [u8; 4],
    n: u32,
    /// Any other session that began before this may carry earlier ones. In milliseconds, since a device's memory starts
    /// as zeros.
    fresh_from: u64,
}

impl LastCommand {
    pub(crate) const NONE: Self = Self {
        sid: [0; 4],
        n: 0,
        fresh_from: 0,
    };

    pub(crate) const fn barring_all(now: Instant) -> Self {
        Self {
            sid: [0; 4],
            n: 0,
            fresh_from: now.as_millis() + 1,
        }
    }

    /// Checks the owner's content with counter `n`, and returns its length as BYTES. `None`: it is a command that is
    /// late, or a later one may have run.
    pub(super) fn take(
        &mut self,
        now: Instant,
        session: &Session,
        n: u32,
        content: &mut [u8],
    ) -> Option<usize> {
        let deadline = take_deadline(content);
        let len = content.len() - deadline.map_or(0, |_| DEADLINE_LEN);
        if content.first().is_none_or(|it| it & KIND != BYTES) {
            return Some(len);
        }
        let life = Span::from_secs(deadline.unwrap_or(u32::MAX).into());
        let is_next = if session.sid.0 == self.sid {
            n > self.n
        } else {
            session.created.as_millis() >= self.fresh_from
        };
        if !is_next || now.since(session.created) >= life {
            return None;
        }
        *self = Self {
            sid: session.sid.0,
            n,
            ..Self::barring_all(now)
        };
        Some(len)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_example_of_the_specification_is_written_and_read() {
        let mut content = *b"\x81on...";
        assert_eq!(put_deadline(&mut content, 3, 40 + 19 + 1), Some(6));
        assert_eq!(content, [0x87, 0x6f, 0x6e, 0x3c, 0, 0]);
        assert_eq!(take_deadline(&mut content), Some(60));
        assert_eq!(content[..3], *b"\x81on");
    }

    #[test]
    fn other_contents_and_a_cut_command_stay_as_they_are() {
        let mut pad = *b"\x80back...";
        assert_eq!(put_deadline(&mut pad, 5, 60), Some(5));
        assert_eq!(without_deadline(&mut pad[..5]), 5);
        assert_eq!(take_deadline(&mut [0x87, 0, 0]), None);
    }
}
