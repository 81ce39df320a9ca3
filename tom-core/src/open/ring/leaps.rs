//! A relay far from the destination spends no hop, so that eight suffice in a large ring. Spec: ring, "Leaps".

use super::{Sight, gap, point};
use crate::egress::LinkRef;
use crate::wire::{Handle, Head, MAX_HOPS};

/// A distance of more than so many spacings is far. Spec RNG-36.
const FAR: u64 = 64;

impl Sight<'_> {
    /// Whether a copy keeps its hop on this link. Spec RNG-36.
    pub(crate) fn is_leap(self, head: &Head, to: LinkRef) -> bool {
        let Some(distance) = self.far_distance(head, head.dst) else {
            return false;
        };
        self.neighbours.is(to, |next| {
            let listed = next.list.iter().filter_map(|listed| listed.position());
            let mut in_sight = listed.chain(next.position);
            next.position.is_some()
                && in_sight.any(|position| gap(position, point(head.dst)) <= distance / 2)
        })
    }

    /// Whether a RESP keeps its hop. It does wherever its copy for `dst` may have leapt. Spec RNG-37.
    pub(crate) fn is_leap_back(self, head: &Head, dst: Handle) -> bool {
        self.far_distance(head, dst).is_some()
    }

    /// This member's distance from `dst`, if it is far. The first relay is never far, so that an envelope with all its
    /// hops is known to come from its sender.
    fn far_distance(self, head: &Head, dst: Handle) -> Option<u64> {
        let distance = gap(self.place.position?, point(dst));
        (head.hop < MAX_HOPS && distance / FAR > self.place.spacing()).then_some(distance)
    }
}
