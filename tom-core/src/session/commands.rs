//! A device takes a command only while it is fresh, whatever its gateway replays or says of the time.
//! Spec DEV-24, DEV-25, DEV-28.
//!
//! The device's own handshake message is the challenge: all that the session carries was sealed after it. The counter
//! is checked like LoRaWAN's frame counter, and the deadline like Matter's timed interaction.

use super::{Contact, Session};
use crate::config::Settings;
use crate::flow::Outgoing;
use crate::time::{Instant, Span};
use crate::wire::{ContentKind, KIND};

/// What a COMMAND has behind its payload: [`Issued`], and the deadline.
pub(super) const TRAILER_LEN: usize = 7;
const MAX_DEADLINE: u64 = (1 << 24) - 1;
/// A sensor's firmware has no room for an owner's duties.
pub(crate) const CAN_OWN_DEVICES: bool = cfg!(any(feature = "heap", feature = "relay"));

const BYTES: u8 = ContentKind::Bytes as u8;
const COMMAND: u8 = 7;

pub(super) const fn owns_devices(config: &Settings) -> bool {
    cfg!(feature = "heap") || CAN_OWN_DEVICES && config.is_device
}

/// When the owner's application has written a command, in 32nds of a second. It wraps around, and 0 is unknown. The
/// lowest bit says that the owner may have been put back since. Spec DEV-28.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Issued(pub(crate) u32);

impl Issued {
    pub(crate) const UNKNOWN: Self = Self(0);
    const RESTORED: u32 = 1;

    pub(crate) fn new(unix_ms: u64, latest: Self) -> Self {
        let now = Self((unix_ms.wrapping_mul(4) / 125) as u32 & !Self::RESTORED);
        now.or_later(latest.next())
    }

    const fn next(self) -> Self {
        match self {
            Self::UNKNOWN => self,
            Self(time) => Self((time | Self::RESTORED).wrapping_add(1)),
        }
    }

    pub(crate) const fn restored(self) -> Self {
        Self(self.0 | Self::RESTORED)
    }

    const fn is_before(self, other: Self) -> bool {
        other.0 != 0 && other.0.wrapping_sub(self.0).cast_signed() > 0
    }

    pub(super) const fn or_later(self, other: Self) -> Self {
        if self.0 == 0 || self.is_before(other) {
            other
        } else {
            self
        }
    }
}

impl Contact {
    /// Later commands to it are issued after this time, even if the clock has gone back. Spec DEV-28.
    #[inline]
    pub(crate) fn note_issued(&mut self, issued: Issued) {
        if let Some(latest) = Outgoing::issued_to(self).filter(|_| issued != Issued::UNKNOWN) {
            *latest = latest.or_later(issued);
        }
    }
}

/// Makes a COMMAND of the BYTES of `len` at the start of `buf`. Returns the content's new length.
pub(super) fn put_trailer(
    buf: &mut [u8],
    len: usize,
    issued: Issued,
    seconds: u64,
) -> Option<usize> {
    let (content, rest) = buf.split_at_mut_checked(len)?;
    let Some(first) = content.first_mut().filter(|it| **it & KIND == BYTES) else {
        return Some(len);
    };
    let trailer = seconds.min(MAX_DEADLINE) << 32 | u64::from(issued.0);
    let [trailer @ .., _] = trailer.to_le_bytes();
    *rest.first_chunk_mut()? = trailer;
    *first ^= BYTES ^ COMMAND;
    Some(len + TRAILER_LEN)
}

/// Makes BYTES of a COMMAND, and returns its trailer. The content then ends [`TRAILER_LEN`] earlier.
fn take_trailer(content: &mut [u8]) -> Option<(Issued, u32)> {
    let ([first, ..], [issued @ .., a, b, c]) = content.split_last_chunk_mut::<TRAILER_LEN>()?
    else {
        return None;
    };
    (*first & KIND == COMMAND).then(|| {
        *first ^= BYTES ^ COMMAND;
        let deadline = u32::from_le_bytes([*a, *b, *c, 0]);
        (Issued(u32::from_le_bytes(*issued)), deadline)
    })
}

