//! How soon a newcomer's first message is proven, and what a node costs that does nothing.
//!
//! Fifteen processes on this machine make an open network; others join it over one of them, one after
//! the other, and each says something to somebody at once. The time runs from before the process is
//! started until the command that sends has ended. Then the fifteen are left alone.
//!
//! `cargo bench -p tom --bench joining`, with `-- --quick` for short runs.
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

use std::time::{Duration, Instant};

use common::{Dir, Ears, Node, run, status, wait_for};

const NODES: usize = 15;

fn main() {
    let quick = std::env::args().any(|arg| arg == "--quick");
    let (joins, idle) = if quick { (5, 5) } else { (100, 60) };
    let dirs: Vec<Dir> = (0..NODES)
        .map(|at| Dir::new(&format!("joining-{at}")))
        .collect();
    let mut nodes: Vec<Node> = Vec::new();
    for dir in &dirs {
        let seed = nodes.first().map(|seed| seed.peer.clone());
        let join = seed.iter().flat_map(|seed| ["--seed", seed]);
        let args: Vec<&str> = ["--listen", "127.0.0.1:0"]
            .into_iter()
            .chain(join)
            .collect();
        nodes.push(Node::start(dir, &args));
    }
    for dir in &dirs {
        wait_for("everybody has neighbours", || {
            status(dir)["network"]["homes"] == 2
        });
    }
    let ears: Vec<Ears> = dirs.iter().map(Ears::open).collect();
    let mut times: Vec<Duration> = (0..joins)
        .map(|at| {
            let dir = Dir::new("joining-newcomer");
            let to = nodes[1 + at % (NODES - 1)].address();
            let begin = Instant::now();
            let _newcomer =
                Node::start(&dir, &["--listen", "127.0.0.1:0", "--seed", &nodes[0].peer]);
            let said = run(&["--data", dir.text(), "send", to, "I am new", "--wait", "30"]);
            assert_eq!(said.0, 0, "{}", said.2);
            begin.elapsed()
        })
        .collect();
    drop(ears);
    times.sort_unstable();
    let at = |percent: usize| times[(times.len() * percent).div_ceil(100) - 1].as_millis();
    println!(
        "{joins} joins: first message proven after {} ms, p99 {} ms, at most {} ms",
        at(50),
        at(99),
        at(100)
    );
    // Those who came and went are forgotten first.
    std::thread::sleep(Duration::from_secs(if quick { 1 } else { 30 }));
    let before: Vec<f64> = nodes.iter().map(Node::cpu_ticks).collect();
    std::thread::sleep(Duration::from_secs(idle));
    let after = nodes.iter().map(Node::cpu_ticks).zip(before);
    let mut shares: Vec<f64> = after
        .map(|(after, before)| (after - before) / idle as f64)
        .collect();
    shares.sort_by(f64::total_cmp);
    println!(
        "{NODES} idle nodes: {:.2} % of a core each, at most {:.2} %",
        shares.iter().sum::<f64>() / NODES as f64,
        shares[NODES - 1]
    );
}
