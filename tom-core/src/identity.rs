//! Identities: an Ed25519 key, its handle, its X25519 form and its text address. Spec: identity.

use core::fmt;
use core::str::FromStr;

use bech32::primitives::decode::CheckedHrpstring;
use bech32::{Bech32m, Hrp};
use curve25519_dalek::edwards::{CompressedEdwardsY, EdwardsPoint};
use curve25519_dalek::montgomery::MontgomeryPoint;
use ed25519_dalek::{Signer, SigningKey, VerifyingKey};
use sha2::{Digest, Sha512};
use subtle::ConstantTimeEq;
use zeroize::{Zeroize, ZeroizeOnDrop};

#[cfg(feature = "sim-suites")]
use crate::crypto::memo;
use crate::crypto::{Key, Suite, Tom1, sha256, wipe};

/// The human-readable part of an address.
const HRP: Hrp = Hrp::parse_unchecked("tom");

/// The version byte in front of the key in an address.
const ADDRESS_VERSION: u8 = 0;

/// The length of an address in characters: "tom1", 33 bytes in base 32, six of checksum.
pub const ADDRESS_LEN: usize = 63;

/// An Ed25519 public key that was checked: canonical, on the curve, not of small order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PublicKey([u8; 32]);

pub use crate::wire::Handle;

/// An X25519 public key: the Montgomery form of an identity, or an ephemeral key from the wire. It
/// can hold any 32 bytes. Key agreement rejects weak keys.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct XPublic(pub [u8; 32]);

/// An Ed25519 signature.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Signature(pub [u8; 64]);

/// The result of a key agreement, never all zero; wiped when dropped and never printed.
#[derive(Clone)]
pub struct SharedSecret([u8; 32]);

impl Drop for SharedSecret {
    fn drop(&mut self) {
        wipe(&mut self.0);
    }
}

impl ZeroizeOnDrop for SharedSecret {}

/// A public key of small order, not canonical, or not on the curve.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WeakKey;

/// A signature that fails strict verification.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BadSignature;

/// Why a string is not a valid address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum AddressError {
    /// The checksum does not match: the text has a typo or is not bech32m.
    Checksum,
    /// Valid bech32m with a prefix other than "tom".
    Prefix,
    /// An address version this software does not know.
    Version(u8),
    /// The wrong number of characters, or stray bits after the key.
    Length,
    /// The address holds a weak key.
    Key(WeakKey),
}

/// An identity's private key. The operations are blocking and deterministic, so a secure element
/// can implement them.
pub trait Keys {
    /// The identity these keys belong to.
    fn public(&self) -> &PublicKey;

    /// The Ed25519 signature of `message`.
    fn sign(&self, message: &[u8]) -> Signature;

    /// X25519 of the identity's key and `their` key.
    ///
    /// # Errors
    /// [`WeakKey`] when the result is all zero, that is when `their` key is of small order.
    fn agree(&self, their: &XPublic) -> Result<SharedSecret, WeakKey>;
}

/// Keys held in memory and wiped when dropped. They are `Clone` only for the simulator's snapshots.
/// The signing key is derived again for each signature, because signing is rare and small devices
/// never sign.
#[cfg_attr(feature = "sim-suites", derive(Clone))]
pub struct SoftKeys {
    seed: Key,
    agreement: SharedSecret,
    public: PublicKey,
}

/// Whether a field element (top bit ignored) is below p = 2^255 - 19, so that it has one encoding.
fn is_canonical(bytes: &[u8; 32]) -> bool {
    let [low, middle @ .., high] = bytes;
    *low < 0xed || *high & 0x7f != 0x7f || middle.iter().any(|byte| *byte != 0xff)
}

impl PublicKey {
    /// A constant that a test has validated.
    pub(crate) const fn known(bytes: [u8; 32]) -> Self {
        Self(bytes)
    }

    /// Validates 32 untrusted bytes as a key. Spec IDN-1.
    ///
    /// # Errors
    /// [`WeakKey`] when the bytes are not a canonical point, or one of small order.
    pub fn from_bytes(bytes: [u8; 32]) -> Result<Self, WeakKey> {
        #[cfg(feature = "sim-suites")]
        if let Some(key) =
            memo::recall(&[b"edpt", &bytes], || Some(Self::from_bytes(bytes).ok()?.0))
        {
            return key.map(Self).ok_or(WeakKey);
        }
        let point = CompressedEdwardsY(bytes).decompress().ok_or(WeakKey)?;
        if point.is_small_order() || !is_canonical(&bytes) {
            return Err(WeakKey);
        }
        Ok(Self(bytes))
    }

