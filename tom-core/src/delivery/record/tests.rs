use std::vec;
use std::vec::Vec;

use proptest::prelude::*;

use super::*;
use crate::bounded::HeapPool;
use crate::delivery::testing::{decrypted, key, message, now, waiting};
use crate::record::RECORD_VERSION;

/// A payload over more than one block.
const PAYLOAD: [u8; 300] = [0xAB; 300];

/// Returns what `write` writes to a non-zero buffer. Checks that it fails with one byte less.
fn written(write: impl Fn(&mut [u8]) -> Result<usize, TooShort>) -> Vec<u8> {
    let mut out = vec![0xEE; 2_000];
    let len = write(&mut out).expect("a large buffer");
    out.truncate(len);
    let mut exact = vec![0x77; len];
    assert_eq!(write(&mut exact), Ok(len));
    assert_eq!(exact, out, "every byte is written");
    assert_eq!(write(&mut exact[..len - 1]), Err(TooShort));
    out
}

fn message_record(message: Message, payload: &[u8]) -> Vec<u8> {
    let mut pool = HeapPool::new(8);
    let mut pool = pool.view();
    let envelope = pool.store(&[payload]).expect("room");
    let message = Message {
        envelope,
        ..message
    };
    written(|out| write_message(&message, &key(), &pool, out))
}

fn inbox_record(entry: InboxEntry, payload: &[u8]) -> Vec<u8> {
    let mut pool = HeapPool::new(8);
    let mut pool = pool.view();
    let payload = pool.store(&[payload]).expect("room");
    let entry = InboxEntry { payload, ..entry };
    written(|out| write_inbox(&entry, &key(), &pool, out))
}

/// Each variant of `Recover`.
fn recovers() -> [Recover; 3] {
    let mut state = [0; Reopen::EXPORT_LEN];
    state.iter_mut().zip(1..).for_each(|(to, n)| *to = n);
    [
        Recover::Seal(Reopen::import(&state)),
        Recover::Data {
            key: Key::new([0x5A; 32]),
            n: 0x0102_0304,
        },
        Recover::Plain,
    ]
}

/// Serialises a state for comparison.
fn shown(recover: &Recover) -> Vec<u8> {
    match recover {
        Recover::Seal(decrypt_own) => {
            let mut out = [0; Reopen::EXPORT_LEN];
            decrypt_own.export(&mut out);
            [&[1][..], &out].concat()
        }
        Recover::Data { key, n } => [&[2][..], key.as_bytes(), &n.to_le_bytes()].concat(),
        Recover::Plain => vec![3],
    }
}

fn class() -> impl Strategy<Value = Class> {
    (0..4_u8).prop_map(Class::from_bits)
}

fn recover() -> impl Strategy<Value = Recover> {
    let half = any::<[u8; 32]>();
    prop_oneof![
        (half, half).prop_map(|(k, h)| {
            let state: Vec<u8> = [k, h].concat();
            Recover::Seal(Reopen::import(&state.try_into().expect("64 bytes")))
        }),
        (half, any::<u32>()).prop_map(|(key, n)| Recover::Data {
            key: Key::new(key),
            n
        }),
        Just(()).prop_map(|()| Recover::Plain),
    ]
}

fn bytes() -> impl Strategy<Value = Vec<u8>> {
    prop::collection::vec(any::<u8>(), 0..700)
}

proptest! {
    #[test]
    fn a_message_comes_back_as_it_was(
        (id, reference, secret) in any::<([u8; 16], [u8; 8], [u8; 16])>(),
        (protocol, trace, expiry) in any::<(bool, bool, u32)>(),
        sid in any::<Option<[u8; 4]>>().prop_filter("an id", |sid| *sid != Some([0; 4])),
        (class, recover, payload) in (class(), recover(), bytes()),
    ) {
        let purpose = if protocol { Purpose::Protocol } else { Purpose::Application };
        let before = shown(&recover);
        let message = Message {
            id: MessageId(id),
            reference: Reference(reference),
            purpose,
            secret: Secret(secret),
            recover,
            session: sid.map(Sid),
            class,
            trace,
            expiry,
            ..message(1)
        };
        let record = message_record(message, &payload);
        prop_assert!(record.len() <= payload.len() + RECORD_OVERHEAD);
        let again = read_message(&record).expect("a record");
        prop_assert_eq!((again.id.0, again.reference.0, again.secret.0), (id, reference, secret));
        prop_assert_eq!(again.to, key());
        prop_assert_eq!((again.purpose, again.class), (purpose, class));
        prop_assert_eq!((again.trace, again.expiry), (trace, expiry));
        prop_assert_eq!(again.session, sid.map(Sid));
        prop_assert_eq!(shown(&again.recover), before);
        prop_assert_eq!(again.envelope, payload);
        prop_assert_eq!(message_expiry(&record), Some(expiry));
    }

    #[test]
    fn a_waiting_message_comes_back_as_it_was(
        (id, reference, secret) in any::<([u8; 8], [u8; 8], Option<[u8; 16]>)>(),
        (in_session, expiry) in any::<(bool, u32)>(),
        (class, payload) in (class(), bytes()),
    ) {
        let entry = InboxEntry {
            id: Reference(id),
            reference: Reference(reference),
            secret: secret.map(Secret),
            in_session,
            class,
            expiry,
            ..waiting(1, 1)
        };
        let record = inbox_record(entry, &payload);
        prop_assert!(record.len() <= payload.len() + RECORD_OVERHEAD);
        let again = read_inbox(&record).expect("a record");
        prop_assert_eq!((again.id.0, again.reference.0), (id, reference));
        prop_assert_eq!(again.from, key());
        prop_assert_eq!((again.in_session, again.class), (in_session, class));
        prop_assert_eq!((again.expiry, again.secret), (expiry, secret.map(Secret)));
        prop_assert_eq!(again.payload, payload);
    }

    #[test]
    fn an_opened_one_shot_comes_back_as_it_was(
        (reference, id, sender) in any::<([u8; 8], [u8; 8], [u8; 8])>(),
        (secret, expiry) in any::<(Option<[u8; 16]>, u32)>(),
    ) {
        let entry = DecryptedEntry {
            reference: Reference(reference),
            id: Reference(id),
            sender: Handle(sender),
            secret: secret.map(Secret),
            expiry,
            at: Past::new(now(1)),
            answer: Some(Sid([1; 4])),
        };
        let record = written(|out| write_decrypted(&entry, out));
        let again = read_decrypted(&record, now(77)).expect("a record");
        prop_assert_eq!((again.reference.0, again.id.0, again.sender.0), (reference, id, sender));
        prop_assert_eq!((again.secret, again.expiry), (secret.map(Secret), expiry));
        prop_assert_eq!(decrypted_expiry(&record), Some(expiry));
        // The session and the clock belonged to the previous process.
        prop_assert_eq!((again.at, again.answer), (Past::new(now(77)), None));
    }
}

