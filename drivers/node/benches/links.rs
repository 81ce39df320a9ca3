//! `tom node --server` holds 1,001 links, each to a whole node, and a message crosses each in both directions: first
//! over QUIC, then over Noise. It also prints the server's memory and idle CPU time.
//!
//! `cargo bench -p tom --bench links`. The 1,001 run in this process, and take several GB.
#![expect(
    clippy::float_arithmetic,
    clippy::unwrap_used,
    clippy::print_stdout,
    clippy::disallowed_methods,
    reason = "a bench reports, reads the clock and may fail loudly"
)]
#![cfg(target_os = "linux")]

#[path = "../tests/common/mod.rs"]
#[allow(dead_code, reason = "the bench needs only a part of it")]
mod common;

use std::io::Write;
use std::os::unix::net::UnixStream;
use std::time::{Duration, Instant};

use common::{Dir, Ears, LOCAL, Node, status, wait_for};
use rustix::process::{Resource, getrlimit, setrlimit};
use serde_json::json;
use tom::api::Hex;
use tom::{Client, Connectivity, Peer};

const LINKS: usize = 1_001;
const IDLE: Duration = Duration::from_secs(30);

/// A node outside the open network, whose only link is to the server.
async fn join(server: &Peer, transport: &str) -> Client {
    let client = Client::builder()
        .identity(tom::Identity::generate().unwrap())
        .capacities(tom::Capacities::phone())
        .listen(LOCAL[1].parse().unwrap())
        .connectivity(Connectivity::default().port_mapping(false))
        .quic(transport == "quic")
        .noise_beside_quic(false)
        .open(false)
        .peer(server.clone());
    let client = client.start().await.unwrap();
    while client.report().await.unwrap().links.is_empty() {
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
    client
}

/// Sends the client's number to the server, and from there back.
async fn exchange(dir: &Dir, server: &Peer, client: &Client, number: usize) {
    let text = number.to_string();
    let delivery = client.send(server.address, &text).await.unwrap();
    assert!(
        delivery.is_delivered(),
        "{number}: {}",
        status(dir)["counters"]
    );
    let mut messages = client.messages();
    let (to, hex) = (client.address().to_string(), Hex(text.clone().into_bytes()));
    let request = json!({ "do": "send", "to": to, "hex": hex, "wait_ms": 60_000 });
    let mut api = UnixStream::connect(dir.path().join("control")).unwrap();
    writeln!(api, "{request}").unwrap();
    let answer = tokio::time::timeout(Duration::from_secs(60), messages.next()).await;
    assert_eq!(answer.unwrap().unwrap().bytes, text.as_bytes());
}

fn resident_mb(node: &Node) -> f64 {
    let about = std::fs::read_to_string(format!("/proc/{}/status", node.process.id())).unwrap();
    let resident = about
        .lines()
        .find_map(|line| line.strip_prefix("VmRSS:"))
        .unwrap();
    let kb: f64 = resident.split_whitespace().next().unwrap().parse().unwrap();
    kb * 1.024e-3
}

/// How many of a node's links have been up for so long.
fn lasting_links(dir: &Dir, transport: &str, age: Duration) -> usize {
    let status = status(dir);
    let links = status["links"].as_array().unwrap().iter();
    links
        .filter(|link| link["transport"] == transport)
        .filter(|link| link["age_s"].as_u64() >= Some(age.as_secs()))
        .count()
}

async fn hold_links(transport: &str) {
    let dir = Dir::new("links");
    let node = Node::start(&dir, &[&LOCAL[..], &["--server", "--no-lan"]].concat());
    let ears = Ears::open(&dir);
    let server = Peer::parse(&node.peer).unwrap();
    let mut clients = Vec::new();
    for _ in 0..LINKS {
        let joined = tokio::time::timeout(Duration::from_secs(60), join(&server, transport));
        clients.push(joined.await.unwrap());
    }
    wait_for("all links", || {
        lasting_links(&dir, transport, Duration::ZERO) == LINKS
    });
    let all_linked = Instant::now();

    for (number, client) in clients.iter().enumerate() {
        exchange(&dir, &server, client, number).await;
    }
    tokio::time::sleep(IDLE / 3).await;
    let once_each = (0..LINKS).map(|number| (number.to_string(), 1));
    assert_eq!(*ears.heard.lock().unwrap(), once_each.collect());

    let before = node.cpu_ticks();
    tokio::time::sleep(IDLE).await;
    let percent = (node.cpu_ticks() - before) / IDLE.as_secs_f64();
    assert_eq!(lasting_links(&dir, transport, all_linked.elapsed()), LINKS);
    println!(
        "{LINKS} {transport} links: {:.0} MB resident, idle {percent:.1} % of a core",
        resident_mb(&node)
    );
}

fn main() {
    let mut files = getrlimit(Resource::Nofile);
    files.current = files.maximum;
    setrlimit(Resource::Nofile, files).unwrap();
    for transport in ["quic", "noise"] {
        // The clients end with their runtime.
        let runtime = tokio::runtime::Runtime::new().unwrap();
        runtime.block_on(hold_links(transport));
    }
}