/// The length of this node's own content as it was written, to which it returns.
pub(crate) fn without_trailer(content: &mut [u8]) -> usize {
    let has_one = CAN_OWN_DEVICES && take_trailer(content).is_some();
    content.len() - usize::from(has_one) * TRAILER_LEN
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
#[repr(Rust, packed)]
pub(crate) struct LastCommand {
    sid: [u8; 4],
    n: u32,
    pub(crate) issued: Issued,
    /// Any other session that began before this may carry earlier ones. In milliseconds, since a device's memory starts
    /// as zeros. An eighth byte would make every node eight bytes larger.
    fresh_from: [u8; 7],
}

impl LastCommand {
    pub(crate) const NONE: Self = Self {
        sid: [0; 4],
        n: 0,
        issued: Issued::UNKNOWN,
        fresh_from: [0; 7],
    };

    pub(crate) const fn bar_all(&mut self, now: Instant) {
        self.sid = [0; 4];
        let [low @ .., _] = (now.as_millis() + 1).to_le_bytes();
        self.fresh_from = low;
    }

    /// Checks the owner's content with counter `n`, and returns its length as BYTES, and whether it is a command that
    /// has to be declined. `None`: it is late, or stale in this session. It `expires` by this device's own time.
    pub(super) fn take(
        &mut self,
        now: Instant,
        expires: Instant,
        config: &Settings,
        session: &Session,
        n: u32,
        content: &mut [u8],
    ) -> Option<(usize, bool)> {
        let trailer = take_trailer(content);
        let len = content.len() - trailer.map_or(0, |_| TRAILER_LEN);
        if content.first().is_none_or(|it| it & KIND != BYTES) {
            return Some((len, false));
        }
        let (issued, deadline) = trailer.unwrap_or((Issued::UNKNOWN, u32::MAX));
        let life = Span::from_secs(deadline.into());
        let is_next = if session.sid.0 == self.sid {
            n > self.n
        } else {
            let [a, b, c, d, e, f, g] = self.fresh_from;
            session.created.as_millis() >= u64::from_le_bytes([a, b, c, d, e, f, g, 0])
        };
        if !is_next || now.since(session.created) >= life {
            return None;
        }
        let is_overtaken = if { self.issued } == Issued::UNKNOWN {
            let is_owner_behind =
                trailer.is_some() && session.created.plus(life) > expires.plus(config.skew);
            (issued == issued.restored() || is_owner_behind) && !config.keeps_records()
        } else {
            issued != Issued::UNKNOWN && issued.is_before(self.issued)
        };
        if is_overtaken {
            return Some((len, true));
        }
        self.bar_all(now);
        (self.sid, self.n) = (session.sid.0, n);
        if issued != Issued::UNKNOWN {
            self.issued = Issued(issued.0 & !Issued::RESTORED);
        }
        Some((len, false))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // Covers: DEV-24, DEV-25
    #[test]
    fn the_example_of_the_specification_is_written_and_read() {
        let mut content = *b"\x81on.......";
        let issued = Issued(0x0102_0304);
        assert_eq!(put_trailer(&mut content, 3, issued, 40 + 19 + 1), Some(10));
        assert_eq!(content, [0x87, 0x6f, 0x6e, 4, 3, 2, 1, 0x3c, 0, 0]);
        assert_eq!(take_trailer(&mut content), Some((issued, 60)));
        assert_eq!(content[..3], *b"\x81on");
    }

    #[test]
    fn other_contents_and_a_cut_command_stay_as_they_are() {
        let mut pad = *b"\x80back...";
        assert_eq!(put_trailer(&mut pad, 5, Issued::UNKNOWN, 60), Some(5));
        assert_eq!(without_trailer(&mut pad[..5]), 5);
        assert_eq!(take_trailer(&mut [0x87, 0, 0, 0, 0, 0, 0]), None);
    }

    #[test]
    fn commands_of_one_moment_are_issued_one_after_the_other() {
        let first = Issued::new(2_000, Issued::UNKNOWN);
        assert_eq!(first, Issued(64));
        assert_eq!(Issued::new(2_000, first), Issued(66));
        assert_eq!(Issued::new(2_000, first.restored()), Issued(66));
        assert_eq!(Issued::new(3_000, first), Issued(96));
    }
}