    /// The identity whose X25519 form is `x`; `sign` is its [`sign_bit`](Self::sign_bit).
    /// Spec IDN-5.
    ///
    /// # Errors
    /// [`WeakKey`] when `x` is not canonical, belongs to no Ed25519 key, or is of small order.
    #[cfg_attr(not(feature = "heap"), inline(never))]
    pub fn from_x(x: &XPublic, sign: bool) -> Result<Self, WeakKey> {
        #[cfg(feature = "sim-suites")]
        if let Some(key) = memo::recall(&[b"toed", &x.0, &[sign.into()]], || {
            Some(Self::from_x(x, sign).ok()?.0)
        }) {
            return key.map(Self).ok_or(WeakKey);
        }
        // Accept only the canonical encoding. Otherwise one sender could appear under several keys.
        let [.., high] = x.0;
        if high & 0x80 != 0 || !is_canonical(&x.0) {
            return Err(WeakKey);
        }
        let point = MontgomeryPoint(x.0)
            .to_edwards(u8::from(sign))
            .ok_or(WeakKey)?;
        if point.is_small_order() {
            return Err(WeakKey);
        }
        Ok(Self(point.compress().0))
    }

    /// The key's 32 bytes.
    #[must_use]
    pub const fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }

    /// The key's sign bit, which its X25519 form loses.
    #[must_use]
    pub const fn sign_bit(&self) -> bool {
        let [.., high] = self.0;
        high & 0x80 != 0
    }

    /// The identity with the same X25519 form and the given sign. If the key of one sign is valid,
    /// so is the other.
    #[must_use]
    pub(crate) const fn with_sign(mut self, sign: bool) -> Self {
        let [.., high] = &mut self.0;
        *high = *high & 0x7f | (sign as u8) << 7;
        self
    }

    /// The X25519 form. This costs a field inversion, so cache it if you need it often.
    #[must_use]
    pub fn to_x(&self) -> XPublic {
        #[cfg(feature = "sim-suites")]
        if let Some(Some(x)) = memo::recall(&[b"to_x", &self.0], || Some(self.to_x().0)) {
            return XPublic(x);
        }
        match CompressedEdwardsY(self.0).decompress() {
            Some(point) => XPublic(point.to_montgomery().0),
            // Unreachable, since the key was checked; agreement refuses the zero key.
            None => XPublic([0; 32]),
        }
    }

    /// The handle by which headers name this key.
    #[must_use]
    pub fn handle(&self) -> Handle {
        handle_of(&self.0)
    }

    /// The address as text, 63 lower-case characters. Spec IDN-8.
    #[must_use]
    pub fn to_address(&self) -> heapless::String<64> {
        let mut data = [ADDRESS_VERSION; 33];
        let [_, key @ ..] = &mut data;
        *key = self.0;
        let mut text = heapless::String::new();
        // Cannot fail: the capacity is above ADDRESS_LEN, which the tests pin.
        let _written = bech32::encode_lower_to_fmt::<Bech32m, _>(&mut text, HRP, &data);
        text
    }

    /// Verifies a signature strictly: canonical, no small-order points, no cofactor. Spec IDN-4.
    ///
    /// # Errors
    /// [`BadSignature`] if the signature is invalid.
    pub fn verify(&self, message: &[u8], signature: &Signature) -> Result<(), BadSignature> {
        #[cfg(feature = "sim-suites")]
        if let Some(answer) = memo::recall(&[b"sign", &self.0, &signature.0, message], || {
            self.verify(message, signature).ok().and(memo::VALID)
        }) {
            return answer.map(drop).ok_or(BadSignature);
        }
        VerifyingKey::from_bytes(&self.0)
            .and_then(|key| key.verify_strict(message, &signature.0.into()))
            .map_err(|_| BadSignature)
    }
}

/// The handle of a key that has not been validated.
pub(crate) fn handle_of(key: &[u8; 32]) -> Handle {
    let hash = sha256(&[b"tom-hdl", key]);
    Handle(hash.first_chunk().copied().unwrap_or_default())
}

impl FromStr for PublicKey {
    type Err = AddressError;

