//! Somebody records every link, and later learns every X25519 secret.

use tom_core::api::RecordKind;
use tom_core::crypto::noise::Read1;
use tom_core::crypto::{Suite, Tom1, seal_prologue};
use tom_core::identity::{Keys, PublicKey, SharedSecret, Signature, SoftKeys, WeakKey, XPublic};
use tom_core::wire::{Body, Envelope, Kind};

use super::*;

/// The secret half of a prekey.
struct Prekey([u8; 32]);

impl Keys for Prekey {
    fn public(&self) -> &PublicKey {
        unreachable!("a recorder only reads")
    }
    fn sign(&self, _message: &[u8]) -> Signature {
        unreachable!("a recorder only reads")
    }
    fn agree(&self, their: &XPublic) -> Result<SharedSecret, WeakKey> {
        SharedSecret::new(Tom1::x25519(&self.0, &their.0))
    }
}

/// The sender of a SEAL and its handshake message, decrypted with X25519 alone.
fn open(
    keys: &impl Keys,
    x: &XPublic,
    envelope: &[u8],
    to: &PublicKey,
) -> Option<(XPublic, Vec<u8>)> {
    let parsed = Envelope::parse(envelope).ok()?;
    let Body::Seal { kid, noise, .. } = parsed.body else {
        return None;
    };
    let (flags, expiry) = (parsed.head.flags.byte(), parsed.head.expiry);
    let prologue = seal_prologue(Kind::Seal.vt(), flags, expiry, kid, to);
    let first = Read1::start::<Tom1>(keys, x, &prologue, noise).ok()?;
    let sender = *first.sender_x();
    let mut plain = noise.to_vec();
    first
        .finish::<Tom1>(&keys.agree(&sender).ok()?, &mut plain)
        .ok()?;
    Some((sender, plain))
}

/// Every SEAL between Ann and Ben that opens. The keys of a session follow from its SEAL.
pub(super) fn opened(village: &Village) -> Vec<Vec<u8>> {
    let carried = (0..village.houses.len()).flat_map(|at| village.carried(at));
    let carried: Vec<_> = carried.collect();
    let mut opened = Vec::new();
    for house in &village.houses[ANN..=BEN] {
        let identity = SoftKeys::from_seed(house.identity);
        let by_identity = |envelope| open(&identity, &house.key.to_x(), envelope, &house.key);
        opened.extend(carried.iter().map(Vec::as_slice).filter_map(by_identity));
        let records = house.persisted.iter();
        for (_, record) in records.filter(|(key, _)| key.kind == RecordKind::Prekey) {
            let prekey = Prekey(*record.last_chunk().expect("a secret"));
            let x = XPublic(Tom1::x25519_base(&prekey.0));
            let by_prekey = |envelope| open(&prekey, &x, envelope, &house.key);
            opened.extend(carried.iter().map(Vec::as_slice).filter_map(by_prekey));
        }
    }
    let friends = [ANN, BEN].map(|at| village.key(at).to_x());
    opened.retain(|(sender, _)| friends.contains(sender));
    opened.into_iter().map(|(_, plain)| plain).collect()
}

pub(super) fn contains(plain: &[u8], text: &[u8]) -> bool {
    plain.windows(text.len()).any(|window| window == text)
}

/// A first message, a session, and mail for somebody who is away.
fn conversation(hybrid: Option<Policy>) -> Village {
    let mut village = town(1, hybrid, hybrid);
    deliver(&mut village, ANN, BEN, b"secret first");
    deliver(&mut village, BEN, ANN, b"secret answer");
    assert!(village.houses[ANN].received[0].in_session);
    village.run(MINUTE);
    village.stop(BEN);
    village.run(MINUTE);
    village.send(ANN, BEN, b"secret mail");
    village.run(HOUR);
    village.stop(ANN);
    come_back(&mut village, BEN, true);
    village.run(MINUTE);
    assert_eq!(village.times(BEN, b"secret mail"), 1);
    village.assert_sound();
    village
}

/// HYB-1, HYB-3, HYB-16.
// Covers: HYB-1, HYB-3
#[test]
fn a_recorder_reads_only_the_exchange() {
    let village = conversation(PREFER);
    let opened = opened(&village);
    assert!(opened.len() >= 5, "{}", opened.len());
    // A node that returns says so in a PAD of its own.
    let labels = [b"kem?", b"kem!", b"kem>", b"kem<", b"back"];
    let is_exchange = |plain: &Vec<u8>| labels.iter().any(|label| contains(plain, *label));
    assert_eq!(opened.iter().find(|plain| !is_exchange(plain)), None);
    assert_eq!(
        arrived_as(&village, BEN, b"secret mail"),
        Protection::Hybrid
    );
}

#[test]
fn without_a_pair_key_a_recorder_reads_the_first_message_and_the_mail() {
    let opened = opened(&conversation(None));
    for text in [&b"secret first"[..], b"secret mail"] {
        assert!(opened.iter().any(|plain| contains(plain, text)));
    }
}
