//! No party can use up the room that the others need. Spec FLW-1 to FLW-6.

use tom_core::api::{Command, Input, Outgoing};
use tom_core::config::Settings;
use tom_core::error::{DropReason, TableName};
use tom_core::identity::{Keys, SoftKeys};
use tom_core::storage::Capacities;
use tom_core::time::Span;
use tom_core::wire::Reference;

use super::{MINUTE, numbers, offer, prove, star};
use crate::common::{Village, Wire};

/// A few round trips, and no retry.
const PROMPT: Span = Span::from_millis(250);

/// A stranger writes to the first node, which reads nothing, until that has refused it.
fn flood(village: &mut Village, stranger: usize, len: usize) {
    village.houses[0].takes = false;
    let (mut next, refused) = (0, village.drops(0, DropReason::InboxFull));
    while village.drops(0, DropReason::InboxFull) == refused {
        next = offer(village, (stranger, 0), next..next + 100, len);
        village.run(Span::from_secs(1));
    }
}

// Covers: FLW-1, FLW-2
#[test]
fn unread_mail_stops_neither_sending_nor_receiving_nor_relaying() {
    for len in [100, 60_000] {
        let mut village = star(6);
        (3..6).for_each(|stranger| flood(&mut village, stranger, len));
        for _ in 0..2 {
            for (from, to) in [(0, 1), (1, 0), (1, 2)] {
                assert!(
                    prove(&mut village, from, to) < PROMPT,
                    "{len}: {from} to {to}"
                );
            }
            village.restart(0, true);
            (1..6).for_each(|house| _ = village.link(house, 0, Wire::default()));
        }
        village.assert_sound();
    }
}

// Covers: FLW-1, FLW-2
#[test]
fn absent_recipients_do_not_stop_messages_to_a_friend() {
    for (len, first_gets) in [(100, 768), (60_000, 19)] {
        let mut village = star(7);
        (2..7).for_each(|absent| village.stop(absent));
        let accepted =
            [2, 3, 4, 5, 6].map(|absent| offer(&mut village, (0, absent), 0..2_000, len));
        assert_eq!(accepted[0], first_gets);
        assert!(prove(&mut village, 0, 1) < PROMPT);
        assert!(prove(&mut village, 1, 0) < PROMPT);
    }
}

// Covers: FLW-4, FLW-5
#[test]
fn a_sender_that_was_refused_for_an_hour_goes_on_as_soon_as_the_inbox_is_read() {
    let mut village = star(2);
    flood(&mut village, 1, 100);
    village.run(MINUTE.times(60));
    village.houses[0].takes = true;
    village.take_all(0);
    village.run(Span::from_secs(2));
    assert_eq!(village.used(1, TableName::Outbox), 0);
    assert_eq!(numbers(&village, 0)[760..], Vec::from_iter(760..800));
}

/// New identities write one message each to the first node, from behind one link.
fn strangers_write(village: &mut Village, count: usize) {
    for _ in 0..count {
        let stranger = village.add_with(
            Settings::default(),
            Capacities::minimum().scratch(65_533).blocks(300),
        );
        village.link(stranger, 0, Wire::default());
        village.send(stranger, 0, b"first");
        village.run(Span::from_millis(30));
        village.stop(stranger);
    }
}

// Covers: FLW-6
#[test]
fn a_newcomer_gets_a_session_while_first_messages_fill_their_table() {
    let mut village = Village::new(1);
    village.add_with(Settings::default(), Capacities::desktop().opened(128));
    strangers_write(&mut village, 140);
    assert_eq!(
        (
            village.used(0, TableName::Opened),
            village.times(0, b"first")
        ),
        (112, 140)
    );
}

// Covers: FLW-3
#[test]
fn unread_strangers_leave_room_for_new_contacts() {
    let mut village = Village::new(1);
    village.add_with(Settings::default(), Capacities::desktop().contacts(128));
    village.houses[0].takes = false;
    strangers_write(&mut village, 140);
    assert_eq!(village.used(0, TableName::Inbox), 64);
    for number in 0..60 {
        village.send_to(
            0,
            Outgoing::new(*SoftKeys::from_seed([number; 32]).public(), b"hi"),
        );
    }
}

// Covers: FLW-17
#[test]
fn a_full_table_of_sessions_prevents_no_new_one() {
    let mut village = Village::new(1);
    village.add_with(Settings::default(), Capacities::desktop().sessions(64));
    for house in 1..=65 {
        village.add(Settings::default());
        village.link(house, 0, Wire::default());
        village.run(Span::from_millis(100));
        prove(&mut village, 0, house);
        village.run(Span::from_millis(100));
    }
    assert_eq!(village.sessions(0), 65);
}

// Covers: FLW-17
#[test]
fn a_session_that_a_crowd_has_evicted_is_replaced_at_once() {
    let mut village = Village::new(1);
    let capacities = Capacities::desktop().sessions(64).opened(128);
    village.add_with(Settings::default(), capacities);
    let regular = village.add(Settings::default());
    village.link(regular, 0, Wire::default());
    prove(&mut village, regular, 0);
    strangers_write(&mut village, 140);
    let took = prove(&mut village, regular, 0);
    assert!(took < Span::from_secs(1), "{took:?}");
    assert_eq!(village.sessions(regular), 2);
}

#[test]
fn long_messages_to_several_absent_recipients_leave_room_for_a_short_one() {
    let mut village = Village::new(1);
    for _ in 0..8 {
        village.add_with(Settings::default(), Capacities::phone());
    }
    // Together they would take every block.
    for (house, len) in (1..).zip([60_000, 60_000, 60_000, 14_000, 600, 600]) {
        offer(&mut village, (0, house), 0..1, len);
    }
    assert_eq!(offer(&mut village, (0, 7), 0..1, 1_000), 1);
}

/// ORD-7.
#[test]
fn gap_notices_that_nobody_acknowledges_do_not_fill_the_outbox() {
    let mut village = star(2);
    prove(&mut village, 0, 1);
    village.stop(1);
    let notice = Command::report_gap(village.key(1), Reference([1; 8]), 1);
    for _ in 0..100 {
        village.input(0, Input::Command(notice));
    }
    assert_eq!(village.used(0, TableName::Outbox), 16);
}
