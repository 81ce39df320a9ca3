use super::*;
use crate::delivery::testing::{again, contact, decrypted, link, small, waiting};
use crate::storage::{Heap, Storage};

const ANNA: Handle = Handle([1; 8]);
const BERT: Handle = Handle([2; 8]);

fn tables(heap: &mut Heap) -> Messages<'_> {
    heap.parts().delivery
}

fn named(n: u8) -> Reference {
    Reference([n; 8])
}

/// DLV-21: an ACK leaves over the link of its envelope's newest copy.
#[test]
fn a_copy_moves_the_link_of_its_own_envelope() {
    let links = |entry: &InboxEntry| (entry.link, entry.again.map(|again| again.link));
    let mut entry = waiting(1, 1);
    entry.came_again(named(1), link(5));
    assert_eq!(links(&entry), (link(5), None));
    entry.again = Some(again(2));
    entry.came_again(named(2), link(6));
    assert_eq!(links(&entry), (link(5), Some(link(6))));
    entry.came_again(named(1), link(7));
    assert_eq!(links(&entry), (link(7), Some(link(6))));
}

/// DLV-17: a message is not acknowledged until it is safe.
// Covers: DLV-40
#[test]
fn a_waiting_message_came_before_and_is_not_safe() {
    let mut heap = small();
    let mut tables = tables(&mut heap);
    assert_eq!(tables.seen(ANNA, named(1)), Seen::No);
    let idx = tables.inbox.insert(waiting(1, 1)).expect("room");
    assert_eq!(tables.seen(ANNA, named(1)), Seen::Waiting);
    tables.inbox.get_mut(idx).expect("one").acknowledged = true;
    assert_eq!(tables.seen(ANNA, named(1)), Seen::Yes);
}

#[test]
fn what_waits_is_judged_before_what_was_opened() {
    let mut heap = small();
    let mut tables = tables(&mut heap);
    tables.decrypted.insert(decrypted(1, 1)).expect("room");
    assert_eq!(tables.seen(ANNA, named(1)), Seen::Yes);
    tables.inbox.insert(waiting(1, 1)).expect("room");
    assert_eq!(tables.seen(ANNA, named(1)), Seen::Waiting);
}

/// CNT-6: two senders may use the same id.
#[test]
fn messages_are_told_apart_by_their_sender() {
    let mut heap = small();
    let mut tables = tables(&mut heap);
    tables.inbox.insert(waiting(1, 1)).expect("room");
    tables.decrypted.insert(decrypted(1, 2)).expect("room");
    tables.remember_delivered(ANNA, named(3));
    for n in 1..=3 {
        assert_ne!(tables.seen(ANNA, named(n)), Seen::No, "{n}");
        assert_eq!(tables.seen(BERT, named(n)), Seen::No, "{n}");
    }
    assert_eq!(tables.seen(ANNA, named(4)), Seen::No);
    assert_eq!(tables.seen(ANNA, named(3)), Seen::Yes);
}

/// MEM-8: the oldest delivered id is evicted first.
#[test]
fn the_oldest_delivered_is_forgotten_first() {
    let mut heap = small();
    let mut tables = tables(&mut heap);
    let room = tables.delivered.capacity() as u8;
    for n in 0..=room {
        let before = u32::from(n.min(room));
        assert_eq!(tables.delivered.len(), before);
        tables.remember_delivered(ANNA, named(n));
        assert_eq!(tables.seen(ANNA, named(n)), Seen::Yes);
    }
    assert_eq!(tables.seen(ANNA, named(0)), Seen::No);
    assert!((1..=room).all(|n| tables.seen(ANNA, named(n)) == Seen::Yes));
}

/// DLV-20: ids are listed per sender, newest first. A duplicate does not change the order.
#[test]
fn the_newest_delivered_are_known_by_their_sender() {
    let mut heap = small();
    let mut tables = tables(&mut heap);
    assert!(tables.newest_from(ANNA).is_empty());
    for (sender, n) in [(ANNA, 1), (BERT, 2), (ANNA, 3), (ANNA, 1)] {
        tables.remember_delivered(sender, named(n));
    }
    assert_eq!(tables.newest_from(ANNA), [named(3), named(1)]);
    (4..60).for_each(|n| tables.remember_delivered(ANNA, named(n)));
    let known = tables.newest_from(ANNA);
    let most = known.capacity().min(tables.delivered.capacity() as usize);
    assert_eq!((known.len(), known[0]), (most, named(59)));
}

