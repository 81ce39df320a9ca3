//! `tom send --file` and `tom get` between real nodes. `.ci/steps/files` adds a large file, crashes and a full disk.

use std::fs::{self, File, Permissions};
use std::os::unix::fs::{FileExt, PermissionsExt};
use std::path::PathBuf;

use serde_json::Value;

use crate::chat::terminal::Terminal;
use crate::common::{Dir, LOCAL, fixed_address, wait_for};
use crate::services::{Person, Running, pair};

/// A folder with `photo`, of several pieces, and an empty folder `in`.
struct Desk {
    dir: Dir,
    photo: String,
    into: String,
}

impl Desk {
    fn new() -> Self {
        let dir = Dir::new("desk");
        let [photo, into] = ["photo", "in"].map(|name| format!("{}/{name}", dir.text()));
        fs::create_dir_all(&into).unwrap();
        fs::write(&photo, photo_bytes()).unwrap();
        Self { dir, photo, into }
    }

    fn got(&self, name: &str) -> PathBuf {
        [&self.into, name].iter().collect()
    }

    fn has_photo(&self) -> bool {
        fs::read(self.got("photo")).is_ok_and(|bytes| bytes == photo_bytes())
    }

    /// Ann offers the photo. Gives Ben's id for it.
    fn offer(&self, ann: &Person, ben: &Person) -> String {
        ann.ok(&["send", "ben", "--file", &self.photo, "--no-wait"]);
        in_state(ben, "offered")["id"].as_str().unwrap().into()
    }
}

fn photo_bytes() -> Vec<u8> {
    (0..300_000_u32).map(|at| (at % 251) as u8).collect()
}

fn lines(out: &str) -> Vec<Value> {
    out.lines()
        .map(|line| serde_json::from_str(line).unwrap())
        .collect()
}

/// Waits until somebody has such a transfer.
fn in_state(person: &Person, state: &str) -> Value {
    let mut found = None;
    wait_for(state, || {
        let all = lines(&person.ok(&["--json", "get"]));
        found = all.into_iter().find(|transfer| transfer["state"] == state);
        found.is_some()
    });
    found.unwrap()
}

/// Runs a `tom get` that fails for good, and so must not advise another.
fn fails_for_good(ben: &Person, id: &str, desk: &Desk, words: &str) {
    let (code, _, err) = ben.dir.run(&["get", id, "--into", &desk.into]);
    assert!(
        code == 1 && err.contains(words) && !err.contains("tom get"),
        "{code}: {err}"
    );
    assert!(!desk.got("photo").exists());
}

#[test]
fn a_file_is_listed_and_arrives_only_when_it_is_asked_for() {
    let ((ann, ben), desk) = (pair(), Desk::new());
    let id = desk.offer(&ann, &ben);
    let list = ben.ok(&["get"]);
    assert!(
        list.starts_with(&format!("{id}  photo (300.00 kB) from ann")) && list.ends_with("offered"),
        "{list}"
    );
    let out = ben.ok(&["get", &id, "--into", &desk.into]);
    assert!(
        out.starts_with("got photo (300.00 kB): /") && out.ends_with("/in/photo"),
        "{out}"
    );
    assert!(desk.has_photo());
    assert_eq!(fs::read_dir(&desk.into).unwrap().count(), 1);
    let own = in_state(&ann, "done");
    ann.fails(&["get", own["id"].as_str().unwrap()], 2, "no such offer");
}

#[test]
fn a_folder_keeps_its_programs_and_all_that_is_empty() {
    let ((ann, ben), desk) = (pair(), Desk::new());
    let album = desk.dir.path().join("album");
    fs::create_dir_all(album.join("2024/void")).unwrap();
    fs::rename(&desk.photo, album.join("2024/größe 1")).unwrap();
    fs::write(album.join("empty"), "").unwrap();
    fs::write(album.join("show"), "#!/bin/sh").unwrap();
    fs::set_permissions(album.join("show"), Permissions::from_mode(0o755)).unwrap();

    let mut get = ben.start(&["get", "ann", "--into", &desk.into]);
    let out = ann.ok(&["send", "ben", "--file", &format!("{}/", album.display())]);
    assert!(
        out.starts_with("delivered album (3 files, 300.01 kB) to ben"),
        "{out}"
    );
    assert_eq!(get.exit_code(), Some(0));

    let runs = |name| fs::metadata(desk.got(name)).unwrap().permissions().mode() & 0o100 != 0;
    assert_eq!(["album/show", "album/empty"].map(runs), [true, false]);
    assert_eq!(
        fs::read(desk.got("album/2024/größe 1")).unwrap(),
        photo_bytes()
    );
    assert_eq!(fs::read(desk.got("album/empty")).unwrap(), b"");
    assert_eq!(
        fs::read_dir(desk.got("album/2024/void")).unwrap().count(),
        0
    );
}

