use super::*;
use crate::config::Profile;
use crate::crypto::{commit, verify_proof};
use crate::error::Misuse;
use crate::identity::Keys;
use crate::wire::{MAX_HOPS, MaxEnvelope, Window, message_id};

/// What DATA adds to its content: header, sid, counter, commitment and tag.
const DATA: usize = 29 + 16;
/// What a SEAL adds: header, kid, commitment, handshake and `pflags`; a sid if it offers one.
const SEAL: usize = 24 + 96 + 1;
const SID: usize = 4;

fn too_long(max: u32) -> Refusal {
    Refusal::Misuse(Misuse::TooLong { max })
}

/// Two ends that share a session, and the first one's contact for the second.
fn met() -> (End, End, ContactRef) {
    let (mut a, mut b) = (End::new(1), End::new(2));
    meet(&mut a, &mut b, NOW);
    let at = a.tables().chosen(&b.public());
    (a, b, at)
}

/// What the sender reads in its own envelope.
fn reopened(sent: &Sent, recipient: &PublicKey) -> Option<Vec<u8>> {
    let mut bytes = sent.bytes.clone();
    let content = Sessions::decrypt_own::<Tom1>(&mut bytes, &sent.sealed.recover, recipient)?;
    Some(bytes[content].to_vec())
}

#[test]
fn the_header_says_what_was_asked_for() {
    let (mut a, b, at) = met();
    let stranger = a.tables().chosen(&key(3));
    for (contact, of) in [(at, b.public()), (stranger, key(3))] {
        for (class, trace) in [(Class::Bulk, false), (Class::Normal, true)] {
            let request = SealRequest {
                class,
                trace,
                expiry: 77,
                ..request(contact, 5)
            };
            let sent = a.seal_within(NOW, 300, b"hello", request).unwrap();
            let envelope = Envelope::parse(&sent.bytes).unwrap();
            let head = envelope.head;
            assert_eq!(
                (head.flags.class(), head.flags.wants_trace()),
                (class, trace)
            );
            assert_eq!((head.attempt, head.hop, head.expiry), (0, MAX_HOPS, 77));
            assert_eq!(head.dst, of.handle());
            assert_eq!(sent.sealed.id, message_id(&sent.bytes).unwrap());
            let said = envelope.body.commit().unwrap().0;
            let secret = sent.sealed.secret.0;
            assert_eq!(said, commit::<Tom1>(77, &of.handle(), &secret));
            assert!(verify_proof::<Tom1>(&said, 77, &of.handle(), &secret));
        }
    }
}

/// SES-5: 1,200 bytes and no more go as a 0-RTT message; a longer one waits as it is.
#[test]
fn a_one_shot_has_at_most_1200_bytes() {
    let mut a = End::new(1);
    let longest = vec![7; 1_200 - SEAL - SID];
    let sent = a.seal(NOW, &key(2), &longest).unwrap();
    assert_eq!(sent.bytes.len(), 1_200);
    assert!(matches!(sent.sealed.recover, Recover::Seal(_)));
    assert_eq!(sent.sealed.recover.n(), None);
    assert_eq!(a.tables().pending.len(), 1);

    let longer = vec![7; longest.len() + 1];
    let held = [(); 2].map(|()| a.seal(NOW, &key(2), &longer).unwrap());
    for held in &held {
        assert!(matches!(held.sealed.recover, Recover::Plain));
        assert_eq!((held.sealed.recover.n(), held.sealed.session), (None, None));
        assert_eq!(held.bytes, longer);
        assert_eq!(reopened(held, &key(2)), Some(longer.clone()));
    }
    let [first, second] = held;
    assert_ne!(first.sealed.id, second.sealed.id);
    assert_ne!(first.sealed.secret, second.sealed.secret);
    assert_eq!(a.tables().pending.len(), 1);
}

