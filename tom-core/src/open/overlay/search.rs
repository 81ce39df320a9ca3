//! Runs lookups: sends their questions and uses the answers. Spec: overlay, "Lookup".

use super::concern::Host;
use super::exchange::learn_all;
use super::routes::{dial_towards, found_nothing};
use super::{Goal, HopState, Lookup, PATHS, Tables};
use crate::bounded::Idx;
use crate::context::{Context, Step};
use crate::egress::{LinkRef, OverlayJob, Queue};
use crate::error::DropReason;
use crate::identity::PublicKey;
use crate::routing;
use crate::time::Instant;
use crate::wire::Handle;
use crate::wire::open::{Beats, Contacts};

/// How many nodes store a peer record. Spec OVL-21.
const REPLICAS: usize = 8;

/// Starts a lookup. False: there is nobody to ask.
pub(crate) fn start_lookup<'a>(host: &mut impl Host<'a>, target: Handle, goal: Goal) -> bool {
    let Some((mut overlay, cx, _)) = host.overlay() else {
        return false;
    };
    let Some(idx) = overlay.begin(target, goal, cx.now) else {
        return false;
    };
    overlay.add_neighbours(cx, idx);
    advance(host, idx);
    host.overlay()
        .is_some_and(|(overlay, ..)| overlay.lookups.get(idx).is_some())
}

/// Advances every lookup that is due.
pub(super) fn advance_due<'a>(host: &mut impl Host<'a>) {
    advance_each(host, |lookup, now| lookup.wake <= now);
}

/// A node cannot be dialled: lookups that wait for it go on.
pub(super) fn on_unreachable<'a>(host: &mut impl Host<'a>, handle: Handle) {
    advance_each(host, |lookup, _| {
        let asked = |state: HopState| matches!(state, HopState::Asked(_));
        let hop = lookup
            .hops
            .iter_mut()
            .find(|hop| hop.handle == handle && asked(hop.state));
        hop.map(|hop| hop.state = HopState::Silent).is_some()
    });
}

fn advance_each<'a>(host: &mut impl Host<'a>, mut pick: impl FnMut(&mut Lookup, Instant) -> bool) {
    let mut next = host
        .overlay()
        .and_then(|(overlay, ..)| overlay.lookups.oldest());
    while let Some(idx) = next {
        let Some((mut overlay, cx, _)) = host.overlay() else {
            return;
        };
        next = overlay.lookups.after(idx);
        if overlay
            .lookups
            .get_mut(idx)
            .is_some_and(|lookup| pick(lookup, cx.now))
        {
            advance(host, idx);
        }
    }
}

fn advance<'a>(host: &mut impl Host<'a>, idx: Idx) {
    let Some((mut overlay, cx, routing)) = host.overlay() else {
        return;
    };
    if let Some(lookup) = overlay.ask_next(cx, routing, idx) {
        finish(host, &lookup);
    }
}

/// An answer to a lookup. Spec OVL-19.
pub(super) fn on_found<'a>(
    host: &mut impl Host<'a>,
    at: LinkRef,
    nonce: u32,
    records: Beats<'_>,
    contacts: Contacts<'_>,
) -> Step {
    let (mut overlay, cx, _) = host.overlay().ok_or(DropReason::UnknownFrame)?;
    let (idx, target) = overlay.note_found(cx, at, nonce, contacts)?;
    let learnt = learn_all(host, at, records);
    let (mut overlay, _, _) = host.overlay().ok_or(DropReason::UnknownFrame)?;
    let news = |lookup: &Lookup| overlay.time_of(target) > lookup.known;
    let found = overlay
        .lookups
        .get(idx)
        .is_some_and(|lookup| lookup.goal == Goal::Find && news(lookup));
    if found && let Some(lookup) = overlay.lookups.remove(idx) {
        finish(host, &lookup);
    } else {
        advance(host, idx);
    }
    learnt?;
    Ok(None)
}

/// Uses the result of a lookup.
fn finish<'a>(host: &mut impl Host<'a>, lookup: &Lookup) {
    match lookup.goal {
        Goal::Find if dial_towards(host, lookup.target) => {}
        Goal::Find => found_nothing(host, lookup.target),
        Goal::Around => {}
        Goal::Custody => host.holders_found(lookup),
        Goal::Publish => {
            let Some((_, cx, routing)) = host.overlay() else {
                return;
            };
            for handle in lookup.answered().into_iter().take(REPLICAS) {
                if let Some(at) = routing.linked_to(cx, handle) {
                    cx.out.push(at, Queue::Control, OverlayJob::Keep);
                }
            }
        }
    }
}

