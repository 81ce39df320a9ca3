//! Finds neighbours that take messages and do not forward them. Spec: ring, "Relays that drop".

use super::{Member, Origin, point};
use crate::api::LinkId;
use crate::context::Context;
use crate::egress::LinkRef;
use crate::identity::PublicKey;
use crate::open::overlay::{Host, Tables, scatter};
use crate::time::{Instant, Span};
use crate::wire::{Proof, Reference};

/// The least wait for a probe's proof. Spec RNG-27.
const PATIENCE: Span = Span::from_secs(2);
/// A neighbour is probed this often, and is left alone for at most this long. Spec RNG-27, RNG-29.
const HOUR: Span = Span::from_secs(3_600);
/// It is left alone for this long when it first fails. Its targets may just have crashed.
const FIRST_FAILURE: Span = Span::from_secs(60);
/// After so many lost probes in a row a neighbour is suspect, and then has failed. Spec RNG-28, RNG-29.
const SUSPECT: u8 = 2;
const FAILED: u8 = 4;
/// A link's score counts from the first number of copies on, and is halved at the second. Spec RNG-30.
const SCORED: (u8, u8) = (6, 32);
const LEAST_PERCENT: u64 = 60;
/// What a lost copy costs its sender, in ms.
const RETRY: u64 = 1_200;

/// The latest envelopes that were retried over another link, each with the out-link of the lost copy and the in-link.
pub(super) type Retried = heapless::Vec<(Reference, LinkRef, Option<LinkId>), 16>;

/// What is known about whether a neighbour forwards.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Trust {
    /// The proof that the latest probe is to bring.
    proof: Option<Proof>,
    awaited: bool,
    /// When that probe is lost, or the next one is due.
    due: Instant,
    /// The probes lost in a row.
    lost: u8,
    passed: bool,
    /// Whether it has failed the audits that this node ordered. Spec AUD-5.
    pub(super) failed_audits: bool,
    /// The copies that could have been proven over this link, and those that were.
    expected: u8,
    proven: u8,
    /// The in-link of the last lost copy that counted.
    accuser: Option<LinkId>,
}

impl Trust {
    /// The trust in a new neighbour. One that has failed before is suspect until it passes.
    pub(super) fn of(member: &Member) -> Self {
        match member.failures {
            0 => Self::default(),
            _ => Self {
                lost: SUSPECT,
                due: member.avoid,
                ..Self::default()
            },
        }
    }

    pub(super) const fn is_suspect(&self) -> bool {
        self.lost >= SUSPECT || self.failed_audits
    }

    /// Brings the next routine probe forward.
    pub(super) fn probe_again(&mut self, now: Instant) {
        if self.passed && !self.awaited && self.lost == 0 {
            self.due = now;
        }
    }

    /// What its lost copies add to the cost of a way, in ms.
    pub(super) fn penalty(&self) -> u64 {
        RETRY * u64::from(self.expected - self.proven) / (u64::from(self.expected) + 2)
    }

    pub(super) const fn has_passed(&self) -> bool {
        self.passed
    }

    pub(super) const fn is_being_probed(&self) -> bool {
        !self.passed && self.awaited
    }
}

/// Sends the probes that are due. Spec RNG-27.
pub(super) fn probe_neighbours<'a>(host: &mut impl Host<'a>) {
    let links = host
        .overlay()
        .map(|(overlay, ..)| overlay.neighbour_links());
    for at in links.into_iter().flatten() {
        let target = host
            .overlay()
            .and_then(|(mut overlay, cx, _)| overlay.next_probe(cx, at));
        if let Some(proof) = target.and_then(|target| host.send_probe(at, &target))
            && let Some((mut overlay, cx, _)) = host.overlay()
        {
            overlay.expect_answer(cx, at);
            if let Some(neighbour) = overlay.neighbour_mut(at) {
                neighbour.trust.proof = Some(proof);
                neighbour.trust.awaited = true;
            }
        }
    }
}

