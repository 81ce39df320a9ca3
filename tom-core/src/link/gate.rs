//! The checks that a packet must pass before it may cost a key agreement. Spec NLK-5 to NLK-10,
//! NLK-23.
//!
//! The gate checks every packet's format. For a handshake it also checks the first MAC, which costs
//! one hash and shows that the sender knows the receiver's key. Once the handshake budget is used
//! up, the gate answers only with COOKIE. The sender must then return the cookie, which validates
//! its address, and a stamp, which is a proof of work.

use core::marker::PhantomData;

use subtle::ConstantTimeEq;

use super::packet::{COOKIE_LEN, INIT, INIT_LEN, MAC_LEN, Mac1, Packet, RESP_LEN, cookie};
use super::reject::Reject;
use super::rules::{COOKIE_SECRET_LIFE, DIFFICULTY_MAX, DIFFICULTY_SLACK};
use super::stamp;
use crate::crypto::{Key, Suite, Tom1};
use crate::entropy::{Drbg, Seed};
use crate::identity::XPublic;
use crate::time::{Instant, Span};

/// How many validated handshakes are remembered, so that each passes only once.
const RECENT: usize = 32;

/// A node's rate limit for handshakes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GateConfig {
    /// The largest burst of handshakes accepted without cookies.
    pub burst: u16,
    /// The sustained rate of handshakes per second. Each costs four key agreements.
    pub per_second: u16,
}

impl GateConfig {
    /// For a computer: 32 at once, 32 per second, about 2 % of one core.
    pub const COMPUTER: Self = Self {
        burst: 32,
        per_second: 32,
    };
    /// For a microcontroller: 4 at once, one per second.
    pub const MCU: Self = Self {
        burst: 4,
        per_second: 1,
    };
}

/// A token bucket.
#[derive(Debug)]
struct Bucket {
    /// Thousandths of a token.
    milli: u64,
}

impl Bucket {
    fn refill(&mut self, config: GateConfig, elapsed: Span) {
        let more = elapsed
            .as_millis()
            .saturating_mul(u64::from(config.per_second));
        self.milli = self
            .milli
            .saturating_add(more)
            .min(u64::from(config.burst) * 1_000);
    }

    fn take(&mut self) -> bool {
        match self.milli.checked_sub(1_000) {
            Some(rest) => {
                self.milli = rest;
                true
            }
            None => false,
        }
    }
}

/// Filters incoming packets for all of a node's Noise links.
#[derive(Debug)]
pub struct Gate<C: Suite = Tom1> {
    config: GateConfig,
    drbg: Drbg,
    mac_key: Key,
    now: Instant,
    secret: Key,
    secret_before: Key,
    secret_since: Instant,
    /// The budget for handshakes from unvalidated addresses.
    open: Bucket,
    /// The budget for handshakes with cookie and stamp. A flood of other handshakes cannot drain
    /// it.
    validated: Bucket,
    difficulty: u8,
    /// Whether `validated` ran out since the difficulty was last adjusted.
    starved: bool,
    stepped: Instant,
    recent: [Option<Mac1>; RECENT],
    recent_at: usize,
    suite: PhantomData<C>,
}

/// The gate's verdict on a packet.
#[derive(Debug)]
#[must_use]
pub enum Admit<'b> {
    /// Pass the packet to [`NoiseLink::handle`](super::NoiseLink::handle).
    Pass(Admitted<'b>),
    /// Send this COOKIE to the packet's source. It is shorter than the packet (NLK-23).
    Reply([u8; COOKIE_LEN]),
    /// Drop the packet, for this reason.
    Drop(Reject),
}

/// A packet that passed the gate.
#[derive(Debug)]
pub struct Admitted<'b> {
    pub(super) packet: Packet,
    pub(super) bytes: &'b mut [u8],
}

impl Admitted<'_> {
    /// The cleartext fields. A driver with many links uses them to find the right one.
    #[must_use]
    pub const fn packet(&self) -> &Packet {
        &self.packet
    }
}

/// The key of the first MAC for packets to `receiver`. Spec NLK-5.
pub(super) fn mac_key<C: Suite>(receiver: &XPublic) -> Key {
    Key::new(C::sha256(&[b"tom-mac1", &receiver.0]))
}

/// The first MAC over `parts`. Spec NLK-5.
pub(super) fn mac1<C: Suite>(key: &Key, parts: &[&[u8]]) -> Mac1 {
    let mac = C::hmac(key.as_bytes(), parts);
    Mac1(mac.first_chunk().copied().unwrap_or_default())
}

impl<C: Suite> Gate<C> {
    /// Creates the gate of the node whose X25519 key is `own`. It draws from the stream
    /// "link-gate".
    #[must_use]
    pub fn new(own: &XPublic, config: GateConfig, seed: &Seed, now: Instant) -> Self {
        let mut drbg = Drbg::new(seed, "link-gate");
        let full = || Bucket {
            milli: u64::from(config.burst) * 1_000,
        };
        Self {
            config,
            mac_key: mac_key::<C>(own),
            now,
            secret: Key::new(drbg.array()),
            secret_before: Key::new(drbg.array()),
            secret_since: now,
            drbg,
            open: full(),
            validated: full(),
            difficulty: 0,
            starved: false,
            stepped: now,
            recent: [None; RECENT],
            recent_at: 0,
            suite: PhantomData,
        }
    }

