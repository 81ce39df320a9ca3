//! Frames and records, whole and damaged. Spec: accounts; presence; audits.

use proptest::prelude::*;
use tom_core::wire::open::{MAX_ROLE_FRAME, RoleFrameType};

use super::*;

/// Any of the five frames, well formed.
fn valid() -> impl Strategy<Value = RoleFrame<'static>> {
    any::<(u8, Who, u8)>().prop_map(|(kind, by, with)| role::any(kind, &keys(by), &key(!by), with))
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn what_is_written_is_read(frame in valid(), cut: usize) {
        let whole = bytes(frame);
        prop_assert_eq!(role::parse(&whole), Some(frame));
        prop_assert!(whole.len() <= MAX_ROLE_FRAME);
        prop_assert!(frame.emit(&mut vec![0; cut % whole.len()]).is_err());
    }

    /// ACC-2.
    #[test]
    fn a_shorter_or_longer_body_is_refused(frame in valid(), cut: usize, extra: u8) {
        let body = &bytes(frame)[3..];
        let longer = [body, &[extra]].concat();
        prop_assert_eq!(RoleFrame::parse(frame.kind(), &longer), Err(DropReason::BadLength));
        let fault = RoleFrame::parse(frame.kind(), &body[..cut % body.len()]);
        prop_assert!(matches!(fault, Err(DropReason::Truncated | DropReason::BadLength)));
    }

    /// ACC-2.
    #[test]
    fn a_damaged_frame_is_refused_or_written_back(frame in valid(), at: usize, with: u8) {
        let mut whole = bytes(frame);
        let at = at % whole.len();
        whole[at] = with;
        crate::tape::ring::round_trip(&whole);
    }
}

/// ACC-2.
#[test]
fn each_field_of_vitals_has_its_range() {
    for (at, value) in (0..5).flat_map(|at| (0..=255).map(move |it| (at, it))) {
        let mut body = [0; 5];
        body[at] = value;
        let bad = matches!((at, value), (0, 101..128 | 229..) | (1, 101..156) | (2 | 4, 17..=254));
        let fault = RoleFrame::parse(RoleFrameType::Vitals, &body).err();
        assert_eq!(fault, bad.then_some(DropReason::BadCount));
    }
}

/// ACC-2.
#[test]
fn a_closed_node_does_not_know_these_frames() {
    let mut stage = alone(Settings::default());
    stage.connect(1, false);
    for ftype in VITALS..=AUDITED {
        assert_eq!(
            stage.tell(1, &frame(ftype, &[])),
            Verdict::Dropped(DropReason::UnknownFrame)
        );
    }
}

#[test]
fn a_member_outlasts_leaves_that_lie() {
    let mut stage = alone(durable()).in_ring();
    for with in 0..=255_u8 {
        let about = with.cast_signed() % 7;
        stage.input(Input::Command(Command::ReadAnchor(key(about))));
        for kind in 0..5 {
            stage.tell(
                LEAVES[usize::from(with % 3)],
                &role::lie(kind, &keys(about), &key(70), with),
            );
        }
        stage.clear();
        stage.run(300);
    }
    stage.run(AN_EPOCH);
    assert_eq!(stage.used(TableName::Blocks), 0);
    assert_eq!(stage.next_hop(70), Some(50));
}

#[test]
fn a_damaged_record_is_refused_or_harmless() {
    let mut stage = alone(durable());
    stage.join(1, &[]);
    stage.input(Input::Command(Command::SetAnchor([1; 32])));
    stage.run(5_000);
    stage.hours(1);
    let mut records = std::mem::take(&mut stage.disk);
    records.retain(|key, _| key.kind >= RecordKind::Accounts);
    assert_eq!(records.len(), 3);
    for (key, (_, whole)) in records {
        // Only a state and a signature follow.
        for at in 0..whole.len().min(46) {
            let mut changed = whole.clone();
            changed[at..].iter_mut().take(4).for_each(|it| *it = 255);
            stage.disk = [(key, (u32::MAX, whole[..at].to_vec()))].into();
            assert_eq!(
                stage.try_restart(0),
                key == ACCOUNTS && [7, 20].contains(&at),
                "{key:?} {at}"
            );
            stage.disk = [(key, (u32::MAX, changed))].into();
            stage.try_restart(0);
            stage.join(1, &[]);
            stage.hours(1);
        }
    }
}
