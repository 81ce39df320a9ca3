//! `tom mcp`

use std::io::Write;
use std::net::TcpStream;

use serde_json::{Value, json};
use tom::api::Code;

use super::{Person, Running, pair};
use crate::common::{Dir, LOCAL, SOMEBODY, wait_for};
use crate::local_api::Api;

/// The code of a tool's answer, which must be a failure with a text for people and a cause for programs.
fn failure_code(answer: &Value) -> String {
    assert_eq!(answer["result"]["isError"], true, "{answer}");
    let block = |at: usize| answer["result"]["content"][at]["text"].as_str().unwrap();
    assert!(!block(0).is_empty(), "{answer}");
    let cause: Value = serde_json::from_str(block(1)).unwrap();
    let code = Code::from_name(cause["code"].as_str().unwrap()).unwrap();
    assert_eq!(cause, json!({ "code": code, "retry": code.may_retry() }));
    code.name().to_owned()
}

#[test]
fn a_message_stays_until_a_client_has_named_it() {
    let (ann, ben) = pair();
    let sender = ann.start(&["mcp"]).initialized();
    assert_eq!(
        sender.result("trace", json!({ "to": "ben" }))["delivered"],
        true
    );
    for text in ["one", "two"] {
        assert_eq!(
            sender.result("send", json!({ "to": "ben", "text": text }))["delivered"],
            true
        );
    }
    // Each call has a process of its own, which is then killed.
    let receive = |arguments| {
        ben.start(&["mcp"])
            .initialized()
            .result("receive", arguments)["messages"]
            .take()
    };
    let both = receive(json!({ "wait_s": 30 }));
    assert_eq!(
        (&both[0]["untrusted_text"], &both[0]["name"]),
        (&json!("one"), &json!("ann"))
    );
    assert_eq!(receive(json!({ "wait_s": 30 }))[0], both[0]);
    let rest = receive(json!({ "handled": [both[0]["key"]], "wait_s": 30 }));
    assert_eq!(rest[0]["untrusted_text"], "two");
    assert_eq!(
        receive(json!({ "handled": [rest[0]["key"]], "wait_s": 1 })),
        json!([])
    );
    assert_eq!(receive(json!({})), json!([]));
    let peers = sender.result("peers", json!({}));
    assert_eq!(
        (&peers["peers"][0]["name"], &peers["peers"][0]["linked"]),
        (&json!("ben"), &json!(true))
    );
}

#[test]
fn a_message_that_a_client_skips_stays_and_hides_no_later_one() {
    let (ann, ben) = pair();
    let long = "x".repeat(40_000);
    ann.sends(&ben, [&long, "short"]);
    let mcp = ben.start(&["mcp"]).initialized();
    let receive = |arguments| mcp.result("receive", arguments)["messages"].take();
    let skip = [receive(json!({ "wait_s": 30 }))[0]["key"].take()];
    let later = receive(json!({ "skip": skip, "wait_s": 30 }));
    assert_eq!(later[0]["untrusted_text"], "short");
    wait_for("the later one to leave", || {
        receive(json!({ "handled": [later[0]["key"]] }));
        crate::common::status(&ben.dir)["waiting"] == 1
    });
    assert_eq!(ben.takes(1), [long]);
}

