//! The accounts themselves: charges, credits, decay and probation. Spec: accounts, "Accounts".

use super::Accounts;
use super::queue::Tally;
use crate::api::Role;
use crate::bounded::Idx;
use crate::context::Context;
use crate::egress::{Link, LinkRef};
use crate::open::neighbours::block_of;
use crate::time::Instant;
use crate::wire::Handle;
use crate::wire::open::{MAX_LISTED, Vitals};

/// The greatest weight of a node and of a block. Spec ACC-7.
pub(crate) const FULL_WEIGHT: u32 = 4_096;
pub(crate) const BLOCK_WEIGHT: u32 = 256;
/// The units that halve the weight of a node that gives nothing, and of a block.
const ALLOWANCE: u64 = 65_536;
const BLOCK_ALLOWANCE: u64 = 4_096;
/// What an hour of work adds to an account's `work`. Each such amount is one more allowance. Spec ACC-28.
const WORK_PER_HOUR: u8 = 15;
/// At this `work`, as much fades in an hour as is added.
pub(super) const MAX_WORK: u8 = 225;
/// The hours of probation. Spec ACC-6.
pub(super) const PROBATION: u8 = 24;
/// The hours for which an account outlives its link, during probation and after it. Spec ACC-8.
const REMEMBERED: (u16, u16) = (48, 60 * 24);
/// Any amount is gone after so many hours.
const FORGIVEN: u64 = 14 * 24;

pub(super) const fn units(len: usize) -> u32 {
    len.div_ceil(64) as u32
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Amounts {
    pub(super) took: u32,
    pub(super) gave: u32,
}

impl Amounts {
    /// Spec ACC-5.
    pub(super) fn decay(&mut self, hours: u64) {
        for _ in 0..hours.min(FORGIVEN) {
            self.took -= self.took.div_ceil(16);
            self.gave -= self.gave.div_ceil(16);
        }
    }

    /// The weight of a node with these amounts and this work.
    pub(super) fn weight(self, work: u8) -> u32 {
        let allowance = ALLOWANCE + ALLOWANCE * u64::from(work) / u64::from(WORK_PER_HOUR);
        let full = u64::from(FULL_WEIGHT);
        (full * (u64::from(self.gave) + allowance) / (u64::from(self.took) + allowance))
            .clamp(1, full) as u32
    }

    pub(super) fn sum(self) -> u64 {
        u64::from(self.took) + u64::from(self.gave)
    }

    /// Spec ACC-14.
    pub(super) fn balance(self) -> i8 {
        let (gave, took) = (i64::from(self.gave), i64::from(self.took));
        (100 * (gave - took) / (gave + took + ALLOWANCE as i64)) as i8
    }
}

/// The account of a node or of an address block.
#[derive(Clone, Debug, Default)]
pub(super) struct Account {
    /// The handle or the block.
    pub(super) name: [u8; 8],
    /// A random name for custody, whose records must not tell who handed an envelope over. Spec ACC-9.
    pub(super) alias: Handle,
    pub(super) amounts: Amounts,
    /// The fading share of hours in which it worked for this node, up to [`MAX_WORK`].
    pub(super) work: u8,
    /// What the next hourly step adds to that.
    pub(super) new_work: u8,
    /// The hours of probation served.
    pub(super) hours: u8,
    /// The hours since it was last a neighbour.
    pub(super) absent: u16,
    /// Whether it has had a link since it was last a neighbour.
    pub(super) linked: bool,
    /// Its latest VITALS.
    pub(super) said: Option<Vitals>,
    /// The standing in the latest VITALS that it was sent.
    pub(super) told_standing: u8,
    /// When its latest copy came, and whether that one goes first.
    pub(super) latest: Option<Instant>,
    pub(super) sparse: bool,
    /// Whether that copy followed the one before as closely as in a flood.
    pub(super) dense: bool,
    pub(super) tally: Tally,
}

keyed! { Account, |account| -> [u8; 8] { account.name } }

impl Account {
    /// Its weight, if it is a node's.
    pub(super) fn weight(&self) -> u32 {
        self.amounts.weight(self.work)
    }

    /// Lets hours pass, and returns whether the account is still worth keeping.
    pub(super) fn age(&mut self, hours: u64) -> bool {
        self.amounts.decay(hours);
        for _ in 0..hours.min(FORGIVEN) {
            self.work -= self.work.div_ceil(16);
            self.work += core::mem::take(&mut self.new_work);
        }
        self.absent = self
            .absent
            .saturating_add(hours.try_into().unwrap_or(u16::MAX));
        self.absent
            < if self.hours < PROBATION {
                REMEMBERED.0
            } else {
                REMEMBERED.1
            }
    }
}

/// The account that an envelope is charged to. Spec ACC-7.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Payer {
    #[default]
    Nobody,
    Node(Slot),
    Block(Slot),
}

