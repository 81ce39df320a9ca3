//! `api/schema.json` and the manual's tables of requests and events are generated from the engine's vocabulary.
//! `api/connection.json` adds what only this server has. CONTRIBUTING.md has the command that rewrites them.

use std::path::Path;

use serde_json::{Map, Value, json};
use tom::api::Code;
use tom_engine::kinds::{Cell, Kind, Promise};

fn check(name: &str, generated: impl FnOnce(&str) -> String) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("api").join(name);
    let old = std::fs::read_to_string(&path).unwrap();
    let new = generated(&old);
    if std::env::var_os("TOM_UPDATE").is_some() {
        std::fs::write(path, new).unwrap();
    } else {
        assert!(
            old == new,
            "api/{name} is stale; run this test with TOM_UPDATE=1"
        );
    }
}

/// Sorted, because the order of JSON keys depends on the features that other crates of a build turn on.
fn vocabulary() -> Value {
    let mut vocabulary = Value::Object(tom::api::schema());
    vocabulary.sort_all_objects();
    vocabulary
}

fn merge(into: &mut Value, from: Value) {
    match (into, from) {
        (Value::Object(into), Value::Object(from)) => {
            for (key, value) in from {
                merge(into.entry(key).or_insert(Value::Null), value);
            }
        }
        (Value::Array(into), Value::Array(from)) => into.extend(from),
        (into, from) => *into = from,
    }
}

#[test]
fn the_schema_is_up_to_date() {
    let mut definitions = vocabulary();
    merge(
        &mut definitions,
        serde_json::from_str(include_str!("../../api/connection.json")).unwrap(),
    );
    definitions.sort_all_objects();
    let all = |suffix: &str| -> Vec<Value> {
        let names = definitions
            .as_object()
            .unwrap()
            .keys()
            .filter(|name| name.ends_with(suffix));
        names
            .map(|name| json!({ "$ref": format!("#/$defs/{name}") }))
            .collect()
    };
    let unions = json!({
        "request": { "oneOf": all("_request") },
        "answer": { "anyOf": ([all("error"), all("_answer")].concat()) },
    });
    merge(&mut definitions, unions);
    let mut schema = json!({
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "title": format!("The local API of tom, version {}", tom::api::VERSION),
        "description": "One line in either direction. NAME_request is followed by NAME_answer or by error. Later \
                        versions may add fields, and values where examples are listed. This file is generated.",
        "anyOf": [{ "$ref": "#/$defs/request" }, { "$ref": "#/$defs/answer" }],
        "$defs": definitions,
    });
    schema.sort_all_objects();
    check("schema.json", |_| format!("{schema:#}\n"));
}

/// A row for an object whose name is in the field `tag`.
fn row(tag: &str, schema: &Value) -> Option<String> {
    let name = schema["properties"][tag]["const"].as_str()?;
    let text = |schema: &Value| {
        schema["description"]
            .as_str()
            .unwrap()
            .trim()
            .replace('\n', " ")
    };
    let fields = schema["properties"]
        .as_object()
        .into_iter()
        .flat_map(Map::iter);
    let fields = fields
        .filter(|(field, _)| *field != tag)
        .map(|(field, about)| {
            let required = schema["required"]
                .as_array()
                .unwrap()
                .contains(&json!(field));
            let (open, close) = if required { ("", "") } else { ("[", "]") };
            format!("{open}`{field}`{close}: {}", text(about))
        });
    Some(format!(
        "| `{name}` | {} | {} |\n",
        text(schema),
        fields.collect::<Vec<_>>().join("<br>")
    ))
}

#[test]
fn the_manual_is_up_to_date() {
    let schema = vocabulary();
    let requests = schema
        .as_object()
        .unwrap()
        .values()
        .filter_map(|request| row("do", request));
    let events = schema["event"]["oneOf"]
        .as_array()
        .unwrap()
        .iter()
        .filter_map(|event| row("event", event));
    let tables: [(_, String); 2] = [("do", requests.collect()), ("event", events.collect())];
    check("README.md", |manual| {
        tables.iter().fold(manual.to_owned(), |manual, (tag, rows)| {
            let (begin, end) = (format!("<!-- generated: {tag} -->\n"), "\n<!-- generated: end -->");
            let (before, rest) = manual.split_once(&begin).unwrap();
            let (_, after) = rest.split_once(end).unwrap();
            format!("{before}{begin}\n| `{tag}` | meaning | fields |\n|---|---|---|\n{rows}{end}{after}")
        })
    });
}

#[test]
fn the_table_of_codes_is_up_to_date() {
    let head = "| code | retry | meaning |\n|---|---|---|\n";
    let row = |(code, meaning): &(Code, &str)| {
        let retry = if code.may_retry() { "yes" } else { "" };
        format!("| `{code}` | {retry} | {} |\n", meaning.trim())
    };
    let rows: String = Code::MEANINGS.iter().map(row).collect();
    check("../../../spec/src/manual/errors.md", |page| {
        let (text, _) = page.split_once(head).unwrap();
        format!("{text}{head}{rows}")
    });
}

/// The word in a cell of the table of kinds.
fn word(cell: Cell) -> String {
    match cell {
        Cell::Kept => "kept".into(),
        Cell::Refused(code, _) => format!("**refused**, `{code}`"),
        Cell::GivenUp(_) | _ => "**given up**".into(),
    }
}

#[test]
fn the_table_of_kinds_is_up_to_date() {
    let row = |first: &str, cells: [String; Promise::ALL.len()]| {
        format!("| {first} | {} |\n", cells.join(" | "))
    };
    let mut tables = row("", Promise::ALL.map(|it| it.name().replace('_', " ")));
    tables += &"|---".repeat(1 + Promise::ALL.len());
    tables += "|\n";
    for kind in Kind::ALL {
        tables += &row(kind.name(), Promise::ALL.map(|it| word(kind.cell(it))));
    }
    tables += "\n| kind | promise | what it says |\n|---|---|---|\n";
    for kind in Kind::ALL {
        for promise in Promise::ALL {
            if let Some(reason) = kind.cell(promise).reason() {
                tables += &format!("| {} | `{}` | {reason} |\n", kind.name(), promise.name());
            }
        }
    }
    check("../../../spec/src/manual/kinds.md", |page| {
        let mark = "<!-- generated -->\n";
        let (text, _) = page.split_once(mark).unwrap();
        format!("{text}{mark}\n{tables}")
    });
}
