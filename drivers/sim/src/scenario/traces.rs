//! Parses the traces of messages, meetings and churn. Each row is read, or is an error.

use std::collections::BTreeMap;

use super::dist::span_of_seconds;
use super::error::{Bad, ScenarioError};
use super::readers::{Contact, UpDown, Write};
use super::table::{self, Row};
use super::times;
use super::units::read_span;

type Read<T> = Result<T, ScenarioError>;

/// The words by which a header names a column.
type Column = &'static [&'static str];

const TIME: Column = &[
    "time",
    "seconds",
    "timestamp",
    "at",
    "t",
    "ts",
    "when",
    "sent",
    "datetime",
    "ms",
    "minutes",
    "hours",
    "date",
];
const FROM: Column = &["from", "source", "src", "sender", "a"];
const TO: Column = &[
    "to",
    "target",
    "dst",
    "receiver",
    "recipient",
    "destination",
    "b",
];
const NODE: Column = &["node", "id", "who", "name"];
const STATE: Column = &["state", "status", "event"];

/// The second cell of the ONE simulator's events.
const ONE_EVENTS: [&str; 7] = ["CONN", "C", "S", "DE", "A", "R", "DR"];

/// A kind of trace.
struct Format {
    /// What a row is.
    subject: &'static str,
    example: &'static str,
    /// In their usual order: the time, the nodes, and any others.
    columns: &'static [Column],
    nodes: usize,
    /// The ONE's event of this kind, and the cells of it that are these columns.
    one_event: (&'static str, &'static [usize]),
}

const MESSAGES: Format = Format {
    subject: "message",
    example: "write `time,from,to`",
    columns: &[TIME, FROM, TO],
    nodes: 2,
    one_event: ("C", &[0, 3, 4]),
};
const MEETINGS: Format = Format {
    subject: "meeting or parting",
    example: "write `time,a,b,up|down` or `time CONN a b up|down`",
    columns: &[TIME, FROM, TO, STATE],
    nodes: 2,
    one_event: ("CONN", &[0, 2, 3, 4]),
};
const CHURN: Format = Format {
    subject: "coming or going",
    example: "write `time,node,up|down`",
    columns: &[TIME, NODE, STATE],
    nodes: 1,
    one_event: ("", &[]),
};

/// What the traces of one scenario have in common.
#[derive(Debug, Default)]
pub(super) struct Traces {
    /// Names, in lower case, are numbered as they first appear.
    numbers: BTreeMap<String, u32>,
    /// The first absolute time of churn or meetings, which is the start of the run.
    origin_s: Option<f64>,
}

/// A row with its time and its nodes read.
struct Record {
    line: usize,
    at_s: f64,
    nodes: Vec<u32>,
    last_cell: String,
}

impl Traces {
    pub(super) fn contacts(&mut self, text: &str, file: &str) -> Read<Vec<Contact>> {
        let mut contacts = Vec::new();
        for record in self.records(text, file, &MEETINGS)? {
            let (a, b) = (record.nodes[0], record.nodes[1]);
            if a == b {
                let bad = Bad::new(format!("node {a} meets itself"), "take the line away");
                return Err(bad.at(file, record.line));
            }
            contacts.push(Contact {
                at: span_of_seconds(record.at_s),
                a,
                b,
                up: is_up(&record, file)?,
                line: record.line,
            });
        }
        Ok(contacts)
    }

    pub(super) fn up_downs(&mut self, text: &str, file: &str) -> Read<Vec<UpDown>> {
        let mut changes = Vec::new();
        for record in self.records(text, file, &CHURN)? {
            changes.push(UpDown {
                at: span_of_seconds(record.at_s),
                node: record.nodes[0],
                up: is_up(&record, file)?,
                line: record.line,
            });
        }
        Ok(changes)
    }

    pub(super) fn writes(&mut self, text: &str, file: &str) -> Read<Vec<Write>> {
        // Traffic has a start of its own, so its dates bind no other file.
        let origin_s = self.origin_s;
        let records = self.records(text, file, &MESSAGES);
        self.origin_s = origin_s;
        let write = |record: Record| Write {
            at_s: record.at_s,
            from: record.nodes[0],
            to: record.nodes[1],
        };
        Ok(records?.into_iter().map(write).collect())
    }

