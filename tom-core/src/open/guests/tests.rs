//! Who gets room in the table of pointers, and the bytes of GUEST.

use super::pointers::{Block, Claim, Entrances, SLOTS};
use super::{Guests, POINTERS, Store};
use crate::config::{NetworkSettings, Settings};
use crate::entropy::Seed;
use crate::error::DropReason;
use crate::open::maker::Maker;
use crate::time::Instant;
use crate::wire::Handle;
use crate::wire::open::GuestFrame;

const HONEST: Block = [1; 8];
const HOSTILE: Block = [2; 8];

fn store() -> Store {
    let open = Some(NetworkSettings::default());
    let settings = Settings::default().open(open).guests(true);
    let maker = Maker::new(&Seed::new([1; 32]), "guests", false);
    Store::join(&settings, maker, Instant::ZERO).unwrap()
}

fn handle(number: u32) -> Handle {
    Handle(u64::from(number).to_be_bytes())
}

fn claim(guest: u32, gateway: u32, block: Option<Block>) -> Claim {
    Claim {
        guest: handle(guest),
        gateway: handle(gateway),
        entrances: Entrances::new(),
        block,
        until: Instant::from_millis(1_000),
    }
}

fn has(guests: &Guests<'_>, guest: u32, gateway: u32) -> bool {
    let mut pointers = guests.pointers_of(handle(guest));
    pointers.any(|(_, it)| it.claim.gateway == handle(gateway))
}

fn prove(guests: &mut Guests<'_>, guest: u32, gateway: u32, block: Block) {
    let is_wanted = |(_, it): &(_, &super::Pointer)| it.claim.gateway == handle(gateway);
    let (idx, _) = guests.pointers_of(handle(guest)).find(is_wanted).unwrap();
    guests.prove(idx, block);
}

// Covers: GST-7
#[test]
fn many_keys_in_one_block_get_two_pointers_for_a_guest() {
    let mut store = store();
    let mut guests = store.view();
    assert!(guests.store(claim(1, 1, None)));
    for key in 100..200 {
        assert!(!guests.store(claim(1, key, None)));
        assert!(guests.store(claim(1, key, Some(HOSTILE))));
        if key % 2 == 0 {
            prove(&mut guests, 1, key, HOSTILE);
        }
    }
    assert!(has(&guests, 1, 1));
    assert_eq!(guests.pointers.len(), 3);
}

// Covers: GST-8
#[test]
fn no_number_of_blocks_evicts_a_proven_pointer() {
    let mut store = store();
    let mut guests = store.view();
    assert!(guests.store(claim(1, 1, None)));
    prove(&mut guests, 1, 1, HONEST);
    for block in 1..100 {
        assert!(guests.store(claim(1, 100 + u32::from(block), Some([block; 8]))));
    }
    assert!(has(&guests, 1, 1));
    assert_eq!(guests.pointers.len(), u32::from(SLOTS));
}

// Covers: GST-7
#[test]
fn a_full_table_is_shared_among_blocks() {
    let mut store = store();
    let mut guests = store.view();
    assert!(guests.store(claim(0, 1, Some(HONEST))));
    let passed_on = (10_000..20_000).filter(|guest| guests.store(claim(*guest, 2, None)));
    assert_eq!(passed_on.count() as u32, POINTERS / 2 - 1);
    for guest in 20_000..22_000 {
        if guests.store(claim(guest, guest, Some(HOSTILE))) {
            prove(&mut guests, guest, guest, HOSTILE);
        }
    }
    assert_eq!(guests.pointers.len(), POINTERS);
    for guest in 1..100 {
        assert!(guests.store(claim(guest, 1, Some(HONEST))));
        assert!(!guests.store(claim(30_000 + guest, 2, Some(HOSTILE))));
    }
    assert!((0..100).all(|guest| has(&guests, guest, 1)));
    assert_eq!(guests.pointers.len(), POINTERS);
    guests.purge(Instant::from_millis(1_000));
    assert!(guests.pointers.is_empty());
}

// Covers: GST-10
#[test]
fn a_pointer_is_dialled_ever_less_often_until_it_is_proven() {
    let mut store = store();
    let mut guests = store.view();
    let mut next_pause = |is_proven: bool| {
        assert!(guests.store(claim(1, 1, None)));
        if is_proven {
            prove(&mut guests, 1, 1, HONEST);
        }
        let idx = guests.pointers.oldest().unwrap();
        let pointer = guests.pointers.get_mut(idx).unwrap();
        pointer.note_dial(Instant::ZERO);
        pointer.dial_at.since(Instant::ZERO).as_secs()
    };
    assert_eq!([false; 7].map(&mut next_pause), [2, 4, 8, 16, 32, 60, 60]);
    assert_eq!(next_pause(true), 2);
}

/// The example of the chapter.
// Covers: GST-1
#[test]
fn a_guest_frame_has_the_bytes_of_its_example() {
    let fields = [0x00, 0xd2, 0x49, 0x6b, 0x03, 0x02, 0x00, 0x05, 0x00];
    let peer_record = [&[0xaa; 32][..], &fields, &[0xbb; 64]].concat();
    let guest = Handle([1, 2, 3, 4, 5, 6, 7, 8]);
    let mut frame = [0; 200];
    let len = GuestFrame::emit(&mut frame, guest, &peer_record).unwrap();
    let expected = [&[0x26, 0x71, 0x00][..], &guest.0, &peer_record].concat();
    assert_eq!(frame[..len], expected);

    let parsed = GuestFrame::parse(&frame[3..len]).unwrap();
    assert_eq!(parsed.guest, guest);
    assert_eq!(parsed.peer_record.head.time, 1_800_000_000);
    let fault = |end: usize| GuestFrame::parse(&frame[3..end]).unwrap_err();
    assert_eq!(fault(10), DropReason::Truncated);
    assert_eq!(fault(len + 1), DropReason::BadLength);
}
