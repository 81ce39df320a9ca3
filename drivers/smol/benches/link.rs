//! Nodes over the Noise link: what a message costs, how soon a link is up, what a thousand peers weigh.
//!
//! A, a relay and B run in three threads on loopback; CPU seconds are those of the whole process, so of all
//! three and of the programs that use them. Each run checks that every message was proven to A and reached B
//! once. `cargo bench -p tom-smol`, with `-- --quick` for short runs, with `-- --flood` for what a flood of
//! handshakes does to it.
#![expect(
    clippy::float_arithmetic,
    clippy::unwrap_used,
    reason = "a bench reports and may fail loudly"
)]

#[path = "../tests/common/flood.rs"]
mod flood;
#[path = "link/under_flood.rs"]
mod under_flood;

use std::cell::Cell;
use std::io::{BufRead, BufReader};
use std::net::{SocketAddr, UdpSocket};
use std::process::{Command, Stdio};
use std::rc::Rc;
use std::time::Duration;

use async_executor::LocalExecutor;
use async_io::{Timer, block_on};
use futures_lite::FutureExt;
use tom_core::Settings;
use tom_core::api::MessageState;
use tom_core::entropy::Seed;
use tom_core::identity::PublicKey;
use tom_core::link::GateConfig;
use tom_core::storage::Capacities;
use tom_core::time::Instant as Moment;
use tom_smol::endpoint::{self, Endpoint, Event};
use tom_smol::{Client, Driver, Identity, Options};

const HERE: [u8; 4] = [127, 0, 0, 1];
/// Messages under way.
const WINDOW: u32 = 16;
/// Bytes of a message.
const LEN: usize = 200;
/// Peers of the node that is weighed.
const PEERS: u32 = 1_000;

/// User and system time of this process so far, in seconds.
fn cpu() -> f64 {
    let time = rustix::time::clock_gettime(rustix::time::ClockId::ProcessCPUTime);
    time.tv_sec as f64 + time.tv_nsec as f64 / 1e9
}

/// Seconds that have passed.
fn wall() -> f64 {
    let time = rustix::time::clock_gettime(rustix::time::ClockId::Monotonic);
    time.tv_sec as f64 + time.tv_nsec as f64 / 1e9
}

fn settings(peer: Option<(PublicKey, SocketAddr)>) -> Options {
    Options::default()
        .listen((HERE, 0).into())
        .peers(peer.into_iter().map(|(who, at)| (who, vec![at])).collect())
        // No direct links: what is to cross the relay does.
        .advertise(Some(Vec::new()))
        .engine(Settings::default().tell_seen(false))
}

fn start(settings: Options) -> Client {
    let (client, driver) = Driver::bind(Identity::generate().unwrap(), settings).unwrap();
    std::thread::spawn(|| block_on(driver.run()));
    client
}

async fn linked(client: &Client, count: usize) {
    while client.status().await.unwrap().links.len() < count {
        Timer::after(Duration::from_micros(200)).await;
    }
}

/// B and its application on one thread; says over the channel how often each number came.
fn sink(relay: (PublicKey, SocketAddr), most: u32) -> (PublicKey, std::sync::mpsc::Receiver<u32>) {
    let (client, driver) =
        Driver::bind(Identity::generate().unwrap(), settings(Some(relay))).unwrap();
    let address = client.address();
    let (tx, rx) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        let local = LocalExecutor::new();
        let take = local.spawn(async move {
            let mut seen = vec![false; most as usize];
            while let Some(message) = client.next().await {
                let number = u32::from_le_bytes(*message.bytes.first_chunk().unwrap());
                let twice = std::mem::replace(&mut seen[number as usize], true);
                assert!(!twice, "message {number} came twice");
                tx.send(number).unwrap();
            }
        });
        take.detach();
        block_on(local.run(driver.run()));
    });
    (address, rx)
}

