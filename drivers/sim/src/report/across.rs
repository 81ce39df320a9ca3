//! Metrics across the values of `--set`, as tables and plots.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use super::chart::{Line, chart};
use super::html::escape;
use super::outcomes::Runs;
use super::sheet::{Asserts, Seeds, count, metric_names, shown, values};
use crate::run::Verdict;
use crate::scenario::names::{CLASS_RATE, REFUSED_RATE};
use crate::scenario::units::{read_bytes, read_share, read_span, read_speed};
use crate::scenario::vary::{Setting, unlabel};
use crate::stats::{Interval, bootstrap, mean};

/// Shown beside the asserted metrics, unless others are asked for.
const USUAL_METRICS: [&str; 6] = [
    "delivery_rate",
    REFUSED_RATE,
    "latency_p50",
    "latency_p99",
    "overhead",
    "maintenance",
];

/// The runs of a scenario with one combination of values.
struct Variant<'a> {
    settings: Vec<Setting<'a>>,
    seeds: &'a Seeds,
}

/// The variants of one scenario and suite that set the same keys, in the order of their values.
pub(crate) struct Family<'a> {
    pub(crate) name: &'a str,
    keys: Vec<&'a str>,
    variants: Vec<Variant<'a>>,
    metrics: Vec<String>,
}

/// Those with more than one variant. With no `metrics`, each shows its usual ones.
pub(crate) fn families<'a>(runs: &'a Runs, metrics: &[String]) -> Vec<Family<'a>> {
    let mut grouped: BTreeMap<_, Vec<Variant<'a>>> = BTreeMap::new();
    for ((label, suite), seeds) in &runs.by {
        let (name, settings) = unlabel(label);
        let keys: Vec<&str> = settings.iter().map(|setting| setting.key).collect();
        let suite = (!keys.contains(&"scenario.suite")).then_some(suite);
        let variants = grouped.entry((name, keys, suite)).or_default();
        variants.push(Variant { settings, seeds });
    }
    let mut families = Vec::new();
    for ((name, keys, _), mut variants) in grouped {
        if variants.len() < 2 {
            continue;
        }
        variants.sort_by_key(|variant| {
            let settings = variant.settings.iter();
            settings
                .map(|setting| rank(setting.value))
                .collect::<Vec<_>>()
        });
        let metrics = match metrics {
            [] => usual_metrics(&variants),
            asked => asked.to_vec(),
        };
        families.push(Family {
            name,
            keys,
            variants,
            metrics,
        });
    }
    families
}

/// Orders values by size, whatever their units, and then those that are no numbers by name.
fn rank(value: &str) -> (i128, &str) {
    let number = value.parse::<f64>().ok();
    let size = number
        .or_else(|| read_share(value).ok())
        .or_else(|| read_span(value).ok().map(|span| span.0 as f64 / 1e9))
        .or_else(|| read_bytes(value).ok().map(f64::from))
        .or_else(|| {
            read_speed(value)
                .ok()
                .filter(|bits| *bits > 0)
                .map(|bits| bits as f64)
        });
    (size.map_or(i128::MAX, |size| (size * 1e12) as i128), value)
}

fn usual_metrics(variants: &[Variant<'_>]) -> Vec<String> {
    let asserts = Asserts::of(variants[0].seeds);
    let mut names = metric_names(variants.iter().flat_map(|variant| variant.seeds.values()));
    names.retain(|name| {
        USUAL_METRICS.contains(name)
            || name.starts_with(CLASS_RATE)
            || !asserts.of_metric(name).is_empty()
    });
    names.into_iter().map(str::to_owned).collect()
}

impl Family<'_> {
    /// A header, and for each variant its values, how many seeds passed, and the mean of each metric.
    pub(crate) fn table(&self) -> Vec<Vec<String>> {
        let mut header: Vec<String> = self.keys.iter().map(|key| (*key).to_owned()).collect();
        header.push("passed".to_owned());
        header.extend(self.metrics.iter().cloned());
        let mut rows = vec![header];
        for Variant { settings, seeds } in &self.variants {
            let mut row: Vec<String> = settings.iter().map(|set| set.value.to_owned()).collect();
            row.push(format!(
                "{} of {}",
                count(seeds, Verdict::Passed),
                seeds.len()
            ));
            for metric in &self.metrics {
                let average = mean(&values(seeds, metric));
                row.push(average.map_or("-".to_owned(), |average| shown(metric, average)));
            }
            rows.push(row);
        }
        rows
    }

    pub(super) fn write_html(&self, body: &mut String) {
        let title = format!("{} across {}", self.name, self.keys.join(", "));
        let _never = write!(body, "<section><h2>{}</h2><table>", escape(&title));
        for (index, row) in self.table().iter().enumerate() {
            let tag = if index == 0 { "th" } else { "td" };
            body.push_str("<tr>");
            for cell in row {
                let _never = write!(body, "<{tag} class=n>{}", escape(cell));
            }
            body.push_str("</tr>");
        }
        body.push_str("</table><p class=dim>Means over the seeds. Bars are 95 % intervals.</p>");
        for place in 0..self.keys.len() {
            self.write_charts(body, place);
        }
        body.push_str("</section>");
    }

    /// Each metric over the key at this place, with a line for each combination of the other keys.
    fn write_charts(&self, body: &mut String, place: usize) {
        let variants = self.variants.iter();
        let ranked: BTreeSet<_> = variants
            .map(|variant| rank(variant.settings[place].value))
            .collect();
        let ticks: Vec<&str> = ranked.into_iter().map(|(_, value)| value).collect();
        if ticks.len() < 2 {
            return;
        }
        body.push_str("<div class=charts>");
        for metric in &self.metrics {
            let lines = self.lines(metric, place, &ticks);
            body.push_str(&chart(metric, self.keys[place], &ticks, &lines));
        }
        body.push_str("</div>");
    }

    fn lines(&self, metric: &str, place: usize, ticks: &[&str]) -> Vec<Line> {
        let mut lines: Vec<Line> = Vec::new();
        for variant in &self.variants {
            let mut others: Vec<String> = variant.settings.iter().map(Setting::to_string).collect();
            others.remove(place);
            let name = others.join(", ");
            let known = lines.iter().position(|line| line.name == name);
            let index = known.unwrap_or(lines.len());
            if known.is_none() {
                let points = vec![None; ticks.len()];
                lines.push(Line { name, points });
            }
            let value = variant.settings[place].value;
            if let Some(tick) = ticks.iter().position(|tick| *tick == value) {
                lines[index].points[tick] = estimate(variant.seeds, metric);
            }
        }
        lines
    }
}

/// One seed gives an interval without width.
fn estimate(seeds: &Seeds, metric: &str) -> Option<Interval> {
    let values = values(seeds, metric);
    let mean = mean(&values)?;
    Some(bootstrap(&values, metric).unwrap_or(Interval {
        mean,
        low: mean,
        high: mean,
    }))
}
