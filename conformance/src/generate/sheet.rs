//! Collects the cases of one vector file, and checks each against the reference.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result, ensure};
use rand_chacha::ChaCha8Rng;
use serde_json::{Map, Value, json};

use crate::cases::Expected::{Acceptable, Invalid, Valid};
use crate::cases::{Case, Expected, File, Group};
use crate::craft::*;
use crate::profile::Profile;

/// The flag of an ordinary case. It is replaced with one that fits the group.
pub(super) const PLAIN: &str = "";

/// A vector file under construction.
pub(super) struct Sheet {
    file: File,
    rng: ChaCha8Rng,
    section: String,
    rules: Vec<String>,
    /// The profile or add-on that has all its cases.
    profile: Profile,
}

impl Draw for Sheet {
    fn rng(&mut self) -> &mut ChaCha8Rng {
        &mut self.rng
    }
}

impl Sheet {
    /// Starts a file. Its title seeds all random values in it.
    pub(super) fn new(title: &str, profile: Profile, notes: BTreeMap<String, String>) -> Self {
        Self {
            file: File {
                algorithm: title.to_owned(),
                schema: "vectors.json".to_owned(),
                number_of_tests: 0,
                notes,
                test_groups: Vec::new(),
            },
            rng: seeded(title, 0),
            section: String::new(),
            rules: Vec::new(),
            profile,
        }
    }

    /// Explains a flag that is not in `notes.toml`.
    pub(super) fn note(&mut self, flag: &str, note: &str) {
        self.file.notes.insert(flag.to_owned(), note.to_owned());
    }

    /// Starts a group of cases for this function.
    pub(super) fn group(&mut self, what: &str) {
        self.start(what, vec![self.profile]);
    }

    /// Starts a group that a sensor and a client have too.
    pub(super) fn basic_group(&mut self, what: &str) {
        self.start(what, vec![Profile::Sensor, Profile::Client, self.profile]);
    }

    fn start(&mut self, what: &str, profiles: Vec<Profile>) {
        self.file.test_groups.push(Group {
            what: what.to_owned(),
            profiles,
            tests: Vec::new(),
        });
    }

    /// Sets the section of the book and the rules that the next cases cite.
    pub(super) fn at(&mut self, section: &str, rules: &[&str]) {
        section.clone_into(&mut self.section);
        self.rules = rules.iter().map(ToString::to_string).collect();
    }

    /// Adds a valid case whose result is exactly `is`.
    pub(super) fn valid(&mut self, comment: &str, flag: &str, ask: Value, is: Value) -> Result<()> {
        self.add(comment, &[flag], Valid, ask, &[json!({ "is": is })])
    }

    /// Adds a valid case whose result the reference computes, and returns that result.
    pub(super) fn computed(&mut self, comment: &str, flag: &str, ask: Value) -> Result<Value> {
        let group = self.file.test_groups.last().context("no group")?;
        let is = inspect(&group.what, &ask).with_context(|| comment.to_owned())?;
        self.valid(comment, flag, ask, is.clone())?;
        Ok(is)
    }

    pub(super) fn dropped(
        &mut self,
        comment: &str,
        flag: &str,
        ask: Value,
        drop: u8,
    ) -> Result<()> {
        self.add(comment, &[flag], Invalid, ask, &[json!({ "drop": drop })])
    }

    pub(super) fn refused(&mut self, comment: &str, flag: &str, ask: Value) -> Result<()> {
        let expect = json!({ "refused": true });
        self.add(comment, &[flag], Invalid, ask, &[expect])
    }

    /// Adds a case. The first answer is expected and the others are allowed. Fails unless the
    /// reference gives one of them.
    pub(super) fn add(
        &mut self,
        comment: &str,
        flags: &[&str],
        result: Expected,
        ask: Value,
        answers: &[Value],
    ) -> Result<()> {
        let group = self.file.test_groups.last_mut().context("no group")?;
        let mut allowed: Vec<Map<String, Value>> = serde_json::from_value(answers.into())?;
        let reply = crate::judge::without_id(&reply_to(&group.what, &ask));
        ensure!(
            allowed.iter().any(|it| reply.as_object() == Some(it)),
            "{comment}: the reference says {reply}, the builder {allowed:?}"
        );
        let plain = [ordinary(&group.what)];
        let flags = if flags == [PLAIN] { &plain } else { flags };
        for flag in flags {
            ensure!(self.file.notes.contains_key(*flag), "{flag} has no note");
        }
        self.file.number_of_tests += 1;
        group.tests.push(Case {
            tc_id: self.file.number_of_tests,
            comment: comment.to_owned(),
            spec_ref: self.section.clone(),
            rules: self.rules.clone(),
            flags: flags.iter().map(ToString::to_string).collect(),
            result,
            ask: serde_json::from_value(ask)?,
            expect: allowed.remove(0),
            also: allowed,
        });
        Ok(())
    }

    /// Allows the case with this comment a second answer.
    pub(super) fn also(&mut self, comment: &str, answer: Value) -> Result<()> {
        let group = self.file.test_groups.last_mut().context("no group")?;
        let case = group.tests.iter_mut().find(|case| case.comment == comment);
        let case = case.with_context(|| format!("no case is called {comment}"))?;
        case.result = Acceptable;
        case.also.push(serde_json::from_value(answer)?);
        Ok(())
    }

    /// The finished file, without unused notes and empty groups.
    pub(super) fn done(self) -> File {
        let mut file = self.file;
        let used: BTreeSet<String> = file.cases().flat_map(|case| case.flags.clone()).collect();
        file.notes.retain(|flag, _| used.contains(flag));
        file.test_groups.retain(|group| !group.tests.is_empty());
        file
    }
}

fn ordinary(what: &str) -> &'static str {
    match what {
        "envelope" | "content" | "datagram" | "openDatagram" | "sealPayload" | "respPayload" => {
            "WellFormed"
        }
        _ => "Drawn",
    }
}
