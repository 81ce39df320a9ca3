//! Reachability probes: sending, answering and forwarding them. Spec: routing, "Asking".

use super::{Router, Source};
use crate::api::LinkId;
use crate::bounded::Idx;
use crate::egress::{Egress, LinkRef, Queue, RoutingJob, relays};
use crate::time::{Instant, Span};
use crate::wire::{Handle, MAX_REACH_TTL, REACH_UNKNOWN, ReachAnswer, ReachAsk};

/// The most probes accepted per neighbour and minute. Spec LNK-24.
pub(crate) const PROBES_PER_MINUTE: u32 = 8;
/// The quiet period after a probe found no route.
pub(crate) const QUIET: Span = Span::from_secs(30);
/// The most neighbours that get one probe.
const FAN_OUT: usize = 16;
/// A route is advertised to others only this long after its last proof.
const VOUCH: Span = Span::from_secs(600);

/// A probe under way.
#[derive(Clone, Debug)]
pub(crate) struct Probe {
    pub(crate) handle: Handle,
    /// The nonce that we sent.
    pub(crate) nonce: u32,
    /// The node that wants the answer.
    pub(crate) asker: Asker,
    /// The links whose answers are still expected.
    pub(crate) awaited: heapless::Vec<LinkId, FAN_OUT>,
}

/// The node that wants the answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Asker {
    /// This node, for envelopes that wait.
    Here,
    /// A neighbour, whose probe had this nonce.
    Neighbour(LinkRef, u32),
}

keyed! { Probe, |probe| -> u32 { probe.nonce } }

/// The state of a probe after an answer or a timeout.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// Answers are still awaited.
    Pending,
    /// A route was found, so waiting envelopes can leave.
    Found(Handle),
    /// The probe is over. Waiting envelopes use a known route, or walk.
    Ended(Handle),
}

