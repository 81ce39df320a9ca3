//! What a store does while the power lasts.

use embedded_storage_async::nor_flash::{ErrorType, NorFlash, ReadNorFlash};

use crate::common::{Records, all, blank, bytes, key, open, opened, put, region};
use tom_core::api::{Record, RecordKind};
use tom_core::time::UnixTime;
use tom_flash::simulated::{Fault, Nor, at_once};
use tom_flash::{Error, Store};

#[test]
fn records_come_back_by_kind_and_in_the_order_they_were_first_put() {
    let mut flash = blank(3, 1);
    let mut store = open(&mut flash).unwrap();
    let inbox = [9, 3, 7, 1].map(|id| key(RecordKind::Inbox, id));
    for key in inbox {
        put(&mut store, key, 1, b"first").unwrap();
    }
    let session = key(RecordKind::Session, 200);
    put(&mut store, session, 4, b"keys").unwrap();
    // Later versions stay where they are, however often the pages turn.
    for version in 2..200 {
        put(&mut store, inbox[1], version, &[7; 500]).unwrap();
    }
    at_once(store.remove(inbox[2])).unwrap();
    put(&mut store, inbox[2], 1, b"again").unwrap();
    let order = [
        (session, 4),
        (inbox[0], 1),
        (inbox[1], 199),
        (inbox[3], 1),
        (inbox[2], 1),
    ];
    let found = |store: &mut Records<'_>| {
        let all = all(store).into_iter();
        all.map(|(key, version, _)| (key, version))
            .collect::<Vec<_>>()
    };
    assert_eq!(found(&mut store), order);
    drop(store);
    assert_eq!(found(&mut open(&mut flash).unwrap()), order);
}

#[test]
fn what_is_put_and_forgotten_while_reading_back_does_not_confuse_it() {
    let mut flash = blank(3, 1);
    let mut store = open(&mut flash).unwrap();
    let inbox = [1, 2, 3].map(|id| key(RecordKind::Inbox, id));
    for key in inbox {
        put(&mut store, key, 1, b"bytes").unwrap();
    }
    let (mut kept, mut buf) = (store.kept(), [0; 16]);
    let mut next = |store: &mut _| {
        let record = at_once(Records::load_next(store, &mut kept, &mut buf)).unwrap();
        record
            .map(Result::unwrap)
            .map(|record| (record.key, record.version))
    };
    assert_eq!(next(&mut store), Some((inbox[0], 1)));
    at_once(store.remove(inbox[0])).unwrap();
    put(&mut store, key(RecordKind::Opened, 1), 1, b"new").unwrap();
    put(&mut store, inbox[1], 2, b"newer").unwrap();
    assert_eq!(next(&mut store), Some((inbox[1], 2)));
    assert_eq!(next(&mut store), Some((inbox[2], 1)));
    assert_eq!(next(&mut store), None);
}

#[test]
fn a_full_store_refuses_and_keeps_everything_until_something_is_forgotten() {
    let mut flash = blank(4, 1);
    let mut store = open(&mut flash).unwrap();
    let many = |id| key(RecordKind::Inbox, id);
    let record = bytes(many(0), 1, 900);
    let mut held = 0;
    while let Ok(()) = put(&mut store, many(held), 1, &record) {
        held += 1;
    }
    // Three pages of four: one is always spare.
    assert_eq!(held, 12);
    let before = all(&mut store);
    assert_eq!(put(&mut store, many(held), 1, &record), Err(Error::Full));
    assert_eq!(all(&mut store), before);
    // Refusing costs the flash nothing.
    drop(store);
    let steps = flash.steps();
    let mut store = open(&mut flash).unwrap();
    assert_eq!(put(&mut store, many(held), 1, &record), Err(Error::Full));
    assert_eq!(all(&mut store), before);
    drop(store);
    assert_eq!(flash.steps(), steps);
    let mut store = open(&mut flash).unwrap();
    for id in 0..held {
        at_once(store.remove(many(id))).unwrap();
        put(&mut store, many(100 + id), 1, &record).unwrap();
    }
    assert_eq!(all(&mut store).len(), usize::from(held));
    for id in 0..held {
        at_once(store.remove(many(100 + id))).unwrap();
    }
    assert!(store.is_empty());
}

