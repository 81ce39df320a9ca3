use super::Evidence;
use super::*;
use crate::crypto::Key;
use crate::delivery::testing::{contact, id, link, message, now, secret, small};
use crate::delivery::{NotProven, Settled};
use crate::storage::{Capacities, Heap, Leaf, Storage};
use crate::wire::Handle;

const DAY: u64 = 86_400;

fn tables(heap: &mut Heap) -> Messages<'_> {
    heap.parts().delivery
}

fn insert(tables: &mut Messages<'_>, message: Message) -> Idx {
    tables.add_alias(message.id, message.reference);
    tables.outbox.insert(message).expect("room")
}

/// Lets a message expire under another envelope than its first.
fn expire_under(tables: &mut Messages<'_>, envelope: u8, n: u8) {
    let again = Message {
        id: id(n),
        ..message(envelope)
    };
    let idx = insert(tables, again);
    tables.end(idx, Evidence::Expiry, now(0));
}

/// A proof entry for an envelope of this message.
fn proof(reference: u8, message: u8, end: Option<MessageState>) -> Proof {
    Proof {
        cover: crate::flow::IfHeap::default(),
        reference: Reference([reference; 8]),
        secret: secret(reference),
        id: id(message),
        contact: contact(200),
        purpose: Purpose::Application,
        end,
        until: 0,
        took: Span::ZERO,
        in_session: false,
        sends: 1,
        accepted: now(0),
        attempts: Transmissions::default(),
    }
}

fn live(found: Option<Found>) -> Option<Idx> {
    match found {
        Some(Found::Live(idx)) => Some(idx),
        Some(Found::Past(_)) | None => None,
    }
}

fn past(found: Option<Found>) -> Option<Idx> {
    match found {
        Some(Found::Past(idx)) => Some(idx),
        Some(Found::Live(_)) | None => None,
    }
}

/// A proof by this reference and secret.
fn prove(tables: &mut Messages<'_>, reference: u8, n: u8) -> Result<Settled, NotProven> {
    let found = tables.find(Reference([reference; 8])).expect("ours");
    tables.prove(&found, &secret(n), now(700))
}

/// DLV-9: scheduled retries double the wait, and early ones do not.
#[test]
fn only_copies_that_were_due_count_as_rounds() {
    let mut message = message(1);
    // Each case: whether the copy is early, then the expected `rounds`, `hurried` and `sends`.
    let copies = [
        (false, (1, 0, 1)),
        (true, (1, 1, 2)),
        (true, (1, 2, 3)),
        (false, (2, 0, 4)),
        (true, (2, 1, 5)),
    ];
    for (hastened, counted) in copies {
        message.hastened = hastened;
        assert_eq!(message.rounds_then(), counted.0);
        message.count();
        assert_eq!((message.rounds, message.hurried, message.sends), counted);
        assert!(!message.hastened, "the next one is due again");
    }
    (message.rounds, message.hurried, message.sends) = (u8::MAX, u8::MAX, u32::MAX);
    message.count();
    assert_eq!((message.rounds, message.sends), (u8::MAX, u32::MAX));
    (message.hurried, message.hastened) = (u8::MAX, true);
    message.count();
    assert_eq!(message.hurried, u8::MAX);
}

#[test]
fn a_reference_names_an_envelope_under_way_or_a_past_one() {
    let mut heap = small();
    let mut tables = tables(&mut heap);
    let mine = insert(&mut tables, message(1));
    tables.remember(proof(2, 1, None));
    assert_eq!(live(tables.find(Reference([1; 8]))), Some(mine));
    let other = past(tables.find(Reference([2; 8]))).expect("a past one");
    assert_eq!(tables.proofs.get(other).expect("one").secret, secret(2));
    assert!(tables.find(Reference([3; 8])).is_none());
}

/// CNT-6: a message keeps its id however often it is sealed again.
#[test]
fn a_message_is_found_by_its_id_under_any_envelope() {
    let mut heap = small();
    let mut tables = tables(&mut heap);
    insert(&mut tables, message(9));
    let again = Message {
        reference: Reference([2; 8]),
        ..message(1)
    };
    tables.remember(proof(1, 1, None));
    let mine = insert(&mut tables, again);
    assert_eq!(live(tables.find_named(id(1).reference())), Some(mine));
    assert_eq!(live(tables.find_id(id(1))), Some(mine));
    // The current envelope's reference is not a message id.
    assert!(tables.find_named(Reference([2; 8])).is_none());
    assert!(tables.find_id(id(2)).is_none());
}

#[test]
fn an_ended_message_is_found_where_it_ended() {
    let mut heap = small();
    let mut tables = tables(&mut heap);
    tables.remember(proof(9, 9, Some(MessageState::Expired)));
    tables.remember(proof(1, 1, None));
    expire_under(&mut tables, 2, 1);
    let last = past(tables.find(Reference([2; 8])));
    assert!(last.is_some());
    assert_eq!(past(tables.find_named(Reference([1; 8]))), last);
    assert_eq!(past(tables.find_id(id(1))), last);
    assert!(tables.find_named(Reference([2; 8])).is_none());
    // One that ended under its first envelope.
    let first = past(tables.find(Reference([9; 8])));
    assert_eq!(past(tables.find_id(id(9))), first);
}

