//! Offers, invitations and unread messages show in every command that a user leaves open.

use super::Watched;
use crate::common::{Dir, LOCAL, SOMEBODY, wait_for, wait_for_link};
use crate::services::{Person, pair};

fn offer(from: &Person, to: &str, name: &str) {
    let file = format!("{}/{name}", from.dir.text());
    std::fs::write(&file, name).unwrap();
    from.ok(&["send", to, "--no-wait", "--file", &file]);
}

/// The words of the one command that a line suggests.
fn suggested<'a>(text: &'a str, about: &str) -> Vec<&'a str> {
    let line = text.lines().find(|line| line.contains(about)).unwrap();
    let parts: Vec<&str> = line.split('`').collect();
    assert_eq!(parts.len(), 3, "{line}");
    parts[1].split(' ').collect()
}

#[test]
fn earlier_and_later_offers_show_everywhere_with_a_command_that_takes_them() {
    let ben = Person::new("ben", &[]);
    let ann = Dir::new("ann");
    let node = Watched::start(
        &ann,
        &["node", LOCAL[0], LOCAL[1], "--peer", &ben.node.peer],
    );
    wait_for_link(&ben.dir);
    let address = ann.run(&["id"]).1.trim().to_owned();
    offer(&ben, &address, "a `b` $(c).jpg");
    node.wait_for_note("offers \"a 'b' $(c).jpg\"");
    let chat = Watched::start(&ann, &["chat", SOMEBODY]);
    ben.ok(&["send", &address, "hello", "--wait", "60"]);
    node.wait_for_note("1 message waits; read with `tom listen`");
    chat.wait_for_note("1 message waits; read with `tom listen`");
    let listen = Watched::start(&ann, &["listen"]);
    ben.ok(&["group", "create", "the `family`"]);
    ben.ok(&["group", "invite", "the `family`", &address]);

    node.wait_for_note("invites you");
    let status = ann.run(&["status"]).1;
    let get = suggested(&status, "offers");
    let accept = suggested(&status, "invites you");
    for command in [&node, &chat, &listen] {
        command.wait_for_note("invites you");
        let notes = command.printed("stderr");
        assert_eq!(suggested(&notes, "offers"), get);
        assert_eq!(suggested(&notes, "invites you"), accept);
        assert_eq!(notes.matches("offers").count(), 1, "{notes}");
        assert!(!command.printed("stdout").contains("offers"));
    }
    assert_eq!(ann.run(&[&get[1..], &["--into", ann.text()]].concat()).0, 0);
    assert_eq!(ann.run(&[&accept[1..], &["--wait", "60"]].concat()).0, 0);
    assert!(!ann.run(&["status"]).1.contains("for you"));
}

#[test]
fn a_strangers_many_offers_take_a_few_lines_and_hide_no_contacts() {
    let (ann, ben) = pair();
    let eve = Person::new("eve", &["--seed", &ann.node.peer]);
    for number in 0..8 {
        offer(&eve, ann.node.address(), &format!("advert{number}"));
    }
    offer(&ben, "ann", "photo");
    wait_for("all offers", || ann.ok(&["get"]).lines().count() == 9);
    let status = ann.ok(&["status"]);
    assert_eq!(status.matches("advert").count(), 3, "{status}");
    assert!(
        status.contains("from strangers wait; `tom get`"),
        "{status}"
    );
    assert!(status.contains("ben offers \"photo\""), "{status}");
}
