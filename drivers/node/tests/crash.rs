//! Nodes that are killed, hundreds of times and at any moment: in the middle of a start, of a write, of a
//! hand-over. What was accepted arrives, and what was taken for good never comes again.
#![cfg(unix)]

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use crate::common::{Dir, fixed_address};
use tom::{Client, Identity, Outgoing, Peer, TransportConfig};

/// Nodes at once; each even one writes with the next.
const NODES: usize = 8;
const KILLS: u32 = 500;
/// The killing goes on until more messages than this were accepted.
const AT_STAKE: usize = 150;
/// Messages a node sends in one life: not so many that those of all lives fill a table of the other.
const PER_LIFE: u32 = 6;
/// For the last messages to arrive once nobody is killed any more.
const SETTLE: Duration = Duration::from_secs(150);

fn identity(node: usize) -> Identity {
    Identity::from_seed([u8::try_from(node).unwrap() + 1; 32])
}

/// What the parent has to know must be with it before this process may die.
fn say(what: &str, text: &str) {
    let mut out = std::io::stdout().lock();
    out.write_all(format!("\n! {what} {text}\n").as_bytes())
        .unwrap();
    out.flush().unwrap();
}

/// One life of a node, in a process of its own: the test below starts this test with `TOM_LIFE` set.
#[test]
fn a_life() {
    let Ok(life) = std::env::var("TOM_LIFE") else {
        return;
    };
    let [node, life, port, other, dir] = life.split(' ').collect::<Vec<_>>()[..] else {
        panic!("{life}");
    };
    let runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = { runtime }.enable_all().build().unwrap();
    runtime.block_on(live(
        node.parse().unwrap(),
        life,
        port,
        other,
        Path::new(dir),
    ));
}

/// Those who are killed are missed soon, and found again soon.
fn impatient() -> TransportConfig {
    TransportConfig {
        keep_alive: Duration::from_millis(250),
        idle_timeout: Duration::from_secs(1),
        dial_timeout: Duration::from_secs(1),
        redial_first: Duration::from_millis(20),
        redial_max: Duration::from_millis(500),
        ..TransportConfig::default()
    }
}

async fn live(node: usize, life: &str, port: &str, other: &str, dir: &Path) {
    let to = identity(node ^ 1).address();
    let peer: Peer = format!("{to}@127.0.0.1:{other}").parse().unwrap();
    let client = Client::builder()
        .identity(identity(node))
        .store(dir.join("store"))
        .listen(format!("127.0.0.1:{port}").parse().unwrap())
        .peer(peer)
        .transport(impatient())
        .start()
        .await;
    let client = match client {
        Ok(client) => client,
        Err(error) => return say("error", &error.to_string()),
    };
    let mut messages = client.messages();
    tokio::spawn(async move {
        while let Some(held) = messages.next_held().await {
            let text = held.text().into_owned();
            say("got", &text);
            held.take_for_good().await.unwrap();
            say("took", &text);
        }
    });
    for n in 0..PER_LIFE {
        let text = format!("{node}-{life}-{n}");
        let _sending = client.submit(Outgoing::new(to, text.as_str())).await;
        say("accepted", &text);
        tokio::time::sleep(Duration::from_millis(7)).await;
    }
    say("wrote", &format!("{node}-{life}"));
    std::future::pending::<()>().await;
}

/// What all lives said.
#[derive(Default)]
struct Log {
    accepted: BTreeSet<String>,
    got: BTreeMap<String, u32>,
    took: BTreeSet<String>,
    /// The lives that have accepted all they had to.
    wrote: BTreeSet<String>,
    /// The last lives, which nobody kills while something is missing.
    last: Vec<String>,
    wrong: Vec<String>,
}

impl Log {
    fn note(&mut self, line: &str) {
        let Some((what, text)) = line.strip_prefix("! ").and_then(|it| it.split_once(' ')) else {
            return;
        };
        let text = text.to_owned();
        match what {
            "accepted" => drop(self.accepted.insert(text)),
            "wrote" => drop(self.wrote.insert(text)),
            "got" if self.took.contains(&text) => {
                self.wrong
                    .push(format!("{text} came again after it was taken for good"));
            }
            "got" => *self.got.entry(text).or_default() += 1,
            "took" => drop(self.took.insert(text)),
            _ => self.wrong.push(line.to_owned()),
        }
    }

