use proptest::prelude::*;

use super::*;
use crate::session::record::{Known, SESSION_RECORD, end, read};

/// Wall time when the record is written, in Unix seconds.
const UNIX: u64 = 1_790_000_000;
/// The clock of the process that reads it.
const BOOT: Instant = Instant::from_millis(7);

/// The offsets of a record's fields.
const PEER_AT: usize = 5;
const TERMS_AT: usize = 38;
const CREATED_AT: usize = 107;
const RESERVED_AT: usize = 115;
const NEXT_AT: usize = 123;

fn durable() -> Settings {
    Settings {
        durable: true,
        ..Settings::default()
    }
}

/// Two that keep their sessions, met at `NOW`, with all counters of the first block durable.
fn met() -> (End, End, Sid, Sid) {
    let (mut a, mut b) = (End::with(1, durable()), End::with(2, durable()));
    let (ours, theirs) = meet(&mut a, &mut b, NOW);
    for (end, sid) in [(&mut a, ours), (&mut b, theirs)] {
        let (_, version) = written(end, NOW, sid);
        end.tables().session_persisted(sid, version);
    }
    (a, b, ours, theirs)
}

fn written(end: &mut End, now: Instant, sid: Sid) -> (Vec<u8>, u32) {
    written_with(end, now, sid, &Known::new())
}

fn written_with(end: &mut End, now: Instant, sid: Sid, known: &Known) -> (Vec<u8>, u32) {
    let mut out = vec![0; SESSION_RECORD];
    let (len, version) = (end.tables())
        .write_session(now, UNIX, sid, known, &mut out)
        .unwrap();
    out.truncate(len);
    (out, version)
}

/// As many ids as a record holds.
fn most_known() -> Known {
    let ids = (0..=u8::MAX).map(|n| Reference([n; 8]));
    ids.take(Known::new().capacity()).collect()
}

/// The node after a restart, with the session of this record.
fn restarted(name: u8, record: &[u8], version: u32, unix: u64) -> End {
    let mut end = End::with(name, durable());
    let restored = read::<Tom1>(record, BOOT, unix).unwrap();
    let mut tables = end.tables();
    let at = tables.chosen(&restored.peer);
    assert!(tables.restore_session(at, restored.session, version));
    end
}

#[test]
fn a_session_comes_back_as_it_was() {
    let (mut a, mut b, ours, theirs) = met();
    let ends = [(&mut a, ours, key(2)), (&mut b, theirs, key(1))];
    for (end, sid, peer) in ends {
        let mut tables = end.tables();
        let session = tables.session(sid);
        (session.floor, session.unacked, session.persist_queued) = (70, 3, true);
        assert!(session.tx.skip_to::<Tom1>(100));
        let (record, version) = written(end, NOW.plus(Span::from_millis(61_999)), sid);
        let mut tables = end.tables();
        let live = tables.session(sid);
        assert_eq!((live.version, live.persist_queued), (version, false));
        assert_eq!((live.floor_stored, live.reserving), (70, 100 + RESERVE));

        let restored = read::<Tom1>(&record, BOOT, UNIX + 10).unwrap();
        assert_eq!(restored.peer, peer);
        let back = restored.session;
        assert_eq!((back.sid, back.peer_sid), (live.sid, live.peer_sid));
        assert_eq!(back.contact.handle, peer.handle());
        assert_eq!(back.handshake.is_initiator(), live.handshake.is_initiator());
        assert_eq!(back.handshake.is_open(), live.handshake.is_open());
        assert_eq!(back.peer, live.peer);
        assert_eq!(back.h, live.h);
        assert_eq!(back.ack_root.as_bytes(), live.ack_root.as_bytes());
        assert_eq!((back.floor, back.floor_stored), (70, 70));
        // Whole seconds of wall time before, and what passed while nobody ran.
        assert_eq!(back.age(BOOT), Span::from_secs(71));
        assert_eq!(back.tx.peek(), 100 + RESERVE);
        // Nothing is under way nor durable yet, and what was refused is not remembered.
        assert_eq!((back.unacked, back.reserved, back.reserving), (0, 0, 0));
        assert!(!back.handshake.has_resp());
        assert!(!back.persist_queued);
    }
}

