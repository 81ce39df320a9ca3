//! `tom-conformance musts`: checks or writes the table of how each rule is tested.

use anyhow::{Context, Result, ensure};

use crate::files;
use crate::musts::{Known, Rule, outside, table_with_classes};
use crate::mutants;
use crate::output::remark;
use crate::run::name;

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// Write the table
    #[arg(long)]
    bless: bool,
}

/// Each rule without a case or a mutant has to say why.
fn explained(rules: &[Rule], known: &Known) -> Result<()> {
    let mut ids = Vec::from_iter(rules.iter().map(|rule| rule.id.as_str()));
    ids.retain(|id| !known.mutants.contains_key(*id) && !known.named.contains_key(*id));
    ids.retain(|id| known.outside.iter().all(|it| it.why_no_case(id).is_none()));
    ensure!(
        ids.is_empty(),
        "outside.toml does not say why these have no case: {}",
        ids.join(", ")
    );
    Ok(())
}

pub(super) fn run(args: &Args) -> Result<u8> {
    let root = files::home("..");
    let mut known = Known {
        outside: outside(&mutants::home().join(mutants::OUTSIDE), &root)?,
        ..Known::default()
    };
    let results = mutants::results(&mutants::home())?;
    for mutant in mutants::read(&mutants::home())? {
        let noticed = results.get(&mutant.name);
        let noticed = noticed.filter(|noticed| noticed.rule == mutant.rule);
        let noticed = noticed.with_context(|| {
            format!(
                "{}: not noticed, or never tried; `tom-conformance mutants --bless` tries it",
                mutant.name
            )
        })?;
        let of = known.mutants.entry(mutant.rule).or_default();
        of.push((mutant.name, noticed.by.clone()));
    }
    let (files, transcripts) = super::Sources::default().load()?;
    let mut all: Vec<(String, &[String])> = Vec::new();
    for (path, file) in &files {
        all.extend(file.cases().map(|case| (name(path, case), &case.rules[..])));
    }
    for (path, transcript) in &transcripts {
        all.push((files::stem(path), &transcript.rules));
    }
    let in_code = [crate::behaviour::cited(), crate::device::cited()].concat();
    all.extend(
        in_code
            .iter()
            .map(|(case, rules)| (case.clone(), &rules[..])),
    );
    for (mutant, by) in known.mutants.values().flatten() {
        let there = all.iter().any(|(case, _)| case == by);
        ensure!(
            there,
            "{mutant}: there is no case {by}; `tom-conformance mutants --bless` tries it again"
        );
    }
    for (case, rules) in all {
        for rule in rules {
            let of = known.named.entry(rule.clone()).or_default();
            of.push(case.clone());
        }
    }
    let clauses = crate::book::clauses(&root.join("spec/src"))?;
    let rules = Vec::from_iter(clauses.iter().map(Rule::of));
    let drawn = match explained(&rules, &known)
        .and_then(|()| table_with_classes(&rules, &known, &clauses))
    {
        Ok(drawn) => drawn,
        Err(error) => {
            remark!("tom-conformance: {error:#}");
            return Ok(1);
        }
    };
    let path = root.join("conformance/MUSTS.md");
    if std::fs::read_to_string(&path).is_ok_and(|kept| kept == drawn) {
        return Ok(0);
    }
    if !args.bless {
        remark!("tom-conformance: conformance/MUSTS.md differs; --bless writes it");
        return Ok(1);
    }
    std::fs::write(&path, drawn)?;
    Ok(0)
}