#[test]
fn full_tables_know_the_id_of_each_message_that_they_hold() {
    let mut heap = Heap::with_capacities(Capacities::minimum().outbox(16).proofs(32));
    let mut arrays = Leaf::new();
    for mut tables in [tables(&mut heap), arrays.parts().delivery] {
        for n in 0..50 {
            expire_under(&mut tables, 100 + n, n);
        }
        let first_kept = 50 - tables.proofs.capacity() as u8;
        let unsettled = 50..50 + tables.outbox.capacity() as u8;
        for n in unsettled.clone() {
            let again = Message {
                id: id(n),
                ..message(100 + n)
            };
            insert(&mut tables, again);
        }
        for n in 0..=u8::MAX {
            let has_ended = past(tables.find_id(id(n))).is_some();
            assert_eq!(has_ended, (first_kept..50).contains(&n), "{n}");
            let is_live = live(tables.find_id(id(n))).is_some();
            assert_eq!(is_live, unsettled.contains(&n), "{n}");
        }
    }
    assert!(tables(&mut heap).aliases.expect("a table").is_full());
}

#[test]
fn an_envelope_whose_message_is_forgotten_names_none() {
    let mut heap = small();
    let mut tables = tables(&mut heap);
    tables.remember(proof(1, 1, None));
    assert!(tables.find_named(Reference([1; 8])).is_none());
    assert!(tables.find_id(id(1)).is_none());
    assert_eq!(prove(&mut tables, 1, 1).err(), Some(NotProven::Repeat));
}

/// The recipient knows only that half.
#[test]
fn the_first_half_of_an_id_names_a_message() {
    let mut heap = small();
    let mut tables = tables(&mut heap);
    insert(&mut tables, message(1));
    tables.remember(proof(2, 2, Some(MessageState::Delivered)));
    for n in [1, 2] {
        let mut other = id(n);
        other.0[15] ^= 1;
        assert!(tables.find_id(other).is_some(), "{n}");
        other.0[0] ^= 1;
        assert!(tables.find_id(other).is_none(), "{n}");
    }
}

/// A message in session, sent `sends` times, the last at 500 ms.
fn sent(n: u8, sends: u32) -> Message {
    Message {
        session: Some(Sid([4; 4])),
        recover: Recover::Data {
            key: Key::new([5; 32]),
            n: 77,
        },
        purpose: Purpose::Protocol,
        contact: contact(8),
        out_link: Some(super::OutLink::new(link(3))),
        sent: Some(now(500)),
        accepted: now(100),
        sends,
        read: true,
        ..message(n)
    }
}

/// DLV-4: reference and secret are kept a day past expiry.
#[test]
fn what_ends_leaves_its_proof_entry() {
    let mut heap = small();
    let mut tables = tables(&mut heap);
    let mut message = sent(1, 2);
    message.attempts.add(Handle([6; 8]), true, Span::ZERO);
    let idx = insert(&mut tables, message);
    let ended = tables.end(idx, Evidence::Expiry, now(1_100)).expect("live");
    assert_eq!((ended.id, ended.n), (id(1), Some(77)));
    assert_eq!(ended.contact, contact(8));
    assert_eq!((ended.purpose, ended.read), (Purpose::Protocol, true));
    assert_eq!((ended.sends, ended.sent), (2, Some(now(500))));
    assert!(tables.outbox.is_empty());
    assert!(tables.end(idx, Evidence::Expiry, now(1_100)).is_none());

    let kept = past(tables.find(Reference([1; 8]))).expect("an entry");
    let kept = tables.proofs.get(kept).expect("an entry");
    assert_eq!((kept.secret, kept.id), (secret(1), id(1)));
    assert_eq!((kept.end, kept.sends), (Some(MessageState::Expired), 2));
    assert_eq!(
        (kept.contact, kept.purpose),
        (contact(8), Purpose::Protocol)
    );
    assert_eq!(kept.until, 1_000 + DAY);
    assert_eq!(kept.took, Span::from_millis(1_000));
    assert_eq!((kept.in_session, kept.accepted), (true, now(100)));
    assert_eq!(kept.attempts.report(now(0)).len(), 1);
}

#[test]
fn proofs_of_the_latest_expiry_are_kept_a_day_too() {
    assert_eq!(keep_until(0), DAY);
    assert_eq!(keep_until(u32::MAX), u64::from(u32::MAX) + DAY);
}

