//! A request is judged by what it does at the other end, and never by its reply.
//!
//! [`table`] has a row for each. The built-in applications judge their own requests. Those of the event `ask` are
//! watched here, and a [probe](probes) looks at the other end when they are due.

mod probes;
mod table;
mod undoing;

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
    /// It invites to a group, and is the first request to do so for that node.
    is_news: bool,
    probed_at: Option<Time>,
    /// The last request of its probe.
    probe_request: Option<RequestId>,
}

#[derive(Default)]
pub(super) struct Effects {
    /// The requests that have no reply yet, each with its peer and its time.
    asked: BTreeMap<RequestId, (Request, u32, Time)>,
    watches: Vec<Watch>,
    /// The requests of the probes that have no reply yet.
    probing: BTreeSet<RequestId>,
    /// Each node with the groups to which it has been invited.
    invited: BTreeSet<(u32, Vec<u8>)>,
}

impl Watch {
    fn probe(&self) -> Option<Probe> {
        effect_of(self.request.name())?.probe
    }

    /// Whether it is a first invitation, to a node that has blocked the inviter ever since. Spec PRT-6.
    fn is_shut_out(&self, scene: &Scene<'_>) -> bool {
        self.is_news
            && scene.doors.blocks(self.peer, self.node)
            && scene.doors.changed(self.peer) < self.begun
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
        (node, id): (u32, RequestId),
        request: Request,
        peer: Option<u32>,
    ) {
        for watch in &mut self.watches {
            if watch.is_undone_by(scene, node, &request) {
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
            // A stream may end in a fault, and then says so. Spec STR-16.
            let is_reset = result.is_err()
                && watch.probe_request == Some(id)
                && matches!(watch.request, Request::StreamWrite(_));
            watch.is_seen |= is_reset && !scene.was_settled(watch.node, watch.peer, watch.begun);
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
        let is_news = if let Request::InviteMember(invite) = &request {
            self.invited.insert((peer, invite.group.0.clone()))
        } else {
            false
        };
        let mut watch = Watch {
            node,
            peer,
            request,
            reply,
            begun,
            undoing: BTreeSet::new(),
            is_seen: false,
            is_news,
            probed_at: None,
            probe_request: None,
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
        let is_due_if_settled = scene.was_settled(node, peer, begun)
            && begun.plus(TURN).plus(scene.slack(node, peer)) <= scene.now();
        let is_due = match effect.due {
            Due::AtOnce => begun.plus(MOMENT).plus(scene.slack(node, peer)) <= scene.now(),
            Due::Settled => is_due_if_settled,
            Due::Met | Due::MetInRun => is_due_if_settled || scene.have_met(node, peer, begun),
        };
        if !is_due {
            watch.probed_at = None;
            return Some(true);
        }
        if watch.is_shut_out(scene) {
            return check_shut_out(scene, watch);
        }
        let is_kept = match effect.probe? {
            Probe::State { holds, .. } => holds(scene, watch)?,
            Probe::Reply { .. } if watch.is_seen => true,
            Probe::Reply { ask, .. } => {
                // Its reply may take a while, and a stream gives one chunk at a time.
                let since = *watch.probed_at.get_or_insert(scene.now());
                if scene.now().since(since) < Span(TURN.0 + scene.slack(node, peer).0) {
                    let request = ask(scene, watch)?;
                    let id = scene.sim.request(peer, request).ok()?;
                    watch.probe_request = Some(id);
                    self.probing.insert(id);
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

/// Such an invitation has the opposite effect: its recipient never shows it.
fn check_shut_out(scene: &mut Scene<'_>, watch: &Watch) -> Option<bool> {
    let notes = scene.notes.get(&watch.peer);
    let (group, _) = undoing::subject_of(&watch.request)?;
    let is_shown = notes.is_some_and(|it| it.inviters.contains(&(group.0.clone(), watch.node)));
    scene.count_verdict("effect");
    scene.count_effect("block");
    if is_shown {
        scene.miss_effect("block", (watch.peer, watch.node), watch.begun);
    }
    None
}

/// Spec: recovery.
fn has_lapsed(scene: &Scene<'_>, watch: &Watch, due: Due) -> bool {
    let Watch {
        node, peer, begun, ..
    } = *watch;
    let is_upset =
        |end| scene.has_lost_records(end, begun) || scene.faults.runs.has_redated(end, begun);
    let has_stopped = |end| !scene.state(end).is_up || scene.state(end).started_at > begun;
    let is_disturbed = match due {
        Due::AtOnce => scene.calm_since(node, peer) > begun,
        Due::Settled => !scene.was_settled(node, peer, begun),
        Due::Met => false,
        Due::MetInRun => has_stopped(node) || has_stopped(peer),
    };
    !watch.undoing.is_empty()
        || is_disturbed
        || begun.plus(LIFE) <= scene.now()
        || scene.doors.was_either_blocked_since(node, peer, begun) && !watch.is_shut_out(scene)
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
