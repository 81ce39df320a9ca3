#![allow(clippy::unwrap_used, reason = "a test may fail loudly")]

use std::fs;
use std::io::Write;
use std::path::Path;

use tom_engine::StoreKey;
use tom_host::beside;

use super::*;
use crate::store::testing::{Place, log_in, owner};
use crate::store::{Store, export_decisions, import_decisions};

const BLOCK: Key = [0x90; 17];
const PORT: Key = [0x91; 17];
const REVOCATION: Key = [0x92; 17];
const DOUBT: Key = StoreKey::DOUBT.0;
const MESSAGES: [Key; 3] = [[1; 17], [2; 17], [3; 17]];
const SECOND: &str = ".decisions";

fn location(place: &Place, has_file: bool) -> Location {
    Location {
        path: place.path().into(),
        owner: owner(),
        has_file,
    }
}

fn commit(files: &mut Files, changes: &[(Key, Option<&[u8]>)]) {
    let change =
        |(key, bytes): &(Key, Option<&[u8]>)| (*key, bytes.map(|it| Kept::lasting(it.into())));
    files
        .write(&mut changes.iter().map(change).collect())
        .unwrap();
}

/// Its user has opened a port and closed it again, revoked a grant and blocked somebody. Each message lies in a commit
/// of its own.
fn with_history(location: &Location) -> Files {
    let mut files = Files::open(location).unwrap();
    commit(&mut files, &[(PORT, Some(b"open"))]);
    commit(&mut files, &[(MESSAGES[0], Some(b"one"))]);
    commit(&mut files, &[(PORT, None), (MESSAGES[1], Some(b"two"))]);
    let last: [(Key, Option<&[u8]>); 3] = [
        (REVOCATION, Some(b"revoked")),
        (BLOCK, Some(b"blocked")),
        (MESSAGES[2], Some(b"three")),
    ];
    commit(&mut files, &last);
    files
}

fn decisions(all: &Records) -> Vec<Key> {
    all.keys().copied().filter(is_decision).collect()
}

fn put(path: &Path, bytes: &[u8]) {
    let _missing = fs::remove_file(path);
    tom_host::new_private(path)
        .unwrap()
        .write_all(bytes)
        .unwrap();
}

/// Like [`put`], but it is the same file each time, even if a repair has replaced it. Damage makes no copy.
fn put_in_place(path: &Path, bytes: &[u8]) {
    let original = beside(path, ".original");
    if !original.exists() {
        fs::hard_link(path, &original).unwrap();
    }
    fs::write(&original, bytes).unwrap();
    let _missing = fs::remove_file(path);
    fs::hard_link(original, path).unwrap();
}

/// What was done to a file.
#[derive(Clone, Copy, Debug)]
enum Harm {
    Flip(usize),
    Cut(usize),
}

/// Harms each byte of one file, up to its last zeros, in each way, in a folder that is otherwise as it is now.
fn for_each_harm(place: &Place, suffix: &str, mut check: impl FnMut(Harm, usize)) {
    let all = ["", ".key", SECOND].map(|suffix| beside(place.path(), suffix));
    let all = all.map(|path| (fs::read(&path).ok(), path));
    let harmed = beside(place.path(), suffix);
    let good = fs::read(&harmed).unwrap();
    let len = log_in(&harmed).len();
    for harm in (0..len).flat_map(|at| [Harm::Flip(at), Harm::Cut(at)]) {
        for (bytes, path) in &all {
            match bytes {
                Some(bytes) => put_in_place(path, bytes),
                None => _ = fs::remove_file(path),
            }
        }
        let mut bad = good.clone();
        match harm {
            Harm::Flip(at) => bad[at] ^= 1 << (at % 8),
            Harm::Cut(at) => bad.truncate(at),
        }
        put_in_place(&harmed, &bad);
        check(harm, len);
    }
}

