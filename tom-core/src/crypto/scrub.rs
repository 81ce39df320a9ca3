//! Wipes the stack after secrets were used. A move leaves its bytes on the stack. A later move of a
//! value with unused bytes (an empty `Option`, a vector's spare capacity) could carry them into a
//! table.

/// How many bytes to overwrite: the stack depth of a seal, a decryption or a handshake.
const DEPTH: usize = if cfg!(feature = "heap") { 8_192 } else { 2_048 };

/// Overwrites the stack that the preceding calls used. Spec CON-9.
#[inline(never)]
pub(crate) fn scrub() {
    core::hint::black_box(&mut [0u8; DEPTH]);
}
