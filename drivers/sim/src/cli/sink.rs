//! The folder of a sweep: `outcomes.jsonl`, `outcomes.csv` and the tables, to which outcomes are added as they come.

use std::collections::BTreeMap;
use std::fs::{File, OpenOptions, TryLockError};
use std::hash::Hasher;
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context, bail, ensure};
use siphasher::sip::SipHasher13;

use super::output::{Output, essence, has_content};
use super::say;
use crate::check::{Account, Metric};
use crate::run::Outcome;
use crate::scenario::names::{MESSAGES, REFUSED_RATE, THREE_HOPS};
use crate::scenario::vary::unlabel;
use crate::tables::{Tables, as_text};

const FIRST_COLUMNS: [&str; 8] = [
    "scenario", "seed", "suite", "hash", "verdict", "nodes", "events", "cpu_s",
];
const REMEDY: &str = "sweep into another folder, or add --overwrite to start this one anew";

/// A scenario's name, a suite and a seed.
type RunId = (String, String, u64);

pub(super) struct Sink {
    lines: File,
    table: File,
    dir: PathBuf,
    /// Those that get rows: the metrics, and perhaps the messages and the nodes.
    tables: Vec<File>,
    /// The metrics that have a column.
    metrics: Vec<String>,
    /// The fingerprint of each outcome in the folder.
    known: BTreeMap<RunId, u64>,
}

impl Sink {
    /// Each of the `keys` of `--set` gets a column.
    pub(super) fn open(
        dir: &Path,
        keys: &[&str],
        has_all_tables: bool,
        output: Output,
    ) -> anyhow::Result<Self> {
        std::fs::create_dir_all(dir)
            .with_context(|| format!("{}: cannot be made", dir.display()))?;
        let lines_path = dir.join("outcomes.jsonl");
        let table_path = dir.join("outcomes.csv");
        let mut sink = Self {
            lines: open_to_append(&lines_path)?,
            table: open_to_append(&table_path)?,
            dir: dir.to_owned(),
            tables: Vec::new(),
            metrics: metric_columns(),
            known: BTreeMap::new(),
        };
        // Some file systems have no locks. That is no reason to stop.
        if let Err(TryLockError::WouldBlock) = sink.lines.try_lock() {
            bail!(
                "{}: another sweep writes there; wait for it, or take another folder",
                dir.display()
            );
        }
        if output.overwrite {
            for path in [&lines_path, &table_path] {
                truncate(path, 0)?;
            }
        }
        let metrics = sink.metrics.iter().map(String::as_str);
        let columns = FIRST_COLUMNS.into_iter().chain(metrics);
        let header = csv_line(columns.chain(keys.iter().copied()))?;
        let is_new = !has_content(&table_path);
        ensure!(
            is_new || std::fs::read(&table_path)?.starts_with(&header),
            "{} has other columns than this sweep; {REMEDY}",
            table_path.display()
        );
        if has_content(&lines_path) {
            sink.read_known(&lines_path)?;
        }
        sink.open_tables(has_all_tables, output)?;
        if is_new {
            sink.append(&header, "")?;
        }
        Ok(sink)
    }

    fn open_tables(&mut self, has_all: bool, output: Output) -> anyhow::Result<()> {
        for (index, (name, header)) in Tables::headers().enumerate() {
            let path = self.dir.join(name);
            if output.overwrite && has_content(&path) {
                truncate(&path, 0)?;
            }
            if index > 0 && !has_all {
                continue;
            }
            let mut file = open_to_append(&path)?;
            let mut first_line = String::new();
            BufReader::new(&file)
                .read_line(&mut first_line)
                .with_context(|| format!("{}: cannot be read", path.display()))?;
            if first_line.is_empty() {
                file.write_all(header.as_bytes())?;
            } else {
                let is_ours = first_line == header && !self.known.is_empty();
                let has_only_header = file.metadata()?.len() == header.len() as u64;
                ensure!(
                    is_ours || has_only_header,
                    "{} is not of a sweep; {REMEDY}",
                    path.display()
                );
            }
            let lacks_rows = first_line.is_empty() && !self.known.is_empty();
            if lacks_rows {
                say::error(&format!(
                    "warning: {} gets no rows for the runs that are there already",
                    path.display()
                ));
            }
            self.tables.push(file);
        }
        Ok(())
    }

