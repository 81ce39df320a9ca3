//! A page shows who is there, so a tab looks up the neighbours of its neighbours. Spec WEB-11.

use alloc::collections::VecDeque;

use tom_core::api::Command;
use tom_core::identity::Keys;
use tom_core::wire::open::{RingFrame, RingFrameType};
use tom_core::wire::{Frames, Handle};

use super::Tab;
use crate::sorted::SortedSet;

/// A tab that has this many peer records looks for no more.
const ENOUGH: usize = 32;
/// Each answer has up to four records, and a link carries only this many (OVL-8).
const LOOKUPS_PER_SECOND: usize = 3;

#[derive(Debug, Default)]
pub(super) struct Named {
    /// The first bytes of the handles that lists have named, in the order in which they came.
    heads: VecDeque<[u8; 4]>,
    /// Those of this second.
    lookups: usize,
}

impl Named {
    pub(super) const fn begin_second(&mut self) {
        self.lookups = 0;
    }

    pub(super) fn read(&mut self, datagram: &[u8]) {
        let mut frames = Frames::new(datagram);
        while let [kind, _, _, behind @ ..] = frames.rest() {
            frames.next();
            let body = &behind[..behind.len().saturating_sub(frames.rest().len())];
            if *kind == RingFrameType::Links.code()
                && let Ok(RingFrame::Links(_, slots)) = RingFrame::parse(RingFrameType::Links, body)
            {
                for (_, listed) in slots.filter(|(_, listed)| listed.delay != 0) {
                    let head = listed.head.to_be_bytes();
                    if self.heads.len() < ENOUGH && !self.heads.contains(&head) {
                        self.heads.push_back(head);
                    }
                }
            }
        }
    }
}

impl<K: Keys + Clone> Tab<K> {
    pub(super) fn look_up_named(&mut self) {
        if self.named.heads.is_empty() || self.named.lookups >= LOOKUPS_PER_SECOND {
            return;
        }
        let peers = self.engine.core().known_peers();
        if peers.len() >= ENOUGH {
            self.named.heads.clear();
            return;
        }
        let keys = peers.iter().map(|peer| peer.key);
        let known: SortedSet<_> = keys
            .chain([self.engine.address()])
            .filter_map(|key| key.handle().0.first_chunk::<4>().copied())
            .collect();
        self.named.heads.retain(|head| !known.contains(head));
        while self.named.lookups < LOOKUPS_PER_SECOND
            && let Some([a, b, c, d]) = self.named.heads.pop_front()
        {
            self.named.lookups += 1;
            let nearest = Handle([a, b, c, d, 0, 0, 0, 0]);
            let _refused = self.engine.messenger.command(Command::LookUp(nearest));
        }
    }
}
