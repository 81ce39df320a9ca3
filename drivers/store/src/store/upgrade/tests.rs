#![allow(clippy::unwrap_used, reason = "a test may fail loudly")]

use std::fs;

use redb::{Database, ReadableDatabase, TableDefinition};
use tom_core::time::UnixTime;
use tom_engine::StoreKey;
use tom_host::beside;

use super::testing::{Writer, as_layout_3, first_release, log_as_layout_3};
use super::*;
use crate::store::damage::Damage;
use crate::store::decisions::SecondCopy;
use crate::store::disk;
use crate::store::export_decisions;
use crate::store::files::{Files, PUT_BACK};
use crate::store::keys::Keys;
use crate::store::log::head::{Head, LEN, VERSION};
use crate::store::record::{Kept, Key};
use crate::store::testing::{Place, owner};

const MESSAGE: Key = [1; 17];
const REVOCATION: Key = [0x92; 17];
const DOUBT: Key = StoreKey::DOUBT.0;
const WRITERS: [Writer; 3] = [Writer::Release0_3, Writer::Release0_4, Writer::Release0_7];

fn open(place: &Place) -> Result<Files, Error> {
    Files::open(&Location::as_found(place.path(), owner()))
}

fn refusal(place: &Place) -> String {
    open(place).err().unwrap().to_string()
}

/// A folder with a revocation, and with a message if it has the store's own file.
fn old_folder(name: &str, writer: Writer, has_file: bool) -> Place {
    let place = Place::in_memory(name);
    let location = Location {
        has_file,
        ..Location::with_file(place.path(), owner())
    };
    let revocation = Kept {
        end: (writer == Writer::Release0_3).then_some(UnixTime::from_secs(1)),
        ..Kept::lasting(b"revoked".into())
    };
    let message = Kept::lasting(b"hello".into());
    let mut changes = [(REVOCATION, Some(revocation)), (MESSAGE, Some(message))].into();
    Files::open(&location).unwrap().write(&mut changes).unwrap();
    as_layout_3(&place, writer);
    place
}

/// What a node finds at its start.
#[derive(Debug, PartialEq, Eq)]
struct Found {
    is_a_copy: bool,
    doubts_grants: bool,
}

const ORIGINAL: Found = Found {
    is_a_copy: false,
    doubts_grants: false,
};

/// Also checks that the revocation lasts, and that no file has an old layout afterwards.
fn start(place: &Place) -> (Found, Records, Vec<Damage>) {
    let mut files = open(place).unwrap();
    let all = files.read().unwrap();
    let found = Found {
        is_a_copy: files.is_a_copy(),
        doubts_grants: all.contains_key(&DOUBT),
    };
    let damage = files.damage.clone();
    files.write(&mut [].into()).unwrap();
    files.renew().unwrap();
    files.close();
    assert_eq!(all[&REVOCATION].bytes, b"revoked");
    assert_eq!(all[&REVOCATION].end, None);
    assert!(layouts(place).iter().all(|layout| *layout == VERSION));
    (found, all, damage)
}

fn start_whole(place: &Place) -> Found {
    let (found, all, damage) = start(place);
    assert_eq!(all.contains_key(&MESSAGE), place.path().exists());
    assert_eq!(damage, []);
    found
}

fn layouts(place: &Place) -> Vec<u64> {
    let files = ["", ".decisions"].map(|suffix| disk::open_to_read(&beside(place.path(), suffix)));
    let layout = |file: disk::File| Head::read(&file).unwrap().version;
    files.into_iter().flatten().map(layout).collect()
}

#[test]
fn an_original_log_stays_the_original() {
    for writer in WRITERS {
        let place = old_folder("original", writer, true);
        for _ in 0..2 {
            assert_eq!(start_whole(&place), ORIGINAL, "{writer:?}");
        }
    }
}

#[test]
fn a_copy_of_what_release_0_4_wrote_keeps_its_grants_and_a_later_one_does_not() {
    let with_file = WRITERS.map(|writer| (writer, true));
    let only_decisions = [(Writer::Release0_4, false), (Writer::Release0_7, false)];
    for (writer, has_file) in with_file.into_iter().chain(only_decisions) {
        let place = old_folder("copy-keeps", writer, has_file);
        for doubts_grants in [writer == Writer::Release0_7, true] {
            place.replace_with_copies();
            let copy = Found {
                is_a_copy: has_file,
                doubts_grants,
            };
            assert_eq!(start_whole(&place), copy, "{writer:?}");
        }
    }
}

#[test]
fn a_copy_is_known_as_one_after_a_kill_between_the_upgrade_and_the_start() {
    for writer in WRITERS {
        let place = old_folder("copy-killed", writer, true);
        place.replace_with_copies();
        upgrade(&Location::as_found(place.path(), owner())).unwrap();
        let (found, all, _) = start(&place);
        assert!(found.is_a_copy || all.contains_key(&PUT_BACK), "{writer:?}");
        assert_eq!(found.doubts_grants, writer == Writer::Release0_7);
    }
}

#[test]
fn an_upgrade_that_was_killed_between_the_two_files_is_completed() {
    for writer in [Writer::Release0_4, Writer::Release0_7] {
        let place = old_folder("half", writer, true);
        place.replace_with_copies();
        let second = SecondCopy::beside(place.path(), &owner());
        let untouched = fs::read(second.path()).unwrap();
        upgrade(&Location::as_found(place.path(), owner())).unwrap();
        fs::write(second.path(), untouched).unwrap();
        assert_eq!(layouts(&place), [VERSION, FIRST_LOG]);
        let is_shut = start_whole(&place).doubts_grants;
        assert_eq!(is_shut, writer == Writer::Release0_7);
    }
}

