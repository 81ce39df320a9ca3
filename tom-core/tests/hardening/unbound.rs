//! Peers whose session ids are no binding ids, and records of sessions with such peers.

use tom_core::api::{Outgoing, RecordKind};
use tom_core::crypto::{self, Suite, TAG_LEN, Tom1};
use tom_core::error::DropReason;
use tom_core::wire::{Commit, Kind, message_id, set_commit};

use super::*;
use crate::common::wire::{acked, kind, reference};
use crate::tape::forger::{self, Forger, Shot, SidChoice};

/// Ann, with a link to a neighbour that forwards nothing. A forger's envelopes come over that link.
fn alone() -> Village {
    let mut village = Village::row(2, 1);
    village.keep_sent = true;
    village.houses[BEN].swallows = true;
    village
}

fn sent_of_kind(village: &Village, wanted: Kind) -> Vec<Vec<u8>> {
    let sent = village.envelopes(ANN).into_iter().map(|(_, bytes)| bytes);
    sent.filter(|bytes| kind(bytes) == wanted).collect()
}

// Covers: HRD-2
#[test]
fn an_unbound_offer_is_delivered_and_proven_but_gets_no_resp() {
    for (choice, resps) in [(SidChoice::Unbound, 0), (SidChoice::Binding, 1)] {
        let mut village = alone();
        let shot = Shot {
            offer: Some(choice),
            expiry: u32::try_from(village.unix()).expect("a date") + 60,
            ..Shot::new(b"\x81hello")
        };
        let (seal, initiator) = Forger::new(1).seal(&village.key(ANN), shot);
        inject(&mut village, &seal);
        village.run(SECOND);

        assert_eq!(village.times(ANN, b"hello"), 1);
        let acks = sent_of_kind(&village, Kind::Ack);
        assert_eq!(acked(&acks[0]), [reference(&seal)]);
        let secret = crypto::ack_secret_seal::<Tom1>(initiator.ck());
        assert_eq!(forger::proofs(&acks[0])[0].secret.0, secret);
        assert_eq!(sent_of_kind(&village, Kind::Resp).len(), resps);
    }
}

// Covers: HRD-2
#[test]
fn an_unbound_resp_makes_no_session_and_proves_nothing() {
    let mut village = alone();
    let mut peer = Forger::new(1);
    let id = village.send_to(ANN, Outgoing::new(*peer.public(), b"hello"));
    village.run(SECOND.times(5));
    let seal = last_carried(&village);
    let (name, expiry) = (reference(&seal), forger::expiry(&seal));
    let (sid, responder) = peer.open(&seal);
    let link = village.links(ANN, BEN)[0];

    let noise = peer.answer(&responder, SidChoice::Unbound);
    let resp = forger::resp(name, sid.expect("an offer"), &noise, expiry);
    village.inject(ANN, link, &resp);
    village.run(SECOND);
    assert_eq!(village.drops(ANN, DropReason::BadResp), 1);
    assert_eq!(village.sessions(ANN), 0);
    assert!(!village.is_delivered(ANN, id));

    let secret = crypto::ack_secret_seal::<Tom1>(responder.ck());
    village.inject(ANN, link, &forger::ack(name, secret, expiry));
    assert!(village.is_delivered(ANN, id));

    village.send_to(ANN, Outgoing::new(*peer.public(), b"again"));
    village.run(SECOND.times(5));
    assert_ne!(reference(&last_carried(&village)), name);
    assert!(sent_of_kind(&village, Kind::Data).is_empty());
}

/// Clears the bit of a house's session record that says that it is bound. Returns the root of its proofs.
fn unbind_session(village: &mut Village, house: usize) -> [u8; 32] {
    const BITS_AT: usize = 37;
    const ACK_ROOT_AT: usize = 43;
    const BOUND: u8 = 1 << 4;
    let record = record_of(village, house, RecordKind::Session);
    assert_ne!(record[BITS_AT] & BOUND, 0);
    record[BITS_AT] &= !BOUND;
    *record[ACK_ROOT_AT..].first_chunk().expect("a key")
}

