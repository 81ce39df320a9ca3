//! What data files hold, and the parsers of those that give delays or capacity.

use super::error::{Bad, ScenarioError};
use super::table;
use crate::time::Span;

/// A point whose distances to other points are one-way delays in milliseconds.
pub type Point = (f64, f64);
/// The most rows of a matrix.
const MOST_ROWS: usize = 20_000;

type Read<T> = Result<T, ScenarioError>;

/// Round-trip times between sites.
#[derive(Clone, Debug, PartialEq)]
pub struct Matrix {
    /// The number of sites.
    pub size: usize,
    /// The round-trip times in milliseconds, row by row.
    pub rtt_ms: Vec<f64>,
}

impl Matrix {
    /// The round-trip time from one site to another, in milliseconds; sites count modulo `size`.
    #[must_use]
    pub fn rtt(&self, from: usize, to: usize) -> f64 {
        let size = self.size.max(1);
        let at = from % size * size + to % size;
        self.rtt_ms.get(at).copied().unwrap_or(0.0)
    }
}

/// Two nodes meet or part.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Contact {
    /// The time since the start of the trace.
    pub at: Span,
    /// One node.
    pub a: u32,
    /// The other node.
    pub b: u32,
    /// True if the nodes meet, and false if they part.
    pub up: bool,
    /// The line of the file.
    pub line: usize,
}

/// A node goes up or down.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UpDown {
    /// The time since the start of the trace.
    pub at: Span,
    /// The node.
    pub node: u32,
    /// True if the node goes up, and false if it goes down.
    pub up: bool,
    /// The line of the file.
    pub line: usize,
}

/// A message in a traffic trace.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Write {
    /// The time in seconds since the start of the trace.
    pub at_s: f64,
    /// The sender, by the trace's number.
    pub from: u32,
    /// The recipient.
    pub to: u32,
}

fn wrong(file: &str, line: usize, problem: String, remedy: &str) -> ScenarioError {
    Bad::new(problem, remedy).at(file, line)
}

/// A square matrix, with or without a line and a column of names. A missing cell is what the other
/// direction says, or else the middle of its row.
pub(super) fn matrix(text: &str, file: &str) -> Read<Box<Matrix>> {
    let rows = table::matrix_body(table::rows(text));
    let size = rows.len();
    if !(2..=MOST_ROWS).contains(&size) {
        let remedy = "write one line per place, 2 to 20000";
        return Err(wrong(file, 1, format!("a matrix of {size} rows"), remedy));
    }
    let ends_empty = rows
        .iter()
        .all(|row| row.cells.last().is_some_and(String::is_empty));
    let mut rtt_ms = Vec::with_capacity(size * size);
    for row in &rows {
        // A separator at the end of each line adds no cell.
        let (line, cells) = (&row.line, row.cells());
        let values = match cells.len().checked_sub(size) {
            Some(1) if ends_empty => cells.get(..size).unwrap_or(&[]),
            Some(2) if ends_empty => cells.get(1..=size).unwrap_or(&[]),
            Some(extra @ (0 | 1)) => cells.get(extra..).unwrap_or(&[]),
            _ => {
                let problem = format!("{} cells in a matrix of {size} rows", cells.len());
                let remedy = "write as many cells as rows, after a name if there are names";
                return Err(wrong(file, *line, problem, remedy));
            }
        };
        for cell in values {
            rtt_ms.push(match cell.parse::<f64>() {
                Ok(ms) if (0.0..1e7).contains(&ms) => ms,
                _ if cell.is_empty() || cell.eq_ignore_ascii_case("nan") => f64::NAN,
                _ => {
                    let problem = format!("`{cell}` is no round-trip time");
                    let remedy = "write milliseconds, 0 or more, or nothing";
                    return Err(wrong(file, *line, problem, remedy));
                }
            });
        }
    }
    let mut matrix = Matrix { size, rtt_ms };
    fill(&mut matrix);
    Ok(Box::new(matrix))
}