    /// In the order of time. There is at least one.
    fn records(&mut self, text: &str, file: &str, format: &Format) -> Read<Vec<Record>> {
        let body = Body::of(text, file, format)?;
        let seconds = self.seconds(&body, file)?;
        let has_names = has_names(&body.rows, format);
        if let Some(header) = body.unknown_header.filter(|_| has_names) {
            return Err(no_row(&header, file, format));
        }
        let mut records = Vec::with_capacity(seconds.len());
        for (mut row, at_s) in body.rows.into_iter().zip(seconds) {
            let mut nodes = Vec::new();
            for cell in &row.cells[1..=format.nodes] {
                let node = match has_names {
                    true => self.named_node(cell),
                    false => numbered_node(cell),
                };
                nodes.push(node.map_err(|bad| bad.at(file, row.line))?);
            }
            records.push(Record {
                line: row.line,
                at_s,
                nodes,
                last_cell: row.cells.pop().unwrap_or_default(),
            });
        }
        records.sort_by(|a, b| a.at_s.total_cmp(&b.at_s));
        Ok(records)
    }

    /// The time of each row since the start.
    fn seconds(&mut self, body: &Body, file: &str) -> Read<Vec<f64>> {
        let cells: Vec<&str> = body.rows.iter().map(|row| row.cells[0].as_str()).collect();
        let located = |(index, bad): (usize, Bad)| bad.at(file, body.rows[index].line);
        let times = times::read(&cells, body.unit_s).map_err(located)?;
        if !times.are_absolute {
            return Ok(times.seconds);
        }
        let earliest = times.seconds.iter().copied().fold(f64::MAX, f64::min);
        let origin_s = *self.origin_s.get_or_insert(earliest);
        if let Some(index) = times.seconds.iter().position(|time| *time < origin_s) {
            let problem = format!("`{}` is before the start of the run", cells[index]);
            let remedy = "begin the trace of churn, or else that of meetings, no later than this";
            return Err(located((index, Bad::new(problem, remedy))));
        }
        Ok(times.seconds.iter().map(|time| time - origin_s).collect())
    }

    fn named_node(&mut self, cell: &str) -> Result<u32, Bad> {
        if times::is_clock_time(cell) {
            let remedy = "put date and time into one cell, or name the columns in a first line";
            return Err(Bad::new(format!("`{cell}` is no node"), remedy));
        }
        let next = self.numbers.len() as u32;
        Ok(*self.numbers.entry(cell.to_lowercase()).or_insert(next))
    }
}

/// Whether the nodes are named, rather than numbered. A few words among numbers are mistakes.
fn has_names(rows: &[Row], format: &Format) -> bool {
    let is_name = |cell: &&String| {
        let number = cell.parse::<f64>();
        !number.is_ok_and(|number| number.abs() <= f64::from(u32::MAX))
    };
    let cells = rows.iter().flat_map(|row| &row.cells[1..=format.nodes]);
    2 * cells.filter(is_name).count() > rows.len() * format.nodes
}

fn numbered_node(cell: &str) -> Result<u32, Bad> {
    let digits = cell.strip_suffix(".0").unwrap_or(cell);
    digits.parse().map_err(|_| {
        let remedy = "write a number of 0 to 4294967295, or names for all nodes";
        Bad::new(format!("`{cell}` is no node"), remedy)
    })
}

fn is_up(record: &Record, file: &str) -> Read<bool> {
    match record.last_cell.to_lowercase().as_str() {
        "up" | "on" | "online" => Ok(true),
        "down" | "off" | "offline" => Ok(false),
        _ => {
            let problem = format!("`{}` is neither up nor down", record.last_cell);
            Err(Bad::new(problem, "write one of them").at(file, record.line))
        }
    }
}

fn no_row(row: &Row, file: &str, format: &Format) -> ScenarioError {
    let problem = format!("`{}` is no {}", row.text(), format.subject);
    Bad::new(problem, format.example).at(file, row.line)
}

/// The rows below a trace's titles and header, each with exactly the cells of its format.
struct Body {
    rows: Vec<Row>,
    /// The unit of times that are bare numbers.
    unit_s: f64,
    /// A line of words that names no known column. Among names it may be a row with a broken time.
    unknown_header: Option<Row>,
}

impl Body {
    fn of(text: &str, file: &str, format: &Format) -> Read<Self> {
        let rows = table::rows(text);
        if let Some(last) = rows.last()
            && last.text().contains('\n')
            && !text.trim_end().ends_with('"')
        {
            return Err(Bad::new("a quote is not closed", "close it").at(file, last.line));
        }
        let mut body = Self {
            rows: Vec::new(),
            unit_s: 1.0,
            unknown_header: None,
        };
        if is_of_the_one(&rows) {
            body.add_events_of_the_one(&rows, file, format)?;
        } else {
            body.add_table(rows, file, format)?;
        }
        if body.rows.is_empty() {
            let problem = format!("this trace has no {}", format.subject);
            return Err(Bad::new(problem, format.example).at(file, 1));
        }
        Ok(body)
    }

