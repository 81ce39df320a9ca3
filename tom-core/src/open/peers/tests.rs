use std::vec::Vec;

use super::table::distance;
use super::*;
use crate::error::DropReason;
use crate::identity::{Keys, SoftKeys};
use crate::time::Span;
use crate::wire::open::{Beat, BeatHead, BeatWriter};
use crate::wire::{Candidate, Handle};

const NOW: u64 = 1_800_000_000;
const SKEW: Span = Span::from_secs(300);

fn store(capacity: u32) -> Store {
    let seed = crate::entropy::Seed::new([1; 32]);
    Store::new(
        capacity,
        &mut Maker::new(&seed, "overlay", false),
        Instant::ZERO,
    )
}

fn keys(n: u32) -> SoftKeys {
    let mut seed = [7; 32];
    seed[..4].copy_from_slice(&n.to_le_bytes());
    SoftKeys::from_seed(seed)
}

fn peer_record(keys: &SoftKeys, time: u64, address: [u8; 4]) -> Vec<u8> {
    let head = BeatHead {
        time: time as u32,
        service: 3,
        serves: true,
    };
    let mut out = [0; MAX_BEAT];
    let mut peer_record = BeatWriter::start(&mut out, keys.public(), head).unwrap();
    let packed = Candidate::V4 { address, port: 1 };
    peer_record.addresses([packed].into_iter()).unwrap();
    let len = peer_record.sign(keys).unwrap();
    out[..len].to_vec()
}

fn put(tables: &mut Peers<'_>, me: Handle, bytes: &[u8]) -> Result<Option<Handle>, DropReason> {
    let peer_record = Beat::parse(bytes).unwrap();
    tables.insert(&peer_record, me, NOW, SKEW, |peer_record| {
        peer_record.verify::<crate::crypto::Tom1>()
    })
}

#[test]
fn a_beat_is_good_for_two_epochs() {
    let (mut store, me, other) = (store(16), keys(0).public().handle(), keys(1));
    let rules = NetworkSettings::default();
    let mut tables = store.view(&rules);
    let mut at = |time| put(&mut tables, me, &peer_record(&other, time, [10, 0, 0, 1]));
    assert_eq!(at(NOW + 301), Err(DropReason::StaleBeat));
    assert_eq!(at(NOW - 1_200 - 301), Err(DropReason::StaleBeat));
    assert_eq!(at(NOW - 1_200 - 300), Ok(Some(other.public().handle())));
    assert_eq!(at(NOW + 300), Ok(Some(other.public().handle())));
    let peer = tables.table.iter().next().unwrap().1;
    assert_eq!(u64::from(peer.time), NOW + 300, "the newest counts");
    tables.purge(NOW + 1_800, SKEW);
    assert_eq!(tables.table.len(), 1);
    tables.purge(NOW + 1_801, SKEW);
    assert_eq!(tables.table.len(), 0);
}

#[test]
fn a_beat_that_its_key_did_not_sign_is_no_news() {
    let (mut store, me) = (store(16), keys(0).public().handle());
    let rules = NetworkSettings::default();
    let mut tables = store.view(&rules);
    let mut forged = peer_record(&keys(1), NOW, [10, 0, 0, 1]);
    forged[..32].copy_from_slice(keys(2).public().as_bytes());
    assert_eq!(put(&mut tables, me, &forged), Err(DropReason::BadBeat));
    assert_eq!(tables.table.len(), 0);
}

// Covers: OVL-9
#[test]
fn a_full_table_keeps_the_near_and_some_of_everybody() {
    let (mut store, me) = (store(32), keys(0).public().handle());
    let rules = NetworkSettings::default();
    let mut tables = store.view(&rules);
    let mut all: Vec<Handle> = Vec::new();
    for n in 1..=300 {
        let keys = keys(n);
        all.push(keys.public().handle());
        let _ = put(&mut tables, me, &peer_record(&keys, NOW, [10, 0, 0, 1])).unwrap();
    }
    assert_eq!(tables.table.len(), 32);
    all.sort_by_key(|handle| distance(me, *handle));
    for near in &all[..8] {
        assert!(tables.table.find(&near.0).is_some(), "{near} is near");
    }
    let half = |handle: Handle| distance(me, handle).leading_zeros() == 0;
    let far = tables.table.iter().filter(|(_, peer)| half(peer.handle));
    assert!(far.count() >= 3, "the far half is not forgotten");
}

// Covers: OVL-9
#[test]
fn one_block_of_addresses_gets_two_places_in_each_part() {
    let (mut store, me) = (store(64), keys(0).public().handle());
    let rules = NetworkSettings::default();
    let mut tables = store.view(&rules);
    for n in 1..=200 {
        let _ = put(
            &mut tables,
            me,
            &peer_record(&keys(n), NOW, [198, 51, 100, n as u8]),
        )
        .unwrap();
    }
    let far = tables
        .table
        .iter()
        .filter(|(_, peer)| distance(me, peer.handle).leading_zeros() == 0);
    assert_eq!(far.count(), 2);
    assert!(tables.table.len() <= 16);
    for n in 201..=260 {
        let _ = put(
            &mut tables,
            me,
            &peer_record(&keys(n), NOW, [192, 168, 0, n as u8]),
        )
        .unwrap();
    }
    assert!(tables.table.len() > 40, "private addresses are everybody's");
}
