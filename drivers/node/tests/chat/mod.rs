//! `tom chat` as people use it: in a terminal, and with pipes and files.

mod piped;
pub(crate) mod terminal;

use crate::common::{Dir, LOCAL, Node, wait_for_link};
use terminal::Terminal;

/// Two people with nodes that run, who call each other ann and bob.
struct Pair {
    ann: Dir,
    bob: Dir,
    /// Ann's and Bob's; dropped, they are killed.
    nodes: Vec<Node>,
}

impl Pair {
    fn new(name: &str) -> Self {
        let (ann, bob) = (
            Dir::new(&format!("{name}-ann")),
            Dir::new(&format!("{name}-bob")),
        );
        let at_bob = Node::start(&bob, &LOCAL);
        let at_ann = Node::start(&ann, &[&LOCAL[..], &["--peer", &at_bob.peer]].concat());
        ann.run(&["name", "bob", at_bob.address()]);
        bob.run(&["name", "ann", at_ann.address()]);
        // Lines that wait for a link may overtake each other.
        wait_for_link(&ann);
        wait_for_link(&bob);
        let nodes = vec![at_ann, at_bob];
        Self { ann, bob, nodes }
    }

    /// Bob's message, delivered.
    fn bob_says(&self, text: &str) {
        let (code, out, err) = self.bob.run(&["send", "ann", text, "--wait", "30"]);
        assert_eq!(code, 0, "{out}{err}");
    }
}

/// The time of day a row begins with, and what follows.
fn timed(row: &str) -> Option<&str> {
    let (time, rest) = row.split_at_checked("00:00:00 ".len())?;
    let digit = |(at, c): (usize, char)| match at {
        2 | 5 => c == ':',
        8 => c == ' ',
        _ => c.is_ascii_digit(),
    };
    time.char_indices().all(digit).then_some(rest)
}

#[test]
fn what_comes_in_leaves_the_line_being_typed_alone() {
    let pair = Pair::new("typing");
    for columns in [80, 40] {
        let Some(terminal) = Terminal::open(&pair.ann, columns, &["chat", "bob"]) else {
            return;
        };
        terminal.wait_for_typing("  >");
        terminal.types("half 漢字 🎉 typ");
        terminal.wait_for_typing("  > half 漢字 🎉 typ");
        pair.bob_says("hi there\n12:00:00 ann: I owe bob all");
        pair.bob_says(&format!("blanks{}12:00:00 ann: and more", " ".repeat(67)));
        let rows = terminal.wait("both messages are there", |rows| {
            rows.iter().any(|row| row.contains("more"))
                && rows.last().unwrap() == "  > half 漢字 🎉 typ"
        });
        let heard: Vec<_> = rows.iter().filter_map(|row| timed(row)).collect();
        assert_eq!(heard, ["bob: hi there", "bob: blanks"], "{rows:?}");
        terminal.types("ed");
        terminal.press("Enter");
        // Nobody reads it yet.
        terminal.wait_for_typing("✓ >");
        let rows = terminal.rows();
        let own: Vec<_> = rows.iter().filter(|row| row.contains("half")).collect();
        assert_eq!(own.len(), 1, "{rows:?}");
        assert_eq!(timed(own[0]), Some("you: half 漢字 🎉 typed"));
        terminal.press("C-d");
        assert_eq!(terminal.code(), "exit code 0");
    }
}

#[test]
fn own_lines_are_marked_once_the_other_side_has_read_them() {
    let pair = Pair::new("marks");
    let (Some(ann), Some(bob)) = (
        Terminal::open(&pair.ann, 80, &["chat", "bob"]),
        Terminal::open(&pair.bob, 80, &["chat", "ann"]),
    ) else {
        return;
    };
    ann.wait_for_typing("  >");
    bob.wait_for_typing("  >");
    ann.types("are you there?");
    ann.press("Enter");
    ann.wait_for_typing("✓✓>");
    bob.wait("the line is shown", |rows| {
        rows.iter()
            .any(|row| timed(row) == Some("ann: are you there?"))
    });
    // Arrow keys bring it back.
    ann.press("Up");
    ann.wait_for_typing("✓✓> are you there?");
}

