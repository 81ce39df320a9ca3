//! What can go wrong, and be put right again.

use serde::{Deserialize, Serialize};

use super::{Error, Sim};
use crate::draw::Chance;
use crate::scenario::model::Loss;
use crate::scenario::{Behaviour, Deed, External};
use crate::time::Span;

/// The partitions of a scenario have lower numbers.
const PARTITION: u32 = u32::MAX;

/// Something that happens to a node or to the network. A variant's first number is the node.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Fault {
    /// The node finishes its writes and stops, without telling its peers.
    Stop(u32),
    /// The node stops, and loses the writes that are under way.
    Crash(u32),
    /// The node starts from its disk. Its application has to serve and subscribe again.
    Start(u32),
    /// The node gets another IP address.
    Move(u32),
    /// The node hears and does nothing for this long, like a closed laptop.
    Suspend(u32, Span),
    /// The node's wall clock steps by so many milliseconds.
    StepClock(u32, i64),
    /// The node's disk is full (`true`), or works again.
    FullDisk(u32, bool),
    /// A node that is down loses its records, and keeps its identity.
    Wipe(u32),
    /// The node's disk is copied.
    BackUp(u32),
    /// A node that is down gets that copy back.
    Restore(u32, Restore),
    /// The node becomes an adversary, or honest again (`None`).
    Turn(u32, Option<Behaviour>),
    /// No packet passes between these nodes and all others. It replaces an earlier partition.
    Partition(Vec<u32>),
    /// The partition is over.
    Heal,
    /// No packet passes between two nodes, so they need a relay.
    Cut(u32, u32),
    /// That cut is over.
    Repair(u32, u32),
    /// Every packet is lost with this chance, or as usual (`None`).
    Loss(Option<Chance>),
}

/// How a copy of a disk is put back.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Restore {
    /// As a disk image, so the node cannot tell.
    #[default]
    Image,
    /// As a copied folder, which the node notices, so earlier grants are in doubt.
    Folder,
    /// As `tom restore` does: only the decisions and the known peers, with earlier grants in doubt.
    Backup,
}

impl Fault {
    /// The nodes that it names.
    pub(crate) fn nodes(&self) -> Vec<u32> {
        match *self {
            Self::Stop(node)
            | Self::Crash(node)
            | Self::Start(node)
            | Self::Move(node)
            | Self::Suspend(node, _)
            | Self::StepClock(node, _)
            | Self::FullDisk(node, _)
            | Self::Wipe(node)
            | Self::BackUp(node)
            | Self::Restore(node, _)
            | Self::Turn(node, _) => vec![node],
            Self::Cut(a, b) | Self::Repair(a, b) => vec![a, b],
            Self::Partition(ref side) => side.clone(),
            Self::Heal | Self::Loss(_) => Vec::new(),
        }
    }

    /// How the network's model and a trace know it, if they do.
    pub(crate) fn to_deed(&self) -> Option<Deed> {
        let one_way = false;
        Some(match *self {
            Self::Stop(node) | Self::Crash(node) => Deed::Crash { node },
            Self::Start(node) => Deed::Start {
                node,
                forget: false,
            },
            Self::Suspend(node, lasts) => Deed::Suspend { node, lasts },
            Self::StepClock(node, by_ms) => Deed::ClockStep { node, by_ms },
            Self::FullDisk(node, fails) => Deed::Disk { node, fails },
            Self::Turn(node, into) => Deed::Turn {
                node,
                into: into.map(TryInto::try_into).transpose().ok()?,
            },
            Self::Partition(ref side) => Deed::Cut {
                cut: PARTITION,
                side: side.as_slice().into(),
                one_way,
            },
            Self::Heal => Deed::Mend { cut: PARTITION },
            Self::Cut(a, b) => Deed::Break { a, b, one_way },
            Self::Repair(a, b) => Deed::Repair { a, b },
            Self::Loss(chance) => Deed::Weather(chance.map(Loss::Bernoulli)),
            Self::Move(_) | Self::Wipe(_) | Self::BackUp(_) | Self::Restore(..) => return None,
        })
    }
}

impl Sim {
    /// Makes something happen now.
    ///
    /// # Errors
    /// There is no such node, it is up or down when it must not be, or it has no copy to restore.
    pub fn inject(&mut self, fault: Fault) -> Result<(), Error> {
        for node in fault.nodes() {
            self.ensure_exists(node)?;
        }
        let now = self.now;
        match fault {
            Fault::Stop(node) => self.stop(node, true)?,
            Fault::Crash(node) => self.stop(node, false)?,
            Fault::Start(node) => self.start(node)?,
            Fault::Move(node) => self.move_elsewhere(node),
            Fault::Suspend(node, lasts) => self.suspend(node, lasts),
            Fault::StepClock(node, by_ms) => {
                self.host_mut(node).machine.clock.step(by_ms);
                self.tell_time(node);
                let _is_told_when_it_runs = self.feed(node, |_, _| ());
            }
            Fault::FullDisk(node, fails) => {
                let disk = &mut self.host_mut(node).disk;
                disk.fails = fails;
                disk.apply_ailment();
                self.tell_disk(node);
            }
            Fault::Wipe(node) | Fault::Restore(node, _) if self.host(node).is_up() => {
                return Err(Error::impossible(format!("node {node} is up")));
            }
            Fault::Restore(node, _) if !self.has_backup(node) => {
                return Err(Error::impossible(format!("node {node} has no backup")));
            }
            Fault::Wipe(node) => self.host_mut(node).disk.wipe(now),
            Fault::Restore(node, how) => self.host_mut(node).disk.restore(now, how),
            Fault::BackUp(node) => self.host_mut(node).disk.back_up(),
            Fault::Turn(node, into) => self.turn(node, into),
            Fault::Cut(a, b) => self.network.cut.extend([(a, b), (b, a)]),
            Fault::Repair(a, b) => {
                self.network.cut.remove(&(a, b));
                self.network.cut.remove(&(b, a));
            }
            Fault::Partition(_) | Fault::Heal | Fault::Loss(_) => {}
        }
        if let Some(deed) = fault.to_deed() {
            self.befall(deed);
        }
        Ok(())
    }

    pub(crate) fn has_backup(&self, node: u32) -> bool {
        self.host(node).disk.copy.is_some()
    }

    /// Applies an external event to the paths, and keeps it for the trace.
    pub(crate) fn befall(&mut self, deed: Deed) {
        self.network.path.befall(&deed);
        let is_first_start = self.now.0 == 0 && matches!(deed, Deed::Start { .. });
        if self.tap.trace.is_some() && !is_first_start {
            self.tap.externals.push(External { at: self.now, deed });
        }
    }
}
