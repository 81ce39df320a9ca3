//! Puts an [`Adversary`] between a node's core and its links.

use std::collections::BTreeSet;

use tom_core::api::{Command, Input, LinkId, Outgoing};
use tom_core::identity::Handle;
use tom_core::wire::Reference;
use tom_engine::Tamperer;

use super::jobs::Job;
use super::tap::{Shared, lock};
use super::{Error, Host, Sim};
use crate::adversary::{Adversary, Scene};
use crate::scenario::Behaviour;
use crate::time::{Span, Time};

/// Every link carries so many bytes in one packet.
const LONGEST: usize = 1_200;

#[derive(Clone)]
pub(super) struct Filter(Shared<State>);

struct State {
    /// `None` while the node is honest.
    adversary: Option<Adversary>,
    seed: u64,
    node: u32,
    me: Handle,
    now: Time,
    links: Vec<u32>,
    envelopes: Shared<BTreeSet<Reference>>,
    /// What it wants to send: after how long, and over which link.
    outward: Vec<(Span, u32, Vec<u8>)>,
}

impl State {
    fn act<T>(&mut self, act: impl FnOnce(&mut Adversary, Scene<'_>) -> T) -> Option<T> {
        let scene = Scene {
            seed: self.seed,
            node: self.node,
            now: self.now,
            me: self.me,
            links: &self.links,
            longest: LONGEST,
            is_message: &|(reference, _)| lock(&self.envelopes).contains(&reference),
        };
        Some(act(self.adversary.as_mut()?, scene))
    }
}

impl Tamperer for Filter {
    fn incoming(&self, _: Handle, link: LinkId, bytes: &mut Vec<u8>) -> Vec<u8> {
        let mut state = lock(&self.0);
        if let Some(doing) = state.act(|it, scene| it.incoming(scene, link.0, bytes)) {
            *bytes = doing.inward;
            state.outward.extend(doing.outward);
        }
        Vec::new()
    }

    fn outgoing(&self, link: LinkId, bytes: &mut Vec<u8>) {
        let mut state = lock(&self.0);
        if let Some(doing) = state.act(|it, scene| it.outgoing(scene, link.0, bytes)) {
            bytes.clear();
            state.outward.extend(doing.outward);
        }
    }
}

impl Host {
    /// Tells it the time and its links, before its engine gets an input.
    pub(super) fn brief_adversary(&self, now: Time) {
        if let (Some(engine), Some(filter)) = (&self.engine, &self.filter) {
            let mut state = lock(&filter.0);
            state.now = now;
            state.links = engine.links().map(|(id, _)| id.0).collect();
        }
    }
}

impl Sim {
    pub(super) fn turn(&mut self, node: u32, into: Option<Behaviour>) {
        if into.is_none() && self.host(node).filter.is_none() {
            return;
        }
        let state = State {
            adversary: into.map(|behaviour| Adversary::new(behaviour, self.now)),
            seed: self.world.seed,
            node,
            me: self.host(node).address().handle(),
            now: self.now,
            links: Vec::new(),
            envelopes: self.tap.envelopes.clone(),
            outward: Vec::new(),
        };
        self.world.names_envelopes = true;
        self.host_mut(node).filter = Some(Filter(Shared::new(state.into())));
        self.install_adversary(node);
    }

    /// Lets an experiment see and change a running node's datagrams, until the node stops.
    pub(crate) fn tamper(&mut self, node: u32, tamperer: Box<dyn Tamperer>) -> Result<(), Error> {
        self.feed(node, |engine, _| engine.tamper(tamperer))
    }

    pub(super) fn install_adversary(&mut self, node: u32) {
        let host = self.host_mut(node);
        if let (Some(engine), Some(filter)) = (&mut host.engine, &host.filter) {
            engine.tamper(Box::new(filter.clone()));
            self.later(Span::ZERO, node, Job::Spam);
        }
    }

    pub(super) fn send_for_adversary(&mut self, node: u32) {
        let Some(filter) = &self.host(node).filter else {
            return;
        };
        let outward = std::mem::take(&mut lock(&filter.0).outward);
        for (wait, link, bytes) in outward {
            self.later(wait, node, Job::SendTampered(LinkId(link), bytes));
        }
    }

    /// Sends what an honest engine would not, straight from the node's core.
    pub(crate) fn send_lie(&mut self, node: u32, message: Outgoing<'_>) -> Result<(), Error> {
        self.ledger.liars.insert(node);
        let send = Input::Command(Command::Send(message));
        let _may_be_refused =
            self.feed(node, |engine, now| engine.core().handle_input(now, send))?;
        Ok(())
    }

    pub(super) fn spam(&mut self, node: u32) {
        self.host(node).brief_adversary(self.now);
        let Some(filter) = &self.host(node).filter else {
            return;
        };
        let Some((doing, next)) = lock(&filter.0).act(Adversary::spam).flatten() else {
            return;
        };
        lock(&filter.0).outward.extend(doing.outward);
        self.send_for_adversary(node);
        self.later(next, node, Job::Spam);
    }
}
