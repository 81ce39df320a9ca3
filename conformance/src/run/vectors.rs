//! The vectors of a profile: functions of the request, in which any refusal counts. Spec: conformance, "inspect".

use anyhow::{Context, Result};
use serde_json::{Map, Value, json};

use crate::book::in_its_terms;
use crate::cases::{Case, Expected, File, Group, request};
use crate::files;
use crate::profile::Profile;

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

/// A case as one profile has it.
pub(crate) struct Vector {
    /// The name of its file, without the extension.
    pub(crate) file: String,
    function: String,
    pub(crate) case: Case,
}

impl Vector {
    /// As in `envelope:12`.
    pub(crate) fn name(&self) -> String {
        format!("{}:{}", self.file, self.case.tc_id)
    }

    /// The name of its function, and the book's term if that is another.
    pub(super) fn area(&self) -> String {
        match self.function.as_str() {
            what @ ("beat" | "signBeat" | "beatRoutes") => format!("peer record, `{what}`"),
            what => in_its_terms(what),
        }
    }

    pub(super) fn request(&self) -> Map<String, Value> {
        let mut asked = request("inspect", &self.case.ask.clone().into());
        asked.insert("what".to_owned(), self.function.clone().into());
        asked
    }
}

/// The vectors of a profile among these files, each of which has its name.
pub(crate) fn of(profile: Profile, files: &[(String, File)]) -> Vec<Vector> {
    let mut vectors = Vec::new();
    for (name, file) in files {
        let groups = file.test_groups.iter();
        for group in groups.filter(|it| it.profiles.contains(&profile)) {
            let cases = group.tests.iter().filter(|it| applies(profile, it));
            vectors.extend(cases.map(|case| Vector {
                file: name.clone(),
                function: group.what.clone(),
                case: as_compared(profile, &group.what, case.clone()),
            }));
        }
    }
    vectors
}

/// A client need never be the initiator of a session.
fn applies(profile: Profile, case: &Case) -> bool {
    profile != Profile::Client || case.ask.get("dir").is_none_or(|dir| dir == 0)
}

fn as_compared(profile: Profile, function: &str, mut case: Case) -> Case {
    let compared = fields_of(function).filter(|_| profile != Profile::Member);
    for reply in std::iter::once(&mut case.expect).chain(&mut case.also) {
        forget_drop_numbers(reply);
        if let (Some(is), Some(compared)) = (reply.get_mut("is"), compared) {
            keep_only(is, compared);
        }
    }
    case
}

fn fields_of(function: &str) -> Option<&'static [&'static str]> {
    let found = FUNCTIONS.into_iter().find(|(name, _)| *name == function);
    found.map(|(_, fields)| fields)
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
            what: "invite".to_owned(),
            profiles: vec![Profile::Client, Profile::Member],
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
