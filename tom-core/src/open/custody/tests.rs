use std::collections::BTreeMap;
use std::vec::Vec;

use proptest::prelude::*;

use super::{Custody, NewItem, Restored, Store, custody_end, read_record};
use crate::entropy::Seed;
use crate::testing::now;
use crate::wire::{Commit, Handle, MessageId, Proof, Reference, Secret};

const ROOM: u32 = 64;
/// An envelope of three blocks, which is above the average allowed for.
const LONG: usize = 600;

fn store(capacity: u32) -> Store {
    Store::new(
        capacity,
        2,
        crate::open::maker::Maker::new(&Seed::new([7; 32]), "custody", false),
    )
}

const fn handle(number: u32) -> Handle {
    let [a, b, c, d] = number.to_be_bytes();
    Handle([0, 0, 0, 0, a, b, c, d])
}

/// The `number`th envelope, that `source` gave for `dst`.
fn new(number: u32, source: u32, dst: u32, envelope: &[u8]) -> NewItem<'_> {
    NewItem {
        weight: crate::open::accounts::BLOCK_WEIGHT,
        reference: Reference(handle(number).0),
        place: handle(dst),
        dst: handle(dst),
        expiry: 1_000,
        commit: Commit([0; 8]),
        envelope,
        source: handle(source),
        own: None,
        ample: false,
        end: now(1_000),
        since: now(0),
    }
}

fn put(custody: &mut Custody<'_>, new: NewItem<'_>) -> bool {
    custody.put(&new, |_| {})
}

fn of_source(custody: &Custody<'_>, source: u32) -> usize {
    let items = custody.items.iter();
    items
        .filter(|(_, item)| item.source == handle(source))
        .count()
}

/// CUS-10, CUS-17.
const fn proof(reference: Reference, secret: Secret) -> Proof {
    Proof { reference, secret }
}

impl Custody<'_> {
    fn prove(
        &mut self,
        proof: Proof,
        until: crate::time::Instant,
        on_evict: impl FnMut(Reference),
    ) -> Option<Handle> {
        let idx = self.items.find(&proof.reference.0)?;
        self.replace_with_proof(now(0), idx, proof, until, on_evict)
    }
}

#[test]
fn one_payer_may_fill_the_room_until_another_takes_its_share_by_weight() {
    let mut store = store(ROOM);
    let mut custody = store.view();
    for number in 0..=ROOM {
        assert_eq!(
            put(&mut custody, new(number, 1, number, &[1; 20])),
            number < ROOM
        );
    }
    assert_eq!(custody.for_others(), (ROOM, 20 * u64::from(ROOM)));
    for number in 100..200 {
        let mut envelope = new(number, 2, number, &[1; 20]);
        envelope.weight *= 3;
        put(&mut custody, envelope);
    }
    assert_eq!([1, 2].map(|it| of_source(&custody, it)), [16, 48]);
}

/// CUS-8.
#[test]
fn the_proofs_of_a_place_are_found_when_one_in_their_chain_is_gone() {
    let named = |number| Reference(handle(number).0);
    let prove = |custody: &mut Custody<'_>, number, place| {
        assert!(put(custody, new(number, 1, place, &[1; 20])));
        custody.prove(proof(named(number), Secret([1; 16])), now(9), |_| {});
    };
    // The free slot stays empty, goes to another place, or goes to the same place and closes a loop.
    for (heir, expected) in [
        (None, &[2, 0][..]),
        (Some(8), &[2, 0]),
        (Some(7), &[3, 2, 0]),
    ] {
        let mut store = store(ROOM);
        let mut custody = store.view();
        (0..3).for_each(|number| prove(&mut custody, number, 7));
        custody.drop_proof(custody.proofs.find(&named(1).0).unwrap());
        if let Some(place) = heir {
            prove(&mut custody, 3, place);
        }
        let expected: Vec<_> = expected.iter().copied().map(named).collect();
        assert_eq!(custody.unannounced_proofs::<16>(handle(7))[..], expected);
    }
}

/// CUS-17.
// Covers: CUS-17
#[test]
fn who_gave_most_makes_room_for_who_gave_less() {
    let mut store = store(ROOM);
    let mut custody = store.view();
    // Eight sources fill the store.
    for number in 0..ROOM {
        assert!(put(&mut custody, new(number, number % 8, number, &[1; 20])));
    }
    // The ninth gets its part, one from each of the others, which lose their newest.
    let mut gone = Vec::new();
    for number in 100..107 {
        assert!(custody.put(&new(number, 9, number, &[1; 20]), |it| gone.push(it)));
    }
    assert!(
        !put(&mut custody, new(107, 9, 107, &[1; 20])),
        "all have seven or eight"
    );
    assert_eq!(of_source(&custody, 9), 7);
    gone.sort_unstable();
    assert_eq!(gone.len(), 7);
    assert!(gone[0] >= Reference(handle(ROOM - 8).0), "{gone:?}");
}

