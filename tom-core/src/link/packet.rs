//! The link's packets. They have fixed layouts, and integers are little endian. Spec NLK-1, NLK-2.
//!
//! ```text
//! INIT   0xA1 | sid_i 4 | noise message 1: 96 + flags 1, t_ms 7 | mac1 8       117 B
//! RESP   0xA2 | sid_r 4 | sid_i 4 | noise message 2: 48         | mac1 8        65 B
//! DATA   0xA3 | sid of the receiver 4 | n 4 | ciphertext | tag 16               25 B and the datagram
//! COOKIE 0xA4 | sid_i 4 | cookie 16 | difficulty 1                              22 B
//! INIT2  0xA5 | INIT without its first byte | cookie 16 | stamp 8              141 B
//! ```

use super::reject::Reject;

/// First byte of INIT.
pub const INIT: u8 = 0xA1;
/// First byte of RESP.
pub const RESP: u8 = 0xA2;
/// First byte of DATA.
pub const DATA: u8 = 0xA3;
/// First byte of COOKIE.
pub const COOKIE: u8 = 0xA4;
/// First byte of INIT2.
pub const INIT2: u8 = 0xA5;

/// The length in bytes of the payload of Noise message 1: `flags 1 | t_ms 7`.
pub const PAYLOAD_LEN: usize = 8;
/// The length of INIT in bytes.
pub const INIT_LEN: usize = 1 + 4 + 96 + PAYLOAD_LEN + MAC_LEN;
/// The length of RESP in bytes.
pub const RESP_LEN: usize = 1 + 4 + 4 + 48 + MAC_LEN;
/// The length of COOKIE in bytes.
pub const COOKIE_LEN: usize = 1 + 4 + 16 + 1;
/// The length of INIT2 in bytes.
pub(crate) const INIT2_LEN: usize = INIT_LEN + 16 + 8;
/// The number of bytes before the ciphertext in a DATA packet.
pub const DATA_HEAD: usize = 1 + 4 + 4;
/// The number of bytes that a DATA packet adds to a datagram.
pub const DATA_OVERHEAD: usize = DATA_HEAD + 16;
/// The length of the first MAC in bytes.
pub const MAC_LEN: usize = 8;
/// The buffer size that `poll` needs: the longest packet other than DATA with content.
pub const POLL_MAX: usize = INIT2_LEN;

/// The offset of Noise message 1 in INIT and INIT2.
pub(super) const NOISE1_AT: usize = 5;
/// The offset of Noise message 2 in RESP.
pub(super) const NOISE2_AT: usize = 9;

/// The id that one end chooses for a link session or handshake. It is unrelated to the `sid` of an
/// end-to-end session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LinkSid(pub [u8; 4]);

/// The first MAC of an INIT. The receiver also uses it to recognise repeats.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mac1(pub [u8; MAC_LEN]);

/// The cleartext fields of a packet whose length is valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Packet {
    /// Starts a handshake.
    Init {
        /// The initiator's id for the handshake.
        from: LinkSid,
        /// The packet's first MAC.
        mac1: Mac1,
    },
    /// Answers a handshake.
    Resp {
        /// The responder's id for the session.
        from: LinkSid,
        /// The initiator's id for the handshake.
        to: LinkSid,
        /// The packet's first MAC.
        mac1: Mac1,
    },
    /// A datagram in a session.
    Data {
        /// The receiver's id for the session.
        to: LinkSid,
        /// The packet's counter.
        n: u32,
    },
    /// The responder is busy, and asks for a retry with a cookie and a stamp.
    Cookie {
        /// The initiator's id for the handshake.
        to: LinkSid,
        /// The cookie to send back.
        cookie: [u8; 16],
        /// How many leading zero bits the stamp's hash needs.
        difficulty: u8,
    },
    /// Repeats an INIT with the cookie and the stamp.
    Init2 {
        /// The initiator's id for the handshake.
        from: LinkSid,
        /// The first MAC of the INIT inside.
        mac1: Mac1,
        /// The responder's cookie.
        cookie: [u8; 16],
        /// The proof of work.
        stamp: [u8; 8],
    },
}