#[test]
fn a_one_shot_fills_the_buffer_to_the_last_byte() {
    let mut a = End::new(1);
    let at = a.tables().chosen(&key(2));
    let content = [9; 40];
    let refused = a.seal_within(NOW, SEAL + SID + 39, &content, request(at, 40));
    assert_eq!(refused.err(), Some(too_long(39)));
    assert_eq!(a.tables().pending.len(), 0);
    assert_eq!(a.tables().contact(at).pending, 0);
    let sent = a
        .seal_within(NOW, SEAL + SID + 40, &content, request(at, 40))
        .unwrap();
    assert_eq!(sent.bytes.len(), SEAL + SID + 40);
    assert_eq!(reopened(&sent, &key(2)), Some(content.to_vec()));
}

#[test]
fn a_session_message_fills_the_buffer_to_the_last_byte() {
    let (mut a, mut b, at) = met();
    let content = [9; 40];
    let refused = a.seal_within(NOW, DATA + 39, &content, request(at, 40));
    assert_eq!(refused.err(), Some(too_long(39)));
    let sent = a
        .seal_within(NOW, DATA + 40, &content, request(at, 40))
        .unwrap();
    assert_eq!(sent.bytes.len(), DATA + 40);
    assert_eq!(
        sent.sealed.recover.n(),
        Some(0),
        "no counter was spent before"
    );
    assert_eq!(b.read(NOW, &sent).unwrap(), content);
}

/// ENV-8: the peer's size limit applies to the whole envelope.
#[test]
fn a_session_carries_what_the_peer_opens() {
    let (mut a, _b, at) = met();
    let config = Settings::default();
    let sid = a.tables().contact(at).send.unwrap();
    for (said, bytes) in [
        (MaxEnvelope::B1200, 1_200),
        (MaxEnvelope::B4096, 4_096),
        (MaxEnvelope::B65535, 65_535),
    ] {
        let mut tables = a.tables();
        tables.session(sid).peer.max_envelope = said;
        let most = bytes - DATA;
        assert_eq!(tables.carries(NOW, &config, at, most), Some(sid));
        assert_eq!(tables.carries(NOW, &config, at, most + 1), None);
    }
}

#[test]
fn a_contact_accepts_the_lesser_of_both_bounds() {
    let (mut a, _b, at) = met();
    let config = |max_envelope| Settings {
        max_envelope,
        ..Settings::default()
    };
    let mut tables = a.tables();
    let sid = tables.contact(at).send.unwrap();
    tables.session(sid).peer.max_envelope = MaxEnvelope::B4096;
    assert_eq!(tables.accepts(at, &config(16_384)), Some(4_096));
    assert_eq!(tables.accepts(at, &config(2_000)), Some(2_000));
    let stranger = tables.chosen(&key(3));
    assert_eq!(tables.accepts(stranger, &config(2_000)), None);
    tables.contact(at).send = None;
    assert_eq!(tables.accepts(at, &config(2_000)), None);
}

/// SES-11: one offer per peer at a leaf or small relay, four at a full node; then none is made.
#[test]
fn few_handshakes_per_peer_are_under_way() {
    for (profile, most) in [(Profile::Leaf, 1), (Profile::Relay, 1), (Profile::Full, 4)] {
        let config = Settings {
            profile,
            ..Settings::default()
        };
        let mut a = End::with(1, config);
        let at = a.tables().chosen(&key(2));
        for pending in 0..most {
            a.tables().contact(at).pending = pending;
            assert!(a.tables().may_offer(&config, at));
        }
        a.tables().contact(at).pending = most;
        assert!(!a.tables().may_offer(&config, at));
        let sent = a.seal(NOW, &key(2), b"hello").unwrap();
        assert_eq!(sent.bytes.len(), SEAL + 5);
        assert_eq!(a.tables().pending.len(), 0);
        a.tables().contact(at).pending = most - 1;
        let sent = a.seal(NOW, &key(2), b"hello").unwrap();
        assert_eq!(sent.bytes.len(), SEAL + SID + 5);
        assert_eq!(a.tables().contact(at).pending, most);
        let gone = ContactRef {
            handle: key(3).handle(),
            ..at
        };
        assert!(!a.tables().may_offer(&config, gone));
    }
}

