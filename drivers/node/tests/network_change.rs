//! Nodes on machines whose addresses change and whose cables are pulled, while everybody talks.
#![cfg(target_os = "linux")]

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use crate::common::lab::{Lab, address};
use crate::common::timed::assert_within;
use crate::common::{Dir, Ears, Node, has_joined, look_up, run, status, wait_for};

/// The first is everybody's seed.
const MACHINES: u8 = 4;
/// How long a message may take, whatever happens meanwhile.
const LIMIT: Duration = Duration::from_secs(25);

/// Sends a message, and returns the time until its proof.
fn deliver(dir: &str, to: &str, text: &str) -> Duration {
    let begin = Instant::now();
    let (code, out, err) = run(&["--data", dir, "send", to, text, "--wait", "90"]);
    assert_eq!(code, 0, "{text}: {out}{err}");
    begin.elapsed()
}

/// Says something to somebody twice a second until told to stop; returns how often.
fn talk(dir: &str, to: &str, from: usize, stop: &AtomicBool) -> usize {
    thread::scope(|scope| {
        let mut count = 0;
        let mut sends = Vec::new();
        while !stop.load(Ordering::Relaxed) {
            let text = format!("{count} of {from}");
            sends.push(scope.spawn(move || deliver(dir, to, &text)));
            count += 1;
            thread::sleep(Duration::from_millis(500));
        }
        let slowest = sends.into_iter().map(|send| send.join().unwrap()).max();
        assert_within("the slowest message", slowest.unwrap_or_default(), LIMIT);
        count
    })
}

/// Waits until all others know where a machine is now. They ask, since only its neighbours are told, and in
/// one datagram that can be lost while the link migrates.
fn found_at(dirs: &[Dir], nodes: &[Node], who: u8, net: u8) {
    let (address, at) = (nodes[usize::from(who)].address(), address(who, net, 2));
    let handle = &status(&dirs[usize::from(who)])["handle"];
    for (_, dir) in (0..).zip(dirs).filter(|(other, _)| *other != who) {
        wait_for(
            &format!("{} knows that {who} is at {at}", dir.text()),
            || {
                let (_, peers, _) = run(&["--json", "--data", dir.text(), "peers"]);
                let record = peers
                    .lines()
                    .find(|peer| peer.contains(address))
                    .unwrap_or_default();
                let knows = record.contains(&at);
                if !knows {
                    look_up(dir, handle);
                }
                knows
            },
        );
    }
}

#[test]
fn nothing_is_lost_or_comes_twice_when_addresses_change_and_a_cable_is_pulled() {
    let Some(lab) = Lab::new("moves", MACHINES) else {
        return;
    };
    let dirs: Vec<Dir> = (0..MACHINES)
        .map(|at| Dir::new(&format!("moves-{at}")))
        .collect();
    let mut nodes: Vec<Node> = Vec::new();
    for (at, dir) in (0..).zip(&dirs) {
        let seed = nodes.first().map(|seed| {
            let port = seed.listen.rsplit(':').next().unwrap();
            format!("{}@{}:{port}", seed.address(), address(0, 0, 2))
        });
        let join: Vec<&str> = seed.iter().flat_map(|seed| ["--seed", seed]).collect();
        nodes.push(Node::start_on(Some(&lab.machine(at)), dir, &join));
    }
    for dir in &dirs {
        wait_for("everybody has two homes", || has_joined(dir));
    }
    let ears: Vec<Ears> = dirs.iter().map(Ears::open).collect();
    let stop = AtomicBool::new(false);
    let said: Vec<usize> = thread::scope(|scope| {
        let talkers: Vec<_> = (0..dirs.len())
            .map(|at| {
                let to = nodes[(at + 1) % dirs.len()].address();
                let (dir, stop) = (dirs[at].text(), &stop);
                scope.spawn(move || talk(dir, to, at, stop))
            })
            .collect();
        // Even if one of these fails, those who talk have to end.
        let end = Stop(&stop);
        thread::sleep(Duration::from_secs(1));
        // One that dialled others, and the one that all others dialled.
        for who in [1, 0] {
            lab.moves(who, 1);
            found_at(&dirs, &nodes, who, 1);
        }
        lab.pull_the_plug(2);
        thread::sleep(Duration::from_secs(4));
        lab.put_it_in_again(2, 0);
        thread::sleep(Duration::from_secs(1));
        drop(end);
        talkers
            .into_iter()
            .map(|talker| talker.join().unwrap())
            .collect()
    });
    for (at, ears) in ears.iter().enumerate() {
        let from = (at + dirs.len() - 1) % dirs.len();
        let all = (0..said[from]).map(|count| (format!("{count} of {from}"), 1));
        let all: BTreeMap<String, u32> = all.collect();
        // A proof may be here before the line that the application prints has been read.
        wait_for(&format!("{at} hears each once"), || {
            *ears.heard.lock().unwrap() == all
        });
    }
    for dir in &dirs {
        let counters = status(dir)["counters"].clone();
        assert_eq!(
            (&counters["expired"], &counters["bugs"]),
            (&0.into(), &0.into())
        );
    }
}

