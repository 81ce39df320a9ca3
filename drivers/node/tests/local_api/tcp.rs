//! The token, the limits, and the command as a client over TCP.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use serde_json::json;

use super::{Api, access, auth, send, start};
use crate::common::{Dir, LOCAL, Node, SOMEBODY, wait_for};

#[test]
fn the_token_is_private_and_lasts_for_one_run() {
    let dir = Dir::new("token");
    let file = dir.path().join("api.json");
    drop(start(&dir, &[]));
    let earlier = auth(&dir);
    fs::set_permissions(&file, PermissionsExt::from_mode(0o644)).unwrap();
    let mut node = start(&dir, &[]);
    assert_eq!(node.ready["api"], access(&dir)["address"]);
    assert_eq!(
        fs::metadata(&file).unwrap().permissions().mode() & 0o777,
        0o600
    );
    assert_eq!(Api::unauthenticated(&dir).ask(earlier)["input"], true);
    // Waiting closes its stdin, which stops it.
    assert!(node.process.wait().unwrap().success());
    assert!(!file.exists());
}

#[test]
fn tcp_is_off_by_default() {
    let dir = Dir::new("off");
    drop(start(&dir, &[]));
    let node = Node::start(&dir, &LOCAL);
    assert!(node.ready["api"].is_null());
    assert!(!dir.path().join("api.json").exists());
}

#[test]
fn an_address_outside_loopback_is_wrong_input() {
    // This parses the options of `tom node` and opens no socket.
    let (code, _, err) =
        Dir::new("wide").run(&["service", "install", "--print", "--api", "0.0.0.0:0"]);
    assert!(code == 2 && err.contains("not on loopback"), "{err}");
}

#[test]
fn nothing_is_done_without_the_token() {
    let dir = Dir::new("refused");
    let _node = start(&dir, &[]);
    let access = access(&dir);
    let [token, node_token] = ["token", "node_token"].map(|key| access[key].as_str().unwrap());
    let wrong = ["", &token[..63], &format!("{token}0"), node_token]
        .map(|token| json!({ "do": "auth", "token": token }).to_string());
    let request = send(SOMEBODY, "00", 0).to_string();
    for first in wrong
        .iter()
        .map(String::as_str)
        .chain([&request, "POST / HTTP/1.1\r"])
    {
        let mut api = Api::unauthenticated(&dir);
        api.write(format!("{first}\n{}\n{request}\n", auth(&dir)));
        assert_eq!(api.next().unwrap()["input"], true, "{first}");
        assert_eq!(api.next(), None);
    }
    assert_eq!(Api::tcp(&dir).ask(json!({ "do": "outbox" })), json!([]));
}

#[test]
fn the_first_line_has_at_most_1024_bytes() {
    let dir = Dir::new("first");
    let _node = start(&dir, &[]);
    for length in [1024, 1025] {
        let mut api = Api::unauthenticated(&dir);
        api.write(format!("{:length$}\n", auth(&dir).to_string()));
        assert_eq!(api.next().is_some(), length == 1024);
    }
}

#[test]
fn silent_connections_make_room_for_the_next() {
    let dir = Dir::new("silent");
    let _node = start(&dir, &[]);
    let mut earlier = Api::tcp(&dir);
    let [mut oldest, mut next, _silent @ ..] = [&dir; 32].map(Api::unauthenticated);
    assert_eq!(Api::unix(&dir).ask(json!({ "do": "version" }))["api"], 7);
    Api::tcp(&dir);
    // Had the newcomer waited for a time limit, both would be closed.
    assert!(next.ask(auth(&dir))["node_token"].is_string());
    assert_eq!(oldest.next(), None);
    assert_eq!(earlier.ask(json!({ "do": "version" }))["api"], 7);
}

#[test]
fn client_129_is_refused_until_another_has_gone() {
    let dir = Dir::new("full");
    let _node = start(&dir, &[]);
    let mut clients = [&dir; 128].map(Api::tcp);
    let waits = [
        json!({ "do": "events" }),
        json!({ "do": "listen", "confirm": true }),
        json!({ "do": "follow", "to": SOMEBODY, "hex": "00", "trace": false }),
        send(SOMEBODY, "00", u64::MAX),
    ];
    for (client, request) in clients.iter_mut().zip(waits) {
        assert_eq!(Api::unauthenticated(&dir).ask(auth(&dir))["input"], false);
        assert!(client.ask(request)["error"].is_null());
        wait_for("a free place", || {
            *client = Api::unauthenticated(&dir);
            client.ask(auth(&dir))["node_token"].is_string()
        });
    }
}

#[test]
fn the_command_sends_and_receives_over_tcp() {
    let [dir, other, empty] = ["served", "other", "empty"].map(Dir::new);
    let node = start(&dir, &[]);
    let sender = start(&other, &["--peer", &node.peer]);
    let run = |dir: &Dir, args: &[&str]| {
        let file = format!("--api-file={}/api.json", dir.text());
        let (code, out, err) = empty.run(&[&[&*file], args].concat());
        assert_eq!(code, 0, "{err}");
        out.trim().to_owned()
    };
    assert_eq!(run(&dir, &["id"]), node.address());
    assert!(run(&dir, &["status"]).contains(node.address()));
    run(&other, &["send", "--wait", "200", node.address(), "hi"]);
    assert_eq!(
        run(&dir, &["listen", "--count", "1"]),
        format!("{}: hi", sender.address())
    );
    assert!(!empty.path().join("identity").exists());
}

#[test]
fn the_command_sends_nothing_with_a_bad_access_file() {
    let [dir, empty] = ["served", "empty"].map(Dir::new);
    let _node = start(&dir, &[]);
    let file = format!("{}/copy.json", dir.text());
    for (field, mode, why) in [
        ("token", 0o600, "the token is wrong"),
        ("node_token", 0o600, "another program"),
        ("address", 0o600, "not a file that"),
        ("unknown", 0o640, "chmod 600"),
    ] {
        let mut copy = access(&dir);
        copy[field] = "0".repeat(64).into();
        fs::write(&file, copy.to_string()).unwrap();
        fs::set_permissions(&file, PermissionsExt::from_mode(mode)).unwrap();
        let (code, _, err) = empty.run(&["--api-file", &file, "send", SOMEBODY, "hi"]);
        assert!(code != 0 && err.contains(why), "{err}");
    }
    assert_eq!(Api::unix(&dir).ask(json!({ "do": "outbox" })), json!([]));
    assert!(!empty.path().join("identity").exists());
}
