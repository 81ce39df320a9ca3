//! What the user has decided outlasts a move, `--no-store` and damage.

use std::fs;

use serde_json::Value;

use crate::common::{Dir, LOCAL, Node, SOMEBODY, status};

fn ok(dir: &Dir, args: &[&str]) -> String {
    let (code, out, err) = dir.run(args);
    assert_eq!(code, 0, "{args:?}: {err}");
    out.trim().to_owned()
}

fn start(dir: &Dir, flags: &[&str]) -> Node {
    Node::start(dir, &[&LOCAL[..], flags].concat())
}

fn decide(dir: &Dir) {
    ok(dir, &["grant", SOMEBODY, "web"]);
    ok(dir, &["port", "org.example", "--allow", SOMEBODY]);
    ok(dir, &["group", "create", "club"]);
    ok(dir, &["block", SOMEBODY]);
}

#[track_caller]
fn assert_decided(dir: &Dir, is_grant_shut: bool) {
    assert!(ok(dir, &["block"]).contains(SOMEBODY));
    assert!(ok(dir, &["port"]).contains("org.example"));
    assert!(ok(dir, &["group", "list"]).contains("club"));
    let grant: Value = serde_json::from_str(&ok(dir, &["--json", "grants"])).unwrap();
    assert_eq!(grant["shut"], is_grant_shut);
    assert_eq!(status(dir)["doubts_grants"], is_grant_shut);
}

// Covers: DRV-35, DRV-36
#[test]
fn they_outlast_a_kill_with_or_without_a_store() {
    let with_and_without = [&[][..], &["--no-store"]];
    for first in with_and_without {
        let dir = Dir::new("decided");
        let node = start(&dir, first);
        decide(&dir);
        drop(node);
        assert_eq!(dir.path().join("store").exists(), first.is_empty());
        for next in with_and_without.into_iter().rev() {
            // It would remember the flag.
            fs::write(dir.path().join("config.toml"), "no-store = false\n").unwrap();
            let _node = start(&dir, next);
            assert_decided(&dir, false);
        }
    }
}

// Covers: DRV-35, DRV-36
#[test]
fn they_move_with_a_backup_and_its_grants_are_shut_until_confirmed() {
    let [old, new] = ["old", "new"].map(Dir::new);
    let _old = start(&old, &[]);
    decide(&old);
    let [file, passphrase] = ["backup", "passphrase"].map(|name| format!("{}/{name}", old.text()));
    fs::write(&passphrase, "correct horse").unwrap();
    ok(&old, &["backup", &file, "--passphrase-file", &passphrase]);
    let (code, _, err) = new.run(&["restore", &file, "--passphrase-file", &passphrase]);
    assert!(code == 0 && err.contains("tom grants --confirm"), "{err}");
    let _new = start(&new, &[]);
    assert_decided(&new, true);
    ok(&new, &["grants", "--confirm"]);
    assert_decided(&new, false);
}

#[test]
fn they_outlast_a_damaged_store_and_the_next_command_says_what_is_lost() {
    let dir = Dir::new("damaged");
    let node = start(&dir, &[]);
    decide(&dir);
    ok(&dir, &["stop"]);
    drop(node);
    let path = dir.path().join("store");
    let mut bytes = fs::read(&path).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    fs::write(&path, bytes).unwrap();
    let (code, _, err) = dir.run(&["outbox"]);
    assert!(code == 0 && err.contains("was damaged"), "{err}");
    let _node = start(&dir, &[]);
    assert_decided(&dir, false);
}
