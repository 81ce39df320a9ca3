//! ML-KEM-768 of FIPS 203. As everywhere here, the randomness is an argument. Spec: hybrid.

use ml_kem::kem::{Decapsulate, KeyExport};
use ml_kem::{DecapsulationKey768, EncapsulationKey768};
use zeroize::Zeroize;

use super::{Key, Suite};
use crate::identity::PublicKey;

/// The length of an encapsulation key, in bytes.
pub const KEY_LEN: usize = 1_184;
/// The length of a ciphertext, in bytes.
pub const CIPHERTEXT_LEN: usize = 1_088;

/// The encapsulation key of the seed `d ‖ z`.
#[must_use]
pub fn encapsulation_key(seed: &[u8; 64]) -> [u8; KEY_LEN] {
    let secret = DecapsulationKey768::from_seed((*seed).into());
    secret.encapsulation_key().to_bytes().into()
}

/// The ciphertext and the shared secret for the random bytes `m`. `None`: the key fails the check of FIPS 203, 7.2.
#[must_use]
pub fn encapsulate(key: &[u8; KEY_LEN], m: &[u8; 32]) -> Option<([u8; CIPHERTEXT_LEN], Key)> {
    let key = EncapsulationKey768::new(key.into()).ok()?;
    let (ciphertext, mut shared) = key.encapsulate_deterministic(m.into());
    let secret = Key::new(shared.into());
    shared.zeroize();
    Some((ciphertext.into(), secret))
}

/// The shared secret. A wrong ciphertext gives one that nobody else has.
#[must_use]
pub fn decapsulate(seed: &[u8; 64], ciphertext: &[u8; CIPHERTEXT_LEN]) -> Key {
    let mut shared = DecapsulationKey768::from_seed((*seed).into()).decapsulate(ciphertext.into());
    let secret = Key::new(shared.into());
    shared.zeroize();
    secret
}

/// The pair key of an exchange between the node that has asked and the one that has answered. Spec HYB-7.
#[must_use]
pub fn pair_key<C: Suite>(
    shared: &Key,
    [asker, answerer]: [&PublicKey; 2],
    key_hash: &[u8; 32],
    ciphertext: &[u8; CIPHERTEXT_LEN],
) -> Key {
    let ciphertext_hash = C::sha256(&[ciphertext]);
    let parts: [&[u8]; 5] = [
        b"ToM1-kem",
        asker.as_bytes(),
        answerer.as_bytes(),
        key_hash,
        &ciphertext_hash,
    ];
    Key::new(C::hmac(shared.as_bytes(), &parts))
}
