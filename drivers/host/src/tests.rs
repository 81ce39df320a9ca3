use std::fs;
use std::time::Duration;

use tom_engine::{FileError, FileStep};

use crate::files::make_in_place;
use crate::{Error, Identity, is_private, may_be_dialled, replace, take_file_steps};

#[test]
fn nobody_makes_a_node_dial_a_group_or_itself() {
    let may = |addr: &str, loopback| may_be_dialled(addr.parse().unwrap(), loopback);
    for addr in ["192.0.2.1:7", "[2001:db8::1]:7", "[::ffff:192.0.2.1]:7"] {
        assert!(may(addr, false), "{addr}");
    }
    for addr in ["127.0.0.1:7", "[::1]:7", "[::ffff:127.0.0.1]:7"] {
        assert!(may(addr, true) && !may(addr, false), "{addr}");
    }
    for addr in [
        "192.0.2.1:0",
        "0.0.0.0:7",
        "224.0.0.1:7",
        "255.255.255.255:7",
        "[ff02::1]:7",
        "[::ffff:224.0.0.1]:7",
    ] {
        assert!(!may(addr, true), "{addr}");
    }
}

#[test]
fn an_identity_is_made_once_and_read_by_its_owner_alone() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("new/identity");
    let made = Identity::load_or_create(&path).unwrap();
    assert!(is_private(&fs::metadata(&path).unwrap()));
    let read = Identity::load(&path).unwrap().unwrap();
    assert_eq!(made.address(), read.address());
    assert!(Identity::load(&dir.path().join("none")).unwrap().is_none());
}

#[test]
fn programs_that_start_at_once_agree_on_one_identity() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("identity");
    let start = || Identity::load_or_create(&path).unwrap().address();
    let all: Vec<_> = std::thread::scope(|scope| {
        let all: Vec<_> = (0..16).map(|_| scope.spawn(start)).collect();
        all.into_iter().map(|it| it.join().unwrap()).collect()
    });
    assert!(all.iter().all(|address| *address == all[0]));
    assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1);
}

/// As where there are no hard links: the file is made in its place.
#[test]
fn an_identity_that_is_just_being_written_is_waited_for() {
    let dir = tempfile::tempdir().unwrap();
    let (path, other) = (dir.path().join("identity"), dir.path().join("other"));
    let whole = Identity::load_or_create(&other).unwrap();
    let text = fs::read_to_string(&other).unwrap();
    make_in_place(&path, &text[..30]).unwrap();
    assert!(make_in_place(&path, &text).is_err());
    std::thread::scope(|scope| {
        let found = scope.spawn(|| Identity::load_or_create(&path).unwrap());
        std::thread::sleep(Duration::from_millis(100));
        fs::write(&path, &text).unwrap();
        assert_eq!(found.join().unwrap().address(), whole.address());
    });
}

#[test]
fn what_is_no_identity_is_refused_and_left_alone() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("identity");
    for text in [
        "",
        "tom-identity-1",
        "tom-identity-1 12",
        "tom-identity-2 0000",
    ] {
        replace(&path, text).unwrap();
        let error = Identity::load_or_create(&path).unwrap_err();
        assert!(matches!(error, Error::Identity { .. }), "{error}");
        assert_eq!(fs::read_to_string(&path).unwrap(), text);
    }
}

#[cfg(unix)]
#[test]
fn an_identity_that_others_can_read_is_refused() {
    use std::os::unix::fs::PermissionsExt;
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("identity");
    Identity::load_or_create(&path).unwrap();
    fs::set_permissions(&path, fs::Permissions::from_mode(0o640)).unwrap();
    let error = Identity::load_or_create(&path).unwrap_err().to_string();
    assert!(error.contains("chmod 600"), "{error}");
}

#[test]
fn one_sync_that_fails_among_many_fails_the_job() {
    let dir = tempfile::tempdir().unwrap();
    let path_of = |number: usize| format!("{}/{number}", dir.path().display());
    let sync_all = || take_file_steps((0..70).map(path_of).map(FileStep::Sync).collect());
    for number in 0..70 {
        fs::write(path_of(number), "text").unwrap();
    }
    assert!(sync_all().is_ok());
    // The first falls to the job's own thread, and the others to its helpers.
    for missing in [0, 35, 69] {
        fs::remove_file(path_of(missing)).unwrap();
        assert_eq!(sync_all().err(), Some(FileError::Changed), "{missing}");
        fs::write(path_of(missing), "text").unwrap();
    }
}
