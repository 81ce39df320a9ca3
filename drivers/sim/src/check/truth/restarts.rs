//! When nodes were up, and what crashes and restored disks did to their messages.

use tom_core::wire::MessageId;

use super::{Told, Truth};
use crate::time::{Span, Time};

impl Truth {
    /// A node has lost what its disk showed.
    pub(crate) fn wiped(&mut self, node: u32) {
        let told = self.told.iter_mut().flatten();
        told.filter(|told| told.to == node)
            .for_each(|told| told.over = false);
    }

    /// The recipient's disk does not have it any more. A sender may still be told that it was delivered: the
    /// proof was true when it was made. None may be made from now on.
    pub(crate) fn replaced(&mut self, number: u32) {
        if let Some(told) = self.get_mut(number) {
            told.over = false;
            let place = (told.to, number);
            if !told.taken {
                self.replaced.insert(place);
            }
        }
    }

    /// The messages that a node lost in a restore, with their senders.
    pub(crate) fn replaced_at(&self, node: u32) -> impl Iterator<Item = (u32, u32)> {
        let lost = self.replaced.range((node, 0)..=(node, u32::MAX));
        lost.filter_map(|(_, number)| Some((*number, self.get(*number)?.from)))
    }

    /// Whether both ends have lost an unconfirmed message.
    pub(crate) fn erased(&self, told: &Told) -> bool {
        !told.taken && (told.orphaned || self.replaced.contains(&(told.to, told.number)))
    }

    /// The recipient's disk shows it as it was before its application had it.
    pub(crate) fn back(&mut self, number: u32) {
        if let Some(told) = self.get_mut(number) {
            told.over = false;
            let place = (told.to, number);
            self.replaced.remove(&place);
        }
    }

    /// Restores the sender's messages that `keeps` names, even if they were settled.
    pub(crate) fn reopened(&mut self, node: u32, keeps: &dyn Fn(MessageId) -> bool) {
        for told in self.told.iter_mut().flatten() {
            if told.from == node && keeps(told.id) {
                told.orphaned = false;
                told.revived |= self.open.insert((node, told.number));
                self.waiting.insert(told.number);
                self.ending.insert((told.ends, told.number));
            }
        }
    }

    pub(crate) fn up(&mut self, node: u32, now: Time) {
        if let Some(lives) = self.lives.get_mut(node as usize) {
            lives.push((now, Time::NEVER));
        }
    }

    /// The total uptime of all nodes.
    pub(crate) fn time_up(&self, now: Time) -> Span {
        let lives = self.lives.iter().flatten();
        Span(lives.map(|(up, down)| now.min(*down).since(*up).0).sum())
    }

    /// The total uptime of one node.
    pub(crate) fn time_up_of(&self, node: u32, now: Time) -> Span {
        let lives = self.lives.get(node as usize).into_iter().flatten();
        Span(lives.map(|(up, down)| now.min(*down).since(*up).0).sum())
    }

    /// Whether a node has been up all the time since.
    pub(crate) fn ran(&self, node: u32, since: Time) -> bool {
        let life = self.lives.get(node as usize).and_then(|lives| lives.last());
        life.is_some_and(|(start, end)| *start <= since && *end == Time::NEVER)
    }

    /// Records a crash and returns the messages that were not on the node's disk.
    pub(crate) fn down(
        &mut self,
        node: u32,
        now: Time,
        keeps: &dyn Fn(MessageId) -> bool,
    ) -> Vec<u32> {
        if let Some((_, end)) = self
            .lives
            .get_mut(node as usize)
            .and_then(|lives| lives.last_mut())
        {
            *end = now;
        }
        self.forgotten(node, keeps)
    }

    /// Forgets and returns the node's messages that are not on its disk.
    pub(crate) fn forgotten(&mut self, node: u32, keeps: &dyn Fn(MessageId) -> bool) -> Vec<u32> {
        let mut lost = Vec::new();
        for (number, id) in self.open_of(node) {
            if keeps(id) {
                continue;
            }
            if let Some(told) = self.get_mut(number) {
                told.orphaned = true;
            }
            self.settle(node, number);
            lost.push(number);
        }
        lost
    }

    /// Whether a message's recipient was up at any time of its life.
    pub(crate) fn could_arrive(&self, told: &Told) -> bool {
        self.lives.get(told.to as usize).is_some_and(|lives| {
            lives
                .iter()
                .any(|(up, down)| *up < told.ends && *down > told.accepted)
        })
    }

    /// For how long a message's recipient was up within its life.
    pub(crate) fn met(&self, told: &Told) -> Span {
        let lives = self.lives.get(told.to as usize).into_iter().flatten();
        let met = lives.map(|(up, down)| {
            let (from, to) = ((*up).max(told.accepted), (*down).min(told.ends));
            if from < to { to.since(from).0 } else { 0 }
        });
        Span(met.sum())
    }
}
