//! Friends find each other again: whoever was switched off, and wherever they are afterwards. Nothing is typed but
//! `tom node`.
#![cfg(target_os = "linux")]

use std::process::Command;
use std::time::{Duration, Instant};

use crate::common::lab::{Lab, address};
use crate::common::{Dir, Node, assert_soon, run, status, wait_for};

/// Where a node is linked with another one.
fn remotes(dir: &Dir, peer: &str) -> Vec<String> {
    let links = status(dir)["links"].clone();
    let links = links.as_array().unwrap().iter();
    links
        .filter(|link| link["peer"] == peer)
        .map(|link| link["remote"].as_str().unwrap().to_owned())
        .collect()
}

fn meet_soon(when: &str, dir: &Dir, peer: &str) {
    let begin = Instant::now();
    wait_for(when, || !remotes(dir, peer).is_empty());
    assert_soon(when, begin.elapsed());
}

/// Waits until a node has written down where another one is.
fn has_noted(dir: &Dir, what: &str) {
    let peers = dir.path().join("peers");
    let begin = Instant::now();
    wait_for("it is written down", || {
        std::fs::read_to_string(&peers).is_ok_and(|text| text.contains(what))
    });
    assert_soon(&format!("{what} is written down"), begin.elapsed());
}

fn invite(dir: &Dir) -> String {
    let (code, out, err) = dir.run(&["invite"]);
    assert_eq!(code, 0, "{err}");
    out.trim().to_owned()
}

fn port(node: &Node) -> &str {
    node.listen.rsplit(':').next().unwrap()
}

#[test]
fn of_two_friends_either_may_restart_move_or_lose_its_port() {
    let Some(lab) = Lab::new("restart", 2) else {
        return;
    };
    let dirs = [0, 1].map(|at| Dir::new(&lab.machine(at)));
    let start = |at: u8, args: &[&str]| {
        let dir = &dirs[usize::from(at)];
        Node::start_on(Some(&lab.machine(at)), dir, args)
    };
    let ann = start(0, &[]);
    let ben = start(1, &["--join", &invite(&dirs[0])]);
    let (ann_is, ben_is) = (ann.address().to_owned(), ben.address().to_owned());
    meet_soon("the first time", &dirs[1], &ann_is);
    let first = port(&ann).to_owned();
    has_noted(&dirs[0], &ben_is);

    // Both are killed; then one is elsewhere.
    drop((ann, ben));
    let ben = start(1, &[]);
    let ann = start(0, &[]);
    assert_eq!(port(&ann), first);
    meet_soon("after both were killed", &dirs[0], &ben_is);
    drop(ann);
    lab.moves(0, 1);
    let ann = start(0, &[]);
    meet_soon("after a move", &dirs[0], &ben_is);
    let moved = format!("{}:{first}", address(0, 1, 2));
    wait_for("the old address is gone", || {
        remotes(&dirs[1], &ann_is) == [&*moved]
    });
    has_noted(&dirs[1], &moved);

    // Somebody else has the port now.
    drop((ann, ben));
    let other = Dir::new("restart-other");
    let taken = format!("[::]:{first}");
    let machine = lab.machine(0);
    let _other = Node::start_on(Some(&machine), &other, &["--closed", "--listen", &taken]);
    let ann = start(0, &[]);
    assert_ne!(port(&ann), first);
    let _ben = start(1, &[]);
    meet_soon("at another port", &dirs[1], &ann_is);
}

#[test]
fn five_friends_who_were_all_off_for_a_night_are_together_in_the_morning() {
    let Some(lab) = Lab::new("night", 5) else {
        return;
    };
    let dirs: Vec<Dir> = (0..5).map(|at| Dir::new(&lab.machine(at))).collect();
    let start = |at: u8, args: &[&str]| {
        let dir = &dirs[usize::from(at)];
        Node::start_on(Some(&lab.machine(at)), dir, args)
    };
    let ann = start(0, &[]);
    let host = ann.address().to_owned();
    let invite = invite(&dirs[0]);
    let others: Vec<Node> = (1..5).map(|at| start(at, &["--join", &invite])).collect();
    for (dir, guest) in dirs[1..].iter().zip(&others) {
        meet_soon("in the evening", dir, &host);
        has_noted(&dirs[0], guest.address());
    }
    drop((ann, others));
    let _all: Vec<Node> = [4, 2, 1, 3, 0].map(|at| start(at, &[])).into();
    let begin = Instant::now();
    for dir in &dirs[1..] {
        let said = ["--data", dir.text(), "send", &host, "good morning"];
        let (code, out, err) = run(&[&said[..], &["--wait", "60"]].concat());
        assert_eq!(code, 0, "{out}{err}");
    }
    assert_soon("all have written", begin.elapsed());
}

