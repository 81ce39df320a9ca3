//! Offers, answers and failures.

use super::*;
use crate::common::{Disk, small, wire};
use proptest::prelude::*;
use tom_core::wire::punch::Signal;
use tom_core::wire::{Candidates, Kind};

proptest! {
    /// NAT-5.
    #[test]
    fn any_entry_survives_a_round_trip_and_is_skipped_by_older_nodes(
        value in prop::collection::vec(any::<u8>(), 0..40),
        addresses in 0..=8_usize,
    ) {
        let _never_panics = Signal::find(&value);
        let found = Signal::find(&[&[1, 16, value.len() as u8], &value[..]].concat());
        prop_assert_eq!(found.is_some(), value.len() >= 17);
        let mut out = [0; 161];
        let signal = found.unwrap_or_default();
        let len = signal.emit(&vec![addr("[::1]:1").into(); addresses], &mut out).unwrap();
        prop_assert_eq!(Signal::find(&out[..len]), Some(signal));
        prop_assert_eq!(Candidates::parse(&out[..len]).unwrap().count(), addresses.min(7));
    }
}

/// NAT-7.
#[test]
fn offers_that_cross_become_one_punch() {
    let mut village = Village::stable_homes();
    village.send(B, A, b"hello too");
    village.begin();
    village.wait(200);
    village.pass(A, B, OUTSIDE_A);
    village.pass(B, A, OUTSIDE_B);
    let lower = usize::from(village.key(B).as_bytes() < village.key(A).as_bytes());
    assert_eq!(village.houses[lower].connects.len(), 1);
    assert!(village.houses[1 - lower].connects.is_empty());
}

/// NAT-7.
#[test]
fn an_offer_is_answered_while_a_dead_link_is_still_up() {
    let mut village = Village::stable_homes();
    let (link, _) = village.link(A, B, Wire::default());
    village.wait(100);
    village.deafen(A, link, true);
    village.input(A, Input::Link(tom_core::api::LinkEvent::Down { link }));
    village.begin();
}

#[test]
fn durable_nodes_punch_once_their_session_is_written() {
    let mut village = Village::homes(punching().durable(true), punching().durable(true));
    village.houses[A].disk = Disk::Slow;
    village.houses[B].disk = Disk::Slow;
    village.send(A, B, b"hello");
    for _ in 0..20 {
        village.wait(50);
        village.flush(A);
        village.flush(B);
    }
    assert_eq!((village.tries(A).len(), village.tries(B).len()), (1, 1));
}

/// NAT-8.
#[test]
fn a_node_without_traversal_is_introduced_as_before() {
    for (from, to) in [(A, B), (B, A)] {
        let mut village = Village::homes(punching(), Settings::default());
        village.send(from, to, b"hello");
        village.wait(200);
        assert_eq!(village.houses[A].dials, [village.key(B)]);
        assert_eq!(village.houses[B].dials, [village.key(A)]);
        village.wait(60_000);
        assert!(village.houses[A].checks.is_empty());
    }
}

// Covers: NAT-22, NAT-23, NAT-24
#[test]
fn a_second_try_swaps_roles_and_further_ones_back_off() {
    let mut village = Village::stable_homes();
    for _ in 0..90 {
        village.send(A, B, b"hello");
        village.wait(1_000);
    }
    let start = |checks: &&[SentCheck]| (checks[0].at.as_millis() / 1_000, checks[0].bytes[4]);
    let starts: Vec<_> = village.tries(A).iter().map(start).collect();
    assert_eq!(
        starts,
        [
            (0, 1),
            (1, 0),
            (15, 1),
            (16, 0),
            (40, 1),
            (41, 0),
            (85, 1),
            (86, 0)
        ]
    );
    assert_eq!(village.houses[A].dials[0], village.key(B));

    village.see(A, &["203.0.113.9:4433"]);
    village.send(A, B, b"from elsewhere");
    village.wait(100);
    assert_eq!(village.tries(A).len(), 9);
}

/// NAT-9.
// Covers: NAT-9
#[test]
fn a_full_table_of_punches_falls_back_to_dials_and_recovers() {
    let mut village = Village::new(1);
    let roomy = small()
        .links(80)
        .routes(320)
        .contacts(128)
        .sessions(256)
        .pending(128);
    let [sender, relay] = [(); 2].map(|()| village.add_with(punching(), roomy));
    village.link(sender, relay, Wire::default());
    let write = |village: &mut Village| {
        let peer = village.add(punching());
        village.link(peer, relay, Wire::default());
        village.wait(10);
        village.send(sender, peer, b"hello");
        peer
    };
    let peers: Vec<_> = (0..65).map(|_| write(&mut village)).collect();
    village.wait(100);
    assert_eq!(village.used(sender, TableName::Punches), 64);
    assert_eq!(village.houses[sender].dials, [village.key(peers[64])]);
    village.wait(5_000);
    let late = write(&mut village);
    village.wait(100);
    assert_eq!(village.tries(late).len(), 1);
    village.assert_sound();
}

/// NAT-34, NAT-35.
// Covers: NAT-34, NAT-35
#[test]
fn a_lost_resp_is_replaced_once() {
    for (mut losses, start) in [(0, Some(50)), (1, Some(170)), (99, None)] {
        let mut village = Village::stable_homes();
        village.keep_sent = true;
        village.meddler = Some(Box::new(move |_, to, bytes| {
            wire::lose_envelopes(bytes, |it| {
                let lost = to == A && wire::kind(it) == Kind::Resp && losses > 0;
                losses -= u32::from(lost);
                lost
            });
        }));
        village.send(A, B, b"hello");
        let took = village.run_until(Span::from_secs(200), |it| !it.houses[A].checks.is_empty());
        assert_eq!(took, start.map(Span::from_millis));
        assert!(village.carried(A).len() <= 3, "message, request and offer");
    }
}

/// NAT-34.
#[test]
fn a_resp_that_the_proof_overtakes_starts_no_second_handshake() {
    let mut village = Village::stable_homes();
    village.keep_sent = true;
    village.meddler = Some(Box::new(|_, to, bytes| {
        wire::lose_envelopes(bytes, |it| to == A && wire::kind(it) == Kind::Resp);
    }));
    let id = village.send(A, B, b"hello");
    village
        .run_until_delivered(A, id, Span::from_secs(1))
        .unwrap();
    village.wait(50);
    let mut sent = village.envelopes(B).into_iter();
    let (_, resp) = sent.find(|(_, it)| wire::kind(it) == Kind::Resp).unwrap();
    let (link, _) = village.envelopes(A)[0];
    village.inject(A, link, &wire::framed(&resp));
    village.wait(500);
    assert_eq!(village.carried(A).len(), 2, "message and offer");
    assert_eq!(village.tries(A).len(), 1);
}
