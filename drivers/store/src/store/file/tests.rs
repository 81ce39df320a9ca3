#![allow(clippy::unwrap_used, reason = "a test may fail loudly")]

use std::collections::BTreeMap;

use super::*;
use crate::store::testing::{Place, log_in, owner};

const NOW: UnixTime = UnixTime::from_secs(2_000_000_000);

fn kept(place: u64, bytes: &[u8]) -> Kept {
    Kept {
        version: 1,
        end: None,
        place,
        since: UnixTime::from_secs(1_000 + place),
        bytes: bytes.to_vec(),
    }
}

fn refusal(path: &Path) -> String {
    let error = File::open_or_make(path, &owner())
        .err()
        .unwrap()
        .to_string();
    assert!(error.contains(path.to_str().unwrap()), "{error}");
    error
}

#[test]
fn what_was_written_is_there_again_and_what_was_removed_is_not() {
    let place = Place::new("again");
    let mut file = File::open_or_make(place.path(), &owner()).unwrap();
    let long = vec![7; 70_000];
    let all = BTreeMap::from([
        ([1; 17], Some(kept(0, b"one"))),
        ([2; 17], Some(kept(1, &long))),
        ([3; 17], Some(kept(2, b""))),
    ]);
    file.write(&all).unwrap();
    // A later version keeps its position in the queue and its creation time.
    let later = Kept {
        version: 2,
        ..kept(9, b"won")
    };
    let changes = BTreeMap::from([([1; 17], Some(later)), ([3; 17], None), ([4; 17], None)]);
    file.write(&changes).unwrap();
    assert!(file.log.has(&[1; 17]) && !file.log.has(&[3; 17]));
    drop(file);
    let mut file = File::open_or_make(place.path(), &owner()).unwrap();
    let first = Kept {
        version: 2,
        ..kept(0, b"won")
    };
    let left = BTreeMap::from([([1; 17], first), ([2; 17], kept(1, &long))]);
    assert_eq!(file.read().unwrap(), left);
}

// Covers: DRV-29
#[test]
fn what_has_ended_goes_when_the_file_is_renewed() {
    let place = Place::new("ends");
    let mut file = File::open_or_make(place.path(), &owner()).unwrap();
    assert!(file.log.until_stale(NOW) > 1 << 40);
    let until = |secs: u64| {
        Some(Kept {
            end: Some(UnixTime::from_secs(NOW.as_secs() + secs)),
            ..kept(secs, b"")
        })
    };
    let all = (0..100).map(|at| ([at; 17], until(u64::from(at) + 10)));
    file.write(&all.collect()).unwrap();
    file.write(&BTreeMap::from([([200; 17], Some(kept(0, b"")))]))
        .unwrap();
    assert_eq!(
        file.log.until_stale(NOW),
        11,
        "an insertion leaves nothing to erase"
    );
    file.write(&BTreeMap::from([([200; 17], Some(kept(0, b"new")))]))
        .unwrap();
    assert_eq!(file.log.until_stale(NOW), 0);
    file.renew(NOW).unwrap();
    assert_eq!(file.read().unwrap().len(), 101);
    assert_eq!(file.log.until_stale(NOW), 11);
    file.renew(UnixTime::from_secs(NOW.as_secs() + 50)).unwrap();
    let left: Vec<u8> = file.read().unwrap().keys().map(|key| key[0]).collect();
    assert_eq!(left, (40..100).chain([200]).collect::<Vec<u8>>());
}

/// A file that once held much is short again when little is left.
#[test]
fn a_renewed_file_is_as_short_as_what_it_holds() {
    let place = Place::new("short");
    let mut file = File::open_or_make(place.path(), &owner()).unwrap();
    let empty = place.about().len();
    let much = (0..200).map(|at| ([at; 17], Some(kept(at.into(), &[at; 50_000]))));
    file.write(&much.collect()).unwrap();
    let none = (0..200).map(|at| ([at; 17], None));
    file.write(&none.collect()).unwrap();
    assert!(place.about().len() > 10_000_000);
    file.renew(NOW).unwrap();
    assert_eq!(place.about().len(), empty);
}

