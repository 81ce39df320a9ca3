//! The memory and idle CPU time of `tom node --server` with 1,000 QUIC links, each to a whole node.
//!
//! `cargo bench -p tom --bench links`. The 1,000 run in this process, and take several GB.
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

use std::time::Duration;

use common::{Dir, Ears, LOCAL, Node, status};
use rustix::process::{Resource, getrlimit, setrlimit};
use tom::{Client, Connectivity, Peer};

const LINKS: usize = 1_000;
const IDLE: Duration = Duration::from_secs(30);

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let mut files = getrlimit(Resource::Nofile);
    files.current = files.maximum;
    setrlimit(Resource::Nofile, files).unwrap();
    let dir = Dir::new("links");
    let node = Node::start(&dir, &[&LOCAL[..], &["--server", "--no-lan"]].concat());
    let _reader = Ears::open(&dir);
    let (peer, mut others) = (Peer::parse(&node.peer).unwrap(), Vec::new());
    for number in 0..LINKS {
        let builder = Client::builder()
            .identity(tom::Identity::generate().unwrap())
            .capacities(tom::Capacities::phone());
        let builder = builder
            .listen(LOCAL[1].parse().unwrap())
            .connectivity(Connectivity::default().port_mapping(false));
        let other = builder
            .open(false)
            .peer(peer.clone())
            .start()
            .await
            .unwrap();
        assert!(
            other
                .send(peer.address, "hello")
                .await
                .unwrap()
                .is_delivered(),
            "{number}: {}",
            status(&dir)["counters"]
        );
        others.push(other);
    }
    tokio::time::sleep(IDLE / 3).await;
    let before = node.cpu_ticks();
    tokio::time::sleep(IDLE).await;
    let percent = (node.cpu_ticks() - before) / IDLE.as_secs_f64();
    let about = std::fs::read_to_string(format!("/proc/{}/status", node.process.id())).unwrap();
    let resident = about
        .lines()
        .find_map(|line| line.strip_prefix("VmRSS:"))
        .unwrap();
    let kb: f64 = resident.split_whitespace().next().unwrap().parse().unwrap();
    let status = status(&dir);
    let links = status["links"].as_array().unwrap().iter();
    let has_lasted = |link: &&serde_json::Value| link["age_s"].as_u64() >= Some(IDLE.as_secs());
    assert_eq!(
        links
            .filter(|link| link["transport"] == "quic")
            .filter(has_lasted)
            .count(),
        LINKS
    );
    println!(
        "{LINKS} links: {:.0} MB resident, idle {percent:.1} % of a core",
        kb * 1.024e-3
    );
}
