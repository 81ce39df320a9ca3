//! `tom ui` as somebody uses it who has no other window.

use super::{floods, heard, says, window};
use crate::common::{LOCAL, Node, SOMEBODY, fixed_address, wait_for, wait_for_link};
use crate::services::{Person, pair};

#[test]
fn a_message_rings_and_is_counted_in_the_title() {
    let (ann, ben) = pair();
    let Some(ui) = window(&ann, &[]) else { return };
    assert_eq!(ui.property("#{window_bell_flag} #{pane_title}"), "0 tom");
    says(&ben, &ann, "one");
    says(&ben, &ann, "two");
    wait_for("the bell and the count", || {
        ui.property("#{window_bell_flag} #{pane_title}") == "1 (2) tom"
    });
    ui.press("Tab");
    wait_for("no count", || ui.property("#{pane_title}") == "tom");
}

#[test]
fn it_makes_an_invite_that_can_be_copied_and_a_group_with_a_member() {
    let (ann, ben) = pair();
    let Some(ui) = window(&ann, &[]) else { return };
    ui.enters("/invite");
    let link = ann.ok(&["invite"]);
    assert!(link.len() > 80, "{link}");
    wait_for("the link in one line", || ui.copied().contains(&link));
    ui.press("Enter");
    ui.enters("/invite ben");
    ui.sees(&["first choose a group"]);
    ui.press("C-u");
    ui.enters("/group our club");
    ui.sees(&["#our club · members: 1"]);
    ui.enters("/invite ben");
    wait_for("the invitation", || {
        ben.ok(&["group", "list"]).contains("our club")
    });
    ben.ok(&["group", "accept", "our club", "--wait", "60"]);
    ui.sees(&["#our club · members: 2"]);
    ui.enters("/group other");
    ui.sees(&["#other · members: 1"]);
    ui.enters("/open our club");
    ui.sees(&["#our club · members: 2"]);
}

#[test]
fn dropped_files_are_offered_and_named_at_quitting() {
    let (ann, ben) = pair();
    let Some(ui) = window(&ann, &[]) else { return };
    let dir = ann.dir.text();
    for name in ["a 1", "b 2", "c 3"] {
        std::fs::write(format!("{dir}/{name}"), name).unwrap();
    }
    ui.press("Tab");
    ui.enters(&format!(r"/file {dir}/a\ 1 "));
    ui.pastes(&format!("file://{dir}/b%202\n"), true);
    ui.press("Enter");
    ui.enters(&format!("'{dir}/c 3' "));
    ui.sees(&["Enter offers this file"]);
    ui.press("Enter");
    wait_for("three offers", || ben.ok(&["get"]).lines().count() == 3);
    let screen = ui.quits();
    let names = ["not transferred yet: ", "\"a 1\"", "\"b 2\"", "\"c 3\""];
    assert!(names.iter().all(|name| screen.contains(name)), "{screen}");
}

#[test]
fn a_typed_line_break_stays_in_the_message_and_an_unproven_one_can_be_recalled() {
    let (ann, ben) = pair();
    let Some(ui) = window(&ann, &[]) else { return };
    ui.press("Tab");
    ui.types("one");
    ui.press("M-Enter");
    ui.types("two");
    ui.press("C-j");
    ui.enters("three");
    assert_eq!(heard(&ben), "one\ntwo\nthree");
    ui.sees(&["✓✓ read"]);
    ui.enters("/recall");
    ui.sees(&["no proof yet can be recalled"]);
    ui.press("C-u");
    ui.enters(&format!("/open {SOMEBODY}"));
    ui.enters("oops");
    ui.enters("/recall");
    ui.sees(&["you", "✗ recalled"]);
    assert!(!ann.ok(&["outbox"]).contains(SOMEBODY));
}

#[test]
fn somebody_whom_another_command_has_written_to_is_no_stranger() {
    let ann = Person::new("ann", &[]);
    let cat = Person::new("cat", &["--seed", &ann.node.peer]);
    wait_for_link(&cat.dir);
    says(&ann, &cat, "hello");
    says(&cat, &ann, "hello back");
    let Some(ui) = window(&ann, &[]) else { return };
    let screen = ui.sees(&["(1)"]);
    assert!(
        screen.contains("People") && !screen.contains("Requests"),
        "{screen}"
    );
}