impl Router<'_> {
    /// Probes all neighbours except `asker`. Returns `false` if none could be asked or the table is
    /// full. Spec RTE-15.
    pub(crate) fn probe(
        &mut self,
        out: &mut Egress<'_>,
        now: Instant,
        handle: Handle,
        asker: Asker,
        ttl: u8,
        deadline: Instant,
    ) -> bool {
        if asker == Asker::Here && self.is_probing(handle) {
            return true;
        }
        if self.probes.is_full() {
            return false;
        }
        let mut nonce = [0; 4];
        self.state.rng.fill(&mut nonce);
        let nonce = u32::from_le_bytes(nonce);
        let not = match asker {
            Asker::Here => None,
            Asker::Neighbour(link, _) => Some(link.id),
        };
        let mut awaited = heapless::Vec::new();
        let total = out.links.len();
        let mut next = out.links.oldest();
        // With more neighbours than the fan-out, start at a random one.
        if total as usize > FAN_OUT {
            for _ in 0..nonce % total {
                next = next.and_then(|idx| out.links.after(idx));
            }
        }
        next = next.and_then(|idx| relays::from(&out.links, idx));
        let mut first = None;
        while let Some(idx) = next.or_else(|| relays::from(&out.links, out.links.oldest()?))
            && first != Some(idx)
        {
            first = first.or(Some(idx));
            next = relays::after(&out.links, idx);
            let Some(link) = out.links.get_mut(idx) else {
                continue;
            };
            let at = LinkRef { idx, id: link.id };
            let is_open = link.relays && !link.blocked && !link.is_metered();
            if Some(link.id) == not || !is_open || awaited.is_full() {
                continue;
            }
            // Stay within the neighbour's rate limit.
            if link.questions.take(now, PROBES_PER_MINUTE)
                && out.push(at, Queue::Control, RoutingJob::Probe { handle, nonce, ttl })
            {
                let _bounded = awaited.push(at.id);
            }
        }
        if awaited.is_empty() {
            return false;
        }
        match self.probes.insert(Probe {
            handle,
            nonce,
            asker,
            awaited,
        }) {
            Ok(idx) => {
                self.probe_timers.set(idx, deadline);
                true
            }
            Err(_) => false,
        }
    }

    /// Whether this node has its own probe for the destination under way. Spec RTE-19.
    pub(crate) fn is_probing(&self, handle: Handle) -> bool {
        self.probes
            .iter()
            .any(|(_, ask)| ask.handle == handle && ask.asker == Asker::Here)
    }

    /// Answers or forwards a neighbour's probe. `me` is this node's handle. Spec RTE-16.
    pub(crate) fn on_probe(
        &mut self,
        out: &mut Egress<'_>,
        now: Instant,
        wait: Span,
        me: Handle,
        from: LinkRef,
        ReachAsk { handle, nonce, ttl }: ReachAsk,
    ) {
        let distance = if handle == me {
            0
        } else {
            self.distance(out, now, handle, from.id)
        };
        let relay_on = distance == REACH_UNKNOWN
            && ttl > 1
            && self.probe(
                out,
                now,
                handle,
                Asker::Neighbour(from, nonce),
                (ttl - 1).min(MAX_REACH_TTL),
                now.plus(wait),
            );
        if !relay_on {
            out.push(
                from,
                Queue::Control,
                RoutingJob::Answer {
                    handle,
                    nonce,
                    distance,
                },
            );
        }
    }

    /// The distance to the destination by a route that we may advertise.
    fn distance(&self, out: &Egress<'_>, now: Instant, dst: Handle, not: LinkId) -> u8 {
        let Some(route) = self.route(dst) else {
            return REACH_UNKNOWN;
        };
        if route
            .direct
            .is_some_and(|at| at.id != not && out.link(at).is_some())
        {
            return 1;
        }
        route
            .vias
            .iter()
            .filter(|via| {
                via.link.id != not
                    && via.source == Source::Proof
                    && now.since(via.at) <= VOUCH
                    && out.link(via.link).is_some_and(|link| link.relays)
            })
            .map(|via| via.distance.max(1).saturating_add(1))
            .min()
            .unwrap_or(REACH_UNKNOWN)
    }

    /// Handles an answer. Returns `None` if it matches none of our probes. Spec LNK-25, RTE-16.
    pub(crate) fn on_answer(
        &mut self,
        out: &mut Egress<'_>,
        now: Instant,
        from: LinkRef,
        answer: ReachAnswer,
    ) -> Option<Outcome> {
        let ReachAnswer {
            handle,
            nonce,
            distance,
        } = answer;
        let idx = self.probes.find(&nonce)?;
        let ask = self
            .probes
            .get_mut(idx)
            .filter(|ask| ask.handle == handle)?;
        // Only one answer per neighbour counts, so repeats cannot end the probe early.
        let slot = ask.awaited.iter().position(|link| *link == from.id)?;
        ask.awaited.swap_remove(slot);
        let last = ask.awaited.is_empty();
        if distance == REACH_UNKNOWN {
            return Some(if last {
                self.end(out, now, idx)
            } else {
                Outcome::Pending
            });
        }
        let further = distance.saturating_add(1).min(REACH_UNKNOWN - 1);
        self.answered(handle, from, further, now);
        // Our own probe waits for more answers, which add alternative routes. A neighbour's probe
        // is answered once.
        let asker = self.probes.get(idx)?.asker;
        if last || asker != Asker::Here {
            self.probe_timers.clear(idx);
            self.probes.remove(idx);
        }
        Some(match asker {
            Asker::Here => Outcome::Found(handle),
            Asker::Neighbour(link, theirs) => {
                out.push(
                    link,
                    Queue::Control,
                    RoutingJob::Answer {
                        handle,
                        nonce: theirs,
                        distance: further,
                    },
                );
                Outcome::Pending
            }
        })
    }

    /// Ends a probe.
    pub(crate) fn end(&mut self, out: &mut Egress<'_>, now: Instant, idx: Idx) -> Outcome {
        self.probe_timers.clear(idx);
        let Some(ask) = self.probes.remove(idx) else {
            return Outcome::Pending;
        };
        let known = self
            .route(ask.handle)
            .is_some_and(|route| route.direct.is_some() || !route.vias.is_empty());
        match ask.asker {
            Asker::Here => {
                if !known {
                    self.nobody(ask.handle, now.plus(QUIET));
                }
                Outcome::Ended(ask.handle)
            }
            Asker::Neighbour(link, nonce) => {
                let job = RoutingJob::Answer {
                    handle: ask.handle,
                    nonce,
                    distance: self.distance(out, now, ask.handle, link.id),
                };
                out.push(link, Queue::Control, job);
                Outcome::Pending
            }
        }
    }
}

#[cfg(test)]
mod tests;
