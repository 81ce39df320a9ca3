//! The results of a run as tables, which pandas, R and spreadsheets read.

use std::collections::BTreeMap;

use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use crate::check::{Fate, Told};
use crate::run::Outcome;
use crate::scenario::names::{Measure, measure, unit};
use crate::sim::Sim;
use crate::time::{Span, Time};

const FILES: [&str; 3] = ["metrics.csv", "messages.csv", "nodes.csv"];
const MESSAGES: &[&str] = &[
    "scenario",
    "seed",
    "message",
    "sender",
    "recipient",
    "sender_class",
    "recipient_class",
    "bytes",
    "sent_s",
    "fate",
    "delivery_s",
    "proof_s",
    "online_wait_s",
    "recipient_online_s",
    "deliveries",
    "direct",
    "hybrid",
    "recipient_was_online",
    "first_contact",
    "attempts",
    "key_wait_s",
];
const NODES: &[&str] = &[
    "scenario",
    "seed",
    "node",
    "class",
    "nat",
    "starts",
    "online_s",
    "messages_sent",
    "messages_received",
    "packets_sent",
    "bytes_sent",
    "bytes_received",
    "bytes_stored",
    "online",
    "links",
    "in_ring",
];
const METRICS: &[&str] = &["scenario", "seed", "metric", "value", "unit"];

/// What a run of whole engines has measured. The simulator's README explains the columns.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Tables {
    /// A row for each message that a node has accepted or refused.
    pub messages: Table,
    /// A row for each node.
    pub nodes: Table,
    /// A row for each metric.
    pub metrics: Table,
}

/// Each row begins with the scenario and the seed, so the tables of several runs can be joined. It serialises as a list
/// of objects.
#[derive(Clone, Debug, PartialEq)]
pub struct Table {
    columns: &'static [&'static str],
    rows: Vec<Vec<Value>>,
}

impl Tables {
    /// Without whole engines, only the metrics have rows.
    pub(crate) fn new(outcome: &Outcome, sim: Option<&mut Sim>) -> Self {
        let (messages, nodes) = sim
            .map(|sim| (message_rows(sim), node_rows(sim)))
            .unwrap_or_default();
        let metric =
            |(name, value): (&String, &f64)| vec![json!(name), json!(value), json!(unit_of(name))];
        Self {
            messages: Table::new(MESSAGES, outcome, messages),
            nodes: Table::new(NODES, outcome, nodes),
            metrics: Table::new(
                METRICS,
                outcome,
                outcome.metrics.iter().map(metric).collect(),
            ),
        }
    }

    /// Each with the name of its file.
    pub(crate) const fn files(&self) -> [(&'static str, &Table); 3] {
        let [metrics, messages, nodes] = FILES;
        [
            (metrics, &self.metrics),
            (messages, &self.messages),
            (nodes, &self.nodes),
        ]
    }

    /// The name and the first line of each file, in the same order.
    pub(crate) fn headers() -> impl Iterator<Item = (&'static str, String)> {
        FILES
            .into_iter()
            .zip([METRICS, MESSAGES, NODES].map(csv_header))
    }
}

impl Table {
    fn new(columns: &'static [&'static str], outcome: &Outcome, mut rows: Vec<Vec<Value>>) -> Self {
        for row in &mut rows {
            row.splice(..0, [json!(outcome.scenario), json!(outcome.seed)]);
        }
        Self { columns, rows }
    }

    /// The table with its header. What has not happened leaves its cell empty.
    #[must_use]
    pub fn to_csv(&self) -> String {
        csv_header(self.columns) + &self.csv_rows()
    }

    pub(crate) fn csv_rows(&self) -> String {
        let mut writer = csv::Writer::from_writer(Vec::new());
        for row in &self.rows {
            writer
                .write_record(row.iter().map(cell))
                .expect("all rows have one length");
        }
        let bytes = writer.into_inner().unwrap_or_default();
        String::from_utf8_lossy(&bytes).into_owned()
    }
}

impl Serialize for Table {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        struct Row<'a>(&'a [&'a str], &'a [Value]);
        impl Serialize for Row<'_> {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.collect_map(self.0.iter().zip(self.1))
            }
        }
        serializer.collect_seq(self.rows.iter().map(|row| Row(self.columns, row)))
    }
}

fn csv_header(columns: &[&str]) -> String {
    columns.join(",") + "\n"
}