#[test]
fn json_has_a_line_for_each_state() {
    let ((ann, ben), desk) = (pair(), Desk::new());
    let mut send = ann.start(&["send", "ben", "--file", &desk.photo]);
    assert_eq!(send.next().unwrap()["state"], "hashing");
    assert_eq!(send.next().unwrap()["state"], "offered");
    let got = lines(&ben.ok(&["--json", "get", "ann", "--into", &desk.into]));
    let sent = std::iter::from_fn(|| send.next()).last().unwrap();
    assert_eq!(send.exit_code(), Some(0));
    assert!(got.len() == 2 && got[0]["state"] == "moving", "{got:?}");
    for (last, peer, is_outgoing) in [(&sent, &ben, true), (&got[1], &ann, false)] {
        assert!(
            last["state"] == "done" && last["done"] == 300_000 && last["size"] == 300_000,
            "{last}"
        );
        assert!(
            last["peer"] == peer.node.address() && last["outgoing"] == is_outgoing,
            "{last}"
        );
    }
}

#[test]
fn an_existing_file_stays_and_the_transfer_goes_on_once_it_is_moved_away() {
    let ((ann, ben), desk) = (pair(), Desk::new());
    fs::write(desk.got("photo"), "mine").unwrap();
    let id = desk.offer(&ann, &ben);
    let get = ["get", &id, "--into", &desk.into];
    ben.fails(&get, 1, "photo exists already");
    ben.fails(&get, 1, &format!("`tom get {id}` goes on"));
    assert_eq!(fs::read(desk.got("photo")).unwrap(), b"mine");
    fs::remove_file(desk.got("photo")).unwrap();
    ben.ok(&get);
    assert!(desk.has_photo());
}

#[test]
fn a_link_inside_a_folder_and_a_missing_path_are_not_offered() {
    let ((ann, ben), desk) = (pair(), Desk::new());
    std::os::unix::fs::symlink(&desk.photo, desk.got("link")).unwrap();
    ann.fails(
        &["send", "ben", "--file", &desk.into],
        1,
        "in/link is a link",
    );
    let missing = format!("{}/missing", desk.into);
    ann.fails(&["send", "ben", "--file", &missing], 2, "check the path");
    ann.ok(&["send", "ben", "after both", "--wait", "60"]);
    assert_eq!(ben.ok(&["get"]), "");
}

#[test]
fn a_source_that_has_changed_fails_at_both_ends() {
    let ((ann, ben), desk) = (pair(), Desk::new());
    let id = desk.offer(&ann, &ben);
    fs::write(&desk.photo, "another").unwrap();
    fails_for_good(&ben, &id, &desk, "has changed since it was offered");
    let error = in_state(&ann, "failed")["error"].to_string();
    assert!(error.contains("photo is gone or has changed"), "{error}");
}

#[test]
fn a_wrong_piece_is_noticed_although_size_and_time_are_the_same() {
    let ((ann, ben), desk) = (pair(), Desk::new());
    let id = desk.offer(&ann, &ben);
    let file = File::options().write(true).open(&desk.photo).unwrap();
    let time = file.metadata().unwrap().modified().unwrap();
    file.write_all_at(b"wrong", 200_000).unwrap();
    file.set_modified(time).unwrap();
    fails_for_good(&ben, &id, &desk, "a piece does not match the offer");
    let error = in_state(&ann, "failed")["error"].to_string();
    assert!(error.contains("got a piece that does not match"), "{error}");
}

