//! Commands that run for long outlive a restart of their node, and say what they wait for.

use std::io::{Read, Write};

use serde_json::json;

use super::tunnel::{dial, echo_server};
use super::{Logged, Person, pair, terminate};
use crate::common::{Node, SOMEBODY, wait_for_link};

#[test]
fn a_subscriber_prints_no_replayed_publication_twice() {
    let (ann, mut ben) = pair();
    // It keeps Ann's publications for the replay.
    let _own = Logged::start(&ann.dir, "sub", &["sub", "news"]);
    let sub = Logged::start(&ben.dir, "sub", &["sub", "news"]);
    let publish_and_read = |text: &str| {
        ann.ok(&["pub", "news", text, "--wait", "60"]);
        let line = sub.command.next().unwrap();
        let said = [
            &line["text"],
            &line["late"],
            &line["missed"],
            &line["cursor"],
        ];
        assert_eq!(json!(said), json!([text, false, 0, null]));
    };
    publish_and_read("before");
    ben.node.process.kill().unwrap();
    ben.node.process.wait().unwrap();
    let flags = ["--listen", "127.0.0.1:0", "--no-lan", "--seed"];
    ben.node = Node::start(&ben.dir, &[&flags[..], &[&ann.node.peer]].concat());
    sub.wait_for("the node is back", 1);
    publish_and_read("after");
}

#[test]
fn commands_outlive_a_node_that_is_stopped_or_killed() {
    let (ann, mut ben) = pair();
    let own_server = [env!("CARGO_BIN_EXE_tom"), "--data", ann.dir.text(), "mcp"];
    let _port = ann.ready(&["expose", &echo_server(), "--as", "echo", "--allow", "ben"]);
    let share = ["mcp", "serve", "node", "--allow", "ben", "--"];
    let _server = ann.ready(&[&share[..], &own_server].concat());

    let start = |name: &str, args: &[&str]| Logged::start(&ben.dir, name, args);
    let expose = start(
        "expose",
        &["expose", &echo_server(), "--as", "echo", "--allow", "ann"],
    );
    let serve = start(
        "serve",
        &["mcp", "serve", "cat", "--allow", "ann", "--", "cat"],
    );
    let connect = start("connect", &["connect", "ann/echo", "--listen", "0"]);
    let bot = start("bot", &["bot", "--allow", "ann"]);
    let sub = start("sub", &["sub", "news"]);
    let mcp = start("mcp", &["mcp"]);
    let remote = start("remote", &["mcp", "connect", "ann/node"]);
    let [_, _, listening, _] =
        [&expose, &serve, &connect, &bot].map(|one| one.command.next().unwrap());
    for client in [&mcp, &remote] {
        client.command.initialize();
        client
            .command
            .put(json!({ "jsonrpc": "2.0", "method": "notifications/initialized" }));
        client.command.result("status", json!({}));
    }
    sub.wait_for("waiting for another node", 1);
    let all = [&expose, &serve, &connect, &bot, &sub, &mcp, &remote];

    for round in 1..=2 {
        if round == 1 {
            terminate(&ben.node.process);
        } else {
            ben.node.process.kill().unwrap();
        }
        ben.node.process.wait().unwrap();
        for command in all {
            command.wait_for("the node has stopped", round);
        }
        let refused = remote.command.request("ping", json!({}));
        assert!(
            refused["error"].to_string().contains("tom node"),
            "{refused}"
        );

        let flags = [
            "--listen",
            "127.0.0.1:0",
            "--no-lan",
            "--seed",
            &ann.node.peer,
        ];
        ben.node = Node::start(&ben.dir, &flags);
        wait_for_link(&ben.dir);
        for command in all {
            command.wait_for("the node is back", round);
        }
        expose.wait_for("serving echo again", round);
        serve.wait_for("serving cat again", round);

        let mut socket = dial(&listening);
        socket.write_all(b"x").unwrap();
        socket.read_exact(&mut [0]).unwrap();
        for target in ["ben/echo", "ben/cat"] {
            let caller = ann.start(&["connect", target]);
            caller.put(7);
            assert_eq!(caller.next(), Some(7.into()));
        }
        assert_eq!(
            mcp.command.result("status", json!({}))["address"],
            ben.node.address()
        );
        assert_eq!(
            remote.command.result("status", json!({}))["address"],
            ann.node.address()
        );
        let text = format!("round {round}");
        ann.ok(&["send", "--wait", "60", "ben", &text]);
        let answers = ann.start(&["listen"]);
        // The bot may answer the last message again, if the node was killed before it had stored its confirmation.
        while answers.next().unwrap()["text"] != *text {}
        ann.ok(&["pub", "news", &text, "--wait", "60"]);
        while sub.command.next().unwrap()["text"] != *text {}
    }
}

#[test]
fn commands_say_whom_they_wait_for_and_that_the_node_has_stopped() {
    let ann = Person::new("ann", &[]);
    let target = format!("{SOMEBODY}/web");
    let mut waiting = [
        Logged::start(&ann.dir, "call", &["call", &target, "--wait", "600"]),
        Logged::start(&ann.dir, "pub", &["pub", "news", "hi", "--wait", "600"]),
    ];
    let connecting = [
        Logged::start(&ann.dir, "connect", &["connect", &target]),
        Logged::start(&ann.dir, "mcp", &["mcp", "connect", &target]),
    ];
    for command in waiting.iter().chain(&connecting) {
        command.wait_for("waiting for", 1);
    }
    terminate(&ann.node.process);
    for command in &mut waiting {
        command.wait_for("the node has stopped", 1);
        assert_eq!(command.command.exit_code(), Some(1));
    }
}

#[test]
fn a_bot_refuses_a_missing_program_at_its_start_and_reads_a_named_port() {
    let (ann, ben) = pair();
    ben.fails(
        &["bot", "--anybody", "--", "no-such-program"],
        1,
        "cannot run",
    );
    ben.ok(&["port", "shout", "--allow", "ann"]);
    let _bot = ben.ready(&[
        "bot",
        "--port",
        "shout",
        "--anybody",
        "--",
        "tr",
        "a-z",
        "A-Z",
    ]);
    ann.ok(&["send", "--wait", "60", "ben", "default"]);
    ann.ok(&["send", "--wait", "60", "ben", "named", "--port", "shout"]);
    assert_eq!(ann.start(&["listen"]).next().unwrap()["text"], "NAMED");
}
