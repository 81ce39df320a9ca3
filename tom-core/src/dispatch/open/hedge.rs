//! The first copy of a message takes two ways, so that one lost packet costs no retry. This is a hedged request, after
//! Dean and Barroso, "The Tail at Scale". Spec RNG-42.

use crate::bounded::Idx;
use crate::config::CARRIED_BY_ALL;
use crate::crypto::Suite;
use crate::delivery::Purpose;
use crate::dispatch::World;
use crate::egress::{Link, LinkRef};
use crate::flow::Outgoing;
use crate::identity::Keys;
use crate::open::ring::Aim;
use crate::routing::RouteQuery;
use crate::wire::{ENVELOPE_AT, MAX_HOPS, Trailers, set_path, wrap_envelope};

fn is_cheap(link: &Link) -> bool {
    !link.blocked && link.speed.is_none() && !link.is_spare()
}

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// Gives a copy that goes over `first` to a second relay too. Both have attempt 0, so the first relay that they
    /// share forwards only the faster one, and blames no route.
    #[inline(never)]
    pub(super) fn hedge(&mut self, idx: Idx, query: RouteQuery, first: LinkRef) -> Option<()> {
        let message = self.delivery.outbox.get(idx)?;
        let is_first_copy = query.attempt == 0 && message.sends == 0;
        let is_awaited = message.purpose != Purpose::Protocol && !message.trace;
        let is_relayed = |link: &Link| link.handle != query.dst && is_cheap(link);
        if !is_first_copy || !is_awaited || self.cx.config.unlisted {
            return None;
        }
        self.cx.out.link_is(first, is_relayed).then_some(())?;
        if message.session.is_some() {
            let queue = Outgoing::to(self.session.contacts.get(message.contact)?)?;
            queue.ends_pause_with(idx, self.cx.now).then_some(())?;
        }
        let mut ring = self.open.ring()?;
        let aim = Aim {
            avoid: Some(first.id),
            anywhere: true,
            ..Aim::at_node(query.dst, query.frame)
        };
        let second = ring.sight().next_hop(&self.cx, aim);
        let second = second.filter(|at| *at != first && self.cx.out.link_is(*at, is_cheap))?;
        // A longer envelope does not fit, and goes one way only.
        let mut frame = [0; ENVELOPE_AT + CARRIED_BY_ALL as usize];
        let len = message.envelope.len() as usize;
        let envelope = frame.get_mut(ENVELOPE_AT..ENVELOPE_AT + len)?;
        self.cx.out.pool.copy_out(message.envelope, envelope)?;
        set_path(envelope, 0, MAX_HOPS);
        let len = wrap_envelope(&mut frame, len, &Trailers::NONE).ok()?;
        let (out, now) = (&mut self.cx.out, self.cx.now);
        (ring.neighbours)
            .queue_frame(out, now, second, &[frame.get(..len)?])
            .then_some(())
    }
}
