//! Generates the crashes and restarts of `[[churn]]`.

use std::collections::BTreeSet;

use super::deed::Deed;
use super::dist::span_of_seconds;
use super::error::{Bad, ScenarioError};
use super::expand::Draft;
use super::model::{Churn, Pick};
use crate::draw::{Chance, Stream};
use crate::time::{Span, Time};

/// The minimum uptime and downtime, so that a distribution of zeros terminates.
const LEAST: Span = Span::from_millis(10);
/// The period of the daily schedule.
pub(super) const DAY: Span = Span::from_secs(24 * 3_600);

pub(super) fn draw(draft: &mut Draft<'_>) -> Result<(), ScenarioError> {
    for (at, churn) in draft.scenario.churn.iter().enumerate() {
        let mut stream = draft.begin("churn", at);
        one(draft, churn, &mut stream)?;
    }
    Ok(())
}

fn one(draft: &mut Draft<'_>, churn: &Churn, stream: &mut Stream) -> Result<(), ScenarioError> {
    match churn {
        Churn::Sessions {
            up_s,
            down_s,
            share,
            forget,
        } => {
            for node in BTreeSet::from_iter(movers(draft, *share, stream)) {
                let mut at = Time::ZERO;
                loop {
                    at = at.plus(up_s.sample_span(stream).max(LEAST));
                    if at >= draft.calm || draft.is_full() {
                        break;
                    }
                    draft.add_fault(at, Deed::Crash { node });
                    at = at.plus(down_s.sample_span(stream).max(LEAST));
                    let forget = *forget;
                    draft.add_fault(at, Deed::Start { node, forget });
                }
            }
        }
        Churn::Daily { away, share } => {
            for node in BTreeSet::from_iter(movers(draft, *share, stream)) {
                let mut at = Time(stream.below(DAY.0));
                while at < draft.calm && !draft.is_full() {
                    draft.add_fault(at, Deed::Crash { node });
                    let forget = false;
                    draft.add_fault(at.plus((*away).max(LEAST)), Deed::Start { node, forget });
                    at = at.plus(DAY);
                }
            }
        }
        Churn::Mass {
            at,
            fraction,
            pick,
            back_after,
            forget,
        } => {
            let at = Time(at.0);
            for node in draft.pick(pick, draft.count(*fraction), stream) {
                draft.add_fault(at, Deed::Crash { node });
                if let Some(after) = back_after {
                    let forget = *forget;
                    draft.add_fault(at.plus(*after), Deed::Start { node, forget });
                }
            }
        }
        // Late joiners exist from the start and crash at once, so they need no special case elsewhere.
        Churn::FlashCrowd {
            at,
            within,
            fraction,
        } => {
            for node in movers(draft, *fraction, stream) {
                let after = span_of_seconds(within.0 as f64 / 1e9 * stream.unit());
                let forget = true;
                draft.add_fault(Time::ZERO, Deed::Crash { node });
                draft.add_fault(Time(at.0).plus(after), Deed::Start { node, forget });
            }
        }
        Churn::Trace { file } => trace(draft, file)?,
    }
    Ok(())
}

/// A random share of the nodes, without seed nodes: those only go down in mass crashes.
fn movers(draft: &Draft<'_>, share: Chance, stream: &mut Stream) -> Vec<u32> {
    let mut nodes = draft.pick(&Pick::Uniform, draft.count(share), stream);
    nodes.retain(|node| *node >= draft.scenario.seeds());
    nodes
}

/// A node whose first event is a start is down until then.
fn trace(draft: &mut Draft<'_>, file: &str) -> Result<(), ScenarioError> {
    let nodes = draft.scenario.topology.nodes;
    let mut seen = BTreeSet::new();
    for event in draft.files.up_downs(file)?.iter() {
        let node = event.node;
        if node >= nodes {
            let problem = format!("this trace has a node {node}");
            let remedy = format!("write more than topology.nodes = {nodes}");
            return Err(Bad::new(problem, remedy).at(file, event.line));
        }
        let first = seen.insert(node);
        if first && event.up && event.at > Span::ZERO {
            draft.add_fault(Time::ZERO, Deed::Crash { node });
        }
        let deed = match event.up {
            true => Deed::Start {
                node,
                forget: false,
            },
            false => Deed::Crash { node },
        };
        draft.add_fault(Time(event.at.0), deed);
    }
    Ok(())
}
