//! One-shots to somebody who is away stay closed once its prekey is forgotten. Spec: prekeys.

use crate::common::{Disk, Village, Wire, small};
use tom_core::api::{Event, RecordKind};
use tom_core::config::{NetworkSettings, Settings};
use tom_core::crypto::noise::Read1;
use tom_core::crypto::{Suite, Tom1, seal_prologue};
use tom_core::identity::{Keys, PublicKey, SharedSecret, Signature, SoftKeys, WeakKey, XPublic};
use tom_core::time::Span;
use tom_core::wire::{Body, Envelope, Kind};

const HOUR: Span = Span::from_secs(3_600);
const ANN: usize = 1;
const BEN: usize = 2;

/// Five nodes that have found each other, of whom Ann and Ben talk.
fn friends(seed: u64) -> Village {
    let mut village = Village::new(seed);
    village.dial = Some(Span::from_millis(30));
    village.keep_sent = true;
    for at in 0..5 {
        let config = Settings::default()
            .open(Some(NetworkSettings::default()))
            .durable(true);
        village.add_with(config, small());
        if at > 0 {
            village.link(at, 0, Wire::default());
        }
        village.run(Span::from_millis(100));
    }
    village.run(Span::from_secs(120));
    let id = village.send(ANN, BEN, b"hello");
    village.run(Span::from_secs(10));
    assert!(village.is_delivered(ANN, id));
    village
}

fn back(village: &mut Village, at: usize, keep: bool) {
    village.restart(at, keep);
    village.link(at, 0, Wire::default());
}

/// Somebody with the secret half of an X25519 key.
struct Thief([u8; 32]);

impl Keys for Thief {
    fn public(&self) -> &PublicKey {
        unreachable!("a thief reads, and nothing else")
    }
    fn sign(&self, _message: &[u8]) -> Signature {
        unreachable!("a thief reads, and nothing else")
    }
    fn agree(&self, their: &XPublic) -> Result<SharedSecret, WeakKey> {
        SharedSecret::new(Tom1::x25519(&self.0, &their.0))
    }
}

impl Thief {
    fn reads(&self, envelope: &[u8], to: &PublicKey) -> Option<XPublic> {
        reads(self, &XPublic(Tom1::x25519_base(&self.0)), envelope, to)
    }
}

/// Who has written a one-shot, if this is the key it was sealed to.
fn reads(keys: &impl Keys, x: &XPublic, envelope: &[u8], to: &PublicKey) -> Option<XPublic> {
    let parsed = Envelope::parse(envelope).ok()?;
    let Body::Seal { kid, noise, .. } = parsed.body else {
        return None;
    };
    let (flags, expiry) = (parsed.head.flags.byte(), parsed.head.expiry);
    let prologue = seal_prologue(Kind::Seal.vt(), flags, expiry, kid, to);
    let read = Read1::start::<Tom1>(keys, x, &prologue, noise).ok()?;
    Some(*read.sender_x())
}

/// The one-shots to Ben that anybody sent: the number of the key, and the bytes.
fn recorded(village: &Village) -> Vec<(u8, Vec<u8>)> {
    let ben = village.key(BEN).handle();
    let all = (0..village.houses.len()).flat_map(|at| village.carried(at));
    let seals = all.filter_map(|bytes| {
        let parsed = Envelope::parse(&bytes).ok()?;
        let Body::Seal { kid, .. } = parsed.body else {
            return None;
        };
        (parsed.head.dst == ben).then_some((kid, bytes))
    });
    seals.collect()
}

#[test]
fn a_stolen_identity_opens_nothing_that_was_kept_for_it() {
    let mut village = friends(1);
    village.stop(BEN);
    village.run(Span::from_secs(60));
    village.send(ANN, BEN, b"between us");
    village.run(HOUR);
    back(&mut village, BEN, true);
    village.run(Span::from_secs(60));
    assert_eq!(village.times(BEN, b"between us"), 1);
    let (ben, ann) = (village.key(BEN), village.key(ANN).to_x());
    let kept: Vec<_> = recorded(&village)
        .into_iter()
        .filter(|(kid, _)| *kid > 0)
        .collect();
    assert!(!kept.is_empty(), "a holder handed it over");

    // Two days later somebody takes all that Ben has.
    let secrets = |records: &mut dyn Iterator<Item = &Vec<u8>>| -> Vec<Thief> {
        let last = |bytes: &Vec<u8>| Thief(*bytes.last_chunk().unwrap());
        records.map(last).collect()
    };
    let house = &village.houses[BEN];
    let of_then = house.persisted.iter();
    let of_then = of_then.filter(|(key, _)| key.kind == RecordKind::Prekey);
    let of_then = secrets(&mut of_then.map(|(_, bytes)| bytes));
    village.run(Span::from_secs(49 * 3_600));
    let store = village.houses[BEN].store.iter();
    let of_now = store.filter(|(key, _)| key.kind == RecordKind::Prekey);
    let of_now = secrets(&mut of_now.map(|(_, (_, bytes))| bytes));
    assert!(!of_now.is_empty(), "it has others by now");
    let identity = SoftKeys::from_seed(village.houses[BEN].identity);
    let by_identity = |envelope: &[u8]| reads(&identity, &ben.to_x(), envelope, &ben);
    for (_, envelope) in &kept {
        let opens = |thief: &Thief| thief.reads(envelope, &ben) == Some(ann);
        assert!(
            of_then.iter().any(opens),
            "the key it was sealed to opens it"
        );
        assert!(!of_now.iter().any(opens), "nothing that is left does");
        assert!(by_identity(envelope) != Some(ann), "nor does the identity");
    }
    // Before they met there was nothing else to seal to.
    let first = recorded(&village).into_iter().filter(|(kid, _)| *kid == 0);
    assert!(
        first
            .into_iter()
            .all(|(_, envelope)| by_identity(&envelope).is_some())
    );
    village.assert_sound();
}

