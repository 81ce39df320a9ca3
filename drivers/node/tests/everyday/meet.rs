//! `--meet` is the user's choice. The NAT lab shows that it gets through NATs.

use super::public::dht;
use super::*;
use crate::chat::terminal::Terminal;
use crate::common::fixed_address;

const QUESTION: &str = "Meet through the DHT from now on?";

/// Its invites name a private address, as those of a home do. Nobody is given that address.
fn start_at_home(dir: &Dir, router: &str) -> Node {
    let flags = [
        "--no-lan",
        "--advertise",
        "192.168.0.2:9",
        "--dht-router",
        router,
    ];
    Node::start(dir, &[&LOCAL[..], &flags].concat())
}

fn answer_question(dir: &Dir, answer: &str) -> Option<()> {
    let terminal = Terminal::open(dir, 120, &["invite"])?;
    wait_for("the question", || {
        terminal.rows().concat().contains(QUESTION)
    });
    terminal.types(answer);
    terminal.press("Enter");
    wait_for("the invite", || {
        terminal.rows().concat().contains("exit code 0")
    });
    Some(())
}

#[test]
fn a_person_is_asked_once_and_a_script_never() {
    let dht = dht();
    for (answer, meets) in [("y", true), ("n", false)] {
        let dir = Dir::new("meet");
        let _first = start_at_home(&dir, &dht.bootstrap[0]);
        assert!(!ok(&dir, &["invite"]).contains("via="));
        if answer_question(&dir, answer).is_none() {
            return;
        }
        assert_eq!(ok(&dir, &["invite"]).contains("via="), meets);
        ok(&dir, &["stop"]);
        assert_eq!(ok(&dir, &["config"]).contains(&dht.bootstrap[0]), meets);

        let _second = start_at_home(&dir, &dht.bootstrap[0]);
        let terminal = Terminal::open(&dir, 120, &["invite"]).unwrap();
        wait_for("no question", || {
            terminal.rows().concat().contains("exit code 0")
        });
        assert_eq!(ok(&dir, &["invite"]).contains("via="), meets);
    }
}

// Covers: RDV-14
#[test]
fn an_invite_whose_place_is_dead_works_through_the_dht() {
    let dht = dht();
    let [ann, ben] = ["ann", "ben"].map(Dir::new);
    let flags = [&LOCAL[..], &["--dht-router", &dht.bootstrap[0]]].concat();
    let node = Node::start(&ann, &flags);
    let place = node.peer.split_once('@').unwrap().1;
    let invite = ok(&ann, &["invite", "--meet"]).replace(place, &fixed_address().to_string());
    ok(
        &ben,
        &[
            &["send", &invite, "hello", "--meet", "--wait", "120"],
            &flags[..],
        ]
        .concat(),
    );
    assert!(ok(&ann, &["listen", "--count", "1"]).contains("hello"));
}

#[test]
fn invites_are_listed_and_cancelled_whether_or_not_the_node_runs() {
    let dht = dht();
    let [ann, eve] = ["ann", "eve"].map(Dir::new);
    let flags = [&LOCAL[..], &["--meet", "--dht-router", &dht.bootstrap[0]]].concat();
    let _ann = Node::start(&ann, &flags);
    let [cancelled, _unused, used] = [(); 3].map(|()| ok(&ann, &["invite"]));
    let listed = || ok(&ann, &["--json", "invites"]).lines().count();
    assert!(ok(&ann, &["invites", "--cancel", &cancelled]).starts_with("cancelled"));
    assert_eq!(ann.run(&["invites", "--cancel", &cancelled]).0, 2);

    let _eve = Node::start(&eve, &[&flags[..], &["--join", used.trim()]].concat());
    let address = ok(&eve, &["id"]);
    let address = address.trim();
    wait_for("the knock", || ok(&ann, &["invites"]).contains(address));
    ok(&ann, &["stop"]);
    assert_eq!(listed(), 2);
    let (code, _, note) = ann.run(&["block", address]);
    assert!(code == 0 && note.contains("is cancelled"), "{note}");
    assert!(note.contains("can still find you"), "{note}");
    assert_eq!(listed(), 1);
    ok(&ann, &["invites", "--cancel", "all"]);
    assert_eq!(listed(), 0);
}

// Covers: RDV-1
#[test]
fn a_running_node_behind_a_proxy_refuses_it() {
    let dir = Dir::new("meet");
    let flags = [
        "--proxy",
        "socks5h://127.0.0.1:9",
        "--dht-router",
        "127.0.0.1:9",
    ];
    let _node = Node::start(&dir, &flags);
    let (code, _, error) = dir.run(&["invite", "--meet"]);
    assert!(code == 2 && error.contains("proxy"), "{error}");
    assert!(status(&dir)["rendezvous"].is_null());
}

#[test]
fn the_window_offers_it_with_an_invite_that_needs_it() {
    let dht = dht();
    let dir = Dir::new("meet");
    let _node = start_at_home(&dir, &dht.bootstrap[0]);
    let Some(terminal) = Terminal::open(&dir, 200, &["ui"]) else {
        return;
    };
    let sees = |text: &str| wait_for(text, || terminal.rows().concat().contains(text));
    sees("F1 help");
    terminal.types("/invite");
    terminal.press("Enter");
    sees("both type /meet");
    terminal.press("Escape");
    sees("F1 help");
    terminal.types("/meet");
    terminal.press("Enter");
    sees("meeting through the DHT");
    assert!(ok(&dir, &["invite"]).contains("via="));
}