    /// Checks a packet. `source` is the sender's address in any encoding, as long as it is the same
    /// for all of that sender's packets. It may be empty if the medium has only one sender.
    pub fn admit<'b>(&mut self, now: Instant, source: &[u8], bytes: &'b mut [u8]) -> Admit<'b> {
        let packet = match Packet::parse(bytes) {
            Ok(packet) => packet,
            Err(reject) => return Admit::Drop(reject),
        };
        let verdict = match &packet {
            Packet::Data { .. } | Packet::Cookie { .. } => Ok(None),
            Packet::Resp { mac1, .. } => self.check_mac(bytes, RESP_LEN, *mac1).map(|()| None),
            Packet::Init { mac1, .. } => self
                .check_mac(bytes, INIT_LEN, *mac1)
                .and_then(|()| self.first(now, source, &packet)),
            Packet::Init2 {
                mac1,
                cookie,
                stamp,
                ..
            } => self
                .check_mac(bytes, INIT_LEN, *mac1)
                .and_then(|()| self.second(now, source, &packet, *mac1, cookie, stamp)),
        };
        match verdict {
            Ok(None) => Admit::Pass(Admitted { packet, bytes }),
            Ok(Some(reply)) => Admit::Reply(reply),
            Err(reject) => Admit::Drop(reject),
        }
    }

    /// NLK-5, NLK-6: rejects a forged packet at the cost of one hash. `whole` is the length of an
    /// INIT or RESP including its MAC. The MAC does not cover the extra fields of INIT2.
    fn check_mac(&self, bytes: &[u8], whole: usize, mac: Mac1) -> Result<(), Reject> {
        let covered = bytes.get(1..whole - MAC_LEN).ok_or(Reject::BadLength)?;
        // The INIT inside an INIT2 keeps the MAC it was first sent with.
        let first = if whole == INIT_LEN {
            INIT
        } else {
            super::packet::RESP
        };
        // The key is public, so comparing in constant time would protect nothing.
        if mac1::<C>(&self.mac_key, &[&[first], covered]) == mac {
            Ok(())
        } else {
            Err(Reject::BadMac)
        }
    }

    /// NLK-7: an INIT passes while the budget lasts, then gets a COOKIE.
    fn first(
        &mut self,
        now: Instant,
        source: &[u8],
        packet: &Packet,
    ) -> Result<Option<[u8; COOKIE_LEN]>, Reject> {
        self.pass_time(now);
        if self.open.take() {
            return Ok(None);
        }
        Ok(self.reply(source, packet))
    }

    /// NLK-7, NLK-10: an INIT2 with a valid cookie and stamp passes once. Without a valid cookie it
    /// is treated as an INIT.
    fn second(
        &mut self,
        now: Instant,
        source: &[u8],
        packet: &Packet,
        mac1: Mac1,
        cookie: &[u8; 16],
        shown: &[u8; 8],
    ) -> Result<Option<[u8; COOKIE_LEN]>, Reject> {
        self.pass_time(now);
        if !self.is_cookie(source, cookie) {
            return self.first(now, source, packet);
        }
        let bits = stamp::bits::<C>(cookie, mac1, shown);
        if bits.saturating_add(DIFFICULTY_SLACK) < self.difficulty {
            return Ok(self.reply(source, packet));
        }
        if self.recent.contains(&Some(mac1)) {
            return Err(Reject::Repeated);
        }
        if !self.validated.take() {
            self.starved = true;
            return Err(Reject::Overloaded);
        }
        if let Some(slot) = self.recent.get_mut(self.recent_at) {
            *slot = Some(mac1);
            self.recent_at = (self.recent_at + 1) % RECENT;
        }
        Ok(None)
    }

    fn reply(&self, source: &[u8], packet: &Packet) -> Option<[u8; COOKIE_LEN]> {
        match packet {
            Packet::Init { from, .. } | Packet::Init2 { from, .. } => {
                let value = Self::cookie_of(&self.secret, source);
                Some(cookie(*from, &value, self.difficulty))
            }
            Packet::Resp { .. } | Packet::Data { .. } | Packet::Cookie { .. } => None,
        }
    }

    /// NLK-8.
    fn cookie_of(secret: &Key, source: &[u8]) -> [u8; 16] {
        let mac = C::hmac(secret.as_bytes(), &[source]);
        mac.first_chunk().copied().unwrap_or_default()
    }

    fn is_cookie(&self, source: &[u8], shown: &[u8; 16]) -> bool {
        let now = Self::cookie_of(&self.secret, source).ct_eq(shown);
        let before = Self::cookie_of(&self.secret_before, source).ct_eq(shown);
        (now | before).into()
    }

    fn pass_time(&mut self, now: Instant) {
        if now <= self.now {
            return;
        }
        let elapsed = now.since(self.now);
        self.now = now;
        self.open.refill(self.config, elapsed);
        self.validated.refill(self.config, elapsed);

        let age = now.since(self.secret_since);
        if age >= COOKIE_SECRET_LIFE {
            // After a long idle time the outgoing secret is too old to accept, so replace both.
            let fresh = Key::new(self.drbg.array());
            self.secret_before = if age >= COOKIE_SECRET_LIFE.times(2) {
                Key::new(self.drbg.array())
            } else {
                self.secret.clone()
            };
            self.secret = fresh;
            self.secret_since = now;
        }

        // Raise the difficulty while validated handshakes exceed their budget, and lower it
        // otherwise.
        let seconds = now.since(self.stepped).as_secs();
        if seconds > 0 {
            let down = u8::try_from(seconds).unwrap_or(u8::MAX);
            self.difficulty = if self.starved {
                (self.difficulty + 2).min(DIFFICULTY_MAX)
            } else {
                self.difficulty.saturating_sub(down)
            };
            self.starved = false;
            self.stepped = now;
        }
    }
}

#[cfg(test)]
mod tests;
