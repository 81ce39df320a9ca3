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
    /// What the horizontal axis counts.
    pub(super) across: &'static str,
    /// In the order of the groups, each from few nodes to many.
    pub(super) lines: Vec<Vec<Point>>,
}

/// What a line is about.
#[derive(Debug)]
pub(super) struct Group {
    pub(super) who: &'static str,
    pub(super) colour: usize,
}

impl Group {
    const fn colour(&self) -> &'static str {
        COLOURS[self.colour % COLOURS.len()]
    }
}

const WIDTH: f64 = 880.0;
const HEIGHT: f64 = 440.0;
/// Between the plots, with room for the numbers at their side.
const GAP: f64 = 56.0;
const TOP: f64 = 84.0;
const BOTTOM: f64 = HEIGHT - 56.0;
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
        BOTTOM - libm::log10(value.max(1.0)) / libm::log10(self.most) * (BOTTOM - TOP)
    }
}

/// 1, 2, 5, 10, 20 and so on, up to the first that is above `most`.
fn ticks(most: f64) -> Vec<f64> {
    let tens = [1.0, 10.0, 100.0, 1e3, 1e4, 1e5, 1e6].into_iter();
    let mut ticks: Vec<f64> = tens.flat_map(|ten| [ten, 2.0 * ten, 5.0 * ten]).collect();
    ticks.truncate(ticks.partition_point(|tick| *tick <= most) + 1);
    ticks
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
pub(super) fn figure(title: &str, groups: &[Group], panels: &[Panel]) -> String {
    let mut out = format!(
        r##"<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {HEIGHT}" width="{WIDTH}" height="{HEIGHT}" role="img" aria-labelledby="t d" font-family="system-ui, -apple-system, Segoe UI, Helvetica, Arial, sans-serif" font-size="12">
<title id="t">{title}</title>
<desc id="d">{}</desc>
<rect width="{WIDTH}" height="{HEIGHT}" rx="8" fill="#ffffff" stroke="#d5d9e0"/>
"##,
        words(groups, panels)
    );
    let mut x = GAP;
    for group in groups {
        let name = group.who;
        polyline(&mut out, group, &[(x, 26.0), (x + 24.0, 26.0)]);
        text(&mut out, (x + 30.0, 30.0), "start", name);
        x += 50.0 + 6.0 * name.len() as f64;
    }
    text(
        &mut out,
        (WIDTH - 20.0, 30.0),
        "end",
        "logarithmic axes; bars: 95 % intervals",
    );
    let wide = (WIDTH - 20.0) / panels.len().max(1) as f64 - GAP;
    for (place, panel) in panels.iter().enumerate() {
        let left = GAP + place as f64 * (wide + GAP);
        draw(&mut out, groups, panel, left, wide);
    }
    out.push_str("</svg>\n");
    out
}

/// All values as text, for screen readers.
fn words(groups: &[Group], panels: &[Panel]) -> String {
    let mut out = String::new();
    for panel in panels {
        for (group, line) in groups.iter().zip(&panel.lines) {
            let _never = write!(out, "{}, {}: ", panel.title, group.who);
            let points = line
                .iter()
                .map(|it| format!("{} among {}", it.value, it.nodes));
            let _never = write!(out, "{}. ", points.collect::<Vec<_>>().join(", "));
        }
    }
    out.trim_end().to_owned()
}

fn draw(out: &mut String, groups: &[Group], panel: &Panel, left: f64, wide: f64) {
    let points = || panel.lines.iter().flatten();
    let highest = points().map(|it| it.value.high).fold(0.0, f64::max);
    let ticks = ticks(highest.max(1.0));
    let logs = || points().map(|it| libm::log10(f64::from(it.nodes)));
    let axes = Axes {
        left,
        wide,
        nodes: (
            logs().fold(f64::INFINITY, f64::min),
            logs().fold(f64::NEG_INFINITY, f64::max),
        ),
        most: ticks.last().copied().unwrap_or(highest),
    };
    let _never = writeln!(
        out,
        r##"<text x="{left:.1}" y="{:.1}" font-weight="600" fill="#222a36">{}</text>"##,
        TOP - 18.0,
        panel.title
    );
    for value in ticks {
        let y = axes.y(value);
        let _never = writeln!(
            out,
            r##"<line x1="{left:.1}" y1="{y:.1}" x2="{:.1}" y2="{y:.1}" stroke="#d5d9e0"/>"##,
            left + wide
        );
        text(out, (left - 6.0, y + 4.0), "end", &number(value, 0));
    }
    let mut sizes: Vec<u32> = points().map(|it| it.nodes).collect();
    sizes.sort_unstable();
    sizes.dedup();
    for nodes in sizes {
        let name = number(f64::from(nodes), 0);
        text(out, (axes.x(nodes), BOTTOM + 18.0), "middle", &name);
    }
    text(
        out,
        (left + wide / 2.0, BOTTOM + 38.0),
        "middle",
        panel.across,
    );
    for (group, line) in groups.iter().zip(&panel.lines) {
        curve(out, &axes, group, line);
    }
}

/// One group's line: its medians, and at each the interval.
fn curve(out: &mut String, axes: &Axes, group: &Group, line: &[Point]) {
    let colour = group.colour();
    let corner = |it: &Point| (axes.x(it.nodes), axes.y(it.value.median));
    polyline(out, group, &line.iter().map(corner).collect::<Vec<_>>());
    for point in line {
        let ((x, y), value) = (corner(point), point.value);
        let (low, high) = (axes.y(value.low), axes.y(value.high));
        let _never = writeln!(
            out,
            r#"<path d="M{x:.1} {low:.1}V{high:.1}" stroke="{colour}"/><circle cx="{x:.1}" cy="{y:.1}" r="3.5" fill="{colour}"/>"#
        );
        let y = y + 15.0;
        let label = number(value.median, usize::from(value.median < 20.0));
        let _never = writeln!(
            out,
            r#"<text x="{x:.1}" y="{y:.1}" text-anchor="middle" font-size="11" fill="{colour}">{label}</text>"#
        );
    }
}

fn polyline(out: &mut String, group: &Group, corners: &[(f64, f64)]) {
    let corners = corners.iter().map(|(x, y)| format!("{x:.1},{y:.1}"));
    let _never = writeln!(
        out,
        r#"<polyline points="{}" fill="none" stroke="{}" stroke-width="1.5"/>"#,
        corners.collect::<Vec<_>>().join(" "),
        group.colour()
    );
}

fn text(out: &mut String, (x, y): (f64, f64), anchor: &str, words: &str) {
    let _never = writeln!(
        out,
        r##"<text x="{x:.1}" y="{y:.1}" text-anchor="{anchor}" fill="#444b57">{words}</text>"##
    );
}
