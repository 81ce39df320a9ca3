//! A request is judged by what it does at the other end, and never by its reply.
//!
//! [`table`] has a row for each. The built-in applications judge their own requests. Those of the event `ask` are
//! watched here, and a [probe](probes) looks at the other end when they are due.

mod probes;
mod table;

use std::collections::{BTreeMap, BTreeSet};

use tom_engine::api::{Reply, Request, RequestError, RequestId};

use super::recovery::TURN;
use super::scene::Scene;
use crate::check::Invariant;
use crate::time::{Span, Time};
use probes::Probe;
use table::{Due, EFFECTS, Effect};

/// What a request has sent may have expired after this long.
const LIFE: Span = Span::from_secs(23 * 3_600);
/// Long enough for a last packet and a write.
const MOMENT: Span = Span::from_secs(2);

/// The requests that have an effect, for a hunt's report.
pub(crate) fn with_effects() -> Vec<&'static str> {
    let rows = EFFECTS.iter().filter(|(_, effect)| effect.is_some());
    rows.map(|(name, _)| *name).collect()
}

fn effect_of(request: &str) -> Option<Effect> {
    EFFECTS.iter().find(|(name, _)| *name == request)?.1
}

/// A request that has succeeded, and whose effect is not judged yet.
pub(super) struct Watch {
    node: u32,
    /// The node at which it has its effect.
    peer: u32,
    request: Request,
    reply: Reply,
    begun: Time,
    /// The later requests that may have undone it.
    undoing: BTreeSet<RequestId>,
    is_seen: bool,
    probed_at: Option<Time>,
}

#[derive(Default)]
pub(super) struct Effects {
    /// The requests that have no reply yet, each with its peer and its time.
    asked: BTreeMap<RequestId, (Request, u32, Time)>,
    watches: Vec<Watch>,
    /// The requests of the probes that have no reply yet.
    probing: BTreeSet<RequestId>,
}

impl Watch {
    fn probe(&self) -> Option<Probe> {
        effect_of(self.request.name())?.probe
    }
}

impl Effects {
    /// Whether a probe has made the request that is now answered.
    pub(super) fn take_probe(&mut self, id: RequestId) -> bool {
        self.probing.remove(&id)
    }

    pub(super) fn note_asked(
        &mut self,
        scene: &Scene<'_>,
        id: RequestId,
        request: Request,
        peer: Option<u32>,
    ) {
        for watch in &mut self.watches {
            let effect = effect_of(watch.request.name());
            if effect.is_some_and(|it| it.undone_by.contains(&request.name())) {
                watch.undoing.insert(id);
            }
        }
        if let Some(peer) = peer.filter(|_| scene.is_hunt()) {
            self.asked.insert(id, (request, peer, scene.now()));
        }
    }

    /// Takes the reply to an `ask` or a probe. It may begin a watch, or show the effect of another node's request.
    pub(super) fn note_answered(
        &mut self,
        scene: &mut Scene<'_>,
        node: u32,
        id: RequestId,
        result: &Result<Reply, RequestError>,
    ) {
        let mut watches = std::mem::take(&mut self.watches);
        for watch in &mut watches {
            if result.is_err() {
                watch.undoing.remove(&id);
            }
            if let (Some(Probe::Reply { shows, .. }), Ok(reply)) = (watch.probe(), result) {
                watch.is_seen |= watch.peer == node && shows(scene, watch, reply);
            }
        }
        self.watches = watches;
        if let (Some((request, peer, begun)), Ok(reply)) = (self.asked.remove(&id), result) {
            self.watch(scene, node, peer, (request, reply.clone()), begun);
        }
    }

    fn watch(
        &mut self,
        scene: &mut Scene<'_>,
        node: u32,
        peer: u32,
        (request, reply): (Request, Reply),
        begun: Time,
    ) {
        let mut watch = Watch {
            node,
            peer,
            request,
            reply,
            begun,
            undoing: BTreeSet::new(),
            is_seen: false,
            probed_at: None,
        };
        // A later request may have undone it meanwhile.
        let is_prompt = scene.now().since(begun) < MOMENT;
        if let Some(probe) = watch.probe().filter(|_| is_prompt)
            && let Some(peer) = probe.other_end(scene, &watch).filter(|peer| *peer != node)
        {
            watch.peer = peer;
            scene.count_promise("effect");
            self.watches.push(watch);
        }
    }

    pub(super) fn audit(&mut self, scene: &mut Scene<'_>) {
        let mut watches = std::mem::take(&mut self.watches);
        watches.retain_mut(|watch| self.audit_watch(scene, watch) == Some(true));
        self.watches = watches;
    }

    /// Returns whether to go on watching it.
    fn audit_watch(&mut self, scene: &mut Scene<'_>, watch: &mut Watch) -> Option<bool> {
        let effect = effect_of(watch.request.name())?;
        if has_lapsed(scene, watch, effect.due) {
            return None;
        }
        let Watch {
            node, peer, begun, ..
        } = *watch;
        let is_due = match effect.due {
            Due::AtOnce => begun.plus(MOMENT) <= scene.now(),
            Due::Settled => begun.plus(TURN) <= scene.now(),
            Due::Met => scene.have_met(node, peer, begun),
        };
        if !is_due {
            return Some(true);
        }
        let is_kept = match effect.probe? {
            Probe::State { holds, .. } => holds(scene, watch)?,
            Probe::Reply { .. } if watch.is_seen => true,
            Probe::Reply { ask, .. } => {
                // Its reply may take a while, and a stream gives one chunk at a time.
                let since = *watch.probed_at.get_or_insert(scene.now());
                if scene.now().since(since) < TURN {
                    let request = ask(scene, watch)?;
                    self.probing.insert(scene.sim.request(peer, request).ok()?);
                    return Some(true);
                }
                false
            }
        };
        scene.count_verdict("effect");
        scene.count_effect(watch.request.name());
        if !is_kept {
            scene.miss_effect(watch.request.name(), (node, peer), begun);
        }
        None
    }
}

fn has_lapsed(scene: &Scene<'_>, watch: &Watch, due: Due) -> bool {
    let Watch {
        node, peer, begun, ..
    } = *watch;
    let is_upset = |end| {
        let has_lost_it = scene.has_lost_records(end, begun);
        has_lost_it || scene.faults.has_struck("fill", &[end]) || scene.had_wrong_clock(end, begun)
    };
    let is_too_early = due != Due::Met && !scene.was_settled(node, peer, begun);
    !watch.undoing.is_empty()
        || is_too_early
        || begun.plus(LIFE) <= scene.now()
        || scene.doors.was_either_blocked_since(node, peer, begun)
        || is_upset(node)
        || is_upset(peer)
}

impl Scene<'_> {
    pub(super) fn count_effect(&mut self, request: &'static str) {
        debug_assert!(effect_of(request).is_some(), "`{request}` has no effect");
        self.sim.tap.count("effect", request, 1);
    }

    pub(super) fn miss_effect(&mut self, request: &str, (node, peer): (u32, u32), begun: Time) {
        let seen = effect_of(request).map_or("", |effect| effect.seen);
        let what = format!(
            "`{request}` lacks its effect, that {seen}: from node {node} to node {peer}, begun at {begun} s"
        );
        self.check_between(node, &[peer], Err((Invariant::Converges, what)));
    }
}
