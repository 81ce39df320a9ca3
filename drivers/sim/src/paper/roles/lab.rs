//! A world that an experiment drives step by step. All invariants are checked, as in any run.

use std::ops::Range;

use anyhow::{Context, Result, anyhow, bail};
use tom_core::Node;
use tom_core::identity::PublicKey;
use tom_core::storage::Heap;
use tom_core::wire::FRAME_HEAD_LEN;
use tom_core::wire::open::{RingFrame, RingFrameType, RoleFrame, RoleFrameType};

use crate::draw::Stream;
use crate::load::Loaded;
use crate::scenario::Deed;
use crate::scenario::model::Priority;
use crate::suite::{Chosen, SimSuite};
use crate::time::Span;
use crate::world::script::{Captured, frames};
use crate::world::{ChosenWorld, Stop};

pub(super) const MINUTE: u64 = 60;
pub(super) const HOUR: u64 = 60 * MINUTE;
pub(super) const DAY: u64 = 24 * HOUR;
/// The bytes of each message. One copy fills a datagram.
pub(super) const PAYLOAD: u32 = 1_000;

/// A clone is an independent future of the same world, which is how controls are run.
#[derive(Clone)]
pub(super) struct Lab {
    pub(super) world: ChosenWorld,
    pub(super) draws: Stream,
    sent: u32,
}

impl Lab {
    /// A scenario in which no node has started. `second` selects the nodes of its second profile.
    pub(super) fn new(text: &str, seed: u64, second: Range<u32>) -> Result<Self> {
        let mut setup = Loaded::of_text(text, "roles", None, None)?.setup(seed)?;
        let all = 0..setup.scenario.topology.nodes;
        setup.absent = all.clone().collect();
        std::sync::Arc::make_mut(&mut setup.schedule).profiles =
            all.map(|node| second.contains(&node).into()).collect();
        Ok(Self {
            world: setup.build().map_err(|it| anyhow!("{it:?}"))?,
            draws: Stream::new(seed, "experiment"),
            sent: 0,
        })
    }

    /// An open network of computers. The nodes of `clients` cannot be dialled.
    pub(super) fn ring(seed: u64, nodes: u32, clients: Range<u32>, more: &str) -> Result<Self> {
        let text = format!(
            r#"
            scenario = {{ name = "ring", duration = "5d" }}
            profile = [
                {{ class = "member", share = 0.5, size = "desktop" }},
                {{ class = "client", share = 0.5, size = "desktop", nat = "symmetric" }},
            ]
            {more}
            [topology]
            nodes = {nodes}
            shape = {{ kind = "open", seeds = 3 }}
            latency = {{ model = "plane", across = "150ms", least = "5ms" }}
            "#
        );
        Self::new(&text, seed, clients)
    }

    /// Starts nodes, five a second.
    pub(super) fn start(&mut self, nodes: impl IntoIterator<Item = u32>) -> Result<()> {
        nodes.into_iter().try_for_each(|node| {
            self.world.admit(node);
            self.run(Span::from_millis(200))
        })
    }

    pub(super) fn run(&mut self, span: Span) -> Result<()> {
        match self.world.run(self.world.now.plus(span)) {
            Stop::Reached => Ok(()),
            Stop::Violated(violation) => bail!("{violation:?}"),
        }
    }

    pub(super) fn wait(&mut self, seconds: u64) -> Result<()> {
        self.run(Span::from_secs(seconds))
    }

    pub(super) fn key(&self, node: u32) -> PublicKey {
        self.world.members[node as usize].public
    }

    /// A node's handle as a point of the ring.
    pub(super) fn point(&self, node: u32) -> u64 {
        u64::from_be_bytes(self.key(node).handle().0)
    }

    pub(super) fn core(
        &mut self,
        node: u32,
    ) -> Result<&mut Node<Heap, <Chosen as SimSuite>::Keys, Chosen>> {
        let core = self.world.members[node as usize].core.as_deref_mut();
        core.with_context(|| format!("node {node} is down"))
    }

