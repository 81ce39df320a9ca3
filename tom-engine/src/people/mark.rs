//! The few characters that tell two people of one name apart. Spec PRT-16.

use alloc::string::String;

use tom_core::identity::PublicKey;

/// z-base-32: the digits that people mistake least for each other.
pub(crate) const Z_BASE_32: &[u8; 32] = b"ybndrfg8ejkmcpqxot1uwisza345h769";
const BITS_PER_DIGIT: u32 = 5;

fn first_digits(address: &PublicKey, count: u32) -> String {
    let bits = u64::from_be_bytes(address.handle().0);
    let digit = |place: u32| {
        let leading = bits >> (u64::BITS - BITS_PER_DIGIT * place);
        char::from(Z_BASE_32[leading as usize % Z_BASE_32.len()])
    };
    (1..=count).map(digit).collect()
}

/// It proves nothing, since a key with a given mark is found in a second.
#[must_use]
pub fn mark(address: &PublicKey) -> String {
    first_digits(address, 4)
}

pub(super) fn long_mark(address: &PublicKey) -> String {
    first_digits(address, 12)
}
