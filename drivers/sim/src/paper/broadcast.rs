//! Claims about broadcasts.

use super::hall::{Hall, Round};
use super::play::{Seeds, each, estimate};
use super::{Estimate, Row};
use crate::load::Loaded;
use crate::scenario::ScenarioError;
use crate::scenario::model::Op;
use crate::time::Span;

const SAY: &str = include_str!("../../scenarios/say.toml");
/// Broadcasts that are measured in a row.
const ROUNDS: usize = 30;
/// Broadcasts right after a crash: the first ones find nothing mended yet.
const AFTER_CRASH: usize = 10;
/// Time to find new neighbours.
const HEALED: Span = Span::from_secs(60);

/// One figure of a round.
struct Figure {
    what: &'static str,
    of: fn(&Round) -> f64,
}

const REACHED: Figure = Figure {
    what: "share of nodes that hear a broadcast",
    of: |round| round.reached,
};
const REDUNDANCY: Figure = Figure {
    what: "copies of a broadcast in vain, per node",
    of: |round| round.redundancy,
};
const LAST_HOP: Figure = Figure {
    what: "nodes a broadcast passes at most",
    of: |round| round.last_hop,
};
const TOOK: Figure = Figure {
    what: "ms until all have heard a broadcast, at most",
    of: |round| round.took_ms,
};

/// Rows of `nodes` nodes, all that is published about this many.
struct Table<'a> {
    /// The claim, as it is asked for.
    claim: &'a str,
    nodes: u32,
    seeds: &'a Seeds,
    rows: Vec<Row>,
}

impl Table<'_> {
    fn row(
        &mut self,
        when: &str,
        published: &str,
        figure: &Figure,
        rounds: &[Round],
        bar: (Op, f64),
    ) {
        let values: Vec<f64> = rounds.iter().map(figure.of).collect();
        let ours: Option<Estimate> = estimate(&values);
        self.rows.push(Row {
            what: format!("{} nodes{when}: {}", self.nodes, figure.what),
            published: published.to_owned(),
            ours,
            seeds: rounds.len(),
            holds: Some(ours.is_some_and(|ours| bar.0.holds(ours.median, bar.1))),
            command: format!(
                "tom-sim paper {} --seeds {}..{}",
                self.claim,
                self.seeds.start(),
                self.seeds.end()
            ),
        });
    }
}

/// The results of one seed: a fresh tree, one that has settled, and both after each crash.
struct Played {
    fresh: Round,
    settled: Round,
    crashes: Vec<(Round, Round)>,
}

/// What is known of broadcasts when this many of all nodes, in percent, crash at once.
struct Crash {
    share: u32,
    /// Reached by a flood over eight links each that nobody mends: `tom-sim oracles`, percolation.
    unmended: f64,
    /// Reached once HyParView's nodes have found each other.
    healed: f64,
}

/// HyParView's figures are for this many nodes. Larger networks broadcast without crashes.
const CRASHED: u32 = 10_000;

const CRASHES: [Crash; 5] = [
    Crash {
        share: 10,
        unmended: 0.999,
        healed: 0.99,
    },
    Crash {
        share: 30,
        unmended: 0.999,
        healed: 0.99,
    },
    Crash {
        share: 50,
        unmended: 0.995,
        healed: 0.99,
    },
    Crash {
        share: 80,
        unmended: 0.419,
        healed: 0.99,
    },
    Crash {
        share: 95,
        unmended: 0.0,
        healed: 0.9,
    },
];

/// What is played with this many nodes.
const fn crashes(nodes: u32) -> &'static [Crash] {
    if nodes > CRASHED { &[] } else { &CRASHES }
}

fn play(nodes: u32, seed: u64) -> Result<Played, ScenarioError> {
    let loaded = Loaded::of_text(SAY, "say.toml", None, None)?.of_size(Some(nodes))?;
    let mut hall = Hall::new(&loaded, seed)?;
    let fresh = hall.broadcasts(ROUNDS);
    let settled = hall.broadcasts(AFTER_CRASH);
    let crashes = crashes(nodes).iter().map(|crash| {
        let mut hall = hall.clone();
        hall.crash(nodes * crash.share / 100);
        let after = hall.broadcasts(AFTER_CRASH);
        hall.wait(HEALED);
        (after, hall.broadcasts(AFTER_CRASH))
    });
    Ok(Played {
        fresh,
        settled,
        crashes: crashes.collect(),
    })
}

/// All rows, for this many nodes. iroh-gossip's figures are of 30 broadcasts over links of 10 to 50 ms, among
/// 1,000 nodes and among 20,000.
pub(super) fn rows(claim: &str, nodes: u32, seeds: &Seeds) -> Result<Vec<Row>, ScenarioError> {
    let played = each(seeds, |seed| play(nodes, seed))?;
    let mut table = Table {
        claim,
        nodes,
        seeds,
        rows: Vec::new(),
    };
    let fresh: Vec<Round> = played.iter().map(|it| it.fresh).collect();
    let settled: Vec<Round> = played.iter().map(|it| it.settled).collect();
    let iroh = [
        (REACHED, "1 (iroh-gossip)", (Op::AtLeast, 1.0)),
        (REDUNDANCY, "0.43 (iroh-gossip)", (Op::AtMost, 0.43)),
        (
            LAST_HOP,
            "21 (iroh-gossip, 1,000 nodes)",
            (Op::AtMost, 21.0),
        ),
        if nodes <= 1_000 {
            (TOOK, "609 (iroh-gossip)", (Op::AtMost, 609.0))
        } else {
            (
                TOOK,
                "1,426 (iroh-gossip, 20,000 nodes)",
                (Op::AtMost, 1_426.0),
            )
        },
    ];
    for (figure, published, bar) in iroh {
        table.row("", published, &figure, &fresh, bar);
    }
    let none = "about 0 (Plumtree, nobody changes neighbours)";
    table.row(", settled", none, &REDUNDANCY, &settled, (Op::AtMost, 0.1));
    for (at, crash) in crashes(nodes).iter().enumerate() {
        let of = |pick: fn(&(Round, Round)) -> Round| -> Vec<Round> {
            let rounds = played.iter().filter_map(|it| it.crashes.get(at));
            rounds.map(pick).collect()
        };
        let share = crash.share;
        let when = format!(", right after {share} % crashed");
        let flood = format!("{} (flood over 8 links each, no repair)", crash.unmended);
        let bar = (Op::AtLeast, crash.unmended);
        table.row(&when, &flood, &REACHED, &of(|it| it.0), bar);
        let when = format!(", a minute after {share} % crashed");
        let healed = format!("about {} (HyParView)", crash.healed);
        let bar = (Op::AtLeast, crash.healed);
        table.row(&when, &healed, &REACHED, &of(|it| it.1), bar);
    }
    Ok(table.rows)
}