/// Fills what is missing.
fn fill(matrix: &mut Matrix) {
    let size = matrix.size;
    let given = matrix.clone();
    let middles: Vec<f64> = (0..size)
        .map(|row| {
            let mut known: Vec<f64> = (0..size)
                .filter(|column| *column != row)
                .map(|column| given.rtt(row, column))
                .filter(|ms| !ms.is_nan())
                .collect();
            known.sort_by(f64::total_cmp);
            known.get(known.len() / 2).copied().unwrap_or(0.0)
        })
        .collect();
    for (at, cell) in matrix.rtt_ms.iter_mut().enumerate() {
        let (row, column) = (at / size, at % size);
        if row == column && cell.is_nan() {
            *cell = 0.0;
        } else if cell.is_nan() {
            let back = given.rtt(column, row);
            let middle = middles.get(row).copied().unwrap_or(0.0);
            *cell = if back.is_nan() { middle } else { back };
        }
    }
}

/// `x,y` per line, after a line of names if there is one.
pub(super) fn points(text: &str, file: &str) -> Read<Vec<Point>> {
    let mut points = Vec::new();
    let rows = table::rows(text);
    let heads = rows.iter().take_while(|row| row.is_words()).count();
    // Words below the names of the columns are broken points, not titles.
    let is_header = |row: &table::Row| row.cells.iter().any(|cell| cell.eq_ignore_ascii_case("x"));
    let header = rows[..heads].iter().position(is_header);
    rows[..heads]
        .iter()
        .try_for_each(|row| plain_units(row, file))?;
    for row in &rows[header.map_or(heads, |header| header + 1)..] {
        let cells = row.cells.iter().filter(|cell| table::is_numeric(cell));
        let numbers: Vec<f64> = cells.map(|cell| cell.parse().unwrap_or(f64::NAN)).collect();
        let (line, row) = (row.line, row.text());
        match numbers.as_slice() {
            [x, y] if x.is_finite() && y.is_finite() => points.push((*x, *y)),
            _ => {
                return Err(wrong(
                    file,
                    line,
                    format!("`{row}` is no point"),
                    "write `x,y`, with a decimal point and no marks for thousands",
                ));
            }
        }
    }
    if points.is_empty() {
        return Err(wrong(
            file,
            1,
            "no points".to_owned(),
            "write `x,y` per line",
        ));
    }
    Ok(points)
}

/// Refuses a header of degrees or of another unit, whose numbers would be taken for metres or milliseconds.
fn plain_units(row: &table::Row, file: &str) -> Read<()> {
    const OTHER_UNITS: [&str; 16] = [
        "lat",
        "latitude",
        "lon",
        "lng",
        "long",
        "longitude",
        "deg",
        "degrees",
        "km",
        "kilometres",
        "kilometers",
        "mi",
        "miles",
        "ft",
        "feet",
        "cm",
    ];
    let names_one = |cell: &&str| {
        let mut words = cell.split(|c: char| !c.is_alphabetic());
        words.any(|word| OTHER_UNITS.contains(&word.to_lowercase().as_str()))
    };
    // A title has one cell, and a header names a unit for both axes.
    let named: Vec<&str> = row.cells().into_iter().filter(names_one).collect();
    let [first, second, ..] = named[..] else {
        return Ok(());
    };
    let problem = format!("`{first}` and `{second}` are not in the unit of coordinates");
    let remedy = "write `x,y` on a plane: metres for radios, or else milliseconds of delay";
    Err(wrong(file, row.line, problem, remedy))
}

/// A capacity trace as Mahimahi has them: each line is a millisecond at which 1,500 bytes may pass.
pub(super) fn opportunities(text: &str, file: &str) -> Read<Vec<u32>> {
    let mut trace = Vec::new();
    for (line, row) in (1..).zip(text.lines().map(str::trim)) {
        if row.is_empty() || row.starts_with('#') {
            continue;
        }
        let Ok(millis) = row.parse::<u32>() else {
            let problem = format!("`{row}` is no time in a capacity trace");
            let remedy = "write one whole number of milliseconds on each line";
            return Err(wrong(file, line, problem, remedy));
        };
        if trace.last().is_some_and(|previous| millis < *previous) {
            let problem = format!("{millis} is earlier than the line before");
            return Err(wrong(file, line, problem, "sort the lines"));
        }
        trace.push(millis);
    }
    if trace.last().is_none_or(|last| *last == 0) {
        let problem = "this capacity trace has no length".to_owned();
        return Err(wrong(file, 1, problem, "end it with a millisecond after 0"));
    }
    Ok(trace)
}
