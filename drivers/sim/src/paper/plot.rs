//! Plots metrics against network size as SVG, in the book's colours. The plot has its own background,
//! so it works on light and dark pages.

use std::fmt::Write;

use super::Estimate;

/// One figure of one network.
#[derive(Clone, Copy, Debug)]
pub(super) struct Point {
    pub(super) nodes: u32,
    pub(super) value: Estimate,
}

/// One plot: a figure over the number of nodes, a line for each group.
#[derive(Debug)]
pub(super) struct Panel {
    /// What is drawn, with its unit.
    pub(super) title: &'static str,
    /// In the order of the groups, each from few nodes to many.
    pub(super) lines: Vec<Vec<Point>>,
}

const WIDTH: f64 = 880.0;
const HEIGHT: f64 = 340.0;
/// Between the plots, with room for the numbers at their side.
const GAP: f64 = 56.0;
const TOP: f64 = 84.0;
const BOTTOM: f64 = HEIGHT - 56.0;
/// Marks of the groups stand side by side where their values are the same.
const BESIDE: f64 = 4.0;
/// Colours that differ in brightness too.
const COLOURS: [&str; 2] = ["#1f4e9c", "#c4611a"];

/// Maps values to coordinates in one plot.
struct Axes {
    left: f64,
    wide: f64,
    nodes: (f64, f64),
    most: f64,
}

impl Axes {
    fn x(&self, nodes: u32) -> f64 {
        let (few, many) = self.nodes;
        let part = (libm::log10(f64::from(nodes)) - few) / (many - few).max(f64::MIN_POSITIVE);
        self.left + 14.0 + part * (self.wide - 28.0)
    }

    fn y(&self, value: f64) -> f64 {
        BOTTOM - value / self.most * (BOTTOM - TOP)
    }
}

/// The least of 1, 2, 5, 10, 20 ... of which five reach `most`.
fn step(most: f64) -> f64 {
    let tens = [0.001, 0.01, 0.1, 1.0, 10.0, 100.0, 1e3, 1e4, 1e5, 1e6];
    let steps = tens.into_iter().flat_map(|ten| [ten, 2.0 * ten, 5.0 * ten]);
    steps
        .into_iter()
        .find(|step| step * 5.0 >= most)
        .unwrap_or(most)
}

/// With a comma between thousands.
fn number(value: f64, digits: usize) -> String {
    let text = format!("{value:.digits$}");
    match text.len().checked_sub(3) {
        Some(at) if digits == 0 && at > 0 => format!("{},{}", &text[..at], &text[at..]),
        _ => text,
    }
}

/// Draws the plots side by side, with what their lines are about above them.
pub(super) fn figure(title: &str, groups: &[&str], panels: &[Panel]) -> String {
    let mut out = format!(
        r##"<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {HEIGHT}" width="{WIDTH}" height="{HEIGHT}" role="img" aria-labelledby="t d" font-family="system-ui, -apple-system, Segoe UI, Helvetica, Arial, sans-serif" font-size="12">
<title id="t">{title}</title>
<desc id="d">{}</desc>
<rect width="{WIDTH}" height="{HEIGHT}" rx="8" fill="#ffffff" stroke="#d5d9e0"/>
"##,
        words(groups, panels)
    );
    let mut x = GAP;
    for (place, group) in groups.iter().enumerate() {
        mark(&mut out, place, x, 26.0);
        text(&mut out, (x + 12.0, 30.0), "start", group);
        x += 28.0 + 7.0 * group.len() as f64;
    }
    text(
        &mut out,
        (WIDTH - 20.0, 30.0),
        "end",
        "median over the seeds, with its 95 % interval",
    );
    let wide = (WIDTH - 20.0) / panels.len().max(1) as f64 - GAP;
    for (place, panel) in panels.iter().enumerate() {
        let left = GAP + place as f64 * (wide + GAP);
        draw(&mut out, panel, left, wide);
    }
    out.push_str("</svg>\n");
    out
}