    /// One such file holds meetings and messages, so events of other kinds are no mistake.
    fn add_events_of_the_one(&mut self, rows: &[Row], file: &str, format: &Format) -> Read<()> {
        let (wanted, places) = format.one_event;
        for row in rows.iter().skip_while(|row| row.is_words()) {
            let words = words(row);
            match words.get(1) {
                Some(event) if *event == wanted => {
                    let row = pick(row, &words, places).ok_or_else(|| no_row(row, file, format))?;
                    self.rows.push(row);
                }
                Some(event) if ONE_EVENTS.contains(event) => {}
                _ => return Err(no_row(row, file, format)),
            }
        }
        Ok(())
    }

    fn add_table(&mut self, rows: Vec<Row>, file: &str, format: &Format) -> Read<()> {
        let mut places: Vec<usize> = (0..format.columns.len()).collect();
        let mut date_place = None;
        let mut has_header = false;
        for row in rows {
            let mut cells = row.filled();
            if let [only] = cells[..] {
                cells = only.split_whitespace().collect();
            }
            if self.rows.is_empty() && !has_header && row.is_words() {
                if let Some(named) = header_places(&row.filled(), format) {
                    has_header = true;
                    self.unknown_header = None;
                    self.unit_s = unit_s(cells[named[0]]);
                    date_place = place_of(&cells, &["date"]).filter(|date| *date != named[0]);
                    places = named;
                    continue;
                }
                if row.filled().len() < places.len() && !table::is_numeric(&row.text()) {
                    continue;
                }
                if !cells.iter().any(|cell| table::is_numeric(cell)) {
                    self.unknown_header = Some(row);
                    continue;
                }
            }
            let mut picked =
                pick(&row, &cells, &places).ok_or_else(|| no_row(&row, file, format))?;
            if let Some(date) = date_place.and_then(|place| cells.get(place)) {
                picked.cells[0] = format!("{date} {}", picked.cells[0]);
            }
            self.rows.push(picked);
        }
        Ok(())
    }
}

/// The ONE's files mix tabs and spaces.
fn words(row: &Row) -> Vec<&str> {
    let cells = row.cells.iter();
    cells.flat_map(|cell| cell.split_whitespace()).collect()
}

fn is_of_the_one(rows: &[Row]) -> bool {
    let events = || rows.iter().filter(|row| !row.is_words()).map(words);
    let is_event = |words: Vec<&str>| words.len() >= 3 && ONE_EVENTS.contains(&words[1]);
    events().any(|words| matches!(words[..], [_, "CONN", ..]))
        || events().any(|words| matches!(words[..], [_, "C", _, _, _, ..]))
            && events().all(is_event)
}

/// The row with only the cells at these places, unless one of them is empty.
fn pick(row: &Row, cells: &[&str], places: &[usize]) -> Option<Row> {
    let cell = |place: &usize| {
        let cell = cells.get(*place).filter(|cell| !cell.is_empty())?;
        Some((*cell).to_owned())
    };
    Some(Row {
        line: row.line,
        cells: places.iter().map(cell).collect::<Option<_>>()?,
    })
}

/// The words of a column's name, such as `time` and `ms` of `Time (ms)`.
fn name_words(cell: &str) -> impl Iterator<Item = String> {
    cell.split(|c: char| !c.is_alphanumeric())
        .filter(|word| !word.is_empty())
        .map(str::to_lowercase)
}

/// The column's earlier names are preferred.
fn place_of(header: &[&str], column: Column) -> Option<usize> {
    column.iter().find_map(|name| {
        let is_named = |cell: &&str| name_words(cell).next().is_some_and(|word| word == *name);
        header.iter().position(is_named)
    })
}

/// Where each column is, if this line names the time and another, or all others. Those it does not name take the
/// remaining places in order.
fn header_places(header: &[&str], format: &Format) -> Option<Vec<usize>> {
    let named: Vec<Option<usize>> = format
        .columns
        .iter()
        .map(|column| place_of(header, column))
        .collect();
    let has_data = header.iter().any(|cell| table::is_numeric(cell));
    if has_data || header.len() < named.len() || named.iter().flatten().count() < 2 {
        return None;
    }
    let mut free = (0..).filter(|place| !named.contains(&Some(*place)));
    named
        .iter()
        .map(|place| place.or_else(|| free.next()))
        .collect()
}

/// The unit that a column's name gives, as in `time_ms` or `minutes`.
fn unit_s(name: &str) -> f64 {
    let unit = name_words(name).find_map(|word| read_span(&format!("1 {word}")).ok());
    unit.map_or(1.0, |unit| unit.0 as f64 / 1e9)
}