/// SES-11: what is kept of an offer is what its answer is checked against.
#[test]
fn an_offer_is_kept_under_its_reference() {
    let mut a = End::new(1);
    let sent = a.seal(NOW, &key(2), b"hello").unwrap();
    let at = a.tables().chosen(&key(2));
    let tables = a.tables();
    let idx = tables.pending.find(&sent.sealed.id.reference().0).unwrap();
    let pending = tables.pending.get(idx).unwrap();
    assert_eq!((pending.contact, pending.created), (at, NOW));
    assert_eq!(pending.expiry, EXPIRY);
    assert_ne!(pending.sid, Sid([0; 4]));
}

/// SES-11: when the table is full the oldest gives way.
#[test]
fn the_oldest_handshake_gives_way() {
    let mut a = End::new(1);
    let sent = [2, 3, 4].map(|name| a.seal(NOW, &key(name), b"hello").unwrap());
    let mut tables = a.tables();
    let kept = sent.map(|sent| {
        (tables.pending)
            .find(&sent.sealed.id.reference().0)
            .is_some()
    });
    assert_eq!(kept, [false, true, true]);
    let pending = [2, 3, 4].map(|name| {
        let at = tables.chosen(&key(name));
        tables.contact(at).pending
    });
    assert_eq!(pending, [0, 1, 1]);
}

/// SES-2, ENT-4: no two 0-RTT messages share an ephemeral key or a sid.
#[test]
fn every_one_shot_has_a_key_of_its_own() {
    let mut a = End::new(1);
    let sent = [(); 2].map(|()| a.seal(NOW, &key(2), b"hello").unwrap());
    let ephemeral = |sent: &Sent| sent.bytes[24..56].to_vec();
    assert_ne!(ephemeral(&sent[0]), ephemeral(&sent[1]));
    let sids: Vec<Sid> = a.tables().pending.iter().map(|(_, p)| p.sid).collect();
    assert_ne!(sids[0], sids[1]);
}

#[test]
fn the_agreement_with_a_contact_is_computed_once() {
    let mut a = End::new(1);
    a.seal(NOW, &key(2), b"hello").unwrap();
    let at = a.tables().chosen(&key(2));
    let kept = a.tables().contact(at).ss.clone().unwrap();
    let fresh = a.keys.agree(&key(2).to_x()).unwrap();
    assert_eq!(kept.as_bytes(), fresh.as_bytes());
    // The cached agreement is used: with a wrong one, the recipient cannot decrypt.
    a.tables().contact(at).ss = crate::identity::SharedSecret::new([1; 32]).ok();
    let sent = a.seal(NOW, &key(2), b"hello").unwrap();
    let decrypted = End::new(2).decrypt_seal(NOW, &mut sent.bytes.clone());
    assert_eq!(decrypted.err(), Some(DropReason::BadSeal));
}

#[test]
fn only_messages_that_ask_for_an_ack_count_as_under_way() {
    let (mut a, _b, at) = met();
    let sid = a.tables().contact(at).send.unwrap();
    for (wants_ack, unacked) in [(true, 1), (false, 1), (true, 2)] {
        let request = SealRequest {
            wants_ack,
            ..request(at, 5)
        };
        let sent = a.seal_within(NOW, 100, b"hello", request).unwrap();
        assert_eq!(sent.sealed.session, Some(sid));
        assert_eq!(a.tables().session(sid).unacked, unacked);
    }
}

