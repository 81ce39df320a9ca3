use super::*;
use crate::crypto::{self, Suite, TAG_LEN};
use crate::identity::testing::Counting;
use crate::wire::{Commit, Flags, Head, Kind, Secret, emit_data_head};

/// The offsets of a SEAL's fields.
const EXPIRY_AT: usize = 3;
const KID_AT: usize = 15;
const SEAL_COMMIT: core::ops::Range<usize> = 16..24;

/// Two ends that share a session.
fn met() -> (End, End) {
    let (mut a, mut b) = (End::new(1), End::new(2));
    meet(&mut a, &mut b, NOW);
    (a, b)
}

/// A session message with a valid tag and any commitment.
fn crafted(a: &mut End, b: &End, content: &[u8], commit: Option<[u8; 8]>) -> Sent {
    let mut sent = a.seal(NOW, &b.public(), content).unwrap();
    let Recover::Data { key, n } = &sent.sealed.recover else {
        panic!("not in session");
    };
    let head = Envelope::parse(&sent.bytes).unwrap().head;
    let sid = Sid(sent.bytes[15..19].try_into().unwrap());
    let flags = Flags::new(Class::Normal).with_commit(commit.is_some());
    let head = Head { flags, ..head };
    let mut bytes = vec![0; 40];
    let n16 = (n & 0xFFFF) as u16;
    let at = emit_data_head(&mut bytes, &head, sid, n16, commit.map(Commit)).unwrap();
    bytes.truncate(at);
    let aad = crypto::data_aad(
        Kind::Data.vt(),
        flags.byte(),
        EXPIRY,
        &b.public(),
        &sid.0,
        *n,
        None,
    );
    let mut body = content.to_vec();
    let tag = Tom1::aead_seal(key.as_bytes(), u64::from(*n), aad.as_bytes(), &mut body);
    bytes.extend(body);
    bytes.extend(tag);
    sent.bytes = bytes;
    sent
}

fn dropped<T: core::fmt::Debug>(result: Result<T, DataRefused>) -> DropReason {
    match result.unwrap_err() {
        DataRefused::Drop(reason) => reason,
        DataRefused::Again { .. } => panic!("known"),
    }
}

/// The proof given for a copy of something received.
fn proof_again<T: core::fmt::Debug>(result: Result<T, DataRefused>) -> Option<Secret> {
    match result.unwrap_err() {
        DataRefused::Drop(reason) => panic!("{reason:?}"),
        DataRefused::Again { secret, .. } => secret,
    }
}

#[test]
fn a_one_shot_names_its_sender_and_gives_the_proof() {
    for name in 1..7 {
        let (mut a, mut b) = (End::new(name), End::new(9));
        let sent = a.seal(NOW, &b.public(), b"hello").unwrap();
        let mut bytes = sent.bytes.clone();
        let decrypted = b.decrypt_seal(NOW, &mut bytes).unwrap();
        assert_eq!(&bytes[decrypted.content], b"hello");
        assert_eq!(decrypted.secret, sent.sealed.secret);
        let mut tables = b.tables();
        let contact = tables.contact(decrypted.contact);
        assert_eq!(contact.key, a.public());
        assert!(!contact.chosen, "a stranger still");
        assert_eq!(contact.send, decrypted.answer);
    }
}

#[test]
fn a_one_shot_without_a_sid_is_opened_and_not_answered() {
    let (mut a, mut b) = (End::new(1), End::new(2));
    let at = a.tables().chosen(&b.public());
    a.tables().contact(at).pending = 4;
    let sent = a.seal(NOW, &b.public(), b"hello").unwrap();
    let mut bytes = sent.bytes.clone();
    let decrypted = b.decrypt_seal(NOW, &mut bytes).unwrap();
    assert_eq!(&bytes[decrypted.content], b"hello");
    assert_eq!(decrypted.answer, None);
    assert!(b.tables().sessions.is_empty());
}

/// SES-10, SES-6: each field is bound, and a failure leaves nothing.
#[test]
fn a_changed_one_shot_leaves_no_state() {
    let (mut a, mut b) = (End::new(1), End::new(2));
    let sent = a.seal(NOW, &b.public(), b"hello").unwrap();
    let head = Envelope::parse(&sent.bytes).unwrap().head;
    let fields = (EXPIRY_AT..EXPIRY_AT + 4).chain(KID_AT..sent.bytes.len());
    for at in fields {
        let mut bytes = sent.bytes.clone();
        bytes[at] ^= 1;
        let reason = b.decrypt_seal(NOW, &mut bytes).unwrap_err();
        let expected = match at {
            _ if SEAL_COMMIT.contains(&at) => DropReason::BadCommit,
            _ => DropReason::BadSeal,
        };
        assert_eq!(reason, expected, "{at}");
    }
    let mut weak = sent.bytes.clone();
    weak[24..56].fill(0);
    assert_eq!(
        b.decrypt_seal(NOW, &mut weak).unwrap_err(),
        DropReason::WeakKey
    );
    for len in 0..24 + 96 {
        let mut cut = sent.bytes[..len].to_vec();
        let (mut tables, config, me) = b.parts();
        let reference = Reference([1; 8]);
        let decrypted = tables.decrypt_seal::<_, Tom1>(
            NOW,
            config,
            &me,
            &mut cut,
            &head,
            reference,
            None,
            (),
            &mut None,
        );
        assert_eq!(decrypted.unwrap_err(), DropReason::Truncated, "{len}");
    }
    let tables = b.tables();
    assert!(tables.contacts.0.is_empty() && tables.sessions.is_empty());
    assert!(b.decrypt_seal(NOW, &mut sent.bytes.clone()).is_ok());
}

