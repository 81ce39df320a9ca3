//! How routing plugs into the node.

use super::{Choice, PROBES_PER_MINUTE, RouteQuery, Router};
use crate::concern::Concern;
use crate::context::{Context, Step, WORK};
use crate::egress::{Encoded, FRAME_FLOOR, LinkJob, LinkRef, Queue, RoutingJob, emit};
use crate::entropy::Drbg;
use crate::error::DropReason;
use crate::time::Span;
use crate::timer::{Deadlines, Timer};
use crate::wire::{Frame, Handle, REACH_UNKNOWN, ReachAnswer, ReachAsk};

/// How long unused return routes and routes live. Spec RTE-9.
const RETURN_LIFE: Span = Span::from_secs(24 * 3600);
const ROUTE_LIFE: Span = Span::from_secs(6 * 3600);

impl Concern for Router<'_> {
    #[inline]
    fn deadlines(&mut self, next: &mut Deadlines) {
        next.add(Timer::Probe, self.probe_timers.next().map(|(at, _)| at));
        next.add(Timer::Forward, self.forward_timers.next().map(|(at, _)| at));
    }

    fn streams(&mut self, visit: &mut impl FnMut(&mut Drbg)) {
        visit(&mut self.state.rng);
    }

    fn on_link_down(&mut self, cx: &mut Context<'_>, at: LinkRef) {
        self.link_down(at.id);
        self.drain_link(cx, at);
    }

    #[inline]
    fn has_ageing(&mut self) -> bool {
        !self.returns.is_empty()
    }

    fn housekeeping(&mut self, cx: &mut Context<'_>) {
        self.purge_returns(cx.now, RETURN_LIFE, WORK * 16);
        self.purge_routes(cx.now, ROUTE_LIFE, WORK);
    }
}

impl Router<'_> {
    pub(crate) fn encode(
        &mut self,
        cx: &mut Context<'_>,
        at: LinkRef,
        job: RoutingJob,
        space: &mut [u8],
    ) -> Encoded {
        let frame = match job {
            RoutingJob::Forward { idx, serial } => {
                return self.encode_forward(cx, at, idx, serial, space);
            }
            RoutingJob::Probe { handle, nonce, ttl } => {
                Frame::ReachAsk(ReachAsk { handle, nonce, ttl })
            }
            RoutingJob::Answer {
                handle,
                nonce,
                distance,
            } => Frame::ReachAnswer(ReachAnswer {
                handle,
                nonce,
                distance,
            }),
        };
        emit(&frame, space)
    }

    /// Handles a neighbour's probe. A forwarded probe times out before the asker's does. Spec
    /// RTE-17.
    #[cfg_attr(not(feature = "heap"), inline(never))]
    pub(crate) fn on_probe_frame(
        &mut self,
        cx: &mut Context<'_>,
        at: LinkRef,
        ask: ReachAsk,
    ) -> Step {
        let now = cx.now;
        let allowed = cx
            .out
            .link_mut(at)
            .is_some_and(|link| link.asks.take(now, PROBES_PER_MINUTE));
        if !allowed {
            return Err(DropReason::RateLimited.into());
        }
        let me = cx.me;
        if !cx.config.forwards() {
            // This node does not forward, so it must not attract envelopes for others.
            let (handle, nonce) = (ask.handle, ask.nonce);
            let distance = if handle == me { 0 } else { REACH_UNKNOWN };
            let answer = RoutingJob::Answer {
                handle,
                nonce,
                distance,
            };
            cx.out.push(at, Queue::Control, answer);
            return Ok(None);
        }
        let wait = cx.config.ask_wait.times(3).as_millis() / 4;
        let wait = Span::from_millis(wait);

        self.on_probe(&mut cx.out, now, wait, me, at, ask);
        Ok(None)
    }

    /// The link to a node, if there is one.
    pub(crate) fn linked_to(&self, cx: &Context<'_>, handle: Handle) -> Option<LinkRef> {
        let direct = self.route(handle)?.direct?;
        cx.out.link(direct).map(|_| direct)
    }

    /// The same, unless that link is spare: another is then still worth a dial. Spec CAR-23.
    pub(crate) fn well_linked_to(&self, cx: &Context<'_>, handle: Handle) -> Option<LinkRef> {
        let direct = self.linked_to(cx, handle);
        direct.filter(|at| !cx.out.link_is(*at, |link| link.is_spare()))
    }

    /// Whether anything is known to lead to a destination. Spec OVL-22.
    pub(crate) fn reaches(&self, cx: &Context<'_>, dst: Handle) -> bool {
        self.linked_to(cx, dst).is_some() || self.has_route(&cx.out, dst)
    }

    /// The neighbour that leads to a destination, if one is known to.
    pub(crate) fn known_hop(&self, cx: &Context<'_>, dst: Handle) -> Option<LinkRef> {
        let query = RouteQuery {
            dst,
            from: None,
            last: None,
            attempt: 0,
            frame: FRAME_FLOOR as usize,
            asked: true,
        };
        if !self.has_route(&cx.out, dst) {
            return None;
        }
        match self.choose(&cx.out, cx.now, query) {
            Choice::Over(at) => Some(at),
            Choice::Probe | Choice::Nowhere => None,
        }
    }

    /// Queues a control job of `frame` bytes on the next hop towards `dst`, without a probe.
    /// False: no link leads there, or it has no room.
    #[inline]
    pub(crate) fn send_control(
        &self,
        cx: &mut Context<'_>,
        dst: Handle,
        frame: usize,
        job: LinkJob,
    ) -> bool {
        let query = RouteQuery {
            dst,
            from: None,
            last: None,
            attempt: 0,
            frame,
            asked: true,
        };
        match self.choose(&cx.out, cx.now, query) {
            Choice::Over(link) => cx.out.push_control(link, job),
            Choice::Probe | Choice::Nowhere => false,
        }
    }
}