/// Seals Ann's stored DATA as in a session that is not bound: its secret depends only on its counter, and its AAD
/// ends with the commitment.
fn unbind_message(village: &mut Village, ack_root: &[u8; 32]) {
    const REFERENCE_AT: usize = 17;
    const SECRET_AT: usize = 64;
    const SEALED_AT: usize = 29;
    let to = village.key(BEN);
    let envelope_len = last_carried(village).len();
    let record = record_of(village, ANN, RecordKind::Outbox);
    // The record ends with the key, the counter with its padding, and the envelope.
    let envelope_at = record.len() - envelope_len;
    let (key_at, counter_at) = (envelope_at - 64, envelope_at - 32);
    let (fields, envelope) = record.split_at_mut(envelope_at);
    let key: [u8; 32] = *fields[key_at..].first_chunk().expect("a key");
    let n = u32::from_le_bytes(*fields[counter_at..].first_chunk().expect("a counter"));
    let Ok(Envelope {
        head,
        body: Body::Data { sid, .. },
    }) = Envelope::parse(envelope)
    else {
        panic!("not in session");
    };
    let hash = Tom1::hmac(ack_root, &[&[0], &n.to_le_bytes()]);
    let secret = hash.first_chunk().expect("a secret");
    let commit = crypto::commit::<Tom1>(head.expiry, &to.handle(), secret);

    let (vt, flags) = (Kind::Data.vt(), head.flags.byte());
    let aad = |commit| crypto::data_aad(vt, flags, head.expiry, &to, &sid.0, n, commit);
    let sealed = envelope[SEALED_AT..].split_last_chunk_mut::<TAG_LEN>();
    let (body, tag) = sealed.expect("a tag");
    Tom1::aead_open(&key, n.into(), aad(None).as_bytes(), body, tag).expect("its own key");
    *tag = Tom1::aead_seal(&key, n.into(), aad(Some(&commit)).as_bytes(), body);
    set_commit(envelope, Kind::Data, Commit(commit)).expect("room");

    let name = message_id(envelope).expect("an envelope").reference();
    fields[REFERENCE_AT..][..name.0.len()].copy_from_slice(&name.0);
    fields[SECRET_AT..][..secret.len()].copy_from_slice(secret);
}

fn record_of(village: &mut Village, house: usize, kind: RecordKind) -> &mut Vec<u8> {
    let mut records = village.houses[house].store.iter_mut();
    let (_, (_, record)) = records.find(|(key, _)| key.kind == kind).expect("a record");
    record
}

// Covers: HRD-2
#[test]
fn a_message_stored_in_an_unbound_session_is_delivered_outside_it() {
    let sid = |data: &[u8]| data[15..19].to_vec();
    for resumes in [true, false] {
        let settings = durable().resumes_sessions(resumes);
        let mut village = pair(settings, settings);
        swallow(&mut village);
        let id = village.send(ANN, BEN, b"stored");
        village.run(SECOND);
        let unbound = sid(&last_carried(&village));

        village.stop(ANN);
        village.stop(BEN);
        let ack_root = unbind_session(&mut village, ANN);
        unbind_session(&mut village, BEN);
        unbind_message(&mut village, &ack_root);
        village.meddler = None;
        village.houses[ANN].sent.clear();
        village.restart(BEN, true);
        restart(&mut village, ANN, true);
        village.run(SECOND.times(60));
        assert!(village.is_delivered(ANN, id), "{resumes}");
        assert_eq!(village.times(BEN, b"stored"), 1);

        deliver(&mut village, b"in a new session");
        let data = sent_of_kind(&village, Kind::Data);
        assert!(!data.is_empty());
        assert!(data.iter().all(|data| sid(data) != unbound));
    }
}