#[test]
fn a_renewal_whose_rename_was_lost_after_the_old_key_was_erased_is_completed() {
    let place = Place::new("lost-rename");
    let mut file = File::open_or_make(place.path(), &owner()).unwrap();
    let changes = BTreeMap::from([([1; 17], Some(kept(0, b"one")))]);
    file.write(&changes).unwrap();
    let old = place.path().with_file_name("old");
    fs::hard_link(place.path(), &old).unwrap();
    file.renew(NOW).unwrap();
    drop(file);
    fs::rename(place.path(), log::aside(place.path())).unwrap();
    fs::rename(old, place.path()).unwrap();

    let mut file = File::open_or_make(place.path(), &owner()).unwrap();
    assert_eq!(file.read().unwrap()[&[1; 17]], kept(0, b"one"));
    assert!(!file.copied);
}

// Covers: DRV-51
#[test]
fn a_store_that_is_deleted_while_in_use_comes_back_with_its_next_renewal() {
    let place = Place::new("deleted-in-use");
    let mut file = File::open_or_make(place.path(), &owner()).unwrap();
    fs::remove_file(place.path()).unwrap();
    file.write(&[([1; 17], Some(kept(0, b"one")))].into())
        .unwrap();
    file.renew(NOW).unwrap();
    drop(file);
    let mut file = File::open(place.path(), &owner()).unwrap();
    assert_eq!(file.read().unwrap()[&[1; 17]], kept(0, b"one"));
}

/// Somebody has emptied the directory under a running node, and begun anew.
#[test]
fn a_file_that_took_the_place_of_the_store_stays() {
    let place = Place::new("replaced");
    let mut file = File::open_or_make(place.path(), &owner()).unwrap();
    fs::remove_file(place.path()).unwrap();
    fs::remove_file(place.keys()).unwrap();
    assert!(file.renew(NOW).is_err() && !place.path().exists());
    fs::write(place.path(), "another one").unwrap();
    assert!(file.renew(NOW).is_err());
    assert_eq!(fs::read_to_string(place.path()).unwrap(), "another one");
}

#[cfg(unix)]
#[test]
fn a_store_behind_a_link_stays_there() {
    let place = Place::new("link");
    let link = place.path().with_file_name("link");
    drop(File::open_or_make(place.path(), &owner()).unwrap());
    std::os::unix::fs::symlink(place.path(), &link).unwrap();
    let mut file = File::open_or_make(&link, &owner()).unwrap();
    file.renew(NOW).unwrap();
    assert_eq!(file.path, place.path().canonicalize().unwrap());
    assert!(link.is_symlink());
}

#[test]
fn a_missing_or_wrong_key_is_told_apart_from_damage() {
    let (place, other) = (Place::new("keys"), Place::new("keys-other"));
    for place in [&place, &other] {
        drop(File::open_or_make(place.path(), &owner()).unwrap());
    }
    let keys = fs::read(place.keys()).unwrap();
    fs::remove_file(place.keys()).unwrap();
    assert!(refusal(place.path()).contains("its key is not in"));
    assert!(!place.keys().exists());
    fs::copy(other.keys(), place.keys()).unwrap();
    assert!(refusal(place.path()).contains("put that file back"));
    fs::write(place.keys(), "a letter").unwrap();
    assert!(refusal(place.path()).contains("does not hold the keys"));
    fs::write(place.keys(), keys).unwrap();
    drop(File::open_or_make(place.path(), &owner()).unwrap());
    // A leftover key without a store does no harm.
    fs::remove_file(place.path()).unwrap();
    drop(File::open_or_make(place.path(), &owner()).unwrap());
}

#[test]
fn a_file_that_is_no_store_is_refused_and_left_alone() {
    let place = Place::new("foreign");
    for text in [
        "",
        "x",
        "a letter to somebody, longer than the head of a database",
    ] {
        fs::write(place.path(), text).unwrap();
        place.set_mode(0o600);
        assert!(refusal(place.path()).contains("no store"));
        assert_eq!(fs::read_to_string(place.path()).unwrap(), text);
    }
}

/// If the disk comes back without the file, durable data was lost. The store must not start afresh.
#[test]
fn a_store_that_is_gone_is_not_made_anew_in_between() {
    let place = Place::new("gone");
    assert!(File::open(place.path(), &owner()).is_err());
    assert!(!place.path().exists());
}

