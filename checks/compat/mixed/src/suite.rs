//! Each release's own cryptography, except that a signature is a hash. Real ones would take most of a run.

#[derive(Clone, Copy)]
pub struct Cheap;

/// Keys that sign for [`Cheap`].
pub struct CheapKeys<K>(pub K);

macro_rules! suite {
    ($tom:ident) => {
        mod $tom {
            use ::$tom::crypto::{BadTag, Sealed, Suite, Tom1};
            use ::$tom::identity::{Keys, PublicKey, SharedSecret, Signature, WeakKey, XPublic};

            use super::{Cheap, CheapKeys};

            fn sign(key: &PublicKey, message: &[u8]) -> Signature {
                let mut bytes = [0; 64];
                bytes[..32].copy_from_slice(&Tom1::sha256(&[key.as_bytes(), message]));
                Signature(bytes)
            }

            impl<K: Keys> Keys for CheapKeys<K> {
                fn public(&self) -> &PublicKey {
                    self.0.public()
                }

                fn sign(&self, message: &[u8]) -> Signature {
                    sign(self.0.public(), message)
                }

                fn agree(&self, their: &XPublic) -> Result<SharedSecret, WeakKey> {
                    self.0.agree(their)
                }
            }

            impl Sealed for Cheap {}

            impl Suite for Cheap {
                fn is_signed(key: &PublicKey, message: &[u8], signature: &Signature) -> bool {
                    sign(key, message) == *signature
                }

                fn x25519(secret: &[u8; 32], public: &[u8; 32]) -> [u8; 32] {
                    Tom1::x25519(secret, public)
                }

                fn x25519_base(secret: &[u8; 32]) -> [u8; 32] {
                    Tom1::x25519_base(secret)
                }

                fn aead_seal(key: &[u8; 32], n: u64, ad: &[u8], buf: &mut [u8]) -> [u8; 16] {
                    Tom1::aead_seal(key, n, ad, buf)
                }

                fn aead_open(
                    key: &[u8; 32],
                    n: u64,
                    ad: &[u8],
                    buf: &mut [u8],
                    tag: &[u8; 16],
                ) -> Result<(), BadTag> {
                    Tom1::aead_open(key, n, ad, buf, tag)
                }

                fn sha256(parts: &[&[u8]]) -> [u8; 32] {
                    Tom1::sha256(parts)
                }

                fn hmac(key: &[u8; 32], parts: &[&[u8]]) -> [u8; 32] {
                    Tom1::hmac(key, parts)
                }
            }
        }
    };
}

suite!(old);
suite!(new);
