//! `tom lock`, and what the other commands and the library do with a locked folder.

use std::collections::BTreeMap;
use std::fs;

use super::*;
use crate::common::SOMEBODY;

const RIGHT: &str = "--unlock-command=echo correct horse";
const OTHER: &str = "--unlock-command=echo battery staple";

/// The folder's regular files.
fn files(dir: &Dir) -> BTreeMap<String, Vec<u8>> {
    let entries = fs::read_dir(dir.path()).unwrap().map(Result::unwrap);
    entries
        .filter(|entry| entry.file_type().unwrap().is_file())
        .filter_map(|entry| {
            let name = entry.file_name().into_string().unwrap();
            Some((name, fs::read(entry.path()).ok()?))
        })
        .collect()
}

/// The names of the files that hold one of these words.
fn files_with(dir: &Dir, words: &[&str]) -> Vec<String> {
    let mut files = files(dir);
    files.retain(|_, bytes| {
        let text = String::from_utf8_lossy(bytes);
        words.iter().any(|word| text.contains(word))
    });
    files.into_keys().collect()
}

fn fails(dir: &Dir, args: &[&str], expected_code: i32, expected_text: &str) {
    let (code, _, err) = dir.run(args);
    assert_eq!(code, expected_code, "{args:?}: {err}");
    assert!(err.contains(expected_text), "{args:?}: {err}");
}

// Covers: DRV-40
#[test]
fn a_used_folder_shows_nothing_once_locked_and_loses_nothing() {
    let [ann, friend_dir] = ["ann", "friend"].map(Dir::new);
    let friend = Node::start(&friend_dir, &[&LOCAL[..], &["--name", "Zebedee"]].concat());
    let invite = ok(&friend_dir, &["invite"]);
    let joining = [&LOCAL[..], &["--name", "Annabelle", "--join", &invite]].concat();
    let node = Node::start(&ann, &joining);
    let address = node.address().to_owned();
    ok(&ann, &["send", "--wait", "60", "Zebedee", "hello"]);
    ok(
        &friend_dir,
        &["send", "--wait", "60", &address, "unread words"],
    );
    ok(&ann, &["block", SOMEBODY]);
    ok(&ann, &["peers"]);
    wait_for("the friend is written down", || {
        ann.path().join("peers").exists()
    });
    fails(&ann, &[RIGHT, "lock"], 1, "tom stop");
    drop(node);

    let identity = fs::read_to_string(ann.path().join("identity")).unwrap();
    let seed = identity.split_whitespace().last().unwrap();
    for name in ["history", "identity.00000000deadbeef"] {
        fs::write(ann.path().join(name), format!("{seed}\n")).unwrap();
    }
    let secrets = [seed, friend.address(), "Zebedee", "Annabelle", "unread"];
    assert!(files_with(&ann, &secrets).len() >= 7);
    let (code, _, err) = ann.run(&[RIGHT, "lock"]);
    // A file that the lock does not know would be named here.
    assert_eq!((code, err.as_str()), (0, ""));
    assert_eq!(files_with(&ann, &secrets), [""; 0]);
    assert_eq!(ok(&ann, &["id"]), address);

    // While the node runs, no command needs the passphrase.
    let node = Node::start(&ann, &[&LOCAL[..], &[RIGHT]].concat());
    assert_eq!(node.address(), address);
    let heard = ok(&ann, &["listen", "--count", "1"]);
    assert_eq!(heard, "Zebedee: unread words");
    ok(&ann, &["send", "Zebedee", "again", "--wait", "60"]);
    ok(&ann, &["name", "Quentin", SOMEBODY]);
    ok(&ann, &["invite"]);
    ok(&ann, &["peers"]);
    assert!(ok(&ann, &["config"]).contains("Annabelle"));
    assert!(ok(&ann, &["lock", "--print", "names"]).contains("Quentin"));
    drop(node);
    assert_eq!(files_with(&ann, &secrets), [""; 0]);
    assert_eq!(files_with(&ann, &["Quentin", SOMEBODY]), [""; 0]);
    fails(&ann, &["names"], 2, "is locked");

    let (code, _, err) = ann.run(&[RIGHT, "lock"]);
    assert_eq!((code, err.as_str()), (0, ""));
    ok(&ann, &[RIGHT, "lock", "--undo"]);
    assert_eq!(files(&ann)["identity"], identity.as_bytes());
    assert!(ok(&ann, &["names"]).contains("Quentin"));
    assert!(ok(&ann, &["block"]).contains("Quentin"));
}

