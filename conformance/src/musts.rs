//! The table of how each rule of the book is tested. Spec: conventions, "Rules".

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::{Context, Result, bail, ensure};
use serde::Deserialize;

use crate::book::Clause;
use crate::files;

/// A rule and its section.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rule {
    /// `SES-1`.
    pub id: String,
    /// `session.md#handshake`.
    pub place: String,
}

/// All rules, in the order of the book.
///
/// # Errors
/// A chapter cannot be read.
pub fn rules(book: &Path) -> Result<Vec<Rule>> {
    let summary = std::fs::read_to_string(book.join("SUMMARY.md"))?;
    let chapters = summary
        .split("](")
        .skip(1)
        .filter_map(|it| it.split(')').next());
    let mut rules = Vec::new();
    for chapter in chapters {
        let text = std::fs::read_to_string(book.join(chapter))
            .with_context(|| format!("the chapter {chapter}"))?;
        let mut place = chapter.to_owned();
        for line in text.lines() {
            if line.starts_with('#') {
                place = format!("{chapter}#{}", anchor(line));
            }
            let id = line.strip_prefix("- **").and_then(|it| it.split_once("**"));
            if let Some((id, _)) = id.filter(|(id, _)| is_rule_id(id)) {
                rules.push(Rule {
                    id: id.to_owned(),
                    place: place.clone(),
                });
            }
        }
    }
    Ok(rules)
}

/// Other list items begin in bold too.
fn is_rule_id(text: &str) -> bool {
    let Some((prefix, number)) = text.split_once('-') else {
        return false;
    };
    prefix.bytes().all(|byte| byte.is_ascii_uppercase()) && number.parse::<u32>().is_ok()
}

/// A heading as its anchor.
fn anchor(heading: &str) -> String {
    let plain = heading.trim_start_matches('#').trim().to_lowercase();
    let kept = plain
        .chars()
        .filter(|c| c.is_alphanumeric() || " -_".contains(*c));
    kept.map(|c| if c == ' ' { '-' } else { c }).collect()
}

/// An entry of `outside.toml`: evidence for rules that the suite cannot observe.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Outside {
    /// The rules it is about.
    ids: Vec<String>,
    /// Tests as `path: function`, checks as `path`.
    #[serde(default)]
    proofs: Vec<String>,
    /// Why the suite, or any test, cannot observe them.
    #[serde(default)]
    why: String,
    /// The same for single rules, from the table `no_case`.
    #[serde(skip)]
    no_case: BTreeMap<String, String>,
}

impl Outside {
    /// Why a rule has neither a case nor a mutant, if this entry says so.
    pub(crate) fn why_no_case(&self, id: &str) -> Option<&String> {
        let is_explained = !self.why.is_empty() && self.ids.iter().any(|it| it == id);
        is_explained
            .then_some(&self.why)
            .or_else(|| self.no_case.get(id))
    }
}

#[derive(Debug, Deserialize)]
struct Written {
    rule: Vec<Outside>,
    /// Reasons, by the rules or prefixes that they are for.
    #[serde(default)]
    no_case: BTreeMap<String, String>,
}

/// Reads `outside.toml`.
///
/// # Errors
/// An entry names a missing test or file, repeats a rule, or has neither proof nor reason.
pub fn outside(path: &Path, root: &Path) -> Result<Vec<Outside>> {
    let text = files::read(path)?;
    let mut written: Written = toml::from_str(&text).with_context(|| path.display().to_string())?;
    let mut ids = BTreeSet::new();
    for rule in &written.rule {
        let id = rule.ids.join(", ");
        for id in &rule.ids {
            ensure!(ids.insert(id), "{id} stands twice");
        }
        ensure!(
            !rule.proofs.is_empty() || !rule.why.is_empty(),
            "{id}: neither a proof nor a reason"
        );
        for proof in &rule.proofs {
            let (path, test) = proof.split_once(": ").unwrap_or((proof, ""));
            let text = std::fs::read_to_string(root.join(path))
                .with_context(|| format!("{id}: {path}"))?;
            let there = [format!("fn {test}("), format!("def {test}(")];
            ensure!(
                test.is_empty() || there.iter().any(|it| text.contains(it)),
                "{id}: no test {test} in {path}"
            );
        }
    }
    for rule in &mut written.rule {
        for id in &rule.ids {
            let names_it = |name: &str| name == id || id.split('-').next() == Some(name);
            let found = written
                .no_case
                .iter()
                .find(|(names, _)| names.split(' ').any(names_it));
            rule.no_case
                .extend(found.map(|(_, why)| (id.clone(), why.clone())));
        }
    }
    Ok(written.rule)
}

