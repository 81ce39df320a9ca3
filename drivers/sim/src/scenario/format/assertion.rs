//! An `[[assert]]` table names exactly one invariant, situation or metric.

use serde::{Deserialize, Serialize};

use super::values::{Scalar, window};
use crate::scenario::error::Bad;
use crate::scenario::model::{Assert, Op};
use crate::scenario::names::{Invariant, Measure, Metric, Situation, is_open_metric, measure};
use crate::scenario::units::{self, Unit};
use crate::time::Span;

/// The keys of all three kinds. The unit of `value` depends on the metric.
#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Keys<V> {
    always: Option<String>,
    sometimes: Option<String>,
    metric: Option<String>,
    class: Option<String>,
    #[serde(default, with = "window")]
    window: Option<(Span, Span)>,
    op: Option<Op>,
    value: Option<V>,
}

fn known(what: &str, name: String, all: &[impl ToString]) -> Result<String, Bad> {
    match all.iter().any(|it| it.to_string() == name) {
        true => Ok(name),
        false => Err(Bad::unknown(what, &name, all)),
    }
}

impl TryFrom<Keys<Scalar>> for Assert {
    type Error = Bad;

    fn try_from(keys: Keys<Scalar>) -> Result<Self, Bad> {
        let metric = keys.metric.map(|it| match is_open_metric(&it) {
            true => Ok(it),
            false => known("metric", it, Metric::ALL),
        });
        let metric = metric.transpose()?;
        let read = |Scalar(text)| match metric.as_deref().map(measure) {
            Some(Measure::Ratio) => units::read_share(&text),
            Some(Measure::Seconds) => units::read_number(&text, Unit::Seconds),
            Some(Measure::Number) | None => units::read_number(&text, Unit::Plain),
        };
        let value = keys.value.map(read).transpose()?;
        let compares = keys.class.is_some() || keys.window.is_some() || keys.op.is_some();
        let has_metric_keys = compares || value.is_some();
        match (keys.always, keys.sometimes, metric) {
            (Some(_), None, None) | (None, Some(_), None) if has_metric_keys => Err(Bad::new(
                "only a metric has a class, a window, an op or a value",
                "leave them out",
            )),
            (Some(name), None, None) => known("invariant", name, Invariant::ALL).map(Self::Always),
            (None, Some(name), None) => {
                known("situation", name, Situation::ALL).map(Self::Sometimes)
            }
            (None, None, Some(metric)) => Ok(Self::Metric {
                metric,
                class: keys.class,
                window: keys.window,
                op: keys.op.unwrap_or(Op::AtLeast),
                value: value.ok_or_else(|| Bad::missing("[[assert]]", "value"))?,
            }),
            _ => Err(Bad::new(
                "[[assert]] needs exactly one of always, sometimes and metric",
                "write one of them, and one table per assertion",
            )),
        }
    }
}

/// A `value` as it is printed: a text if it has a unit.
#[derive(Serialize)]
#[serde(untagged)]
pub(crate) enum Shown {
    Text(String),
    Number(f64),
}

impl From<Assert> for Keys<Shown> {
    fn from(assert: Assert) -> Self {
        let mut keys = Self {
            always: None,
            sometimes: None,
            metric: None,
            class: None,
            window: None,
            op: None,
            value: None,
        };
        match assert {
            Assert::Always(name) => keys.always = Some(name),
            Assert::Sometimes(name) => keys.sometimes = Some(name),
            Assert::Metric {
                metric,
                class,
                window,
                op,
                value,
            } => {
                keys.value = Some(match measure(&metric) {
                    Measure::Ratio => Shown::Text(units::show_share(value)),
                    Measure::Seconds => Shown::Text(units::show_number(value, Unit::Seconds)),
                    Measure::Number => Shown::Number(value),
                });
                (keys.metric, keys.op) = (Some(metric), Some(op));
                (keys.class, keys.window) = (class, window);
            }
        }
        keys
    }
}
