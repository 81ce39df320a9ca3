//! `tom mcp` as MCP clients start it, and what they can take.

use serde_json::{Value, json};

use super::{Logged, Person, Running, pair};
use crate::common::{Dir, LOCAL, fixed_address, status, tom, wait_for};

#[test]
fn clients_that_start_at_once_share_a_node_and_the_last_one_still_has_it() {
    let dir = Dir::new("clients");
    let args = [&["mcp", "--closed"], &LOCAL[..]].concat();
    let starting = [(); 3].map(|()| Running::start(&dir, &args));
    let mut clients = Vec::from(starting.map(Running::initialized));
    let address = clients[0].result("status", json!({}))["address"].take();
    while let Some(mut leaving) = clients.pop() {
        assert_eq!(leaving.result("status", json!({}))["address"], address);
        drop(leaving.process.stdin.take());
        assert_eq!(leaving.exit_code(), Some(0));
    }
}

#[test]
fn a_client_that_takes_over_the_node_obeys_the_settings_file() {
    let dir = Dir::new("successor");
    let first = Logged::start(&dir, "first", &[&["mcp", "--closed"], &LOCAL[..]].concat());
    let instructions = first.command.initialize()["result"]["instructions"].to_string();
    assert!(instructions.contains("new identity"), "{instructions}");
    first.wait_for("new identity", 1);
    let listen = fixed_address().to_string();
    let settings = format!("closed = true\nlisten = \"{listen}\"\n");
    std::fs::write(dir.path().join("config.toml"), settings).unwrap();
    let second = Logged::start(&dir, "second", &["mcp"]);
    let instructions = second.command.initialize()["result"]["instructions"].to_string();
    assert!(!instructions.contains("new identity"), "{instructions}");
    drop(first);
    second.wait_for("runs it now", 1);
    assert_eq!(status(&dir)["listen"], listen);
}

#[test]
fn a_client_without_the_shells_variables_gets_the_shells_identity() {
    for variable in ["TOM_DATA", "XDG_DATA_HOME"] {
        let home = Dir::new("home");
        let bare = || {
            let mut command = tom();
            command.env_clear().env("HOME", home.path());
            command
        };
        let id_in = |folder: &str| {
            let mut id = bare();
            id.env(variable, home.path().join(folder)).arg("id");
            String::from_utf8(id.output().unwrap().stdout).unwrap()
        };
        let own = id_in("own");
        assert_ne!(id_in("of-a-game"), own);
        let mut mcp = bare();
        mcp.args(["mcp", "--closed"]).args(LOCAL);
        let status = Running::of(mcp).initialized().result("status", json!({}));
        assert_eq!(status["address"], own.trim(), "{variable}");
    }
}

#[test]
fn no_tool_has_a_dot_in_its_name_or_the_name_of_another() {
    let ann = Person::new("ann", &[]);
    for service in ["a.b", "a_b", "find.service"] {
        ann.echo(json!({ "service": service, "description": service }));
    }
    let mcp = ann.start(&["mcp"]).initialized();
    let tools = mcp.tools();
    for (name, service) in [
        ("a_b", "a_b"),
        ("a_b_", "a.b"),
        ("find_service_", "find.service"),
    ] {
        let tool = tools.iter().find(|tool| tool["name"] == name).unwrap();
        assert_eq!(tool["description"], service);
    }
    assert_eq!(mcp.call("a_b_", json!({}))["result"]["isError"], false);
    assert!(mcp.call("a.b", json!({}))["error"].is_object());
}

#[test]
fn long_messages_come_in_bounded_parts_and_nothing_of_them_is_lost() {
    let (ann, ben) = pair();
    let long = "é\u{1}".repeat(3_000) + &"x".repeat(20_000);
    for text in [&long, "short"] {
        ann.ok(&["send", "--wait", "60", "ben", text]);
    }
    let mcp = ben.start(&["mcp"]).initialized();
    let receive = |arguments: Value| mcp.result("receive", arguments)["messages"].take();
    let first = receive(json!({ "wait_s": 30 }));
    assert!(first.to_string().len() < 34_000 && first[1].is_null());
    let rest = receive(json!({ "wait_s": 30, "last_bytes": first[0]["omitted_bytes"] }));
    assert!(rest[0]["omitted_bytes"].is_null());
    let parts = [&first, &rest].map(|part| part[0]["untrusted_text"].as_str().unwrap());
    assert!(parts.concat() == long);
    wait_for("the next message", || {
        receive(json!({ "handled": [first[0]["key"]] }))[0]["untrusted_text"] == "short"
    });
}

#[test]
fn a_post_for_nobody_is_not_delivered_and_long_posts_come_in_several_pages() {
    let ann = Person::new("ann", &[]);
    let mcp = ann.start(&["mcp"]).initialized();
    mcp.result(
        "change_group",
        json!({ "action": "create", "group": "alone" }),
    );
    for _ in 0..3 {
        let post = mcp.result(
            "post",
            json!({ "group": "alone", "text": "x".repeat(16_000) }),
        );
        assert!(post["delivered"] == false && post["proofs"] == json!([]));
        let later = mcp.result("proofs", json!({ "group": "alone", "post": post["id"] }));
        assert_eq!(later, post);
    }
    let mut after = json!(0);
    for count in [2, 1, 0] {
        let mut page = mcp.result("read_posts", json!({ "group": "alone", "after": after }));
        assert_eq!(page["posts"].as_array().unwrap().len(), count);
        after = page["after"].take();
    }
}
