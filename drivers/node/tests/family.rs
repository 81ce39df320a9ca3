//! People who have joined by an invite, and their group in daily use.

use std::io::{BufRead, BufReader};
use std::process::Stdio;

use serde_json::Value;

use crate::common::{Dir, LOCAL, SOMEBODY, tom, wait_for};
use crate::services::Person;

/// Somebody who joins by the invite of `host`, once that shows their claimed name.
fn guest(host: &Person, name: &str) -> Person {
    let invite = host.ok(&["invite"]);
    let guest = Person::new("guest", &["--name", name, "--join", &invite]);
    wait_until_shown(host, &guest);
    guest
}

fn wait_until_shown(viewer: &Person, person: &Person) {
    wait_for("the claimed name", || {
        let peers = viewer.ok(&["peers"]);
        let mut lines = peers.lines();
        lines.any(|line| line.contains(person.node.address()) && !line.starts_with("somebody"))
    });
}

/// Ann, who owns the group `family`, and its members Ben and Cat.
fn family() -> [Person; 3] {
    let ann = Person::new("ann", &["--name", "Ann"]);
    let [ben, cat] = ["Ben", "Cat"].map(|name| guest(&ann, name));
    ann.ok(&["name", "Ben"]);
    ann.ok(&["name", "Cat"]);
    ann.ok(&["group", "create", "family"]);
    ann.fails(&["group", "invite", "family", "Ben", "Nobody"], 2, "Nobody");
    assert_eq!(
        ann.ok(&["group", "members", "family"]),
        "owner    Ann (you)"
    );
    ann.ok(&["group", "invite", "family", "Ben", "Cat"]);
    for member in [&ben, &cat] {
        wait_for("the invitation", || {
            !member.ok(&["group", "list"]).is_empty()
        });
        member.ok(&["group", "accept", "family", "--wait", "60"]);
    }
    [ann, ben, cat]
}

/// The first line that a command prints to stderr.
fn first_note(dir: &Dir, args: &[&str]) -> String {
    let mut command = tom();
    command.args(["--data", dir.text()]).args(args);
    let mut process = command.stderr(Stdio::piped()).spawn().unwrap();
    let mut note = String::new();
    let mut stderr = BufReader::new(process.stderr.take().unwrap());
    stderr.read_line(&mut note).unwrap();
    process.kill().unwrap();
    process.wait().unwrap();
    note
}

#[test]
fn a_guests_name_needs_no_mark_but_gives_no_right_and_is_not_taken_over() {
    let ann = Person::new("ann", &["--name", "Ann"]);
    let uninvited = Person::new("eve", &["--name", "Eve", "--seed", &ann.node.peer]);
    wait_until_shown(&ann, &uninvited);
    ann.fails(&["send", "Eve", "hi"], 2, "write `Eve.");
    ann.fails(&["name", "Eve"], 2, "write `Eve.");

    let eve = uninvited.node.address();
    let marked = tom::names::claimed("Eve", &eve.parse().unwrap()).replace('·', ".");
    ann.ok(&["name", "Eve", SOMEBODY]);
    ann.fails(&["name", &marked], 2, "somebody else already");
    ann.ok(&["name", "Eve", "--remove"]);
    assert_eq!(ann.ok(&["name", &marked]), format!("Eve is {eve}"));

    let ben = guest(&ann, "Ben");
    ann.ok(&["send", "Ben", "hi", "--wait", "60"]);
    assert!(ben.ok(&["listen", "--count", "1"]).ends_with("Ann: hi"));
    ann.fails(
        &["port", "org.example", "--allow", "Ben"],
        2,
        ben.node.address(),
    );

    drop(ben);
    let _namesake = guest(&ann, "Ben");
    ann.fails(&["send", "Ben", "a secret"], 2, "several call themselves");
    ann.fails(&["name", "Ben"], 2, "several call themselves");
}

#[test]
fn a_name_that_is_too_long_is_refused_in_letters() {
    let dir = Dir::new("long-name");
    let name = "ж".repeat(33);
    let (code, _, err) = dir.run(&[&["node", "--name", &name], &LOCAL[..]].concat());
    assert!(code != 0 && err.contains("only the first 16 fit"), "{err}");
    let ann = Person::new("ann", &[]);
    ann.fails(&["group", "create", &name], 2, "only the first 32 fit");
    ann.fails(&["invite", "--name", &name], 2, "only the first 32 fit");
}

