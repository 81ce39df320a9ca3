//! Handshakes that are limited, repeated or forged.

use super::*;
use crate::common::node::build;
use tom_core::crypto::{Suite, Tom1};
use tom_core::entropy::{Drbg, Seed};

fn resp_of(village: &Village, house: usize) -> Vec<u8> {
    let mut sent = village.envelopes(house).into_iter();
    let resp = sent.find(|(_, envelope)| kind(envelope) == Kind::Resp);
    resp.expect("answered").1
}

/// SES-15, SES-16: an answer that is not the true one leaves the handshake pending.
#[test]
fn forged_answers_do_not_end_the_handshake() {
    let mut village = Village::row(2, 10);
    village.keep_sent = true;
    village.meddler = Some(Box::new(|from, _, bytes| {
        if from == 1 {
            lose_envelopes(bytes, |envelope| kind(envelope) == Kind::Resp);
        }
    }));
    village.send(0, 1, b"first");
    village.run(Span::from_secs(1));
    let resp = resp_of(&village, 1);
    let link = village.links(0, 1)[0];
    let mut altered = |at: usize| {
        let mut forged = resp.clone();
        forged[at] ^= 1;
        village.inject(0, link, &framed(&forged))
    };
    assert_eq!(altered(3), Verdict::Dropped(DropReason::RespMismatch));
    assert_eq!(altered(24), Verdict::Dropped(DropReason::RespMismatch));
    assert_eq!(altered(40), Verdict::Dropped(DropReason::BadResp));
    assert_eq!(altered(79), Verdict::Dropped(DropReason::BadResp));
    assert_eq!(village.sessions(0), 0);
    let verdict = village.inject(0, link, &framed(&resp));
    assert!(matches!(verdict, Verdict::Accepted(_)), "{verdict:?}");
    assert_eq!(village.sessions(0), 1);
}

/// SES-24: forged far counters cost no state; the true next message is opened.
#[test]
fn forged_counters_move_no_window() {
    let mut village = Village::row(2, 11);
    village.keep_sent = true;
    village.send(0, 1, b"first");
    village.run(Span::from_secs(1));
    village.send(0, 1, b"second");
    village.run(Span::from_secs(1));
    let envelope = village.carried(0).pop().expect("sent");
    let link = village.links(1, 0)[0];
    for n16 in [
        1u16, 63, 64, 500, 1_000, 1_087, 1_088, 2_000, 30_000, 65_535,
    ] {
        let mut forged = envelope.clone();
        forged[19..21].copy_from_slice(&n16.to_le_bytes());
        let verdict = village.inject(1, link, &framed(&forged));
        let expected = if n16 < 1_088 {
            DropReason::BadTag
        } else {
            DropReason::TooFarAhead
        };
        // 65,535 is nearest to 2^16 below zero's neighbourhood: far ahead or gone, never opened.
        match verdict {
            Verdict::Dropped(reason) if n16 <= 30_000 => assert_eq!(reason, expected, "{n16}"),
            Verdict::Dropped(_) => {}
            other => panic!("{n16}: {other:?}"),
        }
    }
    for n in 0..100u8 {
        village.send(0, 1, &[n]);
    }
    village.run(Span::from_secs(1));
    assert_eq!(village.houses[1].received.len(), 102);
}

/// SES-13: one answer per peer and minute, the one-shots themselves are acknowledged all the same.
#[test]
fn answers_are_limited_and_one_shots_are_not() {
    let mut village = Village::row(2, 12);
    village.keep_sent = true;
    let ids: Vec<_> = (0..20u8).map(|n| village.send(0, 1, &[n])).collect();
    village.run(Span::from_secs(2));
    for id in ids {
        assert_eq!(village.state(0, id), Some(MessageState::Delivered));
    }
    let resps: BTreeSet<_> = village
        .envelopes(1)
        .into_iter()
        .map(|(_, envelope)| envelope)
        .filter(|envelope| kind(envelope) == Kind::Resp)
        .collect();
    assert_eq!(resps.len(), 1);
}

/// SES-29: at most three sessions per peer, whatever a peer that restarts all the time does.
// Covers: SES-29
#[test]
fn peer_that_restarts_all_the_time_takes_three_sessions() {
    let mut village = Village::row(2, 13);
    for n in 0..12u8 {
        let send = Outgoing::new(village.key(0), b"again");
        village.send_to(1, send);
        village.run(Span::from_secs(70));
        assert_eq!(
            village.used(0, TableName::Sessions),
            u32::from(n + 1).min(3)
        );
        village.restart(1, false);
        village.link(0, 1, Wire::default());
        village.run(Span::from_millis(100));
    }
    assert_eq!(village.houses[0].received.len(), 12);
    village.assert_sound();
}

