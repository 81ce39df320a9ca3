//! Finds neighbours that take messages and do not forward them. Spec: ring, "Relays that drop".

use super::{Host, Requester, Ring, point};
use crate::api::LinkId;
use crate::context::Context;
use crate::egress::LinkRef;
use crate::identity::PublicKey;
use crate::open::neighbours::{Neighbour, SUSPECT};
use crate::open::peers::scatter;
use crate::policy::push_evicting;
use crate::time::Span;
use crate::wire::{Proof, Reference};

/// The least wait for a probe's proof. Spec RNG-27.
const PATIENCE: Span = Span::from_secs(2);
/// A neighbour is probed this often, and is left alone for at most this long. Spec RNG-27, RNG-29.
const HOUR: Span = Span::from_secs(3_600);
/// It is left alone for this long when it first fails. Its targets may just have crashed.
const FIRST_FAILURE: Span = Span::from_secs(60);
/// After so many lost probes in a row a neighbour has failed. Spec RNG-29.
const FAILED: u8 = 4;
/// A link's score counts from the first number of copies on, and is halved at the second. Spec RNG-30.
const SCORED: (u8, u8) = (6, 32);
const LEAST_PERCENT: u64 = 60;

/// The latest envelopes that were retried over another link, each with the out-link of the lost copy and the in-link.
pub(super) type RetriedCopies = heapless::Vec<(Reference, LinkRef, Option<LinkId>), 16>;

/// Sends the probes that are due. Spec RNG-27.
pub(crate) fn send_relay_probes<'a>(host: &mut impl Host<'a>) {
    let links = host.ring().map(|(ring, ..)| ring.neighbours.links());
    for at in links.into_iter().flatten() {
        let target = host
            .ring()
            .and_then(|(mut ring, cx, _)| ring.next_relay_probe(cx, at));
        if let Some(proof) = target.and_then(|target| host.send_relay_probe(at, &target))
            && let Some((mut ring, cx, _)) = host.ring()
        {
            ring.expect_answer(cx, at);
            if let Some(neighbour) = ring.neighbours.get_mut(at) {
                neighbour.trust.proof = Some(proof);
                neighbour.trust.awaited = true;
            }
        }
    }
}

