//! Fifteen real nodes of which one is killed every other second, comes back with a clock that is minutes off,
//! and finds its records; the disk of one is full for a while. Nothing accepted is lost, nothing comes twice.
//!
//! `cargo test -p tom --test node chaos:: -- --ignored --nocapture`; `TOM_CHAOS_SECS`: for how long, 600 otherwise.
#![cfg(target_os = "linux")]

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use crate::common::clock::clock_shim;
use crate::common::{Dir, Node, has_joined, skip, tom, wait_for};
use serde_json::Value;

const TALKERS: usize = 5;
const ALL: usize = 15;
/// For the last messages to arrive once nobody is killed any more.
const SETTLE: Duration = Duration::from_secs(300);

/// Texts, and the ids they came under.
type Heard = Arc<Mutex<BTreeMap<String, BTreeSet<String>>>>;

/// For a listener to reach the node that runs.
const REACHES: Duration = Duration::from_millis(500);

/// Takes what a node gets, over all its lives. Where none runs a listener would become one, so it begins only
/// while nobody holds `steady`.
fn listen(dir: String, steady: Arc<Mutex<()>>, heard: Heard, over: Arc<AtomicBool>) {
    loop {
        let nobody_is_killed = steady.lock().unwrap();
        if over.load(Ordering::Relaxed) {
            return;
        }
        let mut child = tom()
            .args(["--json", "--data", &dir, "listen", "--no-store"])
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        std::thread::sleep(REACHES);
        drop(nobody_is_killed);
        let lines = BufReader::new(child.stdout.take().unwrap()).lines();
        for line in lines.map_while(Result::ok) {
            let message: Value = serde_json::from_str(&line).unwrap();
            let text = |name: &str| message[name].as_str().unwrap().to_owned();
            let mut heard = heard.lock().unwrap();
            heard.entry(text("text")).or_default().insert(text("id"));
        }
        let _ended_with_its_node = child.wait();
        std::thread::sleep(Duration::from_millis(100));
    }
}

/// A disk of its own for one node; `None` where a process may not mount one.
struct Disk(PathBuf);

impl Disk {
    fn mount(at: &Path) -> Option<Self> {
        std::fs::create_dir_all(at).unwrap();
        let args = ["-t", "tmpfs", "-o", "size=48m,mode=700", "tmpfs"];
        let mounted = Command::new("mount").args(args).arg(at).output();
        if mounted.is_ok_and(|it| it.status.success()) {
            return Some(Self(at.to_owned()));
        }
        skip("needs root for the part with a full disk");
        None
    }

    fn fill(&self, full: bool) {
        let file = self.0.join("full");
        if full {
            let _all_it_takes = std::fs::write(&file, vec![1; 48 << 20]);
        } else {
            let _was_not_there = std::fs::remove_file(file);
        }
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg("-l").arg(&self.0).output();
    }
}