#[test]
fn long_envelopes_count_by_what_they_take() {
    let mut store = store(ROOM);
    let mut custody = store.view();
    let took = (0..ROOM)
        .filter(|it| put(&mut custody, new(*it, 1, *it, &[1; 1_000])))
        .count();
    assert_eq!(took, ROOM as usize / 2);
    // Each takes the room of two short ones.
    for number in 100..200 {
        put(&mut custody, new(number, 2, number, &[1; 300]));
    }
    assert_eq!([1, 2].map(|it| of_source(&custody, it)), [16, 32]);
}

// Covers: CUS-16
#[test]
fn nobody_gets_more_than_a_recipients_part_kept() {
    let mut store = store(65_536);
    let mut custody = store.view();
    for number in 0..300 {
        assert_eq!(
            put(&mut custody, new(number, number, 5, &[1; 20])),
            number < 256
        );
    }
    // By bytes: 65 of 1,000 bytes.
    for number in 1_000..1_100 {
        assert_eq!(
            put(&mut custody, new(number, number, 6, &[1; 1_000])),
            number < 1_065
        );
    }
}

#[test]
fn what_is_of_this_node_gives_way_to_nobody() {
    let mut store = store(ROOM);
    let mut custody = store.view();
    for number in 0..ROOM {
        let own = NewItem {
            own: Some((MessageId([number as u8; 16]), Secret([0; 16]))),
            ..new(number, 0, number, &[1; 20])
        };
        assert_eq!(put(&mut custody, own), number < ROOM / 2);
    }
    for number in 100..200 {
        put(&mut custody, new(number, number, number, &[1; 20]));
    }
    assert_eq!(of_source(&custody, 0), ROOM as usize / 2);
}

#[test]
fn the_oldest_proof_makes_room_for_the_newest() {
    let mut store = store(ROOM);
    let mut custody = store.view();
    let mut gone = Vec::new();
    for number in 0..ROOM + 3 {
        assert!(put(&mut custody, new(number, 1, number, &[1; 20])));
        let proof = proof(Reference(handle(number).0), Secret([1; 16]));
        assert!(
            custody
                .prove(proof, now(5_000), |it| gone.push(it))
                .is_some()
        );
        assert!(custody.prove(proof, now(5_000), |_| {}).is_none(), "once");
    }
    let first: Vec<_> = (0..3).map(|number| Reference(handle(number).0)).collect();
    assert_eq!(gone, first);
    assert_eq!(custody.wake(), Some(now(5_000)));
}

/// CUS-18.
// Covers: CUS-18
#[test]
fn one_payer_cannot_flush_the_proofs_of_another() {
    let mut store = store(ROOM);
    let mut custody = store.view();
    let named = |number| Reference(handle(number).0);
    for number in 0..10 * ROOM {
        let payer = if number < ROOM / 4 { 1 } else { 2 };
        assert!(put(&mut custody, new(number, payer, number, &[1; 20])));
        custody.prove(proof(named(number), Secret([1; 16])), now(9), |_| {});
    }
    assert_eq!(custody.proofs.len(), ROOM);
    for number in 0..ROOM / 4 {
        assert!(custody.proofs.find(&named(number).0).is_some(), "{number}");
    }
}

#[test]
fn an_envelope_gets_a_place_while_others_only_wait_to_announce_proofs() {
    let mut store = store(ROOM);
    let mut custody = store.view();
    for number in 0..ROOM {
        assert!(put(&mut custody, new(number, 1, number, &[1; 20])));
    }
    let proven = proof(Reference(handle(0).0), Secret([1; 16]));
    custody.prove(proven, now(9), |_| {});
    assert!(custody.places.is_full());

    assert!(put(&mut custody, new(100, 1, 100, &[1; 20])));
    assert_eq!(custody.items_of(handle(100)).count(), 1);
    assert!(custody.proofs.find(&proven.reference.0).is_some());
}

/// A few that gave long envelopes take more room than many that gave short ones.
#[test]
fn who_gave_the_longest_makes_room_too() {
    let mut store = store(ROOM);
    let mut custody = store.view();
    // Sixteen blocks each, of 128.
    for number in 0..8 {
        assert!(put(&mut custody, new(number, number, number, &[1; 4_000])));
    }
    let mut gone = Vec::new();
    for number in 100..104 {
        assert!(custody.put(&new(number, 9, number, &[1; 20]), |it| gone.push(it)));
    }
    assert_eq!(gone.len(), 1);
}