#[test]
fn a_request_that_cannot_be_parsed_gets_an_error_with_its_id() {
    let ann = Person::new("ann", &[]);
    let mcp = ann.start(&["mcp"]).initialized();
    let deep = format!("{}{}", "[".repeat(10_000), "]".repeat(10_000));
    for value in [&deep, r#""\ud800""#, "1e999"] {
        let rest = format!(r#""jsonrpc":"2.0","method":"ping","params":{{"a":{value}}}"#);
        mcp.put(format_args!("{{{rest}}}"));
        mcp.put(format_args!(r#"{{{rest},"id":"odd"}}"#));
        let answer = mcp.next().unwrap();
        assert!(
            answer["id"] == "odd" && answer["error"]["code"] == -32600,
            "{answer}"
        );
    }
    assert_eq!(mcp.request("ping", json!({}))["result"], json!({}));
}

#[test]
fn its_own_node_reports_no_delivery_without_a_proof_and_ends_with_stdin() {
    let dir = Dir::new("alone");
    let mut mcp = Running::start(&dir, &[&["mcp", "--closed"], &LOCAL[..]].concat()).initialized();
    let sent = mcp.result("send", json!({ "to": SOMEBODY, "text": "hi", "wait_s": 0 }));
    assert_eq!(sent["delivered"], false);
    assert_eq!(
        mcp.result("status", json!({}))["outbox"][0]["id"],
        sent["id"]
    );
    assert_eq!(mcp.call("send_file", json!({}))["error"]["code"], -32602);
    drop(mcp.process.stdin.take());
    assert_eq!(mcp.exit_code(), Some(0));
}

#[test]
fn a_failed_tool_names_its_cause_by_a_code() {
    let ann = Person::new("ann", &[]);
    let shared = Dir::new("shared");
    std::fs::create_dir_all(shared.path()).unwrap();
    let mcp = ann.start(&["mcp", "--files", shared.text()]).initialized();
    let code = |tool, arguments| failure_code(&mcp.call(tool, arguments));
    let send = |to: Value, text: &str| code("send", json!({ "to": to, "text": text }));
    let long = "x".repeat(130_000);

    assert_eq!(send(json!(7), "hi"), "unreadable");
    assert_eq!(send(json!("nobody"), "hi"), "invalid");
    assert_eq!(send(json!(SOMEBODY), ""), "invalid");
    assert_eq!(send(json!(SOMEBODY), &long), "too_large");
    let long_call = json!({ "target": format!("{SOMEBODY}/echo"), "text": long });
    assert_eq!(code("call_service", long_call), "too_large");
    assert_eq!(code("get_file", json!({ "transfer": "00" })), "not_found");
    assert_eq!(mcp.result("status", json!({}))["outbox"], json!([]));

    drop(ann.node);
    assert_eq!(code("status", json!({})), "node_stopped");
}

#[test]
fn a_described_service_that_fails_passes_its_code_on() {
    let ann = Person::new("ann", &[]);
    let mut provider = Api::unix(&ann.dir);
    let serve = json!({ "do": "serve", "service": "crash", "description": "Crashes." });
    assert_eq!(provider.ask(serve)["ok"], true);
    let mcp = ann.start(&["mcp"]).initialized();
    let answer = std::thread::scope(|scope| {
        // The handler hangs up without a reply.
        let accept = json!({ "do": "accept", "service": "crash" });
        scope.spawn(|| Api::unix(&ann.dir).ask(accept));
        mcp.call("crash", json!({}))
    });
    assert_eq!(failure_code(&answer), "aborted");
}

#[test]
fn a_slow_call_is_answered_after_stdin_has_ended() {
    let dir = Dir::new("drains");
    let mut mcp = Running::start(&dir, &[&["mcp", "--closed"], &LOCAL[..]].concat()).initialized();
    let params = json!({ "name": "receive", "arguments": { "wait_s": 7 } });
    mcp.put(json!({ "jsonrpc": "2.0", "id": 7, "method": "tools/call", "params": params }));
    drop(mcp.process.stdin.take());
    let answer = mcp.next().unwrap();
    assert_eq!(answer["result"]["structuredContent"]["messages"], json!([]));
    assert_eq!(mcp.exit_code(), Some(0));
}

#[test]
fn a_described_service_is_a_tool_and_others_call_it() {
    let (ann, ben) = pair();
    let schema = json!({ "type": "object", "properties": { "n": { "type": "integer" } } });
    ann.echo(json!({
        "service": "echo", "description": "Echoes.", "input_schema": schema.to_string(),
        "allow": [ben.node.address()], "list": true, "tags": ["eu"],
    }));
    ann.echo(json!({ "service": "undescribed" }));
    let own = ann.start(&["mcp"]).initialized();
    assert_eq!(own.tool_names()[15..], ["echo"]);
    assert_eq!(own.tools()[15]["inputSchema"], schema);
    assert_eq!(own.result("echo", json!({ "n": 1 })), json!({ "n": 1 }));

    let other = ben.start(&["mcp"]).initialized();
    let found = json!([{ "address": ann.node.address(), "untrusted_tags": ["eu"] }]);
    wait_for("the entry", || {
        other.result("find_service", json!({ "service": "echo" }))["providers"] == found
    });
    let call = |target| other.result("call_service", json!({ "target": target, "text": "hi" }));
    assert_eq!(call("ann/echo")["untrusted_text"], "hi");
    assert_eq!(call("ann/undescribed")["outcome"], "refused");
}

#[test]
fn files_move_between_the_named_folders_and_no_others() {
    let (ann, ben) = pair();
    let root = Dir::new("files");
    let path = |name: &str| format!("{}/{name}", root.text());
    for folder in ["out/linked", "in"] {
        std::fs::create_dir_all(path(folder)).unwrap();
    }
    for file in ["private", "out/note"] {
        std::fs::write(path(file), file).unwrap();
    }
    std::os::unix::fs::symlink(path("private"), path("out/linked/link")).unwrap();
    let sender = ann.start(&["mcp", "--files", &path("out")]).initialized();
    for outside in ["../private", &path("private"), "linked/link", "linked", "."] {
        let answer = sender.call("send_file", json!({ "to": "ben", "path": outside }));
        assert_eq!(failure_code(&answer), "invalid");
        assert!(answer.to_string().contains("shared folder"), "{answer}");
    }
    sender.result("send_file", json!({ "to": "ben", "path": "note" }));
    let recipient = ben.start(&["mcp", "--files", &path("in")]).initialized();
    let first = |mcp: &Running| mcp.result("transfers", json!({}))["transfers"][0].clone();
    wait_for("the offer", || {
        first(&recipient)["untrusted_name"] == "note"
    });
    recipient.result("get_file", json!({ "transfer": first(&recipient)["id"] }));
    wait_for("the file", || first(&sender)["state"] == "done");
    assert_eq!(
        std::fs::read_to_string(path("in/note")).unwrap(),
        "out/note"
    );
}

#[test]
fn a_model_takes_no_hidden_file() {
    let (ann, ben) = pair();
    let [out, shared] = ["out", "shared"].map(Dir::new);
    for folder in [&out, &shared] {
        std::fs::create_dir_all(folder.path()).unwrap();
    }
    let settings = format!("{}/.mcp.json", out.text());
    std::fs::write(&settings, "{}").unwrap();
    ann.ok(&["send", "ben", "--file", &settings, "--no-wait"]);
    let mcp = ben.start(&["mcp", "--files", shared.text()]).initialized();
    let offer = || mcp.result("transfers", json!({}))["transfers"][0].clone();
    wait_for("the offer", || offer()["state"] == "offered");
    let answer = mcp.call("get_file", json!({ "transfer": offer()["id"] }));
    assert_eq!(failure_code(&answer), "not_permitted");
    assert!(answer.to_string().contains("hidden"), "{answer}");
    assert_eq!(offer()["state"], "offered");
}

#[test]
fn http_takes_the_secret_and_its_own_host_and_origin() {
    let ann = Person::new("ann", &[]);
    let (_mcp, ready) = ann.ready(&["mcp", "--http", "0"]);
    let url = ready["url"]
        .as_str()
        .unwrap()
        .strip_prefix("http://")
        .unwrap();
    let (at, token) = url.split_once("/mcp/").unwrap();
    let status = |path: &str, host: &str, header: &str| {
        let body = r#"{"jsonrpc":"2.0","id":1,"method":"ping"}"#;
        let mut socket = TcpStream::connect(at).unwrap();
        let request = format!(
            "POST {path} HTTP/1.1\r\nHost: {host}\r\n{header}Connection: close\r\nContent-Type: application/json\r\n\
             Accept: application/json, text/event-stream\r\nContent-Length: {}\r\n\r\n{body}",
            body.len()
        );
        socket.write_all(request.as_bytes()).unwrap();
        std::io::read_to_string(socket).unwrap()[9..12].to_owned()
    };
    let path = format!("/mcp/{token}");
    assert_eq!(status(&path, at, ""), "200");
    assert_eq!(
        status("/mcp", at, &format!("Authorization: Bearer {token}\r\n")),
        "200"
    );
    for wrong in ["/mcp", "/mcp/", &path[..path.len() - 1]] {
        assert_eq!(status(wrong, at, "Authorization: Bearer wrong\r\n"), "403");
    }
    assert_eq!(status(&path, "other.example", ""), "403");
    assert_eq!(status(&path, at, "Origin: http://other.example\r\n"), "403");
}

#[test]
fn only_tools_that_tell_other_nodes_nothing_are_marked_as_read_only() {
    let ann = Person::new("ann", &[]);
    let tools = ann.start(&["mcp"]).initialized().tools();
    let mut marked: Vec<&str> = tools
        .iter()
        .filter(|tool| tool["annotations"]["readOnlyHint"] == true)
        .map(|tool| tool["name"].as_str().unwrap())
        .collect();
    marked.sort_unstable();
    let local = [
        "groups",
        "members",
        "peers",
        "proofs",
        "read_posts",
        "status",
    ];
    assert_eq!(marked, local);
}
