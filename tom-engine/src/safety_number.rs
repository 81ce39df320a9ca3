//! The digits that two people compare. Spec: identity, "Safety number".

use alloc::string::String;

use tom_core::identity::PublicKey;

use crate::api::{RequestError, reply};
use crate::wire::{hash, prefix};

const LABEL: &[u8] = b"tom-verify";
const DIGITS: u8 = 60;

/// Spec IDN-11.
pub(crate) fn between(
    own: &PublicKey,
    other: &PublicKey,
) -> Result<reply::SafetyNumber, RequestError> {
    if own == other {
        return Err(RequestError::input(
            "that is your own address; a safety number is between two people",
        ));
    }
    let lower = own.as_bytes().min(other.as_bytes());
    let higher = own.as_bytes().max(other.as_bytes());
    let mut digits = String::new();
    for position in 0..DIGITS {
        let hash = hash(&[LABEL, &[position], lower, higher]);
        let digit = u32::from_le_bytes(prefix(&hash)) % 10;
        digits.push(char::from(b'0' + digit as u8));
    }
    Ok(reply::SafetyNumber { digits })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::key;

    // Covers: IDN-11
    #[test]
    fn both_ends_get_the_number_of_the_worked_example() {
        let (a, b) = (key(0x11), key(0x22));
        let expected = "369383292099633018124207768964176869215816873317366830740669";
        assert_eq!(between(&a, &b).unwrap().digits, expected);
        assert_eq!(between(&b, &a).unwrap().digits, expected);
    }
}
