//! `tom-conformance explain`: shows one case and the rules that it cites.

use std::path::PathBuf;

use anyhow::{Context, Result, bail};
use serde_json::json;

use crate::book::{self, in_its_terms};
use crate::output::say;
use crate::run::vectors;
use crate::{behaviour, cases};

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// A case by its name in the results, or the id of a rule
    case: String,
    #[command(flatten)]
    sources: super::Sources,
    /// Where the book is
    #[arg(long, value_name = "DIR")]
    book: Option<PathBuf>,
}

pub(super) fn run(args: &Args) -> Result<u8> {
    if let Some((stem, _)) = args.case.split_once(':') {
        explain_vector(args, stem)?;
    } else if let Some((spec_ref, rules)) = behaviour::citations(&args.case) {
        cite(args, spec_ref, &rules);
    } else if args.case.starts_with(char::is_uppercase) {
        let clauses = book::clauses(&book_folder(args))?;
        let clause = clauses.iter().find(|it| it.id == args.case);
        let clause = clause.with_context(|| format!("{}: there is no such rule", args.case))?;
        say!("spec/src/{}: {}", clause.page, clause.text);
    } else {
        bail!(
            "{}: there is no such case; a vector is written FILE:NUMBER",
            args.case
        );
    }
    Ok(0)
}

fn explain_vector(args: &Args, stem: &str) -> Result<()> {
    let path = args.sources.directory().join(format!("{stem}.json"));
    let file = if stem == vectors::INVITES {
        vectors::invites()?
    } else {
        cases::read(&path)?
    };
    let groups = file.test_groups.iter();
    let (group, case) = groups
        .flat_map(|group| group.tests.iter().map(move |case| (group, case)))
        .find(|(_, case)| format!("{stem}:{}", case.tc_id) == args.case)
        .with_context(|| format!("{}: there is no such case", args.case))?;
    say!("{}: {}", args.case, in_its_terms(&case.comment));
    let profiles = Vec::from_iter(group.profiles.iter().map(|it| it.name()));
    say!("profile  {}", profiles.join(", "));
    say!("asked    inspect {} {}", group.what, json!(case.ask));
    say!("expected {}", json!(case.expect));
    for also in &case.also {
        say!("or       {}", json!(also));
    }
    for flag in &case.flags {
        say!("{flag}: {}", file.notes[flag]);
    }
    cite(args, &case.spec_ref, &case.rules);
    Ok(())
}

/// Prints the section of the book and the rules.
fn cite(args: &Args, spec_ref: &str, rules: &[String]) {
    say!("book     spec/src/{spec_ref}");
    let clauses = book::clauses(&book_folder(args)).unwrap_or_default();
    for rule in rules {
        match clauses.iter().find(|it| it.id == *rule) {
            Some(clause) => say!("spec/src/{}: {}", clause.page, clause.text),
            None => say!("{rule}"),
        }
    }
}

fn book_folder(args: &Args) -> PathBuf {
    super::or_home(args.book.as_ref(), "../spec/src")
}
