//! Who gets a routed item: the router, the gateway's mailbox, or a role that its notice is for.

use super::gateway::{Habit, on_join, on_leave, on_rejoin};
use super::guest::own_mark;
use super::notice::Notice;
use super::packet::{Short, tag};
use super::queue::{Item, Stage};
use super::receive::{Arrival, Step};
use super::trail::{Back, Routed};
use super::{HOUR, Mesh};
use crate::api::LinkId;
use crate::config::MAX_LIFE;
use crate::crypto::Suite;
use crate::error::DropReason;
use crate::identity::{Keys, PublicKey};
use crate::wire::{Class, Head, Kind, MAX_HOPS, Reference};

impl<const N: usize, const BYTES: usize, const GUESTS: usize, C: Suite> Mesh<N, BYTES, GUESTS, C> {
    /// A whole routed item has arrived, and is held at `at`. It stays only if it has further business.
    pub(super) fn on_routed(&mut self, keys: &impl Keys, at: usize, arrival: Arrival) -> Step {
        let id = self.router.hop.queue.items.get(at).map(|item| item.id);
        // Whoever calls has no time yet, and listens only for a beacon.
        let is_call = matches!(self.router.hop.queue.get(at), Some((_, [tag::CALL, ..])));
        let step = self.route(keys, at, arrival);
        // Other items may have left the queue meanwhile.
        let queue = &mut self.router.hop.queue;
        if let Some(at) = queue.find(|item| Some(item.id) == id && item.stage == Stage::Idle) {
            queue.finish(at);
        }
        if self.router.is_gateway() && step.is_ok() && !is_call {
            self.gateway.hear_guests(&mut self.router, arrival);
        }
        step
    }

    fn route(&mut self, keys: &impl Keys, at: usize, arrival: Arrival) -> Step {
        let router = &mut self.router;
        let (_, bytes) = router.hop.queue.get(at).ok_or(DropReason::ForwardFull)?;
        let routed = Routed::parse(bytes)?;
        let notice = Notice::parse(bytes).ok();
        let mine = routed.dst == router.handle;
        // Only the node knows how late its own messages may be.
        let until = if mine {
            router.now().plus(HOUR)
        } else {
            router.until(&routed, HOUR)?
        };
        if router.is_settled(&routed, arrival)? {
            return Ok(());
        }
        if notice.is_none()
            && router.settings().relay
            && router.habit_of(routed.dst) == Habit::Sleeps
        {
            let until = router.until(&routed, MAX_LIFE)?;
            self.gateway
                .keep_relayed_mail(router, &routed, at, arrival.from, until)
                .ok_or(DropReason::ForwardFull)?;
            if arrival.direct {
                router.hop.confirm(routed.id);
            }
            return Ok(());
        }
        router.take_on(at, &routed, notice.as_ref(), until, arrival)?;
        if mine {
            self.stay.linger(&router.hop.air);
        }
        notice.map_or(Ok(()), |notice| {
            self.on_notice(keys, &notice, routed.reference, arrival.from)
        })
    }

    fn on_notice(
        &mut self,
        keys: &impl Keys,
        notice: &Notice,
        reference: Reference,
        from: Short,
    ) -> Step {
        let public = |key| PublicKey::from_bytes(key).map_err(|_| DropReason::WeakKey);
        let router = &mut self.router;
        match *notice {
            Notice::Call if router.is_gateway() => self.gateway.on_call(router.now()),
            Notice::Rejoin(rejoin) if router.is_gateway() && rejoin.dst == router.handle => {
                if rejoin.leaves() {
                    let guest = on_leave(router, keys, &rejoin)?;
                    self.gateway.forget_mail_for(guest);
                } else {
                    on_rejoin(router, keys, &rejoin, reference)?;
                }
            }
            Notice::Call | Notice::Rejoin(_) => {}
            Notice::Beacon { unix, run, key } => {
                let gateway = public(key)?;
                router.ways.learn(gateway.handle(), from);
                self.stay
                    .on_beacon(router, &mut self.channel, keys, unix, run, &gateway)?;
            }
            Notice::Join {
                unix,
                dst,
                key,
                mac,
            } => {
                let guest = public(key)?;
                if dst == router.handle && router.is_gateway() {
                    on_join(router, keys, guest, unix, mac)?;
                }
                router.ways.learn(guest.handle(), from);
            }
        }
        Ok(())
    }

    /// Takes an envelope out of the mailbox, and off the air. Spec DEV-9.
    #[cfg(feature = "open")]
    pub(super) fn withdraw(&mut self, reference: Reference) {
        let trails = &self.router.trails;
        if let Some(trail) = trails.find(reference).and_then(|at| trails.get(at)) {
            self.router.hop.cancel(trail.id);
        }
        self.gateway.forget_mail(&mut self.router, reference);
    }

    /// Takes a SEAL or DATA from the node. Spec RAD-29, RAD-30.
    pub(super) fn send_envelope(&mut self, link: LinkId, envelope: &[u8]) -> Option<()> {
        let router = &mut self.router;
        let (routed, (head, _)) = (Routed::parse(envelope).ok()?, Head::parse(envelope).ok()?);
        let Ok(until) = router.until(&routed, MAX_LIFE) else {
            // Its clock may be what is wrong, and nothing else would ask for the time. Spec SLP-4.
            self.stay.keep_in_touch(router);
            return None;
        };
        // Candidates name IP addresses, which are no use here.
        if head.kind == Kind::Data
            && head.flags.class() == Class::Control
            && until <= router.after(60_000)
        {
            return Some(());
        }
        let (now, patience) = (router.now(), self.stay.retry_pause(&router.hop.air));
        let is_mail = router.habit_of(routed.dst) != Habit::Listens;
        if let Some(trail) = router
            .trails
            .find(routed.reference)
            .and_then(|at| router.trails.get_mut(at))
        {
            if let Back::Node(back) = &mut trail.back {
                *back = link;
                trail.tell_proof = trail.secret.is_some();
            }
            let is_hasty =
                now.since(trail.at) < patience || router.hop.queue.outgoing(trail.id).is_some();
            if trail.tell_proof || is_hasty && !is_mail {
                return Some(());
            }
        }
        if is_mail {
            return self
                .gateway
                .keep_mail(router, &routed, envelope, Back::Node(link), until);
        }
        router.ways.roster.note_recipient(routed.dst);
        if router.trails.find(routed.reference).is_some() {
            router.ways.forget(routed.dst);
        } else if routed.hop < MAX_HOPS
            && link == self.channel.link
            && router.ways.next_hop(routed.dst).is_none()
        {
            // The internet must not flood the air with messages for anybody.
            return None;
        }
        let due = router.company(&head, envelope.len()).unwrap_or(now);
        let mark = own_mark(router);
        // One mark serves a burst, whose DATAs are shorter with nothing between them.
        let has_mark = |item: &Item| item.mark == mark && item.stage == Stage::Queued;
        let is_marked = router.hop.queue.find(has_mark).is_some();
        self.stay.keep_in_touch(router);
        let way_home = self.stay.way_home(router).filter(|_| routed.attempt == 0);
        let item = router.originate(&[envelope], Back::Node(link), until, due)?;
        item.mark = mark.filter(|_| !is_marked);
        if item.peer == Short::ALL
            && let Some(way_home) = way_home
        {
            item.peer = way_home;
        }
        router.ways.roster.await_proof(routed.dst, now);
        Some(())
    }
}
