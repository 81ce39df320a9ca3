//! Runs nodes of the previous release and today's in one network, and checks that each kind reaches each kind.
//! The same arguments give the same run.

mod cores;
mod net;
mod suite;

use std::collections::BTreeSet;
use std::process::ExitCode;

use cores::{In, Time};
use net::{Net, SECOND, SEEDS};

const USAGE: &str = "usage: mixed NODES OLD SEED [MINUTES]
  NODES    the size of the network, 4 to 65,536
  OLD      how many of them run the previous release
  MINUTES  the time before the first message (default 5)";

const MINUTE: Time = 60 * SECOND;
/// Whether the sender is old, and whether the recipient is.
const PAIRS: [(bool, bool); 4] = [(true, true), (true, false), (false, true), (false, false)];
/// The share that has to arrive for each of these pairs, in percent.
const ENOUGH: usize = 99;

/// Something that should arrive.
struct Expected {
    from: usize,
    to: usize,
    number: usize,
    /// Its delay counts from here.
    since: Time,
}

struct Trial {
    net: Net,
    numbers: usize,
    /// Pairs of nodes that have written to each other.
    met: BTreeSet<(usize, usize)>,
}

impl Trial {
    /// The nodes of one release, in random order.
    fn nodes(&mut self, old: bool) -> Vec<usize> {
        let hosts = &self.net.hosts;
        let mut nodes: Vec<_> = (0..hosts.len())
            .filter(|&it| hosts[it].old == old)
            .collect();
        self.net.rng.shuffle(&mut nodes);
        nodes
    }

    fn send(&mut self, from: usize, to: usize) -> Expected {
        self.numbers += 1;
        let (number, since) = (self.numbers, self.net.now);
        self.net.feed(from, In::Send(self.net.key(to), number));
        Expected {
            from,
            to,
            number,
            since,
        }
    }

    fn first_messages(&mut self) -> Vec<Expected> {
        let mut all = Vec::new();
        for (from, to) in PAIRS.repeat(300) {
            if let (Some(from), Some(to)) = (self.nodes(from).pop(), self.nodes(to).pop())
                && from != to
                && self.met.insert((from.min(to), from.max(to)))
            {
                all.push(self.send(from, to));
            }
            self.net.run(100);
        }
        self.net.run(MINUTE);
        all
    }

    fn broadcasts(&mut self) -> Vec<Expected> {
        let mut all = Vec::new();
        for old in [true, false].repeat(10) {
            if let Some(from) = self.nodes(old).pop() {
                self.numbers += 1;
                let (number, since) = (self.numbers, self.net.now);
                self.net.feed(from, In::Broadcast(number));
                let others = (0..self.net.hosts.len()).filter(|to| *to != from);
                all.extend(others.map(|to| Expected {
                    from,
                    to,
                    number,
                    since,
                }));
            }
            self.net.run(SECOND);
        }
        self.net.run(10 * SECOND);
        all
    }

    /// Senders write to recipients that are away, and leave before those return.
    fn mail(&mut self, senders: &[usize], recipients: &[usize]) -> Vec<Expected> {
        let mut all = Vec::new();
        recipients.iter().for_each(|&node| self.net.stop(node));
        self.net.run(20 * SECOND);
        for &to in recipients {
            all.extend(senders.iter().map(|&from| self.send(from, to)));
            self.net.run(2 * SECOND);
        }
        self.net.run(30 * SECOND);
        senders.iter().for_each(|&node| self.net.stop(node));
        self.net.run(80 * SECOND);
        recipients.iter().for_each(|&node| self.net.start(node));
        all.iter_mut().for_each(|it| it.since = self.net.now);
        self.net.run(2 * MINUTE);
        senders.iter().for_each(|&node| self.net.start(node));
        self.net.run(30 * SECOND);
        all
    }