#[cfg(unix)]
#[test]
fn a_store_is_its_owners_alone() {
    let place = Place::new("rights");
    drop(File::open_or_make(place.path(), &owner()).unwrap());
    let mode = || std::os::unix::fs::PermissionsExt::mode(&place.about().permissions()) & 0o777;
    assert_eq!(mode(), 0o600);
    place.set_mode(0o644);
    assert!(refusal(place.path()).contains("chmod 600"));
    place.set_mode(0o600);
    drop(File::open_or_make(place.path(), &owner()).unwrap());
    let other = crate::Identity::from_seed([2; 32]).address();
    let error = File::open_or_make(place.path(), &other).err().unwrap();
    let error = error.to_string();
    assert!(error.contains("another identity"), "{error}");
}

#[test]
fn a_file_in_use_is_not_shared() {
    let place = Place::new("in-use");
    let file = File::open_or_make(place.path(), &owner()).unwrap();
    assert!(refusal(place.path()).contains("another program uses"));
    // Opening waits for a lock that is about to be released.
    let path = place.path().to_owned();
    let next = std::thread::spawn(move || File::open_or_make(&path, &owner()).is_ok());
    std::thread::sleep(Duration::from_millis(100));
    drop(file);
    assert!(next.join().unwrap());
}

#[test]
fn a_newer_layout_is_refused_with_what_to_do() {
    let place = Place::new("versions");
    drop(File::open_or_make(place.path(), &owner()).unwrap());
    let mut newer = fs::read(place.path()).unwrap();
    newer[head::MAGIC.len()] += 1;
    fs::write(place.path(), newer).unwrap();
    assert!(refusal(place.path()).contains("newer version"));
    assert!(refusal(place.path()).contains("update this program"));
}

/// Wherever the damage is, the file is either refused or complete. Nothing panics.
#[test]
fn a_damaged_file_is_refused() {
    let place = Place::new("damaged");
    let mut file = File::open_or_make(place.path(), &owner()).unwrap();
    let all = (0..100).map(|at| ([at; 17], Some(kept(at.into(), &[at; 300]))));
    file.write(&all.collect()).unwrap();
    let whole = file.read().unwrap();
    file.close();
    let good = fs::read(place.path()).unwrap();
    let mut refused = 0;
    for at in (0..good.len()).step_by(good.len() / 100) {
        let mut bad = good.clone();
        let to = bad.len().min(at + 64);
        bad[at..to].iter_mut().for_each(|byte| *byte ^= 0x55);
        fs::write(place.path(), &bad).unwrap();
        match File::open_or_make(place.path(), &owner()) {
            Ok(mut file) => assert_eq!(file.read().unwrap(), whole, "{at}"),
            Err(error) => {
                let error = error.to_string();
                assert!(
                    error.contains("damaged") || error.contains("no store"),
                    "{error}"
                );
                refused += 1;
            }
        }
    }
    assert!(refused > 10, "{refused}");
    for len in [0, 5, 9, 500, good.len() / 2] {
        fs::write(place.path(), &good[..len]).unwrap();
        refusal(place.path());
    }
}

#[test]
fn a_directory_in_the_place_of_the_store_is_named_as_the_cause() {
    let place = Place::new("directory");
    fs::create_dir_all(place.path()).unwrap();
    assert!(refusal(place.path()).contains("a directory stands"));
}

#[test]
fn after_a_kill_damage_before_the_last_commit_does_not_pass_for_a_power_cut() {
    let place = Place::new("damaged-killed");
    let mut file = File::open_or_make(place.path(), &owner()).unwrap();
    let mut before_last = 0;
    for at in 0..3 {
        before_last = place.about().len() as usize;
        file.write(&[([at; 17], Some(kept(0, b"x")))].into())
            .unwrap();
    }
    drop(file);
    let good = fs::read(place.path()).unwrap();
    for at in 0..before_last {
        let mut bad = good.clone();
        bad[at] ^= 1;
        fs::write(place.path(), &bad).unwrap();
        refusal(place.path());
        assert_eq!(fs::read(place.path()).unwrap(), bad, "{at}");
    }
}

#[test]
fn a_commit_appends_little_more_than_its_records() {
    let place = Place::new("small");
    let mut file = File::open_or_make(place.path(), &owner()).unwrap();
    let all = (0..200).map(|at| ([at; 17], Some(kept(0, &[at; 200]))));
    file.write(&all.collect()).unwrap();
    let before = log_in(place.path());
    assert!(before.len() < 200 * 256);
    file.write(&[([0; 17], None)].into()).unwrap();
    let after = log_in(place.path());
    assert!(after.starts_with(&before) && after.len() < before.len() + 100);
}