/// Reads fields of known length one after another.
struct Fields<'a>(&'a [u8]);

impl Fields<'_> {
    fn take<const N: usize>(&mut self) -> Result<[u8; N], Reject> {
        let (field, rest) = self.0.split_first_chunk::<N>().ok_or(Reject::BadLength)?;
        self.0 = rest;
        Ok(*field)
    }

    fn skip(&mut self, n: usize) -> Result<&mut Self, Reject> {
        self.0 = self.0.get(n..).ok_or(Reject::BadLength)?;
        Ok(self)
    }
}

impl Packet {
    /// Parses the cleartext fields.
    ///
    /// # Errors
    /// [`Reject::UnknownPacket`] or [`Reject::BadLength`].
    pub fn parse(bytes: &[u8]) -> Result<Self, Reject> {
        let (kind, rest) = bytes.split_first().ok_or(Reject::BadLength)?;
        let mut fields = Fields(rest);
        let exactly = |len| {
            if bytes.len() == len {
                Ok(())
            } else {
                Err(Reject::BadLength)
            }
        };
        match *kind {
            INIT => {
                exactly(INIT_LEN)?;
                let from = LinkSid(fields.take()?);
                let mac1 = Mac1(fields.skip(96 + PAYLOAD_LEN)?.take()?);
                Ok(Self::Init { from, mac1 })
            }
            RESP => {
                exactly(RESP_LEN)?;
                let (from, to) = (LinkSid(fields.take()?), LinkSid(fields.take()?));
                let mac1 = Mac1(fields.skip(48)?.take()?);
                Ok(Self::Resp { from, to, mac1 })
            }
            DATA => {
                if bytes.len() < DATA_OVERHEAD {
                    return Err(Reject::BadLength);
                }
                let to = LinkSid(fields.take()?);
                let n = u32::from_le_bytes(fields.take()?);
                Ok(Self::Data { to, n })
            }
            COOKIE => {
                exactly(COOKIE_LEN)?;
                let to = LinkSid(fields.take()?);
                let cookie = fields.take()?;
                let [difficulty] = fields.take()?;
                Ok(Self::Cookie {
                    to,
                    cookie,
                    difficulty,
                })
            }
            INIT2 => {
                exactly(INIT2_LEN)?;
                let from = LinkSid(fields.take()?);
                let mac1 = Mac1(fields.skip(96 + PAYLOAD_LEN)?.take()?);
                let cookie = fields.take()?;
                let stamp = fields.take()?;
                Ok(Self::Init2 {
                    from,
                    mac1,
                    cookie,
                    stamp,
                })
            }
            _ => Err(Reject::UnknownPacket),
        }
    }

    /// The receiver's id for the packet's session or handshake, or `None` if the packet starts one.
    #[must_use]
    pub const fn to(&self) -> Option<LinkSid> {
        match self {
            Self::Init { .. } | Self::Init2 { .. } => None,
            Self::Resp { to, .. } | Self::Data { to, .. } | Self::Cookie { to, .. } => Some(*to),
        }
    }
}

/// Writes a COOKIE.
#[must_use]
pub(super) fn cookie(to: LinkSid, cookie: &[u8; 16], difficulty: u8) -> [u8; COOKIE_LEN] {
    let mut out = [0; COOKIE_LEN];
    put(&mut out, &[&[COOKIE], &to.0, cookie, &[difficulty]]);
    out
}

/// Concatenates `parts` at the start of `out`, and cuts off what does not fit.
pub(super) fn put(out: &mut [u8], parts: &[&[u8]]) {
    let bytes = parts.iter().flat_map(|part| part.iter());
    out.iter_mut().zip(bytes).for_each(|(to, from)| *to = *from);
}
