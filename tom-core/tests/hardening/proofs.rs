//! No proof of one message counts for another.

use std::sync::atomic::{AtomicU8, Ordering};

use tom_core::api::Outgoing;
use tom_core::entropy::{Drbg, Seed};
use tom_core::error::DropReason;
use tom_core::wire::{AckWriter, Kind, MessageId, Proof, Secret};

use super::*;
use crate::common::wire::{kind, reference};

/// Every secret that Ben has published.
fn secrets(village: &Village) -> Vec<Secret> {
    let mut secrets = Vec::new();
    for (_, bytes) in village.envelopes(BEN) {
        if let Body::Ack(proofs) = Envelope::parse(&bytes).expect("an envelope").body {
            secrets.extend(proofs.map(|proof| proof.secret));
        }
    }
    secrets
}

/// Answers Ann's last envelope with each of these secrets.
fn replay(village: &mut Village, secrets: &[Secret]) {
    let envelope = last_carried(village);
    let expiry = Envelope::parse(&envelope).expect("an envelope").head.expiry;
    for secret in secrets {
        let proof = Proof {
            reference: reference(&envelope),
            secret: *secret,
        };
        let mut bytes = [0; 64];
        let ack = AckWriter::start(&mut bytes, &Head::answer(Kind::Ack, expiry), proof);
        let len = ack.expect("room").finish();
        inject(village, &bytes[..len]);
    }
}

/// Ann spends a counter, and is then put back to before it. Returns the envelope that spent it.
fn put_back(village: &mut Village, knows_it: bool) -> Vec<u8> {
    let backup = village.houses[ANN].store.clone();
    restart(village, ANN, true);
    deliver(village, b"in the first life");
    let spent = last_carried(village);
    village.houses[ANN].store = backup;
    village.houses[ANN].config.copied = knows_it;
    restart(village, ANN, true);
    spent
}

/// The session id and the counter of a DATA.
fn counter(data: &[u8]) -> &[u8] {
    assert_eq!(kind(data), Kind::Data);
    &data[15..21]
}

/// HRD-3.
// Covers: DLV-30
#[test]
fn an_old_secret_does_not_prove_another_message_with_its_counter() {
    let mut village = pair(durable(), Settings::default());
    let spent = put_back(&mut village, false);
    swallow(&mut village);
    let id = village.send(ANN, BEN, b"in the second life");
    assert_eq!(counter(&last_carried(&village)), counter(&spent));

    let published = secrets(&village);
    replay(&mut village, &published);
    assert!(!village.is_delivered(ANN, id));
    assert_eq!(
        village.drops(ANN, DropReason::BadProof),
        published.len() as u64
    );

    village.meddler = None;
    village.run(SECOND.times(5));
    assert!(village.is_delivered(ANN, id));
    assert_eq!(village.times(BEN, b"in the second life"), 1);
}

/// HRD-6.
#[test]
fn a_copy_that_knows_it_sends_in_no_stored_session_even_after_another_restart() {
    let mut village = pair(durable(), Settings::default());
    put_back(&mut village, true);
    village.houses[ANN].config.copied = false;
    restart(&mut village, ANN, true);

    deliver(&mut village, b"in the second life");
    assert_eq!(kind(&last_carried(&village)), Kind::Seal);

    let id = village.send(BEN, ANN, b"in the stored session");
    village.run(SECOND);
    assert!(village.is_delivered(BEN, id));
}

/// HRD-5. Two villages of one seed are one machine, before and after it was rolled back.
#[test]
fn a_generator_that_repeats_itself_gives_two_first_messages_different_keys() {
    let first_message = |payload: &[u8]| {
        let mut village = Village::row(2, 1);
        village.keep_sent = true;
        let id = village.send(ANN, BEN, payload);
        (village, id)
    };
    let (mut before, _) = first_message(b"yes");
    before.run(SECOND);
    let (mut after, id) = first_message(b"no!");
    let ephemeral = |village: &Village| village.carried(ANN)[0][24..56].to_vec();
    assert_ne!(ephemeral(&before), ephemeral(&after));

    let published = secrets(&before);
    assert!(!published.is_empty());
    replay(&mut after, &published);
    assert!(!after.is_delivered(ANN, id));
}

/// HRD-7.
// Covers: HRD-7
#[test]
fn another_content_under_a_known_id_is_delivered_once_and_not_taken_for_a_duplicate() {
    let mut village = pair(Settings::default(), Settings::default());
    let id = MessageId([7; 16]);
    for payload in [&b"yes"[..], b"no", b"no", b"yes"] {
        let mut outgoing = Outgoing::new(village.key(BEN), payload);
        outgoing.id = Some(&id);
        village.houses[ANN].events.clear();
        village.send_to(ANN, outgoing);
        village.run(SECOND);
        assert!(village.is_delivered(ANN, id));
        assert_eq!(village.times(BEN, payload), 1);
    }
}

/// HRD-4.
#[test]
fn a_changed_envelope_is_neither_delivered_nor_proven() {
    let mut village = pair(Settings::default(), Settings::default());
    swallow(&mut village);
    let id = village.send(ANN, BEN, b"as it was");
    let (envelope, link) = (last_carried(&village), village.links(BEN, ANN)[0]);
    let (commitment, ciphertext) = (21, 29);
    for (at, reason) in [
        (commitment, DropReason::BadCommit),
        (ciphertext, DropReason::BadTag),
    ] {
        let mut changed = envelope.clone();
        changed[at] ^= 1;
        village.inject(BEN, link, &framed(&changed));
        assert_eq!(village.drops(BEN, reason), 1);
    }
    village.run(SECOND);
    assert!(!village.is_delivered(ANN, id));
    assert_eq!(village.times(BEN, b"as it was"), 0);
}

/// ENT-5.
// Covers: ENT-5
#[test]
fn streams_of_one_seed_part_if_it_has_a_source() {
    static CALLS: AtomicU8 = AtomicU8::new(0);
    let source = |bytes: &mut [u8; 32]| bytes.fill(CALLS.fetch_add(1, Ordering::Relaxed));
    let seed = Seed::new([1; 32]).with_source(source);
    let key = |seed: &Seed| Drbg::new(seed, "session").array::<32>();
    assert_ne!(key(&seed), key(&seed));

    let derived = Drbg::new(&seed, "endpoint").seed();
    assert_ne!(key(&derived), key(&derived));

    let plain = Seed::new([1; 32]);
    assert_eq!(key(&plain), key(&plain));
}

/// HRD-14.
// Covers: HRD-14
#[test]
fn a_node_that_resumes_no_session_spends_no_counter_twice_and_still_sends_in_one() {
    let mut village = pair(durable().resumes_sessions(false), Settings::default());
    let spent = put_back(&mut village, false);
    deliver(&mut village, b"in the second life");
    assert_ne!(counter(&last_carried(&village)), counter(&spent));
    let arrived = village.houses[BEN].received.last();
    assert!(arrived.is_some_and(|message| message.in_session));
}