/// MEM-8: the oldest proof makes room; one that is there already is replaced.
#[test]
fn the_oldest_proof_makes_room() {
    let mut heap = small();
    let mut tables = tables(&mut heap);
    let room = tables.proofs.capacity();
    let kept = |tables: &Messages<'_>, n| past(tables.find(Reference([n; 8]))).is_some();
    for n in 0..=room as u8 {
        tables.remember(proof(n, n, None));
        assert_eq!(tables.proofs.len(), (u32::from(n) + 1).min(room));
    }
    assert!(!kept(&tables, 0));
    assert!((1..=room as u8).all(|n| kept(&tables, n)));

    tables.remember(proof(2, 2, Some(MessageState::Expired)));
    assert!((1..=room as u8).all(|n| kept(&tables, n)), "none had to go");
    let again = past(tables.find(Reference([2; 8]))).expect("an entry");
    let again = tables.proofs.get(again).expect("an entry");
    assert_eq!(again.end, Some(MessageState::Expired));
}

/// DLV-1: a proof settles a message, once, and says what it was for.
#[test]
fn a_proof_settles_the_message_under_way() {
    let mut heap = small();
    let mut tables = tables(&mut heap);
    insert(&mut tables, sent(1, 1));
    let settled = prove(&mut tables, 1, 1).expect("proven");
    assert_eq!((settled.id, settled.contact), (id(1), contact(8)));
    assert_eq!(settled.purpose, Purpose::Protocol);
    assert_eq!(settled.session, Some((Sid([4; 4]), 77)));
    assert_eq!(settled.link, Some(link(3)));
    assert_eq!(settled.round_trip, Some(Span::from_millis(200)));
    assert!(settled.envelope.is_some());
    assert!(settled.read && settled.current && !settled.late);
    let end = past(tables.find_id(id(1))).expect("an entry");
    assert_eq!(
        tables.proofs.get(end).expect("one").end,
        Some(MessageState::Delivered)
    );
    assert_eq!(prove(&mut tables, 1, 1).err(), Some(NotProven::Repeat));
}

#[test]
fn one_of_several_copies_gives_no_round_trip() {
    let mut heap = small();
    let mut tables = tables(&mut heap);
    for sends in [0, 2, 3] {
        insert(&mut tables, sent(sends as u8, sends));
        let settled = prove(&mut tables, sends as u8, sends as u8).expect("proven");
        assert_eq!(settled.round_trip, None, "{sends}");
    }
}

#[test]
fn a_wrong_secret_settles_nothing() {
    let mut heap = small();
    let mut tables = tables(&mut heap);
    insert(&mut tables, message(1));
    tables.remember(proof(2, 2, Some(MessageState::Expired)));
    for reference in [1, 2] {
        let refused = prove(&mut tables, reference, 9).err();
        assert_eq!(refused, Some(NotProven::Wrong));
        let proven = prove(&mut tables, reference, reference);
        assert_eq!(proven.expect("still open").late, reference == 2);
    }
}

/// Any of a message's envelopes proves it, but only the last one's counter was seen then.
#[test]
fn a_proof_of_an_envelope_before_settles_the_message() {
    let mut heap = small();
    let mut tables = tables(&mut heap);
    insert(&mut tables, message(9));
    tables.remember(proof(1, 1, None));
    let again = Message {
        reference: Reference([2; 8]),
        ..sent(1, 1)
    };
    insert(&mut tables, again);
    let settled = prove(&mut tables, 1, 1).expect("proven");
    assert!(!settled.current && !settled.late);
    assert_eq!(settled.session, Some((Sid([4; 4]), 77)));
    assert!(live(tables.find_id(id(1))).is_none());
    assert!(live(tables.find_id(id(9))).is_some(), "another message");
    // The last envelope's proof is now a repeat.
    let last = tables.find(Reference([2; 8])).expect("ours");
    let repeated = tables.prove(&last, &secret(1), now(700));
    assert_eq!(repeated.err(), Some(NotProven::Repeat));
}

/// DLV-4: an ACK that comes late makes an expired message Delivered, once.
#[test]
fn a_late_proof_tells_the_truth_once() {
    for first in [1, 2] {
        let mut heap = small();
        let mut tables = tables(&mut heap);
        tables.remember(proof(1, 1, None));
        expire_under(&mut tables, 2, 1);
        let settled = prove(&mut tables, first, first).expect("late");
        assert!(settled.late && !settled.current && !settled.read);
        assert_eq!((settled.id, settled.contact), (id(1), contact(200)));
        assert!(settled.session.is_none() && settled.link.is_none());
        assert!(settled.round_trip.is_none() && settled.envelope.is_none());
        for envelope in [1, 2] {
            let repeated = prove(&mut tables, envelope, envelope);
            assert_eq!(repeated.err(), Some(NotProven::Repeat));
        }
    }
    let mut heap = small();
    let mut tables = tables(&mut heap);
    for (n, end) in [(1, MessageState::Delivered), (2, MessageState::Read)] {
        tables.remember(proof(n, n, Some(end)));
        assert_eq!(prove(&mut tables, n, n).err(), Some(NotProven::Repeat));
        let kept = past(tables.find(Reference([n; 8]))).expect("an entry");
        assert_eq!(tables.proofs.get(kept).expect("one").end, Some(end));
    }
}
