//! `tom-conformance mutants`: checks that the suite detects broken variants of the reference.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::{Context, Result, bail, ensure};

use super::Loaded;
use crate::cases::Case;
use crate::files;
use crate::judge::Status;
use crate::mutants::{self, Mutant, Noticed, Results};
use crate::output::{remark, say};
use crate::profile::Extension;
use crate::run::{Plan, name, run_with as play};

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// Only mutants with this in their name or rule
    #[arg(long)]
    only: Option<String>,
    /// Only mutants without a recorded result
    #[arg(long)]
    missing: bool,
    /// Only one part of the mutants, such as 1/8, plus those without a recorded result
    #[arg(long, value_name = "K/N", value_parser = part)]
    part: Option<(usize, usize)>,
    /// Where the sources are copied to and built
    #[arg(long, value_name = "DIR")]
    tree: Option<PathBuf>,
    /// How many mutants to try in parallel, each in its own copy of the sources
    #[arg(long, default_value_t = 2)]
    jobs: usize,
    /// Record which case detected each mutant
    #[arg(long)]
    bless: bool,
}

/// Parses `K/N`: every n-th mutant, starting with the k-th.
fn part(text: &str) -> Result<(usize, usize)> {
    let (k, n) = text.split_once('/').context("two numbers: K/N")?;
    let (k, n) = (k.parse()?, n.parse()?);
    ensure!((1..=n).contains(&k), "K is 1 to N");
    Ok((k, n))
}

pub(super) fn run(args: &Args) -> Result<u8> {
    let home = files::home("..");
    let tree = super::or_home(args.tree.as_ref(), "../target/mutants");
    let list = mutants::read(&mutants::home())?;
    let known = mutants::results(&mutants::home())?;
    let all = super::Sources::default().load()?;
    let wanted = |(index, mutant): &(usize, &Mutant)| {
        let only = args.only.as_ref();
        let named =
            only.is_none_or(|only| mutant.name.contains(only.as_str()) || mutant.rule == *only);
        let new = !known.contains_key(&mutant.name);
        named && (new || !args.missing && args.part.is_none_or(|(k, n)| index % n == k - 1))
    };
    // Fail early if a mutant no longer matches the sources.
    for mutant in &list {
        mutant.of(&files::read(&home.join(mutant.path()))?)?;
    }
    let wanted = list.iter().enumerate().filter(wanted);
    let wanted: Vec<&Mutant> = wanted.map(|(_, mutant)| mutant).collect();
    let next = AtomicUsize::new(0);
    say!("| mutant | breaks | noticed by |\n|---|---|---|");
    // Building takes most of the time, so each worker has its own tree.
    let workers = (0..args.jobs.max(1)).map(|number| tree.join(number.to_string()));
    let tried = std::thread::scope(|scope| {
        let (home, next, wanted, known, all) = (&home, &next, &wanted, &known, &all);
        let work = move |tree: PathBuf| {
            prepare(home, &tree, all)?;
            let mut tried = Vec::new();
            while let Some(mutant) = wanted.get(next.fetch_add(1, Ordering::Relaxed)) {
                let by = attempt(mutant, &tree, all, known.get(&mutant.name))?;
                let shown = by.as_deref().unwrap_or("**nothing**");
                say!("| {} | {} | {shown} |", mutant.name, mutant.rule);
                tried.push((*mutant, by));
            }
            Ok(tried)
        };
        let threads: Vec<_> = workers
            .map(|tree| scope.spawn(move || work(tree)))
            .collect();
        let ended = threads.into_iter().map(|thread| thread.join().ok());
        ended
            .map(|done| done.context("a worker fell over")?)
            .collect::<Result<Vec<_>>>()
    })?;
    let mut results = known.clone();
    results.retain(|name, _| list.iter().any(|mutant| mutant.name == *name));
    let mut survived = 0;
    for (mutant, by) in tried.into_iter().flatten() {
        let rule = mutant.rule.clone();
        survived += usize::from(by.is_none());
        match by {
            Some(by) => results.insert(mutant.name.clone(), Noticed { rule, by }),
            None => results.remove(&mutant.name),
        };
    }
    say!("\n{} of {} noticed", wanted.len() - survived, wanted.len());
    if args.bless {
        mutants::keep(&mutants::home(), &results)?;
    }
    let fine = survived == 0 && (args.bless || is_recorded(&results, &known));
    Ok(u8::from(!fine))
}

/// Copies the sources to `tree` and checks that the unchanged reference passes.
fn prepare(home: &Path, tree: &Path, all: &Loaded) -> Result<()> {
    copy(home, tree)?;
    let port = build(tree)?.context("the unbroken reference does not build")?;
    if let Some(case) = first_failure(&port, all)? {
        bail!("the unbroken reference fails {case}");
    }
    Ok(())
}

/// Whether `RESULTS.json` lists every mutant that was noticed, under the same rule.
fn is_recorded(results: &Results, known: &Results) -> bool {
    let same = results
        .iter()
        .all(|(name, it)| known.get(name).is_some_and(|known| known.rule == it.rule));
    if !same {
        remark!("tom-conformance: mutants/RESULTS.json lacks a mutant; --bless writes it");
    }
    same
}