#[test]
fn the_upgrade_of_an_original_log_needs_no_room() {
    for writer in WRITERS {
        let place = old_folder("no-room", writer, true);
        let before = fs::read(place.path()).unwrap();
        upgrade(&Location::as_found(place.path(), owner())).unwrap();
        assert_eq!(layouts(&place)[0], VERSION);
        assert_eq!(fs::read(place.path()).unwrap()[LEN..], before[LEN..]);
    }
}

#[test]
fn a_log_that_an_earlier_release_has_open_is_read_and_left_to_it() {
    for writer in WRITERS {
        let place = old_folder("log-in-use", writer, true);
        let _running = Keys::open(place.path()).unwrap();
        let exported = export_decisions(place.path(), &owner()).unwrap();
        assert!(exported.ends_with(b"revoked"));
        let all = Files::peek(&Location::as_found(place.path(), owner())).unwrap();
        assert!(all.contains_key(&MESSAGE) && all[&REVOCATION].end.is_none());
        if writer == Writer::Release0_7 {
            assert!(refusal(&place).contains("another program uses"));
        }
        assert!(layouts(&place).iter().all(|layout| *layout == FIRST_LOG));
    }
}

#[test]
fn an_old_log_with_any_bad_byte_is_repaired() {
    for suffix in ["", ".decisions"] {
        for at in 0.. {
            let place = old_folder("old-damaged", Writer::Release0_7, true);
            let path = beside(place.path(), suffix);
            let mut bytes = fs::read(&path).unwrap();
            let Some(byte) = bytes.get_mut(at) else { break };
            *byte ^= 1 << (at % 8);
            fs::write(&path, bytes).unwrap();
            let (found, all, damage) = start(&place);
            assert_eq!(found, ORIGINAL, "{suffix} {at}");
            assert_eq!(damage.len(), 1, "{suffix} {at}");
            assert!(all.contains_key(&MESSAGE) || damage[0].loses_records());
        }
    }
}

#[test]
fn a_rename_that_an_earlier_release_has_lost_is_repeated() {
    let place = old_folder("old-rename", Writer::Release0_7, true);
    let old = place.path().with_file_name("old");
    fs::hard_link(place.path(), &old).unwrap();
    let mut file = crate::store::file::File::open(place.path(), &owner()).unwrap();
    file.renew(UnixTime::from_secs(1)).unwrap();
    log_as_layout_3(&mut file.log, Writer::Release0_7);
    drop(file);
    fs::rename(place.path(), beside(place.path(), ".new")).unwrap();
    fs::rename(old, place.path()).unwrap();
    drop(open(&place).unwrap());
    assert_eq!(layouts(&place), [VERSION; 2]);
    assert_eq!(start_whole(&place), ORIGINAL);
}

#[test]
fn a_store_of_the_first_release_opens_whole_and_is_encrypted_from_then_on() {
    let (place, secret) = (Place::new("first"), b"the keys of a session, in the clear");
    let all = first_release(&place, secret);
    assert!(place.holds(secret));
    // A kill during the rewrite leaves it unchanged.
    let killed = place.copy("first-killed");
    fs::write(beside(killed.path(), ".new"), "half a database").unwrap();
    tom_host::new_private(&killed.keys()).unwrap();
    for place in [place, killed] {
        place.set_mode(0o600);
        fs::hard_link(place.path(), place.path().with_file_name("backup")).unwrap();
        let mut files = open(&place).unwrap();
        assert!(!files.is_a_copy());
        assert_eq!(files.read().unwrap(), all);
        // A backup that shares the file's blocks stays as it was.
        assert!(place.holds(secret));
        fs::remove_file(place.path().with_file_name("backup")).unwrap();
        assert!(!place.holds(secret));
        drop(files);
        assert_eq!(open(&place).unwrap().read().unwrap(), all);
    }
}

#[test]
fn a_database_that_an_earlier_release_has_open_is_left_to_it() {
    let place = Place::new("first-in-use");
    first_release(&place, b"");
    let _running = Database::open(place.path()).unwrap();
    assert!(refusal(&place).contains("another program uses"));
}

#[test]
fn the_database_of_another_program_is_refused_and_left_alone() {
    let place = Place::new("foreign-database");
    let database = Database::create(place.path()).unwrap();
    let write = database.begin_write().unwrap();
    let table = TableDefinition::<&str, u64>::new("money");
    write.open_table(table).unwrap().insert("mine", 7).unwrap();
    write.commit().unwrap();
    drop(database);
    place.set_mode(0o600);
    assert!(refusal(&place).contains("another program"));
    assert!(!place.keys().exists());
    let database = Database::open(place.path()).unwrap();
    let table = database.begin_read().unwrap().open_table(table).unwrap();
    assert_eq!(table.get("mine").unwrap().unwrap().value(), 7);
}

#[test]
fn an_older_format_of_the_database_is_refused() {
    let place = Place::new("old-format");
    first_release(&place, b"");
    // The version of the database's own format is at the start of both its commit slots.
    let mut old = fs::read(place.path()).unwrap();
    (old[64], old[192]) = (2, 2);
    fs::write(place.path(), old).unwrap();
    assert!(refusal(&place).contains("old format"));
}
