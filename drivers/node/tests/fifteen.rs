//! Fifteen default nodes, each a process: their delay beside that among three, and their CPU time at rest.

use std::time::{Duration, Instant};

use crate::common::timed::assert_within;
use crate::common::{Dir, Ears, LOCAL, Node, status, wait_for, wait_long_for};
use crate::local_api::Api;

const MANY: usize = 15;
const FEW: usize = 3;
const MOST_DELAY: Duration = Duration::from_millis(500);
/// Longer than the interval of any keep-alive.
const REST: Duration = Duration::from_secs(30);
const MOST_IDLE_PERCENT: f64 = 5.0;

struct Member {
    // It ends before the node does, or it would become one.
    ears: Ears,
    node: Node,
    dir: Dir,
}

impl Member {
    fn start(flags: &[&str]) -> Self {
        let dir = Dir::new("fifteen");
        let node = Node::start(&dir, &[&LOCAL, flags].concat());
        let ears = Ears::open(&dir);
        Self { ears, node, dir }
    }

    fn neighbours(&self) -> usize {
        status(&self.dir)["links"].as_array().unwrap().len()
    }

    /// The time from sending a message to its proof.
    fn write_to(&self, other: &Self) -> Duration {
        let mut api = Api::unix(&self.dir);
        let begun = Instant::now();
        api.deliver(&other.node, "6869");
        begun.elapsed()
    }

    fn heard(&self) -> usize {
        let count: u32 = self.ears.heard.lock().unwrap().values().sum();
        count as usize
    }
}

/// An open network whose members have joined through the first.
fn network(size: usize) -> Vec<Member> {
    let mut members = vec![Member::start(&[])];
    let seed = members[0].node.peer.clone();
    members.extend((1..size).map(|_| Member::start(&["--seed", &seed])));
    for member in &members {
        wait_long_for("everybody has neighbours", || member.neighbours() >= 2);
    }
    members
}

/// All write at the same time, each to every other in turn. Gives the delays.
fn all_write_at_once(members: &[Member]) -> Vec<Duration> {
    let write_to_all = |from: usize| -> Vec<Duration> {
        let others = (1..members.len()).map(|step| &members[(from + step) % members.len()]);
        others.map(|to| members[from].write_to(to)).collect()
    };
    std::thread::scope(|scope| {
        let writers: Vec<_> = (0..members.len())
            .map(|from| scope.spawn(move || write_to_all(from)))
            .collect();
        let delays = writers.into_iter().map(|writer| writer.join().unwrap());
        delays.flatten().collect()
    })
}

/// Each sender with each recipient.
fn pairs(members: &[Member]) -> impl Iterator<Item = (&Member, &Member)> + Clone {
    let all = members
        .iter()
        .flat_map(move |from| members.iter().map(move |to| (from, to)));
    all.filter(|(from, to)| from.node.peer != to.node.peer)
}

fn percentile(delays: &mut [Duration], percent: usize) -> Duration {
    delays.sort_unstable();
    delays[(delays.len() * percent).div_ceil(100) - 1]
}

#[test]
#[ignore = "judges only wall time"]
fn a_message_among_fifteen_takes_at_most_twice_as_long_as_among_three() {
    let (many, few) = (network(MANY), network(FEW));
    // These are first contacts. Their times would show how few cores the 210 key exchanges share.
    all_write_at_once(&many);
    all_write_at_once(&few);
    let mut at_once = all_write_at_once(&many);

    // The networks take turns, so that the machine's load slows both alike.
    let (mut among_many, mut among_few) = (Vec::new(), Vec::new());
    for (of_many, of_few) in pairs(&many).zip(pairs(&few).cycle()) {
        among_many.push(of_many.0.write_to(of_many.1));
        among_few.push(of_few.0.write_to(of_few.1));
    }
    let expected = 3 * (MANY - 1);
    for member in &many {
        wait_for("all is read", || member.heard() >= expected);
        assert_eq!(member.heard(), expected);
    }

    let usual = percentile(&mut among_few, 50);
    assert_within("the median among three", usual, MOST_DELAY);
    let median = percentile(&mut among_many, 50);
    assert_within("the median among fifteen", median, 2 * usual);
    let slow = percentile(&mut among_many, 99);
    assert_within("P99 among fifteen", slow, MOST_DELAY);
    let slow_at_once = percentile(&mut at_once, 99);
    assert_within("P99 while all write at once", slow_at_once, MOST_DELAY);
}

#[test]
fn an_idle_node_with_neighbours_takes_under_five_percent_of_a_core() {
    let members = network(MANY);
    // A link to a contact has more keep-alives than others.
    for (from, to) in members.iter().zip(members.iter().cycle().skip(1)) {
        from.write_to(to);
    }
    let before: Vec<f64> = members.iter().map(|it| it.node.cpu_ticks()).collect();
    let begun = Instant::now();
    std::thread::sleep(REST);
    let ticks = members.iter().zip(before);
    let ticks = ticks.map(|(member, before)| member.node.cpu_ticks() - before);
    // A tick is a hundredth of a second.
    let busiest = ticks.fold(0.0, f64::max) / begun.elapsed().as_secs_f64();

    eprintln!("the busiest of {MANY} idle nodes takes {busiest:.2} % of a core");
    assert!(busiest > 0.0, "no CPU time was counted");
    assert!(busiest < MOST_IDLE_PERCENT, "{busiest:.2} %");
    assert!(members.iter().all(|member| member.neighbours() >= 2));
}
