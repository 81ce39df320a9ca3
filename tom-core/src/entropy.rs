//! The node's random numbers. Each start takes one seed, and each concern gets its own labelled
//! stream, so a new draw in one concern does not shift the others. Spec: entropy.
//!
//! A stream is a fast-key-erasure generator, specified byte for byte:
//!
//! * start: `key = HMAC-SHA256(seed, "tom-drbg" | label)`
//! * a draw of `n <= 65536` bytes: the ChaCha20 keystream (RFC 8439) under `key` with an all-zero
//!   nonce from block 0; its first 32 bytes become the new `key`, the next `n` are the draw.
//!   A longer draw is several draws, all but the last of 65536 bytes.
//! * reseed: `key = HMAC-SHA256(key, "tom-reseed" | seed)`
//!
//! So neither a stolen state nor a bad later seed reveals earlier output. If the seed has a
//! [source](Seed::with_source), a stream is reseeded from that before each draw of bytes.

use core::fmt;

use chacha20::ChaCha20;
use chacha20::cipher::{KeyIvInit, StreamCipher};
use zeroize::ZeroizeOnDrop;

use crate::crypto::{Suite, Tom1, wipe};

/// The most bytes drawn under one key.
const DRAW_MAX: usize = 65_536;

/// 32 bytes from the platform's random generator. Use a fresh seed for every start, and never store
/// one. Spec ENT-1.
pub struct Seed([u8; 32], Option<Source>);

/// Fills its argument from the platform's random generator.
type Source = fn(&mut [u8; 32]);

impl Drop for Seed {
    fn drop(&mut self) {
        wipe(&mut self.0);
    }
}

impl ZeroizeOnDrop for Seed {}

impl Seed {
    /// Wraps 32 unpredictable bytes.
    #[must_use]
    pub const fn new(bytes: [u8; 32]) -> Self {
        Self(bytes, None)
    }

    /// Makes every stream of this seed mix in bytes from `source` before it draws a key or an id. A machine that is
    /// restored from a snapshot then repeats no key or id. If the source fails, it may leave its argument unchanged.
    ///
    /// Leave this out where a run must be repeatable. Spec ENT-5.
    #[must_use]
    pub const fn with_source(mut self, source: fn(&mut [u8; 32])) -> Self {
        self.1 = Some(source);
        self
    }

    /// A fingerprint that tells seeds apart without revealing them.
    #[cfg(feature = "driver-check")]
    pub(crate) fn print(&self) -> u64 {
        let [a, b, c, d, e, f, g, h, ..] = Tom1::hmac(&self.0, &[b"tom-driver-check"]);
        u64::from_le_bytes([a, b, c, d, e, f, g, h])
    }
}

impl fmt::Debug for Seed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Seed(..)")
    }
}

/// One stream of random bytes. A clone would draw the same secrets again, so it is `Clone` only
/// with the simulator's feature, for snapshots.
#[cfg_attr(feature = "sim-suites", derive(Clone))]
pub struct Drbg {
    key: [u8; 32],
    source: Option<Source>,
}

impl Drop for Drbg {
    fn drop(&mut self) {
        wipe(&mut self.key);
    }
}

impl ZeroizeOnDrop for Drbg {}

impl Drbg {
    /// The stream named `label` of this seed; streams with different labels are independent.
    #[must_use]
    pub fn new(seed: &Seed, label: &str) -> Self {
        let key = Tom1::hmac(&seed.0, &[b"tom-drbg", label.as_bytes()]);
        Self {
            key,
            source: seed.1,
        }
    }

    /// A placeholder that must be replaced before the first draw. It is all zero, so a static takes
    /// no flash.
    pub(crate) const fn unseeded() -> Self {
        Self {
            key: [0; 32],
            source: None,
        }
    }

    /// Mixes fresh entropy into the existing state. Spec ENT-2.
    pub fn reseed(&mut self, seed: &Seed) {
        self.key = Tom1::hmac(&self.key, &[b"tom-reseed", &seed.0]);
    }

    /// Draws a seed for other streams. The seed has the same [source](Seed::with_source) as this stream.
    #[must_use]
    pub fn seed(&mut self) -> Seed {
        Seed(self.array(), self.source)
    }

    /// Fills `out` with random bytes. Spec ENT-5.
    pub fn fill(&mut self, out: &mut [u8]) {
        if let Some(source) = self.source {
            let mut fresh = Seed::new([0; 32]);
            source(&mut fresh.0);
            self.reseed(&fresh);
        }
        self.expand(out);
    }

    /// Draws from the state alone. Spec ENT-3.
    fn expand(&mut self, out: &mut [u8]) {
        for draw in out.chunks_mut(DRAW_MAX) {
            let mut stream = ChaCha20::new(&self.key.into(), &[0; 12].into());
            self.key = [0; 32];
            stream.apply_keystream(&mut self.key);
            draw.fill(0);
            stream.apply_keystream(draw);
        }
    }

    /// `N` random bytes.
    #[must_use]
    pub fn array<const N: usize>(&mut self) -> [u8; N] {
        let mut out = [0; N];
        self.fill(&mut out);
        out
    }

    /// A random number, made of eight bytes in little-endian order. It is meant for jitter and choices, so the stream
    /// is not reseeded from its [source](Seed::with_source) first.
    #[must_use]
    pub fn next_u64(&mut self) -> u64 {
        let mut bytes = [0; 8];
        self.expand(&mut bytes);
        u64::from_le_bytes(bytes)
    }

    /// A random number below `bound`; 0 when `bound` is 0.
    ///
    /// Takes the high half of a 64 by 64 bit product. This always needs one draw, and its bias is
    /// below `bound / 2^64`.
    #[must_use]
    pub fn below(&mut self, bound: u64) -> u64 {
        let product = u128::from(self.next_u64()) * u128::from(bound);
        // The high half of a 128-bit product fits in 64 bits.
        (product >> 64) as u64
    }
}

impl fmt::Debug for Drbg {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Drbg(..)")
    }
}

#[cfg(test)]
mod tests;