/// An index without alignment. Each link has a payer, so the three bytes count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(Rust, packed)]
pub(crate) struct Slot(Idx);

impl Payer {
    pub(super) const fn is_block(self) -> bool {
        matches!(self, Self::Block(_))
    }
}

impl Accounts<'_> {
    pub(super) fn node(&self, handle: Handle) -> Option<&Account> {
        self.nodes.by_key(&handle.0)
    }

    /// The account of a node whose probation is over.
    pub(super) fn established(&self, handle: Handle) -> Option<&Account> {
        self.node(handle).filter(|node| node.hours >= PROBATION)
    }

    pub(super) fn node_mut(&mut self, handle: Handle) -> Option<&mut Account> {
        self.nodes.by_key_mut(&handle.0)
    }

    pub(super) fn account(&mut self, payer: Payer) -> &mut Account {
        match payer {
            Payer::Node(Slot(idx)) => self.nodes.get_mut(idx),
            Payer::Block(Slot(idx)) => self.blocks.get_mut(idx),
            Payer::Nobody => None,
        }
        .unwrap_or(&mut self.state.nobody)
    }

    pub(super) fn weight(&mut self, payer: Payer) -> u32 {
        let account = self.account(payer);
        match payer {
            Payer::Node(_) => account.weight(),
            Payer::Block(_) => block_weight(account.amounts.took),
            Payer::Nobody => 1,
        }
    }

    /// The weight in custody. Transit must not put a leaf's mail behind a stranger's. Spec CUS-17.
    pub(crate) fn mail_weight(&mut self, payer: Payer) -> u32 {
        let least = if let Payer::Node(_) = payer {
            BLOCK_WEIGHT
        } else {
            1
        };
        self.weight(payer).max(least)
    }

    pub(crate) fn alias(&mut self, payer: Payer) -> Handle {
        self.account(payer).alias
    }

    /// A neighbour's standing in percent, and whether it is on probation. Spec ACC-17.
    pub(super) fn standing(&self, link: &Link) -> (u8, bool) {
        if let Some(node) = self.established(link.handle) {
            return ((node.weight() * 100).div_ceil(FULL_WEIGHT) as u8, false);
        }
        let block = self.blocks.by_key(&block_of(link));
        let weight = block_weight(block.map_or(0, |block| block.amounts.took));
        ((weight * 100).div_ceil(BLOCK_WEIGHT) as u8, true)
    }

    pub(super) fn blank(&mut self, name: [u8; 8]) -> Account {
        Account {
            name,
            alias: Handle(self.state.rng.next_u64().to_le_bytes()),
            ..Account::default()
        }
    }

    /// Makes sure that a new neighbour has an account. Spec ACC-8.
    pub(super) fn open_account(&mut self, handle: Handle) {
        if self.node(handle).is_none() {
            if self.nodes.is_full()
                && let Some((idx, _)) = self
                    .nodes
                    .iter()
                    .min_by_key(|(_, node)| (node.linked, node.hours, u16::MAX - node.absent))
            {
                self.nodes.discard(idx);
            }
            let account = self.blank(handle.0);
            let _room = self.nodes.insert(account);
        }
        if let Some(account) = self.node_mut(handle) {
            (account.linked, account.absent) = (true, 0);
        }
    }

    /// Charges an envelope to the node on its in-link, and returns its payer. Spec ACC-3.
    pub(crate) fn charge(&mut self, cx: &mut Context<'_>, at: LinkRef, len: usize) -> Payer {
        self.plan_review(cx, units(len));
        let Some(link) = cx.out.link_mut(at) else {
            return Payer::Nobody;
        };
        let name = block_of(link);
        let block = self.blocks.find(&name).or_else(|| {
            if self.blocks.is_full() {
                self.blocks.discard(self.blocks.oldest()?);
            }
            let account = self.blank(name);
            self.blocks.insert(account).ok()
        });
        let block = block
            .filter(|idx| self.blocks.touch(*idx))
            .map(Slot)
            .map(Payer::Block);
        let node = self.nodes.find(&link.handle.0).map(Slot).map(Payer::Node);
        for payer in block.into_iter().chain(node) {
            let took = &mut self.account(payer).amounts.took;
            *took = took.saturating_add(units(len));
        }
        link.open.accounts.payer = node
            .filter(|payer| self.account(*payer).hours >= PROBATION)
            .or(block)
            .unwrap_or_default();
        link.open.accounts.payer
    }

    /// Another node has carried an envelope for this one. Spec ACC-4.
    pub(crate) fn credit(&mut self, cx: &Context<'_>, by: Handle, len: usize) {
        self.add_credit(by, len);
        // No neighbour's standing falls by this.
        self.plan_review(cx, 0);
    }

    pub(super) fn add_credit(&mut self, by: Handle, len: usize) {
        self.state.own.took = self.state.own.took.saturating_add(units(len));
        if let Some(relay) = self.node_mut(by) {
            relay.amounts.gave = relay.amounts.gave.saturating_add(units(len));
        }
    }

    /// Another node has proved work that this one ordered. Spec ACC-28.
    pub(crate) fn note_work(&mut self, by: Handle) {
        if let Some(worker) = self.node_mut(by) {
            worker.new_work = WORK_PER_HOUR;
        }
    }

    /// This node has carried an envelope for another. Spec ACC-14.
    pub(crate) fn carried(&mut self, cx: &mut Context<'_>, len: usize) {
        self.state.own.gave = self.state.own.gave.saturating_add(units(len));
        self.acted_as(cx, Role::Relay);
    }

    /// The hourly step. More than one hour has passed if the device slept. Spec ACC-5, ACC-6.
    pub(super) fn pass_hours(&mut self, cx: &Context<'_>, hours: u64) {
        self.state.own.decay(hours);
        self.blocks.retain(|block| {
            block.amounts.decay(hours);
            block.amounts.took > 0
        });
        self.nodes.retain(|node| node.age(hours) || node.linked);
        let mut newcomers = heapless::Vec::<(_, _, _, Handle), MAX_LISTED>::new();
        for (n, link) in cx.out.links.filter(Link::is_active).enumerate() {
            self.open_account(link.handle);
            if let Some(node) = self.node(link.handle).filter(|node| node.hours < PROBATION)
                && newcomers.iter().all(|(.., handle)| *handle != link.handle)
            {
                let _room =
                    newcomers.push((block_of(link), PROBATION - node.hours, n, link.handle));
            }
        }
        newcomers.sort_unstable();
        for block in newcomers.chunk_by(|a, b| a.0 == b.0) {
            if let Some(node) = block
                .first()
                .and_then(|(.., handle)| self.node_mut(*handle))
            {
                node.hours += 1;
            }
        }
    }
}

fn block_weight(took: u32) -> u32 {
    (u64::from(BLOCK_WEIGHT) * BLOCK_ALLOWANCE / (u64::from(took) + BLOCK_ALLOWANCE)).max(1) as u32
}