// Covers: DRV-41
#[test]
fn without_the_right_passphrase_nothing_changes_and_nothing_waits() {
    let dir = Dir::new("locked");
    ok(&dir, &["name", "Quentin", SOMEBODY]);
    ok(&dir, &[RIGHT, "lock"]);
    ok(&dir, &[RIGHT, "block", "Quentin"]);
    let before = files(&dir);
    let change = [
        "lock",
        "--change",
        "--new-unlock-command=echo battery staple",
    ];
    let node = ["node", "--with-parent", LOCAL[0], LOCAL[1]];
    for args in [&node[..], &["lock", "--undo"], &change] {
        fails(&dir, &[&[OTHER], args].concat(), 2, "passphrase is wrong");
    }
    let backup = format!("{}/backup", dir.text());
    let needy: [&[&str]; 9] = [
        &node,
        &["backup", &backup],
        &["config"],
        &["lock", "--undo"],
        &["mcp", LOCAL[0], LOCAL[1]],
        &["name", "Other", SOMEBODY],
        &["outbox"],
        &["send", SOMEBODY, "hi", LOCAL[0], LOCAL[1]],
        &["service", "install", "--print"],
    ];
    for args in needy {
        fails(&dir, args, 2, "is locked");
    }
    fails(&dir, &["--unlock-command=exit 7", "names"], 1, "has failed");
    fails(&dir, &["--unlock-command=true", "names"], 2, "is empty");
    fails(&dir, &["status"], 1, "no node runs");
    assert_eq!(files(&dir), before);

    ok(&dir, &[&[RIGHT], &change[..]].concat());
    fails(&dir, &[RIGHT, "names"], 2, "passphrase is wrong");
    let unit = ok(&dir, &[OTHER, "service", "install", "--print"]);
    assert!(unit.contains(OTHER), "{unit}");
}

#[test]
fn what_a_lock_cannot_cover_is_refused_or_named() {
    let dir = Dir::new("uncovered");
    ok(&dir, &["id"]);
    let copy = dir.path().join("piped/1/stdin");
    tom_host::replace(&copy, "words").unwrap();
    fails(&dir, &[RIGHT, "lock"], 1, "piped holds copies");
    fs::rename(copy, dir.path().join("notes")).unwrap();
    fails(&dir, &[RIGHT, "lock"], 0, "in the folder: notes");

    fs::write(dir.path().join("config.toml"), "name = \"Annabelle\"\n").unwrap();
    fs::write(dir.path().join("names"), format!("Ben {SOMEBODY}\n")).unwrap();
    for file in ["config.toml", "names"] {
        fails(&dir, &[RIGHT, "config"], 1, file);
    }
    let imported = ok(&dir, &[RIGHT, "lock", "--import"]);
    assert!(imported.contains("config.toml") && imported.contains("names"));
    assert!(ok(&dir, &[RIGHT, "config"]).contains("Annabelle"));
    assert_eq!(files_with(&dir, &["Annabelle"]), [""; 0]);
    let piped = [RIGHT, "send", SOMEBODY, "--file", "-", LOCAL[0], LOCAL[1]];
    fails(&dir, &piped, 2, "readable copy");
}

// Covers: DRV-42
#[test]
fn a_locked_folder_refuses_what_was_written_or_removed_without_its_passphrase() {
    let dir = Dir::new("tampered");
    ok(&dir, &["name", "Quentin", SOMEBODY]);
    ok(&dir, &["block", SOMEBODY]);
    let plain = files(&dir);
    ok(&dir, &[RIGHT, "lock"]);
    let locked = files(&dir);
    let appended = [&locked["names"][..], &plain["names"]].concat();
    for (name, bytes) in [
        ("names", &appended),
        ("store.decisions", &plain["store.decisions"]),
        ("config.toml", &Vec::new()),
    ] {
        let path = dir.path().join(name);
        fs::write(&path, bytes).unwrap();
        let before = files(&dir);
        for command in [&[RIGHT, "block"][..], &[RIGHT, "lock", "--undo"]] {
            fails(&dir, command, 1, "tom lock --import");
        }
        assert_eq!(files(&dir), before);
        fs::write(path, &locked[name]).unwrap();
    }
    let _node = Node::start(&dir, &[&LOCAL[..], &[RIGHT]].concat());
    fs::write(dir.path().join("names"), appended).unwrap();
    fails(&dir, &["names"], 1, "tom lock --import");
}