    pub(super) fn position(&mut self, node: u32) -> Option<u64> {
        self.world.members[node as usize]
            .core
            .as_mut()?
            .network_status()
            .position
    }

    /// The nearest members on each side of a point, one per sector.
    pub(super) fn around(&mut self, point: u64, each_side: usize) -> Vec<u32> {
        let nodes = 0..self.world.scenario.topology.nodes;
        let mut all: Vec<_> = nodes
            .filter_map(|node| Some((self.position(node).filter(|it| *it != point)?, node)))
            .collect();
        all.sort_by_key(|(position, _)| position.wrapping_sub(point));
        all.dedup_by_key(|(position, _)| *position >> 32);
        let sides = all
            .iter()
            .take(each_side)
            .chain(all.iter().skip(each_side).rev().take(each_side));
        sides.map(|(_, node)| *node).collect()
    }

    /// Puts a node that has not started into the public address block of this number.
    pub(super) fn place(&mut self, node: u32, block: u32) {
        let [.., high, low] = block.to_be_bytes();
        self.world.script.blocks.insert(node, [80, high, low]);
    }

    /// An application sends a message.
    pub(super) fn send(&mut self, from: u32, to: u32) {
        self.send_bytes(from, to, PAYLOAD);
    }

    pub(super) fn send_bytes(&mut self, from: u32, to: u32, len: u32) {
        self.sent += 1;
        self.world.act(&Deed::Send {
            number: self.sent,
            from,
            to,
            len,
            lifetime: None,
            priority: Priority::Normal,
            traffic: 0,
        });
    }

    /// The share of all messages that have been delivered.
    pub(super) fn delivered(&self) -> f64 {
        let all = self.world.checks.told();
        all.filter(|it| it.delivered.is_some()).count() as f64 / f64::from(self.sent)
    }

    /// The datagrams from and to a node during `act`.
    pub(super) fn capture(
        &mut self,
        node: u32,
        act: impl FnOnce(&mut Self) -> Result<()>,
    ) -> Result<Vec<Captured>> {
        self.world.script.tap = Some(node);
        act(self)?;
        self.world.script.tap = None;
        Ok(std::mem::take(&mut self.world.script.captured))
    }

    /// Links two nodes, sends a frame, and returns the frames that come back.
    pub(super) fn ask(&mut self, from: u32, to: u32, frame: &[u8]) -> Result<Vec<Vec<u8>>> {
        self.world.configure(from, to);
        self.wait(1)?;
        self.world.inject(from, to, frame);
        let captured = self.capture(from, |lab| lab.wait(1))?;
        self.world.members[from as usize].keep.pop();
        let answers = captured.iter().filter(|it| it.from == to);
        Ok(answers
            .flat_map(|it| frames(&it.bytes))
            .map(<[u8]>::to_vec)
            .collect())
    }
}

pub(super) fn ring_frame(frame: &[u8]) -> Option<RingFrame<'_>> {
    RingFrame::parse(
        RingFrameType::from_code(*frame.first()?)?,
        frame.get(FRAME_HEAD_LEN..)?,
    )
    .ok()
}

pub(super) fn role_frame(frame: &[u8]) -> Option<RoleFrame<'_>> {
    RoleFrame::parse(
        RoleFrameType::from_code(*frame.first()?)?,
        frame.get(FRAME_HEAD_LEN..)?,
    )
    .ok()
}

/// The bytes that an encoder writes.
pub(super) fn encoded<E>(emit: impl FnOnce(&mut [u8]) -> Result<usize, E>) -> Vec<u8> {
    let mut out = vec![0; 1_500];
    let len = emit(&mut out).unwrap_or(0);
    out.truncate(len);
    out
}

/// A frame of this type, whose body is these parts.
pub(super) fn framed(kind: u8, parts: &[&[u8]]) -> Vec<u8> {
    let body = parts.concat();
    [&[kind][..], &(body.len() as u16).to_le_bytes(), &body].concat()
}
