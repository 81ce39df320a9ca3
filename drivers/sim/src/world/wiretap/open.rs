//! Decrypts a SEAL with X25519 alone.

use std::marker::PhantomData;

use tom_core::crypto::noise::Read1;
use tom_core::crypto::{Suite, seal_prologue};
use tom_core::identity::{Keys, PublicKey, SharedSecret, Signature, WeakKey, XPublic};
use tom_core::wire::{Body, Envelope, Kind};

/// A node's keys, with the secret of one of its prekeys in place of the identity's.
struct WithPrekey<'a, K, C> {
    identity: &'a K,
    secret: &'a [u8; 32],
    suite: PhantomData<C>,
}

impl<K: Keys, C: Suite> Keys for WithPrekey<'_, K, C> {
    fn public(&self) -> &PublicKey {
        self.identity.public()
    }

    fn sign(&self, message: &[u8]) -> Signature {
        self.identity.sign(message)
    }

    fn agree(&self, their: &XPublic) -> Result<SharedSecret, WeakKey> {
        SharedSecret::new(C::x25519(self.secret, &their.0))
    }
}

/// The plaintext, if the SEAL is classical. It takes the secrets of its recipient.
pub(super) fn open<C: Suite, K: Keys>(
    seal: &Envelope<'_>,
    identity: &K,
    prekeys: &[[u8; 32]],
) -> Option<Vec<u8>> {
    let by_prekey = |secret| {
        let keys = WithPrekey::<K, C> {
            identity,
            secret,
            suite: PhantomData,
        };
        open_with::<C>(seal, &keys, &XPublic(C::x25519_base(secret)))
    };
    open_with::<C>(seal, identity, &identity.public().to_x())
        .or_else(|| prekeys.iter().rev().find_map(by_prekey))
}

fn open_with<C: Suite>(seal: &Envelope<'_>, keys: &impl Keys, own: &XPublic) -> Option<Vec<u8>> {
    let Body::Seal { kid, noise, .. } = seal.body else {
        return None;
    };
    let (flags, expiry) = (seal.head.flags.byte(), seal.head.expiry);
    let prologue = seal_prologue(Kind::Seal.vt(), flags, expiry, kid, keys.public());
    let first = Read1::start::<C>(keys, own, &prologue, noise).ok()?;
    let agreement = keys.agree(first.sender_x()).ok()?;
    let mut plaintext = noise.to_vec();
    first.finish::<C>(&agreement, &mut plaintext).ok()?;
    Some(plaintext)
}
