//! Tests whether a neighbour forwards, with an empty message to a member behind it. Only that member can prove it.
//! Spec: ring, "Relays that drop".

use super::trust::{HOUR, fail};
use super::{Host, Requester, Ring, point};
use crate::context::Context;
use crate::egress::LinkRef;
use crate::identity::PublicKey;
use crate::open::neighbours::{Neighbour, SUSPECT};
use crate::open::peers::scatter;
use crate::time::Span;
use crate::wire::{Handle, Proof, Reference};

/// The least wait for a probe's proof. Spec RNG-27.
const PATIENCE: Span = Span::from_secs(2);
/// A neighbour is left alone for this long when it first fails. Its targets may just have crashed.
const FIRST_FAILURE: Span = Span::from_secs(60);
/// After so many lost probes in a row a neighbour has failed. Spec RNG-29.
const FAILED: u8 = 4;

/// Sends the probes that are due. Spec RNG-27.
pub(crate) fn send_relay_probes<'a>(host: &mut impl Host<'a>) {
    let links = host.ring().map(|(ring, ..)| ring.neighbours.links());
    for at in links.into_iter().flatten() {
        let target = host
            .ring()
            .and_then(|(mut ring, cx, _)| next_relay_probe(&mut ring, cx, at));
        if let Some(proof) = target.and_then(|target| host.send_relay_probe(at, &target))
            && let Some((mut ring, cx, _)) = host.ring()
        {
            ring.expect_answer(cx, at);
            if let Some(neighbour) = ring.neighbours.get_mut(at) {
                neighbour.trust.proof = Some(proof);
                neighbour.trust.awaited = true;
                neighbour.trust.sent_ms = cx.now.as_millis() as u16;
            }
        }
    }
}

/// Counts a lost probe, and returns the recipient of the next one if that is due.
fn next_relay_probe(ring: &mut Ring<'_>, cx: &mut Context<'_>, at: LinkRef) -> Option<PublicKey> {
    let neighbour = ring.neighbours.get(at)?;
    let position = neighbour.position?;
    let mut trust = neighbour.trust;
    // A small ring has nobody else to choose, so only a test that has begun goes on.
    let is_under_test = trust.lost > 0 || trust.awaited;
    let is_pointless = ring.is_small() && !is_under_test;
    if is_pointless || !ring.is_due_or_plan(cx, trust.due) {
        return None;
    }
    if trust.awaited {
        trust.awaited = false;
        trust.lost += 1;
        ring.state.health.note_probe(cx.now, None);
    }
    if trust.lost >= FAILED {
        fail(ring, cx, at, FIRST_FAILURE);
        return None;
    }
    let link = cx.out.link(at)?;
    let target = relay_probe_target(ring, cx, at);
    let wait = match target {
        Some(_) => link.rtt.unwrap_or_default().times(4),
        None => cx.now.since(link.open.neighbours.since),
    };
    trust.due = ring.review_in(cx, wait.clamp(PATIENCE, HOUR));
    ring.neighbours.get_mut(at)?.trust = trust;
    // The known targets may be gone, so the neighbour gets to name others.
    if target.is_none() || trust.lost == SUSPECT {
        ring.ask_near(cx, position, Some(at), Requester::Near);
    }
    target
}

/// A random member in the neighbour's list whose key is known.
fn relay_probe_target(ring: &mut Ring<'_>, cx: &Context<'_>, at: LinkRef) -> Option<PublicKey> {
    let salt = ring.rng.next_u64();
    let neighbour = ring.neighbours.get(at)?;
    let listed = neighbour
        .list
        .iter()
        .filter_map(|listed| ring.members.get(listed.position()?));
    let others = listed.filter(|member| member.handle != neighbour.handle);
    let drawn = others
        .min_by_key(|member| (cx.now < member.avoid, scatter(salt ^ point(member.handle))))?;
    PublicKey::from_bytes(drawn.key).ok()
}

pub(crate) fn is_relay_probe(ring: &Ring<'_>, at: LinkRef, reference: Reference) -> bool {
    let neighbour = ring.neighbours.get(at);
    neighbour.and_then(|neighbour| Some(neighbour.trust.proof?.reference)) == Some(reference)
}

/// If a proof is that of a probe, returns the neighbour that passes by it, or [`Handle::NONE`] for a repeat.
pub(crate) fn on_relay_probe_proof(
    ring: &mut Ring<'_>,
    cx: &Context<'_>,
    proof: Proof,
) -> Option<Handle> {
    let is_probed = |neighbour: &&Neighbour| neighbour.trust.proof == Some(proof);
    let probed = ring.neighbours.values().find(is_probed)?;
    // A proof may come twice, and only the first shows anything.
    if !probed.trust.awaited && probed.trust.lost == 0 {
        return Some(Handle::NONE);
    }
    if probed.trust.awaited {
        let delay_ms = (cx.now.as_millis() as u16).wrapping_sub(probed.trust.sent_ms);
        let delay = Span::from_millis(delay_ms.into());
        ring.state.health.note_probe(cx.now, Some(delay));
    }
    let (at, handle) = (probed.at, probed.handle);
    let due = cx.now.plus(ring.jitter(HOUR));
    if let Some(Neighbour { trust, .. }) = ring.neighbours.get_mut(at) {
        trust.awaited = false;
        trust.passed = true;
        trust.lost = 0;
        trust.due = due;
    }
    ring.members.change(handle, |member| member.failures = 0);
    ring.review_soon(cx);
    Some(handle)
}