fn over_relay(rounds: u32, count: u32) {
    let relay = start(settings(None));
    let at_relay = (relay.address(), relay.local_addr());
    let (b, arrived) = sink(at_relay, (rounds + 1) * count);
    let (a, driver) =
        Driver::bind(Identity::generate().unwrap(), settings(Some(at_relay))).unwrap();
    let local = LocalExecutor::new();
    local.spawn(driver.run()).detach();
    block_on(local.run(async {
        linked(&relay, 2).await;
        let (mut rates, mut walls) = (Vec::new(), Vec::new());
        for round in 0..=rounds {
            let next = Rc::new(Cell::new(round * count));
            let end = (round + 1) * count;
            let before = (cpu(), wall());
            let senders: Vec<_> = (0..WINDOW)
                .map(|_| {
                    let (a, next) = (a.clone(), next.clone());
                    local.spawn(async move {
                        let mut bytes = vec![0; LEN];
                        while next.get() < end {
                            let number = next.replace(next.get() + 1);
                            bytes[..4].copy_from_slice(&number.to_le_bytes());
                            let state = a.send_message(b, bytes.clone()).await.unwrap();
                            assert_eq!(state, MessageState::Delivered, "message {number}");
                        }
                    })
                })
                .collect();
            for sender in senders {
                sender.await;
            }
            // The first round warms up.
            if round > 0 {
                rates.push(f64::from(count) / (cpu() - before.0));
                walls.push(f64::from(count) / (wall() - before.1));
            }
            assert_eq!(arrived.try_iter().count(), count as usize);
        }
        let (rate, wall) = (median(rates), median(walls));
        line(
            "A-relay-B, 200 B, window 16, per CPU-second of all",
            &format!("{rate:.0}"),
            "25000",
            rate >= 25_000.0,
        );
        line("  the same, per second", &format!("{wall:.0}"), "-", true);
        let forwarded = relay.status().await.unwrap().stats.forwarded;
        assert!(forwarded >= u64::from(rounds * count), "not over the relay");
    }));
}

fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied().unwrap_or(0.0)
}

fn line(what: &str, figure: &str, goal: &str, met: bool) {
    let mark = if met { "met" } else { "NOT MET" };
    println!("{what:<52} {figure:>20}   goal {goal:<14} {mark}");
}

/// Carries packets both ways, each after a delay.
fn slow_path(to: SocketAddr, delay: Duration) -> SocketAddr {
    let bind = || UdpSocket::bind(SocketAddr::from((HERE, 0))).unwrap();
    let (inside, outside) = (bind(), bind());
    let address = inside.local_addr().unwrap();
    let client = std::sync::Arc::new(std::sync::Mutex::new(None));
    let carry = |from: UdpSocket, over: UdpSocket, back: bool| {
        let client = client.clone();
        std::thread::spawn(move || {
            let mut bytes = [0; 2_048];
            while let Ok((len, who)) = from.recv_from(&mut bytes) {
                let target = if back {
                    client.lock().unwrap().unwrap()
                } else {
                    *client.lock().unwrap() = Some(who);
                    to
                };
                let (over, bytes) = (over.try_clone().unwrap(), bytes[..len].to_vec());
                std::thread::spawn(move || {
                    std::thread::sleep(delay);
                    over.send_to(&bytes, target)
                });
            }
        });
    };
    carry(
        inside.try_clone().unwrap(),
        outside.try_clone().unwrap(),
        false,
    );
    carry(outside, inside, true);
    address
}

/// A plain round trip over such a path, in milliseconds.
fn round_trip(delay: Duration) -> f64 {
    let echo = UdpSocket::bind(SocketAddr::from((HERE, 0))).unwrap();
    let over = slow_path(echo.local_addr().unwrap(), delay);
    std::thread::spawn(move || {
        let mut bytes = [0; 2_048];
        while let Ok((len, from)) = echo.recv_from(&mut bytes) {
            echo.send_to(&bytes[..len], from).unwrap();
        }
    });
    let socket = UdpSocket::bind(SocketAddr::from((HERE, 0))).unwrap();
    let trips = (0..20).map(|_| {
        let before = wall();
        socket.send_to(&[0; 117], over).unwrap();
        socket.recv(&mut [0; 2_048]).unwrap();
        (wall() - before) * 1e3
    });
    median(trips.collect())
}