#[test]
fn an_offer_and_an_invitation_are_announced_and_can_be_declined() {
    let (ann, ben) = pair();
    let file = format!("{}/map.txt", ben.dir.text());
    std::fs::write(&file, "north").unwrap();
    ben.ok(&["send", "ann", "--no-wait", "--file", &file]);
    let Some(ui) = window(&ann, &[]) else { return };
    ui.sees(&["ben offers \"map.txt\"", "/accept"]);
    ui.press("Tab");
    ui.enters("/decline");
    ui.sees(&["file, 5 B: declined"]);

    ben.ok(&["group", "create", "club"]);
    ben.ok(&["group", "invite", "club", "ann"]);
    ui.sees(&["ben invites you to the group \"club\""]);
    ui.press("Tab");
    ui.enters("/decline");
    wait_for("the answer", || {
        !ben.ok(&["group", "members", "club"]).contains("invited")
    });
    assert_eq!(ann.ok(&["group", "list"]), "");
}

#[test]
fn a_post_shows_when_it_was_written() {
    let ann = Person::new("ann", &[]);
    ann.ok(&["group", "create", "club"]);
    let before = jiff::Timestamp::now().as_second();
    ann.dir.run(&["group", "post", "club", "early"]);
    let after = jiff::Timestamp::now().as_second();
    wait_for("a later time", || {
        jiff::Timestamp::now().as_second() > after + 1
    });
    let Some(ui) = window(&ann, &[]) else { return };
    ui.sees(&["#club"]);
    ui.quits();
    let history = std::fs::read_to_string(ann.dir.path().join("history")).unwrap();
    let post: serde_json::Value = serde_json::from_str(history.lines().next().unwrap()).unwrap();
    let time = post["time"].as_i64().unwrap();
    // The node's clock may round the other way.
    assert!((before - 1..=after + 1).contains(&time), "{before} {post}");
}

#[test]
fn a_strangers_flood_behind_an_unread_message_holds_back_no_contact() {
    let (ann, ben) = pair();
    let Some(ui) = window(&ann, &["--no-history"]) else {
        return;
    };
    says(&ben, &ann, "first");
    ui.sees(&["ben", "(1)"]);
    let cat = Person::new("cat", &["--seed", &ann.node.peer]);
    floods(&cat, &ann);
    says(&ben, &ann, "second");
    ui.sees(&["ben", "(2)"]);
    drop(ui);
    assert_eq!(heard(&ann), "first");
}

#[test]
fn it_outlives_a_restart_of_its_node_with_the_line_being_typed() {
    let listen = fixed_address().to_string();
    let flags = [LOCAL[0], &listen, "--no-lan"];
    let dir = crate::common::Dir::new("ann");
    let node = Node::start(&dir, &flags);
    let mut ann = Person { node, dir };
    let ben = Person::new("ben", &["--peer", &ann.node.peer]);
    ann.ok(&["name", "ben", ben.node.address()]);
    let Some(ui) = window(&ann, &["--no-history"]) else {
        return;
    };
    says(&ben, &ann, "before");
    ui.sees(&["ben", "(1)"]);
    ann.ok(&["stop"]);
    ui.sees(&["the node has stopped"]);
    ui.press("Tab");
    ui.enters("kept");
    ui.sees(&["> kept"]);
    ann.node = Node::start(&ann.dir, &flags);
    says(&ben, &ann, "after");
    let screen = ui.sees(&["  after"]);
    assert_eq!(screen.matches("  before").count(), 1, "{screen}");
    ui.press("Enter");
    assert_eq!(heard(&ben), "kept");
}

#[test]
fn the_list_scrolls_to_the_last_of_forty_people() {
    let ann = Person::new("ann", &[]);
    let mut names = tom::names::Names::open(ann.dir.path().join("names")).unwrap();
    for number in 10..50 {
        let address = tom::Identity::from_seed([number; 32]).address();
        names.set(&format!("friend{number}"), address).unwrap();
    }
    let Some(ui) = window(&ann, &[]) else { return };
    assert!(!ui.sees(&["friend10"]).contains("friend49"));
    ui.press("BTab");
    assert!(!ui.sees(&[" friend49 ", "│"]).contains("friend10"));
}
