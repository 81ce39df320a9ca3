//! Reads the column of times in a trace: numbers, lengths of time, clock times or dates.

use jiff::civil::Date;

use super::error::Bad;
use super::units::read_span;

const HOUR_S: f64 = 3_600.0;
const DAY_S: f64 = 24.0 * HOUR_S;
/// No run lasts that long, so such a number of seconds is a Unix time.
const MIN_UNIX_TIME_S: f64 = 5e8;
const MAX_TIME_S: f64 = 1e10;
const UNIX_EPOCH: Date = Date::constant(1970, 1, 1);

const YEAR_FIRST: [&str; 3] = ["%Y-%m-%d", "%Y/%m/%d", "%Y.%m.%d"];
/// The month comes before the day in the first of these.
const YEAR_LAST: [&str; 10] = [
    "%m/%d/%Y",
    "%d/%m/%Y",
    "%d.%m.%Y",
    "%m-%d-%Y",
    "%d-%m-%Y",
    "%d-%b-%Y",
    "%d %b %Y",
    "%d %B %Y",
    "%b %d, %Y",
    "%B %d, %Y",
];

/// The index of a cell, and what is wrong with it.
type Finding = (usize, Bad);

pub(super) struct Times {
    pub(super) seconds: Vec<f64>,
    /// They count from midnight or from a calendar's epoch, and not from the start of the run.
    pub(super) are_absolute: bool,
}

/// The first cell decides the form of all. `unit_s` is the unit of bare numbers.
pub(super) fn read(cells: &[&str], unit_s: f64) -> Result<Times, Finding> {
    let first = cells.first().copied().unwrap_or_default();
    if elapsed(first, unit_s).is_none() && is_clock_time(first) {
        return clock_times(cells);
    }
    if layouts(first)
        .iter()
        .any(|form| date(first, form).is_some())
    {
        return dates(cells);
    }
    let remedy = "write seconds, 0 or more, or times such as 00:01:30 or 2024-05-17 14:30:00";
    let seconds = each(cells, |cell| elapsed(cell, unit_s), remedy)?;
    let are_absolute = seconds.iter().all(|time| *time >= MIN_UNIX_TIME_S);
    Ok(Times {
        seconds,
        are_absolute,
    })
}

fn each(
    cells: &[&str],
    read: impl Fn(&str) -> Option<f64>,
    remedy: &str,
) -> Result<Vec<f64>, Finding> {
    let mut seconds = Vec::with_capacity(cells.len());
    for (index, cell) in cells.iter().enumerate() {
        let wrong = || (index, Bad::new(format!("`{cell}` is no time"), remedy));
        seconds.push(read(cell).ok_or_else(wrong)?);
    }
    Ok(seconds)
}

/// `90` or `1min30s`.
fn elapsed(cell: &str, unit_s: f64) -> Option<f64> {
    let seconds = match cell.parse::<f64>() {
        Ok(number) => number * unit_s,
        Err(_) if cell.contains([':', ',']) => return None,
        Err(_) => read_span(cell).ok()?.0 as f64 / 1e9,
    };
    (0.0..MAX_TIME_S).contains(&seconds).then_some(seconds)
}

pub(super) fn is_clock_time(cell: &str) -> bool {
    clock_time(cell).is_some()
}

/// Times that begin in the hour 0 are those of a stopwatch. Others are times of day.
fn clock_times(cells: &[&str]) -> Result<Times, Finding> {
    let unambiguous = |cell: &str| {
        let has_seconds = cell.matches(':').count() >= 2;
        clock_time(cell).filter(|_| has_seconds || has_half_day(cell))
    };
    let remedy = "write hours, minutes and seconds, such as 00:01:30";
    let seconds = each(cells, unambiguous, remedy)?;
    let steps_back = |pair: &[f64]| pair[0] - pair[1] > DAY_S / 2.0;
    if let Some(before) = seconds.windows(2).position(steps_back) {
        let problem = format!("`{}` may be on the next day", cells[before + 1]);
        let bad = Bad::new(problem, "add the dates, or sort the rows");
        return Err((before + 1, bad));
    }
    let are_absolute = seconds.iter().all(|time| *time >= HOUR_S);
    Ok(Times {
        seconds,
        are_absolute,
    })
}

