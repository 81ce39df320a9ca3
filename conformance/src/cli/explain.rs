//! `tom-conformance explain`: shows one case and the rules that it cites.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use serde_json::json;

use crate::cases;
use crate::transcript::{self, timeline};

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// A vector as `file:number` or a transcript by its name, as in results; or the path of a transcript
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
    } else {
        let directory = super::or_home(args.transcripts.as_ref(), "transcripts");
        let path = directory.join(format!("{}.json", args.case));
        ensure!(
            path.is_file(),
            "{}: there is no such transcript; write NAME.SEAT, a path, or FILE:NUMBER for a vector",
            args.case
        );
        explain_transcript(args, &path)?;
    }
    Ok(0)
}

fn explain_transcript(args: &Args, path: &Path) -> Result<()> {
    let course = transcript::read(path)?;
    println!("{}: {}: {}", args.case, course.name, course.seat);
    println!("profile  {}@{}", course.profile, crate::profile::VERSION);
    println!("reset    {}", json!(course.reset));
    print!("{}", timeline::whole(&course));
    cite(args, &course.spec_ref, &course.rules);
    Ok(())
}

fn explain_vector(args: &Args, stem: &str) -> Result<()> {
    let directory = super::or_home(args.vectors.as_ref(), "vectors");
    let path = directory.join(format!("{stem}.json"));
    let file = cases::read(&path)?;
    let groups = file.test_groups.iter();
    let (group, case) = groups
        .flat_map(|group| group.tests.iter().map(move |case| (group, case)))
        .find(|(_, case)| crate::run::name(&path, case) == args.case)
        .with_context(|| format!("{}: there is no such case", args.case))?;
    println!("{}: {}", args.case, case.comment);
    println!("profile  {}@{}", group.profile, crate::profile::VERSION);
    println!("asked    {} {} {}", group.kind, group.what, json!(case.ask));
    println!("expected {}", json!(case.expect));
    for also in &case.also {
        println!("or       {}", json!(also));
    }
    for flag in &case.flags {
        println!("{flag}: {}", file.notes[flag]);
    }
    print!("{}", timeline::of_story(case, usize::MAX));
    cite(args, &case.spec_ref, &case.rules);
    Ok(())
}

/// Prints the section of the book and the rules.
fn cite(args: &Args, spec_ref: &str, rules: &[String]) {
    println!("book     spec/src/{spec_ref}");
    let book = super::or_home(args.book.as_ref(), "../spec/src");
    for rule in rules {
        println!("{}", clause(&book, rule).unwrap_or_else(|| rule.clone()));
    }
}

/// The line of the book with this rule.
fn clause(book: &Path, rule: &str) -> Option<String> {
    let mark = format!("- **{rule}** ");
    let chapters = std::fs::read_dir(book).ok()?;
    chapters.flatten().find_map(|chapter| {
        let text = std::fs::read_to_string(chapter.path()).ok()?;
        let line = text.lines().find(|line| line.starts_with(&mark))?;
        Some(line.trim_start_matches("- ").replace("**", ""))
    })
}
