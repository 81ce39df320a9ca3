//! The commands and MCP tools for groups and topics, between real nodes. `.ci/steps/groups` adds a larger group.

use std::io::Write;
use std::process::Stdio;

use serde_json::{Value, json};

use crate::common::{Dir, LOCAL, Node, SOMEBODY, tom, wait_for};
use crate::services::{Person, pair};

fn lines(person: &Person, args: &[&str]) -> Vec<Value> {
    let out = person.ok(&[&["--json"], args].concat());
    let parse = |line| serde_json::from_str(line).unwrap();
    out.lines().map(parse).collect()
}

fn texts(person: &Person) -> Vec<Value> {
    let posts = lines(person, &["group", "read", "club"]);
    posts.iter().map(|post| post["text"].clone()).collect()
}

/// The exit code and stdout of a command with this input.
fn fed(person: &Person, args: &[&str], input: &str) -> (i32, String) {
    let mut command = tom();
    command.args(["--data", person.dir.text()]).args(args);
    let mut process = command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    process
        .stdin
        .take()
        .unwrap()
        .write_all(input.as_bytes())
        .unwrap();
    let output = process.wait_with_output().unwrap();
    (
        output.status.code().unwrap(),
        String::from_utf8(output.stdout).unwrap(),
    )
}

/// Ann, who owns the group `club`, and Ben, who is invited.
fn invited() -> (Person, Person) {
    let (ann, ben) = pair();
    ann.ok(&["group", "create", "club"]);
    ann.ok(&["group", "invite", "club", "ben"]);
    wait_for("the invitation", || {
        ben.ok(&["group", "list"]).ends_with("invited by ann  club")
    });
    (ann, ben)
}

fn club() -> (Person, Person) {
    let (ann, ben) = invited();
    ben.ok(&["group", "accept", "club", "--wait", "60"]);
    (ann, ben)
}

// Covers: GRP-31
#[cfg(unix)]
#[test]
fn posts_stay_unread_if_the_reader_of_a_pipe_ends_early() {
    let (ann, ben) = club();
    for text in ["one", "two", "three"] {
        ann.ok(&["group", "post", "club", text, "--wait", "60"]);
    }
    let unread = || lines(&ben, &["group", "list"])[0]["unread"].clone();
    let mut command = tom();
    command.args(["--data", ben.dir.text(), "group", "read", "club"]);
    let mut process = command.stdout(Stdio::piped()).spawn().unwrap();
    let mut output = std::io::BufReader::new(process.stdout.take().unwrap());
    std::io::BufRead::read_line(&mut output, &mut String::new()).unwrap();
    drop(output);
    process.wait().unwrap();
    assert_eq!(unread(), 3);
    assert_eq!(texts(&ben).len(), 3);
    assert_eq!(unread(), 0);
}

#[test]
fn members_read_the_same_posts_and_their_text_stays_text() {
    let (ann, ben) = club();
    let posted = ann.ok(&["group", "post", "club", "one", "--wait", "60"]);
    assert!(
        posted.starts_with("proven   ben\n") && posted.contains("is delivered"),
        "{posted}"
    );
    let follower = ann.start(&["group", "read", "club", "--follow"]);
    assert_eq!(follower.next().unwrap()["text"], "one");
    let two = "two\x1b[2J\nann: three";
    assert_eq!(
        fed(&ben, &["group", "post", "club", "-", "--wait", "60"], two).0,
        0
    );
    assert_eq!(follower.next().unwrap()["text"], two);
    assert_eq!([texts(&ann), texts(&ben)], [["one", two]; 2]);
    let shown = ann.ok(&["group", "read", "club"]);
    assert!(
        shown.ends_with(" ben: two\u{fffd}[2J\n         ann: three"),
        "{shown}"
    );
}

