//! A request that a node's kind refuses fails at once with the table's code, and no other is called unsupported.
//! Spec DRV-46.
//!

use std::collections::BTreeMap;

use tom_engine::api::{Code, RequestId};
use tom_engine::kinds::{Cell, Promise};

use super::scene::Scene;
use crate::time::Time;

/// The requests with which a user begins to rely on a promise.
const OPENING: [(&str, Promise); 9] = [
    ("recall", Promise::Recall),
    ("block", Promise::Blocks),
    ("serve", Promise::Calls),
    ("connect", Promise::Calls),
    ("call", Promise::Calls),
    ("send_file", Promise::Files),
    ("create_group", Promise::Groups),
    ("accept_invitation", Promise::Groups),
    ("subscribe", Promise::Topics),
];

/// A request, and what the table says about it.
#[derive(Clone, Copy)]
pub(super) struct Expected {
    node: u32,
    request: &'static str,
    cell: Cell,
    at: Time,
}

impl Expected {
    /// `None`: the table does not decide about it, or this is no hunt.
    pub(super) fn of(scene: &Scene<'_>, node: u32, request: &'static str) -> Option<Self> {
        let (_, promise) = OPENING.iter().find(|(name, _)| *name == request)?;
        scene.is_hunt().then(|| Self {
            node,
            request,
            cell: scene.cell(node, *promise),
            at: scene.now(),
        })
    }

    /// `code` is `None` if the request has succeeded.
    pub(super) fn check(self, scene: &mut Scene<'_>, code: Option<Code>) {
        let Self { node, request, .. } = self;
        if let Cell::Refused(expected, _) = self.cell {
            scene.sim.tap.count("check", "refusal", 1);
            if code != Some(expected) || scene.now() > self.at {
                let what = format!("`{request}` does not fail at once with the code {expected:?}");
                scene.miss(node, &[], what);
            }
        } else if code == Some(Code::Unsupported) {
            scene.miss(
                node,
                &[],
                format!("`{request}` is refused, although its promise is kept"),
            );
        }
    }
}

/// Judges the requests whose replies come as events.
#[derive(Default)]
pub(super) struct Refusals {
    /// Those without a reply yet.
    asked: BTreeMap<RequestId, Expected>,
}

impl Refusals {
    pub(super) fn note_asked(
        &mut self,
        scene: &Scene<'_>,
        node: u32,
        id: RequestId,
        request: &'static str,
    ) {
        self.asked
            .extend(Expected::of(scene, node, request).map(|it| (id, it)));
    }

    pub(super) fn note_answered(
        &mut self,
        scene: &mut Scene<'_>,
        id: RequestId,
        code: Option<Code>,
    ) {
        if let Some(expected) = self.asked.remove(&id) {
            expected.check(scene, code);
        }
    }
}
