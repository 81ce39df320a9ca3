use super::*;

const MINUTE: Span = Span::from_secs(60);

fn just_before(at: Instant) -> Instant {
    Instant::from_millis(at.as_millis() - 1)
}

/// SES-14: the same bytes again, as long as the initiator may not have them.
#[test]
fn the_same_offer_gets_the_same_answer_until_it_is_confirmed() {
    let (mut a, mut b) = (End::new(1), End::new(2));
    let sent = a.seal(NOW, &b.public(), b"hello").unwrap();
    let open = |b: &mut End| {
        let decrypted = b.decrypt_seal(NOW, &mut sent.bytes.clone()).unwrap();
        decrypted.answer
    };
    let sid = open(&mut b).unwrap();
    let resp = b.tables().session(sid).resp;
    assert_eq!(
        (resp.reference, resp.expiry),
        (sent.sealed.id.reference(), EXPIRY)
    );
    assert_eq!(open(&mut b), Some(sid));
    assert_eq!(b.tables().session(sid).resp.noise, resp.noise);
    assert_eq!(b.tables().sessions.len(), 1);

    a.on_resp(NOW, &resp).unwrap();
    let data = a.seal(NOW, &b.public(), b"I have it").unwrap();
    assert!(b.read(NOW, &data).is_ok());
    assert_eq!(open(&mut b), None);
    assert_eq!(b.tables().sessions.len(), 1);
}

/// Each node chooses its own sids, so two may choose the same.
#[test]
fn two_peers_with_the_same_sid_both_get_an_answer() {
    let mut b = End::new(2);
    let (mut first, mut second) = (End::new(1), End::new(3));
    let (_, theirs) = meet(&mut first, &mut b, NOW);
    let sent = second.seal_offer(NOW, &b.public());
    let offered = second.tables().pending.iter().next().unwrap().1.sid;
    b.tables().session(theirs).peer_sid = offered;
    let decrypted = b.decrypt_seal(NOW, &mut sent.bytes.clone()).unwrap();
    assert!(decrypted.answer.is_some());
    assert_eq!(b.tables().sessions.len(), 2);
    assert_ne!(b.tables().sids()[0], b.tables().sids()[1]);
}

#[test]
fn a_session_of_our_own_is_not_taken_for_an_answer() {
    let (mut a, mut b) = (End::new(1), End::new(2));
    let (ours, _) = meet(&mut b, &mut a, NOW);
    let at = a.tables().chosen(&b.public());
    a.tables().contact(at).renew = true;
    let sent = a.seal_offer(NOW, &b.public());
    let offered = a.tables().pending.iter().next().unwrap().1.sid;
    b.tables().session(ours).peer_sid = offered;
    let decrypted = b.decrypt_seal(NOW, &mut sent.bytes.clone()).unwrap();
    assert!(decrypted.answer.is_some_and(|sid| sid != ours));
}

/// SES-13: at most one RESP per peer and minute. The message is decrypted in any case.
#[test]
fn one_answer_a_minute_goes_to_a_peer() {
    let (mut a, mut b) = (End::new(1), End::new(2));
    assert!(offer(&mut a, &mut b, NOW).is_some());
    assert!(offer(&mut a, &mut b, NOW).is_none());
    let end = NOW.plus(MINUTE);
    assert!(offer(&mut a, &mut b, just_before(end)).is_none());
    assert_eq!(b.tables().sessions.len(), 1);
    assert!(offer(&mut a, &mut b, end).is_some());
    assert!(offer(&mut a, &mut b, end).is_none(), "and counts anew");
    let mut c = End::new(3);
    assert!(offer(&mut c, &mut b, end).is_some(), "another peer");
}

/// SES-13: the limit does not apply once a session has carried 2^20 - 1,024 messages.
#[test]
fn a_peer_with_a_worn_session_is_answered_at_once() {
    for (n, answered) in [((1 << 20) - 1_025, false), ((1 << 20) - 1_024, true)] {
        let (mut a, mut b) = (End::new(1), End::new(2));
        let (_, sid) = meet(&mut a, &mut b, NOW);
        let at = a.tables().chosen(&b.public());
        a.tables().contact(at).renew = true;
        let mut tables = b.tables();
        let rx = &mut tables.session(sid).rx;
        // As a record would bring it back.
        let mut record = [0; RxChain::<PARKED>::EXPORT_MAX];
        let len = rx.export(NOW, &mut record).unwrap();
        let key_epoch: u32 = n / 64;
        record[1] = 1;
        record[2..6].copy_from_slice(&n.to_le_bytes());
        record[70..74].copy_from_slice(&key_epoch.to_le_bytes());
        *rx = RxChain::import(&record[..len], NOW).unwrap();
        assert_eq!(offer(&mut a, &mut b, NOW).is_some(), answered, "{n}");
    }
}

