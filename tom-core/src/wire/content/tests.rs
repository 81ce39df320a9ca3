use std::vec;

use proptest::prelude::*;

use super::*;
use crate::wire::testing::{content, damaged, fits_exactly, written};

const ORIG: Reference = Reference([5; 8]);

#[test]
fn the_head_is_one_byte_or_nine_with_orig() {
    let plain = ContentHead {
        kind: ContentKind::Bytes,
        asks_ack: true,
        orig: None,
    };
    assert_eq!(written(|out| plain.emit(out)), [0x81]);
    let again = ContentHead {
        orig: Some(ORIG),
        ..plain
    };
    let bytes = written(|out| again.emit(out));
    assert_eq!(bytes, [0xC1, 5, 5, 5, 5, 5, 5, 5, 5]);
    assert_eq!((plain.len(), again.len()), (1, 9));
    assert_eq!(ContentHead::parse(&bytes), Ok((again, &[][..])));
    fits_exactly(9, |out| again.emit(out));
}

/// Each type parses in its own layout, with the body after the header.
#[test]
fn each_type_is_told_by_its_number() {
    let bodies = [
        (0, &b"any"[..], ContentBody::Pad(b"any")),
        (1, b"words", ContentBody::Bytes(b"words")),
        (
            2,
            &[6; 16],
            ContentBody::Read(References::exactly(&[6; 16]).unwrap()),
        ),
        (
            3,
            b"\x01\x04\x06abcdef",
            ContentBody::Candidates(Candidates::parse(b"\x01\x04\x06abcdef").unwrap()),
        ),
    ];
    for (code, rest, body) in bodies {
        let kind = ContentKind::from_code(code).unwrap();
        assert_eq!(kind.code(), code);
        for (asks_ack, orig) in [(false, None), (true, None), (false, Some(ORIG))] {
            let content = Content {
                asks_ack,
                orig,
                body,
            };
            let head = content.head();
            assert_eq!(
                (head.kind, head.asks_ack, head.orig),
                (kind, asks_ack, orig)
            );
            assert!(!head.is_empty());
            let bytes = written(|out| content.emit(out));
            assert_eq!(bytes[head.len()..], *rest);
            assert_eq!(Content::parse(&bytes), Ok(content));
        }
    }
    for code in 4..=255 {
        assert!(ContentKind::from_code(code).is_none());
    }
}

#[test]
fn references_come_in_their_order() {
    let bytes: [u8; 16] = [1, 1, 1, 1, 1, 1, 1, 1, 2, 2, 2, 2, 2, 2, 2, 2];
    let mut references = References::exactly(&bytes).unwrap();
    assert_eq!((references.len(), references.as_bytes()), (2, &bytes[..]));
    assert_eq!(references.next(), Some(Reference([1; 8])));
    assert_eq!((references.len(), references.as_bytes()), (1, &[2; 8][..]));
    assert_eq!(references.next(), Some(Reference([2; 8])));
    assert_eq!(references.next(), None);
    assert!(References::exactly(&[]).is_none());
    assert!(References::exactly(&bytes[..15]).is_none());
}

/// CNT-2: unknown and reserved types are refused.
#[test]
fn every_type_byte_is_known_or_refused() {
    for byte in 0..=255_u8 {
        let mut bytes = vec![byte];
        bytes.extend([0; 16]);
        let expected = match byte & 0x3F {
            0..=2 => None,
            // An empty list with trailing bytes.
            3 => Some(DropReason::BadContent),
            _ => Some(DropReason::UnknownContent),
        };
        assert_eq!(Content::parse(&bytes).err(), expected, "{byte:02x}");
    }
}

/// CNT-1: a content has the layout of its type.
#[test]
fn whatever_is_cut_off_is_bad_content() {
    assert_eq!(Content::parse(&[]), Err(DropReason::BadContent));
    for len in 0..8 {
        let bytes = [&[0x41][..], &[1; 8][..len]].concat();
        assert_eq!(Content::parse(&bytes), Err(DropReason::BadContent), "{len}");
    }
    for len in 0..=24 {
        let bytes = [&[2][..], &[1; 24][..len]].concat();
        let whole = len > 0 && len % 8 == 0;
        assert_eq!(Content::parse(&bytes).is_ok(), whole, "{len}");
    }
}

#[test]
fn emitting_needs_exactly_the_length() {
    let body = ContentBody::Bytes(b"some words");
    let content = Content {
        asks_ack: false,
        orig: Some(ORIG),
        body,
    };
    fits_exactly(19, |out| content.emit(out));
}

proptest! {
    #[test]
    fn any_bytes_are_refused_or_read(bytes in prop::collection::vec(any::<u8>(), 0..64)) {
        if let Ok(view) = Content::parse(&bytes) {
            let again = written(|out| view.emit(out));
            prop_assert_eq!(Content::parse(&again).unwrap().head(), view.head());
        }
    }

    #[test]
    fn damaged_contents_are_refused_or_written_again(bytes in damaged(content())) {
        if let Ok(view) = Content::parse(&bytes) {
            let skips = match view.body {
                ContentBody::Candidates(list) => {
                    list.count() < usize::from(bytes[view.head().len()])
                }
                ContentBody::Pad(_) | ContentBody::Bytes(_) | ContentBody::Read(_) => false,
            };
            if !skips {
                prop_assert_eq!(written(|out| view.emit(out)), bytes);
            }
        }
    }
}