fn connects(tries: u32) {
    const DELAY: Duration = Duration::from_millis(20);
    let there = start(settings(None));
    let over = slow_path(there.local_addr(), DELAY);
    let trip = round_trip(DELAY);
    let took = (0..tries).map(|_| {
        let peer = Some((there.address(), over));
        let (client, driver) = Driver::bind(Identity::generate().unwrap(), settings(peer)).unwrap();
        let before = wall();
        block_on(driver.run().or(linked(&client, 1)));
        (wall() - before) * 1e3
    });
    let took = median(took.collect()) - trip;
    line(
        &format!("link up, beyond a round trip of {trip:.1} ms"),
        &format!("{took:.2} ms"),
        "2 ms",
        took <= 2.0,
    );
}

/// Says how much memory of a process is in use, in bytes.
fn memory(process: u32) -> f64 {
    let text = std::fs::read_to_string(format!("/proc/{process}/smaps_rollup")).unwrap();
    let rss = text.lines().find(|line| line.starts_with("Rss:")).unwrap();
    let kb: f64 = rss.split_whitespace().nth(1).unwrap().parse().unwrap();
    kb * 1_024.0
}

/// The node that is weighed: a process of its own.
fn weighed() {
    let settings = settings(None)
        .links(endpoint::Config {
            gate: GateConfig {
                burst: 10_000,
                per_second: 10_000,
            },
            peers: 2_048,
            ..endpoint::Config::default()
        })
        .limits(
            Capacities::desktop()
                .links(1_024)
                .routes(4_096)
                .jobs(16_384),
        );
    let (client, driver) = Driver::bind(Identity::from_seed([7; 32]), settings).unwrap();
    println!("{}", client.local_addr().port());
    let count = async {
        linked(&client, 1).await;
        println!("one");
        linked(&client, PEERS as usize + 1).await;
        println!("all");
        std::future::pending().await
    };
    block_on(driver.run().or(count));
}

/// One peer: dials, and is up.
fn join(socket: &UdpSocket, node: PublicKey, number: u32) {
    let mut seed = [9; 32];
    seed[..4].copy_from_slice(&number.to_le_bytes());
    let now = Moment::from_millis(1);
    let config = endpoint::Config::default();
    let mut peer = Endpoint::new(Identity::from_seed(seed), config, &Seed::new(seed), now);
    let to = socket.peer_addr().unwrap();
    peer.dial(now, &node, &[to]).unwrap();
    let mut bytes = [0; 2_048];
    loop {
        while let Some(batch) = peer.outgoing() {
            socket.send(&batch.bytes).unwrap();
            peer.sent();
        }
        if let Some(Event::Up { .. }) = peer.event() {
            return;
        }
        // What is for those before is for nobody here.
        let len = socket.recv(&mut bytes).unwrap();
        let _early = peer.receive(now, to.into(), &mut bytes[..len]);
    }
}

fn weight() {
    let mut child = Command::new(std::env::current_exe().unwrap())
        .args(["--bench", "--weighed"])
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut said = BufReader::new(child.stdout.take().unwrap()).lines();
    let mut hear = || said.next().unwrap().unwrap();
    let socket = UdpSocket::bind(SocketAddr::from((HERE, 0))).unwrap();
    let to = SocketAddr::from((HERE, hear().parse().unwrap()));
    socket.connect(to).unwrap();
    let node = Identity::from_seed([7; 32]).address();
    join(&socket, node, 0);
    assert_eq!(hear(), "one");
    let idle = memory(child.id());
    (1..=PEERS).for_each(|number| join(&socket, node, number));
    assert_eq!(hear(), "all");
    let more = (memory(child.id()) - idle) / 1e6;
    child.kill().unwrap();
    child.wait().unwrap();
    line(
        &format!("{PEERS} peers on one node, memory above idle"),
        &format!("{more:.2} MB"),
        "8 MB",
        more <= 8.0,
    );
}

fn main() {
    let has = |flag: &str| std::env::args().any(|arg| arg == flag);
    // `cargo test` also runs benches, without --bench: then there is nothing to measure.
    if !has("--bench") {
        return;
    }
    if has("--weighed") {
        return weighed();
    }
    if has("--relay") {
        return under_flood::relay();
    }
    let quick = has("--quick");
    if has("--flood") {
        return if quick {
            under_flood::run(1, 1.0)
        } else {
            under_flood::run(5, 2.0)
        };
    }
    let (rounds, count) = if quick { (3, 5_000) } else { (5, 40_000) };
    connects(if quick { 5 } else { 20 });
    weight();
    over_relay(rounds, count);
}
