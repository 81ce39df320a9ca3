//! What more relays bring to a fixed set of users. All nodes are default engines.
//!
//! The users talk in pairs from behind symmetric NATs, so every message needs a relay.

use std::ops::Range;

use anyhow::{Context, Result};
use tom_core::api::Outgoing;
use tom_engine::{Port, Setup};

use super::engines::{add_members, wait};
use super::play::{Seeds, each, estimate};
use super::plot::{Group, Panel, Point, figure};
use super::{Estimate, Row};
use crate::scenario::model::{Bandwidth, Nat};
use crate::sim::{Event, Sim};
use crate::time::{Span, Time};

const RELAYS: [u32; 4] = [3, 10, 30, 100];
const USERS: u32 = 40;
const RELAY_UPLINK: u64 = 256_000;
const LIFETIME_SECS: u64 = 30;
/// The idle delay among 100 relays, as a share of that among 10. It is shown, but not judged: it has never been met.
const IDLE_GOAL: f64 = 0.85;

/// How each user writes.
struct Load {
    name: &'static str,
    messages: u32,
    bytes: usize,
    interval: Span,
}

const WARM_UP: Load = Load {
    name: "warm-up",
    messages: 24,
    bytes: 100,
    interval: Span::from_secs(5),
};
const LOADS: [Load; 2] = [
    Load {
        name: "idle: 100 B every 5 s",
        messages: 8,
        bytes: 100,
        interval: Span::from_secs(5),
    },
    Load {
        name: "busy: 5 kB/s each",
        messages: 200,
        bytes: 1_000,
        interval: Span::from_millis(200),
    },
];

#[derive(Clone, Copy)]
struct Outcome {
    delivered: f64,
    delay_ms: f64,
    relay_kbit_per_s: f64,
}