/// Opens the files as a node does, and checks that they then stay as they are without another word.
fn start(location: &Location) -> (Records, Vec<Damage>) {
    let mut files = Files::open(location).unwrap();
    let (all, damage) = (files.read().unwrap(), files.damage.clone());
    commit(&mut files, &[]);
    files.close();
    let mut files = Files::open(location).unwrap();
    assert_eq!(files.damage, []);
    assert_eq!(decisions(&files.read().unwrap()), decisions(&all));
    (all, damage)
}

fn count_lost(all: &Records) -> usize {
    let lost = MESSAGES.iter().filter(|key| !all.contains_key(*key));
    lost.count()
}

#[test]
fn any_bad_byte_or_cut_in_the_store_costs_no_decision_and_is_told_truly() {
    let place = Place::in_memory("harmed-store");
    let location = location(&place, true);
    with_history(&location).close();
    for_each_harm(&place, "", |harm, len| {
        let (all, damage) = start(&location);
        assert_eq!(decisions(&all), [BLOCK, REVOCATION], "{harm:?}");
        let lost = count_lost(&all);
        let is_true = match (harm, damage.as_slice()) {
            (Harm::Flip(_), [Damage::Wrapping]) => lost == 0,
            (Harm::Flip(_), [Damage::Bytes(bytes)]) => lost <= 1 && *bytes < len as u64 / 2,
            (Harm::Cut(at), [Damage::Bytes(bytes)]) => *bytes >= (len - at) as u64,
            (Harm::Cut(_), [Damage::Everything]) => lost == MESSAGES.len(),
            _ => false,
        };
        assert!(is_true, "{harm:?}: {damage:?}, {lost} lost");
        assert_eq!(all.contains_key(&PUT_BACK), damage[0].loses_records());
    });
}

/// The end of such a store cannot be told from a write that a power cut has interrupted.
#[test]
fn any_bad_byte_or_cut_after_a_kill_costs_no_decision() {
    let place = Place::in_memory("harmed-killed");
    let location = location(&place, true);
    drop(with_history(&location));
    for_each_harm(&place, "", |harm, _| {
        let (all, damage) = start(&location);
        assert_eq!(decisions(&all), [BLOCK, REVOCATION], "{harm:?}");
        if let Harm::Flip(_) = harm {
            let is_told = damage.iter().any(|damage| damage.loses_records());
            assert!(count_lost(&all) <= is_told.into(), "{harm:?}: {damage:?}");
        }
    });
}

#[test]
fn any_bad_byte_or_cut_in_the_second_copy_costs_nothing() {
    let place = Place::in_memory("harmed-second");
    let location = location(&place, true);
    with_history(&location).close();
    for_each_harm(&place, SECOND, |harm, _| {
        let exported = export_decisions(&location.path, &location.owner).unwrap();
        assert!(exported.ends_with(b"revoked"), "{harm:?}");
        let (all, damage) = start(&location);
        assert_eq!(decisions(&all), [BLOCK, REVOCATION], "{harm:?}");
        assert_eq!((count_lost(&all), damage), (0, vec![Damage::SecondCopy]));
    });
}

#[test]
fn a_bad_byte_in_the_key_file_costs_nothing_and_a_lost_key_no_decision() {
    let place = Place::in_memory("harmed-key");
    let location = location(&place, true);
    with_history(&location).close();
    for_each_harm(&place, ".key", |harm, _| {
        let refusal = Files::open(&location).err();
        if let (Harm::Cut(_), Some(refusal)) = (harm, &refusal) {
            let remedy = "move the store away to begin anew: messages that waited in it are lost";
            assert!(refusal.to_string().ends_with(remedy), "{refusal}");
            fs::remove_file(place.path()).unwrap();
        }
        let (all, _) = start(&location);
        assert_eq!(decisions(&all), [BLOCK, REVOCATION], "{harm:?}");
        assert!(count_lost(&all) == 0 || refusal.is_some(), "{harm:?}");
    });
}