/// SES-20: the next block is reserved while half of this one is left.
#[test]
fn a_record_is_asked_for_halfway_through_the_block() {
    for (durable, asked) in [(true, true), (false, false)] {
        let (mut a, _b, at) = met();
        a.config.durable = durable;
        let sid = a.tables().contact(at).send.unwrap();
        let mut tables = a.tables();
        tables.session(sid).peer.window = Window::Wide;
        tables.session(sid).reserved = RESERVE;
        let mut persist = |n: u32| {
            let mut tables = a.tables();
            assert!(tables.session(sid).tx.skip_to::<Tom1>(n));
            let sent = a.seal_within(NOW, 100, b"hello", request(at, 5)).unwrap();
            assert_eq!(sent.sealed.recover.n(), Some(n));
            sent.sealed.persist
        };
        assert!(!persist(RESERVE / 2 - 1));
        assert_eq!(persist(RESERVE / 2), asked);
        assert_eq!(persist(RESERVE - 1), asked);
    }
}

/// SES-19, SES-22: the whole counter is the nonce, its low half stands in the header.
#[test]
fn counters_go_on_beyond_sixteen_bits() {
    let (mut a, mut b, at) = met();
    let (ours, theirs) = {
        let mut tables = a.tables();
        let sid = tables.contact(at).send.unwrap();
        (sid, tables.session(sid).peer_sid)
    };
    for n in (1_000..65_535).step_by(1_000).chain([65_534]) {
        let mut tables = a.tables();
        let session = tables.session(ours);
        assert!(session.tx.skip_to::<Tom1>(n + 1));
        session.floor = n + 1;
        assert!(b.tables().session(theirs).rx.commit::<Tom1>(n, NOW));
    }
    for n in 65_535..65_540 {
        let sent = a.seal(NOW, &b.public(), b"far").unwrap();
        assert_eq!(sent.sealed.recover.n(), Some(n));
        let n16 = (n % 65_536) as u16;
        assert_eq!(sent.bytes[19..21], n16.to_le_bytes());
        assert_eq!(reopened(&sent, &b.public()), Some(b"far".to_vec()));
        assert_eq!(b.read(NOW, &sent).unwrap(), b"far");
    }
}

#[test]
fn a_sender_reads_its_own_envelopes_and_no_changed_ones() {
    let (mut a, b, _) = met();
    let in_session = a.seal(NOW, &b.public(), b"in session").unwrap();
    let one_shot = a.seal(NOW, &key(3), b"one-shot").unwrap();
    assert_eq!(reopened(&in_session, &b.public()).unwrap(), b"in session");
    assert_eq!(reopened(&one_shot, &key(3)).unwrap(), b"one-shot");
    assert_eq!(reopened(&in_session, &key(3)), None, "another recipient");
    for (sent, of, from) in [(in_session, b.public(), 15), (one_shot, key(3), 24 + 80)] {
        for at in from..sent.bytes.len() {
            let mut bytes = sent.bytes.clone();
            bytes[at] ^= 1;
            let read = Sessions::decrypt_own::<Tom1>(&mut bytes, &sent.sealed.recover, &of);
            // The counter and the commitment are the sender's own; their copies in the header are not looked at.
            let own = sent.sealed.recover.n().is_some() && (19..29).contains(&at);
            assert_eq!(read.is_some(), own, "{at}");
        }
        for len in 0..sent.bytes.len() {
            let mut bytes = sent.bytes[..len].to_vec();
            let read = Sessions::decrypt_own::<Tom1>(&mut bytes, &sent.sealed.recover, &of);
            assert_eq!(read, None, "{len}");
        }
    }
}

#[test]
fn nothing_is_sealed_for_a_contact_that_is_gone() {
    let (mut a, _b, at) = met();
    let gone = ContactRef {
        handle: key(9).handle(),
        ..at
    };
    let refused = a.seal_within(NOW, 200, b"hello", request(gone, 5));
    assert_eq!(refused.err(), Some(Refusal::Misuse(Misuse::UnknownId)));
}