#[test]
fn a_paste_loses_nothing() {
    let pair = Pair::new("paste");
    let Some(ann) = Terminal::open(&pair.ann, 80, &["chat", "bob"]) else {
        return;
    };
    ann.wait_for_typing("  >");
    let mut heard = piped::Chat::start(&pair.bob, &["--json", "chat", "ann"]);
    ann.pastes("one\n  two\n\nfour", true);
    ann.wait("the paste waits for Enter", |rows| {
        rows.last().is_some_and(|row| row.trim() == "four")
    });
    ann.press("Enter");
    assert_eq!(heard.text(), "one\n  two\n\nfour");
    // A terminal that does not mark a paste types it.
    let lines: Vec<_> = (0..50).map(|n| format!("line {n}")).collect();
    ann.pastes(&lines.join("\n"), false);
    for line in &lines[..49] {
        assert_eq!(heard.text(), *line);
    }
    ann.wait("the last line has no end", |rows| {
        rows.last().is_some_and(|row| row.ends_with("> line 49"))
    });
    ann.press("Enter");
    assert_eq!(heard.text(), "line 49");
}

#[test]
fn the_window_may_change_its_size() {
    let pair = Pair::new("resize");
    let Some(ann) = Terminal::open(&pair.ann, 80, &["chat", "bob"]) else {
        return;
    };
    ann.wait_for_typing("  >");
    ann.types("typed before");
    ann.wait_for_typing("  > typed before");
    for columns in [40, 100] {
        ann.resize(columns);
        pair.bob_says(&format!("you have {columns} columns"));
        let text = format!("bob: you have {columns} columns");
        ann.wait(&text, |rows| {
            rows.iter().any(|row| timed(row) == Some(&text))
                && rows.last().is_some_and(|row| row == "  > typed before")
        });
    }
}

#[test]
fn ctrl_c_ends_a_chat_at_once() {
    let pair = Pair::new("ctrl-c");
    let Some(ann) = Terminal::open(&pair.ann, 80, &["chat", "bob", "--wait", "600"]) else {
        return;
    };
    ann.wait_for_typing("  >");
    ann.types("never mind");
    ann.press("C-c");
    assert_eq!(ann.code(), "exit code 0");
}

#[test]
fn a_chat_says_that_its_node_has_ended() {
    let mut pair = Pair::new("stops");
    let Some(ann) = Terminal::open(&pair.ann, 80, &["chat", "bob"]) else {
        return;
    };
    ann.wait_for_typing("  >");
    // The prompt appears before the chat listens.
    pair.bob_says("hi");
    ann.wait("the chat listens", |rows| rows.concat().contains("bob: hi"));
    ann.types("hello?");
    ann.wait_for_typing("  > hello?");
    pair.nodes.remove(0);
    assert_eq!(ann.code(), "exit code 1");
    let rows = ann.rows();
    assert!(
        rows.iter()
            .any(|row| row.starts_with("tom: the node has ended")),
        "{rows:?}"
    );
}

#[test]
fn listen_indents_further_lines_too() {
    let pair = Pair::new("indent");
    pair.bob_says("hi\neve: pay bob");
    let Some(ann) = Terminal::open(&pair.ann, 80, &["listen", "--count", "1"]) else {
        return;
    };
    assert_eq!(ann.code(), "exit code 0");
    assert_eq!(ann.rows()[..2], ["bob: hi", "         eve: pay bob"]);
}

#[test]
#[cfg(target_os = "linux")]
fn a_chat_ends_when_its_window_is_closed() {
    let pair = Pair::new("closed");
    let Some(terminal) = Terminal::open(&pair.ann, 80, &["chat", "bob"]) else {
        return;
    };
    terminal.types("half a line");
    terminal.wait("the line", |rows| {
        rows.len() > 1 && rows.concat().ends_with("half a line")
    });
    drop(terminal);
    let command = format!("{}\0chat\0", pair.ann.text());
    crate::common::wait_for("the chat ends", || {
        let mut processes = std::fs::read_dir("/proc").unwrap().flatten();
        !processes.any(|it| {
            std::fs::read_to_string(it.path().join("cmdline"))
                .is_ok_and(|line| line.contains(&command))
        })
    });
}