#[test]
fn posts_show_their_time_and_a_file_is_fetched_by_its_name() {
    let [ann, ben, cat] = family();
    let name = "Ann's \"plan\".txt";
    let path = format!("{}/{name}", ann.dir.text());
    let post = ["group", "post", "family", "--file", &path, "--wait", "60"];
    let before = jiff::Timestamp::now().as_second();
    for version in ["draft", "corrected"] {
        std::fs::write(&path, version).unwrap();
        ann.ok(&post);
    }
    let into = format!("{}/new/folder", ben.dir.text());
    let fetched = ben.ok(&["group", "get", "family", name, "--into", &into]);
    assert_eq!(std::fs::read_to_string(fetched).unwrap(), "corrected");

    std::fs::write(&path, "final").unwrap();
    ann.ok(&post);
    let again = ["group", "get", "family", name, "--into", &into];
    ben.fails(&again, 1, "--rename");
    let beside = ben.ok(&[&again[..], &["--rename"]].concat());
    assert_eq!(std::fs::read_to_string(beside).unwrap(), "final");
    let earlier = std::fs::read_to_string(format!("{into}/{name}"));
    assert_eq!(earlier.unwrap(), "corrected");

    let read_in_india = |flags: &[&str]| {
        let mut command = tom();
        command
            .env("TZ", "IST-5:30")
            .args(["--data", ann.dir.text()]);
        let output = command
            .args(flags)
            .args(["group", "read", "family"])
            .output();
        let out = String::from_utf8(output.unwrap().stdout).unwrap();
        out.lines().next().unwrap().to_owned()
    };
    let first: Value = serde_json::from_str(&read_in_india(&["--json"])).unwrap();
    let time = first["time"].as_str().unwrap();
    let written = time.parse::<jiff::Timestamp>().unwrap().as_second();
    assert!((before - 1..before + 60).contains(&written), "{time}");
    let (_, clock) = time
        .strip_suffix("+05:30")
        .unwrap()
        .split_once('T')
        .unwrap();
    let shown = read_in_india(&[]);
    assert!(
        shown.contains(&format!("{clock} Ann (you) offers")),
        "{shown}"
    );
    assert!(shown.ends_with(name), "{shown}");

    cat.ok(&post);
    ben.fails(&["group", "get", "family", name], 2, "several members");
}

#[test]
fn a_posted_folder_with_a_link_names_the_flag_that_leaves_it_out() {
    let [ann, ben, _cat] = family();
    let folder = format!("{}/trip", ann.dir.text());
    std::fs::create_dir(&folder).unwrap();
    std::fs::write(format!("{folder}/photo"), "sea").unwrap();
    std::os::unix::fs::symlink("photo", format!("{folder}/best")).unwrap();
    let post = ["group", "post", "family", "--file", &folder, "--wait", "60"];
    ann.fails(&post, 2, "--skip-unsendable");
    let (code, _, err) = ann.dir.run(&[&post[..], &["--skip-unsendable"]].concat());
    assert!(code == 0 && err.contains("best is a link"), "{err}");
    let fetched = ben.ok(&["group", "get", "family", "trip", "--into", ben.dir.text()]);
    assert_eq!(std::fs::read_dir(&fetched).unwrap().count(), 1);
    assert_eq!(std::fs::read(format!("{fetched}/photo")).unwrap(), b"sea");
}

#[test]
fn a_group_is_handed_over_on_request_and_when_its_owner_leaves() {
    let [ann, ben, cat] = family();
    ann.ok(&["group", "admin", "family", "Ben", "--owner"]);
    ann.ok(&["group", "leave", "family"]);
    wait_for("the handover", || {
        let members = ben.ok(&["group", "members", "family"]);
        members.contains("owner    Ben (you)") && !members.contains("Ann")
    });
    let promote = ["group", "admin", "family", cat.node.address()];
    ben.ok(&promote);
    // The flag is accepted, and has no effect.
    ben.ok(&[&promote[..], &["--force"]].concat());
    let (code, _, err) = ben.dir.run(&["group", "leave", "family"]);
    assert!(code == 0 && err.contains("is the owner now"), "{err}");
    wait_for("the second handover", || {
        cat.ok(&["group", "members", "family"]) == "owner    Cat (you)"
    });
}

#[test]
fn each_command_says_whom_it_waits_for() {
    let [ann, ben, cat] = family();
    let path = format!("{}/plan", ann.dir.text());
    std::fs::write(&path, "plan").unwrap();
    ann.ok(&["group", "post", "family", "--file", &path, "--wait", "60"]);
    ann.ok(&["group", "create", "club"]);
    ann.ok(&["group", "invite", "club", "Ben"]);
    wait_for("the invitation", || {
        ben.ok(&["group", "list"]).contains("club")
    });
    drop(ann);
    drop(cat);

    let (code, out, _) = ben
        .dir
        .run(&["group", "post", "family", "hi", "--wait", "0"]);
    assert!(
        code == 3 && out.contains("has reached nobody") && !out.contains("proven"),
        "{out}"
    );
    let commands: [&[&str]; 3] = [
        &["group", "post", "family", "hi"],
        &["group", "get", "family", "plan", "--into", ben.dir.text()],
        &["group", "accept", "club"],
    ];
    std::thread::scope(|scope| {
        for command in commands {
            let dir = &ben.dir;
            scope.spawn(move || {
                let note = first_note(dir, command);
                assert!(
                    note.contains("waiting for") && note.contains("Ann"),
                    "{command:?}: {note}"
                );
            });
        }
    });
}

#[test]
fn an_inviter_sees_which_invitation_was_dropped() {
    let ben = Person::new("ben", &[]);
    let stranger = Person::new("stranger", &["--seed", &ben.node.peer]);
    for group in ["first", "second", "third", "fourth", "fifth"] {
        stranger.ok(&["group", "create", group]);
        stranger.ok(&["group", "invite", group, ben.node.address()]);
        wait_for("the invitation", || {
            ben.ok(&["group", "list"]).contains(group)
        });
    }
    wait_for("the news", || {
        let (_, _, err) = stranger.dir.run(&["group", "list"]);
        err.contains("has dropped yours")
    });
    assert!(
        stranger
            .ok(&["group", "members", "first"])
            .contains("dropped  ")
    );
}
