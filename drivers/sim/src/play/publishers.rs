//! Who may publish in the topic, if it has an owner. Spec TOP-6, SRV-18.

use std::collections::{BTreeMap, BTreeSet};

use tom_engine::api::{Hex, request};

use super::Done;
use super::scene::Scene;
use super::topic::{NAME, Topic};
use crate::sim::Restore;
use crate::time::{Span, Time};

const GRANT_LIFE: Span = Span::from_secs(30 * 86_400);

struct Publisher {
    grant: Hex,
    /// The owner has signed the grant with a wrong clock.
    is_misdated: bool,
    revoked: Option<Time>,
    /// When each subscriber has proven the revocation.
    told: BTreeMap<u32, Time>,
}

#[derive(Default)]
pub(super) struct Publishers {
    pub(super) owner: Option<u32>,
    all: BTreeMap<u32, Publisher>,
    /// The nodes that may have lost a revocation, and know it.
    in_doubt: BTreeSet<u32>,
}

impl Publishers {
    pub(super) fn grant_of(&self, node: u32) -> Option<Hex> {
        Some(self.all.get(&node)?.grant.clone())
    }

    pub(super) fn is_revoked(&self, node: u32) -> bool {
        self.all.get(&node).is_some_and(|it| it.revoked.is_some())
    }

    /// Whether a subscriber knew of a publisher's revocation at some time.
    pub(super) fn was_told(&self, subscriber: u32, publisher: u32, by: Time) -> bool {
        let told = self
            .all
            .get(&publisher)
            .and_then(|it| it.told.get(&subscriber));
        told.is_some_and(|at| *at < by)
    }

    /// Only a node that cannot tell that it has lost records may forget a revocation.
    pub(super) fn restore(&mut self, node: u32, with: Option<Restore>) {
        self.in_doubt.insert(node);
        if matches!(with, None | Some(Restore::Image)) {
            self.confirm(node);
        }
    }

    /// The user of a restored node lets in the grants that it has held in doubt.
    pub(super) fn confirm(&mut self, node: u32) {
        if self.in_doubt.remove(&node) {
            for publisher in self.all.values_mut() {
                publisher.told.insert(node, Time::NEVER);
            }
        }
    }

    pub(super) fn own(&mut self, topic: &Topic, owner: u32) -> Done {
        if !topic.is_unused() {
            return Err("the topic has had a subscriber".into());
        }
        self.owner = Some(owner);
        Ok(())
    }

    pub(super) fn admit(&mut self, scene: &mut Scene<'_>, node: u32) -> Done {
        let owner = self.owner.ok_or("the topic has no owner")?;
        if node == owner || self.all.contains_key(&node) {
            return Err(format!("node {node} owns the topic or has had a grant").into());
        }
        let grant = request::Grant::new(scene.address(node), NAME.into());
        let grant = scene.decide(owner, grant.life_s(Some(GRANT_LIFE.as_secs())))?;
        let publisher = Publisher {
            grant: grant.grant,
            is_misdated: scene.faults.runs.is_misdated(owner, scene.now()),
            revoked: None,
            told: BTreeMap::new(),
        };
        self.all.insert(node, publisher);
        Ok(())
    }

    /// The owner tells all other nodes.
    pub(super) fn revoke(&mut self, scene: &mut Scene<'_>, node: u32) -> Done {
        let owner = self.owner.ok_or("the topic has no owner")?;
        let grant = self.grant_of(node);
        let grant = grant.filter(|_| !self.is_revoked(node));
        let grant = grant.ok_or("there is no such grant")?;
        let others = (0..scene.sim.node_count()).filter(|other| ![owner, node].contains(other));
        let others = others.filter(|other| is_addressed(scene, *other));
        let providers = others.map(|other| scene.address(other)).collect();
        scene.decide(owner, request::Revoke::new(grant).providers(providers))?;
        if let Some(publisher) = self.all.get_mut(&node) {
            publisher.revoked = Some(scene.sim.now());
            publisher.told.insert(owner, scene.sim.now());
        }
        Ok(())
    }

    /// Notes the subscribers that the owner no longer lists as untold. Spec SRV-24.
    pub(super) fn audit(&mut self, scene: &mut Scene<'_>) -> Option<()> {
        let owner = self.owner?;
        let nodes = scene.sim.node_count();
        let is_open = |it: &Publisher| it.revoked.is_some() && it.told.len() + 1 < nodes as usize;
        // A wrong clock hides grants from the list.
        let is_reliable =
            scene.has_all_decisions(owner) && !scene.faults.runs.has_redated(owner, Time::ZERO);
        (is_reliable && self.all.values().any(is_open)).then_some(())?;
        let listed = scene
            .query(owner, request::Grants::new().revoking(true))
            .ok()?;
        for (holder, publisher) in &mut self.all {
            let entry = listed.iter().find(|it| it.grant == publisher.grant);
            let untold = entry.iter().flat_map(|it| &it.revoking_at);
            let untold: Vec<_> = untold.filter_map(|it| scene.sim.node_at(*it)).collect();
            let is_told = |node: &u32| {
                node != holder
                    && !untold.contains(node)
                    && (*node == owner || is_addressed(scene, *node))
            };
            for node in (0..nodes)
                .filter(is_told)
                .filter(|_| publisher.revoked.is_some())
            {
                publisher.told.entry(node).or_insert(scene.sim.now());
            }
        }
        Some(())
    }

    /// Whether a subscriber has a reason to refuse a publisher's grant.
    pub(super) fn may_shut_out(&self, scene: &Scene<'_>, subscriber: u32, publisher: u32) -> bool {
        if self.owner.is_none_or(|owner| owner == publisher) {
            return false;
        }
        let is_misdated = self.all.get(&publisher).is_some_and(|it| it.is_misdated);
        // A restored node holds earlier grants in doubt. Spec SRV-18.
        self.is_revoked(publisher) || !scene.has_all_decisions(subscriber) || is_misdated
    }
}

/// Most of a hunt's guests use no topics. They would refuse a revocation, and its retries would keep their carriers
/// from resting.
fn is_addressed(scene: &Scene<'_>, node: u32) -> bool {
    !scene.is_hunt() || scene.run.plan.has_udp(node)
}