impl Tables<'_> {
    /// Counts a lost probe, and returns the recipient of the next one if that is due.
    fn next_probe(&mut self, cx: &mut Context<'_>, at: LinkRef) -> Option<PublicKey> {
        let neighbour = self.neighbour(at)?;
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
        let target = self.probe_target(cx, at);
        let wait = match target {
            Some(_) => link.rtt.unwrap_or_default().times(4),
            None => cx.now.since(link.open.since),
        };
        trust.due = self.review_in(cx, wait.clamp(PATIENCE, HOUR));
        self.neighbour_mut(at)?.trust = trust;
        if target.is_none() || trust.lost == SUSPECT {
            self.ask_near(cx, position, Some(at), Origin::Near);
        }
        target
    }

    /// A random member in the neighbour's list whose key is known.
    fn probe_target(&mut self, cx: &Context<'_>, at: LinkRef) -> Option<PublicKey> {
        let salt = self.state.rng.next_u64();
        let neighbour = self.neighbour(at)?;
        let listed = neighbour
            .list
            .iter()
            .filter_map(|it| self.member(it.position()?));
        let others = listed.filter(|it| it.handle != neighbour.handle);
        let drawn =
            others.min_by_key(|it| (cx.now < it.avoid, scatter(salt ^ point(it.handle))))?;
        PublicKey::from_bytes(drawn.key).ok()
    }

    /// Stops relying on a neighbour for `first`, or for an hour if it has failed before. Spec RNG-29.
    fn fail(&mut self, cx: &Context<'_>, at: LinkRef, first: Span) -> Option<()> {
        let member = self.member_mut(self.neighbour(at)?.position?)?;
        member.avoid = cx.now.plus(if member.failures == 0 { first } else { HOUR });
        member.failures = member.failures.saturating_add(1);
        self.neighbour_mut(at)?.trust = Trust::of(member);
        self.review_soon(cx);
        Some(())
    }

    pub(crate) fn is_probe(&self, at: LinkRef, reference: Reference) -> bool {
        self.neighbour(at)
            .and_then(|it| it.trust.proof)
            .is_some_and(|it| it.reference == reference)
    }

    /// Returns whether a proof is that of a probe.
    pub(crate) fn on_probe_proof(&mut self, cx: &Context<'_>, proof: Proof) -> bool {
        let probed = self
            .neighbours
            .iter()
            .find(|(_, it)| it.trust.proof == Some(proof));
        let Some((at, handle)) = probed.map(|(_, it)| (it.at, it.handle)) else {
            return false;
        };
        // A proof may come twice, and only the first shows anything.
        if self
            .neighbour(at)
            .is_some_and(|it| !it.trust.awaited && it.trust.lost == 0)
        {
            return true;
        }
        let due = cx.now.plus(self.about(HOUR));
        if let Some(it) = self.neighbour_mut(at) {
            it.trust = Trust {
                awaited: false,
                due,
                lost: 0,
                passed: true,
                ..it.trust
            };
        }
        self.change_member(handle, |it| it.failures = 0);
        self.review_soon(cx);
        true
    }

    /// An envelope's copy over this link brought no proof, and the next takes another. With `None`, no link is
    /// to blame for any copy.
    pub(crate) fn note_retry(
        &mut self,
        reference: Reference,
        lost_on: Option<LinkRef>,
        from: Option<LinkId>,
    ) {
        let retried = &mut self.state.ring.retried;
        retried.retain(|(it, link, _)| *it != reference || lost_on.is_some_and(|at| at != *link));
        let Some(lost_on) = lost_on else { return };
        if retried.is_full() {
            retried.remove(0);
        }
        let _room = retried.push((reference, lost_on, from));
    }

    /// A valid proof came over this link. Copies lost on other links now count against them. Spec RNG-30.
    pub(crate) fn note_proof(&mut self, cx: &Context<'_>, reference: Reference, over: LinkRef) {
        self.score(cx, over, true);
        while let Some(n) = self
            .state
            .ring
            .retried
            .iter()
            .position(|(it, ..)| *it == reference)
        {
            let (_, lost_on, from) = self.state.ring.retried.remove(n);
            // One neighbour alone could stage any number of losses.
            if lost_on != over
                && let Some(it) = self.neighbour_mut(lost_on)
                && (from.is_none() || core::mem::replace(&mut it.trust.accuser, from) != from)
            {
                self.score(cx, lost_on, false);
            }
        }
    }

    fn score(&mut self, cx: &Context<'_>, at: LinkRef, proven: bool) {
        let small = self.is_small();
        let Some(trust) = self.neighbour_mut(at).map(|it| &mut it.trust) else {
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
