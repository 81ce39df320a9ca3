//! Joining beside a running node, and what the command says to somebody who is new.

use super::*;
use crate::common::SOMEBODY;

/// Nodes find each other only by what a test tells them.
const ALONE: [&str; 3] = [LOCAL[0], LOCAL[1], "--no-lan"];

fn summary(dir: &Dir) -> String {
    let out = ok(dir, &["status"]);
    let (summary, details) = out.split_once("\n\n").unwrap();
    assert!(details.starts_with("address    tom1"), "{out}");
    summary.into()
}

#[test]
fn naming_by_an_invite_joins_the_running_node_also_after_it_is_killed() {
    let [ann, ben] = ["ann", "ben"].map(Dir::new);
    let _ann_node = Node::start(&ann, &ALONE);
    let ben_node = Node::start(&ben, &ALONE);
    let invite = ok(&ann, &["invite"]);
    for refused in [
        &["node", "--join", &invite][..],
        &["listen", "--join", &invite],
    ] {
        let (code, _, err) = ben.run(refused);
        assert!(code != 0 && err.contains("`tom name NAME INVITE`"), "{err}");
    }
    let two = format!("I am {}, and Ann is {invite}", ok(&ben, &["invite"]));
    let (code, _, err) = ben.run(&["name", "Ann", &two]);
    assert!(code == 2 && err.contains("several people"), "{err}");
    let (code, _, err) = ann.run(&["name", "Ben", &invite]);
    assert!(code == 2 && err.contains("own invite"), "{err}");
    assert_eq!(ok(&ann, &["names"]), "");
    ok(&ben, &["name", "Ann", &format!("Join me: {invite}.")]);
    wait_for("the link", || {
        summary(&ann).starts_with("connected  yes, to 1 node\n")
    });
    drop(ben_node);
    let _ben_node = Node::start(&ben, &ALONE);
    ok(&ben, &["send", "--wait", "60", "Ann", "hello"]);
    assert!(ok(&ann, &["listen", "--count", "1"]).ends_with(": hello"));
}

#[test]
fn naming_by_an_invite_without_a_node_leaves_the_way_for_the_next() {
    let [ann, ben] = ["ann", "ben"].map(Dir::new);
    let _ann_node = Node::start(&ann, &ALONE);
    let invite = ok(&ann, &["invite"]);
    ok(&ben, &[&["name", "Ann", &invite], &ALONE[..]].concat());
    let config = std::fs::read_to_string(ben.path().join("config.toml")).unwrap();
    assert!(config.contains("no-lan = true"), "{config}");
    ok(
        &ben,
        &[&["send", "--wait", "60", "Ann", "hello"], &LOCAL[..]].concat(),
    );
    assert!(ok(&ann, &["listen", "--count", "1"]).ends_with(": hello"));

    let (code, _, err) = ben.run(&["name", "Cat", SOMEBODY, "--contacts-only"]);
    assert!(
        code == 2 && err.contains("leave out --contacts-only"),
        "{err}"
    );
}

#[test]
fn a_waiting_message_and_the_status_name_what_is_missing() {
    let [ann, ben] = ["ann", "ben"].map(Dir::new);
    let send = ["send", "--wait", "1", SOMEBODY, "hi"];
    let (code, _, err) = ben.run(&[&send[..], &LOCAL].concat());
    assert!(code == 3 && err.contains("has no link"), "{err}");

    let _nodes = [&ann, &ben].map(|dir| Node::start(dir, &ALONE));
    let (_, _, err) = ben.run(&send);
    assert!(
        err.contains("has no link") && !err.contains("quantum key"),
        "{err}"
    );
    let alone = summary(&ben);
    for said in [
        "connected  no\n",
        "reachable  only on this machine: nobody outside",
        "waiting    2 outgoing messages (the oldest: this node has no link",
        "to do      join somebody with `tom name NAME INVITE`",
    ] {
        assert!(alone.contains(said), "{alone}");
    }
    assert!(ben.run(&["invite"]).2.contains("nobody outside"));

    ok(
        &ben,
        &["send", "--wait", "60", &ok(&ann, &["invite"]), "hi"],
    );
    let outbox = ok(&ben, &["outbox"]);
    assert!(
        !outbox.contains("no link") && !outbox.contains("quantum key"),
        "{outbox}"
    );
    let unread = summary(&ann);
    assert!(
        unread.contains("1 unread message\nto do      read your"),
        "{unread}"
    );
    ok(&ann, &["listen", "--count", "1"]);
    wait_for("rest", || {
        summary(&ann).ends_with("waiting    nothing\nto do      nothing")
    });
}

#[test]
fn the_status_asks_for_no_invite_once_somebody_absent_is_joined() {
    let [ann, ben] = ["ann", "ben"].map(Dir::new);
    let ann_node = Node::start(&ann, &ALONE);
    let invite = ok(&ann, &["invite"]);
    drop(ann_node);
    let mut ben_node = Node::start(&ben, &ALONE);
    ok(&ben, &["name", "Ann", &invite]);
    ben.run(&["send", "--no-wait", "Ann", "hi"]);
    for _ in ["this run", "the next"] {
        let said = summary(&ben);
        assert!(said.contains("nobody whom it has joined answers"), "{said}");
        assert!(said.contains("to do      wait for those"), "{said}");
        assert!(!said.contains("join somebody"), "{said}");
        drop(ben_node);
        ben_node = Node::start(&ben, &ALONE);
    }
}

#[test]
fn the_status_counts_the_files_that_a_command_has_yet_to_offer() {
    let [ann, ben, files] = ["ann", "ben", "files"].map(Dir::new);
    let _nodes = [&ann, &ben].map(|dir| Node::start(dir, &ALONE));
    std::fs::create_dir_all(files.path()).unwrap();
    let paths: Vec<String> = (0..40).map(|it| format!("{}/{it}", files.text())).collect();
    for path in &paths {
        std::fs::write(path, path).unwrap();
    }
    let invite = ok(&ann, &["invite"]);
    let mut send = tom();
    send.args(["--data", ben.text(), "send", &invite, "--file"]);
    send.args(paths).stderr(std::process::Stdio::null());
    let _sending = Window {
        process: send.spawn().unwrap(),
        dir: files,
    };
    wait_for("the count", || {
        summary(&ben).contains("waiting    32 outgoing files, 8 more if")
    });
}

#[test]
fn a_text_that_names_a_file_gets_a_hint_also_in_a_pipe() {
    let dir = Dir::new("hint");
    let _node = Node::start(&dir, &ALONE);
    let file = format!("{}/identity", dir.text());
    let has_hint = |text: &[&str]| {
        let (code, _, err) = dir.run(&[&["send", "--no-wait", SOMEBODY], text].concat());
        assert_eq!(code, 0, "{err}");
        err.contains("put --file before it")
    };
    assert!(has_hint(&[&file]) && has_hint(&[&file, &format!("{}/", dir.text())]));
    assert!(!has_hint(&["see", &file]) && !has_hint(&["."]));
}
