//! `tom call`, `tom find`, and grants that are passed on.

use serde_json::{Value, json};

use super::{Person, pair};
use crate::common::{wait_for, wait_for_link};

#[test]
fn each_outcome_of_a_call_has_its_exit_code() {
    let (ann, ben) = pair();
    ann.echo(json!({ "service": "echo", "allow": [ben.node.address()] }));
    assert_eq!(
        ben.ok(&["call", "--wait", "60", "ann/echo", "hello"]),
        "hello"
    );
    let answer: Value =
        serde_json::from_str(&ben.ok(&["--json", "call", "--wait", "60", "ann/echo", "hi"]))
            .unwrap();
    assert_eq!(answer["text"], "hi");
    assert_eq!(answer["provider"], ann.node.address());
    ben.fails(&["call", "ann/other"], 1, "has not run");
    ben.fails(
        &["call", "--wait", "60", "ann/echo", "quit"],
        3,
        "may have run",
    );
}

#[test]
fn the_directory_gives_providers_by_owner_and_tag() {
    let (ann, ben) = pair();
    let owned = format!("echo@{}", ann.node.address());
    ann.echo(json!({ "service": owned, "public": true, "list": true, "tags": ["eu"] }));
    wait_for("the entry", || {
        ben.dir.run(&["find", "echo@ann", "--tag", "eu"]).1 == "ann  eu\n"
    });
    ben.fails(&["find", "echo@ann", "--tag", "us"], 1, "no provider");
    assert_eq!(
        ben.ok(&["call", "--wait", "60", "echo@ann", "hello"]),
        "hello"
    );
    ben.fails(&["call", "unknown"], 1, "anybody can offer");
}

#[test]
fn a_grant_is_passed_on_and_works_only_for_its_holder() {
    let (ann, ben) = pair();
    let cat = Person::new("cat", &["--seed", &ann.node.peer]);
    wait_for_link(&cat.dir);
    ann.echo(json!({ "service": "echo" }));
    let bens = ann.ok(&["grant", "ben", "echo", "--depth", "1"]);
    let cats = ben.ok(&["grant", cat.node.address(), "echo", "--from", &bens]);
    let target = format!("{}/echo", ann.node.address());
    cat.fails(&["call", &target, "--grant", &bens], 1, "has not run");
    assert_eq!(
        cat.ok(&["call", "--wait", "60", &target, "hi", "--grant", &cats]),
        "hi"
    );
    ben.ok(&["revoke", &cats, "--at", "ann"]);
    wait_for("the revocation", || {
        cat.dir
            .run(&["call", &target, "--grant", &cats])
            .2
            .contains("revoked")
    });
}