/// DLV-20: the ids come back in their order, as many as there were.
#[test]
fn a_session_brings_back_whose_messages_were_delivered() {
    let (_, mut b, _, theirs) = met();
    let all = most_known();
    for len in [0, 1, all.len()] {
        let known: Known = all.iter().copied().take(len).collect();
        let (record, _) = written_with(&mut b, NOW, theirs, &known);
        let back = read::<Tom1>(&record, BOOT, UNIX).unwrap();
        assert_eq!((back.known, back.session.sid), (known, theirs));
    }
}

#[test]
fn a_confirmed_responder_stays_confirmed() {
    let (mut a, mut b, _, theirs) = met();
    for confirmed in [false, true] {
        let (record, _) = written(&mut b, NOW, theirs);
        let back = read::<Tom1>(&record, BOOT, UNIX).unwrap().session;
        assert_eq!(
            (back.handshake.is_initiator(), back.handshake.is_open()),
            (false, confirmed)
        );
        let sent = a.seal(NOW, &key(2), b"hello").unwrap();
        assert!(b.read(NOW, &sent).is_ok());
    }
}

/// SES-20: after a restart counters go on at the block's end, and the peer follows.
#[test]
fn a_session_goes_on_after_a_restart_of_either_end() {
    let (mut a, mut b, ours, theirs) = met();
    for n in 0..3 {
        let sent = a.seal(NOW, &key(2), b"before").unwrap();
        assert_eq!(sent.sealed.recover.n(), Some(n));
        assert!(b.read(NOW, &sent).is_ok());
    }
    let late = a.seal(NOW, &key(2), b"late").unwrap();
    let copy = a.seal(NOW, &key(2), b"copy").unwrap();
    assert!(b.read(NOW, &copy).is_ok());

    let (record, version) = written(&mut a, NOW, ours);
    let mut a = restarted(1, &record, version, UNIX);
    assert!(a.tables().session(ours).reserved == 0, "not durable yet");
    let (_, version) = written(&mut a, BOOT, ours);
    a.tables().session_persisted(ours, version);
    let (record, version) = written(&mut b, NOW, theirs);
    let mut b = restarted(2, &record, version, UNIX);

    let sent = a.seal(BOOT, &key(2), b"after").unwrap();
    assert_eq!(sent.sealed.recover.n(), Some(5 + RESERVE));
    assert_eq!(b.read(BOOT, &sent).unwrap(), b"after");
    assert_eq!(b.read(BOOT, &late).unwrap(), b"late");
    let again = b.read(BOOT, &copy).unwrap_err();
    assert!(matches!(again, DataRefused::Again { .. }));
}

#[test]
fn counters_are_used_once_their_own_record_is_durable() {
    let (mut a, _b, ours, _) = met();
    assert_eq!(a.tables().session(ours).reserved, RESERVE);
    assert!(a.tables().session(ours).tx.skip_to::<Tom1>(200));
    let (_, first) = written(&mut a, NOW, ours);
    let (_, second) = written(&mut a, NOW, ours);
    assert_eq!(second, first + 1);
    a.tables().session_persisted(Sid([9; 4]), second);
    a.tables().session_persisted(ours, first - 1);
    assert_eq!(a.tables().session(ours).reserved, RESERVE);
    a.tables().session_persisted(ours, second);
    assert_eq!(a.tables().session(ours).reserved, 200 + RESERVE);
}

/// Records that follow each other faster than storage answers: every answer is about an older one.
#[test]
fn an_older_record_makes_safe_what_it_holds() {
    let (mut a, _b, ours, _) = met();
    let mut versions = Vec::new();
    for n in 1..=4 {
        assert!(a.tables().session(ours).tx.skip_to::<Tom1>(n * 200));
        versions.push(written(&mut a, NOW, ours).1);
    }
    a.tables().session_persisted(ours, versions[0]);
    assert_eq!(a.tables().session(ours).reserved, 200 + RESERVE);
    a.tables().session_persisted(ours, versions[1]);
    assert_eq!(a.tables().session(ours).reserved, 200 + RESERVE);
    a.tables().session_persisted(ours, versions[3]);
    assert_eq!(a.tables().session(ours).reserved, 800 + RESERVE, "the last");
    let newest = written(&mut a, NOW, ours).1;
    assert!(a.tables().session(ours).tx.skip_to::<Tom1>(1_000));
    written(&mut a, NOW, ours);
    a.tables().session_persisted(ours, newest);
    assert_eq!(a.tables().session(ours).reserved, 800 + RESERVE);
}

