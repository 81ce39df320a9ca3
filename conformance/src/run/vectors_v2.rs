//! The vectors of version 0.2: functions of the request, in which any refusal counts. Spec: conformance, "inspect".

use std::path::PathBuf;

use anyhow::{Context, Result};
use serde_json::{Map, Value, json};

use crate::cases::{Case, Expected, File, Group};
use crate::files;
use crate::profile::{Addon, Extension, Profile, ProfileV2};

/// Stands for a file in the names of the vectors for invites.
pub(crate) const INVITES: &str = "invite";
/// The functions of a sensor and a client, each with the fields that are compared.
const FUNCTIONS: [(&str, &[&str]); 6] = [
    ("identity", &["pk", "handle", "address"]),
    ("address", &["pk"]),
    ("key", &["xPk", "handle"]),
    ("open", &["from", "payload", "sid", "content", "ackSecret"]),
    ("openData", &["n", "content", "ackSecret"]),
    ("invite", &["address", "places", "relays"]),
];
/// The add-ons of version 0.1 whose functions a member has.
const OF_MEMBERS: [Extension; 6] = [
    Extension::Ring,
    Extension::Roles,
    Extension::Ports,
    Extension::Hardening,
    Extension::Hybrid,
    Extension::Letters,
];

/// The vectors of a profile, under the names that they have in version 0.1.
pub(crate) fn of(profile: ProfileV2, all: &[(PathBuf, File)]) -> Result<Vec<(PathBuf, File)>> {
    let mut files = all.to_vec();
    if profile != ProfileV2::Sensor {
        files.push((PathBuf::from(INVITES), invites()?));
    }
    for group in files.iter_mut().flat_map(|(_, it)| &mut it.test_groups) {
        let mut cases = std::mem::take(&mut group.tests);
        cases.retain(|case| belongs(profile, group, case));
        let compared = fields_of(&group.what).filter(|_| profile != ProfileV2::Member);
        for case in &mut cases {
            for reply in std::iter::once(&mut case.expect).chain(&mut case.also) {
                forget_drop_numbers(reply);
                if let (Some(is), Some(compared)) = (reply.get_mut("is"), compared) {
                    keep_only(is, compared);
                }
            }
        }
        group.tests = cases;
    }
    Ok(files)
}

fn fields_of(function: &str) -> Option<&'static [&'static str]> {
    let found = FUNCTIONS.into_iter().find(|(name, _)| *name == function);
    found.map(|(_, fields)| fields)
}

fn belongs(profile: ProfileV2, group: &Group, case: &Case) -> bool {
    if group.kind != "inspect" {
        return false;
    }
    let extension = Extension::of(&case.spec_ref);
    if profile == ProfileV2::Member {
        let is_needed = match (group.what.as_str(), group.addon) {
            // No node has a use for the first two, and the third reads frames as a closed node does.
            ("encode" | "draw", _) | ("datagram", Some(_)) => false,
            (_, addon) => matches!(addon, None | Some(Addon::Open | Addon::Custody)),
        };
        return is_needed && extension.is_none_or(|it| OF_MEMBERS.contains(&it));
    }
    // A client need never be the initiator of a session.
    let is_for_initiator = case.ask.get("dir").is_some_and(|dir| dir == 1);
    fields_of(&group.what).is_some()
        && group.addon.is_none()
        && extension.is_none_or(|it| it == Extension::Hardening)
        && !(profile == ProfileV2::Client && is_for_initiator)
}

/// Turns each `drop`, also that of one frame, into `refused`.
pub(super) fn forget_drop_numbers(reply: &mut Map<String, Value>) {
    if reply.shift_remove("drop").is_some() {
        reply.insert("refused".to_owned(), true.into());
    }
    let frames = reply.get_mut("is").and_then(|is| is.get_mut("frames"));
    let frames = frames.and_then(Value::as_array_mut).into_iter().flatten();
    frames
        .filter_map(Value::as_object_mut)
        .for_each(forget_drop_numbers);
}

fn keep_only(value: &mut Value, compared: &[&str]) {
    if let Some(fields) = value.as_object_mut() {
        fields.retain(|name, _| compared.contains(&name.as_str()));
        fields.values_mut().for_each(|it| keep_only(it, compared));
    }
}

/// The book's vectors for invites, as a file of the suite.
pub(crate) fn invites() -> Result<File> {
    let path = files::home("../spec/rendezvous.json");
    let all: Value = serde_json::from_str(&files::read(&path)?)?;
    let invites = all["invites"].as_array().context("no invites")?;
    let tests = Vec::from_iter((1..).zip(invites).map(|(id, it)| invite(id, it)));
    Ok(File {
        algorithm: "invites".to_owned(),
        schema: String::new(),
        number_of_tests: u32::try_from(tests.len())?,
        notes: [].into(),
        test_groups: vec![Group {
            kind: "inspect".to_owned(),
            what: "invite".to_owned(),
            profile: Profile::Codec,
            addon: None,
            tests,
        }],
    })
}

fn invite(tc_id: u32, vector: &Value) -> Case {
    let (result, field, expected) = if vector["valid"] == true {
        let mut is = vector.clone();
        keep_only(&mut is, fields_of("invite").unwrap_or_default());
        (Expected::Valid, "is", is)
    } else {
        (Expected::Invalid, "refused", json!(true))
    };
    Case {
        tc_id,
        comment: vector["text"].as_str().unwrap_or_default().to_owned(),
        spec_ref: "invites.md#invites".to_owned(),
        rules: vec!["INV-1".to_owned()],
        flags: Vec::new(),
        result,
        ask: Map::from_iter([("text".to_owned(), vector["text"].clone())]),
        expect: Map::from_iter([(field.to_owned(), expected)]),
        also: Vec::new(),
    }
}
