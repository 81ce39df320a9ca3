//! Forwarding envelopes for other nodes.

mod harness;

use std::hint::black_box;

use tom_core::crypto::{self, Tom1};
use tom_core::storage::Capacities;

use crate::measure::{Pair, Report, count_path, scaled, timed};
use crate::world::{KNOWN, print_limits};
pub(crate) use harness::Relay;
use harness::{EXPIRY, SECRET};

/// How many datagrams a driver feeds before it polls.
const BURST: u64 = 16;

/// Capacities for a large relay. The route table is as small as the rules allow.
pub(crate) fn limits(neighbours: u64) -> Capacities {
    let links = neighbours as u32;
    let routes = (KNOWN as u32).max(4 * links);
    Capacities::server()
        .links(links)
        .routes(routes)
        .jobs(131_072)
}

pub(crate) fn run(report: &mut Report) {
    report
        .section("Relay: 65,536 return entries, 10,000 known people, random sender and recipient");
    print_limits("server, links and routes as needed", &limits(256));
    let mut relay = Relay::new(limits(256), 256, 256);
    relay.check(report);
    // Fills the return routes, so that each new one evicts an old one.
    relay.forward(70_000, BURST);
    let row = forwards(report, &mut relay, BURST, "forward 256 B, 256 neighbours");
    report.at_least(
        "forwards of 256 B per CPU-second",
        row.ours.per_second(),
        2_000_000,
    );
    forwards(report, &mut relay, 1, "the same, drained after each");
    proofs(report, &mut relay);
    cliff(report, &mut relay);

    for (neighbours, known) in [(2, 2), (256, KNOWN)] {
        let mut relay = Relay::with_accounts(limits(256), neighbours, known);
        relay.forward(70_000, BURST);
        forwards(
            report,
            &mut relay,
            BURST,
            &format!("with accounts, {neighbours} neighbours"),
        );
    }

    // No prefetching can do better than this.
    let mut cached = Relay::with_accounts(limits(16).forwards(64).returns(512), 16, 16);
    forwards(
        report,
        &mut cached,
        BURST,
        "with accounts, all tables in the cache",
    );

    let mut all = Relay::new(limits(KNOWN), KNOWN, 256);
    all.check(report);
    all.forward(70_000, BURST);
    forwards(report, &mut all, BURST, "forward 256 B, 10,000 neighbours");
    let mut large = Relay::new(limits(256), 256, 1_024);
    large.forward(70_000, BURST);
    forwards(
        report,
        &mut large,
        BURST,
        "forward 1,024 B (predecessor 17,034/s)",
    );
}

fn forwards(report: &mut Report, relay: &mut Relay, burst: u64, name: &str) -> Pair {
    let ops = report.ops(200_000) / BURST * BURST;
    let before = relay.out;
    let relay = std::cell::RefCell::new(relay);
    let pair = Pair::run(
        report.rounds(),
        ops,
        || timed(|| relay.borrow_mut().forward(ops, burst)),
        || relay.borrow_mut().floor(ops),
    );
    let (sent, after) = ((report.rounds() as u64 + 1) * ops, relay.borrow().out);
    let right = (0..2).all(|kind| after[kind] - before[kind] == sent);
    report.must(right, "as many envelopes and TAKEN as envelopes came");
    report.row(name, &pair);
    report.must(pair.allocations == 0, "no allocation per forward");
    pair
}

fn proofs(report: &mut Report, relay: &mut Relay) {
    let ops = report.ops(100_000) / BURST * BURST;
    let before = relay.node.stats().acks_passed;
    let relay = std::cell::RefCell::new(relay);
    let pair = Pair::run(
        report.rounds(),
        ops,
        || timed(|| relay.borrow_mut().there_and_back(ops)),
        || {
            let handle = relay.borrow().peers[0].0;
            let commits = timed(|| {
                for _ in 0..ops {
                    black_box(crypto::commit::<Tom1>(EXPIRY, &handle, black_box(&SECRET)));
                }
            });
            relay.borrow_mut().floor(ops) + commits
        },
    );
    let passed = relay.borrow().node.stats().acks_passed - before;
    report.must(
        passed == (report.rounds() as u64 + 1) * ops,
        "every proof is passed back",
    );
    report.row("forward 256 B and pass its ACK back", &pair);
}

/// Throughput must not fall with the number of messages handled.
fn cliff(report: &mut Report, relay: &mut Relay) {
    let chunk = 10_000 / BURST * BURST;
    let speed = |relay: &mut Relay| {
        let mut ratios: Vec<u64> = (0..5)
            .map(|_| {
                let ours = timed(|| relay.forward(chunk, BURST));
                ours * 1_000 / relay.floor(chunk).max(1)
            })
            .collect();
        ratios.sort_unstable();
        ratios[2]
    };
    let first = speed(relay);
    let last = if report.quick { 100_000 } else { 1_000_000 };
    let mut done = 5 * chunk;
    for mark in [10_000, 100_000, 1_000_000]
        .into_iter()
        .filter(|mark| *mark <= last)
    {
        if mark > done {
            relay.forward((mark - done) / BURST * BURST, BURST);
            done = mark;
        }
        let now = speed(relay);
        done += 5 * chunk;
        report.at_most_percent(
            &format!("cost of a forward after {mark}, of the first 10,000"),
            now * 100 / first.max(1),
            110,
        );
    }
}

pub(crate) fn count(report: &mut Report) {
    let mut crowded = Relay::with_accounts(limits(64).returns(8_192), 64, scaled(KNOWN));
    crowded.forward(8_192, BURST);
    count_path("forward_accounts", 2_048, |ops| {
        timed(|| crowded.forward(ops, BURST))
    });
    report.must(
        crowded.out[0] == 8_192 + 2_048,
        "every envelope is forwarded",
    );

    let limits = limits(16).forwards(64).returns(512);
    let mut relay = Relay::new(limits, 16, 256);
    let before = relay.node.stats().acks_passed;
    let ops = 2_048;
    count_path("forward", ops, |ops| timed(|| relay.forward(ops, BURST)));
    count_path("forward_unbatched", ops, |ops| {
        timed(|| relay.forward(ops, 1))
    });
    report.must(
        relay.out[..2] == [2 * ops; 2],
        "every envelope is forwarded and taken",
    );
    count_path("forward_and_ack", ops, |ops| {
        timed(|| relay.there_and_back(ops))
    });
    report.must(
        relay.node.stats().acks_passed - before == ops,
        "every proof is passed back",
    );
}
