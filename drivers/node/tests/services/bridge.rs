//! `tom mcp serve` and `tom mcp connect`

use std::io::Write;

use serde_json::json;

use super::{Person, Running, pair};
use crate::common::{tom, wait_for};

/// Shares a server that sends back each line, and so shows what has reached it. It has a child, as launchers do.
fn share_mirror(owner: &Person, flags: &[&str]) -> Running {
    let script = "sleep 100 >/dev/null & echo $! >>\"$0\"/started; exec cat";
    let command = ["--", "sh", "-c", script, owner.dir.text()];
    owner
        .ready(&[&["mcp", "serve", "mirror"], flags, &command].concat())
        .0
}

/// For each server that was started, whether its child still runs.
fn started(owner: &Person) -> Vec<bool> {
    let ids = std::fs::read_to_string(owner.dir.path().join("started")).unwrap_or_default();
    ids.lines().map(super::is_running).collect()
}

fn assert_refused(mut client: Running, words: &str) {
    let answer = client.initialize();
    assert!(
        answer["error"]["message"].as_str().unwrap().contains(words),
        "{answer}"
    );
    client.exit_code();
}

#[test]
fn no_process_starts_without_permission_and_each_ends_with_its_stream() {
    let (ann, ben) = pair();
    let _shared = share_mirror(&ann, &["--right", "0=a"]);
    assert_refused(ben.start(&["mcp", "connect", "ann/mirror"]), "not open");
    let connect = |grant: &str| ben.start(&["mcp", "connect", "ann/mirror", "--grant", grant]);
    assert_refused(
        connect(&ann.ok(&["grant", "ben", "mirror", "--right", "1"])),
        "no tool",
    );
    assert!(started(&ann).is_empty());

    let grant = ann.ok(&["grant", "ben", "mirror"]);
    let mut clients: Vec<Running> = (0..4).map(|_| connect(&grant)).collect();
    for client in &clients {
        assert_eq!(
            client.request("resources/list", json!({}))["method"],
            "resources/list"
        );
    }
    assert_refused(connect(&grant), "too many");
    assert_eq!(started(&ann), [true; 4]);
    drop(clients.pop());
    wait_for("a server's end", || started(&ann).contains(&false));
    assert_eq!(connect(&grant).initialize()["method"], "initialize");
    ann.ok(&["revoke", &grant]);
    assert_eq!(clients[0].exit_code(), Some(1));
    wait_for("the end of all", || started(&ann) == [false; 5]);
}

#[test]
fn a_character_that_a_server_logs_in_two_parts_stays_whole() {
    let (ann, ben) = pair();
    let (log, mut command) = (ann.dir.path().join("server.log"), tom());
    command.stderr(std::fs::File::create(&log).unwrap());
    let script = r"printf 'caf\303' >&2; read -r _; printf '\251!' >&2; exec cat";
    let serve = [
        "mcp", "serve", "logs", "--allow", "ben", "--", "sh", "-c", script,
    ];
    let shared = Running::spawn(command, &ann.dir, &serve);
    shared.next().unwrap();
    let client = ben.start(&["mcp", "connect", "ann/logs"]);
    let is_logged = |text| std::fs::read_to_string(&log).unwrap().contains(text);
    wait_for("the first part", || is_logged("caf"));
    client.put(json!({ "id": 1, "method": "ping" }));
    wait_for("the whole character", || is_logged("café!"));
}

#[test]
fn only_checked_fields_of_allowed_requests_reach_the_server() {
    let (ann, ben) = pair();
    let _shared = share_mirror(&ann, &["--allow", "ben:a,b"]);
    let client = ben.start(&["mcp", "connect", "ann/mirror"]);
    let answer = |line: &str| {
        client.put(line);
        client.next().unwrap()
    };
    let passed = json!({ "id": 1, "method": "tools/call", "params": { "name": "a" } });
    assert_eq!(
        answer(
            r#"{"id":1,"method":"tools/call","Method":"x","params":{"name":"c","name":"a","Name":"c"}}"#
        ),
        passed
    );
    for (line, code) in [
        (
            r#"{"id":1,"method":"tools/call","params":{"name":"c"}}"#,
            -32602,
        ),
        (r#"{"id":1,"method":"tools/call","params":["a"]}"#, -32602),
        (r#"{"id":1,"method":"resources/read"}"#, -32601),
        (r#"{"id":1,"method":["ping"]}"#, -32601),
        (r#"[{"id":1,"method":"ping"}]"#, -32600),
        ("{", -32700),
    ] {
        assert_eq!(answer(line)["error"]["code"], code, "{line}");
    }
    let _or_cut_off = client
        .process
        .stdin
        .as_ref()
        .unwrap()
        .write_all(&vec![b' '; (4 << 20) + 1]);
    // The mirror has never answered the first request.
    assert_eq!(client.next().unwrap()["error"]["code"], -31000);
    assert_eq!(client.next(), None);
}

#[test]
fn a_right_stands_for_some_tools_of_the_nodes_own_server() {
    let (ann, ben) = pair();
    let rights = [
        "mcp",
        "serve",
        "node",
        "--right",
        "0=status",
        "--right",
        "3=peers,trace",
        "--right",
        "4=send",
    ];
    let own = [
        "--",
        env!("CARGO_BIN_EXE_tom"),
        "--data",
        ann.dir.text(),
        "mcp",
    ];
    let _shared = ann.ready(&[&rights[..], &own].concat());
    let grant = ann.ok(&["grant", "ben", "node", "--right", "0", "--right", "3"]);
    let mut client = ben
        .start(&["mcp", "connect", "ann/node", "--grant", &grant])
        .initialized();
    assert_eq!(client.tool_names(), ["peers", "status", "trace"]);
    assert_eq!(
        client.result("status", json!({}))["address"],
        ann.node.address()
    );
    assert_eq!(client.call("receive", json!({}))["error"]["code"], -32602);
    drop(client.process.stdin.take());
    assert_eq!(client.exit_code(), Some(0));
}
