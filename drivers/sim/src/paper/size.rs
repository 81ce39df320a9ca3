//! What the size of a network does to delay and cost.

use super::play::{File, Played, Seeds, file};
use super::plot::{Group, Panel, Point, figure};
use super::{Extent, Row};
use crate::scenario::ScenarioError;
use crate::scenario::model::Op;

/// The numbers of nodes for which there are limits.
const SIZES: [u32; 4] = [30, 300, 3_000, 30_000];

/// A part of the table: one scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Part {
    Strangers,
    #[value(name = "holes")]
    BlackHoles,
    Rest,
    Friends,
}

/// One figure of a part. Its lists follow [`SIZES`].
#[derive(Clone, Copy, Debug)]
struct Measure {
    what: &'static str,
    metric: &'static str,
    op: Op,
    limits: &'static [f64],
}

impl Measure {
    const fn new(what: &'static str, metric: &'static str, op: Op) -> Self {
        Self {
            what,
            metric,
            op,
            limits: &[],
        }
    }

    const fn limits(self, limits: &'static [f64]) -> Self {
        Self { limits, ..self }
    }

    fn row(&self, part: Part, nodes: u32, played: &Played<'_>) -> Row {
        let column = SIZES.iter().position(|size| *size == nodes);
        let limit = column.and_then(|column| self.limits.get(column).copied());
        let published = limit.map_or("-".to_owned(), |limit| {
            format!("{} {limit}", self.op.sign())
        });
        let what = format!("{}, {nodes} nodes: {}", part.name(), self.what);
        played.asserted(
            &what,
            &published,
            self.metric,
            limit.map(|limit| (self.op, limit)),
        )
    }
}

const DELAY: Measure = Measure::new(
    "delay over that of the direct path, median",
    "stretch_p50",
    Op::AtMost,
);
const BYTES: Measure = Measure::new("bytes on links per byte delivered", "overhead", Op::AtMost);
const FIRST_TRY: Measure = Measure::new("arrived at first try", "first_try_rate", Op::AtLeast);
const DELIVERED: Measure = Measure::new("delivered", "delivery_rate", Op::AtLeast);

const STRANGERS: &[Measure] = &[
    DELAY.limits(&[2.0, 3.0, 4.0, 5.0]),
    BYTES.limits(&[25.0, 35.0, 45.0, 60.0]),
    FIRST_TRY.limits(&[0.99, 0.98, 0.97, 0.93]),
    DELIVERED.limits(&[0.99; 4]),
    Measure::new("relays, mean", "relays_mean", Op::AtMost),
];
const BLACK_HOLES: &[Measure] = &[FIRST_TRY.limits(&[0.95; 3]), DELIVERED];
const REST: &[Measure] = &[
    Measure::new("B/s, phone", "bytes_per_s.mobile", Op::AtMost).limits(&[25.0; 4]),
    Measure::new("B/s, behind a home NAT", "bytes_per_s.home", Op::AtMost),
    Measure::new(
        "B/s, behind an office NAT",
        "bytes_per_s.office",
        Op::AtMost,
    ),
    Measure::new("B/s, computer in the ring", "bytes_per_s.open", Op::AtMost).limits(&[200.0; 4]),
    Measure::new("B/s, server", "bytes_per_s.server", Op::AtMost),
];
/// The limits are the ends of the 95 % intervals of a network without a ring, which must cost friends nothing.
const FRIENDS: &[Measure] = &[
    DELAY.limits(&[1.369, 1.369, 1.37]),
    BYTES.limits(&[3.119, 3.238, 3.373]),
    DELIVERED.limits(&[1.0, 1.0, 0.99992]),
];

impl Part {
    const ALL: [Self; 4] = [Self::Strangers, Self::BlackHoles, Self::Rest, Self::Friends];

