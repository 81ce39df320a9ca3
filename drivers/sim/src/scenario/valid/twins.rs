//! Validates what belongs to twins.

use super::{Check, ensure};
use crate::scenario::twins::CLOCK_GAP;
use crate::scenario::{Action, Plan, Settings};
use crate::time::Span;

pub(super) fn check(plan: &Plan) -> Check {
    let needs_twins = |is_used: bool, path: String| {
        let remedy = "write `twins = true` in [hunt]";
        ensure(
            plan.has_twins() || !is_used,
            path,
            "this is only for twins",
            remedy,
        )
    };
    if let Some(hunt) = &plan.hunt {
        needs_twins(hunt.other_keys, "hunt.other_keys".into())?;
        needs_twins(hunt.play.is_some(), "hunt.play".into())?;
        ensure(
            hunt.changes.as_ref().is_none_or(|all| !all.is_empty()),
            "hunt.changes",
            "this names no change",
            "name one, or leave it out",
        )?;
    }
    for (index, entry) in plan.nodes.iter().enumerate() {
        needs_twins(entry.twin, format!("node[{index}].twin"))?;
    }
    for (index, entry) in plan.carriers.iter().enumerate() {
        needs_twins(entry.twin, format!("carrier[{index}].twin"))?;
    }
    for (index, event) in plan.events.iter().enumerate() {
        let Action::Detour {
            lasts,
            settings,
            clock_off,
            ..
        } = event.action
        else {
            continue;
        };
        needs_twins(true, format!("event[{index}].kind"))?;
        let is_restart = lasts == Span::ZERO && settings == Settings::Usual && clock_off.is_none();
        ensure(
            is_restart || lasts > CLOCK_GAP,
            format!("event[{index}].lasts"),
            "this leaves no time for a brief run",
            "write more than 1s",
        )?;
    }
    Ok(())
}
