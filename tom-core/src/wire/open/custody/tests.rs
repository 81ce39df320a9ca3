use std::vec::Vec;

use proptest::prelude::*;

use super::*;

fn parse(frame: &[u8]) -> Result<CustodyFrame<'_>, DropReason> {
    let kind = CustodyFrameType::from_code(frame[0]).unwrap();
    let len = u16::from_le_bytes([frame[1], frame[2]]);
    assert_eq!(usize::from(len) + 3, frame.len());
    CustodyFrame::parse(kind, &frame[3..])
}

#[test]
fn each_fault_has_its_reason() {
    let [check, store, stored] = [21, 22, 23]
        .map(|code| CustodyFrameType::from_code(code).unwrap())
        .map(|kind| move |body: &[u8]| CustodyFrame::parse(kind, body).err());
    assert_eq!(check(&[0; 4]), Some(DropReason::Truncated));
    assert_eq!(check(&[0; 5]), Some(DropReason::BadCount));
    assert_eq!(check(&[17; 5 + 17 * 8]), Some(DropReason::BadCount));
    assert_eq!(check(&[1; 12]), Some(DropReason::Truncated));
    assert_eq!(check(&[1; 14]), Some(DropReason::BadLength));
    assert_eq!(store(&[0; 3]), Some(DropReason::Truncated));
    assert_eq!(store(&[0; 4]), None);
    assert_eq!(stored(&[0; 19]), Some(DropReason::Truncated));
    assert_eq!(stored(&[0; 21]), Some(DropReason::BadLength));
}

#[test]
fn places_and_proofs_are_those_of_another_implementation() {
    // SHA-256("tom-cust" | b2b4aba0d083885c | 61 51 00 00), by another implementation.
    let dst = Handle([0xb2, 0xb4, 0xab, 0xa0, 0xd0, 0x83, 0x88, 0x5c]);
    assert_eq!(place_of(dst, 1_800_000_000), PLACE);
    assert_eq!(place_of(dst, 1799971200), PLACE);
    assert_ne!(place_of(dst, 1799971199), PLACE);
    // SHA-256("tom-held" | 07 00 00 00 | "envelope").
    let proof = proof_of(7, [&b"enve"[..], b"lope"].into_iter());
    assert_eq!(proof, PROOF);
}

const PLACE: Handle = Handle([0xc1, 0x2c, 0xea, 0xc0, 0x0d, 0x4f, 0x5f, 0xe0]);
const PROOF: [u8; 8] = [0x5b, 0xec, 0xcd, 0x13, 0x51, 0xa7, 0x9b, 0xd7];

proptest! {
    #[test]
    fn frames_come_back_as_they_went(
        nonce: u32,
        references in prop::collection::vec(any::<[u8; 8]>(), 1..=MAX_CHECKED),
        envelope in prop::collection::vec(any::<u8>(), 0..300),
        proof: [u8; 8],
    ) {
        let mut out = [0; 400];
        let mut frame = CheckWriter::start(&mut out, nonce).unwrap();
        for reference in &references {
            prop_assert!(frame.push(Reference(*reference)));
        }
        let len = frame.finish().unwrap();
        let Ok(CustodyFrame::Check { nonce: back, references: list }) = parse(&out[..len]) else {
            panic!("no CHECK");
        };
        prop_assert_eq!(back, nonce);
        prop_assert_eq!(list.map(|it| it.0).collect::<Vec<_>>(), references.clone());

        let len = CustodyFrame::store(&mut out, nonce, |space| {
            space.get_mut(..envelope.len())?.copy_from_slice(&envelope);
            Some(envelope.len())
        })
        .unwrap();
        prop_assert_eq!(parse(&out[..len]), Ok(CustodyFrame::Store { nonce, envelope: &envelope }));

        let reference = Reference(references[0]);
        let len = CustodyFrame::stored(&mut out, nonce, reference, proof).unwrap();
        prop_assert_eq!(parse(&out[..len]), Ok(CustodyFrame::Stored { nonce, reference, proof }));
    }
}
