use super::*;
use crate::wire::ContentKind::{self, Candidates, Pad};

#[test]
fn a_frame_type_has_one_owner() {
    assert!(frames_are_disjoint(&[&[11, 12], &[], &[255]]));
    assert!(!frames_are_disjoint(&[&[11, 12], &[], &[13, 12]]));
    assert!(!frames_are_disjoint(&[&[FrameType::Ping.code()]]));
}

#[test]
fn a_content_has_one_owner() {
    let pattern = |kind: ContentKind, prefix| ContentPattern { kind, prefix };
    let own = [pattern(Pad, b"back".as_slice()), pattern(Pad, b"path")];
    let fits = |other| contents_are_disjoint(&[&own, &[], &[pattern(Pad, b"x"), other]]);
    assert!(fits(pattern(Pad, b"pace")) && fits(pattern(Candidates, b"path")));
    for prefix in [b"".as_slice(), b"pa", b"path", b"paths"] {
        assert!(!fits(pattern(Pad, prefix)));
    }
}