/// A title, and how to read it from an outcome.
type Measure = (&'static str, fn(&Outcome) -> f64);

const DELIVERED: Measure = ("share delivered within 30 s", |it| it.delivered);
const DELAY: Measure = ("median delay of delivered messages, ms", |it| it.delay_ms);
const WORK: Measure = ("load on a relay's uplink, kbit/s", |it| it.relay_kbit_per_s);

/// The outcomes by number of relays, seed and load.
pub(crate) struct Relays {
    outcomes: Vec<Vec<[Outcome; 2]>>,
    seeds: Seeds,
}

impl Relays {
    pub(crate) fn measure(seeds: &Seeds) -> Result<Self> {
        let mut outcomes = Vec::new();
        for relays in RELAYS {
            let runs = each(seeds, |seed| Ok(run(seed, relays)))?;
            outcomes.push(runs.into_iter().collect::<Result<_>>()?);
        }
        let seeds = seeds.clone();
        Ok(Self { outcomes, seeds })
    }

    fn line(&self, load: usize, (_, read): Measure) -> Vec<Point> {
        let point = |(nodes, runs): (u32, &Vec<[Outcome; 2]>)| {
            let values: Vec<f64> = runs.iter().map(|run| read(&run[load])).collect();
            Some(Point {
                nodes,
                value: estimate(&values)?,
            })
        };
        RELAYS
            .into_iter()
            .zip(&self.outcomes)
            .filter_map(point)
            .collect()
    }

    fn row(&self, what: String, ours: Estimate) -> Row {
        Row {
            what,
            published: "no limit".into(),
            ours: Some(ours),
            seeds: self.seeds.clone().count(),
            holds: None,
            command: format!(
                "tom-sim paper relays --seeds {}..{}",
                self.seeds.start(),
                self.seeds.end()
            ),
        }
    }

    pub(crate) fn rows(&self) -> Vec<Row> {
        let mut rows = Vec::new();
        for (number, load) in LOADS.iter().enumerate() {
            for measure @ (title, _) in [DELIVERED, DELAY, WORK] {
                for point in self.line(number, measure) {
                    let what = format!("{}, {} relays: {title}", load.name, point.nodes);
                    rows.push(self.row(what, point.value));
                }
            }
        }
        if let [_, ten, _, hundred] = self.line(0, DELAY)[..] {
            let ratio = hundred.value.median / ten.value.median;
            let what = "idle delay with 100 relays, relative to 10".into();
            rows.push(Row {
                published: format!("goal: {IDLE_GOAL}"),
                ..self.row(what, Estimate::exact(ratio))
            });
        }
        rows
    }

    pub(crate) fn plot(&self) -> String {
        let groups = [0, 1].map(|load| Group {
            who: LOADS[load].name,
            colour: load,
        });
        let panels = [DELAY, WORK].map(|measure| Panel {
            title: measure.0,
            across: "relays for 40 users",
            lines: vec![self.line(0, measure), self.line(1, measure)],
        });
        figure("What more relays bring", &groups, &panels)
    }
}

fn run(seed: u64, count: u32) -> Result<[Outcome; 2]> {
    // The users come first, so that they are in the same places whatever the number of relays.
    let mut bandwidths = vec![Bandwidth::default(); (USERS + count) as usize];
    for relay in &mut bandwidths[USERS as usize..] {
        relay.up = RELAY_UPLINK;
    }
    let mut sim = Sim::with_bandwidths(seed, &bandwidths);
    for _ in 0..USERS {
        sim.add_node_with(Setup::native(), Nat::Symmetric)?;
    }
    let relays = add_members(&mut sim, USERS, count)?;
    wait(&mut sim, 60)?;
    for user in 0..USERS {
        sim.join(user, USERS + user % count)?;
        wait(&mut sim, 1)?;
    }
    wait(&mut sim, 600)?;
    talk(&mut sim, &relays, &WARM_UP)?;
    let idle = talk(&mut sim, &relays, &LOADS[0])?;
    let busy = talk(&mut sim, &relays, &LOADS[1])?;
    Ok([idle, busy])
}

fn talk(sim: &mut Sim, relays: &Range<u32>, load: &Load) -> Result<Outcome> {
    let bytes_sent =
        |sim: &Sim| -> u64 { relays.clone().map(|node| sim.host(node).bytes_sent).sum() };
    let (begin, bytes_before) = (sim.now(), bytes_sent(sim));
    let lifetime = tom_core::time::Span::from_secs(LIFETIME_SECS);
    let mut delays = Vec::new();
    let total = load.messages * USERS;
    for user in (0..total).map(|number| number % USERS) {
        let mut payload = sim.now().0.to_le_bytes().to_vec();
        payload.resize(load.bytes, 0);
        let message = Outgoing::new(sim.address(user ^ 1)?.0, &payload).lifetime(Some(lifetime));
        sim.send_on(user, Port::default(), message)?;
        note_delays(sim, Span(load.interval.0 / u64::from(USERS)), &mut delays)?;
    }
    let bits = 8.0 * (bytes_sent(sim) - bytes_before) as f64;
    let relay_kbit_per_s = bits / relays.len() as f64 / millis(sim.now().since(begin));
    note_delays(sim, Span::from_secs(LIFETIME_SECS), &mut delays)?;
    delays.retain(|delay| *delay <= Span::from_secs(LIFETIME_SECS));
    delays.sort_unstable();
    let median = delays
        .get(delays.len() / 2)
        .context("no message has arrived")?;
    Ok(Outcome {
        delivered: delays.len() as f64 / f64::from(total),
        delay_ms: millis(*median),
        relay_kbit_per_s,
    })
}

/// Lets time pass. Each message begins with the time at which it was sent.
fn note_delays(sim: &mut Sim, span: Span, delays: &mut Vec<Span>) -> Result<()> {
    sim.run_until(span, |sim, _, event| {
        if let Event::Message(message) = event
            && let Some(sent) = message.payload.first_chunk()
        {
            delays.push(sim.now().since(Time(u64::from_le_bytes(*sent))));
        }
        Ok(false)
    })?;
    Ok(())
}

fn millis(span: Span) -> f64 {
    span.0 as f64 / Span::from_millis(1).0 as f64
}
