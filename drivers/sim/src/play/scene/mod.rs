//! What a judge borrows: the simulation, the record of faults and of the users' decisions, and the verdicts so far.

mod carriers;
mod ends;
mod kinds;

use std::collections::BTreeMap;

use tom_core::api::DeliveryId;
use tom_engine::api::{Address, Id, Request, TypedRequest};
use tom_engine::kinds::Kind;

use super::faults::Faults;
use super::messages::Doors;
use super::refusals::Expected;
use super::requests::Notes;
use super::verdicts::Verdicts;
use super::{Done, Run};
use crate::check::{Invariant, Violation};
use crate::scenario::{Scenario, kind_name};
use crate::sim::{Check, Error, NodeState, Sim};
use crate::time::Time;

pub(super) struct Scene<'a> {
    pub(super) run: &'a Run,
    /// Even a request that only reads is an input of its node.
    pub(super) sim: &'a mut Sim,
    pub(super) faults: &'a Faults,
    pub(super) doors: &'a Doors,
    pub(super) notes: &'a BTreeMap<u32, Notes>,
    pub(super) verdicts: &'a mut Verdicts,
}

/// A player's scene. A method would borrow the whole player, and so the judge too.
macro_rules! scene {
    ($player:expr) => {
        (&mut $crate::play::scene::Scene {
            run: &$player.run,
            sim: &mut $player.sim,
            faults: &$player.faults,
            doors: &$player.doors,
            notes: &$player.notes,
            verdicts: &mut $player.verdicts,
        })
    };
}
pub(super) use scene;

impl Scene<'_> {
    pub(super) fn scenario(&self) -> &Scenario {
        &self.run.setup.scenario
    }

    pub(super) const fn is_hunt(&self) -> bool {
        self.run.plan.hunt.is_some()
    }

    pub(super) const fn now(&self) -> Time {
        self.sim.now()
    }

    pub(super) fn address(&self, node: u32) -> Address {
        self.sim.address(node).expect("the scenario is valid")
    }

    pub(super) fn state(&self, node: u32) -> NodeState {
        self.sim.state(node).expect("the scenario is valid")
    }

    pub(super) fn is_linked(&self, from: u32, to: u32) -> bool {
        let engine = self.sim.host(from).running();
        let mut links = engine.into_iter().flat_map(|engine| engine.links());
        self.sim.runs(from) && links.any(|(_, link)| link.peer == self.address(to).0)
    }

    pub(super) fn ensure_linked(&self, from: u32, to: u32) -> Done {
        if !self.sim.runs(from) {
            return Err(format!("node {from} is down or asleep").into());
        }
        if !self.is_linked(from, to) {
            return Err(format!("node {from} has no link to node {to}").into());
        }
        Ok(())
    }

    pub(super) fn number_of_sent(&self, sender: u32, id: Id) -> Option<u32> {
        let reference = id.reference();
        let sender = self.address(sender).0.handle();
        let (told, _) = self.sim.ledger.find(DeliveryId { sender, reference })?;
        Some(told.number)
    }

    /// For a request that needs no other node.
    pub(super) fn query<R: TypedRequest>(&mut self, node: u32, request: R) -> Done<R::Reply> {
        let request: Request = request.into();
        let expected = Expected::of(self, node, request.name());
        let result = self.sim.ask_any_at_once(node, request);
        match (expected, &result) {
            (Some(expected), Ok(_)) => expected.check(self, None),
            (Some(expected), Err(Error::Request(error))) => {
                expected.check(self, Some(error.code()))
            }
            (None, _) | (_, Err(_)) => {}
        }
        Ok(R::reply_in(result?).ok_or("the reply is of another type")?)
    }

    /// For a request whose effect the truth has to know. On a full disk it would neither succeed nor fail.
    pub(super) fn decide<R: TypedRequest>(&mut self, node: u32, request: R) -> Done<R::Reply> {
        if self.state(node).is_disk_full {
            return Err(format!("the disk of node {node} is full").into());
        }
        self.query(node, request)
    }

    pub(super) fn count_promise(&mut self, kind: &'static str) {
        self.sim.tap.count("made", kind, 1);
    }

    /// Call it once for a promise that nothing has excused, so that the run would fail if it were broken.
    pub(super) fn count_verdict(&mut self, kind: &'static str) {
        self.sim.tap.count("promise", kind, 1);
    }

    pub(super) fn check(&mut self, node: u32, result: Check) {
        self.check_between(node, &[], result);
    }

    pub(super) fn check_between(&mut self, node: u32, others: &[u32], result: Check) {
        if let Err((invariant, what)) = result {
            let violation = Violation {
                invariant,
                at: self.now(),
                node,
                what,
                number: None,
            };
            self.raise(violation, others);
        }
    }

    /// Says that a node has not done in time what it had to.
    pub(super) fn miss(&mut self, node: u32, others: &[u32], what: String) {
        self.check_between(node, others, Err((Invariant::Converges, what)));
    }

    /// The run goes on after a known failure, so that this hides no other.
    pub(super) fn raise(&mut self, violation: Violation, others: &[u32]) {
        let concerned = [&[violation.node], others].concat();
        let has_met = |fault: &str| self.faults.has_struck(fault, &concerned);
        let listed = self.run.plan.hunt.iter().flat_map(|hunt| &hunt.known);
        let has_kind = |name: &str| {
            let mut kinds = Kind::ALL
                .into_iter()
                .filter(|kind| kind_name(*kind) == name);
            kinds.any(|kind| concerned.iter().any(|node| self.is_of(*node, kind)))
        };
        let fitting = listed.filter(|known| known.explains(&violation.what, has_met, has_kind));
        let mut fitting = Vec::from_iter(fitting).into_iter();
        match fitting.find(|known| known.full.iter().all(|table| self.sim.was_full(table))) {
            Some(known) => _ = self.verdicts.known.insert(known.name.clone()),
            None => _ = self.verdicts.violation.get_or_insert(violation),
        }
    }
}