#[test]
fn more_records_than_places_are_refused() {
    let mut flash = blank(4, 1);
    let mut store = open(&mut flash).unwrap();
    for id in 0..48 {
        put(&mut store, key(RecordKind::Inbox, id), 1, b"small").unwrap();
    }
    let more = key(RecordKind::Inbox, 48);
    assert_eq!(put(&mut store, more, 1, b"small"), Err(Error::Full));
    put(&mut store, key(RecordKind::Inbox, 3), 2, b"newer").unwrap();
    drop(store);
    let region = region(&mut flash);
    let fewer = at_once(Store::<_, 47>::open(&mut flash, region));
    assert_eq!(fewer.err(), Some(Error::TooMany));
}

#[test]
fn records_that_have_ended_make_room_and_are_not_read_back() {
    let id = |id| key(RecordKind::Opened, id);
    // Two pages have no room for so many, four no places.
    for (pages, most) in [(2, 45), (4, 48)] {
        let mut flash = blank(pages, 1);
        let mut store = open(&mut flash).unwrap();
        for n in 0..most {
            put(&mut store, id(n), 1, &opened(1_000_000 + u32::from(n))).unwrap();
        }
        let more = opened(2_000_000);
        assert_eq!(put(&mut store, id(99), 1, &more), Err(Error::Full));
        // An hour after the first two have ended.
        store.clock(UnixTime::from_secs(1_000_000 + 3_600 + 2));
        put(&mut store, id(99), 1, &more).unwrap();
        let left = all(&mut store);
        let ids: Vec<_> = left.iter().map(|it| it.0).collect();
        assert_eq!(ids, (2..most).chain([99]).map(id).collect::<Vec<_>>());
    }
}

#[test]
fn a_record_that_does_not_fit_into_the_rest_of_a_page_goes_to_the_next() {
    let mut flash = blank(3, 1);
    let mut store = open(&mut flash).unwrap();
    let longest = Records::LONGEST;
    let [a, b, c] = [1, 2, 3].map(|id| key(RecordKind::Inbox, id));
    put(&mut store, a, 1, &bytes(a, 1, 3_000)).unwrap();
    put(&mut store, b, 1, &bytes(b, 1, longest)).unwrap();
    let too_long = put(&mut store, c, 1, &bytes(c, 1, longest + 1));
    assert_eq!(too_long, Err(Error::TooLong { max: longest }));
    drop(store);
    let found = all(&mut open(&mut flash).unwrap());
    assert_eq!(
        found,
        [(a, 1, bytes(a, 1, 3_000)), (b, 1, bytes(b, 1, longest))]
    );
}

#[test]
fn a_buffer_that_is_too_short_loses_nothing() {
    let mut flash = blank(2, 1);
    let mut store = open(&mut flash).unwrap();
    let key = key(RecordKind::Inbox, 1);
    put(&mut store, key, 1, &[5; 100]).unwrap();
    let (mut kept, mut buf) = (store.kept(), [0; 100]);
    let short = at_once(store.load_next(&mut kept, &mut buf[..99]));
    assert_eq!(short.err(), Some(Error::ShortBuffer { need: 100 }));
    let record = at_once(store.load_next(&mut kept, &mut buf))
        .unwrap()
        .unwrap()
        .unwrap();
    assert_eq!(record.bytes, [5; 100]);
}

#[test]
fn something_else_in_the_region_is_refused_and_not_touched() {
    for at in [0, 19, 20, 23, 24, 5_000, 8_191] {
        let mut flash = blank(2, 1);
        flash.memory()[at] = 0x12;
        let before = flash.memory().to_vec();
        assert_eq!(open(&mut flash).err(), Some(Error::Foreign), "at {at}");
        assert_eq!(flash.memory(), before);
        // Unless that is what is wanted.
        let region = region(&mut flash);
        let store = at_once(Store::<_, 48>::anew(&mut flash, region)).unwrap();
        assert!(store.is_empty());
        drop(store);
        assert!(open(&mut flash).unwrap().is_empty());
    }
}

