//! What a relay stores and says tells nobody who wrote to whom, and evidence decides nothing.

use super::*;
use crate::common::{Village, Wire};

pub fn contains(bytes: &[u8], part: &[u8]) -> bool {
    bytes.windows(part.len()).any(|it| it == part)
}

/// Whether the bytes hold a key, or as much of its handle as a list does.
pub fn names(bytes: &[u8], key: &PublicKey) -> bool {
    contains(bytes, key.as_bytes()) || contains(bytes, &key.handle().0[..4])
}

/// All frames that the host has sent, but for some types.
fn said(stage: &Stage, but: &[u8]) -> Vec<(u64, Who, Vec<u8>)> {
    let all = stage
        .sent
        .iter()
        .chain(&stage.probes)
        .filter(|it| !but.contains(&it.frame[0]));
    all.map(|it| (it.at, it.to, it.frame.clone())).collect()
}

/// ACC-9.
// Covers: ACC-9
#[test]
fn a_relays_records_and_frames_are_the_same_whoever_wrote_to_whom() {
    let [one, other] = [[40, 50], [50, 40]].map(|recipients| {
        let mut stage = ring_with(&[(90, 0, 0), (91, 0, 0)]);
        for (from, to, copies) in [(90, recipients[0], 30), (91, recipients[1], 3)] {
            stage.give(from, to, copies);
        }
        stage.run(1_000);
        stage.hours(2);
        assert!(stage.written.iter().any(|it| it.0 == ACCOUNTS));
        // Copies and their receipts go only to the two ends.
        (said(&stage, &[ENVELOPE, TAKEN, TAKEN + 1]), stage.written)
    });
    assert!(one == other);
}

/// ACC-9, PRS-12.
// Covers: ACC-9, PRS-12
#[test]
fn no_record_holds_an_address_or_tells_who_handed_something_over() {
    let mut stage = ring_with(&[(90, 0, 0)]);
    stage.seen_in(3, 201);
    stage.join_as_client(3);
    for from in [3, 90, CLIENT] {
        stage.deposit(from, 70, 1);
    }
    for (from, of) in [(3, 3), (1, -3)] {
        stage.show(from, entry(of, &[claim(of, TODAY, 1, 1)]));
    }
    stage.hours(1);
    assert_eq!(
        [RecordKind::Custody, RecordKind::Presence].map(|it| stage.records(it).len()),
        [3, 2]
    );
    for (record, bytes) in &stage.written {
        let whole = [&record.id[..], bytes].concat();
        let named = sorted((Who::MIN..=Who::MAX).filter(|it| names(&whole, &key(*it))));
        assert!(!contains(&whole, &[11, 201, 7]), "{record:?}");
        match record.kind {
            RecordKind::Custody => {
                assert_eq!(named, [70]);
                let accounts = &stage.disk[&ACCOUNTS].1;
                assert!(
                    bytes.windows(8).all(|it| !contains(accounts, it)),
                    "an alias is stored"
                );
            }
            RecordKind::Presence => assert!(named == [3] || named == [-3]),
            RecordKind::Accounts => assert!(!named.contains(&70)),
            _ => assert_eq!(named, [0; 0]),
        }
    }
}

/// PRS-1.
// Covers: PRS-1
#[test]
fn a_node_with_evidence_against_it_is_treated_exactly_like_one_without() {
    let [clean, accused] = [1, 2].map(|second_state| {
        let mut stage = ring();
        stage.join_as_client(3);
        // The host itself, a leaf and a client.
        for who in [0, 1, 3] {
            stage.show(
                2,
                entry(who, &[1, second_state].map(|it| claim(who, TODAY, 1, it))),
            );
        }
        assert_eq!(
            stage.node.vital_signs().evidence,
            3 * u32::from(second_state - 1)
        );
        stage.block(1);
        for (from, to) in [(3, 1), (CLIENT, 1), (1, 3)] {
            stage.give(from, to, 24);
            stage.deposit(from, to, 1);
        }
        stage.input(Input::Link(LinkEvent::Writable { link: link(1) }));
        stage.send(3);
        stage.prove();
        stage.tell(CLIENT, &route(1, 0, point(1), &RingFrame::NEAR));
        stage.run(MINUTE);
        stage.hours(2);
        assert!(!stage.requests(AUDIT).is_empty());
        (
            stage.listed(),
            said(&stage, &[PRESENCE]),
            stage.node.score(),
            stage.events,
            stage.dials,
            stage.closed,
        )
    });
    assert!(clean == accused);
}

/// ACC-9, PRS-6, PRS-11, PRS-13.
// Covers: ACC-9, PRS-11, PRS-13
#[test]
fn real_nodes_keep_an_anchor_and_mail_without_naming_a_reader_or_a_sender() {
    let (sender, owner, mut village) = (10, 11, Village::new(1));
    village.dial = Some(Span::from_millis(30));
    for at in 0..12 {
        village.add(durable());
        village.houses[at].hidden = at >= sender;
        if at > 0 {
            village.link(at, 0, Wire::default());
            village.run(Span::from_millis(200));
        }
    }
    village.run(Span::from_secs(90));
    // An owner that has lost its disk goes on with the next version.
    for state in [1, 2] {
        village.restart(owner, false);
        village.link(owner, 0, Wire::default());
        village.run(Span::from_secs(5));
        assert_eq!(
            village.input(owner, Input::Command(Command::SetAnchor([state; 32]))),
            USED
        );
        village.run(Span::from_secs(15));
    }
    village.stop(owner);
    let of = village.key(owner);
    village.input(sender, Input::Command(Command::ReadAnchor(of)));
    village.send(sender, owner, b"for later");
    village.run(Span::from_secs(15));
    let report = village.houses[sender].node.anchor(&of).unwrap();
    assert_eq!(
        (report.version, report.state, report.evidence),
        (2, [2; 32], None)
    );
    assert_eq!((report.answered, report.agree, report.days), (8, 8, 1));
    let records = || village.houses[..sender].iter().flat_map(|it| &it.persisted);
    assert!(records().any(|it| it.0.kind == RecordKind::Custody));
    // A member is the recipient of probes, and remembers each like any message to itself.
    for (record, bytes) in records().filter(|it| it.0.kind != RecordKind::Opened) {
        assert!(!names(bytes, &village.key(sender)), "{record:?}");
    }
    village.assert_sound();
}
