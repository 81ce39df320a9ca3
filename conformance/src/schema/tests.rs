//! Compares the checker with the crate `jsonschema`, on sound values and on each with one change.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::Schema;

/// Values on both sides of each type, bound and pattern of the schemas.
fn replacements() -> Vec<Value> {
    let groups = [
        json!([null, true, false, [], [0], [1], ["a"], [{}], {}, { "is": {} }]),
        json!([-1, 0, 1, 1.0, 1.5, 255, 256, 258, 259, u64::MAX]),
        json!([
            "",
            "a",
            "0f",
            "0F",
            "0g",
            "é",
            "check",
            "valid",
            "acceptable"
        ]),
        json!(["ab".repeat(31), "ab".repeat(32), "xy".repeat(32)]),
        json!(["ENV-1", "ENV-", "EN-1", "ENVS-1", "env-1", "ENV-1a"]),
        json!(["a-b.md#c_1-", ".md#c", "a.md#", "a1.md#c", "a.md#C", "a.md"]),
    ];
    let lists = groups.iter().filter_map(Value::as_array);
    lists.flatten().cloned().collect()
}

/// The value with one part replaced, removed or added, in every way.
fn variants(value: &Value) -> Vec<Value> {
    let mut all = replacements();
    if let Some(items) = value.as_array() {
        for (index, item) in items.iter().enumerate() {
            for variant in variants(item) {
                let mut changed = value.clone();
                changed[index] = variant;
                all.push(changed);
            }
        }
    }
    if let Some(fields) = value.as_object() {
        for (name, field) in fields {
            let mut fewer = fields.clone();
            fewer.remove(name);
            all.push(fewer.into());
            for variant in variants(field) {
                let mut changed = value.clone();
                changed[name] = variant;
                all.push(changed);
            }
        }
        for name in ["blob", "unknown"] {
            let mut more = value.clone();
            more[name] = json!("");
            all.push(more);
        }
    }
    all
}

fn compare(schema: &str, sound: &[Value]) {
    let ours: Schema = serde_json::from_str(schema).unwrap();
    let theirs = jsonschema::validator_for(&serde_json::from_str(schema).unwrap()).unwrap();
    for value in sound {
        assert!(ours.mismatches(value).is_empty(), "{value}");
        for variant in variants(value) {
            let mismatches = ours.mismatches(&variant);
            let found = BTreeSet::from_iter(mismatches.into_iter().map(|it| it.pointer));
            let errors = theirs.iter_errors(&variant);
            let expected = BTreeSet::from_iter(errors.map(|it| it.instance_path().to_string()));
            assert_eq!(found, expected, "{variant}");
        }
    }
}

#[test]
fn replies_are_faulted_where_a_general_validator_faults_them() {
    let check = json!({ "is": "check", "socket": 0, "remote": { "ip": "::1", "port": 1 } });
    let replies = [
        json!({ "id": 1, "is": {} }),
        json!({ "id": 1, "drop": 3 }),
        json!({ "id": 1, "refused": true, "why": "full" }),
        json!({ "id": 1, "unsupported": "no" }),
        json!({ "id": 1, "error": "no" }),
        json!({ "id": 1, "starved": "sid" }),
        json!({ "id": 1, "blob": "" }),
        json!({ "id": 1, "pk": "0f".repeat(32) }),
        json!({
            "id": 1, "name": "x", "version": "1", "language": "c", "spec": "0.1", "profiles": ["leaf"],
        }),
        json!({
            "id": 1, "verdict": "accepted", "drops": [1], "message": "0f", "wake": 5,
            "out": [check, { "is": "send" }],
        }),
    ];
    compare(include_str!("../../schema/reply.json"), &replies);
}

#[test]
fn vector_files_are_faulted_where_a_general_validator_faults_them() {
    let valid = json!({
        "tcId": 1, "comment": "a", "specRef": "envelope.md#seal", "rules": ["ENV-1"], "flags": ["Plain"],
        "result": "valid", "ask": {}, "expect": { "is": {} },
    });
    let mut acceptable = valid.clone();
    acceptable["result"] = json!("acceptable");
    acceptable["also"] = json!([{ "drop": 1 }]);
    let group = json!({
        "type": "inspect", "what": "envelope", "profile": "codec", "addon": "open", "tests": [valid, acceptable],
    });
    let file = json!({
        "algorithm": "a", "schema": "vectors.json", "numberOfTests": 2, "notes": { "Plain": "a" },
        "testGroups": [group],
    });
    compare(include_str!("../../schema/vectors.json"), &[file]);
}

#[test]
fn a_schema_that_asks_for_more_is_refused() {
    for schema in [
        json!({ "maxLength": 1 }),
        json!({ "items": { "pattern": "^a$" } }),
        json!({ "additionalProperties": { "uniqueItems": true } }),
    ] {
        assert!(serde_json::from_value::<Schema>(schema).is_err());
    }
}
