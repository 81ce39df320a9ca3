//! `tom-conformance explain`: shows one case and the rules that it cites.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use serde_json::json;

use crate::cases;

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// `file:number`, as in results
    case: String,
    /// Where the vectors are
    #[arg(long, value_name = "DIR")]
    vectors: Option<PathBuf>,
    /// Where the book is
    #[arg(long, value_name = "DIR")]
    book: Option<PathBuf>,
}

pub(super) fn run(args: &Args) -> Result<u8> {
    let directory = super::or_home(args.vectors.as_ref(), "vectors");
    let (stem, _) = args.case.split_once(':').context("write FILE:NUMBER")?;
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
    println!("book     spec/src/{}", case.spec_ref);
    let book = super::or_home(args.book.as_ref(), "../spec/src");
    for rule in &case.rules {
        println!("{}", clause(&book, rule).unwrap_or_else(|| rule.clone()));
    }
    Ok(0)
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