    fn read_known(&mut self, path: &Path) -> anyhow::Result<()> {
        let mut reader = BufReader::new(File::open(path)?);
        let mut whole_len = 0;
        for number in 1.. {
            let mut line = Vec::new();
            if reader.read_until(b'\n', &mut line)? == 0 {
                break;
            }
            let place = || format!("{}:{number}", path.display());
            let outcome = identify(&String::from_utf8_lossy(&line));
            if !line.ends_with(b"\n") {
                if outcome.is_err() && line.starts_with(b"{\"scenario\"") {
                    say::error(&format!("{}: an unfinished line is dropped", place()));
                    return truncate(path, whole_len);
                }
                self.append(&[], "\n")?;
            }
            if !line.trim_ascii().is_empty() {
                let no_outcome = || format!("{} is no outcome; {REMEDY}", place());
                let (id, fingerprint) = outcome.with_context(no_outcome)?;
                self.known.insert(id, fingerprint);
            }
            whole_len += line.len() as u64;
        }
        Ok(())
    }

    /// Adds an outcome, unless the same is there. Fails if its run is there with another result.
    pub(super) fn put(
        &mut self,
        outcome: &Outcome,
        tables: &Tables,
        has_settings: bool,
    ) -> anyhow::Result<()> {
        let line = serde_json::to_string(outcome)? + "\n";
        let (id, fingerprint) = identify(&line)?;
        if let Some(known) = self.known.insert(id, fingerprint) {
            ensure!(
                known == fingerprint,
                "{} holds another result of {} seed {}, which is kept; give each scenario its own name, vary one with --set, {REMEDY}",
                self.dir.display(),
                outcome.scenario,
                outcome.seed
            );
            return Ok(());
        }
        let mut row = vec![
            as_text(&outcome.scenario),
            outcome.seed.to_string(),
            outcome.suite.to_string(),
            outcome.hash.to_string(),
            crate::repro::verdict_word(outcome.verdict).to_owned(),
            outcome.nodes.to_string(),
            outcome.events.to_string(),
            format!("{:.3}", outcome.cpu_s),
        ];
        for metric in &self.metrics {
            let value = outcome.metrics.get(metric);
            row.push(value.map(ToString::to_string).unwrap_or_default());
        }
        if has_settings {
            let (_, settings) = unlabel(&outcome.scenario);
            row.extend(settings.iter().map(|setting| as_text(setting.value)));
        }
        self.append(&csv_line(row.iter().map(String::as_str))?, &line)?;
        for (file, (name, table)) in self.tables.iter_mut().zip(tables.files()) {
            let written = file.write_all(table.csv_rows().as_bytes());
            written.with_context(|| {
                format!(
                    "{}: cannot be written any further",
                    self.dir.join(name).display()
                )
            })?;
        }
        Ok(())
    }

    fn append(&mut self, row: &[u8], line: &str) -> anyhow::Result<()> {
        let written = self.lines.write_all(line.as_bytes());
        let written = written.and_then(|()| self.table.write_all(row));
        written.with_context(|| {
            format!(
                "{}: cannot be written any further; what is there is whole: free some space and sweep the seeds that are missing",
                self.dir.display()
            )
        })
    }
}

fn metric_columns() -> Vec<String> {
    let usual = Metric::ALL.iter().map(|metric| metric.name());
    let named = usual.chain([THREE_HOPS, REFUSED_RATE]).map(str::to_owned);
    let counts = Account::COUNTS.map(|count| format!("{MESSAGES}{count}"));
    named.chain(counts).collect()
}

fn identify(json: &str) -> serde_json::Result<(RunId, u64)> {
    let outcome = essence(json)?;
    let mut hasher = SipHasher13::new();
    hasher.write(&serde_json::to_vec(&outcome)?);
    let id = (outcome.scenario, outcome.suite, outcome.seed);
    Ok((id, hasher.finish()))
}

fn open_to_append(path: &Path) -> anyhow::Result<File> {
    let file = OpenOptions::new()
        .read(true)
        .append(true)
        .create(true)
        .open(path);
    file.with_context(|| format!("{}: cannot be written", path.display()))
}

fn truncate(path: &Path, len: u64) -> anyhow::Result<()> {
    let file = OpenOptions::new().write(true).open(path);
    file.and_then(|file| file.set_len(len))
        .with_context(|| format!("{}: cannot be written", path.display()))
}

fn csv_line<'a>(cells: impl Iterator<Item = &'a str>) -> anyhow::Result<Vec<u8>> {
    let mut writer = csv::Writer::from_writer(Vec::new());
    writer.write_record(cells)?;
    Ok(writer.into_inner().map_err(|error| error.into_error())?)
}
