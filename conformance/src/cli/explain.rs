//! `tom-conformance explain`: shows one case and the rules that it cites.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use serde_json::json;

use crate::book::{self, in_its_terms};
use crate::output::{say, to_stdout};
use crate::run::vectors_v2;
use crate::transcript::{self, timeline};
use crate::{behaviour, cases};

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// A case by its name in the results, the path of a transcript, or the id of a rule
    case: String,
    /// Where the vectors are
    #[arg(long, value_name = "DIR")]
    vectors: Option<PathBuf>,
    /// Where the transcripts are
    #[arg(long, value_name = "DIR")]
    transcripts: Option<PathBuf>,
    /// Where the book is
    #[arg(long, value_name = "DIR")]
    book: Option<PathBuf>,
}

pub(super) fn run(args: &Args) -> Result<u8> {
    let given = Path::new(&args.case);
    if given.is_file() {
        explain_transcript(args, given)?;
    } else if let Some((stem, _)) = args.case.split_once(':') {
        explain_vector(args, stem)?;
    } else if let Some((spec_ref, rules)) = behaviour::citations(&args.case) {
        cite(args, spec_ref, &rules);
    } else if args.case.starts_with(char::is_uppercase) {
        let clauses = book::clauses(&book_folder(args))?;
        let clause = clauses.iter().find(|it| it.id == args.case);
        let clause = clause.with_context(|| format!("{}: there is no such rule", args.case))?;
        say!("spec/src/{}: {}", clause.page, clause.text);
    } else {
        let directory = super::or_home(args.transcripts.as_ref(), "transcripts");
        let path = directory.join(format!("{}.json", args.case));
        ensure!(
            path.is_file(),
            "{}: there is no such transcript; write NAME.NODE, a path, or FILE:NUMBER for a vector",
            args.case
        );
        explain_transcript(args, &path)?;
    }
    Ok(0)
}

fn explain_transcript(args: &Args, path: &Path) -> Result<()> {
    let course = transcript::read(path)?;
    say!(
        "{}: {}: {}",
        args.case,
        in_its_terms(&course.name),
        course.seat
    );
    say!("profile  {}@{}", course.profile, crate::profile::VERSION);
    say!("reset    {}", json!(course.reset));
    to_stdout(timeline::whole(&course));
    cite(args, &course.spec_ref, &course.rules);
    Ok(())
}

fn explain_vector(args: &Args, stem: &str) -> Result<()> {
    let directory = super::or_home(args.vectors.as_ref(), "vectors");
    let path = directory.join(format!("{stem}.json"));
    let file = if stem == vectors_v2::INVITES {
        vectors_v2::invites()?
    } else {
        cases::read(&path)?
    };
    let groups = file.test_groups.iter();
    let (group, case) = groups
        .flat_map(|group| group.tests.iter().map(move |case| (group, case)))
        .find(|(_, case)| crate::run::name(&path, case) == args.case)
        .with_context(|| format!("{}: there is no such case", args.case))?;
    say!("{}: {}", args.case, in_its_terms(&case.comment));
    // Version 0.1 has no invites.
    if stem != vectors_v2::INVITES {
        say!("profile  {}@{}", group.profile, crate::profile::VERSION);
    }
    say!("asked    {} {} {}", group.kind, group.what, json!(case.ask));
    say!("expected {}", json!(case.expect));
    for also in &case.also {
        say!("or       {}", json!(also));
    }
    for flag in &case.flags {
        say!("{flag}: {}", file.notes[flag]);
    }
    to_stdout(timeline::of_story(case, usize::MAX));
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
