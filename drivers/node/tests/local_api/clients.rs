//! Clients that are idle, gone or too many cost little and block nobody.
#![cfg(target_os = "linux")]

use std::io::{BufRead, BufReader, Write};
use std::net::{Shutdown, TcpStream};
use std::os::unix::net::UnixStream;

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use serde_json::json;

use super::{Api, send, start};
use crate::common::{Dir, Node, SOMEBODY, wait_for};

fn open_files(node: &Node) -> usize {
    std::fs::read_dir(format!("/proc/{}/fd", node.process.id()))
        .unwrap()
        .count()
}

#[test]
fn clients_that_have_gone_keep_no_files() {
    let dir = Dir::new("gone");
    let node = start(&dir, &[]);
    let before = open_files(&node);
    let waits = [
        json!({ "do": "events" }),
        json!({ "do": "broadcasts" }),
        send(SOMEBODY, "00", u64::MAX),
    ];
    for request in waits.iter().cycle().take(90) {
        assert!(Api::unix(&dir).ask(request.clone())["error"].is_null());
    }
    wait_for("the files to be closed", || open_files(&node) < before + 10);
}

#[test]
fn a_client_may_close_its_input_and_go_on_reading() {
    let dir = Dir::new("half");
    let _node = start(&dir, &[]);
    let mut socket = UnixStream::connect(dir.path().join("control")).unwrap();
    writeln!(socket, r#"{{"do":"events"}}"#).unwrap();
    socket.shutdown(Shutdown::Write).unwrap();
    let mut lines = BufReader::new(socket).lines().map(Result::unwrap);
    assert!(lines.next().unwrap().contains("listening"));
    let mut api = Api::unix(&dir);
    let id = api.ask(json!({ "do": "submit", "to": SOMEBODY, "hex": "00" }))["id"].clone();
    api.ask(json!({ "do": "recall", "id": id }));
    assert!(lines.any(|line| line.contains("expired")));
}

#[test]
fn a_program_that_leaks_connections_loses_its_own() {
    let limit = getrlimit(Resource::Nofile);
    let current = limit.maximum.map(|most| most.min(8_192)).max(limit.current);
    setrlimit(Resource::Nofile, Rlimit { current, ..limit }).unwrap();
    let dir = Dir::new("leak");
    let node = start(&dir, &[]);
    let mut quiet = Api::unix(&dir);
    let mut leaked: Vec<Api> = (0..1_200)
        .map(|_| {
            let mut api = Api::unix(&dir);
            assert_eq!(api.ask(json!({ "do": "events" }))["listening"], true);
            api
        })
        .collect();
    assert_eq!(leaked[0].next(), None);
    assert_eq!(quiet.ask(json!({ "do": "version" }))["api"], 7);
    assert!(open_files(&node) < 1_100);
}

#[test]
fn silent_connections_do_not_hold_up_the_metrics() {
    let dir = Dir::new("scrape");
    let node = start(&dir, &["--metrics", "127.0.0.1:0"]);
    let connect = |_| TcpStream::connect(node.ready["metrics"].as_str().unwrap()).unwrap();
    let [_silent @ .., earlier, latest] = [(); 40].map(connect);
    // Had the latest waited for its turn, the earlier one would have run out of time.
    for mut socket in [latest, earlier] {
        write!(socket, "GET /metrics HTTP/1.1\r\n\r\n").unwrap();
        assert!(
            BufReader::new(socket)
                .lines()
                .next()
                .unwrap()
                .unwrap()
                .contains("200 OK")
        );
    }
}

#[test]
fn a_send_that_waits_for_room_holds_up_no_other_recipient() {
    let [dir, other] = ["absent", "friend"].map(Dir::new);
    let node = start(&dir, &["--no-store"]);
    let friend = start(&other, &["--peer", &node.peer]);
    let long = "00".repeat(60_000);
    let (mut filler, submit) = (
        Api::unix(&dir),
        json!({ "do": "submit", "to": SOMEBODY, "hex": long }),
    );
    let accepted = (0..200)
        .take_while(|_| filler.ask(submit.clone())["error"].is_null())
        .count();
    assert!((134..200).contains(&accepted), "{accepted}");
    filler.put(send(SOMEBODY, &long, 0));
    let mut api = Api::unix(&dir);
    api.put(send(friend.address(), "00", 200_000));
    api.until("delivered", true);
}