    /// Nobody writes any more, and everything arrived.
    fn is_over(&self) -> bool {
        let wrote = |life: &String| self.wrote.contains(life);
        self.last.len() == NODES && self.last.iter().all(wrote) && self.missing().is_empty()
    }

    /// What no application ever got. Killed between taking a message and saying so, it has it all the same.
    fn missing(&self) -> Vec<&String> {
        let lost = |text: &&String| !self.got.contains_key(*text);
        self.accepted.iter().filter(lost).collect()
    }
}

fn start(node: usize, life: u32, ports: &[u16], dir: &Dir) -> Child {
    let (port, other) = (ports[node], ports[node ^ 1]);
    let life = format!("{node} {life} {port} {other} {}", dir.text());
    Command::new(std::env::current_exe().unwrap())
        .args([
            "--exact",
            "crash::a_life",
            "--nocapture",
            "--test-threads=1",
        ])
        .env("TOM_LIFE", life)
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .unwrap()
}

/// Notes what a life says until its process is gone. A line that was cut off was never said.
fn listen(life: &mut Child, log: &Mutex<Log>) {
    let mut out = BufReader::new(life.stdout.take().unwrap());
    let mut line = String::new();
    while out.read_line(&mut line).unwrap() > 0 {
        if line.ends_with('\n') {
            log.lock().unwrap().note(line.trim_end());
        }
        line.clear();
    }
    life.wait().unwrap();
}

/// One node's lives: each is killed after another time, the last one when all is over.
fn lives(node: usize, ports: &[u16], dir: &Dir, log: &Mutex<Log>, kills: &AtomicU32) {
    let mut dice = node as u32 + 1;
    for life in 0.. {
        let count = kills.fetch_add(1, Ordering::Relaxed);
        let enough = log.lock().unwrap().accepted.len() > AT_STAKE;
        let last = count >= if enough { KILLS } else { 2 * KILLS };
        if last {
            log.lock().unwrap().last.push(format!("{node}-{life}"));
        }
        let mut process = start(node, life, ports, dir);
        let killer = process.id();
        dice = dice.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        // Every third life does not get beyond its start.
        let most = if life % 3 == 0 { 100 } else { 1_000 };
        // A slow disk needs longer lives.
        let most = if count < KILLS { most } else { 5 * most };
        let after = Duration::from_millis(u64::from(dice >> 16) % most);
        std::thread::scope(|scope| {
            scope.spawn(move || {
                if last {
                    let end = Instant::now() + SETTLE;
                    while Instant::now() < end && !log.lock().unwrap().is_over() {
                        std::thread::sleep(Duration::from_millis(50));
                    }
                } else {
                    std::thread::sleep(after);
                }
                let pid = rustix::process::Pid::from_raw(killer.try_into().unwrap()).unwrap();
                rustix::process::kill_process(pid, rustix::process::Signal::KILL).unwrap();
            });
            listen(&mut process, log);
        });
        if last {
            return;
        }
    }
}

// Covers: DRV-30
#[test]
fn killed_nodes_lose_nothing_and_repeat_nothing() {
    let dirs: Vec<Dir> = (0..NODES)
        .map(|at| Dir::new(&format!("crash-{at}")))
        .collect();
    let ports: Vec<u16> = (0..NODES).map(|_| fixed_address().port()).collect();
    let (log, kills) = (Mutex::new(Log::default()), AtomicU32::new(0));
    let begin = Instant::now();
    std::thread::scope(|scope| {
        for (node, dir) in dirs.iter().enumerate() {
            let (ports, log, kills) = (&ports, &log, &kills);
            scope.spawn(move || lives(node, ports, dir, log, kills));
        }
    });
    let log = log.into_inner().unwrap();
    let again = log.got.values().filter(|count| **count > 1).count();
    eprintln!(
        "{} kills in {} s: {} messages accepted, {} taken, {again} handed out again before that",
        kills.into_inner() - NODES as u32,
        begin.elapsed().as_secs(),
        log.accepted.len(),
        log.took.len(),
    );
    assert_eq!(log.wrong, Vec::<String>::new());
    assert_eq!(log.missing(), Vec::<&String>::new());
    assert!(log.accepted.len() > AT_STAKE, "too little was at stake");
}
