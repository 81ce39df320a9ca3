//! A RESP that is overtaken or lost costs seconds, not a minute. Spec FLW-32, FLW-33, FLW-34.

use std::cell::Cell;
use std::rc::Rc;

use tom_core::config::Settings;
use tom_core::error::DropReason;
use tom_core::storage::Capacities;
use tom_core::time::Span;
use tom_core::wire::Kind;

use super::MINUTE;
use crate::common::wire::{framed, kind, lose_envelopes};
use crate::common::{Village, Wire};

const ANN: usize = 0;
const BEN: usize = 1;
const SECOND: Span = Span::from_secs(1);
/// Only a session carries it.
const LONG: [u8; 2_000] = [b'x'; 2_000];

fn strangers() -> Village {
    let mut village = Village::new(1);
    village.keep_sent = true;
    for _ in [ANN, BEN] {
        village.add_with(Settings::default(), Capacities::desktop());
    }
    village.link(ANN, BEN, Wire::default());
    village.run(Span::from_millis(100));
    village
}

/// From now on, these kinds of Ben's envelopes are lost.
fn lose_from_ben(village: &mut Village, kinds: &'static [Kind]) {
    village.meddler = Some(Box::new(move |from, _, bytes| {
        lose_envelopes(bytes, |envelope| {
            from == BEN && kinds.contains(&kind(envelope))
        });
    }));
}

fn sent_of_kind(village: &Village, house: usize, wanted: Kind) -> Vec<Vec<u8>> {
    let envelopes = village.envelopes(house).into_iter();
    let envelopes = envelopes.map(|(_, envelope)| envelope);
    envelopes
        .filter(|envelope| kind(envelope) == wanted)
        .collect()
}

// Covers: FLW-32, FLW-33, FLW-34
#[test]
fn data_that_overtakes_its_resp_starts_no_second_handshake() {
    let mut village = strangers();
    lose_from_ben(&mut village, &[Kind::Resp, Kind::Ack]);
    village.send(ANN, BEN, b"hello");
    village.run(Span::from_millis(100));
    let answer = village.send(BEN, ANN, &LONG);
    village.run(Span::from_millis(100));
    assert_eq!(village.drops(ANN, DropReason::UnknownSession), 1);

    village.meddler = None;
    village.run(SECOND.times(5));
    assert!(village.is_delivered(BEN, answer));
    assert!(sent_of_kind(&village, ANN, Kind::Nack).is_empty());
    assert!(sent_of_kind(&village, BEN, Kind::Seal).is_empty());
}

/// Ann's proof overtakes the RESP too, so she says NO_KEY. She then answers no second handshake.
// Covers: FLW-32, FLW-33, FLW-34
#[test]
fn a_renewal_ends_when_its_session_turns_out_to_work() {
    for ann_writes in [false, true] {
        let mut village = strangers();
        lose_from_ben(&mut village, &[Kind::Resp, Kind::Seal]);
        village.send(ANN, BEN, b"hello");
        village.run(Span::from_millis(100));
        village.send(BEN, ANN, b"early");
        village.run(Span::from_millis(100));
        assert_eq!(sent_of_kind(&village, ANN, Kind::Nack).len(), 1);
        let held = village.send(BEN, ANN, b"held");

        let resp = sent_of_kind(&village, BEN, Kind::Resp).remove(0);
        village.inject(ANN, village.links(ANN, BEN)[0], &framed(&resp));
        let limit = if ann_writes {
            village.send(ANN, BEN, b"in session");
            Span::from_millis(200)
        } else {
            SECOND.times(3)
        };
        let took = village.run_until_delivered(BEN, held, limit);
        assert!(took.is_some(), "{ann_writes}");
    }
}

// Covers: FLW-32, FLW-33, FLW-34
#[test]
fn a_held_message_does_not_wait_a_minute_for_each_lost_resp() {
    for (losses, limit) in [(1, 3), (2, 7), (4, 31)] {
        let mut village = strangers();
        let left = Rc::new(Cell::new(losses));
        let meddler_left = Rc::clone(&left);
        village.meddler = Some(Box::new(move |_, _, bytes| {
            lose_envelopes(bytes, |envelope| {
                let is_lost = kind(envelope) == Kind::Resp && meddler_left.get() > 0;
                meddler_left.set(meddler_left.get() - u32::from(is_lost));
                is_lost
            });
        }));
        let id = village.send(ANN, BEN, &LONG);
        let took = village.run_until_delivered(ANN, id, SECOND.times(limit));
        assert!(took.is_some(), "{losses}");
        assert_eq!(left.get(), 0);
    }
}

// Covers: FLW-32, FLW-33, FLW-34
#[test]
fn handshakes_that_got_no_resp_leave_room_for_a_request() {
    let mut village = strangers();
    lose_from_ben(&mut village, &[Kind::Resp]);
    for _ in 0..4 {
        village.send(ANN, BEN, b"offers a session");
    }
    village.run(SECOND);
    village.meddler = None;
    let id = village.send(ANN, BEN, &LONG);
    assert!(village.run_until_delivered(ANN, id, SECOND).is_some());
}

#[test]
fn a_peer_that_never_answers_is_soon_asked_only_once_a_minute() {
    let mut village = strangers();
    lose_from_ben(&mut village, &[Kind::Resp]);
    village.send(ANN, BEN, &LONG);
    village.run(SECOND.times(100));
    let early = sent_of_kind(&village, ANN, Kind::Seal).len();
    assert_eq!(early, 6);
    village.run(MINUTE.times(10));
    assert_eq!(sent_of_kind(&village, ANN, Kind::Seal).len(), early + 10);
}
