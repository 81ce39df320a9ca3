//! Every command that waits says why within 5 s: with the peer off, the node stopped and the disk full.

use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

use super::Watched;
use crate::common::timed::assert_within;
use crate::common::{Dir, LOCAL, Node, SOMEBODY, status, wait_for};
use crate::services::Person;
use crate::store::Disk;

const LIMIT: Duration = Duration::from_secs(5);
/// A command that is silent for so long will not say why. It is less than `--wait`, whose end would pass for a reason.
const PATIENCE: Duration = Duration::from_secs(45);
const LOOK_AGAIN: Duration = Duration::from_millis(50);

/// A command says why if it prints one of these.
type Words = &'static [&'static str];

const AWAITS_PEER: Words = &[
    "waiting",
    "waits",
    "offline",
    "not answer",
    "no answer",
    "no link",
    "no neighbour",
    "not reach",
    "no provider",
];
const NODE_STOPPED: Words = &["stopped", "shut down", "has ended", "no node runs"];
const DISK_FULL: Words = &["disk"];

/// Each command, and what it says while Ben is off. The words in capitals stand for what [`Scene`] has made.
const ROWS: &[(&str, Words)] = &[
    ("send ben hello --wait 60", AWAITS_PEER),
    ("send ben --file FILE", AWAITS_PEER),
    ("get OFFER", AWAITS_PEER),
    ("get SOMEBODY", AWAITS_PEER),
    ("listen", &["waiting for messages"]),
    ("chat ben", &["pending", "sent", "relayed"]),
    ("chat club", AWAITS_PEER),
    ("trace ben --wait 60", AWAITS_PEER),
    ("stress ben --wait 60", AWAITS_PEER),
    ("group create choir", &["choir"]),
    ("group invite club SOMEBODY", &["invited"]),
    ("group accept band --wait 60", AWAITS_PEER),
    ("group post club hello --wait 60", AWAITS_PEER),
    ("group get club POST", AWAITS_PEER),
    ("group read club --follow", AWAITS_PEER),
    ("block STRANGER", &["is blocked"]),
    ("call ben/echo hello --wait 60", AWAITS_PEER),
    ("connect ben/web", AWAITS_PEER),
    ("mcp connect ben/web", AWAITS_PEER),
    ("mcp serve notes --allow ben -- cat", &["notes"]),
    ("expose PORT --as web --allow ben", &["web"]),
    ("sub news", &["waiting", "subscribed", "listening"]),
    ("pub weather hello --wait 60", AWAITS_PEER),
    ("bot", &["answering"]),
];

/// Ann's node, after Ben has offered a file, posted one, invited her to a second group and gone.
struct Scene<'a> {
    dir: &'a Dir,
    _node: Node,
    /// The words in capitals, each with its value.
    values: Vec<(&'static str, String)>,
    _server: std::net::TcpListener,
}

impl<'a> Scene<'a> {
    fn new(dir: &'a Dir) -> Self {
        let ann = |args: &[&str]| {
            let (code, out, err) = dir.run(args);
            assert_eq!(code, 0, "{args:?}: {err}");
            out
        };
        let node = Node::start(dir, &[LOCAL[0], LOCAL[1], "--no-lan"]);
        let ben = Person::new("ben", &["--peer", &node.peer]);
        ann(&["name", "ben", ben.node.address()]);
        let [own_file, bens_file] = [dir, &ben.dir].map(|dir| format!("{}/photo", dir.text()));
        std::fs::write(&own_file, "of Ann").unwrap();
        std::fs::write(&bens_file, "of Ben").unwrap();
        ann(&["group", "create", "club"]);
        ann(&["group", "invite", "club", "ben"]);
        wait_for("an invitation", || {
            ben.ok(&["group", "list"]).contains("club")
        });
        ben.ok(&["group", "accept", "club", "--wait", "60"]);
        let post = ben.ok(&[
            "--json", "group", "post", "club", "--file", &bens_file, "--wait", "60",
        ]);
        ben.ok(&["group", "create", "band"]);
        ben.ok(&["group", "invite", "band", node.address()]);
        let offered = format!("{}/map", ben.dir.text());
        std::fs::write(&offered, "north").unwrap();
        ben.ok(&["send", node.address(), "--no-wait", "--file", &offered]);
        wait_for("an offer and an invitation", || {
            ann(&["get"]).contains("map") && ann(&["group", "list"]).contains("band")
        });
        let offers = ann(&["--json", "get"]);
        let offer = offers.lines().find(|line| line.contains("map")).unwrap();
        ben.ok(&["stop"]);
        let server = std::net::TcpListener::bind(LOCAL[1]).unwrap();
        let stranger = tom::Identity::from_seed([7; 32]).address();
        let values = vec![
            ("FILE", own_file),
            ("OFFER", id_in(offer)),
            ("POST", id_in(&post)),
            ("PORT", server.local_addr().unwrap().to_string()),
            ("SOMEBODY", SOMEBODY.into()),
            ("STRANGER", stranger.to_string()),
        ];
        Self {
            dir,
            _node: node,
            values,
            _server: server,
        }
    }

    fn start(&self, command: &'static str) -> Row {
        let value = |word| {
            let found = self.values.iter().find(|(name, _)| *name == word);
            found.map_or(word, |(_, value)| value.as_str())
        };
        let args: Vec<&str> = command.split(' ').map(value).collect();
        let watched = Watched::start(self.dir, &args);
        watched.types("hello");
        Row {
            command,
            watched,
            since: Instant::now(),
            words: &[],
            heard: [0; 2],
        }
    }
}