/// All values as text, for screen readers.
fn words(groups: &[&str], panels: &[Panel]) -> String {
    let mut out = String::new();
    for panel in panels {
        for (group, line) in groups.iter().zip(&panel.lines) {
            let _never = write!(out, "{}, {group}: ", panel.title);
            let points = line
                .iter()
                .map(|it| format!("{} among {}", it.value, it.nodes));
            let _never = write!(out, "{}. ", points.collect::<Vec<_>>().join(", "));
        }
    }
    out.trim_end().to_owned()
}

fn draw(out: &mut String, panel: &Panel, left: f64, wide: f64) {
    let points = || panel.lines.iter().flatten();
    let highest = points().map(|it| it.value.high).fold(0.0, f64::max);
    // Where nothing is lost, the axis shows how little would be seen.
    let step = step(highest.max(1.0));
    let ticks = (highest.max(1.0) / step).ceil();
    let logs = || points().map(|it| libm::log10(f64::from(it.nodes)));
    let axes = Axes {
        left,
        wide,
        nodes: (
            logs().fold(f64::INFINITY, f64::min),
            logs().fold(f64::NEG_INFINITY, f64::max),
        ),
        most: ticks * step,
    };
    let _never = writeln!(
        out,
        r##"<text x="{left:.1}" y="{:.1}" font-weight="600" fill="#222a36">{}</text>"##,
        TOP - 18.0,
        panel.title
    );
    for tick in 0..=ticks as u32 {
        let value = f64::from(tick) * step;
        let y = axes.y(value);
        let _never = writeln!(
            out,
            r##"<line x1="{left:.1}" y1="{y:.1}" x2="{:.1}" y2="{y:.1}" stroke="#d5d9e0"/>"##,
            left + wide
        );
        let digits = usize::from(step < 1.0);
        text(out, (left - 6.0, y + 4.0), "end", &number(value, digits));
    }
    let mut sizes: Vec<u32> = points().map(|it| it.nodes).collect();
    sizes.sort_unstable();
    sizes.dedup();
    for nodes in sizes {
        let name = number(f64::from(nodes), 0);
        text(out, (axes.x(nodes), BOTTOM + 18.0), "middle", &name);
    }
    text(out, (left + wide / 2.0, BOTTOM + 38.0), "middle", "nodes");
    for (place, line) in panel.lines.iter().enumerate() {
        curve(out, &axes, place, line);
    }
}

/// One group's line: its medians, and at each the interval.
fn curve(out: &mut String, axes: &Axes, place: usize, line: &[Point]) {
    let colour = colour(place);
    let x = |it: &Point| axes.x(it.nodes) + BESIDE * (2.0 * place as f64 - 1.0);
    let corners = line
        .iter()
        .map(|it| format!("{:.1},{:.1}", x(it), axes.y(it.value.median)));
    let _never = writeln!(
        out,
        r#"<polyline points="{}" fill="none" stroke="{colour}" stroke-width="1.5"/>"#,
        corners.collect::<Vec<_>>().join(" ")
    );
    for point in line {
        let (x, low, high) = (x(point), axes.y(point.value.low), axes.y(point.value.high));
        let _never = writeln!(
            out,
            r#"<path d="M{x:.1} {low:.1}V{high:.1}M{:.1} {low:.1}h6M{:.1} {high:.1}h6" stroke="{colour}"/>"#,
            x - 3.0,
            x - 3.0
        );
        mark(out, place, x, axes.y(point.value.median));
    }
}

fn colour(place: usize) -> &'static str {
    COLOURS.get(place % COLOURS.len()).unwrap_or(&"#222a36")
}

/// A group's mark: a disc, or a square.
fn mark(out: &mut String, place: usize, x: f64, y: f64) {
    let colour = colour(place);
    let _never = if place == 0 {
        writeln!(
            out,
            r#"<circle cx="{x:.1}" cy="{y:.1}" r="3.5" fill="{colour}"/>"#
        )
    } else {
        let (x, y) = (x - 3.0, y - 3.0);
        writeln!(
            out,
            r#"<rect x="{x:.1}" y="{y:.1}" width="6" height="6" fill="{colour}"/>"#
        )
    };
}

fn text(out: &mut String, (x, y): (f64, f64), anchor: &str, words: &str) {
    let _never = writeln!(
        out,
        r##"<text x="{x:.1}" y="{y:.1}" text-anchor="{anchor}" fill="#444b57">{words}</text>"##
    );
}