#[test]
#[ignore = "takes ten minutes"]
fn fifteen_nodes_in_trouble_lose_nothing_and_repeat_nothing() {
    let secs = std::env::var("TOM_CHAOS_SECS").map_or(600, |secs| secs.parse().unwrap());
    let tools = Dir::new("chaos-tools");
    let shim = clock_shim(&tools);
    let dirs: Vec<Dir> = (0..ALL)
        .map(|at| Dir::new(&format!("chaos-{at}")))
        .collect();
    let disk = Disk::mount(dirs[ALL - 1].path());
    let mut dice = 1_u32;
    let mut draw = |below: u32| {
        dice = dice.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        (dice >> 16) % below
    };
    let shim = shim.as_deref();
    let mut nodes = start_all(&dirs, shim);
    let people: Vec<String> = nodes.iter().map(|it| it.address().to_owned()).collect();
    let (heard, over) = (Heard::default(), Arc::new(AtomicBool::new(false)));
    let steady = Arc::new(Mutex::new(()));
    let ears: Vec<_> = dirs[..TALKERS]
        .iter()
        .map(|dir| {
            let (dir, steady) = (dir.text().to_owned(), steady.clone());
            let (heard, over) = (heard.clone(), over.clone());
            std::thread::spawn(move || listen(dir, steady, heard, over))
        })
        .collect();
    let (begin, mut accepted, mut kills) = (Instant::now(), BTreeSet::new(), 0);
    while begin.elapsed() < Duration::from_secs(secs) {
        for at in 0..TALKERS {
            let text = format!("{kills} of {at}");
            let to = &people[(at + 1) % TALKERS];
            let (code, _, err) = dirs[at].run(&["send", to, &text, "--no-wait"]);
            assert_eq!(code, 0, "{err}");
            accepted.insert(text);
        }
        let victim = draw(ALL as u32) as usize;
        let nobody_begins_to_listen = steady.lock().unwrap();
        nodes[victim].process.kill().unwrap();
        nodes[victim].process.wait().unwrap();
        kills += 1;
        if let Some(disk) = &disk {
            disk.fill(victim != ALL - 1 && kills % 10 < 3);
        }
        std::thread::sleep(Duration::from_millis(u64::from(draw(1_500))));
        // It comes back where it was, as machines do: others remember its address. Clocks may differ by five
        // minutes.
        let ahead = i64::from(draw(240)) - 120;
        let known = nodes[(victim + 1) % ALL].peer.clone();
        let listen = nodes[victim].listen.clone();
        nodes[victim] = start(&dirs[victim], shim, &listen, &[&known], ahead);
        drop(nobody_begins_to_listen);
    }
    disk.iter().for_each(|disk| disk.fill(false));
    let missing = missing_in_the_end(&accepted, &heard);
    let nobody_begins_to_listen = steady.lock().unwrap();
    over.store(true, Ordering::Relaxed);
    drop(nobody_begins_to_listen);
    drop(nodes);
    ears.into_iter().for_each(|ears| ears.join().unwrap());
    let (secs, count, lost) = (begin.elapsed().as_secs(), accepted.len(), missing.len());
    let clocks = shim.map_or("right: no C compiler", |_| "off by up to two minutes");
    let full = disk.map_or("never: needs root", |_| "now and then");
    eprintln!("{kills} kills in {secs} s, clocks {clocks}, a full disk {full}");
    eprintln!("{count} messages accepted, {lost} missing");
    assert_eq!(missing, Vec::<String>::new());
    assert_none_twice(&heard);
}

/// Starts a node whose clock is `ahead` seconds fast.
fn start(dir: &Dir, shim: Option<&Path>, listen: &str, seeds: &[&str], ahead: i64) -> Node {
    let mut args = vec!["--listen", listen];
    seeds.iter().for_each(|seed| args.extend(["--seed", seed]));
    let ahead = ahead.to_string();
    let env = shim.iter().map(|shim| shim.to_str().unwrap());
    let env = env.flat_map(|shim| [("LD_PRELOAD", shim), ("CLOCK_AHEAD", &ahead)]);
    Node::start_with(env, dir, &args)
}

fn start_all(dirs: &[Dir], shim: Option<&Path>) -> Vec<Node> {
    let anywhere = "127.0.0.1:0";
    let first = start(&dirs[0], shim, anywhere, &[], 0);
    let seed = first.peer.clone();
    let mut nodes = vec![first];
    nodes.extend((1..ALL).map(|at| start(&dirs[at], shim, anywhere, &[&seed], 0)));
    for dir in dirs {
        wait_for("everybody has neighbours", || has_joined(dir));
    }
    nodes
}

fn missing_in_the_end(accepted: &BTreeSet<String>, heard: &Heard) -> Vec<String> {
    let missing = || {
        let heard = heard.lock().unwrap();
        let missing = accepted.iter().filter(|text| !heard.contains_key(*text));
        missing.cloned().collect::<Vec<_>>()
    };
    let end = Instant::now() + SETTLE;
    while Instant::now() < end && !missing().is_empty() {
        std::thread::sleep(Duration::from_millis(200));
    }
    missing()
}

fn assert_none_twice(heard: &Heard) {
    let heard = heard.lock().unwrap();
    let twice = heard
        .iter()
        .filter(|(_, ids)| ids.len() > 1)
        .collect::<Vec<_>>();
    assert_eq!(twice, Vec::new());
}
