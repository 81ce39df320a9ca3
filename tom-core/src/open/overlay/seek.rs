//! The search for more active neighbours, and for nearer ones. Spec OVL-10, OVL-14.

use super::active::count_active;
use super::{Chore, Tables};
use crate::context::Context;
use crate::egress::{LinkRef, OverlayJob, Queue};
use crate::routing;
use crate::time::Span;
use crate::wire::open::Attachment;
use crate::wire::{Handle, Ping};

/// The first and the longest interval between searches for neighbours. Spec OVL-10.
const SEEK_FIRST: Span = Span::from_millis(500);
const SEEK_MAX: Span = Span::from_secs(30);
/// With this many neighbours, the interval may grow to `SEEK_CALM`. Spec OVL-10.
const COMPANY: usize = 3;
const SEEK_CALM: Span = Span::from_secs(300);
/// The wait for an answer to ASK: a frame may be lost.
pub(crate) const ANSWER: Span = Span::from_secs(5);
/// A node that said no is not asked again for this long.
const REFUSED: Span = Span::from_secs(30);
/// Neighbours chosen by the node's own secret. Spec OVL-11.
pub(super) const CHOSEN: u64 = 2;

impl Tables<'_> {
    /// Asks a node to be neighbours if there are too few.
    pub(super) fn invite(&mut self, cx: &mut Context<'_>, at: LinkRef) {
        let now = cx.now;
        let wanted = usize::from(self.rules.wanted);
        let (near, asked) = (count_active(cx, false), count_active(cx, true));
        if asked >= wanted {
            return;
        }
        let Some(link) = cx.out.link_mut(at) else {
            return;
        };
        let free =
            link.open.member && link.relays && !link.open.active && link.open.asked.is_none();
        let refused = link.open.refused.is_some_and(|at| now.since(at) < REFUSED);
        if !free || refused {
            return;
        }
        let what = if near == 0 {
            Attachment::Need
        } else {
            Attachment::Ask
        };
        self.ask_to_stay(cx, at, what);
    }

    fn ask_to_stay(&mut self, cx: &mut Context<'_>, at: LinkRef, what: Attachment) {
        let now = cx.now;
        if let Some(link) = cx.out.link_mut(at) {
            link.open.asked = Some(now);
        }
        cx.out.push(at, Queue::Control, OverlayJob::Neighbour(what));
        self.soon(Chore::Seek, now.plus(ANSWER));
    }

    /// Schedules a search for neighbours. A node without any skips its backoff.
    pub(super) fn seek_soon(&mut self, cx: &Context<'_>) {
        let now = cx.now;
        let alone = count_active(cx, false) == 0;
        if alone {
            self.state.rest = None;
        }
        self.soon(Chore::Seek, now.plus(SEEK_FIRST));
    }

    /// The round trip of a link is known. A node much nearer than the worst neighbour becomes one.
    /// Spec OVL-14, LNK-30.
    pub(crate) fn on_pong(&mut self, cx: &mut Context<'_>, at: LinkRef, ping: Ping) {
        let now = cx.now;
        let wanted = usize::from(self.rules.wanted);
        let Some(link) = cx.out.link_mut(at) else {
            return;
        };
        let Some((_, sent)) = link.open.pinged.take_if(|(nonce, _)| *nonce == ping.nonce) else {
            return;
        };
        link.saw_rtt(now.since(sent));
        let rtt = link.rtt.unwrap_or_default();
        let may = link.open.member && link.open.ours && link.relays;
        if !may || link.open.active || link.open.asked.is_some() || link.open.refused.is_some() {
            return;
        }
        let better = self
            .worst_choice(cx)
            .is_some_and(|(_, worst)| rtt.times(10) < worst.times(7));
        if better && count_active(cx, true) >= wanted {
            if let Some(link) = cx.out.link_mut(at) {
                link.open.instead = true;
            }
            self.ask_to_stay(cx, at, Attachment::Ask);
        }
    }

    /// Looks for neighbours while there are too few, starting with existing links. Spec OVL-10.
    pub(super) fn seek(&mut self, cx: &mut Context<'_>, routing: &routing::Tables<'_>) {
        let now = cx.now;
        let mut next = cx.out.links.oldest();
        while let Some(idx) = next {
            next = cx.out.links.after(idx);
            let Some(link) = cx.out.links.get_mut(idx) else {
                continue;
            };
            link.open.asked.take_if(|asked| now.since(*asked) >= ANSWER);
            let id = link.id;
            self.invite(cx, LinkRef { idx, id });
        }
        let (near, asked) = (count_active(cx, false), count_active(cx, true));
        let wanted = usize::from(self.rules.wanted);
        if near >= wanted {
            return;
        }
        if let Some(until) = self.state.rest.filter(|until| now < *until) {
            return self.soon(Chore::Seek, until);
        }
        let company = near >= COMPANY.min(wanted);
        let tries = self.state.lonely;
        self.state.lonely = tries.saturating_add(1);
        let longest = if company { SEEK_CALM } else { SEEK_MAX };
        let wait = crate::policy::backoff(SEEK_FIRST, longest, tries.max(1));
        let wait = self.about(wait);
        self.state.rest = Some(now.plus(wait));
        self.soon(Chore::Seek, now.plus(wait));
        let missing = wanted.saturating_sub(asked + self.dials.len() as usize);
        // A node that stays alone has probably seen a mass failure, so it dials more nodes at once.
        let at_once = if asked == 0 {
            2 << (tries / 2).min(2)
        } else {
            missing.min(2) as u64
        };
        let mut begun = at_once == 0;
        for n in 0..at_once {
            // The node's secret chooses two. The others are random.
            let salt = if tries == 0 && n < CHOSEN {
                self.state.secret.wrapping_add(n)
            } else {
                self.state.rng.next_u64()
            };
            let serving = self.pick_unlinked(cx, routing, salt, true);
            // A node that does not claim to serve may still be reachable.
            let other = || {
                (!company)
                    .then(|| self.pick_unlinked(cx, routing, salt, false))
                    .flatten()
            };
            if let Some(who) = serving.or_else(other) {
                begun |= self.visit(cx, routing, who, None);
            }
        }
        if !begun {
            // There is nobody left to dial, so ask a neighbour for more peer records.
            self.shuffle(cx);
        }
    }

    /// A random known node to which there is neither a link nor a dial.
    pub(super) fn pick_unlinked(
        &self,
        cx: &Context<'_>,
        routing: &routing::Tables<'_>,
        salt: u64,
        serving: bool,
    ) -> Option<Handle> {
        let idx = self.pick(salt, |peer| {
            (peer.serves || !serving)
                && peer.is_worth_a_dial(cx.now)
                && self.dials.find(&peer.handle.0).is_none()
                && routing.linked_to(cx, peer.handle).is_none()
        })?;
        self.peers.get(idx).map(|peer| peer.handle)
    }
}
