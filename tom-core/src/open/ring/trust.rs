//! Scores each neighbour by the share of its copies that were proven. Spec: ring, "Relays that drop".
//!
//! A copy without a proof shows nothing, since its recipient may be away. It counts as lost only once another copy of
//! the same envelope is proven over another link.

use super::Ring;
use crate::api::LinkId;
use crate::context::Context;
use crate::egress::LinkRef;
use crate::open::neighbours::Neighbour;
use crate::policy::push_evicting;
use crate::time::Span;
use crate::wire::Reference;

/// A neighbour is probed this often, and is left alone for at most this long. Spec RNG-27, RNG-29.
pub(super) const HOUR: Span = Span::from_secs(3_600);
/// Fewer copies than this say too little about a link. Spec RNG-30.
const JUDGED_FROM: u8 = 6;
/// At so many the counts are halved, so that recent copies weigh more.
const HALVED_AT: u8 = 32;
const LEAST_PERCENT: u64 = 60;

#[derive(Clone, Copy, Debug)]
struct RetriedCopy {
    reference: Reference,
    lost_on: LinkRef,
    /// Its in-link, or `None` for this node's own.
    from: Option<LinkId>,
}

/// The latest copies whose envelopes were retried over another link.
#[derive(Clone, Debug, Default)]
pub(super) struct RetriedCopies(heapless::Vec<RetriedCopy, 16>);

impl RetriedCopies {
    pub(super) fn note(&mut self, reference: Reference, lost_on: LinkRef, from: Option<LinkId>) {
        self.0
            .retain(|copy| copy.reference != reference || copy.lost_on != lost_on);
        push_evicting(
            &mut self.0,
            RetriedCopy {
                reference,
                lost_on,
                from,
            },
        );
    }

    /// No link is to blame for any copy of this envelope.
    pub(super) fn forget(&mut self, reference: Reference) {
        self.0.retain(|copy| copy.reference != reference);
    }

    fn take(&mut self, reference: Reference) -> Option<RetriedCopy> {
        let at = self.0.iter().position(|copy| copy.reference == reference)?;
        Some(self.0.remove(at))
    }
}

/// A valid proof came over this link. Copies lost on other links now count against them. Spec RNG-30.
pub(super) fn note_proof(
    ring: &mut Ring<'_>,
    cx: &Context<'_>,
    reference: Reference,
    over: LinkRef,
) {
    score(ring, cx, over, true);
    while let Some(copy) = ring.state.retried.take(reference) {
        if copy.lost_on == over {
            continue;
        }
        let Some(Neighbour { trust, .. }) = ring.neighbours.get_mut(copy.lost_on) else {
            continue;
        };
        // One neighbour alone could stage any number of losses, so it never accuses twice in a row.
        if copy.from.is_some() {
            if trust.accuser == copy.from {
                continue;
            }
            trust.accuser = copy.from;
        }
        score(ring, cx, copy.lost_on, false);
    }
}

fn score(ring: &mut Ring<'_>, cx: &Context<'_>, at: LinkRef, is_proven: bool) {
    let Some(Neighbour { trust, .. }) = ring.neighbours.get_mut(at) else {
        return;
    };
    if trust.expected >= HALVED_AT {
        trust.expected /= 2;
        trust.proven /= 2;
    }
    trust.expected += 1;
    trust.proven += u8::from(is_proven);
    let loses_too_many = u64::from(trust.proven) * 100 < u64::from(trust.expected) * LEAST_PERCENT;
    // A small ring has nobody else to choose.
    if loses_too_many && trust.expected >= JUDGED_FROM && !ring.is_small() {
        fail(ring, cx, at, HOUR);
    }
}

/// Stops relying on a neighbour for `first`, or for an hour if it has failed before. Spec RNG-29.
pub(super) fn fail(ring: &mut Ring<'_>, cx: &Context<'_>, at: LinkRef, first: Span) -> Option<()> {
    let member = ring.members.get_mut(ring.neighbours.get(at)?.position?)?;
    member.avoid = cx.now.plus(if member.failures == 0 { first } else { HOUR });
    member.failures = member.failures.saturating_add(1);
    let trust = member.initial_trust();
    ring.neighbours.get_mut(at)?.trust = trust;
    ring.review_soon(cx);
    Some(())
}