#[test]
fn a_store_with_a_hole_is_refused_and_not_touched() {
    let mut flash = blank(4, 1);
    let mut store = open(&mut flash).unwrap();
    for id in 0..10 {
        put(&mut store, key(RecordKind::Inbox, id), 1, &[id; 900]).unwrap();
    }
    drop(store);
    let whole = flash.clone();
    // The head of a page in the middle, the head of an entry before others.
    for at in [4_096, 4_096 + 30, 2 * 4_096 + 30] {
        let mut flash = whole.clone();
        flash.memory()[at] ^= 4;
        let before = flash.memory().to_vec();
        assert_eq!(open(&mut flash).err(), Some(Error::Damaged), "at {at}");
        assert_eq!(flash.memory(), before);
    }
}

#[test]
fn a_damaged_record_is_lost_alone_and_no_older_version_takes_its_place() {
    let mut flash = blank(4, 1);
    let mut store = open(&mut flash).unwrap();
    let [a, b] = [1, 2].map(|id| key(RecordKind::Session, id));
    put(&mut store, a, 1, b"older").unwrap();
    put(&mut store, a, 2, b"newer").unwrap();
    put(&mut store, b, 1, b"other").unwrap();
    drop(store);
    let place = flash
        .memory()
        .windows(5)
        .position(|it| it == b"newer")
        .unwrap();
    flash.memory()[place] ^= 1;
    let mut store = open(&mut flash).unwrap();
    let (mut kept, mut buf) = (store.kept(), [0; 16]);
    let lost = at_once(store.load_next(&mut kept, &mut buf));
    assert_eq!(lost.unwrap().unwrap().err(), Some(a));
    let record = at_once(store.load_next(&mut kept, &mut buf))
        .unwrap()
        .unwrap()
        .unwrap();
    assert_eq!((record.key, record.bytes), (b, &b"other"[..]));
    assert!(
        at_once(store.load_next(&mut kept, &mut buf))
            .unwrap()
            .is_none()
    );
}

#[test]
fn a_region_that_is_not_made_of_pages_is_refused() {
    let mut flash = blank(4, 1);
    for region in [0..4_096, 100..8_292, 0..8_000, 4_096..8_192, 0..0] {
        let store = at_once(Store::<_, 48>::open(&mut flash, region));
        assert_eq!(store.err(), Some(Error::Region));
    }
}

#[test]
fn a_store_over_words_of_any_length_works() {
    fn check<const WORD: usize, const PAGE: usize>() {
        let mut flash = Nor::<_, WORD, PAGE>::new(vec![0xFF; 32_768], 1);
        let mut store = at_once(Store::<_, 8>::open(&mut flash, 0..32_768)).unwrap();
        for version in 0..100 {
            for id in 1..5 {
                let key = key(RecordKind::Inbox, id);
                let bytes = &bytes(key, version, 300 + usize::from(id))[..];
                at_once(store.save(&Record {
                    key,
                    version,
                    bytes,
                }))
                .unwrap();
            }
        }
        let mut store = at_once(Store::<_, 8>::open(&mut flash, 0..32_768)).unwrap();
        let (mut kept, mut buf) = (store.kept(), [0; 400]);
        for id in 1..5 {
            let record = at_once(store.load_next(&mut kept, &mut buf))
                .unwrap()
                .unwrap()
                .unwrap();
            let whole = bytes(key(RecordKind::Inbox, id), 99, 300 + usize::from(id));
            assert_eq!(record.bytes, whole);
        }
    }
    check::<1, 4_096>();
    check::<2, 1_024>();
    check::<8, 2_048>();
    check::<16, 8_192>();
    check::<32, 16_384>();
    check::<64, 4_096>();
}

/// A driver that reads four bytes at least and writes single ones, as that of the RP2040 does.
struct ReadsWords<'f>(&'f mut Nor<Vec<u8>, 1, 4_096>);

impl ErrorType for ReadsWords<'_> {
    type Error = Fault;
}

impl ReadNorFlash for ReadsWords<'_> {
    const READ_SIZE: usize = 4;

    async fn read(&mut self, offset: u32, bytes: &mut [u8]) -> Result<(), Fault> {
        assert!(offset.is_multiple_of(4) && bytes.len().is_multiple_of(4));
        self.0.read(offset, bytes).await
    }

    fn capacity(&self) -> usize {
        self.0.capacity()
    }
}