impl Tables<'_> {
    /// Adds the active neighbours to a new lookup.
    fn add_neighbours(&mut self, cx: &Context<'_>, idx: Idx) {
        // Neighbours know nodes that we do not, and the nearest ones answer soonest.
        let links = cx.out.links.iter().filter(|(_, link)| link.open.active);
        let mut near: heapless::Vec<_, 64> = links
            .map(|(idx, link)| (link.rtt.is_none(), link.rtt, idx))
            .take(64)
            .collect();
        near.sort_unstable();
        for ((_, _, at), path) in near.into_iter().zip((0..PATHS).cycle()) {
            if let Some(lookup) = self.lookups.get_mut(idx)
                && let Some(link) = cx.out.links.get(at)
            {
                lookup.add_neighbour(*link.peer.as_bytes(), path);
            }
        }
    }

    /// Sends the next questions of a lookup. Returns the lookup if it is over. Spec OVL-17, OVL-18.
    fn ask_next(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Tables<'_>,
        idx: Idx,
    ) -> Option<Lookup> {
        let now = cx.now;
        if let Some(lookup) = self.lookup_mut(idx) {
            lookup.age(now);
        }
        for path in 0..PATHS {
            // This terminates: each round marks one more node as asked or silent.
            while let Some(lookup) = self.lookup_mut(idx) {
                let Some(at) = lookup.next(path) else { break };
                if self.ask_hop(cx, routing, idx, at) {
                    break;
                }
            }
        }
        let lookup = self.lookup_mut(idx)?;
        lookup.age(now);
        let over = lookup.end <= now || !lookup.waits();
        over.then(|| self.lookups.remove(idx))?
    }

    fn lookup_mut(&mut self, idx: Idx) -> Option<&mut Lookup> {
        self.lookups.get_mut(idx)
    }

    /// Sends a lookup's request to one node, dialling it if necessary. Returns `false` if it is
    /// unreachable.
    fn ask_hop(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Tables<'_>,
        idx: Idx,
        at: usize,
    ) -> bool {
        let now = cx.now;
        let Some(lookup) = self.lookup_mut(idx) else {
            return false;
        };
        let (nonce, target) = (lookup.nonce, lookup.target);
        let Some(hop) = lookup.hops.get_mut(at) else {
            return false;
        };
        hop.state = HopState::Asked(now);
        let (handle, key, packed) = (hop.handle, hop.key, hop.packed.clone());
        let job = OverlayJob::Find {
            nonce,
            handle: target,
        };
        let asked = match routing.linked_to(cx, handle) {
            Some(link) => {
                let open = cx.out.link(link).is_some_and(|link| link.open.member);
                open && cx.out.push(link, Queue::Control, job)
            }
            None => PublicKey::from_bytes(key)
                .is_ok_and(|key| self.dial_at(cx, routing, key, &packed, None)),
        };
        if !asked
            && let Some(lookup) = self.lookup_mut(idx)
            && let Some(hop) = lookup.hops.get_mut(at)
        {
            hop.state = HopState::Silent;
        }
        asked
    }

    /// Asks the questions that waited for this link. Waiting for its HELLO would cost half a round trip.
    /// Spec OVL-1.
    pub(super) fn ask_dialled(&mut self, cx: &mut Context<'_>, at: LinkRef, handle: Handle) {
        let now = cx.now;
        let mut next = self.lookups.oldest();
        while let Some(idx) = next {
            next = self.lookups.after(idx);
            let Some(lookup) = self.lookups.get_mut(idx) else {
                continue;
            };
            let (nonce, target) = (lookup.nonce, lookup.target);
            let asked = |state: HopState| matches!(state, HopState::Asked(_));
            let mut hops = lookup.hops.iter_mut();
            if let Some(hop) = hops.find(|hop| hop.handle == handle && asked(hop.state)) {
                // The wait for the answer begins now.
                hop.state = HopState::Asked(now);
                let handle = target;
                cx.out
                    .push(at, Queue::Control, OverlayJob::Find { nonce, handle });
            }
        }
    }

    /// Notes the contacts in an answer. Returns its lookup and that lookup's target. Spec OVL-19.
    fn note_found(
        &mut self,
        cx: &Context<'_>,
        at: LinkRef,
        nonce: u32,
        contacts: Contacts<'_>,
    ) -> Result<(Idx, Handle), DropReason> {
        let from = cx.out.link(at).map(|link| link.handle);
        let idx = self.lookups.find(&nonce).ok_or(DropReason::ReachUnknown)?;
        let lookup = self.lookups.get_mut(idx).ok_or(DropReason::ReachUnknown)?;
        let asked = |state: HopState| matches!(state, HopState::Asked(_));
        let mut hops = lookup.hops.iter_mut();
        let hop = hops
            .find(|hop| Some(hop.handle) == from && asked(hop.state))
            .ok_or(DropReason::ReachUnknown)?;
        hop.state = HopState::Answered;
        let path = hop.path;
        let me = cx.public.as_bytes();
        for contact in contacts.filter(|contact| contact.key != *me) {
            lookup.add(contact.key, contact.candidates, path);
        }
        Ok((idx, lookup.target))
    }
}