// Covers: HRD-10
#[test]
fn who_has_lost_its_prekeys_gets_its_messages_all_the_same() {
    let mut village = friends(2);
    village.stop(BEN);
    village.run(Span::from_secs(60));
    back(&mut village, BEN, false);
    village.run(Span::from_secs(5));
    let id = village.send(ANN, BEN, b"are you well?");
    village.run(Span::from_secs(30));
    assert!(
        village.is_delivered(ANN, id),
        "{:?}",
        village.states(ANN, id)
    );
    assert_eq!(village.times(BEN, b"are you well?"), 1);
    village.assert_sound();
}

// Covers: PRE-7
#[test]
fn who_is_away_for_days_is_written_to_by_its_identity_and_the_application_knows() {
    let mut village = friends(3);
    village.stop(BEN);
    let told = |village: &Village| {
        let events = village.houses[ANN].events.iter();
        let peer = village.key(BEN);
        let told = events.filter(|(_, event)| *event == Event::NoPrekey { peer });
        told.count()
    };
    village.run(Span::from_secs(20 * 3_600));
    village.send(ANN, BEN, b"where are you?");
    village.run(Span::from_secs(60));
    assert_eq!(told(&village), 0, "its prekey is a day old");
    village.run(Span::from_secs(10 * 3_600));
    for _ in 0..2 {
        village.send(ANN, BEN, b"are you there?");
        village.run(Span::from_secs(60));
    }
    assert_eq!(told(&village), 1);
}

/// Several first messages to somebody who is away, from a node that has no neighbour yet.
#[test]
fn what_waited_for_a_stranger_arrives_when_it_is_back() {
    let mut village = friends(4);
    village.stop(BEN);
    village.run(Span::from_secs(60));
    let config = Settings::default()
        .open(Some(NetworkSettings::default()))
        .durable(true);
    let stranger = village.add_with(config, small());
    let ids = [b"one", b"two", b"six"].map(|text| village.send(stranger, BEN, text));
    village.run(Span::from_secs(1));
    village.link(stranger, 0, Wire::default());
    village.run(Span::from_secs(20));
    back(&mut village, BEN, true);
    village.run(Span::from_secs(60));
    assert!(ids.iter().all(|id| village.is_delivered(stranger, *id)));
}

/// PRE-13.
// Covers: PRE-13
#[test]
fn a_burst_that_is_sealed_again_to_a_new_prekey_still_gets_a_session() {
    let mut village = Village::new(5);
    village.keep_sent = true;
    let network = Some(NetworkSettings::default());
    for _ in 0..=BEN {
        village.add(Settings::default().open(network).durable(true));
    }
    village.run(Span::from_secs(10));
    village.houses[ANN].disk = Disk::Slow;
    for _ in 0..8 {
        village.send(ANN, BEN, b"one of many");
    }
    village.link(ANN, BEN, Wire::default());
    village.run(Span::from_secs(10));
    village.houses[ANN].disk = Disk::Works;
    village.flush(ANN);
    village.run(Span::from_secs(5));

    assert!(recorded(&village).iter().all(|(kid, _)| *kid != 0));
    let mut events = village.houses[ANN].events.iter();
    assert!(events.any(|(_, event)| matches!(event, Event::Session { .. })));
}

// Covers: PRE-1
#[test]
fn only_a_durable_node_announces_a_prekey() {
    for durable in [false, true] {
        let mut village = Village::new(5);
        village.keep_sent = true;
        let open = Settings::default().open(Some(NetworkSettings::default()));
        for config in [open, open, open.durable(durable)] {
            village.add(config);
        }
        village.link(ANN, BEN, Wire::default());
        village.run(Span::from_secs(60));
        village.send(ANN, BEN, b"hello");
        let (kid, _) = recorded(&village).pop().unwrap();
        assert_eq!(kid > 0, durable);
    }
}
