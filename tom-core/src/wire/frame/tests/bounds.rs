//! The bounds of frames and trailers, one by one.

use super::*;

#[test]
fn types_are_one_to_eight() {
    for code in 0..=255 {
        let ftype = FrameType::from_code(code);
        let known = (1..=8).contains(&code).then_some(code);
        assert_eq!(ftype.map(FrameType::code), known);
    }
    for bytes in all_kinds() {
        assert_eq!(one(&bytes).unwrap().frame_type().code(), bytes[0]);
    }
}

/// LNK-13, LNK-14: a trailer's length must fit the frame and match its tag.
#[test]
fn trailers_are_checked_one_by_one() {
    let trace = |entries: usize| {
        let mut bytes = vec![TAG_TRACE, 6 * entries as u8];
        bytes.extend(vec![5; 6 * entries]);
        bytes
    };
    let cases = [
        (vec![], None),
        (vec![TAG_TRACE], Some(DropReason::Truncated)),
        (vec![TAG_STAMP], Some(DropReason::Truncated)),
        (vec![77], Some(DropReason::Truncated)),
        (trace(0), Some(DropReason::BadCount)),
        (trace(1), None),
        (trace(8), None),
        (trace(9), Some(DropReason::BadCount)),
        (
            vec![TAG_TRACE, 5, 1, 2, 3, 4, 5],
            Some(DropReason::BadLength),
        ),
        (
            vec![TAG_TRACE, 7, 1, 2, 3, 4, 5, 6, 7],
            Some(DropReason::BadLength),
        ),
        (
            vec![TAG_TRACE, 6, 1, 2, 3, 4, 5],
            Some(DropReason::BadLength),
        ),
        (
            [&[TAG_STAMP, 7][..], &[0; 7]].concat(),
            Some(DropReason::BadLength),
        ),
        ([&[TAG_STAMP, 8][..], &[0; 8]].concat(), None),
        (
            [&[TAG_STAMP, 9][..], &[0; 9]].concat(),
            Some(DropReason::BadLength),
        ),
        (vec![77, 2, 0], Some(DropReason::BadLength)),
        (vec![77, 1, 0], None),
    ];
    for (bytes, expected) in cases {
        assert_eq!(Trailers::parse(&bytes).err(), expected, "{bytes:?}");
    }
}

#[test]
fn trailers_of_unknown_tags_are_passed_over() {
    let bytes = [
        &[0, 1, 9, TAG_TRACE, 6, 1, 2, 3, 4, 0x34, 0x12][..],
        &[TAG_STAMP, 8, 7, 7, 7, 7, 7, 7, 7, 7, 200, 0],
    ];
    let bytes = bytes.concat();
    let trailers = Trailers::parse(&bytes).unwrap();
    assert_eq!(trailers.stamp, Some(Stamp([7; 8])));
    let entries: Vec<_> = trailers.trace.unwrap().entries().collect();
    let (handle, ms) = ([1, 2, 3, 4], 0x1234);
    assert_eq!(entries, [TraceEntry { handle, ms }]);
}

/// LNK-15: the relays before stay as they were, in their order.
#[test]
fn a_relay_adds_itself_behind_the_others() {
    let before = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12];
    let mut buffer = [0xEE; MAX_TRACE_LEN];
    let trace = Trace::parse(&before).ok();
    let longer = Trace::extended(trace, Handle([1, 2, 3, 4, 5, 6, 7, 8]), 0x1234, &mut buffer);
    let added = [1, 2, 3, 4, 0x34, 0x12];
    assert_eq!(longer.as_bytes(), [&before[..], &added].concat());
    assert_eq!(Trace::parse(longer.as_bytes()), Ok(longer));
}

/// An envelope, or a body, too long for its length field.
#[test]
fn what_no_length_field_holds_is_not_written() {
    let long = vec![0; 65_536];
    let mut out = vec![0; 70_000];
    let stamp = Some(Stamp([3; 8]));
    let trailers = Trailers {
        stamp,
        ..Trailers::NONE
    };
    for (len, trailers, fits) in [
        (MAX_FRAMED_ENVELOPE, Trailers::NONE, true),
        (MAX_FRAMED_ENVELOPE + 1, Trailers::NONE, false),
        (65_536, Trailers::NONE, false),
        (MAX_FRAMED_ENVELOPE - 10, trailers, true),
        (MAX_FRAMED_ENVELOPE - 9, trailers, false),
    ] {
        let frame = Frame::Envelope {
            bytes: &long[..len],
            trailers,
        };
        let written = frame.emit(&mut out);
        assert_eq!(written, wrap_envelope(&mut out, len, &trailers));
        let whole = fits.then_some(FRAME_HEAD_LEN + 65_535);
        assert_eq!(written.ok(), whole, "{len}");
    }
    let many = vec![1; 8 * (MAX_TAKEN + 1)];
    for (count, fits) in [(MAX_TAKEN, true), (MAX_TAKEN + 1, false)] {
        let references = References::exactly(&many[..8 * count]).unwrap();
        let written = Frame::Taken(references).emit(&mut out);
        assert_eq!(written.is_ok(), fits, "{count}");
    }
}
