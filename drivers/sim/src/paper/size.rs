//! The claim that a larger network delivers sooner and for less. It does not: the rationale says why.

use super::play::{File, Played, Seeds, file};
use super::plot::{Panel, Point, figure};
use super::{Estimate, Extent, Row};
use crate::scenario::ScenarioError;

/// The delay relative to the direct path among 3,000 nodes, divided by that among 30.
const ASKED: f64 = 0.8;
/// Nodes of a run of many minutes: it is played with the first seed only.
const LARGE: u32 = 30_000;

/// One figure of a network of some size.
struct Measure {
    what: &'static str,
    metric: &'static str,
    /// The title of its plot.
    title: &'static str,
    /// As it is drawn.
    shown: fn(f64) -> f64,
}

const MEASURES: [Measure; 3] = [
    Measure {
        what: "delay by that of the straight path, median",
        metric: "stretch_p50",
        title: "delay, by that of the straight path",
        shown: |times| times,
    },
    Measure {
        what: "bytes on links per byte delivered",
        metric: "overhead",
        title: "bytes on links per byte delivered",
        shown: |bytes| bytes,
    },
    Measure {
        what: "delivered",
        metric: "delivery_rate",
        title: "messages lost, in %",
        shown: |delivered| (1.0 - delivered) * 100.0,
    },
];

/// How the metrics change as the network grows.
#[derive(Debug)]
pub struct Growth {
    curves: Vec<Curve>,
    seeds: Seeds,
}

/// The same people in networks of several sizes.
#[derive(Debug)]
struct Curve {
    who: &'static str,
    /// By number of nodes, a row for each measure.
    sizes: Vec<(u32, Vec<Row>)>,
}

impl Growth {
    /// Plays networks of 30, 300 and 3,000 nodes, and in full of 30,000 too.
    ///
    /// # Errors
    /// A scenario is invalid.
    pub fn measure(extent: Extent, seeds: &Seeds) -> Result<Self, ScenarioError> {
        let sizes: &[u32] = match extent {
            Extent::Usual => &[30, 300, 3_000],
            Extent::Full => &[30, 300, 3_000, LARGE],
        };
        Self::of_sizes(sizes, seeds)
    }

    pub(super) fn of_sizes(sizes: &[u32], seeds: &Seeds) -> Result<Self, ScenarioError> {
        let cases = [(file!("talk"), "friends"), (file!("size"), "strangers")];
        let curve = |(file, who): (File, &'static str)| {
            let sizes = sizes.iter().map(|nodes| {
                let first = *seeds.start()..=*seeds.start();
                let seeds = if *nodes < LARGE { seeds } else { &first };
                let played = Played::new(&file, Some(*nodes), seeds, None)?;
                let row = |it: &Measure| {
                    let what = format!("{who}, {nodes} nodes, 60 % behind NATs: {}", it.what);
                    played.asserted(&what, "-", it.metric, None)
                };
                Ok((*nodes, MEASURES.iter().map(row).collect()))
            });
            let sizes = sizes.collect::<Result<_, ScenarioError>>()?;
            Ok(Curve { who, sizes })
        };
        Ok(Self {
            curves: cases.into_iter().map(curve).collect::<Result<_, _>>()?,
            seeds: seeds.clone(),
        })
    }

    /// The rows of the table.
    #[must_use]
    pub fn rows(&self) -> Vec<Row> {
        let of_curve = |curve: &Curve| {
            let mut rows: Vec<Row> = Vec::new();
            rows.extend(
                curve
                    .sizes
                    .iter()
                    .flat_map(|(_, rows)| rows.iter().cloned()),
            );
            rows.push(self.asked(curve));
            rows
        };
        self.curves.iter().flat_map(of_curve).collect()
    }

    /// How much sooner messages arrive among 3,000 than among 30.
    fn asked(&self, curve: &Curve) -> Row {
        let delay = |nodes| {
            let (_, rows) = curve.sizes.iter().find(|(size, _)| *size == nodes)?;
            Some(rows.first()?.ours?.median)
        };
        let less = delay(3_000).zip(delay(30)).map(|(many, few)| many / few);
        Row {
            what: format!("{}: delay among 3000 nodes by that among 30", curve.who),
            published: format!("{ASKED} (asked for here; the rationale says why not)"),
            ours: less.map(Estimate::exact),
            seeds: self.seeds.clone().count(),
            holds: Some(less.is_some_and(|less| less <= ASKED)),
            command: "tom-sim paper size".to_owned(),
        }
    }

    /// The same as a picture: an SVG document.
    #[must_use]
    pub fn plot(&self) -> String {
        let panel = |(place, measure): (usize, &Measure)| {
            let point = |(nodes, rows): &(u32, Vec<Row>)| {
                let ours = rows.get(place)?.ours?;
                let ends = [ours.low, ours.high].map(measure.shown);
                Some(Point {
                    nodes: *nodes,
                    value: Estimate {
                        median: (measure.shown)(ours.median),
                        low: ends[0].min(ends[1]),
                        high: ends[0].max(ends[1]),
                    },
                })
            };
            let lines = self.curves.iter();
            Panel {
                title: measure.title,
                lines: lines
                    .map(|curve| curve.sizes.iter().filter_map(point).collect())
                    .collect(),
            }
        };
        let panels: Vec<Panel> = MEASURES.iter().enumerate().map(panel).collect();
        let who: Vec<&str> = self.curves.iter().map(|curve| curve.who).collect();
        figure("What changes when the network grows", &who, &panels)
    }
}
