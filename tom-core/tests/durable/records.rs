//! Records under power cuts, damage and clean-up.

use super::*;

/// Power goes at random moments on both sides, with losses: each message once by its id.
#[test]
fn power_cuts_lose_and_double_nothing() {
    for seed in 0..5 {
        let mut village = Village::new(100 + seed);
        village.add(config());
        village.add(config());
        let wire = Wire {
            loss_percent: 10,
            dup_percent: 10,
            jitter_ms: 30,
            ..Wire::default()
        };
        village.link(0, 1, wire);
        village.run(Span::from_secs(1));
        let mut ids = Vec::new();
        for n in 0..60u8 {
            ids.push(village.send(0, 1, &[n]));
            village.run(Span::from_millis(u64::from(n) * 7 % 90));
            if n % 9 == 4 {
                village.restart(usize::from(n) / 9 % 2, true);
                village.link(0, 1, wire);
            }
        }
        for link in village.links(0, 1) {
            village.rewire(0, link, Wire::default());
        }
        village.run(Span::from_secs(20 * 3_600));
        for (n, id) in (0..60u8).zip(ids) {
            assert!(village.is_delivered(0, id), "{seed}: {n}");
            let mut seen: Vec<_> = village.houses[1]
                .received
                .iter()
                .filter(|got| got.payload == [n])
                .map(|got| got.id)
                .collect();
            seen.dedup();
            assert_eq!(seen.len(), 1, "{seed}: {n}");
        }
        village.assert_sound();
    }
}

/// Records do not pile up: when all is settled, taken and expired, nothing is left.
// Covers: DRV-19
#[test]
fn records_go_when_their_matter_is_settled() {
    let mut village = with_session(11);
    for n in 0..50u8 {
        village.send(0, 1, &[n]);
        village.run(Span::from_millis(50));
    }
    village.run(Span::from_secs(5));
    for house in [0, 1] {
        let kinds: Vec<_> = village.houses[house]
            .store
            .keys()
            .map(|key| key.kind)
            .collect();
        assert!(!kinds.contains(&RecordKind::Outbox), "{house}: {kinds:?}");
        assert!(!kinds.contains(&RecordKind::Inbox), "{house}: {kinds:?}");
    }
    village.run(Span::from_secs(50 * 3_600));
    for house in [0, 1] {
        assert!(village.houses[house].store.is_empty(), "{house}");
    }
}

/// DRV-17: a record that is damaged is refused, and nothing else changes.
// Covers: DRV-17
#[test]
fn damaged_records_are_refused() {
    let mut village = with_session(12);
    village.meddler = Some(Box::new(|_, _, bytes| lose_envelopes(bytes, carries)));
    village.send(0, 1, b"under way");
    village.run(Span::from_secs(1));
    let records: Vec<_> = village.houses[0]
        .store
        .iter()
        .map(|(key, (version, bytes))| (*key, *version, bytes.clone()))
        .collect();
    assert!(records.len() >= 2);
    village.restart(0, false);
    let unix = village.unix();
    village.input(0, clock(unix));
    for (key, version, bytes) in &records {
        // Of an inbox record the end is the payload: only its storage knows whether it is whole.
        assert_ne!(key.kind, RecordKind::Inbox);
        for len in 0..bytes.len() {
            let record = Record {
                key: *key,
                version: *version,
                bytes: &bytes[..len],
            };
            let verdict = village.input(0, Input::Restored(record));
            assert!(
                matches!(verdict, Verdict::Refused(_)),
                "{key:?} {len}: {verdict:?}"
            );
        }
    }
    village.assert_sound();
}

/// The first long message of a durable node waits for its session's record, and goes.
#[test]
fn long_first_message_goes_between_durable_nodes() {
    let mut village = pair(13);
    let id = village.send(0, 1, &vec![7; 60_000]);
    let took = village.run_until_delivered(0, id, Span::from_secs(300));
    assert!(
        took.is_some_and(|took| took < Span::from_secs(2)),
        "{took:?}"
    );
}

/// SES-20: the larger block of a long stream still counts when the stream has become a trickle.
#[test]
fn counters_of_a_long_stream_are_never_used_twice() {
    let (mut village, mut count) = (with_session(9), 0_u32);
    let mut send = |village: &mut Village, rounds, each| {
        for _ in 0..rounds {
            for _ in 0..each {
                count += 1;
                village.send(0, 1, &count.to_le_bytes());
            }
            village.run(Span::from_millis(200));
        }
    };
    for _ in 0..2 {
        send(&mut village, 14, 50);
        send(&mut village, 45, 2);
        village.restart(0, true);
        village.link(0, 1, Wire::default());
        village.run(Span::from_millis(200));
    }
    send(&mut village, 4, 50);
    let used = counters(&village, 0);
    assert!(used.values().all(|bodies| bodies.len() == 1));
    let numbers: Vec<u16> = used.keys().map(|(_, n)| *n).collect();
    assert!(
        numbers.windows(2).any(|pair| pair[1] > pair[0] + 64),
        "no larger block was skipped"
    );
    assert!((1..=count).all(|number| village.times(1, &number.to_le_bytes()) == 1));
    village.assert_sound();
}
