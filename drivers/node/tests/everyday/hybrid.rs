//! Hybrid encryption, as the command shows it.

use super::*;
use crate::common::SOMEBODY;

fn protection_of_next(dir: &Dir) -> serde_json::Value {
    let line = ok(dir, &["--json", "listen", "--count", "1"]);
    serde_json::from_str::<serde_json::Value>(&line).unwrap()["protection"].take()
}

#[test]
fn a_first_message_is_hybrid_and_so_is_one_after_its_recipient_has_lost_its_store() {
    let [ann, ben] = ["ann", "ben"].map(Dir::new);
    let ann_node = Node::start(&ann, &LOCAL);
    let invite = ok(&ann, &["invite"]);
    let joining = [&LOCAL[..], &["--hybrid-only", "--join", &invite]].concat();
    let ben_node = Node::start(&ben, &joining);
    let address = ben_node.address().to_owned();
    ok(&ann, &["send", "--wait", "60", &address, "first"]);
    assert_eq!(protection_of_next(&ben), "hybrid");
    drop(ben_node);

    let moved = Dir::new("moved");
    tom_host::private_dir(moved.path()).unwrap();
    std::fs::copy(ben.path().join("identity"), moved.path().join("identity")).unwrap();
    let _moved_node = Node::start(&moved, &joining);
    ok(&ann, &["send", "--wait", "30", &address, "second"]);
    assert_eq!(protection_of_next(&moved), "hybrid");

    assert!(ok(&ann, &["unpin", &address]).contains("unpinned"));
    ok(
        &moved,
        &["send", "--wait", "30", ann_node.address(), "third"],
    );
    assert_eq!(protection_of_next(&ann), "hybrid");
}

/// HYB-22.
#[tokio::test]
async fn a_restored_backup_has_the_pins_of_its_contacts_but_no_key() {
    let [old, new, ben, stick] = ["old", "new", "ben", "stick"].map(Dir::new);
    let ben_node = Node::start(&ben, &LOCAL);
    let address = ben_node.address().to_owned();
    let invite = ok(&ben, &["invite"]);
    let old_node = Node::start(&old, &[&LOCAL[..], &["--join", &invite]].concat());
    ok(&old, &["send", "--wait", "30", &address, "first"]);
    ok(&old, &["send", "--wait", "30", &address, "second"]);
    ok(&old, &["stop"]);
    drop((old_node, ben_node));

    let [file, passphrase] =
        ["backup", "passphrase"].map(|name| format!("{}/{name}", stick.text()));
    tom_host::replace(passphrase.as_ref(), "battery staple").unwrap();
    ok(&old, &["backup", &file, "--passphrase-file", &passphrase]);
    ok(&new, &["restore", &file, "--passphrase-file", &passphrase]);

    let builder = tom::Client::builder().listen(LOCAL[1].parse().unwrap());
    let builder = builder.data(new.path()).store(new.path().join("store"));
    let restored = builder.start().await.unwrap();
    let question = tom::api::request::Encryption::new(address.parse().unwrap());
    let pair = restored.request(question).await.unwrap();
    assert!(pair.pinned);
    assert_eq!(pair.protection.0, tom::Protection::Classical);
}

#[test]
fn a_message_that_requires_a_key_says_why_it_waits() {
    let [ann, ben] = ["ann", "ben"].map(Dir::new);
    let _nodes = [&ann, &ben].map(|dir| Node::start(dir, &LOCAL));
    ok(
        &ann,
        &["send", "--wait", "60", &ok(&ben, &["invite"]), "hi"],
    );
    let (code, _, err) = ann.run(&["send", "--require-hybrid", "--wait", "1", SOMEBODY, "hi"]);
    assert_eq!(code, 3, "{err}");
    assert!(err.contains("waits for a post-quantum key"), "{err}");
    assert!(ok(&ann, &["outbox"]).contains("waits for a post-quantum key"));
}

#[test]
fn a_port_requires_a_key_and_the_answer_to_send_names_the_protection() {
    let [ann, ben] = ["ann", "ben"].map(Dir::new);
    let ann_node = Node::start(&ann, &LOCAL);
    ok(&ann, &["port", "vault", "--anybody", "--require-hybrid"]);
    assert_eq!(ok(&ann, &["port"]), "vault  open to anybody; hybrid only");
    let invite = ok(&ann, &["invite"]);
    let _ben_node = Node::start(&ben, &[&LOCAL[..], &["--join", &invite]].concat());
    let send = [
        "--json",
        "send",
        "--port",
        "vault",
        ann_node.address(),
        "hi",
    ];
    let answer: serde_json::Value = serde_json::from_str(&ok(&ben, &send)).unwrap();
    assert_eq!(answer["protection"], "hybrid");
}
