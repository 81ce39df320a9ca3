//! The TLS group X25519MLKEM768, which rustls's provider for ring lacks. Spec: link-quic, "Key exchange".
//!
//! In both shares and in the secret, ML-KEM's part comes before X25519's.

use ml_kem::ml_kem_768::{Ciphertext, DecapsulationKey, EncapsulationKey};
use ml_kem::{B32, Decapsulate, KeyExport, Seed, TryKeyInit};
use ring::rand::{SecureRandom, SystemRandom};
use rustls::crypto::ring::kx_group::X25519;
use rustls::crypto::{ActiveKeyExchange, CompletedKeyExchange, SharedSecret, SupportedKxGroup};
use rustls::ffdhe_groups::FfdheGroup;
use rustls::{Error, NamedGroup, PeerMisbehaved, ProtocolVersion};
use zeroize::Zeroizing;

const X25519_SHARE_LEN: usize = 32;
const INVALID_SHARE: Error = Error::PeerMisbehaved(PeerMisbehaved::InvalidKeyShare);

#[derive(Debug)]
pub(crate) struct X25519MlKem768;

impl SupportedKxGroup for X25519MlKem768 {
    /// The dialler's first step.
    fn start(&self) -> Result<Box<dyn ActiveKeyExchange>, Error> {
        let x25519 = X25519.start()?;
        let mut seed = Zeroizing::new(Seed::default());
        fill_with_entropy(&mut seed)?;
        let ml_kem = DecapsulationKey::from_seed(*seed);
        let encapsulation_key = ml_kem.encapsulation_key().to_bytes();
        let share = [encapsulation_key.as_slice(), x25519.pub_key()].concat();
        Ok(Box::new(Offer {
            ml_kem,
            x25519,
            share,
        }))
    }

    /// The listener's only step.
    fn start_and_complete(&self, dialler_share: &[u8]) -> Result<CompletedKeyExchange, Error> {
        let (encapsulation_key, x25519_share) = split(dialler_share)?;
        let encapsulation_key =
            EncapsulationKey::new_from_slice(encapsulation_key).map_err(|_| INVALID_SHARE)?;
        let x25519 = X25519.start_and_complete(x25519_share)?;
        let mut entropy = Zeroizing::new(B32::default());
        fill_with_entropy(&mut entropy)?;
        let (ciphertext, ml_kem_secret) = encapsulation_key.encapsulate_deterministic(&entropy);
        let ml_kem_secret = Zeroizing::new(ml_kem_secret);
        Ok(CompletedKeyExchange {
            group: self.name(),
            pub_key: [ciphertext.as_slice(), &x25519.pub_key].concat(),
            secret: combine(&ml_kem_secret, &x25519.secret),
        })
    }

    // The default would link the tables of the finite-field groups.
    fn ffdhe_group(&self) -> Option<FfdheGroup<'static>> {
        None
    }

    fn name(&self) -> NamedGroup {
        NamedGroup::X25519MLKEM768
    }

    fn usable_for_version(&self, version: ProtocolVersion) -> bool {
        version == ProtocolVersion::TLSv1_3
    }
}

/// The keys of a dial that waits for its answer.
struct Offer {
    ml_kem: DecapsulationKey,
    x25519: Box<dyn ActiveKeyExchange>,
    share: Vec<u8>,
}

impl ActiveKeyExchange for Offer {
    fn complete(self: Box<Self>, listener_share: &[u8]) -> Result<SharedSecret, Error> {
        let (ciphertext, x25519_share) = split(listener_share)?;
        let ciphertext = Ciphertext::try_from(ciphertext).map_err(|_| INVALID_SHARE)?;
        let ml_kem_secret = Zeroizing::new(self.ml_kem.decapsulate(&ciphertext));
        let x25519_secret = self.x25519.complete(x25519_share)?;
        Ok(combine(&ml_kem_secret, &x25519_secret))
    }

    /// rustls sends this as a second share, which a classical listener takes without another round trip.
    fn hybrid_component(&self) -> Option<(NamedGroup, &[u8])> {
        Some((self.x25519.group(), self.x25519.pub_key()))
    }

    fn complete_hybrid_component(
        self: Box<Self>,
        listener_share: &[u8],
    ) -> Result<SharedSecret, Error> {
        self.x25519.complete(listener_share)
    }

    fn pub_key(&self) -> &[u8] {
        &self.share
    }

    fn ffdhe_group(&self) -> Option<FfdheGroup<'static>> {
        None
    }

    fn group(&self) -> NamedGroup {
        NamedGroup::X25519MLKEM768
    }
}

fn split(share: &[u8]) -> Result<(&[u8], &[u8; X25519_SHARE_LEN]), Error> {
    share.split_last_chunk().ok_or(INVALID_SHARE)
}

fn combine(ml_kem: &[u8], x25519: &SharedSecret) -> SharedSecret {
    [ml_kem, x25519.secret_bytes()].concat().into()
}

fn fill_with_entropy(bytes: &mut [u8]) -> Result<(), Error> {
    SystemRandom::new()
        .fill(bytes)
        .map_err(|_| Error::FailedToGetRandomBytes)
}