/// SES-15, SES-16.
#[test]
fn an_answer_that_does_not_fit_leaves_the_handshake_pending() {
    let (mut a, mut b) = (End::new(1), End::new(2));
    let resp = offer(&mut a, &mut b, NOW).unwrap();
    let other = CachedResp {
        reference: Reference([9; 8]),
        ..resp
    };
    assert_eq!(a.on_resp(NOW, &other).unwrap_err(), DropReason::RespUnknown);
    let other = CachedResp {
        sid: Sid([9; 4]),
        ..resp
    };
    assert_eq!(
        a.on_resp(NOW, &other).unwrap_err(),
        DropReason::RespMismatch
    );
    let other = CachedResp {
        expiry: EXPIRY + 1,
        ..resp
    };
    assert_eq!(
        a.on_resp(NOW, &other).unwrap_err(),
        DropReason::RespMismatch
    );
    for at in 0..resp.noise.len() {
        let mut other = resp;
        other.noise[at] ^= 1;
        assert_eq!(
            a.on_resp(NOW, &other).unwrap_err(),
            DropReason::BadResp,
            "{at}"
        );
    }
    assert!(a.tables().sessions.is_empty());
    let at = a.tables().chosen(&b.public());
    assert_eq!(a.tables().contact(at).pending, 1);

    let answered = a.on_resp(NOW, &resp).unwrap();
    assert_eq!((answered.contact, answered.sid), (at, resp.sid));
    assert_eq!(a.tables().contact(at).pending, 0);
    assert!(a.tables().pending.is_empty());
    assert_eq!(a.on_resp(NOW, &resp).unwrap_err(), DropReason::RespUnknown);
}

/// SES-27, SES-28: the new session takes over what was asked of it, and ends the renewal.
#[test]
fn a_new_session_ends_the_renewal() {
    let (mut a, mut b) = (End::new(1), End::new(2));
    let first = meet(&mut a, &mut b, NOW);
    let later = NOW.plus(MINUTE);
    let (at, from) = (
        a.tables().chosen(&b.public()),
        b.tables().chosen(&a.public()),
    );
    a.tables().contact(at).renew = true;
    b.tables().contact(from).renew = true;
    let second = meet(&mut a, &mut b, later);
    assert!(first != second);
    for (end, at, sid) in [(&mut a, at, second.0), (&mut b, from, second.1)] {
        let mut tables = end.tables();
        let contact = tables.contact(at);
        assert_eq!((contact.renew, contact.send), (false, Some(sid)));
        assert_eq!(contact.sessions, 2);
    }
}

/// SES-20: a new session has no durable counters, unless the node stores no records.
#[test]
fn a_new_session_of_a_node_with_records_waits_for_its_first() {
    for (durable, reserved) in [(true, 0), (false, u32::MAX)] {
        let config = Settings {
            durable,
            ..Settings::default()
        };
        let (mut a, mut b) = (End::with(1, config), End::with(2, config));
        let (ours, theirs) = meet(&mut a, &mut b, NOW);
        assert_eq!(a.tables().session(ours).reserved, reserved);
        assert_eq!(b.tables().session(theirs).reserved, reserved);
        assert_eq!(a.tables().session(ours).peer.persists, durable);
        assert_eq!(b.tables().session(theirs).peer.persists, durable);
    }
}