#[test]
fn the_last_counters_are_reserved_without_wrapping() {
    let (mut a, _b, ours, _) = met();
    let mut bytes = [7; TxChain::EXPORT_LEN];
    bytes[..4].copy_from_slice(&(u32::MAX - 5).to_le_bytes());
    a.tables().session(ours).tx = TxChain::import(&bytes);
    a.tables().session(ours).version = u32::MAX;
    let (_, version) = written(&mut a, NOW, ours);
    assert_eq!(version, 0);
    assert_eq!(a.tables().session(ours).reserving, u32::MAX);
}

#[test]
fn only_a_session_of_a_contact_is_written_and_only_whole() {
    let (mut a, _b, ours, _) = met();
    let (record, _) = written(&mut a, NOW, ours);
    let none = Known::new();
    for len in 0..record.len() {
        let mut out = vec![0; len];
        let written = a.tables().write_session(NOW, UNIX, ours, &none, &mut out);
        assert_eq!(written, None, "{len}");
    }
    let mut out = vec![0; record.len()];
    let mut tables = a.tables();
    assert!(
        tables
            .write_session(NOW, UNIX, ours, &none, &mut out)
            .is_some()
    );
    let other = tables.write_session(NOW, UNIX, Sid([9; 4]), &none, &mut out);
    assert_eq!(other, None);
    let at = tables.chosen(&key(2));
    tables.contacts.0.remove(at.idx);
    assert_eq!(tables.write_session(NOW, UNIX, ours, &none, &mut out), None);
}

/// The longest record fits the announced length, with little to spare.
#[test]
fn the_longest_record_fits_in_the_length_announced() {
    let (mut a, _b, ours, _) = met();
    let mut tables = a.tables();
    let rx = &mut tables.session(ours).rx;
    for key_epoch in 0..u32::try_from(PARKED).unwrap() + 5 {
        assert!(rx.commit::<Tom1>(key_epoch * 64, NOW));
    }
    let (record, _) = written_with(&mut a, NOW, ours, &most_known());
    assert!((SESSION_RECORD - 64..=SESSION_RECORD).contains(&record.len()));
    let mut out = [0; RxChain::<PARKED>::EXPORT_MAX];
    let chain = (a.tables().session(ours).rx).export(NOW, &mut out);
    assert_eq!(chain, Some(RxChain::<PARKED>::EXPORT_MAX), "to the byte");
}

#[test]
fn an_age_survives_clocks_that_jump() {
    let (mut a, _b, ours, _) = met();
    let (record, _) = written(&mut a, NOW.plus(Span::from_secs(50)), ours);
    let age = |unix| {
        let session = read::<Tom1>(&record, BOOT, unix).unwrap().session;
        session.age(BOOT)
    };
    assert_eq!(age(UNIX), Span::from_secs(50));
    assert_eq!(age(UNIX + 3_600), Span::from_secs(3_650));
    // The wall clock was set back beyond the handshake: as old as can be told.
    assert_eq!(age(UNIX - 51), Span::ZERO);
}

#[test]
fn wrong_records_are_refused() {
    let (mut a, _b, ours, _) = met();
    let (good, _) = written(&mut a, NOW, ours);
    for len in 0..good.len() {
        assert!(read::<Tom1>(&good[..len], BOOT, UNIX).is_none(), "{len}");
    }
    assert!(read::<Tom1>(&[&good[..], &[0]].concat(), BOOT, UNIX).is_none());
    let with = |at: usize, bytes: &[u8]| {
        let mut bad = good.clone();
        assert_ne!(&bad[at..at + bytes.len()], bytes);
        bad[at..at + bytes.len()].copy_from_slice(bytes);
        read::<Tom1>(&bad, BOOT, UNIX).is_none()
    };
    assert!(with(0, &[2]), "version");
    assert!(with(PEER_AT, &[0; 32]), "a peer of small order");
    assert!(with(TERMS_AT, &[0xC0]), "reserved terms");
    // The block's end behind the next counter, or further than a receiver follows.
    assert!(with(NEXT_AT, &(RESERVE + 1).to_le_bytes()));
    assert!(!with(NEXT_AT, &RESERVE.to_le_bytes()));
    assert!(with(RESERVED_AT, &(17 * 64_u32).to_le_bytes()));
    assert!(!with(RESERVED_AT, &(17 * 64 - 1_u32).to_le_bytes()));
    assert!(!with(CREATED_AT, &[0xFF; 8]), "a handshake of the future");
}