#[test]
fn a_file_that_is_sent_again_with_the_same_size_and_time_arrives_with_its_new_bytes() {
    let ((ann, ben), desk) = (pair(), Desk::new());
    let file = File::options().write(true).open(&desk.photo).unwrap();
    let time = file.metadata().unwrap().modified().unwrap();
    file.write_all_at(b"draft", 0).unwrap();
    file.set_modified(time).unwrap();
    desk.offer(&ann, &ben);
    file.write_all_at(&photo_bytes()[..5], 0).unwrap();
    file.set_modified(time).unwrap();

    let mut send = ann.start(&["send", "ben", "--file", &desk.photo]);
    in_state(&ben, "failed");
    ben.ok(&["get", "ann", "--into", &desk.into]);
    assert_eq!(send.exit_code(), Some(0));
    assert!(desk.has_photo());
}

#[test]
fn a_hidden_name_is_taken_only_by_its_id() {
    let ((ann, ben), desk) = (pair(), Desk::new());
    let hidden = format!("{}/.profile", desk.dir.text());
    fs::write(&hidden, "echo hello").unwrap();
    ann.ok(&["send", "ben", "--file", &hidden, "--no-wait"]);
    desk.offer(&ann, &ben);
    wait_for("both offers", || ben.ok(&["get"]).lines().count() == 2);

    let (code, _, err) = ben.dir.run(&["get", "ann", "--into", &desk.into]);
    assert!(code == 0 && desk.has_photo() && !desk.got(".profile").exists());
    let id = in_state(&ben, "offered")["id"].as_str().unwrap().to_owned();
    assert!(err.contains(&format!("`tom get {id}`")), "{err}");
    ben.ok(&["get", &id, "--into", &desk.into]);
    assert!(desk.got(".profile").exists());
}

#[test]
fn either_end_can_cancel() {
    let ((ann, ben), desk) = (pair(), Desk::new());
    let mut send = ann.start(&["send", "ben", "--file", &desk.photo]);
    in_state(&ben, "offered");
    assert_eq!(
        ben.ok(&["get", "ann", "--cancel"]),
        "cancelled photo (300.00 kB)"
    );
    assert_eq!(send.exit_code(), Some(1));
    ben.fails(&["get", "ann", "--cancel"], 2, "no such offer");

    let id = desk.offer(&ann, &ben);
    ann.ok(&[
        "get",
        in_state(&ann, "offered")["id"].as_str().unwrap(),
        "--cancel",
    ]);
    wait_for("the news", || !ben.ok(&["get"]).contains("offered"));
    ben.fails(
        &["get", &id, "--into", &desk.into],
        2,
        "no offer that waits",
    );
    assert_eq!(fs::read_dir(&desk.into).unwrap().count(), 0);
}

#[test]
fn neither_command_needs_a_running_node() {
    let ([ann, ben], desk) = (["ann", "ben"].map(Dir::new), Desk::new());
    let [from, to] = [&ann, &ben].map(|dir| dir.run(&["id"]).1.trim().to_owned());
    let at = fixed_address().to_string();
    let mut get = Running::start(
        &ben,
        &[
            "get", &from, "--into", &desk.into, "--listen", &at, "--closed",
        ],
    );
    let send = [
        "send",
        &to,
        "--file",
        &desk.photo,
        "--peer",
        &format!("{to}@{at}"),
    ];
    let mut send = Running::start(&ann, &[&send[..], &LOCAL].concat());
    assert_eq!([get.exit_code(), send.exit_code()], [Some(0); 2]);
    assert!(desk.has_photo());
    let (_, out, err) = ben.run(&["get"]);
    assert!(
        out.ends_with("done\n") && err.contains("no node runs here"),
        "{out}{err}"
    );
}

#[test]
fn a_terminal_shows_rate_and_time_left_and_then_only_the_outcome() {
    let ((ann, ben), desk) = (pair(), Desk::new());
    let Some(terminal) = Terminal::open(&ann.dir, 120, &["send", "ben", "--file", &desk.photo])
    else {
        return;
    };
    let is_bar = |row: &String| {
        row.contains(" of 300.00 kB, ") && row.contains("B/s, ") && row.ends_with(" left")
    };
    terminal.wait("the bar", |rows| rows.iter().any(is_bar));
    ben.ok(&["get", "ann", "--into", &desk.into]);
    assert_eq!(terminal.code(), "exit code 0");
    let rows = terminal.rows();
    assert!(
        !rows.iter().any(is_bar) && rows.iter().any(|row| row.starts_with("delivered photo")),
        "{rows:?}"
    );
}
