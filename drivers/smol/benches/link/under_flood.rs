//! What a relay under a flood of forged handshakes still does for those who talk over it.
//!
//! The relay is a process of its own. Turns without and with the flood alternate; in each, A sends at a steady
//! pace, well below what the relay could carry, and measures how long each proof takes.

use std::cell::RefCell;
use std::io::{BufRead, BufReader, Write};
use std::process::{Child, Command, Stdio};
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use async_executor::LocalExecutor;
use async_io::{Timer, block_on};
use futures_lite::FutureExt;
use tom_core::api::MessageState;
use tom_smol::{Client, Driver, Identity};

use super::flood::Flood;
use super::{cpu, line, linked, median, settings, wall};

/// INITs a second, if one core makes so many.
const PACE: f64 = 100_000.0;
/// Each sends a message, waits for its proof and then for [`PAUSE`].
const SENDERS: u32 = 16;
const PAUSE: Duration = Duration::from_millis(10);

/// The relay's process: says where it is, and for each line what it has used and how many peers it knows.
pub(crate) fn relay() {
    let (client, driver) = Driver::bind(Identity::from_seed([7; 32]), settings(None)).unwrap();
    println!("{}", client.local_addr());
    let (asked, lines) = async_channel::unbounded();
    std::thread::spawn(move || {
        for line in std::io::stdin().lines() {
            asked.try_send(line.unwrap()).unwrap();
        }
    });
    let answer = async {
        while lines.recv().await.is_ok() {
            let status = client.status().await.unwrap();
            println!("{} {}", cpu(), status.peers);
        }
    };
    block_on(driver.run().or(answer));
}

struct Relay {
    child: Child,
    said: BufReader<std::process::ChildStdout>,
}

impl Relay {
    fn start() -> Self {
        let mut child = Command::new(std::env::current_exe().unwrap())
            .args(["--bench", "--relay"])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let said = BufReader::new(child.stdout.take().unwrap());
        Self { child, said }
    }

    fn hear(&mut self) -> String {
        let mut line = String::new();
        self.said.read_line(&mut line).unwrap();
        line.trim().to_owned()
    }

    /// CPU seconds so far, and peers.
    fn ask(&mut self) -> (f64, u32) {
        writeln!(self.child.stdin.as_ref().unwrap()).unwrap();
        let said = self.hear();
        let (cpu, peers) = said.split_once(' ').unwrap();
        (cpu.parse().unwrap(), peers.parse().unwrap())
    }
}

/// One turn of steady traffic: how long each proof took, in milliseconds, sorted.
fn talk(local: &LocalExecutor<'_>, a: &Client, b: &Client, secs: f64) -> Vec<f64> {
    let took = Rc::new(RefCell::new(Vec::new()));
    let end = wall() + secs;
    block_on(local.run(async {
        let senders: Vec<_> = (0..SENDERS)
            .map(|_| {
                let (a, to, took) = (a.clone(), b.address(), took.clone());
                local.spawn(async move {
                    while wall() < end {
                        let before = wall();
                        assert_eq!(
                            a.send_message(to, [1; 200]).await.unwrap(),
                            MessageState::Delivered
                        );
                        took.borrow_mut().push((wall() - before) * 1e3);
                        Timer::after(PAUSE).await;
                    }
                })
            })
            .collect();
        for sender in senders {
            sender.await;
        }
    }));
    let mut took = took.take();
    took.sort_by(f64::total_cmp);
    took
}

fn p99(sorted: &[f64]) -> f64 {
    sorted[sorted.len() * 99 / 100]
}

pub(crate) fn run(turns: u32, secs: f64) {
    let mut relay = Relay::start();
    let at = relay.hear().parse().unwrap();
    let who = Identity::from_seed([7; 32]).address();
    let local = LocalExecutor::new();
    let [a, b] = [0, 1].map(|_| {
        let settings = settings(Some((who, at)));
        let (client, driver) = Driver::bind(Identity::generate().unwrap(), settings).unwrap();
        local.spawn(driver.run()).detach();
        client
    });
    let listener = b.clone();
    let listen = async move { while listener.next().await.is_some() {} };
    local.spawn(listen).detach();
    block_on(local.run(async {
        linked(&a, 1).await;
        linked(&b, 1).await;
    }));
    talk(&local, &a, &b, 0.5);

    let mut flood = Flood::new((who, at));
    let (mut goodput, mut tail, mut pace, mut cost) = (vec![], vec![], vec![], vec![]);
    for _ in 0..turns {
        let before = relay.ask();
        let calm = talk(&local, &a, &b, secs);
        let between = relay.ask();
        let (over, sent) = (AtomicBool::new(false), flood.sent);
        let (loud, took) = std::thread::scope(|scope| {
            let flooding = scope.spawn(|| {
                let begin = wall();
                while !over.load(Ordering::Relaxed) {
                    let due = (wall() - begin) * PACE;
                    if f64::from(flood.sent - sent) < due {
                        (0..32).for_each(|_| flood.send());
                        flood.hear();
                    } else {
                        std::thread::sleep(Duration::from_micros(100));
                    }
                }
                wall() - begin
            });
            let loud = talk(&local, &a, &b, secs);
            over.store(true, Ordering::Relaxed);
            (loud, flooding.join().unwrap())
        });
        let after = relay.ask();
        assert_eq!(after.1, 2, "who is no peer takes no place");
        assert!(
            flood.back.1 <= flood.bytes(),
            "more came back than was sent"
        );
        let count = f64::from(flood.sent - sent);
        goodput.push(loud.len() as f64 / calm.len() as f64);
        tail.push(p99(&loud) / p99(&calm));
        pace.push(count / took);
        cost.push(((after.0 - between.0) - (between.0 - before.0)) / count * 1e6);
        println!(
            "  {:.0} INITs/s; {} and {} messages, p99 {:.2} and {:.2} ms",
            count / took,
            calm.len(),
            loud.len(),
            p99(&calm),
            p99(&loud)
        );
    }
    relay.child.kill().unwrap();
    relay.child.wait().unwrap();
    let answers = f64::from(flood.back.0) / f64::from(flood.sent);
    report([goodput, tail, pace, cost].map(median), answers);
}

fn report([goodput, tail, pace, cost]: [f64; 4], answers: f64) {
    line(
        "forged INITs per second",
        &format!("{pace:.0}"),
        "100000",
        pace >= 0.95 * PACE,
    );
    line(
        "  CPU of the relay for each",
        &format!("{cost:.2} µs"),
        "-",
        true,
    );
    line(
        "  of them answered",
        &format!("{:.0} %", answers * 100.0),
        "-",
        true,
    );
    line(
        "messages of a session that are carried on",
        &format!("{:.0} %", goodput * 100.0),
        "95 %",
        goodput >= 0.95,
    );
    line(
        "  their p99, against calm",
        &format!("{tail:.2} times"),
        "2 times",
        tail <= 2.0,
    );
}