fn cell(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => as_text(text),
        Value::Bool(_) | Value::Number(_) | Value::Array(_) | Value::Object(_) => value.to_string(),
    }
}

/// Keeps a spreadsheet from taking a name for a formula.
pub(crate) fn as_text(name: &str) -> String {
    match name.trim_start().starts_with(['=', '+', '-', '@']) {
        true => format!("'{name}"),
        false => name.to_owned(),
    }
}

fn unit_of(metric: &str) -> &'static str {
    match measure(metric) {
        Measure::Ratio => "share",
        Measure::Seconds => "s",
        Measure::Number => unit(metric),
    }
}

fn seconds(span: Span) -> f64 {
    span.0 as f64 / 1e9
}

/// The cells from `sender` to `sent_s`.
fn as_written(sim: &Sim, (from, to): (u32, Option<u32>), len: u32, at: Time) -> [Value; 6] {
    let class = |node| &sim.host(node).machine.class;
    [
        json!(from),
        json!(to),
        json!(class(from)),
        json!(to.map(class)),
        json!(len),
        json!(seconds(Span(at.0))),
    ]
}

fn accepted_row(sim: &Sim, told: &Told) -> Vec<Value> {
    let after = |at: Option<Time>| at.map(|at| seconds(at.since(told.accepted)));
    let fate = match told.fate(sim.now()) {
        Fate::Proven => "proven",
        Fate::Unproven => "delivered",
        Fate::Lost => "expired",
        Fate::UnderWay => "under_way",
    };
    let entry = sim.ledger.entry(told.number);
    let online_until = |at| sim.host(told.from).uptime.between(told.accepted, at);
    let key_wait = entry
        .and_then(|entry| entry.key_wait_ended)
        .map(online_until);
    let mut row = vec![json!(told.number)];
    row.extend(as_written(
        sim,
        (told.from, Some(told.to)),
        told.len,
        told.accepted,
    ));
    row.extend([
        json!(fate),
        json!(after(told.delivered)),
        json!(after(told.proven)),
        json!(sim.online_wait(told).map(seconds)),
        json!(seconds(sim.recipient_online(told))),
        json!(told.deliveries),
        json!(told.delivered.map(|_| told.direct)),
        json!(told.delivered.and(entry).map(|entry| !entry.is_classical)),
        json!(sim.was_recipient_online(told)),
        json!(entry.map(|entry| entry.is_first_contact)),
        json!(entry.and_then(|entry| entry.attempts)),
        json!(key_wait.map(seconds)),
    ]);
    row
}

fn message_rows(sim: &Sim) -> Vec<Vec<Value>> {
    let mut rows = Vec::from_iter(sim.ledger.truth.all().map(|told| accepted_row(sim, told)));
    for (at, _, draft) in &sim.ledger.refusals {
        let mut row = vec![Value::Null];
        row.extend(as_written(sim, (draft.from, draft.to), draft.len, *at));
        row.push(json!("refused"));
        row.resize(MESSAGES.len() - 2, Value::Null);
        rows.push(row);
    }
    rows
}

fn node_rows(sim: &mut Sim) -> Vec<Vec<Value>> {
    let (mut sent, mut received) = (BTreeMap::<u32, u64>::new(), BTreeMap::<u32, u64>::new());
    for told in sim.ledger.truth.all() {
        *sent.entry(told.from).or_default() += 1;
        *received.entry(told.to).or_default() += u64::from(told.delivered.is_some());
    }
    let nodes = 0..sim.node_count();
    let row = |node| {
        let is_in_ring = sim.is_in_ring(node);
        let host = sim.host(node);
        let engine = host.running().filter(|_| sim.runs(node));
        vec![
            json!(node),
            json!(host.machine.class),
            json!(host.machine.nat),
            json!(host.starts),
            json!(seconds(host.uptime.between(Time::ZERO, sim.now()))),
            json!(sent.get(&node).unwrap_or(&0)),
            json!(received.get(&node).unwrap_or(&0)),
            json!(host.packets_sent),
            json!(host.bytes_sent),
            json!(host.bytes_received),
            json!(host.disk.size()),
            json!(engine.is_some()),
            json!(engine.map_or(0, |engine| engine.links().count())),
            json!(is_in_ring),
        ]
    };
    nodes.map(row).collect()
}