impl NorFlash for ReadsWords<'_> {
    const WRITE_SIZE: usize = 1;
    const ERASE_SIZE: usize = 4_096;

    async fn erase(&mut self, from: u32, to: u32) -> Result<(), Fault> {
        self.0.erase(from, to).await
    }

    async fn write(&mut self, offset: u32, bytes: &[u8]) -> Result<(), Fault> {
        self.0.write(offset, bytes).await
    }
}

#[test]
fn a_driver_may_read_more_at_once_than_it_has_to_write() {
    let mut flash = Nor::new(vec![0xFF; 16_384], 1);
    let key = key(RecordKind::Inbox, 1);
    for version in 0..50 {
        let region = 0..16_384;
        let mut store = at_once(Store::<_, 8>::open(ReadsWords(&mut flash), region)).unwrap();
        let bytes = &bytes(key, version, 301)[..];
        at_once(store.save(&Record {
            key,
            version,
            bytes,
        }))
        .unwrap();
        let (mut kept, mut buf) = (store.kept(), [0; 400]);
        let record = at_once(store.load_next(&mut kept, &mut buf))
            .unwrap()
            .unwrap()
            .unwrap();
        assert_eq!((record.version, record.bytes), (version, bytes));
    }
}

#[test]
fn after_an_error_of_the_flash_the_store_goes_on_with_what_is_there() {
    let mut flash = blank(3, 1);
    let region = region(&mut flash);
    let mut store = at_once(Store::<_, 48>::open(flash, region)).unwrap();
    let [a, b] = [1, 2].map(|id| key(RecordKind::Inbox, id));
    let record = |key, version| Record {
        key,
        version,
        bytes: b"some bytes",
    };
    at_once(store.save(&record(a, 1))).unwrap();
    store.flash().cut_after(Some(6));
    assert_eq!(
        at_once(store.save(&record(b, 1))),
        Err(Error::Flash(Fault::Cut))
    );
    assert_eq!(
        at_once(store.save(&record(b, 1))),
        Err(Error::Flash(Fault::Cut))
    );
    store.flash().cut_after(None);
    at_once(store.save(&record(b, 1))).unwrap();
    assert_eq!(store.len(), 2);
}

#[test]
fn a_worn_byte_costs_an_answer_and_no_record() {
    // In the head of the second entry, and in its record.
    for worn in [24 + 48 + 3, 24 + 48 + 40 + 3] {
        let mut flash = blank(3, 1);
        flash.wear_out(worn);
        let mut store = open(&mut flash).unwrap();
        let [a, b] = [1, 2].map(|id| key(RecordKind::Inbox, id));
        put(&mut store, a, 1, b"is there").unwrap();
        assert_eq!(put(&mut store, b, 1, b"is not"), Err(Error::Worn));
        put(&mut store, b, 1, b"is now").unwrap();
        drop(store);
        let found = all(&mut open(&mut flash).unwrap());
        assert_eq!(
            found,
            [(a, 1, b"is there".to_vec()), (b, 1, b"is now".to_vec())]
        );
    }
}

/// ENT-6.
// Covers: ENT-6
#[test]
fn a_stuck_generator_gives_a_new_seed_at_each_boot_wherever_the_power_was_cut() {
    use tom_core::entropy::{Drbg, Seed};

    let mut flash = blank(2, 1);
    let mut drawn = std::collections::BTreeSet::new();
    for boot in 0..600 {
        flash.cut_after((boot % 2 == 1).then_some(boot / 2 % 17));
        let stuck = Seed::new([7; 32]);
        let seed = open(&mut flash).and_then(|mut store| at_once(store.count_boot(&stuck)));
        if let Ok(seed) = seed {
            assert!(drawn.insert(Drbg::new(&seed, "test").array::<16>()));
        }
    }
    assert!((300..600).contains(&drawn.len()), "{}", drawn.len());
    flash.cut_after(None);
    assert_eq!(all(&mut open(&mut flash).unwrap()), []);
}