#[test]
fn an_envelope_finds_the_message_it_carried() {
    let mut heap = small();
    let mut tables = tables(&mut heap);
    let sealed_again = InboxEntry {
        id: named(9),
        again: Some(again(2)),
        ..waiting(1, 1)
    };
    let idx = tables.inbox.insert(sealed_again).expect("room");
    for n in 1..=2 {
        assert_eq!(tables.carried_by(ANNA, named(n)), Some(idx), "{n}");
        assert_eq!(tables.carried_by(BERT, named(n)), None, "{n}");
    }
    assert_eq!(tables.carried_by(ANNA, named(3)), None);
}

/// DLV-18, DLV-20: later envelopes do not count among the ids that survive a restart.
#[test]
fn a_later_envelope_is_known_and_is_no_message() {
    let mut heap = small();
    let mut tables = tables(&mut heap);
    tables.decrypted.insert(decrypted(1, 3)).expect("room");
    tables.remember_delivered(ANNA, named(1));
    (1..=3).for_each(|n| tables.remember_envelope(ANNA, named(n)));
    assert_eq!(tables.seen(ANNA, named(2)), Seen::Yes);
    assert_eq!(tables.newest_from(ANNA), [named(1)]);
    assert_eq!(tables.delivered.len(), 2);
}

#[test]
fn an_application_knows_a_message_by_sender_and_first_envelope() {
    let entry = InboxEntry {
        id: named(7),
        reference: named(8),
        contact: contact(1),
        ..waiting(9, 9)
    };
    let (sender, reference) = (ANNA, named(7));
    assert_eq!(entry.delivery_id(), DeliveryId { sender, reference });
}

/// SES-7: each sender has a quarter of the table, wherever in it its entries lie.
// Covers: SES-37
#[test]
fn one_sender_fills_a_quarter_of_the_opened() {
    let mut heap = small();
    let mut tables = tables(&mut heap);
    let quarter = tables.decrypted.capacity() as u8 / 4;
    assert_eq!(quarter, 4);
    for n in 0..quarter {
        assert!(tables.decrypted_room(Some(ANNA)), "{n}");
        tables.decrypted.insert(decrypted(1, n)).expect("room");
    }
    assert!(!tables.decrypted_room(Some(ANNA)));
    assert!(tables.decrypted_room(Some(BERT)));
    assert!(tables.decrypted_room(None), "a sender not known yet");
    let oldest = tables.decrypted.oldest().expect("one");
    tables.decrypted.remove(oldest);
    assert!(tables.decrypted_room(Some(ANNA)));
}

/// One entry short of the quota, with more than a quarter of the table taken by others.
#[test]
fn a_quota_counts_the_senders_own() {
    let mut heap = small();
    let mut tables = tables(&mut heap);
    for n in 0..9 {
        tables.decrypted.insert(decrypted(n, n)).expect("room");
    }
    for n in 10..13 {
        assert!(tables.decrypted_room(Some(ANNA)), "{n}");
        tables.decrypted.insert(decrypted(1, n)).expect("room");
    }
    assert!(!tables.decrypted_room(Some(ANNA)));
    assert!(tables.decrypted_room(Some(BERT)));
}

/// SES-8: a full table refuses every sender.
#[test]
fn a_full_table_of_the_opened_has_room_for_nobody() {
    let mut heap = small();
    let mut tables = tables(&mut heap);
    for n in 0..tables.decrypted.capacity() as u8 {
        assert!(tables.decrypted_room(None), "{n}");
        tables.decrypted.insert(decrypted(n, n)).expect("room");
    }
    assert!(!tables.decrypted_room(None));
    assert!(!tables.decrypted_room(Some(Handle([99; 8]))));
}
