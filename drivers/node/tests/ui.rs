//! `tom ui` in a real terminal of 80 x 24.

mod everyday;

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

use crate::chat::terminal::Terminal;
use crate::common::{SOMEBODY, status, wait_for, wait_for_link};
use crate::services::{Person, pair};

fn window(person: &Person, flags: &[&str]) -> Option<Terminal> {
    let terminal = Terminal::open(&person.dir, 80, &[&["ui"], flags].concat())?;
    terminal.sees(&["role: "]);
    Some(terminal)
}

impl Terminal {
    /// Waits for a row that has all of these.
    fn sees(&self, parts: &[&str]) -> String {
        let has_all = |row: &String| parts.iter().all(|part| row.contains(part));
        let rows = self.wait(&parts.join(" and "), |rows| rows.iter().any(has_all));
        rows.join("\n")
    }

    fn enters(&self, line: &str) {
        self.types(line);
        self.press("Enter");
    }

    /// Returns what it leaves on the screen.
    fn quits(self) -> String {
        self.press("C-c");
        assert_eq!(self.code(), "exit code 0");
        self.rows().join("\n")
    }
}

fn says(from: &Person, to: &Person, text: &str) {
    from.ok(&["send", "--wait", "60", to.node.address(), text]);
}

/// Sends 300 messages, and waits for their proofs.
fn floods(from: &Person, to: &Person) {
    from.sends(to, ["."; 300]);
}

fn heard(person: &Person) -> Value {
    let listen = person.start(&["listen", "--count", "1", "--read"]);
    let text = listen.next().unwrap()["text"].take();
    assert_eq!(listen.next(), None);
    text
}

#[test]
fn a_message_shows_its_true_state_and_its_path() {
    let (ann, ben) = pair();
    let Some(ui) = window(&ann, &[]) else { return };
    says(&ben, &ann, "one");
    says(&ben, &ann, "two");
    ui.sees(&["ben", "(2)"]);
    ui.press("Tab");
    ui.enters("hello");
    let screen = ui.sees(&["you", "✓ delivered"]);
    assert!(
        screen.contains("  two") && !screen.contains("(2)"),
        "{screen}"
    );
    assert_eq!(heard(&ben), "hello");
    ui.sees(&["you", "✓✓ read"]);
    ui.press("C-p");
    ui.sees(&["sent directly"]);
    ui.sees(&["encryption: hybrid"]);

    ui.enters(&format!("/open {SOMEBODY}"));
    ui.enters("anybody there?");
    assert!(!ui.sees(&["you", "no proof yet"]).contains('✓'));
    assert!(ui.quits().contains("not proven delivered yet: 1"));
    let ui = window(&ann, &[]).unwrap();
    ui.enters(&format!("/open {SOMEBODY}"));
    ui.sees(&["you", "no proof yet"]);
}

#[test]
fn wide_characters_pasted_lines_and_a_resized_window_lose_nothing() {
    let (ann, ben) = pair();
    let Some(ui) = window(&ann, &[]) else { return };
    ui.press("Tab");
    let wide = format!("{}🎉終", "漢字".repeat(30));
    ui.types(&wide);
    ui.sees(&["> ", "🎉終"]);
    ui.resize(3);
    ui.resize(40);
    ui.press("Enter");
    assert_eq!(heard(&ben), wide);
    assert_eq!(ui.sees(&["✓✓ read"]).matches(['漢', '字']).count(), 60);
    ui.resize(80);
    ui.pastes("/first\nsecond", true);
    ui.sees(&["> /first↵second"]);
    ui.press("Enter");
    assert_eq!(heard(&ben), "/first\nsecond");

    says(&ben, &ann, "\x1b[2Jx\n12:00:00 you  ✓ delivered");
    let screen = ui.sees(&["│   12:00:00 you"]);
    assert!(
        screen.contains("\u{fffd}[2Jx") && screen.contains("second"),
        "{screen}"
    );
    let long: Vec<_> = (1..=60).map(|row| format!("row {row}.")).collect();
    says(&ben, &ann, &long.join("\n"));
    ui.sees(&["row 60."]);
    ui.press("Up");
    ui.sees(&["row 1."]);
    ui.press("PageDown");
    ui.sees(&["row 25."]);
}