/// Two that know nobody else: one dials the other, which moves, and then is gone for longer than a link lives.
#[test]
fn two_alone_find_each_other_again_after_a_move_and_a_long_outage() {
    let Some(lab) = Lab::new("alone", 2) else {
        return;
    };
    let two = Two::new(&lab);
    two.hear_each_other("before");
    lab.moves(0, 1);
    two.hear_each_other("after the move");
    lab.pull_the_plug(0);
    wait_for("both have lost the link", || {
        two.links(0) + two.links(1) == 0
    });
    lab.put_it_in_again(0, 1);
    two.hear_each_other("after the outage");
}

/// One dials where the other no longer is, and has given it up.
#[test]
fn whoever_comes_back_calls_a_neighbour_that_has_given_it_up() {
    let Some(lab) = Lab::new("given-up", 2) else {
        return;
    };
    let two = Two::new(&lab);
    two.hear_each_other("before");
    lab.moves(0, 1);
    two.hear_each_other("after the move");
    lab.deafen(1, 0);
    wait_for("one has given the other up", || two.links(1) == 0);
    lab.pull_the_plug(0);
    thread::sleep(Duration::from_secs(2));
    lab.undeafen(1, 0);
    lab.put_it_in_again(0, 1);
    two.hear_each_other("after the outage");
}

/// Two nodes on machines 0 and 1 of a lab; only the second knows where the other is.
struct Two {
    dirs: [Dir; 2],
    nodes: [Node; 2],
    _ears: [Ears; 2],
}

impl Two {
    fn new(lab: &Lab) -> Self {
        let dirs = [0, 1].map(|at| Dir::new(&lab.machine(at)));
        let called = Node::start_on(Some(&lab.machine(0)), &dirs[0], &["--closed"]);
        let port = called.listen.rsplit(':').next().unwrap();
        let peer = format!("{}@{}:{port}", called.address(), address(0, 0, 2));
        let calls = Node::start_on(Some(&lab.machine(1)), &dirs[1], &["--peer", &peer]);
        Self {
            _ears: dirs.each_ref().map(Ears::open),
            dirs,
            nodes: [called, calls],
        }
    }

    fn links(&self, at: usize) -> usize {
        status(&self.dirs[at])["links"].as_array().unwrap().len()
    }

    fn hear_each_other(&self, when: &str) {
        for (dir, to) in self.dirs.iter().zip(self.nodes.iter().rev()) {
            let took = deliver(dir.text(), to.address(), when);
            assert_within(when, took, LIMIT);
        }
    }
}

/// Sets the flag when it goes.
struct Stop<'a>(&'a AtomicBool);

impl Drop for Stop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}
