//! Failures that showed under retries and load.

use super::*;

/// A20: a retry after a lost ACK is dropped without another one, and the sender reports a failure.
#[test]
fn a20_retry_after_a_lost_ack_is_acknowledged_again() {
    let mut village = three(11);
    let mut lost = 1;
    village.meddler = Some(Box::new(move |_, _, bytes| {
        lose_envelopes(bytes, |envelope| {
            let lose = kind(envelope) == Kind::Ack && lost > 0;
            lost -= u32::from(lose);
            lose
        });
    }));
    let id = village.send(0, 1, b"acknowledged twice");
    let took = village.run_until_delivered(0, id, Span::from_secs(10));
    assert!(
        took.is_some_and(|took| took < Span::from_secs(2)),
        "{took:?}"
    );
    assert_eq!(village.times(1, b"acknowledged twice"), 1);
    let named = reference(&village.carried(0).pop().expect("sent"));
    let answers = village.envelopes(1);
    let times = answers
        .iter()
        .filter(|(_, e)| acked(e).contains(&named))
        .count();
    assert_eq!(times, 2);
    assert_eq!(village.state(0, id), Some(MessageState::Delivered));
}

/// DLV-5: dup: what was delivered and acknowledged is sent again after each absence.
#[test]
fn dup_delivered_messages_are_never_sent_again() {
    let mut village = Village::row(3, 12);
    village.keep_sent = true;
    let ids: Vec<_> = (0..10u8).map(|n| village.send(0, 2, &[n])).collect();
    village.run(Span::from_secs(5));
    assert!(ids.iter().all(|id| village.is_delivered(0, *id)));
    let before = village.carried(0).len();
    for _ in 0..10 {
        village.part(1, 2);
        village.run(Span::from_secs(46));
        village.link(1, 2, Wire::default());
        village.run(Span::from_secs(46));
    }
    let named: Vec<_> = ids.iter().map(|id| id.reference()).collect();
    let again = village.carried(0).split_off(before);
    let again = again
        .iter()
        .filter(|e| message_id(e).is_some_and(|id| named.contains(&id.reference())))
        .count();
    assert_eq!(again, 0);
    assert_eq!(village.houses[2].received.len(), 10);
    assert!(village.carried(0).iter().all(|e| carries(e)));
}

/// hol: one dead contact stops everything: 240 s without a delivery to a live one, 274 s the other
/// way. Here it costs the others nothing.
#[test]
fn hol_dead_contact_costs_the_others_nothing() {
    // The same conversation with and without dead contacts.
    let conversation = |dead: usize| -> Vec<Span> {
        let mut village = Village::of(4, 13);
        for (a, b) in [(0, 1), (1, 2)] {
            village.link(a, b, Wire::default());
        }
        village.run(Span::from_secs(1));
        village.send(0, 2, b"first");
        village.run(Span::from_secs(2));
        let graves: Vec<_> = (0..dead)
            .map(|_| village.add(Settings::default()))
            .collect();
        let mut waits = Vec::new();
        for n in 0..50u8 {
            for grave in &graves {
                let send = Outgoing::new(village.key(*grave), b"are you there?");
                village.try_send(0, send);
            }
            let id = village.send(0, 2, &[n]);
            waits.push(
                village
                    .run_until_delivered(0, id, Span::from_secs(300))
                    .expect("alive"),
            );
            let id = village.send(2, 0, &[n]);
            waits.push(
                village
                    .run_until_delivered(2, id, Span::from_secs(300))
                    .expect("alive"),
            );
        }
        waits
    };
    let alone = conversation(0);
    let haunted = conversation(4);
    let worst = |waits: &[Span]| *waits.iter().max().expect("some");
    assert!(worst(&alone) <= Span::from_millis(20));
    assert_eq!(worst(&haunted), worst(&alone), "{haunted:?}");
}

/// hol on one link: a neighbour that takes nothing holds up nobody else's messages.
#[test]
fn hol_blocked_neighbour_costs_the_others_nothing() {
    let mut village = Village::of(3, 14);
    village.link(0, 1, Wire::default());
    village.link(0, 2, Wire::default());
    village.run(Span::from_millis(100));
    for to in [1, 2] {
        village.send(0, to, b"first");
    }
    village.run(Span::from_secs(1));
    let link = village.links(0, 1)[0];
    let blocked = tom_core::api::LinkEvent::Blocked { link };
    village.input(0, tom_core::api::Input::Link(blocked));
    for n in 0..100u8 {
        village.send(0, 1, &[n]);
    }
    for n in 0..100u8 {
        let id = village.send(0, 2, &[n]);
        let took = village.run_until_delivered(0, id, Span::from_secs(10));
        assert!(
            took.is_some_and(|took| took <= Span::from_millis(10)),
            "{n}: {took:?}"
        );
    }
}

/// The cliff at 10,000: after ten thousand messages delivery is still tracked, and tables are flat.
#[test]
fn cliff_after_ten_thousand_messages_all_is_as_before() {
    let mut village = Village::row(3, 15);
    village.send(0, 2, b"first");
    village.run(Span::from_secs(1));
    let mut last = None;
    for n in 0..12_000u32 {
        last = Some(village.send(0, 2, &n.to_le_bytes()));
        village.run(Span::from_millis(12));
        village.houses[0].events.clear();
        village.houses[2].received.truncate(1);
    }
    village.run(Span::from_secs(10));
    assert_eq!(village.houses[0].node.stats().delivered, 12_001);
    let id = last.expect("sent");
    assert!(
        village.houses[0]
            .node
            .message_path(id)
            .is_some_and(|path| path.state == MessageState::Delivered)
    );
    let id = village.send(0, 2, b"one more");
    let took = village.run_until_delivered(0, id, Span::from_secs(5));
    assert!(
        took.is_some_and(|took| took <= Span::from_millis(20)),
        "{took:?}"
    );
    village.assert_sound();
}