/// Builds a mutant and returns a case that detects it. Tries the recorded case, then those that
/// cite its rule, then all. Restores the tree afterwards.
fn attempt(
    mutant: &Mutant,
    tree: &Path,
    all: &Loaded,
    known: Option<&Noticed>,
) -> Result<Option<String>> {
    let path = tree.join(mutant.path());
    let whole = files::read(&path)?;
    std::fs::write(&path, mutant.of(&whole)?)?;
    let noticed = build(tree).and_then(|port| {
        let Some(port) = port else {
            remark!("tom-conformance: {} does not build", mutant.name);
            return Ok(None);
        };
        let before = known.map(|known| known.by.as_str());
        let parts = [
            some(all, |case, _| Some(case) == before),
            some(all, |_, rules| rules.contains(&mutant.rule)),
        ];
        for part in parts.iter().chain([all]) {
            if let Some(case) = first_failure(&port, part)? {
                return Ok(Some(case));
            }
        }
        Ok(None)
    });
    std::fs::write(&path, whole)?;
    noticed
}

/// The cases and transcripts whose name and rules pass a filter.
fn some(all: &Loaded, keep: impl Fn(&str, &[String]) -> bool) -> Loaded {
    let (mut files, mut transcripts) = all.clone();
    for (path, file) in &mut files {
        for group in &mut file.test_groups {
            let kept = |case: &Case| keep(&name(path, case), &case.rules);
            group.tests.retain(kept);
        }
    }
    transcripts.retain(|(path, it)| keep(&files::stem(path), &it.rules));
    (files, transcripts)
}

fn first_failure(port: &str, (files, transcripts): &Loaded) -> Result<Option<String>> {
    let all = "full+stream+open+custody+radio".parse();
    let mut plan = Plan::new(port, all.map_err(anyhow::Error::msg)?);
    plan.first = true;
    let results = play(&plan, &Extension::ALL.into(), files, transcripts)?;
    let mut cases = results.cases.into_iter();
    let failed = cases.find(|case| case.status == Status::Fail);
    Ok(failed.map(|case| case.case))
}

/// The packages the port is built of.
const BUILT: [&str; 3] = ["tom-core", "drivers/framing", "conformance/ports/rust"];

/// Copies those packages into a separate workspace.
fn copy(home: &Path, tree: &Path) -> Result<()> {
    for package in BUILT {
        let (package, there) = (home.join(package), tree.join(package));
        if there.exists() {
            std::fs::remove_dir_all(&there)?;
        }
        folder(&package.join("src"), &there.join("src"))?;
        std::fs::copy(package.join("Cargo.toml"), there.join("Cargo.toml"))?;
    }
    std::fs::copy(home.join("Cargo.lock"), tree.join("Cargo.lock"))?;
    let manifest = std::fs::read_to_string(home.join("Cargo.toml"))?;
    let mut manifest: toml::Table = toml::from_str(&manifest)?;
    let workspace = manifest
        .get_mut("workspace")
        .and_then(|it| it.as_table_mut());
    let workspace = workspace.context("Cargo.toml: no workspace")?;
    let members = BUILT.map(toml::Value::from);
    workspace.insert("members".to_owned(), members.to_vec().into());
    workspace.remove("default-members");
    workspace.remove("exclude");
    // Each binary runs only briefly, so optimising our own crates does not pay.
    let profiles = manifest.get_mut("profile").and_then(|it| it.get_mut("dev"));
    let optimised = profiles.and_then(|it| it.get_mut("package")?.as_table_mut());
    if let Some(optimised) = optimised {
        optimised.retain(|name, _| !name.starts_with("tom-"));
    }
    std::fs::write(tree.join("Cargo.toml"), manifest.to_string())?;
    // These parts of the core are not copied.
    let core = tree.join("tom-core/Cargo.toml");
    let text = std::fs::read_to_string(&core)?;
    let mut table: toml::Table = toml::from_str(&text)?;
    for part in ["example", "bench", "dev-dependencies"] {
        table.remove(part);
    }
    let targets = table.get_mut("target").and_then(toml::Value::as_table_mut);
    for (_, target) in targets.into_iter().flatten() {
        if let Some(target) = target.as_table_mut() {
            target.remove("dev-dependencies");
        }
    }
    std::fs::write(core, table.to_string())?;
    without_engine(&tree.join("conformance/ports/rust/Cargo.toml"))
}

/// Takes the feature `engine` out of the port's manifest, or each mutant would compile the engine too.
/// Switching it off is not enough: cargo reads the manifests of optional dependencies.
fn without_engine(manifest: &Path) -> Result<()> {
    let mut table: toml::Table = toml::from_str(&files::read(manifest)?)?;
    table.remove("features");
    let dependencies = table
        .get_mut("dependencies")
        .and_then(|it| it.as_table_mut());
    dependencies
        .context("the port has no dependencies")?
        .remove("tom-engine");
    Ok(std::fs::write(manifest, table.to_string())?)
}

fn folder(from: &Path, to: &Path) -> Result<()> {
    std::fs::create_dir_all(to)?;
    for entry in std::fs::read_dir(from).with_context(|| from.display().to_string())? {
        let entry = entry?;
        let there = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            folder(&entry.path(), &there)?;
        } else {
            std::fs::copy(entry.path(), there)?;
        }
    }
    Ok(())
}

/// Builds the port. Returns `None` if it does not compile.
fn build(tree: &Path) -> Result<Option<String>> {
    let built = Command::new("cargo")
        .args(["build", "--quiet", "-p", "tom-port"])
        .current_dir(tree)
        .env("CARGO_TARGET_DIR", "build")
        .env("RUSTFLAGS", "-Awarnings")
        .env("CARGO_PROFILE_DEV_DEBUG", "false")
        .status()
        .context("cargo")?;
    let port = tree.join("build/debug/tom-port").canonicalize();
    Ok(built.success().then_some(port?.display().to_string()))
}