// Covers: GRP-31
#[test]
fn a_post_is_unread_until_a_command_has_printed_it() {
    let (ann, ben) = club();
    let is_unread = || {
        let list = ben.ok(&["--json", "group", "list"]);
        list.contains(r#""unread":1"#)
    };
    ann.ok(&["group", "post", "club", "one", "--wait", "60"]);
    // This looks through all posts.
    ben.fails(&["group", "get", "club", "no-such-file"], 2, "is no file");
    assert!(is_unread());
    assert_eq!(texts(&ben), ["one"]);
    assert!(!is_unread());
}

#[test]
fn a_post_is_not_delivered_before_its_proof_and_survives_its_author_being_killed() {
    let (ann, ben) = club();
    let Person { node, dir: bens } = ben;
    drop(node);
    let (code, out, _) = ann.dir.run(&["group", "post", "club", "hi", "--wait", "0"]);
    assert!(
        code == 3 && out.starts_with("not yet  ben\n") && !out.contains("delivered"),
        "{out}"
    );
    let id = out
        .split("post ")
        .nth(1)
        .unwrap()
        .split(' ')
        .next()
        .unwrap();
    let (code, out, _) = ann.dir.run(&["--json", "group", "proofs", "club", id]);
    assert!(code == 3 && out.contains(r#""code":"unproven""#), "{out}");
    let Person { node, dir } = ann;
    drop(node);

    let restart = |dir: Dir, flags: &[&str]| Person {
        node: Node::start(&dir, &[&LOCAL, &["--no-lan"][..], flags].concat()),
        dir,
    };
    let ann = restart(dir, &[]);
    let post = lines(&ann, &["group", "read", "club"])[0]["id"].take();
    let proofs = ["group", "proofs", "club", post.as_str().unwrap()];
    assert_eq!(ann.dir.run(&proofs).0, 3);
    ann.fails(&["group", "leave", "club"], 1, "not proven");
    let ben = restart(bens, &["--seed", &ann.node.peer]);
    let proven = lines(&ann, &[&proofs[..], &["--wait", "120"]].concat());
    assert_eq!(proven[0]["delivered"], true);
    assert_eq!(texts(&ben), ["hi"]);
}

#[test]
fn an_invitation_takes_no_name_from_a_group_and_a_post_for_nobody_is_not_delivered() {
    let (ann, ben) = invited();
    let own = lines(&ben, &["group", "create", "club"])[0]["group"].take();
    let own = own.as_str().unwrap();
    ben.fails(&["group", "read", "other"], 2, "no name or id");
    ben.fails(
        &["group", "post", own, &"x".repeat(16_385)],
        2,
        "16384 bytes",
    );
    let (code, out, _) = ben.dir.run(&["group", "post", "club", "hi"]);
    assert!(code == 3 && out.contains("is for nobody"), "{out}");

    ben.fails(&["group", "accept", "club"], 2, "several groups");
    ben.ok(&["group", "decline", "club"]);
    assert_eq!(texts(&ben), ["hi"]);
    ben.ok(&["group", "create", "club"]);
    ben.fails(&["group", "post", "club", "hi"], 2, "several groups");
    wait_for("the answer", || {
        lines(&ann, &["group", "members", "club"]).len() == 1
    });
}

#[test]
fn only_an_admin_invites_and_a_removed_member_cannot_post() {
    let (ann, ben) = club();
    ben.fails(&["group", "invite", "club", SOMEBODY], 2, "admins");
    ann.ok(&["group", "admin", "club", "ben"]);
    assert!(
        ann.ok(&["group", "members", "club"])
            .contains("admin    ben")
    );
    wait_for("the right", || {
        ben.dir.run(&["group", "invite", "club", SOMEBODY]).0 == 0
    });
    ann.ok(&["group", "admin", "club", "ben", "--remove"]);
    assert!(
        ann.ok(&["group", "members", "club"])
            .contains("member   ben")
    );
    ann.ok(&["group", "remove", "club", "ben"]);
    wait_for("the removal", || {
        lines(&ben, &["group", "list"])[0]["state"] == "left"
    });
    ben.fails(&["group", "post", "club", "hi"], 2, "no member");
    ann.ok(&["group", "leave", "club"]);
    assert_eq!(lines(&ann, &["group", "list"])[0]["state"], "left");
}

#[test]
fn a_posted_file_is_fetched_into_the_named_folder() {
    let (ann, ben) = club();
    let root = Dir::new("posted");
    let [note, into] = ["note", "in"].map(|name| format!("{}/{name}", root.text()));
    std::fs::create_dir_all(&into).unwrap();
    std::fs::write(&note, "minutes").unwrap();
    ann.ok(&["group", "post", "club", "--file", &note, "--wait", "60"]);
    let post = lines(&ben, &["group", "read", "club"]).remove(0);
    assert_eq!(
        (&post["file"]["name"], &post["text"]),
        (&json!("note"), &Value::Null)
    );
    let path = ben.ok(&[
        "group",
        "get",
        "club",
        post["id"].as_str().unwrap(),
        "--into",
        &into,
    ]);
    assert!(path.ends_with("/in/note"), "{path}");
    assert_eq!(std::fs::read_to_string(path).unwrap(), "minutes");
}

#[test]
fn a_chat_in_a_group_posts_its_lines_unless_a_person_has_that_name() {
    let (ann, ben) = club();
    let bens = ben.start(&["chat", "club"]);
    let chat = ["chat", "club", "--wait", "60"];
    assert_eq!(
        fed(&ann, &chat, "hi\n"),
        (0, "  ✓ proven by ben (1 of 1): hi\n".into())
    );
    assert_eq!(bens.next().unwrap()["post"]["text"], "hi");
    bens.put("hello");
    assert_eq!(bens.next().unwrap()["sent"]["delivered"], true);

    ann.ok(&["name", "club", SOMEBODY]);
    assert_eq!(
        fed(&ann, &["chat", "club", "--wait", "0"], "private\n").0,
        3
    );
    assert_eq!(texts(&ann), ["hi", "hello"]);
}

#[test]
fn a_publication_reaches_those_with_the_secret_and_is_never_called_delivered() {
    let (ann, ben) = pair();
    let file = format!("{}/secret", ann.dir.text());
    std::fs::write(&file, "\n").unwrap();
    ann.fails(&["pub", "news", "hi", "--secret-file", &file], 2, "empty");
    std::fs::write(&file, "\u{feff}sesame\r\n").unwrap();
    let reader = ben.start(&["sub", "news", "--secret-file", &file]);
    assert_eq!(ann.dir.run(&["pub", "news", "public", "--wait", "1"]).0, 3);
    let mut command = tom();
    command
        .env("TOM_TOPIC_SECRET", "sesame")
        .args(["--data", ann.dir.text()]);
    let output = command
        .args(["pub", "news", "private", "--wait", "60"])
        .output()
        .unwrap();
    assert_eq!(
        output.stdout,
        b"published; nothing proves that it arrives\n"
    );
    let got = reader.next().unwrap();
    assert_eq!(
        (&got["text"], &got["publisher"]),
        (&json!("private"), &json!(ann.node.address()))
    );
}

#[test]
fn an_owned_topic_takes_publications_only_with_its_owners_grant() {
    let (ann, ben) = pair();
    let reader = ann.start(&["sub", &format!("news@{}", ann.node.address())]);
    ben.fails(&["pub", "news@ann", "without", "--wait", "0"], 2, "grant");
    let for_service = ann.ok(&["grant", "ben", "news"]);
    let publish = [
        "pub",
        "news@ann",
        "no",
        "--wait",
        "0",
        "--grant",
        &for_service,
    ];
    ben.fails(&publish, 2, "grant");
    for purpose in ["--right=0", "--topic"] {
        let grant = ann.ok(&["grant", "ben", "news", purpose]);
        ben.ok(&["pub", "news@ann", &grant, "--grant", &grant, "--wait", "60"]);
        assert_eq!(reader.next().unwrap()["text"], grant);
    }
}

#[test]
fn the_owner_of_a_topic_may_write_its_own_name() {
    let ann = Person::new("ann", &["--name", "Ann"]);
    let ben = Person::new("ben", &["--seed", &ann.node.peer]);
    let reader = ben.start(&["sub", &format!("news@{}", ann.node.address())]);
    ann.ok(&["pub", "news@Ann", "mine", "--wait", "60"]);
    assert_eq!(reader.next().unwrap()["text"], "mine");
}

#[test]
fn an_mcp_client_posts_reads_and_publishes() {
    let (ann, ben) = club();
    let [author, reader] = [&ann, &ben].map(|person| person.start(&["mcp"]).initialized());
    assert_eq!(
        reader.result("groups", json!({}))["groups"][0]["untrusted_name"],
        "club"
    );
    let post = author.result(
        "post",
        json!({ "group": "club", "text": "hi", "wait_s": 50 }),
    );
    assert_eq!(
        (&post["delivered"], &post["proofs"][0]["name"]),
        (&json!(true), &json!("ben"))
    );
    let proofs = json!({ "group": "club", "post": post["id"] });
    assert_eq!(author.result("proofs", proofs.clone()), post);
    assert_eq!(reader.call("proofs", proofs)["result"]["isError"], true);
    let page = reader.result("read_posts", json!({ "group": "club" }));
    assert_eq!(
        (
            &page["posts"][0]["untrusted_text"],
            &page["posts"][0]["name"]
        ),
        (&json!("hi"), &json!("ann"))
    );
    let rest = reader.result(
        "read_posts",
        json!({ "group": "club", "after": page["after"], "wait_s": 1 }),
    );
    assert_eq!(rest, json!({ "posts": [], "after": page["after"] }));

    let subscriber = ben.start(&["sub", "news"]);
    let published = author.result(
        "publish",
        json!({ "topic": "news", "text": "hi", "wait_s": 50 }),
    );
    assert_eq!(published, json!({ "peers": 1 }));
    assert_eq!(subscriber.next().unwrap()["text"], "hi");
}

#[test]
fn an_mcp_client_makes_a_group_and_reads_a_topic() {
    let (ann, ben) = pair();
    let [owner, guest] = [&ann, &ben].map(|person| person.start(&["mcp"]).initialized());
    let change = |action: &str| json!({ "action": action, "group": "club", "who": "ben" });
    let roles = || {
        owner
            .result("members", json!({ "group": "club" }))
            .to_string()
    };
    owner.result("change_group", change("create"));
    owner.result("change_group", change("invite"));
    wait_for("the invitation", || {
        guest.result("groups", json!({}))["groups"][0].is_object()
    });
    guest.result("change_group", change("accept"));
    wait_for("the acceptance", || !roles().contains("invited"));
    owner.result("change_group", change("promote"));
    assert!(roles().contains("admin"));
    assert_eq!(
        owner.result("change_group", change("remove"))["groups"][0]["members"],
        1
    );

    let _publisher = ann.start(&["pub", "news", "hi", "--wait", "60"]);
    let heard = guest.result("read_topic", json!({ "topic": "news", "wait_s": 50 }));
    assert_eq!(heard["publications"][0]["untrusted_text"], "hi");
}
