//! `tom-conformance diff`: what changed between two results.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};

use crate::files;
use crate::judge::Status;
use crate::output::{say, to_stdout};
use crate::report::Verdict;
use crate::run::{Outcome, Results};

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// results.json of before
    old: PathBuf,
    /// results.json of now
    new: PathBuf,
}

fn read(path: &Path) -> Result<Results> {
    ensure!(
        !path.is_dir(),
        "{} is a folder; name a results.json",
        path.display()
    );
    let text = files::read(path)?;
    serde_json::from_str(&text).with_context(|| path.display().to_string())
}

fn cases(results: &Results) -> impl Iterator<Item = &Outcome> {
    results.cases.iter().filter(|case| !case.is_left_out())
}

pub(super) fn run(args: &Args) -> Result<u8> {
    let (old, new) = (read(&args.old)?, read(&args.new)?);
    let (was, now) = (&old.profile, &new.profile);
    ensure!(was == now, "these are results of {was} and of {now}");
    let mut before = BTreeMap::from_iter(cases(&old).map(|it| (&it.case, it.status)));
    let mut worse = false;
    for case in cases(&new) {
        let was = before.remove(&case.case);
        if was != Some(case.status) {
            worse |= case.status == Status::Fail;
            let (was, now) = (was.map_or("new", Status::word), case.status.word());
            say!("{}: {was} -> {now}: {}", case.case, case.comment);
        }
    }
    for gone in before.keys() {
        say!("{gone}: gone");
    }
    let (was, now) = (Verdict::of(&old), Verdict::of(&new));
    if was != now {
        say!("verdict: {} -> {}", was.grade.word(), now.grade.word());
        to_stdout(now.list());
    }
    Ok(u8::from(worse))
}
