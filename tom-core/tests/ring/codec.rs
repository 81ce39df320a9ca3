//! The frames of the ring. `bad_input` has a case for each fault. Spec: ring, "Frames".

use proptest::prelude::*;
use tom_core::wire::open::RingFrameType;

use super::*;
use crate::tape::ring::{lie, rewritten, round_trip};

/// Any of the five frames, well formed.
fn valid() -> impl Strategy<Value = Vec<u8>> {
    any::<(u8, Who, u32, u8, bool)>().prop_map(|(kind, about, nonce, with, bare)| {
        let whole = lie(kind, &key(about), nonce, with);
        match parse(&whole) {
            Some(RingFrame::Route { frame, .. } | RingFrame::Reply { frame, .. })
                if bare && parse(frame).is_some() =>
            {
                frame.to_vec()
            }
            _ => whole,
        }
    })
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn what_is_written_is_read(whole in valid()) {
        prop_assert_eq!(rewritten(&whole), Some(whole));
    }

    /// RNG-2.
    // Covers: RNG-2
    #[test]
    fn a_shorter_or_longer_body_is_refused(whole in valid(), cut: usize, extra: u8) {
        let (kind, body) = (RingFrameType::from_code(whole[0]).unwrap(), &whole[3..]);
        let longer = [body, &[extra]].concat();
        prop_assert_eq!(RingFrame::parse(kind, &longer), Err(DropReason::BadLength));
        if let Some(len) = cut.checked_rem(body.len()) {
            let fault = RingFrame::parse(kind, &body[..len]);
            prop_assert!(matches!(fault, Err(DropReason::Truncated | DropReason::BadLength)));
        }
    }

    /// RNG-2.
    // Covers: RNG-2
    #[test]
    fn a_damaged_frame_is_refused_or_written_back(mut whole in valid(), at in 0..64usize, with: u8) {
        let at = at % whole.len();
        whole[at] = with;
        round_trip(&whole);
    }
}

/// RNG-2.
// Covers: RNG-2
#[test]
fn a_closed_node_does_not_know_the_frames_of_the_ring() {
    let mut stage = Stage::new(Settings::default());
    stage.connect(1, false);
    for ftype in 24..=28 {
        assert_eq!(
            stage.tell(1, &frame(ftype, &[])),
            Verdict::Dropped(DropReason::UnknownFrame)
        );
    }
}

#[test]
fn a_member_outlasts_a_leaf_that_lies() {
    let mut stage = Stage::ring();
    for with in 0..=255_u8 {
        for kind in 0..7 {
            let nonce = stage.requests(NEAR).pop().map_or(0, |it| it.nonce);
            stage.tell(2, &lie(kind, &key(with.cast_signed() % 4), nonce, with));
        }
        stage.clear();
        stage.run(700);
    }
    stage.cut(2);
    stage.run(20_000);
    assert_eq!(stage.used(TableName::Blocks), 0);
    assert_eq!(stage.next_hop(70), Some(50));
}