#[test]
fn a_stranger_is_a_request_and_gets_no_read_receipt() {
    let (ann, _ben) = pair();
    let Some(ui) = window(&ann, &[]) else { return };
    let [cat, dan] = ["cat", "dan"].map(|name| Person::new(name, &["--seed", &ann.node.peer]));
    wait_for_link(&cat.dir);
    says(&cat, &ann, "buy this");
    ui.sees(&["Requests"]);
    ui.press("BTab");
    ui.sees(&["is a stranger"]);
    ui.sees(&["buy this"]);
    ui.enters("/block");
    assert!(!ui.sees(&["blocked"]).contains("Requests"));
    assert!(ann.ok(&["block"]).contains(cat.node.address()));

    let dans = window(&dan, &[]).unwrap();
    dans.enters(&format!("/open {}", ann.node.address()));
    dans.enters("it is me");
    ui.sees(&["Requests"]);
    ui.press("BTab");
    ui.sees(&["it is me"]);
    ui.enters("/name ben");
    ui.sees(&["somebody else has that name"]);
    ui.press("C-u");
    ui.enters("/name dan");
    assert!(!ui.sees(&["dan · direct link"]).contains("Requests"));
    dans.enters("thanks");
    let screen = dans.sees(&["✓✓ read"]);
    assert!(screen.contains("✓ delivered"), "{screen}");
    ui.quits();
    let history = std::fs::read_to_string(ann.dir.path().join("history")).unwrap();
    assert!(history.contains("it is me") && !history.contains("buy this"));
}

#[test]
fn the_history_survives_can_be_searched_and_can_be_switched_off() {
    let (ann, ben) = pair();
    let Some(ui) = window(&ann, &[]) else { return };
    says(&ben, &ann, "the Key is under the mat");
    says(&ben, &ann, "something else");
    ui.sees(&["ben", "(2)"]);
    let second = Terminal::open(&ann.dir, 80, &["ui"]).unwrap();
    second.sees(&["another `tom ui` runs"]);
    assert!(!ui.quits().contains("under the mat"));
    let file = ann.dir.path().join("history");
    assert!(tom_host::is_private(&file.metadata().unwrap()));

    let ui = window(&ann, &[]).unwrap();
    ui.press("C-f");
    ui.enters("kEY");
    assert!(!ui.sees(&["under the mat"]).contains("something else"));
    ui.press("Up");
    ui.press("Enter");
    ui.sees(&["something else"]);
    ui.enters("/history off");
    ui.sees(&["· history off"]);
    ui.quits();

    let ui = window(&ann, &[]).unwrap();
    says(&ben, &ann, "never opened");
    ui.sees(&["ben", "(1)"]);
    assert!(ui.quits().contains("ben: never opened"));
    assert!(!file.exists());
}

#[test]
fn without_a_history_an_unread_message_outlasts_a_closed_terminal() {
    let (ann, ben) = pair();
    let Some(ui) = window(&ann, &["--no-history"]) else {
        return;
    };
    ui.press("Tab");
    says(&ben, &ann, "seen");
    ui.sees(&["seen"]);
    ui.press("F1");
    ui.sees(&["Keys and commands"]);
    says(&ben, &ann, "precious");
    ui.sees(&["ben", "(1)"]);
    drop(ui);
    assert_eq!(heard(&ann), "precious");
}

#[test]
fn without_a_history_a_strangers_unread_messages_stay_and_hold_up_nobody() {
    let (ann, ben) = pair();
    let Some(ui) = window(&ann, &["--no-history"]) else {
        return;
    };
    let cat = Person::new("cat", &["--seed", &ann.node.peer]);
    floods(&cat, &ann);
    ui.sees(&["(32)"]);
    says(&ben, &ann, "from a friend");
    ui.sees(&["ben", "(1)"]);
    assert!(ui.quits().contains("ben: from a friend"));
    assert_eq!(ann.takes(300), ["."; 300]);
}

#[test]
fn a_strangers_messages_without_room_wait_in_the_node_until_others_are_read() {
    let (ann, ben) = pair();
    let cat = Person::new("cat", &["--seed", &ann.node.peer]);
    let long = |number| format!("{} number {number}.", "x ".repeat(30_000));
    cat.sends(&ann, (1..=8).map(long));
    let Some(ui) = window(&ann, &[]) else { return };
    ui.sees(&["(5)"]);
    ui.sees(&["new messages wait in the node"]);
    ben.sends(&ann, [b"caf\xe9"]);
    ui.sees(&["ben", "(1)"]);
    ui.press("Tab");
    ui.sees(&["(hex) 636166e9"]);
    ui.press("Tab");
    ui.sees(&["8."]);
    ui.quits();
    let history = std::fs::read_to_string(ann.dir.path().join("history")).unwrap();
    assert!((1..=8).all(|number| history.contains(&long(number))));
    assert_eq!(status(&ann.dir)["waiting"], 0);
}