/// SES-29: a fourth session evicts the oldest that is not used for sending.
#[test]
fn a_fourth_session_pushes_out_the_oldest_at_both_ends() {
    let (mut a, mut b) = (End::new(1), End::new(2));
    let at = a.tables().chosen(&b.public());
    let mut pairs = Vec::new();
    for minute in 0..4 {
        a.tables().contact(at).renew = true;
        pairs.push(meet(&mut a, &mut b, NOW.plus(MINUTE.times(minute))));
    }
    let (ours, theirs): (Vec<Sid>, Vec<Sid>) = pairs.into_iter().unzip();
    assert_eq!(a.tables().sids(), ours[1..]);
    assert_eq!(b.tables().sids(), theirs[1..]);
    assert_eq!(a.tables().contact(at).sessions, 3);
    // The one that is sent in stays, though it is the oldest.
    a.tables().contact(at).renew = true;
    a.tables().contact(at).send = Some(ours[1]);
    let (fifth, _) = meet(&mut a, &mut b, NOW.plus(MINUTE.times(4)));
    assert_eq!(a.tables().sids(), [ours[1], ours[3], fifth]);
}

#[test]
fn a_fourth_session_pushes_out_nobody_elses() {
    let (mut a, mut b) = (End::new(1), End::new(2));
    let mut tables = a.tables();
    let (at, other) = (tables.chosen(&b.public()), tables.chosen(&key(3)));
    tables.enter(session(101, other));
    // No longer sent in, and the oldest of all: still not this contact's.
    tables.contact(other).send = None;
    for minute in 0..4 {
        a.tables().contact(at).renew = true;
        meet(&mut a, &mut b, NOW.plus(MINUTE.times(minute)));
    }
    assert_eq!(names(&a.tables()), [101]);
    assert_eq!(a.tables().contact(at).sessions, 3);
}

/// Fills the table, each session another contact's; says which.
fn crowd(tables: &mut Sessions<'_>) -> Vec<ContactRef> {
    (101..105)
        .map(|name| {
            let at = tables.chosen(&key(name));
            tables.enter(session(name, at));
            at
        })
        .collect()
}

fn names(tables: &Sessions<'_>) -> Vec<u8> {
    let sids = tables.sids().into_iter();
    sids.filter(|sid| sid.0 == [sid.0[0]; 4])
        .map(|sid| sid.0[0])
        .filter(|n| (101..105).contains(n))
        .collect()
}

#[test]
fn sessions_people_talk_in_are_not_pushed_out_by_others() {
    let (mut a, mut b) = (End::new(1), End::new(2));
    let mut tables = b.tables();
    crowd(&mut tables);
    assert!(offer(&mut a, &mut b, NOW).is_none());
    assert_eq!(names(&b.tables()), [101, 102, 103, 104]);
    assert!(
        b.tables().contacts.find(&a.public()).is_some(),
        "opened all the same"
    );
}

