//! A line chart of one metric over the values of one key, as SVG.

use std::fmt::Write;

use super::html::escape;
use super::sheet::{shown, without_unit};
use crate::scenario::names::unit;
use crate::stats::Interval;

const WIDTH: f64 = 380.0;
const HEIGHT: f64 = 220.0;
const LEFT: f64 = 70.0;
const RIGHT: f64 = WIDTH - 10.0;
const TOP: f64 = 12.0;
const BOTTOM: f64 = HEIGHT - 40.0;
const GRID_STEPS: u32 = 4;
/// More labels than this would overlap.
const MAX_LABELS: usize = 8;
/// The classes `line0` and so on in the style sheet.
const COLOURS: usize = 6;

pub(super) struct Line {
    /// Empty if it is the only one.
    pub(super) name: String,
    /// One for each tick.
    pub(super) points: Vec<Option<Interval>>,
}

/// The values stand at equal distances, since they may be words. The metric's axis begins at 0.
struct Axes {
    ticks: usize,
    max: f64,
}

impl Axes {
    fn x(&self, tick: usize) -> f64 {
        LEFT + (tick as f64 + 0.5) / self.ticks as f64 * (RIGHT - LEFT)
    }

    fn y(&self, value: f64) -> f64 {
        BOTTOM - value / self.max * (BOTTOM - TOP)
    }
}

pub(super) fn chart(metric: &str, key: &str, ticks: &[&str], lines: &[Line]) -> String {
    let points = lines.iter().flat_map(|line| line.points.iter().flatten());
    let axes = Axes {
        ticks: ticks.len(),
        max: round_up(points.map(|point| point.high).fold(0.0, f64::max)),
    };
    let name = escape(metric);
    let mut out = format!(
        r#"<figure><figcaption><b>{name}</b> <span class=dim>{}</span></figcaption><svg class="chart" width="{WIDTH}" height="{HEIGHT}" role="img" aria-label="{name} over {}">"#,
        unit(metric),
        escape(key)
    );
    for step in 0..=GRID_STEPS {
        let value = axes.max * f64::from(step) / f64::from(GRID_STEPS);
        let y = axes.y(value);
        let _never = write!(out, r#"<path class="grid" d="M{LEFT} {y:.1}H{RIGHT}"/>"#);
        text(
            &mut out,
            (LEFT - 6.0, y + 4.0),
            "end",
            &without_unit(metric, value),
        );
    }
    let stride = ticks.len().div_ceil(MAX_LABELS);
    for (tick, value) in ticks.iter().enumerate().step_by(stride) {
        text(&mut out, (axes.x(tick), BOTTOM + 16.0), "middle", value);
    }
    text(
        &mut out,
        ((LEFT + RIGHT) / 2.0, HEIGHT - 6.0),
        "middle",
        key,
    );
    let mut legend = String::new();
    for (index, line) in lines.iter().enumerate() {
        let class = format!("line{}", index % COLOURS);
        let _never = write!(out, r#"<g class="{class}">"#);
        draw(&mut out, &axes, metric, line);
        out.push_str("</g>");
        let _never = write!(legend, "<div class={class}>{}</div>", escape(&line.name));
    }
    format!("{out}</svg>{legend}</figure>")
}

/// The next number that gives round grid lines.
fn round_up(highest: f64) -> f64 {
    if highest <= 0.0 {
        return 1.0;
    }
    let decade = libm::exp10(libm::floor(libm::log10(highest)));
    let mut steps = [1.0, 2.0, 4.0, 6.0, 8.0].into_iter();
    decade * steps.find(|step| step * decade >= highest).unwrap_or(10.0)
}

fn draw(out: &mut String, axes: &Axes, metric: &str, line: &Line) {
    let mut path = String::new();
    let mut command = 'M';
    for (tick, point) in line.points.iter().enumerate() {
        let Some(point) = point else {
            command = 'M';
            continue;
        };
        let (x, y) = (axes.x(tick), axes.y(point.mean));
        let _never = write!(path, "{command}{x:.1} {y:.1}");
        command = 'L';
        let _never = write!(
            out,
            r#"<path d="M{x:.1} {:.1}V{:.1}"/><circle cx="{x:.1}" cy="{y:.1}" r="3"><title>{}</title></circle>"#,
            axes.y(point.low),
            axes.y(point.high),
            shown(metric, point.mean)
        );
    }
    let _never = write!(out, r#"<path d="{path}"/>"#);
}

fn text(out: &mut String, (x, y): (f64, f64), anchor: &str, words: &str) {
    let words = escape(words);
    let _never = write!(
        out,
        r#"<text x="{x:.1}" y="{y:.1}" text-anchor="{anchor}">{words}</text>"#
    );
}