/// Of several restored sessions the youngest is sent in, whichever comes back first.
#[test]
fn the_youngest_restored_session_is_sent_in() {
    let aged = |sid: u8, at: ContactRef, secs: u64| {
        let mut new = session(sid, at);
        new.contact.idx = Idx::NONE;
        new.aged = Span::from_secs(secs);
        new
    };
    for (ages, send) in [
        ([10, 20], 1),
        ([20, 10], 2),
        // Written in the same second: it stays with the first.
        ([10, 10], 1),
    ] {
        let mut end = End::new(1);
        let mut tables = end.tables();
        let at = tables.chosen(&key(2));
        for (sid, secs) in [1, 2].into_iter().zip(ages) {
            let old = aged(sid, at, secs);
            assert!(tables.restore_session(at, old, u32::from(sid) + 40));
            let back = tables.session(Sid([sid; 4]));
            assert_eq!((back.contact, back.version), (at, u32::from(sid) + 40));
        }
        assert_eq!(tables.contact(at).send, Some(Sid([send; 4])), "{ages:?}");
        assert_eq!(tables.contact(at).sessions, 2);

        // Twice the same: refused, and nothing counted.
        let again = aged(1, at, 0);
        assert!(!tables.restore_session(at, again, 1));
        assert_eq!(tables.contact(at).sessions, 2);
        assert_eq!(tables.contact(at).send, Some(Sid([send; 4])));
        assert_eq!(tables.session(Sid([1; 4])).version, 41);
    }
}

#[test]
fn a_sending_session_that_is_gone_gives_way_to_a_restored_one() {
    let mut end = End::new(1);
    let mut tables = end.tables();
    let at = tables.chosen(&key(2));
    tables.contact(at).send = Some(Sid([9; 4]));
    assert!(tables.restore_session(at, session(1, at), 1));
    assert_eq!(tables.contact(at).send, Some(Sid([1; 4])));
}

#[test]
fn no_more_sessions_are_restored_than_fit() {
    let mut end = End::new(1);
    let mut tables = end.tables();
    let ats: Vec<ContactRef> = (0..5).map(|n| tables.chosen(&key(100 + n))).collect();
    for (sid, at) in (1..5).zip(&ats) {
        assert!(tables.restore_session(*at, session(sid, *at), 1));
    }
    assert!(!tables.restore_session(ats[4], session(5, ats[4]), 1));
    assert_eq!(tables.contact(ats[4]).sessions, 0);
    assert_eq!(tables.contact(ats[4]).send, None);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    /// Whatever was received before, the rest still comes in after a restart, and nothing twice.
    #[test]
    fn what_was_received_is_known_after_a_restart(
        came in proptest::collection::vec(any::<bool>(), 1..RESERVE as usize),
        at: proptest::sample::Index,
        change in 1..=255_u8,
    ) {
        let (mut a, mut b, _, theirs) = met();
        let sent: Vec<Sent> = came.iter().map(|_| a.seal(NOW, &key(2), b"text").unwrap()).collect();
        for (_, sent) in came.iter().zip(&sent).filter(|(came, _)| **came) {
            prop_assert!(b.read(NOW, sent).is_ok());
        }
        let (record, version) = written(&mut b, NOW, theirs);
        let mut b = restarted(2, &record, version, UNIX);
        for (came, sent) in came.iter().zip(&sent) {
            let read = b.read(BOOT, sent);
            let again = matches!(read, Err(DataRefused::Again { .. }));
            prop_assert_eq!((read.is_ok(), again), (!came, *came));
        }

        prop_assert_eq!(end(&record), Some(UNIX + 48 * 3_600));

        // An altered record is rejected, or gives a session that does no harm.
        let mut changed = record;
        let at = at.index(changed.len());
        changed[at] ^= change;
        let Some(restored) = read::<Tom1>(&changed, BOOT, UNIX) else {
            return Ok(());
        };
        let mut end = End::with(2, durable());
        let mut tables = end.tables();
        let contact = tables.chosen(&restored.peer);
        let sid = restored.session.sid;
        prop_assert!(tables.restore_session(contact, restored.session, 1));
        for sent in &sent {
            let content = end.read(BOOT, sent);
            prop_assert!(content.is_err() || content.is_ok_and(|text| text == b"text"));
        }
        let (again, _) = written(&mut end, BOOT, sid);
        prop_assert!(read::<Tom1>(&again, BOOT, UNIX).is_some());
        end.tables().purge(BOOT.plus(SESSION_LIFE));
    }
}