    const fn name(self) -> &'static str {
        match self {
            Self::Strangers => "strangers",
            Self::BlackHoles => "strangers, 30 % drop everything",
            Self::Rest => "at rest",
            Self::Friends => "friends",
        }
    }

    const fn plan(self) -> (File, &'static [Measure]) {
        match self {
            Self::Strangers => (file!("size"), STRANGERS),
            Self::BlackHoles => (file!("size-holes"), BLACK_HOLES),
            Self::Rest => (file!("size-rest"), REST),
            Self::Friends => (file!("talk"), FRIENDS),
        }
    }

    /// The seeds to play, if any. A large run averages over many nodes, so it gets only the first.
    fn seeds(self, nodes: u32, seeds: &Seeds) -> Option<Seeds> {
        match (self, nodes) {
            (Self::BlackHoles | Self::Friends, 30_000..) => None,
            (_, 3_000..) => Some(*seeds.start()..=*seeds.start()),
            _ => Some(seeds.clone()),
        }
    }
}

/// How the metrics change as the network grows.
#[derive(Debug)]
pub(crate) struct Growth {
    curves: Vec<Curve>,
}

/// One figure in networks of several sizes.
#[derive(Debug)]
struct Curve {
    part: Part,
    measure: Measure,
    rows: Vec<(u32, Row)>,
}

impl Curve {
    /// The measured points.
    fn line(&self) -> Vec<Point> {
        let point = |(nodes, row): &(u32, Row)| {
            Some(Point {
                nodes: *nodes,
                value: row.ours?,
            })
        };
        self.rows.iter().filter_map(point).collect()
    }
}

impl Growth {
    /// Runs networks of 30, 300 and 3,000 nodes, and with [`Extent::Full`] also of 30,000.
    ///
    /// # Errors
    /// A scenario is invalid.
    pub(crate) fn measure(extent: Extent, seeds: &Seeds) -> Result<Self, ScenarioError> {
        Self::select(&[], &[], extent, seeds)
    }

    /// Plays these parts at these sizes. An empty list stands for all.
    pub(crate) fn select(
        parts: &[Part],
        sizes: &[u32],
        extent: Extent,
        seeds: &Seeds,
    ) -> Result<Self, ScenarioError> {
        let sizes = match (sizes, extent) {
            ([], Extent::Usual) => &SIZES[..3],
            ([], Extent::Full) => &SIZES,
            _ => sizes,
        };
        let chosen = |part: &Part| parts.is_empty() || parts.contains(part);
        let mut curves = Vec::new();
        for part in Part::ALL.into_iter().filter(chosen) {
            let (file, measures) = part.plan();
            let first = curves.len();
            curves.extend(measures.iter().map(|&measure| Curve {
                part,
                measure,
                rows: Vec::new(),
            }));
            for &nodes in sizes {
                let Some(seeds) = part.seeds(nodes, seeds) else {
                    continue;
                };
                let played = Played::new(&file, Some(nodes), &seeds, None)?;
                for curve in &mut curves[first..] {
                    let row = curve.measure.row(part, nodes, &played);
                    curve.rows.push((nodes, row));
                }
            }
        }
        Ok(Self { curves })
    }

    /// The rows of the table.
    #[must_use]
    pub(crate) fn rows(&self) -> Vec<Row> {
        let rows = self.curves.iter().flat_map(|curve| &curve.rows);
        rows.map(|(_, row)| row.clone()).collect()
    }

    /// Delay and cost, as an SVG document.
    #[must_use]
    pub(crate) fn plot(&self) -> String {
        let of = |metric: &'static str| {
            self.curves
                .iter()
                .filter(move |curve| curve.measure.metric == metric)
        };
        let panels = [DELAY, BYTES].map(|measure| Panel {
            title: measure.what,
            across: "nodes",
            lines: of(measure.metric).map(Curve::line).collect(),
        });
        let group = |(colour, curve): (usize, &Curve)| Group {
            who: curve.part.name(),
            colour,
        };
        let groups: Vec<Group> = of(DELAY.metric).enumerate().map(group).collect();
        figure("What changes when the network grows", &groups, &panels)
    }
}