#[test]
fn a_full_table_gives_up_the_oldest_session_nobody_needs() {
    type Change = fn(&mut Sessions<'_>, ContactRef);
    let spare: [(Change, bool); 5] = [
        // No longer sent in: one before it or crossed with it.
        (|tables, at| tables.contact(at).send = None, true),
        (
            |tables, at| tables.contact(at).send = Some(Sid([9; 4])),
            true,
        ),
        // A stranger's, with nothing under way.
        (|tables, at| tables.contact(at).chosen = false, true),
        (
            |tables, at| {
                tables.contact(at).chosen = false;
                tables.contact(at).held = 1;
            },
            false,
        ),
        // Its contact has left.
        (|tables, at| drop(tables.contacts.0.remove(at.idx)), true),
    ];
    for (case, (change, gives_way)) in spare.into_iter().enumerate() {
        let (mut a, mut b) = (End::new(1), End::new(2));
        let mut tables = b.tables();
        let crowd = crowd(&mut tables);
        change(&mut tables, crowd[1]);
        assert_eq!(offer(&mut a, &mut b, NOW).is_some(), gives_way, "{case}");
        let left: &[u8] = if gives_way {
            &[101, 103, 104]
        } else {
            &[101, 102, 103, 104]
        };
        assert_eq!(names(&b.tables()), left, "{case}");
    }
}

#[test]
fn an_answer_for_which_there_is_no_room_may_come_again() {
    let (mut a, mut b) = (End::new(1), End::new(2));
    let resp = offer(&mut a, &mut b, NOW).unwrap();
    let mut tables = a.tables();
    let crowd = crowd(&mut tables);
    assert_eq!(a.on_resp(NOW, &resp).unwrap_err(), DropReason::ContactsFull);
    assert_eq!(a.tables().pending.len(), 1);
    a.tables().contact(crowd[0]).send = None;
    assert!(a.on_resp(NOW, &resp).is_ok());
    assert_eq!(names(&a.tables()), [102, 103, 104]);
}

#[test]
fn an_answer_for_a_contact_that_left_makes_no_session() {
    let (mut a, mut b) = (End::new(1), End::new(2));
    let resp = offer(&mut a, &mut b, NOW).unwrap();
    let mut tables = a.tables();
    let at = tables.chosen(&b.public());
    tables.contacts.0.remove(at.idx);
    assert_eq!(a.on_resp(NOW, &resp).unwrap_err(), DropReason::ContactsFull);
    assert!(a.tables().sessions.is_empty());
}

/// Both ends start a handshake before the other's offer arrives. Each decrypts the offer at `NOW`
/// and gets its RESP after `gap`. Returns whether each sends in the session that `a` started.
fn crossed(a: &mut End, b: &mut End, gap: Span, renew: bool) -> [bool; 2] {
    let (from_a, from_b) = (
        a.seal(NOW, &b.public(), b"hello").unwrap(),
        b.seal(NOW, &a.public(), b"hello").unwrap(),
    );
    let at_b = b.decrypt_seal(NOW, &mut from_a.bytes.clone()).unwrap();
    let at_a = a.decrypt_seal(NOW, &mut from_b.bytes.clone()).unwrap();
    let to_a = b.tables().session(at_b.answer.unwrap()).resp;
    let to_b = a.tables().session(at_a.answer.unwrap()).resp;
    for (end, contact) in [(&mut *a, at_a.contact), (&mut *b, at_b.contact)] {
        end.tables().contact(contact).renew = renew;
    }
    a.on_resp(NOW.plus(gap), &to_a).unwrap();
    b.on_resp(NOW.plus(gap), &to_b).unwrap();
    [(a, at_a.contact, true), (b, at_b.contact, false)].map(|(end, contact, began)| {
        let mut tables = end.tables();
        assert_eq!(tables.contact(contact).sessions, 2);
        let send = tables.contact(contact).send.unwrap();
        tables.session(send).handshake.is_initiator() == began
    })
}

/// SES-30.
#[test]
fn both_ends_send_in_the_crossed_session_the_lower_key_began() {
    let two_minutes = MINUTE.times(2);
    let just_within = Span::from_millis(two_minutes.as_millis() - 1);
    for (first, second) in [(1, 2), (2, 1), (3, 4), (5, 6)] {
        let lower = key(first) < key(second);
        let run = |gap, renew| crossed(&mut End::new(first), &mut End::new(second), gap, renew);
        assert_eq!(run(Span::ZERO, false), [lower; 2]);
        assert_eq!(run(just_within, false), [lower; 2]);
        // Not crossed: each sends in the newer, which at each is the one it began.
        assert_eq!(run(two_minutes, false), [true, false]);
        // A session answered NO_KEY counts no more.
        assert_eq!(run(Span::ZERO, true), [true, false]);
    }
}

/// SES-30: two of one initiator do not cross; both ends send in the newer.
#[test]
fn of_two_sessions_of_one_initiator_the_newer_is_sent_in() {
    for (first, second) in [(1, 2), (2, 1)] {
        let (mut a, mut b) = (End::new(first), End::new(second));
        let two = [
            a.seal(NOW, &b.public(), b"one").unwrap(),
            a.seal(NOW, &b.public(), b"two").unwrap(),
        ];
        let later = NOW.plus(MINUTE);
        let resps = [(NOW, &two[0]), (later, &two[1])].map(|(now, sent)| {
            let decrypted = b.decrypt_seal(now, &mut sent.bytes.clone()).unwrap();
            b.tables().session(decrypted.answer.unwrap()).resp
        });
        for resp in &resps {
            a.on_resp(later, resp).unwrap();
        }
        let sids = a.tables().sids();
        let at = a.tables().chosen(&b.public());
        assert_eq!(a.tables().contact(at).send, Some(sids[1]));
        let sids = b.tables().sids();
        let at = b.tables().chosen(&a.public());
        assert_eq!(b.tables().contact(at).send, Some(sids[1]));
    }
}
