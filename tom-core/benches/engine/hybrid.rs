//! What hybrid encryption costs: in a session, at a first contact, and in a flood of strangers' questions.

use tom_core::Node;
use tom_core::api::{Input, LinkEvent, Policy, Protection};
use tom_core::config::Settings;
use tom_core::storage::Heap;
use tom_core::time::{Instant, Span};

use crate::measure::{Pair, Report, count_path, timed};
use crate::session::{WINDOW, pair_with, talk};
use crate::world::{LINK, Two, Who, crowded, node, small};

const PREFER: Option<Policy> = Some(Policy::Prefer);

fn is_hybrid(two: &mut Two) -> bool {
    let pair = two.a.pair_status(two.b.public());
    pair.is_some_and(|pair| pair.protection == Protection::Hybrid)
}

/// A node to which one stranger after another writes.
struct Host {
    node: Option<Node<Heap>>,
    settings: Settings,
    now: Instant,
    strangers: u64,
}

impl Host {
    fn new(hybrid: Option<Policy>) -> Self {
        let settings = Settings::default().hybrid(hybrid);
        Self {
            node: Some(node(30, settings, crowded(), Instant::ZERO)),
            settings,
            now: Instant::ZERO,
            strangers: 0,
        }
    }

    /// Links `count` strangers in turn, and sums the times that `visit` returns.
    fn meet(&mut self, count: u64, mut visit: impl FnMut(&mut Two) -> u64) -> u64 {
        let mut total = 0;
        for _ in 0..count {
            self.strangers += 1;
            let stranger = node(5_000 + self.strangers, self.settings, small(), self.now);
            let host = self.node.take().expect("it was put back");
            let mut two = Two::new(stranger, host, self.now, 200);
            two.connect();
            total += visit(&mut two);
            for end in [&mut two.a, &mut two.b] {
                end.handle_input(two.now, Input::Link(LinkEvent::Down { link: LINK }));
            }
            // An exchange that has stood still for so long makes room for the next.
            two.pass(Span::from_secs(2));
            (self.node, self.now) = (Some(two.b), two.now);
        }
        total
    }

    /// Both ends, until the first message is proven.
    fn first_contacts(&mut self, count: u64) -> u64 {
        let is_expected = self.settings.hybrid.is_some();
        self.meet(count, |two| {
            let took = timed(|| {
                two.send();
                two.settle();
                // The new key has made the message's timer due.
                two.pass(Span::ZERO);
            });
            assert_eq!((two.proven, is_hybrid(two)), (1, is_expected));
            took
        })
    }

    /// Only the host, for a stranger's first SEAL. That is a question, or else a classical message.
    fn first_seals(&mut self, count: u64) -> u64 {
        self.meet(count, |two| {
            two.send();
            timed(|| _ = two.drain(Who::A))
        })
    }
}

fn compare(report: &mut Report, name: &str, pair: &Pair) {
    report.plain(&format!("{name}, classical"), &pair.floor, "");
    let ratio = format!("{} %", pair.percent());
    report.plain(&format!("{name}, hybrid"), &pair.ours, &ratio);
}

pub(crate) fn run(report: &mut Report) {
    report.section("Hybrid encryption, beside classical");
    let (mut hybrid, mut classical) = (pair_with(200, PREFER), pair_with(200, None));
    report.must(is_hybrid(&mut hybrid), "the session is hybrid");
    let (rounds, ops) = (report.rounds(), report.ops(20_000) / WINDOW * WINDOW);
    let in_session = |two: &mut Two| timed(|| talk(two, ops, WINDOW));
    let pair = Pair::run(
        rounds,
        ops,
        || in_session(&mut hybrid),
        || in_session(&mut classical),
    );
    report.must(
        hybrid.proven == classical.proven,
        "every message is proven delivered",
    );
    compare(report, "200 B in a session", &pair);

    let ops = report.ops(100);
    type Work = fn(&mut Host, u64) -> u64;
    let parts: [(&str, Work); 2] = [
        ("first contact", Host::first_contacts),
        ("a stranger's first SEAL", Host::first_seals),
    ];
    for (name, work) in parts {
        let (mut hybrid, mut classical) = (Host::new(PREFER), Host::new(None));
        let pair = Pair::run(
            rounds,
            ops,
            || work(&mut hybrid, ops),
            || work(&mut classical, ops),
        );
        compare(report, name, &pair);
    }
}

/// The path `session` of the same report is this one without a pair key.
pub(crate) fn count(report: &mut Report) {
    let mut two = pair_with(200, PREFER);
    report.must(is_hybrid(&mut two), "the session is hybrid");
    talk(&mut two, 512, WINDOW);
    count_path("session_hybrid", 1_024, |ops| {
        timed(|| talk(&mut two, ops, WINDOW))
    });
}
