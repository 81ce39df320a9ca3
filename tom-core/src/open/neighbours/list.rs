//! The list of neighbours that this node tells them. Spec: ring, "Lists".

use super::Neighbours;
use crate::context::Context;
use crate::egress::Link;
use crate::wire::Handle;
use crate::wire::open::{Listed, MAX_LISTED};

/// The `delay` of a link whose round trip is unknown or very long.
const SLOWEST: u8 = 127;

/// What a list holds of a handle.
pub(crate) const fn head(handle: Handle) -> u32 {
    u32::from_be_bytes(handle.head())
}

/// The part of a position that all members of one address block share.
pub(crate) const fn sector(position: u64) -> u32 {
    (position >> 32) as u32
}

/// This node's list. Each slot has the version in which it last changed.
#[derive(Clone, Debug)]
pub(crate) struct OwnList {
    pub(crate) slots: heapless::Vec<(Listed, u32), MAX_LISTED>,
    pub(crate) version: u32,
}

impl Default for OwnList {
    fn default() -> Self {
        Self {
            slots: heapless::Vec::new(),
            version: 1,
        }
    }
}

impl OwnList {
    pub(crate) fn set(&mut self, mut entries: heapless::Vec<Listed, MAX_LISTED>) {
        let next = self.version.saturating_add(1);
        entries.sort_unstable_by_key(|listed| listed.head);
        for slot in self
            .slots
            .iter_mut()
            .filter(|(listed, _)| listed.delay != 0)
        {
            let old = slot.0;
            let found = entries.binary_search_by_key(&old.head, |listed| listed.head);
            let new = found.map(|at| entries.remove(at)).unwrap_or_default();
            // A round trip is told once.
            let delay = if new.delay == 0 || old.delay == SLOWEST {
                new.delay
            } else {
                old.delay
            };
            if (Listed { delay, ..new }) != old {
                (*slot, self.version) = ((new, next), next);
            }
        }
        for new in &entries {
            let mut slots = self.slots.iter();
            if slots.any(|(listed, _)| listed.delay != 0 && listed.head == new.head) {
                continue;
            }
            self.version = next;
            match self.slots.iter_mut().find(|(listed, _)| listed.delay == 0) {
                Some(free) => *free = (*new, next),
                None => drop(self.slots.push((*new, next))),
            }
        }
    }
}

impl Neighbours<'_> {
    /// Has every neighbour sent a LINKS at its next turn.
    pub(crate) fn owe_lists(&mut self) {
        self.table.for_each_mut(|neighbour| neighbour.owed = true);
    }

    /// `behind`: the guests of this node's guests. Spec RNG-16.
    pub(crate) fn update_list(&mut self, cx: &Context<'_>, is_member: bool, behind: &[Handle]) {
        let listed = |link: &Link| Listed {
            delay: link.rtt.map_or(SLOWEST, |rtt| {
                (rtt.as_millis() / 4).clamp(1, SLOWEST.into()) as u8
            }),
            head: head(link.handle),
            ..Listed::default()
        };

        let neighbours = self
            .table
            .filter(|neighbour| is_member || neighbour.position.is_none());
        let neighbours = neighbours.filter_map(|neighbour| {
            Some(Listed {
                server: neighbour.server,
                sector: neighbour.trusted_position().map_or(0, sector),
                ..listed(cx.out.link(neighbour.at)?)
            })
        });
        let links = &cx.out.links;
        let outsiders = links.filter(|link| link.greeted && !link.takes_part());
        let behind = behind.iter().map(|handle| Listed {
            delay: SLOWEST,
            head: head(*handle),
            ..Listed::default()
        });
        let all = neighbours.chain(outsiders.map(listed)).chain(behind);
        let entries: heapless::Vec<_, MAX_LISTED> = all
            .take(if cx.config.forwards() { MAX_LISTED } else { 0 })
            .collect();
        self.state.list.set(entries);
    }
}
