//! Whatever a user has begun, also during a fault, ends or says why it waits.

use tom_engine::api::request;

use crate::check::Invariant;
use crate::play::calls::{Calls, Revocation};
use crate::play::files::Files;
use crate::play::scene::Scene;
use crate::time::{Span, Time};

/// These wait for another application, which may never act.
const OPEN_ENDED: [&str; 4] = ["accept", "stream_read", "stream_wait", "publications"];
/// A call allows for 192 kB before it, and a carrier's slack is for 32 kB.
const SLACKS_OF_A_CALL: u64 = 6;

/// From then on, a call with the grant violates an invariant.
pub(in crate::play) fn audit_revocations(scene: &mut Scene<'_>, calls: &mut Calls) {
    for revocation in std::mem::take(&mut calls.revocations_under_way) {
        let Revocation { from, to, at, .. } = revocation;
        let may_be_lost = scene.has_lost_decisions(from, at) || scene.has_lost_decisions(to, at);
        if may_be_lost || scene.doors.was_either_blocked_since(from, to, Time::ZERO) {
            continue;
        }
        if !scene.have_met(from, to, at) {
            calls.revocations_under_way.push(revocation);
            continue;
        }
        scene.count_verdict("revocation");
        scene.count_effect("revoke");
        if is_still_revoking(scene, calls, &revocation) {
            let what = format!("a revocation has not arrived: from node {from} to node {to}");
            scene.check_between(from, &[to], Err((Invariant::Converges, what)));
        } else {
            calls.end_grant(revocation.grant, scene.sim.now());
        }
    }
}

/// Spec SRV-24.
fn is_still_revoking(scene: &mut Scene<'_>, calls: &Calls, revocation: &Revocation) -> bool {
    let provider = scene.address(revocation.to);
    let listed = scene.query(revocation.from, request::Grants::new().revoking(true));
    listed
        .unwrap_or_default()
        .iter()
        .any(|it| calls.is_grant(revocation.grant, &it.grant) && it.revoking_at.contains(&provider))
}

pub(in crate::play) fn audit_requests(scene: &mut Scene<'_>, files: &Files, node: u32) {
    let mut pending = scene.sim.host(node).requests.values();
    let overdue = pending.find(|request| {
        // An attempt whose way was slow for a while keeps its longer deadline. Spec CAR-27.
        let is_attempt = ["call", "connect"].contains(&request.name);
        let slack = if is_attempt {
            SLACKS_OF_A_CALL * scene.most_slack().0
        } else {
            0
        };
        let since = request.since.plus(Span(slack));
        !OPEN_ENDED.contains(&request.name) && scene.have_met(node, node, since)
    });
    if let Some(request) = overdue {
        let what = format!("the request {} has no reply", request.name);
        let source = files.last_author().filter(|_| request.name == "fetch_file");
        scene.miss(node, source.as_slice(), what);
    }
}