#[test]
fn what_is_kept_comes_back_from_its_record() {
    let mut store = store(ROOM);
    let mut custody = store.view();
    let (envelope, mut record) = ([9; 120], [0; 400]);
    let own = (MessageId([5; 16]), Secret([6; 16]));
    let given = new(1, 3, 4, &envelope);
    assert!(put(&mut custody, given));
    assert!(put(
        &mut custody,
        NewItem {
            own: Some(own),
            ..new(2, 3, 4, &envelope)
        }
    ));
    let mut kept = envelope;
    kept[2] = 0;
    for (number, own) in [(1, None), (2, Some(own))] {
        let (version, len) = custody
            .write(Reference(handle(number).0), &mut record)
            .unwrap();
        let source = handle(3);
        let read = Restored::Held {
            source,
            own,
            envelope: &kept,
        };
        assert_eq!((version, read_record(&record[..len])), (1, Some(read)));
        assert_eq!(
            custody.write(Reference(handle(number).0), &mut record[..len - 1]),
            None
        );
    }
    for (number, is_own, grace) in [(1, false, 86_400), (2, true, 3_600)] {
        let (reference, secret) = (Reference(handle(number).0), Secret([8; 16]));
        custody.prove(proof(reference, secret), now(9), |_| {});
        let (version, len) = custody.write(reference, &mut record).unwrap();
        let (place, expiry) = (given.place, given.expiry);
        let read = Restored::Done {
            place,
            expiry,
            secret,
            is_own,
            is_recalled: false,
        };
        assert_eq!((version, read_record(&record[..len])), (2, Some(read)));
        assert_eq!(custody_end(&record[..len]), Some(1_000 + grace));
        assert_eq!(read_record(&record[..len - 1]), None);
    }
}

#[derive(Clone, Debug)]
enum Deed {
    Put {
        number: u8,
        source: u8,
        dst: u8,
        len: usize,
    },
    Forget(u8),
    Finish(u8),
    Told(u8),
    Expire(u8),
}

fn deed() -> impl Strategy<Value = Deed> {
    prop_oneof![
        4 => (0..96_u8, 0..12_u8, 0..6_u8, 1..LONG)
            .prop_map(|(number, source, dst, len)| Deed::Put { number, source, dst, len }),
        1 => (0..96_u8).prop_map(Deed::Forget),
        1 => (0..96_u8).prop_map(Deed::Finish),
        1 => (0..96_u8).prop_map(Deed::Told),
        1 => (0..96_u8).prop_map(Deed::Expire),
    ]
}

proptest! {
    /// After any sequence of operations, each place and source lists exactly its envelopes, oldest
    /// first.
    #[test]
    fn places_and_sources_know_what_there_is(deeds in prop::collection::vec(deed(), 0..400)) {
        let mut store = store(ROOM);
        let mut custody = store.view();
        let bytes = [3; LONG];
        let named = |number: u8| Reference(handle(number.into()).0);
        for deed in deeds {
            match deed {
                Deed::Put { number, source, dst, len } => {
                    put(&mut custody, new(number.into(), source.into(), dst.into(), &bytes[..len]));
                }
                Deed::Forget(number) => {
                    if let Some(idx) = custody.items.find(&named(number).0) {
                        custody.forget(idx);
                    }
                }
                Deed::Finish(number) => {
                    custody.prove(proof(named(number), Secret([0; 16])), now(9), |_| {});
                }
                Deed::Told(number) => custody.mark_announced(named(number)),
                Deed::Expire(number) => {
                    if let Some(idx) = custody.proofs.find(&named(number).0) {
                        custody.drop_proof(idx);
                    }
                }
            }
            let mut places: BTreeMap<Handle, Vec<Reference>> = BTreeMap::new();
            let mut sources: BTreeMap<Handle, (u32, u32)> = BTreeMap::new();
            for (_, item) in custody.items.iter() {
                places.entry(item.place).or_default().push(item.reference);
                let (entries, blocks) = sources.entry(item.source).or_default();
                *entries += 2;
                *blocks += item.envelope.len().div_ceil(256);
            }
            for (place, all) in &places {
                let known: Vec<_> = custody.items_of(*place).map(|item| item.reference).collect();
                prop_assert_eq!(&known, all);
            }
            prop_assert_eq!(custody.sources.len() as usize, sources.len());
            let most = custody.heaviest.next().and_then(|(_, idx)| custody.sources.get(idx));
            let shares = sources.values().map(|(entries, blocks)| *entries.max(blocks));
            prop_assert_eq!(most.map(|it| it.share()), shares.max());
            prop_assert_eq!(custody.ends.len(), custody.items.len());
            prop_assert_eq!(custody.proof_ends.len(), custody.proofs.len());
            for (_, place) in custody.places.iter() {
                let told: heapless::Vec<_, 99> = custody.unannounced_proofs(place.place);
                prop_assert_eq!(place.unannounced as usize, told.len());
                prop_assert!(places.contains_key(&place.place) || place.unannounced > 0);
            }
        }
        while let Some(idx) = custody.items.oldest() {
            custody.forget(idx);
        }
        while let Some(idx) = custody.proofs.oldest() {
            custody.drop_proof(idx);
        }
        prop_assert!(custody.places.is_empty() && custody.sources.is_empty());
        prop_assert_eq!(custody.pool.free_blocks(), custody.pool.capacity());
        prop_assert_eq!(custody.wake(), None);
    }
}

mod ample;
