//! Prints a scenario: serde writes one inline value, which is then laid out as a file.

use serde::Serialize;
use toml::de::DeValue;

use super::tree::{Item, entries, shorthand, tag};
use crate::scenario::{
    CarrierEntry, EngineOptions, Event, Fleet, HuntOptions, HybridOptions, NodeEntry, PathEntry,
    Plan, Scenario, SessionsEntry,
};

impl Scenario {
    /// The scenario as TOML, with all defaults. Reading it gives the same scenario.
    #[must_use]
    pub fn to_toml(&self) -> String {
        tables(self)
    }
}

impl Plan {
    /// The plan as TOML, with all defaults. Reading it gives the same plan.
    #[must_use]
    pub fn to_toml(&self) -> String {
        self.scenario.to_toml() + &self.own_tables()
    }

    /// The tables that say what kinds its nodes are of, one a line.
    pub(crate) fn node_lines(&self) -> Vec<String> {
        let nodes = self
            .nodes
            .iter()
            .map(|it| format!("node {}", line("node", it)));
        let carriers = self
            .carriers
            .iter()
            .map(|it| format!("carrier {}", line("carrier", it)));
        nodes.chain(carriers).collect()
    }

    /// The tables that its scenario lacks, after an empty line.
    pub(crate) fn own_tables(&self) -> String {
        #[derive(Serialize)]
        struct Own<'a> {
            engine: Option<EngineOptions>,
            hybrid: Option<&'a HybridOptions>,
            fleet: Option<&'a Fleet>,
            hunt: Option<&'a HuntOptions>,
            sessions: &'a [SessionsEntry],
            node: &'a [NodeEntry],
            event: &'a [Event],
            path: &'a [PathEntry],
            carrier: &'a [CarrierEntry],
        }
        let own = Own {
            engine: self.engine,
            hybrid: self.hybrid.as_ref(),
            fleet: self.fleet.as_ref(),
            hunt: self.hunt.as_ref(),
            sessions: &self.sessions,
            node: &self.nodes,
            event: &self.events,
            path: &self.paths,
            carrier: &self.carriers,
        };
        match tables(&own) {
            text if text.is_empty() => text,
            text => format!("\n{text}"),
        }
    }
}

impl Event {
    /// The event as an inline table.
    pub(crate) fn to_line(&self) -> String {
        line("event", self)
    }
}

fn line(key: &str, entry: &impl Serialize) -> String {
    let table = tables(&std::collections::BTreeMap::from([(key, [entry])]));
    let pairs: Vec<_> = table.lines().skip(1).collect();
    format!("{{ {} }}", pairs.join(", "))
}

fn tables(file: &impl Serialize) -> String {
    let mut text = String::new();
    file.serialize(toml::ser::ValueSerializer::new(&mut text))
        .expect("every type of the model has a TOML form");
    let root = DeValue::parse(&text).expect("toml reads what it wrote");
    let mut tables = Vec::new();
    for (key, item) in entries(&root) {
        let body = |item| pairs(&text, key, item).join("\n");
        match item.get_ref().as_array() {
            Some(all) => tables.extend(
                all.iter()
                    .map(|table| format!("[[{key}]]\n{}\n", body(table))),
            ),
            None => tables.push(format!("[{key}]\n{}\n", body(item))),
        }
    }
    tables.join("\n")
}

/// Each entry of a table as `key = value`. serde's `{ variant = { .. } }` becomes a tag and fields.
fn pairs(text: &str, table: &str, item: &Item<'_>) -> Vec<String> {
    let entries = entries(item);
    if let (Some(tag), [(variant, fields)]) = (tag(table), &entries[..]) {
        return [
            vec![format!("{tag} = \"{variant}\"")],
            pairs(text, "", fields),
        ]
        .concat();
    }
    let pair = |(key, item): (&str, &Item<'_>)| match key {
        "kind" if item.get_ref().is_table() => pairs(text, table, item),
        _ => vec![format!("{key} = {}", value(text, key, item))],
    };
    entries.into_iter().flat_map(pair).collect()
}

fn value(text: &str, key: &str, item: &Item<'_>) -> String {
    if let Some(fields) = shorthand(key).and_then(|variant| item.get_ref().get(variant))
        && let [(key, only)] = entries(fields)[..]
    {
        value(text, key, only)
    } else if item.get_ref().is_table() {
        format!("{{ {} }}", pairs(text, key, item).join(", "))
    } else {
        text[item.span()].trim_end_matches(".0").to_owned()
    }
}