#[test]
fn only_the_first_line_of_an_unlock_command_counts() {
    let dir = Dir::new("first-line");
    let with_tab = r"--unlock-command=printf 'a\tb'";
    fails(&dir, &[with_tab, "lock"], 0, "cannot be typed");
    // Latin-1 follows, and a child keeps writing for as long as anybody reads.
    let noisy = r"--unlock-command=printf 'a\tb\n\351'; while echo; do sleep 1; done 2>/dev/null &";
    ok(&dir, &[noisy, "names"]);
}

#[test]
fn the_backup_of_a_locked_folder_is_restored_under_its_own_passphrase() {
    let [old, new, stick] = ["old", "new", "stick"].map(Dir::new);
    ok(&old, &[RIGHT, "lock"]);
    let node = Node::start(&old, &[&LOCAL[..], &[RIGHT]].concat());
    ok(&old, &["name", "Quentin", SOMEBODY]);
    ok(&old, &["block", "Quentin"]);
    let [file, passphrase] =
        ["backup", "passphrase"].map(|name| format!("{}/{name}", stick.text()));
    tom_host::replace(passphrase.as_ref(), "battery staple").unwrap();
    ok(
        &old,
        &[RIGHT, "backup", &file, "--passphrase-file", &passphrase],
    );
    ok(&new, &["restore", &file, "--passphrase-file", &passphrase]);
    assert_eq!(ok(&new, &["id"]), node.address());
    assert_eq!(files_with(&new, &["Quentin", "tom-identity-1"]), [""; 0]);
    assert!(ok(&new, &[OTHER, "block"]).contains("Quentin"));
}

// Covers: DRV-40
#[tokio::test]
async fn a_program_that_meets_a_locked_folder_is_told_so_and_changes_nothing() {
    let dir = Dir::new("library");
    ok(&dir, &["name", "Quentin", SOMEBODY]);
    ok(&dir, &[RIGHT, "lock"]);
    let before = files(&dir);
    let builder = tom::Client::builder().listen(LOCAL[1].parse().unwrap());
    let with_store = builder.clone().store(dir.path().join("store"));
    let with_own_identity = with_store.identity(tom::Identity::from_seed([1; 32]));
    for builder in [builder.data(dir.path()), with_own_identity] {
        let error = builder.start().await.unwrap_err().to_string();
        assert!(error.contains("folder is locked"), "{error}");
    }
    let error = tom::names::Names::open(dir.path().join("names")).unwrap_err();
    assert!(error.to_string().contains("folder is locked"), "{error}");
    assert_eq!(files(&dir), before);
    // The package for JavaScript knows a native folder by this.
    assert!(before["identity"].starts_with(b"tom-identity-"));
}

#[test]
fn a_locked_folder_keeps_its_proxy() {
    let dir = Dir::new("hidden");
    ok(&dir, &[RIGHT, "lock"]);
    // It is never asked, since the node knows nobody.
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let proxy = format!("socks5h://{}", listener.local_addr().unwrap());
    drop(Node::start(&dir, &[RIGHT, "--proxy", &proxy]));
    assert_eq!(files_with(&dir, &["socks5h"]), [""; 0]);
    let _node = Node::start(&dir, &[RIGHT]);
    assert_eq!(status(&dir)["proxy"], proxy);
}

#[test]
fn a_passphrase_is_its_files_first_line_however_that_was_saved() {
    let [dir, stick] = ["locked", "stick"].map(Dir::new);
    ok(&dir, &["id"]);
    ok(&dir, &[RIGHT, "lock"]);
    fs::create_dir_all(stick.path()).unwrap();
    let file = format!("{}/passphrase", stick.text());
    for bytes in [
        b"\xef\xbb\xbfcorrect horse\r\n\xff is no text".to_vec(),
        utf16("correct horse\r\nmore\r\n"),
    ] {
        fs::write(&file, bytes).unwrap();
        let print = ["lock", "--print=config.toml", "--passphrase-file", &file];
        ok(&dir, &print);
    }
}
