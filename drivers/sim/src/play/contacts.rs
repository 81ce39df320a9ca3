//! A key becomes a contact only by the user's own act, and a durable node keeps its contacts. Spec PRT-13.

use std::collections::{BTreeMap, BTreeSet};

use tom_engine::api::request;

use super::scene::Scene;
use crate::check::Invariant;
use crate::scenario::Action;
use crate::time::{Span, Time};

/// A node's list is read after each start, and then at this interval.
const INTERVAL: Span = Span::from_secs(600);
/// The requests that may make their peer a contact.
const CHOOSING: [&str; 6] = [
    "submit",
    "send_file",
    "invite_member",
    "join",
    "dial",
    "set_name",
];

/// All pairs are of a node and its contact.
#[derive(Default)]
pub(super) struct Contacts {
    /// The user has tried something that makes one.
    allowed: BTreeSet<(u32, u32)>,
    /// When such an act has last succeeded.
    chosen: BTreeMap<(u32, u32), Time>,
    /// When each node's list was last read.
    read: BTreeMap<u32, Time>,
}

impl Contacts {
    pub(super) fn allow(&mut self, node: u32, peer: u32) {
        self.allowed.insert((node, peer));
    }

    /// The group notes its own invitations.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the others choose nobody")]
    pub(super) fn note_tried(&mut self, action: Action) {
        match action {
            Action::Send { from, to, .. } | Action::SendFile { from, to, .. } => {
                self.allow(from, to)
            }
            Action::Join { node, inviter } => self.allow(node, inviter),
            Action::Ask {
                node,
                request,
                peer: Some(peer),
            } if CHOOSING.contains(&request.as_str()) => {
                self.allow(node, peer);
            }
            _ => {}
        }
    }

    pub(super) fn note_chosen(&mut self, now: Time, node: u32, peer: u32) {
        self.chosen.insert((node, peer), now);
    }

    pub(super) fn audit(&mut self, scene: &mut Scene<'_>) {
        // A store without a list gets one that is guessed. Spec: ports.
        if scene
            .run
            .plan
            .engine
            .is_some_and(|it| it.records_of.is_some())
        {
            return;
        }
        for node in 0..scene.sim.node_count() {
            let started = scene.state(node).started_at;
            let read = self.read.get(&node);
            let is_due = read.is_none_or(|at| *at <= started || at.plus(INTERVAL) <= scene.now());
            if is_due && scene.sim.runs(node) {
                self.read.insert(node, scene.now());
                self.check(scene, node);
            }
        }
    }

    fn check(&self, scene: &mut Scene<'_>, node: u32) -> Option<()> {
        let has_list = scene
            .faults
            .runs
            .since(node, Time::ZERO)
            .all(|run| run.lists_contacts);
        has_list.then_some(())?;
        let listed = scene.query(node, request::Contacts::new()).ok()?;
        let listed =
            BTreeSet::from_iter(listed.iter().filter_map(|it| scene.sim.node_at(it.address)));
        scene.sim.tap.count("check", "claim", 1);
        if let Some(peer) = listed
            .iter()
            .find(|peer| !self.allowed.contains(&(node, **peer)))
        {
            let what = format!("node {peer} is a contact, and its user has not chosen it");
            scene.check_between(node, &[*peer], Err((Invariant::NothingForged, what)));
        }
        let mut chosen = self.chosen.range((node, 0)..=(node, u32::MAX));
        let ((_, peer), _) = chosen.find(|((_, peer), at)| {
            *peer != node && !listed.contains(peer) && !scene.has_lost_records(node, **at)
        })?;
        scene.miss(
            node,
            &[*peer],
            format!("node {peer} was written to, and is no contact"),
        );
        Some(())
    }
}