    /// Two groups write to each other in turn, so that even a single node is sender and recipient.
    fn mail_both_ways(&mut self) -> Vec<Expected> {
        let mut groups = [Vec::new(), Vec::new()];
        let each = (self.net.hosts.len() / 20).clamp(2, 16);
        for old in [true, false] {
            let nodes = self.nodes(old).into_iter().filter(|it| *it >= SEEDS);
            for (turn, node) in nodes.take(each).enumerate() {
                groups[turn % 2].push(node);
            }
        }
        let mut all = self.mail(&groups[0], &groups[1]);
        all.extend(self.mail(&groups[1], &groups[0]));
        all
    }

    /// Prints a row for each pair of releases. Only what happened within `limit` counts.
    fn judge(&self, name: &str, all: &[Expected], limit: Time, needs_proof: bool) -> bool {
        let Net {
            hosts,
            received,
            proven,
            ..
        } = &self.net;
        let mut passed = true;
        for pair in PAIRS {
            let (mut count, mut proofs, mut delays) = (0, 0, Vec::new());
            for it in all
                .iter()
                .filter(|it| (hosts[it.from].old, hosts[it.to].old) == pair)
            {
                let delay = |at: &Time| Some(at - it.since).filter(|delay| *delay <= limit);
                count += 1;
                delays.extend(received.get(&(it.to, it.number)).and_then(delay));
                proofs += usize::from(proven.get(&it.number).and_then(delay).is_some());
            }
            if count == 0 {
                continue;
            }
            delays.sort_unstable();
            let (arrived, median) = (delays.len(), delays.get(delays.len() / 2).unwrap_or(&0));
            let enough = |part| part * 100 >= count * ENOUGH;
            let ok = enough(arrived) && (!needs_proof || enough(proofs));
            let [from, to] = [pair.0, pair.1].map(|old| if old { "old" } else { "new" });
            print!("  {name:<13} {from} to {to} {arrived:>5} of {count:>5}, median {median:>5} ms");
            if needs_proof {
                print!(", {proofs} proven");
            }
            println!("{}", if ok { "" } else { "  FAILED" });
            passed &= ok;
        }
        passed
    }
}

fn run(nodes: usize, old: usize, seed: u64, warm_up: Time) -> bool {
    let mut net = Net::new(nodes, old, seed);
    let old_seeds = net.hosts[..SEEDS].iter().filter(|it| it.old).count();
    println!("{old} of {nodes} nodes and {old_seeds} of {SEEDS} seeds are old (run {seed})");
    let mut order: Vec<_> = (0..nodes).collect();
    net.rng.shuffle(&mut order[SEEDS..]);
    for node in order {
        net.start(node);
        net.run(MINUTE / nodes as Time);
    }
    net.run(warm_up.saturating_sub(MINUTE));

    let mut trial = Trial {
        net,
        numbers: 0,
        met: BTreeSet::new(),
    };
    let (first, broadcasts) = (trial.first_messages(), trial.broadcasts());
    let mail = trial.mail_both_ways();
    let passed = trial.judge("first message", &first, MINUTE, true)
        & trial.judge("broadcast", &broadcasts, 10 * SECOND, false)
        & trial.judge("mail", &mail, 2 * MINUTE, false);
    let Net { dials, bytes, .. } = trial.net;
    println!("  {dials} links, {} kB", bytes / 1_000);
    passed
}

fn main() -> ExitCode {
    let args: Result<Vec<usize>, _> = std::env::args().skip(1).map(|it| it.parse()).collect();
    match args.as_deref() {
        Ok(&[nodes @ 4..=65_536, old, seed, ref rest @ ..]) if old <= nodes && rest.len() < 2 => {
            let warm_up = MINUTE.saturating_mul(*rest.first().unwrap_or(&5) as Time);
            ExitCode::from(u8::from(!run(nodes, old, seed as u64, warm_up)))
        }
        _ => {
            eprintln!("{USAGE}");
            ExitCode::from(2)
        }
    }
}