#[test]
fn friends_whose_addresses_have_both_changed_find_each_other_in_the_local_network() {
    let Some(home) = Home::new() else {
        return;
    };
    let dirs = [0, 1].map(|at| Dir::new(&home.machine(at)));
    let start = |at: u8, args: &[&str]| {
        let dir = &dirs[usize::from(at)];
        Node::start_on(Some(&home.machine(at)), dir, args)
    };
    let ann = start(0, &[]);
    let ben = start(1, &["--join", &invite(&dirs[0])]);
    let ben_is = ben.address().to_owned();
    meet_soon("the first time", &dirs[0], &ben_is);
    has_noted(&dirs[0], &ben_is);
    drop((ann, ben));
    home.plug_in(0, 20).unwrap();
    home.plug_in(1, 21).unwrap();
    // Whoever wants it is not told where the others are.
    let ann = start(0, &["--no-lan"]);
    let ben = start(1, &[]);
    std::thread::sleep(Duration::from_secs(5));
    assert!(remotes(&dirs[0], &ben_is).is_empty());
    drop((ann, ben));
    // The choice lasts until it is taken back.
    std::fs::write(dirs[0].path().join("config.toml"), "# No options.\n").unwrap();
    let _both = [0, 1].map(|at| start(at, &[]));
    meet_soon("in the morning", &dirs[0], &ben_is);
}

/// Two machines at one switch.
struct Home;

impl Home {
    fn new() -> Option<Self> {
        // What the labs of killed tests left behind goes first, and this one's too one day.
        drop(Lab::new("before-home", 0)?);
        let home = Self;
        home.build().unwrap();
        Some(home)
    }

    fn build(&self) -> Result<(), String> {
        let switch = self.machine(9);
        ip(&format!("netns add {switch}"))?;
        // Multicast goes to every port, as in most homes.
        ip(&format!(
            "-n {switch} link add br0 type bridge mcast_snooping 0"
        ))?;
        ip(&format!("-n {switch} link set br0 up"))?;
        for at in 0..2 {
            let machine = self.machine(at);
            ip(&format!("netns add {machine}"))?;
            ip(&format!("-n {machine} link set lo up"))?;
            ip(&format!(
                "-n {switch} link add port{at} type veth peer name eth0 netns {machine}"
            ))?;
            ip(&format!("-n {switch} link set port{at} master br0 up"))?;
            self.plug_in(at, 10 + at)?;
        }
        Ok(())
    }

    fn machine(&self, at: u8) -> String {
        format!("tom-test-{}-home-{at}", std::process::id())
    }

    /// Gives a machine another address in the same network.
    fn plug_in(&self, at: u8, host: u8) -> Result<(), String> {
        let machine = self.machine(at);
        ip(&format!("-n {machine} addr flush dev eth0 scope global"))?;
        ip(&format!("-n {machine} addr add 10.80.0.{host}/24 dev eth0"))?;
        ip(&format!("-n {machine} link set eth0 up"))?;
        ip(&format!("-n {machine} route replace default dev eth0"))
    }
}

impl Drop for Home {
    fn drop(&mut self) {
        for at in [0, 1, 9] {
            let _ = ip(&format!("netns del {}", self.machine(at)));
        }
    }
}

fn ip(args: &str) -> Result<(), String> {
    let said = Command::new("ip").args(args.split(' ')).output();
    let said = said.map_err(|error| format!("`ip` cannot be run: {error}"))?;
    if said.status.success() {
        return Ok(());
    }
    let why = String::from_utf8_lossy(&said.stderr);
    Err(format!("`ip {args}`: {why}"))
}
