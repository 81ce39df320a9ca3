use std::vec;
use std::vec::Vec;

use proptest::prelude::*;

use super::beat::BEAT_HEAD_LEN;
use super::*;
use crate::crypto::Tom1;
use crate::error::DropReason;
use crate::identity::{Keys, SoftKeys};
use crate::wire::{Candidate, Handle};

const V4: Candidate = Candidate::V4 {
    address: [192, 0, 2, 7],
    port: 4_433,
};
const V6: Candidate = Candidate::V6 {
    address: [0x20; 16],
    port: 4_433,
};

fn keys(n: u8) -> SoftKeys {
    SoftKeys::from_seed([n; 32])
}

/// A peer record with everything in it.
fn beat() -> Vec<u8> {
    let keys = keys(1);
    let head = BeatHead {
        time: 1_800_000_000,
        service: 3,
        serves: false,
    };
    let mut out = [0; MAX_BEAT];
    let mut beat = BeatWriter::start(&mut out, keys.public(), head).unwrap();
    beat.addresses([V4, V6].into_iter()).unwrap();
    beat.name("Ada").unwrap();
    beat.relays(|list| {
        for n in 2..9 {
            let fits = list.push(self::keys(n).public().as_bytes(), [V4, V6].into_iter());
            assert_eq!(fits, n < 5, "three at most");
        }
    })
    .unwrap();
    let len = beat.sign(&keys).unwrap();
    out[..len].to_vec()
}

#[test]
fn a_beat_says_what_was_written() {
    let bytes = beat();
    let beat = Beat::parse(&bytes).unwrap();
    assert_eq!(beat.as_bytes(), bytes);
    assert_eq!(beat.verify::<Tom1>(), Ok(*keys(1).public()));
    assert_eq!((beat.head.time, beat.head.service), (1_800_000_000, 3));
    assert!(!beat.head.serves && beat.prekey.is_none());
    assert_eq!(beat.name, Some("Ada"));
    let addresses: Vec<_> = beat.addresses.unwrap().collect();
    assert_eq!(addresses, [V4, V6]);
    let relays: Vec<_> = beat.relays.unwrap().map(|relay| relay.key).collect();
    assert_eq!(relays, [2, 3, 4].map(|n| *keys(n).public().as_bytes()));
}

#[test]
fn no_bit_of_a_beat_can_be_changed() {
    let bytes = beat();
    for at in 0..bytes.len() * 8 {
        let mut other = bytes.clone();
        other[at / 8] ^= 1 << (at % 8);
        let verdict = Beat::parse(&other).and_then(|beat| beat.verify::<Tom1>());
        assert!(verdict.is_err(), "bit {at}");
    }
}

#[test]
fn each_fault_of_a_beat_has_its_reason() {
    let good = beat();
    let with = |change: &dyn Fn(&mut Vec<u8>)| {
        let mut bytes = good.clone();
        change(&mut bytes);
        Beat::parse(&bytes).err()
    };
    assert_eq!(with(&|b| b.truncate(38)), Some(DropReason::Truncated));
    assert_eq!(with(&|b| b.truncate(60)), Some(DropReason::BadLength));
    assert_eq!(
        with(&|b| b.truncate(b.len() - 1)),
        Some(DropReason::Truncated)
    );
    assert_eq!(with(&|b| b.push(0)), Some(DropReason::BadLength));
    assert_eq!(with(&|b| b[36] = 0x13), Some(DropReason::BadFlags));
    assert_eq!(with(&|b| b[36] = 5), Some(DropReason::BadFlags));
    assert_eq!(with(&|b| b[38] = 2), Some(DropReason::TooBig));
    // Give the first field a high tag, so that the tags do not ascend.
    assert_eq!(
        with(&|b| b[BEAT_HEAD_LEN] = 9),
        Some(DropReason::NotCanonical)
    );
    assert_eq!(
        with(&|b| b[BEAT_HEAD_LEN + 2] = 9),
        Some(DropReason::BadCount)
    );
    // If there are two faults, the first is reported.
    let both: &dyn Fn(&mut Vec<u8>) = &|b| (b[36], b[38]) = (5, 2);
    assert_eq!(with(both), Some(DropReason::BadFlags));
    let cut: &dyn Fn(&mut Vec<u8>) = &|b| {
        b[BEAT_HEAD_LEN + 2] = 9;
        b.truncate(b.len() - 1);
    };
    assert_eq!(with(cut), Some(DropReason::BadCount));
    let name = BEAT_HEAD_LEN + 2 + 1 + 8 + 20 + 2;
    assert_eq!(with(&|b| b[name] = b'\n'), Some(DropReason::NotCanonical));
    assert_eq!(with(&|b| b[name] = 0xFF), Some(DropReason::NotCanonical));
}