    /// Reads an address, all lower or all upper case. Spec IDN-7, IDN-8.
    fn from_str(text: &str) -> Result<Self, AddressError> {
        let decoded = CheckedHrpstring::new::<Bech32m>(text).map_err(|_| AddressError::Checksum)?;
        if decoded.hrp() != HRP {
            return Err(AddressError::Prefix);
        }
        let mut bytes = decoded.byte_iter();
        match bytes.next() {
            Some(ADDRESS_VERSION) => {}
            Some(other) => return Err(AddressError::Version(other)),
            None => return Err(AddressError::Length),
        }
        if text.len() != ADDRESS_LEN {
            return Err(AddressError::Length);
        }
        let mut key = [0; 32];
        for slot in &mut key {
            *slot = bytes.next().ok_or(AddressError::Length)?;
        }
        let key = Self::from_bytes(key).map_err(AddressError::Key)?;
        // The last character has one padding bit, which must be zero.
        if !key.to_address().eq_ignore_ascii_case(text) {
            return Err(AddressError::Length);
        }
        Ok(key)
    }
}

impl SharedSecret {
    /// Wraps the output of a key agreement. The check for zero runs in constant time. Spec IDN-3.
    ///
    /// # Errors
    /// [`WeakKey`] when it is all zero.
    pub fn new(mut bytes: [u8; 32]) -> Result<Self, WeakKey> {
        let secret = Self(bytes);
        bytes.zeroize();
        if secret.0.ct_eq(&[0; 32]).into() {
            return Err(WeakKey);
        }
        Ok(secret)
    }

    /// The secret's 32 bytes.
    #[must_use]
    pub const fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }
}

impl SoftKeys {
    /// The identity of a 32-byte secret seed (RFC 8032's private key). Spec IDN-2.
    #[must_use]
    pub fn from_seed(seed: [u8; 32]) -> Self {
        let seed = Key::new(seed);
        // SHA-512(seed)[..32]: the bytes RFC 8032 clamps into its own scalar.
        let mut hash: [u8; 64] = Sha512::digest(seed.as_bytes()).into();
        let agreement = SharedSecret(hash.first_chunk().copied().unwrap_or_default());
        wipe(&mut hash);
        let public = EdwardsPoint::mul_base_clamped(agreement.0).compress().0;
        Self {
            seed,
            agreement,
            public: PublicKey(public),
        }
    }
}

impl Keys for SoftKeys {
    fn public(&self) -> &PublicKey {
        &self.public
    }

    fn sign(&self, message: &[u8]) -> Signature {
        let signature = SigningKey::from_bytes(self.seed.as_bytes())
            .sign(message)
            .to_bytes();
        #[cfg(feature = "sim-suites")]
        memo::note(&[b"sign", &self.public.0, &signature, message], memo::VALID);
        Signature(signature)
    }

    fn agree(&self, their: &XPublic) -> Result<SharedSecret, WeakKey> {
        SharedSecret::new(Tom1::x25519(self.agreement.as_bytes(), &their.0))
    }
}

/// Lets a node share its keys, for example with its links.
impl<K: Keys + ?Sized> Keys for &K {
    fn public(&self) -> &PublicKey {
        (**self).public()
    }

    fn sign(&self, message: &[u8]) -> Signature {
        (**self).sign(message)
    }

    fn agree(&self, their: &XPublic) -> Result<SharedSecret, WeakKey> {
        (**self).agree(their)
    }
}

impl fmt::Display for PublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.to_address())
    }
}

impl fmt::Debug for PublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// Writes `name(hex)`.
fn hex(f: &mut fmt::Formatter<'_>, name: &str, bytes: &[u8]) -> fmt::Result {
    write!(f, "{name}(")?;
    for byte in bytes {
        write!(f, "{byte:02x}")?;
    }
    f.write_str(")")
}

impl fmt::Debug for XPublic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        hex(f, "XPublic", &self.0)
    }
}

impl fmt::Debug for Signature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        hex(f, "Signature", &self.0)
    }
}

impl fmt::Debug for SharedSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SharedSecret(..)")
    }
}

impl fmt::Debug for SoftKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "SoftKeys({})", self.public)
    }
}

impl fmt::Display for AddressError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Checksum => f.write_str("the address has a typing error"),
            Self::Prefix => f.write_str("the address does not begin with tom1"),
            Self::Version(version) => write!(f, "address version {version} is unknown"),
            Self::Length => f.write_str("the address has the wrong length"),
            Self::Key(WeakKey) => f.write_str("the key in the address must not be used"),
        }
    }
}

impl core::error::Error for AddressError {}

#[cfg(test)]
pub(crate) mod testing;
#[cfg(test)]
mod tests;