/// SES-31: a one-shot answered by two lives of its recipient makes two sessions of one id. What the
/// second life sends in its own does not open here, and is asked for again instead of being lost.
#[test]
fn a_one_shot_answered_twice_leaves_no_session_that_cannot_be_read() {
    let mut village = Village::row(2, 12);
    village.houses[1].takes = false;
    let first = village.send(0, 1, b"first");
    village.run(Span::from_secs(1));
    assert_eq!(village.sessions(0), 1, "answered once, not acknowledged");
    village.restart(1, false);
    village.houses[1].takes = true;
    village.link(0, 1, Wire::default());
    assert!(
        village
            .run_until_delivered(0, first, Span::from_secs(60))
            .is_some()
    );
    let back = village.send(1, 0, b"back");
    assert!(
        village
            .run_until_delivered(1, back, Span::from_secs(60))
            .is_some(),
        "{:?}",
        village.state(1, back)
    );
}

// Covers: SES-11
#[test]
fn a_resp_counts_until_the_seals_expiry_plus_skew() {
    for (delay, sessions) in [(10 + 300, 1), (10 + 301, 0)] {
        let mut village = Village::row(2, 14);
        village.keep_sent = true;
        village.meddler = Some(Box::new(|from, _, bytes| {
            lose_envelopes(bytes, |_| from == 1);
        }));
        let message = Outgoing::new(village.key(1), b"first").lifetime(Some(Span::from_secs(10)));
        village.send_to(0, message);
        village.run(Span::from_secs(delay));
        let (link, resp) = (village.links(0, 1)[0], resp_of(&village, 1));
        village.inject(0, link, &framed(&resp));
        assert_eq!(village.sessions(0), sessions, "after {delay} s");
    }
}

/// A leaf has sent house 0 a SEAL 61 s ago, and has got its proof but not its RESP.
fn leaf_without_resp() -> (Village, usize) {
    let mut village = Village::of(2, 15);
    village.keep_sent = true;
    let leaf = village.add(Settings::leaf());
    village.link(leaf, 0, Wire::default());
    // This starts the housekeeping, which then comes too early and too late for the handshake.
    village.send(leaf, 1, b"to somebody else");
    village.run(Span::from_secs(30));

    village.meddler = Some(Box::new(|_, _, bytes| {
        lose_envelopes(bytes, |envelope| kind(envelope) == Kind::Resp);
    }));
    let id = village.send(leaf, 0, b"first");
    village.run(Span::from_secs(61));
    assert!(village.is_delivered(leaf, id));
    assert_eq!(village.sessions(leaf), 0);
    village.meddler = None;
    (village, leaf)
}

// Covers: SES-11, SES-39
#[test]
fn a_resp_that_comes_a_minute_after_the_proof_is_unknown() {
    let (mut village, leaf) = leaf_without_resp();
    let (link, resp) = (village.links(leaf, 0)[0], resp_of(&village, 0));
    let verdict = village.inject(leaf, link, &framed(&resp));
    assert_eq!(verdict, Verdict::Dropped(DropReason::RespUnknown));
    assert_eq!(village.sessions(leaf), 0);
}

/// A leaf keeps only one pending handshake for each peer.
// Covers: SES-39
#[test]
fn the_handshake_of_a_proven_seal_gives_way_after_a_minute() {
    let (mut village, leaf) = leaf_without_resp();
    village.send(leaf, 0, b"second");
    village.run(Span::from_secs(1));
    assert_eq!(village.sessions(leaf), 1);
}

// Covers: ENT-4
#[test]
fn the_ephemeral_key_of_a_resp_is_one_draw_of_32_bytes() {
    let mut village = Village::with_builder(16, |size, identity, config, _, now| {
        build(size, identity, config, Seed::new(identity), now)
    });
    village.keep_sent = true;
    let [sender, recipient] = [(); 2].map(|()| village.add(Settings::default()));
    village.link(sender, recipient, Wire::default());
    village.send(sender, recipient, b"first");
    village.run(Span::from_secs(1));

    let seed = Seed::new(village.houses[recipient].identity);
    let draw = Drbg::new(&seed, "session").array();
    let resp = resp_of(&village, recipient);
    let Body::Resp { noise, .. } = Envelope::parse(&resp).unwrap().body else {
        panic!("no RESP");
    };
    assert_eq!(noise[..32], Tom1::x25519_base(&draw));
}