fn id_in(json: &str) -> String {
    let value: Value = serde_json::from_str(json).unwrap();
    value["id"].as_str().unwrap().into()
}

struct Row {
    command: &'static str,
    watched: Watched,
    since: Instant,
    words: Words,
    /// The bytes of stdout and stderr that came before `since`.
    heard: [usize; 2],
}

impl Row {
    fn expecting(self, words: Words) -> Self {
        Self { words, ..self }
    }

    fn forget_output(&mut self) {
        self.heard = ["stdout", "stderr"].map(|stream| self.watched.printed(stream).len());
        self.since = Instant::now();
    }

    /// Without the notes of what waits for the user, which explain no wait of the command.
    fn said(&self) -> String {
        let out = &self.watched.printed("stdout")[self.heard[0]..];
        let err = &self.watched.printed("stderr")[self.heard[1]..];
        let is_own =
            |line: &&str| !line.contains("take it with `tom get") && !line.contains("invites you");
        let lines: Vec<&str> = out.lines().chain(err.lines()).filter(is_own).collect();
        lines.join("\n")
    }

    fn has_said(&self, words: Words) -> bool {
        let said = self.said();
        words.iter().any(|word| said.contains(word))
    }

    /// Returns what is wrong, unless it says why in time.
    fn judge(&self, trouble: &str) -> Option<String> {
        // Rows are judged in turn, so only a silence that was seen counts.
        let mut silent_for = Duration::ZERO;
        loop {
            let waited = self.since.elapsed();
            if self.has_said(self.words) {
                assert_within(
                    &format!("{trouble}: `{}` is seen silent", self.command),
                    silent_for,
                    LIMIT,
                );
                return None;
            }
            if waited >= PATIENCE {
                return Some(format!(
                    "{trouble}: `{}` said {:?}",
                    self.command,
                    self.said()
                ));
            }
            silent_for = waited;
            std::thread::sleep(LOOK_AGAIN);
        }
    }
}

fn peer_off_and_then_node_stopped() -> Vec<String> {
    let dir = Dir::new("ann");
    let scene = Scene::new(&dir);
    let start = |&(command, words): &(&'static str, Words)| scene.start(command).expecting(words);
    let mut rows: Vec<Row> = ROWS.iter().map(start).collect();
    let mut faults: Vec<String> = rows
        .iter()
        .filter_map(|row| row.judge("peer off"))
        .collect();

    let ended: Vec<Row> = rows.extract_if(.., |row| row.watched.has_ended()).collect();
    for row in &mut rows {
        row.forget_output();
    }
    assert_eq!(dir.run(&["stop"]).0, 0);
    for row in rows {
        faults.extend(row.expecting(NODE_STOPPED).judge("node stopped"));
    }
    // One after the other, since `block` runs a node of its own, which the others would find.
    for row in ended {
        let needs_no_node = row.command.starts_with("block");
        let words = if needs_no_node {
            row.words
        } else {
            NODE_STOPPED
        };
        faults.extend(scene.start(row.command).expecting(words).judge("no node"));
    }
    faults
}

fn disk_full(disk: &Disk) -> Vec<String> {
    let scene = Scene::new(&disk.0);
    disk.fill();
    // The store has some room of its own.
    let long = "x".repeat(60_000);
    let mut fillers = Vec::new();
    wait_for("a store that fails", || {
        if fillers.len() < 8 {
            fillers.push(Watched::start(&disk.0, &["send", SOMEBODY, &long]));
        }
        status(&disk.0)["store"] == "fails"
    });
    let start = |&(command, _): &(&'static str, Words)| scene.start(command).expecting(DISK_FULL);
    let rows: Vec<Row> = ROWS.iter().map(start).collect();
    rows.iter()
        .filter_map(|row| row.judge("disk full"))
        .collect()
}

#[test]
fn every_command_that_waits_says_why_within_five_seconds() {
    let mut faults = peer_off_and_then_node_stopped();
    if let Some(disk) = Disk::new("small") {
        faults.extend(disk_full(&disk));
    }
    assert!(faults.is_empty(), "\n{}", faults.join("\n"));
}

#[test]
fn a_command_says_when_its_node_is_suspended_and_when_that_is_over() {
    let ann = Person::new("ann", &[]);
    let node = Pid::from_child(&ann.node.process);
    kill_process(node, Signal::STOP).unwrap();
    let listen = Watched::start(&ann.dir, &["listen"]);
    listen.wait_for_note("the node, which does not answer");
    kill_process(node, Signal::CONT).unwrap();
    listen.wait_for_note("the node answers again");
}

#[test]
fn a_command_that_waits_for_the_disk_goes_on_once_there_is_room() {
    let Some(disk) = Disk::new("small") else {
        return;
    };
    let _node = Node::start(&disk.0, &[LOCAL[0], LOCAL[1], "--no-lan"]);
    disk.fill();
    let _filler = Watched::start(&disk.0, &["send", SOMEBODY, &"x".repeat(60_000)]);
    wait_for("a store that fails", || status(&disk.0)["store"] == "fails");
    let block = Watched::start(&disk.0, &["block", SOMEBODY]);
    block.wait_for_note("cannot write to its disk");
    let (code, _, err) = disk.0.run(&["--json", "send", SOMEBODY, "hi"]);
    assert!(
        code == 1 && err.contains(r#""code":"not_accepted""#),
        "{err}"
    );
    disk.make_room();
    wait_for("the block", || {
        block.printed("stdout").contains("is blocked")
    });
}
