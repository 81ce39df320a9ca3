//! Where envelopes meet the ring. Spec: ring, "Messages".

use crate::bounded::Idx;
use crate::context::Arrival;
use crate::crypto::{self, Suite};
use crate::delivery::{Purpose, Settled};
use crate::dispatch::World;
use crate::egress::LinkRef;
use crate::identity::{Keys, PublicKey};
use crate::open::overlay::{Aim, dial_relays, dial_towards, find_shortcut};
use crate::routing::{Asker, Guide, Wish};
use crate::session::SealRequest;
use crate::wire::{
    Class, ContentHead, ContentKind, ENVELOPE_AT, MAX_HOPS, Proof, Reference, Trailers, set_path,
    wrap_envelope,
};

/// From this attempt on, a sender also looks for a shortcut. Spec OVL-22.
const SHORTCUT_FROM: u8 = 2;
/// From this session counter on, a conversation is worth a lasting link. Spec ACC-20.
const SUBNET_FROM: u32 = 8;
/// The lifetime of a probe in seconds. Its recipient has to remember it for that long.
const PROBE_LIFE: u64 = 60;

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// The first hop of a message. Spec RNG-22.
    #[inline(never)]
    pub(super) fn route_own(&mut self, idx: Idx, wish: Wish) -> Option<LinkRef> {
        let message = self.delivery.outbox.get(idx)?;
        let (reference, last) = (message.reference, message.link.filter(|_| message.taken));
        self.seek_beside_ring(wish);
        // A second copy over the same link lets the relays behind it find out which of them lost the first.
        let overlay = self.open.overlay()?;
        let again = wish.attempt % 2 == 1
            && !overlay.is_small()
            && last.is_some_and(|at| {
                overlay.neighbour(at).is_some() && !overlay.is_named_by(at, wish.dst)
            });
        self.next_hop(reference, wish, MAX_HOPS, last.filter(|_| again))
    }

    /// The next hop of a copy. Spec RNG-21.
    #[inline(never)]
    pub(super) fn route_copy(&mut self, arrival: &Arrival, wish: Wish) -> Guide {
        // A node outside the open network cannot look by itself.
        let outsider = self
            .cx
            .out
            .link(arrival.link)
            .is_some_and(|link| link.greeted && !link.open.takes_part);
        let sought = outsider && self.seek_beside_ring(wish);
        if let Some(to) = self.next_hop(arrival.reference, wish, arrival.head.hop - 1, None) {
            return Guide::Over(to);
        }
        let Some(overlay) = self
            .open
            .overlay()
            .filter(|_| self.routing.linked_to(&self.cx, wish.dst).is_none())
        else {
            return Guide::Open;
        };
        let (old, enclosed) = (overlay.is_old_node(wish.dst), overlay.is_enclosed());
        let waits = enclosed || sought && overlay.is_among_old_nodes();
        if old {
            // Spec BRG-3.
            dial_towards(self, wish.dst, 2);
        }
        if waits && !self.routing.reaches(&self.cx, wish.dst) {
            Guide::Hold
        } else {
            Guide::Open
        }
    }

    /// A direct link, a route that has not failed, `preferred`, or the ring's choice.
    fn next_hop(
        &mut self,
        reference: Reference,
        wish: Wish,
        hops: u8,
        preferred: Option<LinkRef>,
    ) -> Option<LinkRef> {
        let mut overlay = self.open.overlay()?;
        let last = wish.last.filter(|_| wish.attempt > 0);
        let direct = self.routing.linked_to(&self.cx, wish.dst);
        let known = self.routing.choose_known(&self.cx.out, wish).ok();
        let known =
            known.filter(|at| Some(*at) == direct || !self.routing.has_failed(wish.dst, at.id));
        let aim = Aim {
            from: wish.from,
            avoid: last,
            hops,
            anywhere: wish.from.is_none() && !overlay.is_small(),
            ..Aim::at_node(wish.dst, wish.frame)
        };
        let along_ring = || {
            overlay
                .next_hop(&self.cx, aim)
                .filter(|at| !overlay.is_small() || Some(at.id) != last)
        };
        let to = known
            .or(preferred.filter(|at| Some(*at) != direct))
            .or_else(along_ring)
            .or_else(|| {
                direct.filter(|at| {
                    overlay.is_enclosed()
                        && Some(at.id) != wish.from
                        && self
                            .cx
                            .out
                            .link(*at)
                            .is_some_and(|it| it.carries(wish.frame))
                })
            })?;
        overlay.expect_answer(&mut self.cx, to);
        // After more attempts, the recipient was probably away.
        if let Some(lost_on) = last
            .and_then(|id| self.cx.out.find(id))
            .filter(|at| *at != to && Some(*at) != direct)
        {
            overlay.note_retry(
                reference,
                Some(lost_on).filter(|_| wish.attempt <= SHORTCUT_FROM),
                wish.from,
            );
        }
        Some(to)
    }

    /// Looks for other ways if the ring has failed, or may not know the destination. Spec OVL-22.
    fn seek_beside_ring(&mut self, wish: Wish) -> bool {
        let Some(overlay) = self
            .open
            .overlay()
            .filter(|_| !self.routing.reaches(&self.cx, wish.dst))
        else {
            return false;
        };
        let old = overlay
            .peer(wish.dst)
            .map_or_else(|| overlay.is_among_old_nodes(), |peer| !peer.routes);
        if wish.attempt == 1
            && !overlay.is_small()
            && self
                .cx
                .out
                .links
                .iter()
                .any(|(_, link)| link.greeted && link.relays && !link.open.takes_part)
        {
            // The destination may be behind a relay that is outside the open network.
            let (now, wait) = (self.cx.now, self.cx.config.ask_wait);
            self.routing.probe(
                &mut self.cx.out,
                now,
                wish.dst,
                Asker::Here,
                2,
                now.plus(wait),
            );
        }
        (old || wish.attempt >= SHORTCUT_FROM) && find_shortcut(self, wish.dst, 2)
    }

    /// Returns whether two nodes have talked enough for an introduction. If that has brought no link, they meet
    /// at the recipient's home. Spec RNG-23, OVL-22.
    pub(super) fn shorten_route(&mut self, settled: &Settled, at: LinkRef) -> bool {
        let Some(mut overlay) = self.open.overlay().filter(|it| !it.is_small()) else {
            return true;
        };
        let dst = settled.contact.handle;
        // The first two session messages leave the introduction time to work.
        let counter = settled
            .session
            .filter(|_| settled.purpose == Purpose::Application)
            .map_or(0, |(_, n)| n);
        if counter > 1 && !overlay.is_last_relay(&self.cx, at, dst) {
            find_shortcut(self, dst, 1);
        } else if counter >= SUBNET_FROM
            && let Some(other) = overlay.join_subnet(&self.cx, at, dst)
        {
            self.routing.keep_routes(dst, |over| over != at);
            dial_relays(self, dst, |_, relay| relay == other);
        }
        settled.session.is_some()
    }

    /// Sends a short 0-RTT PAD through a neighbour. An empty one is a probe, and asks for the proof that is
    /// returned. Spec RNG-27.
    pub(super) fn send_pad_once(
        &mut self,
        at: LinkRef,
        to: &PublicKey,
        body: &[u8],
    ) -> Option<Proof> {
        let expiry = u32::try_from(
            self.cx
                .unix()?
                .saturating_add(PROBE_LIFE + self.cx.config.skew.as_secs()),
        )
        .ok()?;
        let head = ContentHead {
            kind: ContentKind::Pad,
            asks_ack: body.is_empty(),
            orig: None,
        };
        let request = SealRequest {
            contact: self.session.obtain_contact(&mut self.cx, to, false).ok()?,
            content_len: self.put_content(head, body).ok()?,
            class: Class::Normal,
            trace: false,
            expiry,
            wants_ack: head.asks_ack,
            prekey: None,
        };
        let cx = &mut self.cx;
        let sealed = self.session.seal_for_custody::<K, C>(
            cx.now,
            cx.config,
            &self.me,
            &mut cx.scratch,
            request,
        );
        crypto::scrub();
        let sealed = sealed?;
        let mut frame = [0; 256];
        let envelope = frame.get_mut(ENVELOPE_AT..ENVELOPE_AT + sealed.len)?;
        envelope.copy_from_slice(cx.scratch.get(..sealed.len)?);
        set_path(envelope, 0, MAX_HOPS);
        let len = wrap_envelope(&mut frame, sealed.len, &Trailers::NONE).ok()?;
        let sent = self
            .open
            .overlay()?
            .post(&mut cx.out, cx.now, at, &[frame.get(..len)?]);
        sent.then_some(Proof {
            reference: sealed.id.reference(),
            secret: sealed.secret,
        })
    }
}