// Covers: DRV-37
#[test]
fn any_bad_byte_or_cut_in_the_only_copy_shuts_grants_and_ports() {
    for has_file in [false, true] {
        let place = Place::in_memory("harmed-only");
        let location = location(&place, has_file);
        with_history(&location).close();
        let suffix = if has_file { "" } else { SECOND };
        if has_file {
            fs::remove_file(beside(place.path(), SECOND)).unwrap();
        }
        for_each_harm(&place, suffix, |harm, _| {
            let (all, damage) = start(&location);
            assert!(!all.contains_key(&PORT), "{harm:?}");
            let is_told = damage.contains(&Damage::Decisions);
            assert_eq!(all.contains_key(&DOUBT), is_told, "{harm:?}");
            assert!(
                is_told || decisions(&all) == [BLOCK, REVOCATION],
                "{harm:?}"
            );
        });
    }
}

#[test]
fn an_old_store_that_is_put_back_alone_undoes_no_decision() {
    let place = Place::new("old-store");
    let location = location(&place, true);
    let mut files = Files::open(&location).unwrap();
    commit(&mut files, &[(PORT, Some(b"open"))]);
    files.close();
    let old = fs::read(place.path()).unwrap();
    with_history(&location).close();
    put(place.path(), &old);
    let (all, damage) = start(&location);
    assert_eq!(decisions(&all), [BLOCK, REVOCATION]);
    assert_eq!(damage, [Damage::Outdated]);
}

// Covers: DRV-51
#[test]
fn a_deleted_store_is_reported_once_and_shuts_grants_if_their_second_copy_is_gone_too() {
    for is_second_gone in [false, true] {
        let place = Place::in_memory("deleted");
        let location = location(&place, true);
        with_history(&location).close();
        fs::remove_file(place.path()).unwrap();
        if is_second_gone {
            fs::remove_file(beside(place.path(), SECOND)).unwrap();
        }
        let (all, damage) = start(&location);
        if is_second_gone {
            assert_eq!(damage, [Damage::Missing, Damage::Decisions]);
            assert_eq!(decisions(&all), [DOUBT]);
        } else {
            assert_eq!(damage, [Damage::Missing]);
            assert_eq!(decisions(&all), [BLOCK, REVOCATION]);
        }
    }
}

#[test]
fn the_first_store_in_a_folder_with_decisions_is_no_loss() {
    let place = Place::in_memory("first-store");
    with_history(&location(&place, false)).close();
    assert_eq!(start(&location(&place, true)).1, []);
}

#[test]
fn exported_decisions_come_back_without_messages_and_in_doubt() {
    let (old, new) = (Place::new("export"), Place::new("import"));
    let (old, new) = (location(&old, true), location(&new, true));
    let _running = with_history(&old);
    let exported = export_decisions(&old.path, &old.owner).unwrap();
    assert!(import_decisions(&new.path, &new.owner, &exported[1..]).is_err());
    import_decisions(&new.path, &new.owner, &exported).unwrap();
    let (all, damage) = start(&new);
    assert_eq!(decisions(&all), [BLOCK, REVOCATION, DOUBT]);
    assert_eq!((count_lost(&all), damage), (MESSAGES.len(), vec![]));
}

#[test]
fn a_node_that_stores_only_decisions_leaves_the_news_of_a_copy_to_the_next() {
    let place = Place::new("only-decisions");
    with_history(&location(&place, true)).close();
    let copy = place.copy("only-decisions-copy");
    drop(Store::open_for_decisions(copy.path(), owner(), || {}).unwrap());
    for is_news in [true, false] {
        let (store, left) = Store::open(copy.path(), owner(), || {}).unwrap();
        assert_eq!((store.was_copied(), left.len()), (is_news, MESSAGES.len()));
    }
}

#[test]
fn a_copy_shuts_its_grants_once_even_if_its_first_start_crashes() {
    for has_file in [true, false] {
        let place = Place::in_memory("copy-shuts");
        let location = location(&place, has_file);
        with_history(&location).close();
        place.replace_with_copies();
        drop(Files::open(&location).unwrap());
        assert!(start(&location).0.contains_key(&DOUBT));
        assert!(!Files::open(&location).unwrap().has_shut_grants);
    }
}
