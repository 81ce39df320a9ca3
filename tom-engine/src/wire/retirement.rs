//! A key's own word that it is no longer to be trusted. Spec: retirement, "The statement".

use alloc::string::String;
use alloc::vec::Vec;

use tom_core::identity::{Keys, PublicKey, Signature};

use super::{KEY_LEN, Reader, SIGNATURE_LEN};
use crate::people::Z_BASE_32;

const LABEL: &[u8] = b"ToM1-retire";
const LEN: usize = KEY_LEN + SIGNATURE_LEN;

const PREFIX: &str = "tom-retired:";
const BITS_PER_DIGIT: usize = 5;
const DIGITS: usize = (8 * LEN).div_ceil(BITS_PER_DIGIT);
/// This bounds the signatures that are checked for one text.
const MAX_CANDIDATES: usize = 8;

/// A statement whose signature has been verified.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Statement {
    key: PublicKey,
    signature: [u8; SIGNATURE_LEN],
}

impl Statement {
    #[must_use]
    pub fn sign(keys: &dyn Keys) -> Self {
        let key = *keys.public();
        let Signature(signature) = keys.sign(&[LABEL, key.as_bytes()].concat());
        Self { key, signature }
    }

    /// Spec RET-1.
    #[must_use]
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        let key = Self::claimed_key(bytes)?;
        let signature = *bytes.last_chunk()?;
        let signed = [LABEL, key.as_bytes()].concat();
        key.verify(&signed, &Signature(signature)).ok()?;
        Some(Self { key, signature })
    }

    /// The key that bytes of a statement's length name. It costs less than [`parse`](Self::parse), and proves nothing.
    pub(crate) fn claimed_key(bytes: &[u8]) -> Option<PublicKey> {
        (bytes.len() == LEN).then(|| Reader(bytes).key())?
    }

    #[must_use]
    pub const fn key(&self) -> PublicKey {
        self.key
    }

    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        [self.key.as_bytes(), &self.signature[..]].concat()
    }

    #[must_use]
    pub fn to_text(&self) -> String {
        let bytes = self.to_bytes();
        let bit = |at: usize| bytes.get(at / 8).map_or(0, |byte| byte >> (7 - at % 8) & 1);
        let digit = |place: usize| {
            let bits = (0..BITS_PER_DIGIT).map(|at| bit(place * BITS_PER_DIGIT + at));
            let value = bits.fold(0, |value, bit| value << 1 | bit);
            char::from(Z_BASE_32[usize::from(value)])
        };
        PREFIX.chars().chain((0..DIGITS).map(digit)).collect()
    }

    /// Whether a person has meant to paste a statement, even if it is damaged.
    #[must_use]
    pub fn is_meant(text: &str) -> bool {
        text.to_ascii_lowercase().contains(PREFIX)
    }

    /// The first valid statement in what a person has pasted or typed. Spec RET-2.
    #[must_use]
    pub fn find(text: &str) -> Option<Self> {
        let text = text.to_ascii_lowercase();
        let mut candidates = text.split(PREFIX).skip(1).take(MAX_CANDIDATES);
        candidates.find_map(Self::from_digits)
    }

    fn from_digits(text: &str) -> Option<Self> {
        let mut characters = text.bytes().filter(u8::is_ascii_alphanumeric);
        let mut bytes = [0; LEN];
        for place in 0..DIGITS {
            let character = characters.next()?;
            let value = Z_BASE_32.iter().position(|digit| *digit == character)?;
            for at in 0..BITS_PER_DIGIT {
                let bit = (value >> (BITS_PER_DIGIT - 1 - at) & 1) as u8;
                let at = place * BITS_PER_DIGIT + at;
                if let Some(byte) = bytes.get_mut(at / 8) {
                    *byte |= bit << (7 - at % 8);
                }
            }
        }
        Self::parse(&bytes)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Value;
    use tom_core::identity::SoftKeys;

    use super::*;
    use crate::api::Hex;

    fn statement() -> Statement {
        Statement::sign(&SoftKeys::from_seed([1; 32]))
    }

    // Covers: RET-2
    #[test]
    fn the_text_is_that_of_the_specification() {
        let chapter = include_str!("../../../spec/src/retirement.md");
        assert!(chapter.contains(&statement().to_text()));
    }

    // Covers: RET-1
    #[test]
    fn a_statement_with_any_bad_bit_or_another_length_is_refused() {
        let good = statement().to_bytes();
        assert_eq!(Statement::parse(&good), Some(statement()));
        for at in 0..8 * LEN {
            let mut bad = good.clone();
            bad[at / 8] ^= 1 << (at % 8);
            assert_eq!(Statement::parse(&bad), None);
        }
        assert!((0..LEN).all(|len| Statement::parse(&good[..len]).is_none()));
        assert_eq!(Statement::parse(&[&good[..], &[0]].concat()), None);
    }

    // Covers: RET-2
    #[test]
    fn the_vectors_for_statements_and_pasted_texts_pass() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../spec/retirement.json");
        let file: Value = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
        let bytes = |field: &Value| Some(field.as_str()?.parse::<Hex>().unwrap().0);
        let key_of = |found: Option<Statement>| found.map(|it| it.key().as_bytes().to_vec());
        for case in file["statements"].as_array().unwrap() {
            let parsed = Statement::parse(&bytes(&case["bytes"]).unwrap());
            assert_eq!(key_of(parsed), bytes(&case["key"]), "{case}");
            if let Some(seed) = bytes(&case["seed"]) {
                let signed = Statement::sign(&SoftKeys::from_seed(seed.try_into().unwrap()));
                assert!(parsed == Some(signed) && case["text"] == signed.to_text());
            }
        }
        for case in file["texts"].as_array().unwrap() {
            let found = Statement::find(case["text"].as_str().unwrap());
            assert_eq!(key_of(found), bytes(&case["key"]), "{case}");
        }
    }
}