#[test]
fn a_one_shot_of_its_own_or_without_content_is_refused() {
    let mut a = End::new(1);
    let own = a.public();
    let sent = a.seal(NOW, &own, b"to myself").unwrap();
    let decrypted = a.decrypt_seal(NOW, &mut sent.bytes.clone());
    assert_eq!(decrypted.unwrap_err(), DropReason::BadContent);

    let mut b = End::new(2);
    let empty = a.seal(NOW, &b.public(), b"").unwrap();
    let decrypted = b.decrypt_seal(NOW, &mut empty.bytes.clone());
    assert_eq!(decrypted.unwrap_err(), DropReason::BadContent);
    assert!(b.tables().contacts.0.is_empty());
}

#[test]
fn a_stranger_is_refused_when_no_contact_can_leave() {
    let (mut a, mut b) = (End::new(1), End::new(2));
    let mut tables = b.tables();
    for name in 100..116 {
        tables.chosen(&key(name));
    }
    let sent = a.seal(NOW, &key(2), b"hello").unwrap();
    let decrypted = b.decrypt_seal(NOW, &mut sent.bytes.clone());
    assert_eq!(decrypted.unwrap_err(), DropReason::ContactsFull);
}

/// The agreement of both static keys costs as much as all the rest.
#[test]
fn a_known_sender_costs_one_agreement_less() {
    let mut signs = [false; 2];
    for name in 1..7 {
        let mut a = End::new(name);
        signs[usize::from(a.public().sign_bit())] = true;
        let mut b = End::new(9);
        let keys = Counting::new(SoftKeys::from_seed([9; 32]));
        let mut cost = || {
            let mut bytes = a.seal(NOW, keys.public(), b"hello").unwrap().bytes;
            let head = Envelope::parse(&bytes).unwrap().head;
            let me = Me {
                keys: &keys,
                public: keys.public(),
                handle: keys.public().handle(),
                x: &b.x,
            };
            let mut tables = b.heap.parts().session;
            keys.agreements.set(0);
            let reference = Reference([1; 8]);
            let decrypted = tables.decrypt_seal::<_, Tom1>(
                NOW,
                &b.config,
                &me,
                &mut bytes,
                &head,
                reference,
                None,
                (),
                &mut None,
            );
            assert!(decrypted.is_ok());
            keys.agreements.get()
        };
        assert_eq!([cost(), cost()], [2, 1]);
    }
    assert_eq!(signs, [true; 2], "senders of both signs");
}

/// SES-26, HRD-3, HRD-4: each change gives the right drop reason and leaves the state alone.
#[test]
fn a_changed_session_message_changes_nothing() {
    let (mut a, mut b) = met();
    for content in [&b"first"[..], b"second"] {
        let sent = a.seal(NOW, &key(2), content).unwrap();
        for at in (EXPIRY_AT..EXPIRY_AT + 4).chain(15..sent.bytes.len()) {
            let mut bytes = sent.bytes.clone();
            bytes[at] ^= 0x10;
            let expected = match at {
                15..=18 => DropReason::UnknownSession,
                // The high byte of the counter: 4,096 more.
                20 => DropReason::TooFarAhead,
                21..29 => DropReason::BadCommit,
                _ => DropReason::BadTag,
            };
            let reason = dropped(b.decrypt_data(NOW, &mut bytes, true));
            assert_eq!(reason, expected, "{at}");
        }
        assert!(b.read(NOW, &sent).is_ok());
        assert_eq!(proof_again(b.read(NOW, &sent)), Some(sent.sealed.secret));
    }
}

#[test]
fn a_session_message_is_cut_nowhere() {
    let (mut a, mut b) = met();
    let sent = a.seal(NOW, &key(2), b"hello").unwrap();
    let envelope = Envelope::parse(&sent.bytes).unwrap();
    let head = envelope.head;
    let Body::Data {
        sid, n16, commit, ..
    } = envelope.body
    else {
        panic!("not in session");
    };
    for len in 0..sent.bytes.len() {
        let mut cut = sent.bytes[..len].to_vec();
        let (mut tables, _, me) = b.parts();
        let decrypted = tables.decrypt_data::<_, Tom1>(
            NOW,
            &crate::clock::Clock::default(),
            &Settings::default(),
            &me,
            &mut cut,
            &head,
            sid,
            n16,
            commit,
            true,
            |_, _, _| Ok(()),
        );
        let reason = dropped(decrypted);
        let expected = if len < 29 + TAG_LEN {
            DropReason::Truncated
        } else {
            DropReason::BadTag
        };
        assert_eq!(reason, expected, "{len}");
    }
    assert!(b.read(NOW, &sent).is_ok());
}

