//! ToM's cryptography: one cipher suite, the Noise IK handshake, and the values derived from it.
//!
//! Nothing here draws randomness. Every secret is an argument, including ephemeral keys, so a test
//! vector can reproduce every output. Spec: session, "Handshake"; conventions, "Functions".

use zeroize::{Zeroize, ZeroizeOnDrop};

use crate::identity::{PublicKey, Signature};

mod aad;
#[cfg(feature = "hybrid")]
#[doc(hidden)]
pub mod kem;
#[cfg(feature = "sim-suites")]
#[doc(hidden)]
pub mod memo;
#[doc(hidden)]
pub mod noise;
mod portable;
mod proof;
mod scrub;
mod tom1;

core::cfg_select! {
    all(feature = "simd", any(target_arch = "x86_64", target_arch = "aarch64")) => {
        mod simd;
        use simd as backend;
    }
    _ => {
        use portable as backend;
    }
}

pub use aad::{DataAad, data_aad, seal_prologue};
pub(crate) use backend::sha256;
#[doc(hidden)]
pub use proof::{ack_secret_bound, binding_sids, hedged_ephemeral, hybrid_agreement};
pub use proof::{ack_secret_seal, commit, verify_proof};
pub(crate) use scrub::scrub;
pub use tom1::Tom1;

#[cfg(feature = "sim-suites")]
pub use sealed::Sealed;

/// Turns the simulator's memo off for good, on every thread of this process. A driver calls this before it makes the
/// keys of a real node. Simulations in the same process then take longer, and give the same results.
#[doc(hidden)]
#[inline]
pub fn forbid_memo() {
    #[cfg(feature = "sim-suites")]
    memo::forbid();
}

/// The number of bytes that the AEAD adds to a plaintext.
pub const TAG_LEN: usize = 16;

pub(crate) mod sealed {
    /// Prevents other crates from adding suites. A second suite would split the network.
    pub trait Sealed {}
}

/// The primitives of one cipher suite. All functions are total and deterministic.
///
/// This trait is sealed. [`Tom1`] is the protocol's only suite. Spec: conventions, "Functions".
pub trait Suite: sealed::Sealed + Copy + 'static {
    /// X25519 of a secret scalar (clamped here) and a public u coordinate; all zero for a weak key.
    fn x25519(secret: &[u8; 32], public: &[u8; 32]) -> [u8; 32];

    /// The X25519 public key of a secret scalar.
    fn x25519_base(secret: &[u8; 32]) -> [u8; 32];

    /// Encrypts `buf` in place under nonce `n` and returns the tag over it and `ad`.
    fn aead_seal(key: &[u8; 32], n: u64, ad: &[u8], buf: &mut [u8]) -> [u8; TAG_LEN];

    /// Decrypts `buf` in place.
    ///
    /// # Errors
    /// [`BadTag`] if the tag does not match. `buf` is then unchanged.
    fn aead_open(
        key: &[u8; 32],
        n: u64,
        ad: &[u8],
        buf: &mut [u8],
        tag: &[u8; TAG_LEN],
    ) -> Result<(), BadTag>;

    /// The suite's hash of the concatenation of `parts`.
    fn sha256(parts: &[&[u8]]) -> [u8; 32];

    /// HMAC with the suite's hash over the concatenation of `parts`.
    fn hmac(key: &[u8; 32], parts: &[&[u8]]) -> [u8; 32];

    /// Whether `key` signed `message`, under strict verification. Spec IDN-4.
    fn is_signed(key: &PublicKey, message: &[u8], signature: &Signature) -> bool {
        key.verify(message, signature).is_ok()
    }
}

/// A ciphertext that does not authenticate under the key, nonce and associated data given.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BadTag;

/// Overwrites a secret. All secrets share this function, so that its code is not repeated wherever
/// a key is dropped. Spec CON-9.
#[inline(never)]
pub(crate) fn wipe(secret: &mut [u8]) {
    secret.zeroize();
}

/// A 32-byte symmetric key, wiped when dropped and never printed.
#[derive(Clone)]
pub struct Key([u8; 32]);

impl Drop for Key {
    fn drop(&mut self) {
        wipe(&mut self.0);
    }
}

impl ZeroizeOnDrop for Key {}

impl Zeroize for Key {
    fn zeroize(&mut self) {
        wipe(&mut self.0);
    }
}

impl Key {
    /// Wraps raw key bytes.
    #[must_use]
    pub const fn new(bytes: [u8; 32]) -> Self {
        Self(bytes)
    }

    /// The raw key bytes.
    #[must_use]
    pub const fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }

    /// The raw key bytes, for writing.
    pub(crate) const fn as_mut_bytes(&mut self) -> &mut [u8; 32] {
        &mut self.0
    }

    /// The key after this one: Noise `REKEY`, the first 32 bytes of 32 zeros sealed at n = 2^64 - 1.
    #[must_use]
    pub fn next<C: Suite>(&self) -> Self {
        let mut next = [0; 32];
        // Noise throws the tag away: the ciphertext of zeros is the new key.
        let _tag = C::aead_seal(&self.0, u64::MAX, &[], &mut next);
        Self(next)
    }
}

impl core::fmt::Debug for Key {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.write_str("Key(..)")
    }
}

#[cfg(test)]
mod tests;