#[test]
fn frames_come_back_as_they_went() {
    let (beat, mut out) = (beat(), [0; 1_200]);
    let who = keys(7).public().handle();
    let body = |len: usize, out: &[u8]| (out[0], out[3..len].to_vec());

    let len = OpenFrame::neighbour(&mut out, Attachment::Need).unwrap();
    let (ftype, bytes) = body(len, &out);
    let frame = OpenFrame::parse(ftype, &bytes);
    assert_eq!(frame, Ok(OpenFrame::Neighbour(Attachment::Need)));

    let len = OpenFrame::meet(&mut out, who, &beat).unwrap();
    let (ftype, bytes) = body(len, &out);
    match OpenFrame::parse(ftype, &bytes) {
        Ok(OpenFrame::Meet { by, beat: of }) => {
            assert_eq!((by, of.as_bytes()), (who, beat.as_slice()));
        }
        other => panic!("{other:?}"),
    }

    let len = OpenFrame::find(&mut out, 77, who).unwrap();
    let (ftype, bytes) = body(len, &out);
    let find = OpenFrame::Find {
        nonce: 77,
        handle: who,
    };
    assert_eq!(OpenFrame::parse(ftype, &bytes), Ok(find));

    let mut found = FoundWriter::start(&mut out, 77).unwrap();
    assert!(found.push(&beat));
    let len = found
        .finish(|list| assert!(list.push(keys(3).public().as_bytes(), [V6].into_iter())))
        .unwrap();
    let (ftype, bytes) = body(len, &out);
    match OpenFrame::parse(ftype, &bytes) {
        Ok(OpenFrame::Found {
            nonce: 77,
            beats,
            contacts,
        }) => {
            assert_eq!(beats.count(), 1);
            let contact = contacts.last().unwrap();
            assert_eq!(contact.key, *keys(3).public().as_bytes());
            assert_eq!(contact.candidates.last(), Some(V6));
        }
        other => panic!("{other:?}"),
    }

    let len = OpenFrame::keep(&mut out, &beat).unwrap();
    let (ftype, bytes) = body(len, &out);
    assert!(matches!(
        OpenFrame::parse(ftype, &bytes),
        Ok(OpenFrame::Keep(_))
    ));
}

#[test]
fn a_list_of_beats_ends_where_the_buffer_does() {
    let beat = beat();
    let mut out = vec![0; 5 + 2 * beat.len() + 10];
    let mut peers = PeersWriter::start(&mut out, true).unwrap();
    let fits: Vec<_> = (0..3).map(|_| peers.push(&beat)).collect();
    assert_eq!(fits, [true, true, false]);
    let len = peers.finish().unwrap();
    match OpenFrame::parse(out[0], &out[3..len]) {
        Ok(OpenFrame::Peers { wanted, beats }) => assert!(wanted && beats.count() == 2),
        other => panic!("{other:?}"),
    }
}

#[test]
fn frames_of_other_networks_are_unknown() {
    for ftype in (0..=10).chain(17..=255) {
        assert_eq!(
            OpenFrame::parse(ftype, &[0; 64]),
            Err(DropReason::UnknownFrame)
        );
    }
    assert_eq!(OpenFrame::parse(11, &[6]), Err(DropReason::BadFlags));
    assert_eq!(OpenFrame::parse(12, &[2, 0]), Err(DropReason::BadFlags));
    assert_eq!(OpenFrame::parse(12, &[0, 9]), Err(DropReason::BadCount));
    assert_eq!(OpenFrame::parse(14, &[0; 11]), Err(DropReason::Truncated));
    assert_eq!(OpenFrame::parse(14, &[0; 13]), Err(DropReason::BadLength));
}

proptest! {
    #[test]
    fn no_bytes_surprise_the_parser(ftype in 11u8..17, body in prop::collection::vec(any::<u8>(), 0..700)) {
        let _verdict = OpenFrame::parse(ftype, &body);
    }

    #[test]
    fn no_change_of_a_good_frame_surprises_it(at in 0usize..4_000, byte: u8, cut in 0usize..400) {
        let mut out = [0; 1_200];
        let len = OpenFrame::meet(&mut out, Handle::NONE, &beat()).unwrap();
        let mut body = out[3..len - cut.min(len - 4)].to_vec();
        let at = at % body.len();
        body[at] = byte;
        let _verdict = OpenFrame::parse(13, &body);
    }
}