#[test]
fn a_read_receipt_that_came_while_the_window_was_closed_is_shown() {
    let (ann, ben) = pair();
    let Some(ui) = window(&ann, &[]) else { return };
    ui.press("Tab");
    ui.enters("hello");
    ui.sees(&["you", "✓ delivered"]);
    ui.quits();
    assert_eq!(heard(&ben), "hello");
    says(&ben, &ann, "this follows the receipt");
    let ui = window(&ann, &[]).unwrap();
    ui.press("Tab");
    ui.sees(&["you", "✓✓ read"]);
}

#[test]
fn files_move_both_ways_once_they_are_accepted() {
    let (ann, ben) = pair();
    let Some(ui) = window(&ann, &[]) else { return };
    let (source, into) = (ben.dir.path().join("map.bin"), ann.dir.text());
    std::fs::write(&source, vec![7; 3_000_000]).unwrap();
    ben.ok(&[
        "send",
        "ann",
        "--no-wait",
        "--file",
        source.to_str().unwrap(),
    ]);
    ui.sees(&["ben", "(1)"]);
    ui.press("Tab");
    ui.sees(&["3.00 MB", "/accept"]);
    let sender = Pid::from_child(&ben.node.process);
    kill_process(sender, Signal::STOP).unwrap();
    ui.enters(&format!("/accept {into}"));
    ui.sees(&["░ 0 %"]);
    kill_process(sender, Signal::CONT).unwrap();
    ui.sees(&["✓ saved as"]);
    assert!(std::fs::read(format!("{into}/map.bin")).unwrap() == vec![7; 3_000_000]);

    ui.enters("/file /no/such");
    ui.sees(&["cannot use /no/such"]);
    ui.press("C-u");
    std::fs::write(format!("{into}/note.txt"), "thanks").unwrap();
    ui.enters(&format!("/file {into}/note.txt"));
    ui.sees(&["once they accept"]);
    wait_for("the offer", || ben.ok(&["get"]).contains("note.txt"));
    ben.ok(&["get", "ann", "--into", ben.dir.text()]);
    ui.sees(&["✓ delivered and verified"]);
}

#[test]
fn a_hidden_file_is_accepted_only_once_it_is_selected() {
    let (ann, ben) = pair();
    let Some(ui) = window(&ann, &[]) else { return };
    let source = format!("{}/.profile", ben.dir.text());
    std::fs::write(&source, "echo hello").unwrap();
    ben.ok(&["send", "ann", "--no-wait", "--file", &source]);
    ui.sees(&["ben", "(1)"]);
    ui.press("Tab");
    ui.sees(&["/accept"]);
    ui.enters(&format!("/accept {}", ann.dir.text()));
    ui.sees(&["that file is hidden"]);
    ui.press("Up");
    ui.press("Enter");
    ui.sees(&["✓ saved as"]);
}

#[test]
fn an_invitation_is_a_request_and_a_post_shows_who_has_proven_it() {
    let (ann, ben) = pair();
    let Some(ui) = window(&ann, &[]) else { return };
    ben.ok(&["group", "create", "club"]);
    ben.ok(&["group", "invite", "club", "ann"]);
    ui.sees(&["#club", "(1)"]);
    ui.press("BTab");
    ui.sees(&["invited by ben"]);
    ui.enters("/accept");
    ui.sees(&["#club · members: 2"]);
    ui.enters("hello all");
    ui.sees(&["you", "✓ proven by 1 of 1"]);
    ui.press("C-p");
    ui.sees(&["ben: proven"]);

    ui.press("Tab");
    let file = ben.dir.path().join("plan.txt");
    std::fs::write(&file, "at nine").unwrap();
    ben.ok(&["group", "post", "club", "--file", file.to_str().unwrap()]);
    ui.sees(&["#club", "(1)"]);
    ui.press("Tab");
    ui.enters(&format!("/accept {}", ann.dir.text()));
    ui.sees(&["saved as"]);
    assert_eq!(
        std::fs::read(ann.dir.path().join("plan.txt")).unwrap(),
        b"at nine"
    );
}

#[test]
fn it_needs_a_terminal_and_can_be_quit_without_its_node() {
    let (ann, ben) = pair();
    ann.fails(&["ui"], 2, "needs a terminal");
    let Some(ui) = window(&ann, &["--no-history"]) else {
        return;
    };
    says(&ben, &ann, "unread");
    ui.sees(&["ben", "(1)"]);
    ui.enters(&format!("/open {SOMEBODY}"));
    ui.enters("anybody there?");
    ui.sees(&["you", "no proof yet"]);
    ann.ok(&["stop"]);
    ui.sees(&["the node has stopped"]);
    let screen = ui.quits();
    assert!(
        screen.contains("ben: unread\nnot proven delivered yet: 1\n"),
        "{screen}"
    );
}
