//! Reproducible random values. A change in the order of draws changes the generated files.

use rand_chacha::ChaCha8Rng;
use rand_core::{Rng, SeedableRng};

use super::{Peer, hex};

/// A generator whose seed is a name, padded with `fill`.
pub(crate) fn seeded(name: &str, fill: u8) -> ChaCha8Rng {
    let mut name = name.bytes();
    ChaCha8Rng::from_seed(std::array::from_fn(|_| name.next().unwrap_or(fill)))
}

/// Draws values from a generator.
pub(crate) trait Draw {
    fn rng(&mut self) -> &mut ChaCha8Rng;

    fn bytes(&mut self, len: usize) -> Vec<u8> {
        let mut bytes = vec![0; len];
        self.rng().fill_bytes(&mut bytes);
        bytes
    }

    fn array<const N: usize>(&mut self) -> [u8; N] {
        let mut bytes = [0; N];
        self.rng().fill_bytes(&mut bytes);
        bytes
    }

    /// At least `least` bytes, and fewer than `least + spread`.
    fn some_bytes(&mut self, least: usize, spread: u32) -> Vec<u8> {
        let len = least + self.below(spread) as usize;
        self.bytes(len)
    }

    fn hex(&mut self, len: usize) -> String {
        hex(&self.bytes(len))
    }

    fn hex_list(&mut self, count: usize, len: usize) -> Vec<String> {
        (0..count).map(|_| self.hex(len)).collect()
    }

    /// A number in `0..bound`.
    fn below(&mut self, bound: u32) -> u32 {
        ((u64::from(self.rng().next_u32()) * u64::from(bound)) >> 32) as u32
    }

    fn peer(&mut self) -> anyhow::Result<Peer> {
        Peer::from_seed(self.hex(32))
    }
}

impl Draw for ChaCha8Rng {
    fn rng(&mut self) -> &mut ChaCha8Rng {
        self
    }
}