/// ENV-20: the tag says who wrote it, the commitment that the proof will fit.
#[test]
fn a_commitment_that_does_not_fit_spends_no_counter() {
    let (mut a, mut b) = met();
    let wrong = crafted(&mut a, &b, b"hello", Some([7; 8]));
    assert_eq!(dropped(b.read(NOW, &wrong)), DropReason::BadCommit);
    let Recover::Data { n, .. } = wrong.sealed.recover else {
        panic!("not in session");
    };
    let mut tables = b.tables();
    let sid = tables.sids()[0];
    assert_eq!(tables.session(sid).rx.seen(n), keys::Seen::New);
    assert!(!tables.session(sid).handshake.is_open());
}

#[test]
fn a_session_message_without_commitment_gives_no_proof() {
    let (mut a, mut b) = met();
    let sent = crafted(&mut a, &b, b"hello", None);
    let mut bytes = sent.bytes.clone();
    let decrypted = b.decrypt_data(NOW, &mut bytes, true).unwrap();
    assert_eq!(&bytes[decrypted.content], b"hello");
    assert_eq!(decrypted.secret, None);
    assert_eq!(proof_again(b.read(NOW, &sent)), None);
}

/// SES-26: a duplicate is recognised and acknowledged even if the inbox is full.
#[test]
fn a_copy_gives_the_same_proof() {
    let (mut a, mut b) = met();
    let sent = [(); 3].map(|()| a.seal(NOW, &key(2), b"hello").unwrap());
    for sent in &sent {
        assert!(b.read(NOW, sent).is_ok());
    }
    for sent in &sent {
        let again = b.decrypt_data(NOW, &mut sent.bytes.clone(), false);
        assert_eq!(proof_again(again), Some(sent.sealed.secret));
    }
}

/// SES-31: a spent counter under another commitment is of another session.
#[test]
fn a_spent_counter_with_a_foreign_commitment_is_unknown() {
    let (mut a, mut b) = met();
    let sent = a.seal(NOW, &key(2), b"hello").unwrap();
    assert!(b.read(NOW, &sent).is_ok());
    let mut foreign = sent.bytes.clone();
    foreign[21] ^= 1;
    let reason = dropped(b.decrypt_data(NOW, &mut foreign, true));
    assert_eq!(reason, DropReason::UnknownSession);
}

#[test]
fn without_room_the_counter_is_not_spent() {
    let (mut a, mut b) = met();
    let sent = a.seal(NOW, &key(2), b"hello").unwrap();
    let full = b.decrypt_data(NOW, &mut sent.bytes.clone(), false);
    assert_eq!(dropped(full), DropReason::InboxFull);
    assert_eq!(b.read(NOW, &sent).unwrap(), b"hello");
}

#[test]
fn counters_out_of_reach_are_named() {
    let (mut a, mut b) = met();
    let ours = a.tables().sids()[0];
    let early = a.seal(NOW, &key(2), b"early").unwrap();
    let skip = |a: &mut End, n: u32| {
        let mut tables = a.tables();
        let session = tables.session(ours);
        assert!(session.tx.skip_to::<Tom1>(n));
        session.floor = n;
    };
    skip(&mut a, 16 * 64);
    skip(&mut a, 17 * 64);
    let far = a.seal(NOW, &key(2), b"far").unwrap();
    assert_eq!(dropped(b.read(NOW, &far)), DropReason::TooFarAhead);
    let theirs = b.tables().sids()[0];
    for n in [16 * 64, 17 * 64 - 1] {
        assert!(b.tables().session(theirs).rx.commit::<Tom1>(n, NOW));
    }
    assert_eq!(b.read(NOW, &far).unwrap(), b"far");
    b.tables()
        .session(theirs)
        .rx
        .expire(NOW.plus(keys::GAP_LIFE));
    assert_eq!(dropped(b.read(NOW, &early)), DropReason::TooOld);
}

#[test]
fn a_message_confirms_its_session_once() {
    let (mut a, mut b) = met();
    let sent = [(); 2].map(|()| a.seal(NOW, &key(2), b"hello").unwrap());
    let confirmed = sent.map(|sent| {
        let decrypted = b.decrypt_data(NOW, &mut sent.bytes.clone(), true).unwrap();
        decrypted.confirmed
    });
    assert_eq!(confirmed, [true, false]);
    let sid = b.tables().sids()[0];
    assert!(!b.tables().session(sid).handshake.has_resp());
}

#[test]
fn a_session_that_is_gone_is_unknown() {
    let (mut a, mut b) = met();
    let sent = a.seal(NOW, &key(2), b"hello").unwrap();
    let mut tables = b.tables();
    let idx = tables.session_of(key(1).handle()).unwrap();
    tables.drop_session(idx);
    assert_eq!(dropped(b.read(NOW, &sent)), DropReason::UnknownSession);
}