/// The evidence for each rule, by id.
#[derive(Debug, Default)]
pub struct Known {
    /// The mutants that break a rule, each with the case that detected it.
    pub mutants: BTreeMap<String, Vec<(String, String)>>,
    /// The cases and transcripts that cite a rule.
    pub named: BTreeMap<String, Vec<String>>,
    /// Evidence outside the suite.
    pub outside: Vec<Outside>,
}

/// How many rules have a mutant, or else a case, or else a test elsewhere, or only a reason.
type Census = [usize; 4];

const HEAD: &str = "# What notices a break of each rule

Generated by `tom-conformance musts --bless` from the book, the cases and `mutants/`. Do not edit it. A mutant is a variant of the reference that
breaks the rule; it is listed with the case that detects it. The next column gives the first case that cites the rule, and how many do. The last
column covers what the suite cannot observe: a test or check in this repository, and why the rule has no case.

";

/// Renders the table.
///
/// # Errors
/// A rule has no evidence, or evidence names an unknown rule.
pub fn table(rules: &[Rule], known: &Known) -> Result<String> {
    table_with_classes(rules, known, &BTreeMap::new())
}

/// Like [`table`], with each rule's class behind its id.
pub(crate) fn table_with_classes(
    rules: &[Rule],
    known: &Known,
    clauses: &BTreeMap<String, Clause>,
) -> Result<String> {
    let is_rule = |id: &str| rules.iter().any(|rule| rule.id == id);
    let said = known.mutants.keys().chain(known.named.keys());
    let said = said.chain(known.outside.iter().flat_map(|it| &it.ids));
    let strangers: Vec<&str> = said.map(String::as_str).filter(|id| !is_rule(id)).collect();
    ensure!(strangers.is_empty(), "no rules: {}", strangers.join(", "));
    let (mut lines, mut census, mut bare) = (String::new(), Census::default(), Vec::new());
    for rule in rules {
        match line(rule, clauses.get(&rule.id), known, &mut census) {
            Some(line) => lines.push_str(&line),
            None => bare.push(rule.id.as_str()),
        }
    }
    if !bare.is_empty() {
        bail!("nothing notices a break of {}", bare.join(", "));
    }
    let [noticed, named, tested, reasoned] = census;
    let mutants: usize = known.mutants.values().map(Vec::len).sum();
    Ok(format!(
        "{HEAD}{} rules. {noticed} are broken by {mutants} mutants, all noticed. Of the others {named} are named by a case, {tested} are shown by tests and \
         checks elsewhere, and {reasoned} have only a reason.\n\n| rule | mutants, and what noticed them | named by | elsewhere |\n|---|---|---|---|\n{lines}",
        rules.len()
    ))
}

fn line(
    rule: &Rule,
    clause: Option<&Clause>,
    known: &Known,
    census: &mut Census,
) -> Option<String> {
    let mutants = known.mutants.get(&rule.id).map_or(&[][..], Vec::as_slice);
    let named = known.named.get(&rule.id).map_or(&[][..], Vec::as_slice);
    let outside = known.outside.iter().find(|it| it.ids.contains(&rule.id));
    let [noticed, cited, tested, reasoned] = census;
    match (mutants, named, outside) {
        ([], [], None) => return None,
        ([_, ..], _, _) => *noticed += 1,
        ([], [_, ..], _) => *cited += 1,
        ([], [], Some(outside)) if !outside.proofs.is_empty() => *tested += 1,
        ([], [], Some(_)) => *reasoned += 1,
    }
    let mutants: Vec<String> = mutants
        .iter()
        .map(|(name, by)| format!("{name}: {by}"))
        .collect();
    let named = match named {
        [] => String::new(),
        [one] => one.clone(),
        [first, ..] => format!("{} of {}", first, named.len()),
    };
    let elsewhere = outside.map(|it| {
        let proofs: Vec<String> = it.proofs.iter().map(|proof| shown(proof)).collect();
        let has_case = !mutants.is_empty() || !named.is_empty();
        let why = it
            .why_no_case(&rule.id)
            .filter(|why| !has_case || **why == it.why)
            .cloned();
        let parts: Vec<String> = proofs.into_iter().chain(why).collect();
        parts.join("; ")
    });
    let Rule { id, place } = rule;
    let class = clause.map_or(String::new(), |it| format!(" {}", it.class));
    let (mutants, elsewhere) = (mutants.join("; "), elsewhere.unwrap_or_default());
    Some(format!(
        "| [{id}](../spec/src/{place}){class} | {mutants} | {named} | {elsewhere} |\n"
    ))
}

/// A proof as a link to its file.
fn shown(proof: &str) -> String {
    let (path, test) = proof.split_once(": ").unwrap_or((proof, ""));
    let name = if test.is_empty() { path } else { test };
    format!("[{name}](../{path})")
}