impl Ring<'_> {
    /// Counts a lost probe, and returns the recipient of the next one if that is due.
    fn next_relay_probe(&mut self, cx: &mut Context<'_>, at: LinkRef) -> Option<PublicKey> {
        let neighbour = self.neighbours.get(at)?;
        let (position, mut trust) = (neighbour.position?, neighbour.trust);
        if self.is_small() && trust.lost == 0 && !trust.awaited || !self.is_due(cx, trust.due) {
            return None;
        }
        trust.lost += u8::from(core::mem::take(&mut trust.awaited));
        if trust.lost >= FAILED {
            self.fail(cx, at, FIRST_FAILURE);
            return None;
        }
        let link = cx.out.link(at)?;
        let target = self.relay_probe_target(cx, at);
        let wait = match target {
            Some(_) => link.rtt.unwrap_or_default().times(4),
            None => cx.now.since(link.open.neighbours.since),
        };
        trust.due = self.review_in(cx, wait.clamp(PATIENCE, HOUR));
        self.neighbours.get_mut(at)?.trust = trust;
        if target.is_none() || trust.lost == SUSPECT {
            self.ask_near(cx, position, Some(at), Requester::Near);
        }
        target
    }

    /// A random member in the neighbour's list whose key is known.
    fn relay_probe_target(&mut self, cx: &Context<'_>, at: LinkRef) -> Option<PublicKey> {
        let salt = self.rng.next_u64();
        let neighbour = self.neighbours.get(at)?;
        let listed = neighbour
            .list
            .iter()
            .filter_map(|listed| self.member(listed.position()?));
        let others = listed.filter(|member| member.handle != neighbour.handle);
        let drawn = others
            .min_by_key(|member| (cx.now < member.avoid, scatter(salt ^ point(member.handle))))?;
        PublicKey::from_bytes(drawn.key).ok()
    }

    /// Stops relying on a neighbour for `first`, or for an hour if it has failed before. Spec RNG-29.
    pub(crate) fn fail(&mut self, cx: &Context<'_>, at: LinkRef, first: Span) -> Option<()> {
        let member = self.member_mut(self.neighbours.get(at)?.position?)?;
        member.avoid = cx.now.plus(if member.failures == 0 { first } else { HOUR });
        member.failures = member.failures.saturating_add(1);
        let trust = member.initial_trust();
        self.neighbours.get_mut(at)?.trust = trust;
        self.review_soon(cx);
        Some(())
    }

    pub(crate) fn is_relay_probe(&self, at: LinkRef, reference: Reference) -> bool {
        let neighbour = self.neighbours.get(at);
        neighbour.and_then(|neighbour| Some(neighbour.trust.proof?.reference)) == Some(reference)
    }

    /// Returns whether a proof is that of a probe.
    pub(crate) fn on_relay_probe_proof(&mut self, cx: &Context<'_>, proof: Proof) -> bool {
        let is_probed = |neighbour: &&Neighbour| neighbour.trust.proof == Some(proof);
        let Some(probed) = self.neighbours.values().find(is_probed) else {
            return false;
        };
        // A proof may come twice, and only the first shows anything.
        if !probed.trust.awaited && probed.trust.lost == 0 {
            return true;
        }
        let (at, handle) = (probed.at, probed.handle);
        let due = cx.now.plus(self.jitter(HOUR));
        if let Some(Neighbour { trust, .. }) = self.neighbours.get_mut(at) {
            (trust.awaited, trust.passed, trust.lost, trust.due) = (false, true, 0, due);
        }
        self.change_member(handle, |member| member.failures = 0);
        self.review_soon(cx);
        true
    }

    /// An envelope's copy over this link brought no proof, and the next takes another. With `None`, no link is
    /// to blame for any copy.
    pub(super) fn note_retry(
        &mut self,
        reference: Reference,
        lost_on: Option<LinkRef>,
        from: Option<LinkId>,
    ) {
        let retried = &mut self.state.retried;
        retried.retain(|(other, link, _)| {
            *other != reference || lost_on.is_some_and(|at| at != *link)
        });
        let Some(lost_on) = lost_on else { return };
        push_evicting(retried, (reference, lost_on, from));
    }

    /// A valid proof came over this link. Copies lost on other links now count against them. Spec RNG-30.
    pub(crate) fn note_proof(&mut self, cx: &Context<'_>, reference: Reference, over: LinkRef) {
        self.score(cx, over, true);
        let same = |(retried, ..): &(Reference, _, _)| *retried == reference;
        while let Some(n) = self.state.retried.iter().position(same) {
            let (_, lost_on, from) = self.state.retried.remove(n);
            // One neighbour alone could stage any number of losses.
            if lost_on != over
                && let Some(neighbour) = self.neighbours.get_mut(lost_on)
                && (from.is_none()
                    || core::mem::replace(&mut neighbour.trust.accuser, from) != from)
            {
                self.score(cx, lost_on, false);
            }
        }
    }

    pub(crate) fn score(&mut self, cx: &Context<'_>, at: LinkRef, proven: bool) {
        let small = self.is_small();
        let Some(Neighbour { trust, .. }) = self.neighbours.get_mut(at) else {
            return;
        };
        if trust.expected >= SCORED.1 {
            (trust.expected, trust.proven) = (trust.expected / 2, trust.proven / 2);
        }
        trust.expected += 1;
        trust.proven += u8::from(proven);
        if !small
            && trust.expected >= SCORED.0
            && u64::from(trust.proven) * 100 < u64::from(trust.expected) * LEAST_PERCENT
        {
            self.fail(cx, at, HOUR);
        }
    }
}