fn has_half_day(text: &str) -> bool {
    let text = text.to_ascii_uppercase();
    text.ends_with("AM") || text.ends_with("PM")
}

/// `14:30`, `14:30:05.25`, `2:30 PM` or `14:30:05+02:00`, in seconds since midnight.
fn clock_time(text: &str) -> Option<f64> {
    let text = text.to_ascii_uppercase();
    let end = text.find(|c: char| !matches!(c, '0'..='9' | ':' | '.' | ','));
    let (digits, suffix) = text.split_at(end.unwrap_or(text.len()));
    let seconds = sexagesimal(&digits.replace(',', "."))?;
    let half_day = DAY_S / 2.0;
    let is_on_dial = seconds < half_day + HOUR_S;
    match suffix.trim() {
        "" | "Z" | "UTC" | "GMT" => Some(seconds),
        "AM" if is_on_dial => Some(seconds % half_day),
        "PM" if is_on_dial => Some(seconds % half_day + half_day),
        zone => Some(seconds - zone_offset(zone)?),
    }
}

/// `H:M` or `H:M:S`, in seconds.
fn sexagesimal(text: &str) -> Option<f64> {
    let (hours, rest) = text.split_once(':')?;
    let (minutes, seconds) = rest.split_once(':').unwrap_or((rest, "0"));
    let hours = f64::from(hours.parse::<u16>().ok()?);
    let minutes = f64::from(minutes.parse::<u8>().ok()?);
    let seconds: f64 = seconds.parse().ok()?;
    (minutes < 60.0 && seconds < 61.0).then_some(hours * HOUR_S + minutes * 60.0 + seconds)
}

/// `+02`, `+0200` or `-02:00`, in seconds.
fn zone_offset(zone: &str) -> Option<f64> {
    let digits = zone.strip_prefix(['+', '-'])?.replace(':', "");
    let (hours, minutes) = digits.split_at_checked(2)?;
    let offset = sexagesimal(&format!("{hours}:0{minutes}"))?;
    Some(if zone.starts_with('-') {
        -offset
    } else {
        offset
    })
}

fn layouts(cell: &str) -> &'static [&'static str] {
    match cell.bytes().take_while(u8::is_ascii_digit).count() {
        4 => &YEAR_FIRST,
        _ => &YEAR_LAST,
    }
}

/// A date, with or without a clock time, in seconds since 1970.
fn date(cell: &str, layout: &str) -> Option<f64> {
    let (day, seconds) = match cell.find(':') {
        Some(colon) => {
            let gap = cell[..colon].rfind([' ', 'T'])?;
            (&cell[..gap], clock_time(&cell[gap + 1..])?)
        }
        None => (cell, 0.0),
    };
    let day = Date::strptime(layout, day.trim_end_matches([',', ' '])).ok()?;
    Some(day.duration_since(UNIX_EPOCH).as_secs() as f64 + seconds)
}

/// Takes the layout that reads all cells. Where two do and disagree, only AM and PM tell that the month comes first.
fn dates(cells: &[&str]) -> Result<Times, Finding> {
    let remedy = "write all dates in one way, such as 2024-05-17 14:30:00";
    let mut readings = Vec::new();
    let mut failures = Vec::new();
    for layout in layouts(cells[0]) {
        match each(cells, |cell| date(cell, layout), remedy) {
            Ok(seconds) => readings.push(seconds),
            Err(finding) => failures.push(finding),
        }
    }
    let Some((seconds, others)) = readings.split_first() else {
        let furthest = failures.into_iter().max_by_key(|(index, _)| *index);
        return Err(furthest.expect("each layout has failed"));
    };
    for other in others.iter().filter(|_| !has_half_day(cells[0])) {
        let shift = other[0] - seconds[0];
        let differs = |(one, two): (&f64, &f64)| (two - one - shift).abs() > HOUR_S;
        if let Some(index) = seconds.iter().zip(other).position(differs) {
            let problem = format!("`{}` may begin with its day or its month", cells[index]);
            return Err((index, Bad::new(problem, remedy)));
        }
    }
    Ok(Times {
        seconds: seconds.clone(),
        are_absolute: true,
    })
}