/// DRV-17: a record that cannot be read back is refused.
#[test]
fn every_cut_of_what_stands_before_the_payload_is_refused() {
    for recover in recovers() {
        let record = message_record(
            Message {
                recover,
                ..message(1)
            },
            &PAYLOAD,
        );
        let head = record.len() - PAYLOAD.len();
        for len in 0..head {
            assert!(read_message(&record[..len]).is_none(), "{len}");
        }
        let whole = read_message(&record[..head]).expect("without a payload");
        assert!(whole.envelope.is_empty());
    }
    let record = inbox_record(waiting(1, 1), &PAYLOAD);
    let head = record.len() - PAYLOAD.len();
    for len in 0..head {
        assert!(read_inbox(&record[..len]).is_none(), "{len}");
    }
    assert!(read_inbox(&record[..head]).is_some_and(|entry| entry.payload.is_empty()));
    let record = written(|out| write_decrypted(&decrypted(1, 1), out));
    for len in 0..record.len() {
        assert!(read_decrypted(&record[..len], now(0)).is_none(), "{len}");
    }
}

/// A record without a payload allows no trailing byte.
#[test]
fn an_opened_one_shot_has_one_length() {
    let mut record = written(|out| write_decrypted(&decrypted(1, 1), out));
    record.push(0);
    assert!(read_decrypted(&record, now(0)).is_none());
}

#[test]
fn a_record_of_another_layout_is_not_read() {
    let records = [
        message_record(message(1), &PAYLOAD),
        inbox_record(waiting(1, 1), &PAYLOAD),
        written(|out| write_decrypted(&decrypted(1, 1), out)),
    ];
    for mut record in records {
        assert_eq!(record[0], RECORD_VERSION);
        record[0] += 1;
        assert!(read_message(&record).is_none());
        assert!(read_inbox(&record).is_none());
        assert!(read_decrypted(&record, now(0)).is_none());
    }
}

/// IDN-1: keys from storage are validated like any other input.
#[test]
fn a_record_of_a_weak_key_is_not_read() {
    let mut record = message_record(message(1), &PAYLOAD);
    record[25..57].fill(0);
    assert!(read_message(&record).is_none());
    let mut record = inbox_record(waiting(1, 1), &PAYLOAD);
    record[17..49].fill(0);
    assert!(read_inbox(&record).is_none());
}

/// A message that cannot be decrypted could never be sealed again.
#[test]
fn only_three_kinds_of_state_are_known() {
    let mut record = message_record(message(1), &PAYLOAD);
    let at = record.len() - PAYLOAD.len() - 1;
    assert_eq!(record[at], 3);
    for kind in (0..=255).filter(|kind| !(1..=3).contains(kind)) {
        record[at] = kind;
        assert!(read_message(&record).is_none(), "{kind}");
    }
}

/// A payload that was freed meanwhile is not written as an empty one.
#[test]
fn a_payload_that_is_gone_is_not_written() {
    let mut pool = HeapPool::new(2);
    let mut pool = pool.view();
    let chain = pool.store(&[b"words"]).expect("room");
    assert!(pool.free(chain));
    let mut out = [0; 500];
    let message = Message {
        envelope: chain,
        ..message(1)
    };
    assert!(write_message(&message, &key(), &pool, &mut out).is_err());
    let entry = InboxEntry {
        payload: chain,
        ..waiting(1, 1)
    };
    assert!(write_inbox(&entry, &key(), &pool, &mut out).is_err());
}
