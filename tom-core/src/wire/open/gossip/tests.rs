use std::vec::Vec;

use proptest::prelude::*;

use super::*;

fn parse(frame: &[u8]) -> Result<GossipFrame<'_>, DropReason> {
    let kind = GossipFrameType::from_code(frame[0]).unwrap();
    let len = u16::from_le_bytes([frame[1], frame[2]]);
    assert_eq!(usize::from(len) + 3, frame.len());
    GossipFrame::parse(kind, &frame[3..])
}

// Covers: GSP-2
#[test]
fn each_fault_has_its_reason() {
    let [gossip, have, graft, prune] = [17, 18, 19, 20]
        .map(|code| GossipFrameType::from_code(code).unwrap())
        .map(|kind| move |body: &[u8]| GossipFrame::parse(kind, body).err());
    assert_eq!(gossip(&[0; 4]), Some(DropReason::Truncated));
    assert_eq!(gossip(&[0; 5 + MAX_GOSSIP]), None);
    assert_eq!(gossip(&[0; 6 + MAX_GOSSIP]), Some(DropReason::TooBig));
    assert_eq!(have(&[]), Some(DropReason::Truncated));
    assert_eq!(have(&[0]), Some(DropReason::BadCount));
    assert_eq!(have(&[65; 1 + 65 * 9]), Some(DropReason::BadCount));
    assert_eq!(have(&[1; 9]), Some(DropReason::Truncated));
    assert_eq!(have(&[1; 11]), Some(DropReason::BadLength));
    assert_eq!(graft(&[0; 7]), Some(DropReason::Truncated));
    assert_eq!(graft(&[0; 9]), Some(DropReason::BadLength));
    assert_eq!(prune(&[0]), Some(DropReason::BadLength));
    assert_eq!(prune(&[]), None);
}

#[test]
fn an_id_depends_on_all_that_is_said() {
    let id = GossipId::of(1_800_000_090, b"hello");
    // SHA-256("tom-gsp" | 5a d2 49 6b | "hello"), by another implementation.
    assert_eq!(id.0, [0x10, 0xa0, 0x4b, 0x64, 0x29, 0x18, 0x58, 0x9a]);
    assert_ne!(id, GossipId::of(1_800_000_091, b"hello"));
    assert_ne!(id, GossipId::of(1_800_000_090, b"hallo"));
}

#[test]
fn a_list_of_ids_ends_where_the_buffer_does() {
    let mut out = [0; 4 + 2 * 9 + 8];
    let mut frame = HaveWriter::start(&mut out).unwrap();
    let fits: Vec<_> = (0..3).map(|n| frame.push(GossipId([n; 8]), n)).collect();
    assert_eq!(fits, [true, true, false]);
    let len = frame.finish().unwrap();
    match parse(&out[..len]) {
        Ok(GossipFrame::Have(list)) => assert_eq!(list.last(), Some((GossipId([1; 8]), 1))),
        other => panic!("{other:?}"),
    }
    assert_eq!(HaveWriter::start(&mut out).unwrap().finish(), Err(TooShort));
}

proptest! {
    #[test]
    fn a_broadcast_comes_back_as_it_went(
        round: u8, expiry: u32, payload in prop::collection::vec(any::<u8>(), 0..=MAX_GOSSIP),
    ) {
        let mut out = [0; 8 + MAX_GOSSIP];
        let len = GossipFrame::gossip(&mut out, round, expiry, &payload).unwrap();
        let back = GossipFrame::Gossip { round, expiry, payload: &payload };
        prop_assert_eq!(parse(&out[..len]), Ok(back));
        prop_assert_eq!(GossipFrame::gossip(&mut out[..len - 1], round, expiry, &payload), Err(TooShort));
    }

    #[test]
    fn ids_come_back_as_they_went(ids in prop::collection::vec(any::<([u8; 8], u8)>(), 1..=MAX_HAVES)) {
        let mut out = [0; 4 + 9 * MAX_HAVES];
        let mut frame = HaveWriter::start(&mut out).unwrap();
        for (id, round) in &ids {
            prop_assert!(frame.push(GossipId(*id), *round));
        }
        let len = frame.finish().unwrap();
        match parse(&out[..len]) {
            Ok(GossipFrame::Have(list)) => {
                let back: Vec<_> = list.map(|(id, round)| (id.0, round)).collect();
                prop_assert_eq!(&back, &ids);
            }
            other => panic!("{other:?}"),
        }
        let len = GossipFrame::graft(&mut out, GossipId(ids[0].0)).unwrap();
        prop_assert_eq!(parse(&out[..len]), Ok(GossipFrame::Graft(GossipId(ids[0].0))));
        let len = GossipFrame::prune(&mut out).unwrap();
        prop_assert_eq!(parse(&out[..len]), Ok(GossipFrame::Prune));
    }

    #[test]
    fn no_bytes_surprise_the_parser(code in 17u8..21, body in prop::collection::vec(any::<u8>(), 0..1_100)) {
        let kind = GossipFrameType::from_code(code).unwrap();
        if let Ok(GossipFrame::Have(list)) = GossipFrame::parse(kind, &body) {
            prop_assert_eq!(list.count(), usize::from(body[0]));
        }
    }
}
