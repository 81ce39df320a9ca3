//! Keys of tables and their seeded hash.

/// The seed of a table's hash: a random secret of each node. It prevents strangers from choosing keys that collide.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub struct Seed2(pub [u64; 2]);

/// As wide as a slot number: no table has more buckets.
type Bits = u32;

/// A key's hash under one table's seed. A lookup and the insertion after it can share one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Hash(Bits);

impl Hash {
    /// The placeholder in unused cells.
    pub(super) const NONE: Self = Self(0);

    /// Spreads the hash over any number of buckets without a division.
    #[cfg(feature = "heap")]
    pub(super) const fn bucket(self, buckets: u32) -> usize {
        ((self.0 as u64 * buckets as u64) >> Bits::BITS) as usize
    }
}

/// The key by which a table looks up its entries. A newtype over an array hashes that array.
pub trait Key: Eq {
    /// The bytes that are hashed. Equal keys give equal bytes.
    fn hash_bytes(&self) -> impl AsRef<[u8]>;
}

/// An element of a table, which carries its own key.
pub trait Entry {
    /// The type of the key.
    type Key: Key;

    /// The key. It must not change while the entry is in a table.
    fn key(&self) -> Self::Key;

    /// Whether this node or its driver picks every stored key. No stranger can make such keys
    /// collide, so four-byte ones get a cheaper hash.
    #[doc(hidden)]
    #[must_use]
    fn has_local_keys() -> bool
    where
        Self: Sized,
    {
        false
    }
}

#[cfg(feature = "heap")]
impl Seed2 {
    /// SipHash-1-3 of the key's bytes, the lower half.
    pub(super) fn hash<K: Key>(&self, key: &K) -> Hash {
        let full = self.sip(key.hash_bytes().as_ref());
        Hash(full as Bits)
    }

    /// Multiplicative hashing, for [`Entry::has_local_keys`]. It spreads counters evenly.
    #[inline]
    pub(super) fn hash_local(&self, key: [u8; 4]) -> Hash {
        let Self([k0, _]) = *self;
        let spread = (u64::from(u32::from_le_bytes(key)) ^ k0).wrapping_mul(0x9E37_79B9_7F4A_7C15);
        Hash((spread >> (u64::BITS - Bits::BITS)) as Bits)
    }

    /// This is unrolled for each key length.
    #[inline(always)]
    fn sip(&self, bytes: &[u8]) -> u64 {
        let Self([k0, k1]) = *self;
        let mut v = [
            k0 ^ 0x736f_6d65_7073_6575,
            k1 ^ 0x646f_7261_6e64_6f6d,
            k0 ^ 0x6c79_6765_6e65_7261,
            k1 ^ 0x7465_6462_7974_6573,
        ];
        // The last word is padded with zeros and ends with the length.
        let mut rest = bytes;
        for _ in 0..=bytes.len() / 8 {
            let (now, later) = rest.split_at_checked(8).unwrap_or((rest, &[]));
            let mut word = 0;
            if let Some(whole) = now.first_chunk() {
                word = u64::from_le_bytes(*whole);
            } else {
                for (at, byte) in now.iter().enumerate() {
                    word |= u64::from(*byte) << (8 * at);
                }
            }
            if now.len() < 8 {
                word |= (bytes.len() as u64) << 56;
            }
            rest = later;
            let [_, _, _, v3] = &mut v;
            *v3 ^= word;
            round(&mut v);
            let [v0, ..] = &mut v;
            *v0 ^= word;
        }
        let [_, _, v2, _] = &mut v;
        *v2 ^= 0xff;
        for _ in 0..3 {
            round(&mut v);
        }
        let [v0, v1, v2, v3] = v;
        v0 ^ v1 ^ v2 ^ v3
    }
}

/// The round of SipHash.
#[cfg(feature = "heap")]
#[inline(always)]
fn round(v: &mut [u64; 4]) {
    let [mut v0, mut v1, mut v2, mut v3] = *v;
    v0 = v0.wrapping_add(v1);
    v1 = v1.rotate_left(13) ^ v0;
    v0 = v0.rotate_left(32);
    v2 = v2.wrapping_add(v3);
    v3 = v3.rotate_left(16) ^ v2;
    v0 = v0.wrapping_add(v3);
    v3 = v3.rotate_left(21) ^ v0;
    v2 = v2.wrapping_add(v1);
    v1 = v1.rotate_left(17) ^ v2;
    v2 = v2.rotate_left(32);
    *v = [v0, v1, v2, v3];
}

impl core::fmt::Debug for Seed2 {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.write_str("Seed2(..)")
    }
}

impl<const N: usize> Key for [u8; N] {
    fn hash_bytes(&self) -> impl AsRef<[u8]> {
        self
    }
}

impl Key for u32 {
    fn hash_bytes(&self) -> impl AsRef<[u8]> {
        self.to_le_bytes()
    }
}

impl Key for u64 {
    fn hash_bytes(&self) -> impl AsRef<[u8]> {
        self.to_le_bytes()
    }
}

#[cfg(test)]
mod tests {
    use super::Seed2;

    #[test]
    fn local_keys_spread_over_the_buckets() {
        let seed = Seed2([0x0123_4567_89AB_CDEF, 0]);
        for shift in 0..22 {
            let mut buckets = [0; 1_024];
            for n in 0..1_024_u32 {
                let hash = seed.hash_local((n << shift).to_le_bytes());
                *buckets.get_mut(hash.bucket(1_024)).unwrap() += 1;
            }
            assert!(buckets.iter().all(|len| *len <= 8), "{shift}");
        }
    }

    #[test]
    fn the_hash_is_siphash_1_3_at_every_length() {
        let bytes: [u8; 40] = core::array::from_fn(|i| (i * 37) as u8);
        for len in 0..=bytes.len() {
            let seed = Seed2([len as u64 + 1, u64::MAX - 5]);
            let bytes = bytes.get(..len).unwrap();
            let Seed2([k0, k1]) = seed;
            let expected = siphasher::sip::SipHasher13::new_with_keys(k0, k1).hash(bytes);
            assert_eq!(seed.sip(bytes), expected, "{len}");
        }
    }
}
