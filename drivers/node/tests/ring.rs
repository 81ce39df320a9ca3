//! A ring of processes on loopback, and phones that join it through three seeds.

use crate::common::{Dir, LOCAL, Node, status, wait_for, wait_long_for};

const RING: usize = 16;
const PHONES: usize = 4;

struct Member {
    node: Node,
    dir: Dir,
}

impl Member {
    fn start(flags: &[&str]) -> Self {
        let dir = Dir::new("ring");
        let node = Node::start(&dir, &[&LOCAL, flags].concat());
        Self { node, dir }
    }

    fn run(&self, args: &[&str]) -> String {
        let (code, out, err) = self.dir.run(args);
        assert_eq!(code, 0, "{out}{err}");
        out
    }

    /// The part of its handle that a trace shows.
    fn short(&self) -> String {
        status(&self.dir)["handle"].as_str().unwrap()[..8].to_owned()
    }
}

/// The relays that `tom trace` prints.
fn trace(from: &Member, to: &Member) -> Vec<String> {
    let out = from.run(&["trace", to.node.address(), "--wait", "120"]);
    let lines = out.lines().filter(|line| line.starts_with("relay "));
    let handle = |line: &str| line.split_whitespace().nth(2).unwrap()[..8].to_owned();
    lines.map(handle).collect()
}

#[test]
fn phones_keep_only_their_two_homes_and_a_trace_names_each_relay_between_them() {
    let mut ring = vec![Member::start(&[])];
    // A seed that all share would be one hop from everybody.
    for at in 1..RING {
        ring.push(Member::start(&["--seed", &ring[(at - 1) / 2].node.peer]));
    }
    // A node that everybody has met lately may wait minutes for a stranger's dial.
    wait_long_for("most are in the ring", || {
        let in_ring = |it: &&Member| status(&it.dir)["network"]["in_ring"] == true;
        ring.iter().filter(in_ring).count() >= RING - 2
    });
    assert!(ring[0].run(&["status"]).contains("in it, at position"));
    // A phone that can be dialled would join a ring that looks small.
    let mut flags = vec!["--phone", "--advertise", "none"];
    flags.extend(ring[..3].iter().flat_map(|it| ["--seed", &it.node.peer]));
    let phones = [(); PHONES].map(|()| Member::start(&flags));
    for phone in &phones {
        wait_long_for("only the links to its homes are left", || {
            let status = status(&phone.dir);
            let met_its_seeds = status["uptime_s"].as_u64() >= Some(20);
            met_its_seeds
                && status["network"]["homes"] == 2
                && status["links"].as_array().unwrap().len() == 2
        });
    }
    wait_for("it says so", || {
        phones[0].run(&["status"]).contains("not in it; 2 homes")
    });

    // Two nodes may share a neighbour, so pairs are tried until one does not.
    let pairs = phones.iter().enumerate().flat_map(|(at, from)| {
        phones[at + 1..]
            .iter()
            .chain(&ring)
            .map(move |to| (from, to))
    });
    let relays = pairs
        .map(|(from, to)| trace(from, to))
        .find(|relays| relays.len() >= 2)
        .unwrap();
    let members: Vec<String> = ring.iter().map(Member::short).collect();
    assert!(relays.iter().all(|it| members.contains(it)), "{relays:?}");
}

#[test]
fn a_server_and_a_phone_announce_their_classes() {
    let server = Member::start(&["--server"]);
    let phone = Member::start(&["--phone", "--seed", &server.node.peer]);
    for (asked, class) in [(&phone, r#""service":4"#), (&server, r#""service":2"#)] {
        wait_for(class, || asked.run(&["--json", "peers"]).contains(class));
    }
}

#[test]
fn a_roaming_node_carries_a_message_between_two_that_never_meet() {
    let roam = |more: &[&str]| Member::start(&[&["--roaming", "--no-lan"], more].concat());
    let (carrier, recipient) = (roam(&[]), roam(&[]));
    let sender = roam(&["--seed", &carrier.node.peer]);
    let address = recipient.node.address();
    sender.dir.run(&["send", address, "by hand", "--wait", "1"]);
    let kept = || status(&carrier.dir)["network"]["kept"].clone();
    wait_long_for("a copy at the carrier", || kept() == 1);
    assert_eq!(status(&carrier.dir)["network"]["neighbours"], 0);
    drop(sender);
    let Member { node, dir } = recipient;
    drop(node);
    let seed = ["--roaming", "--no-lan", "--seed", &carrier.node.peer];
    let _back = Node::start(&dir, &[&LOCAL[..], &seed].concat());
    wait_long_for("the proof at the carrier", || kept() == 0);
}
