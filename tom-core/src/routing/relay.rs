//! Relaying: from an envelope for another node to a frame for the next hop. Spec: routing, "Forwarding".

use super::{Asker, Choice, Copy, Forward, Return, RouteHint, RouteQuery, Router};
use crate::bounded::Idx;
use crate::config::CARRIED_BY_ALL;
use crate::context::{Arrival, Context, Fault, Step, Trace};
use crate::egress::{Encoded, LinkJob, LinkRef, Queue, RoutingJob, queue};
use crate::error::DropReason;
use crate::flow::{self, Room};
use crate::wire::{
    Commit, ENVELOPE_AT, Flags, Head, MAX_TRACE_LEN, NackCode, Trace as Declared, Trailers,
    set_path, wrap_envelope,
};

/// Answers a copy that finds no room.
fn refuse(cx: &mut Context<'_>, arrival: Arrival) -> DropReason {
    if !cx.is_muted(arrival.link) {
        cx.nack(arrival, NackCode::Full, 0);
    }
    DropReason::ForwardFull
}

/// A copy that may be forwarded, and what the choice of its next hop depends on.
#[derive(Clone, Copy)]
pub(crate) struct AdmittedCopy {
    pub(crate) arrival: Arrival,
    pub(crate) query: RouteQuery,
}

impl Router<'_> {
    /// Accepts an envelope for another node, once per attempt, and notes its return route. Spec RTE-5.
    #[inline]
    pub(crate) fn admit(
        &mut self,
        cx: &mut Context<'_>,
        link: LinkRef,
        bytes: &mut [u8],
        head: &Head,
        commit: Option<Commit>,
    ) -> Result<AdmittedCopy, DropReason> {
        if head.hop == 0 {
            return Err(DropReason::NoHops);
        }
        #[cfg(feature = "heap")]
        self.routes.set_hint(&head.dst.0);
        let arrival = Arrival::new(link, *head, bytes)?;
        let reference = arrival.reference;
        if !self.has_room(cx, link, bytes.len()) {
            return Err(refuse(cx, arrival));
        }
        flow::spare_others(cx, &mut self.returns, Some(link), |old| old.waiter(cx.now));
        let entry = Return {
            reference,
            commit,
            dst: head.dst,
            expiry: head.expiry,
            first: link,
            from: link,
            to: None,
            at: cx.now,
            attempts: 0,
            proofs: 0,
            answers: 0,
            nacks: 0,
            #[cfg(feature = "open")]
            slows: 0,
            passed: false,
        };
        let mut copy = self.note_copy(entry, head.attempt);
        if copy == Copy::Seen && cfg!(feature = "heap") {
            copy = self.note_late_copy(cx.now, arrival);
        }
        let last = match copy {
            Copy::Fresh(last) => last,
            Copy::Seen => {
                if !cx.is_muted(link) {
                    cx.send_taken(link, reference);
                }
                return Err(DropReason::Duplicate);
            }
        };
        set_path(bytes, head.attempt, head.hop - 1);
        let query = RouteQuery {
            dst: head.dst,
            from: Some(link.id),
            last: last.map(|last| last.id),
            attempt: head.attempt,
            frame: bytes.len() + ENVELOPE_AT + if head.flags.wants_trace() { 50 } else { 0 },
            asked: false,
        };
        // A new attempt shows that the previous one brought no proof.
        if let Some(last) = last {
            self.failed(head.dst, last, false);
        }
        Ok(AdmittedCopy { arrival, query })
    }

    /// Forwards an admitted copy, or holds it. Tells the neighbour if it was taken.
    #[inline]
    pub(crate) fn relay(
        &mut self,
        cx: &mut Context<'_>,
        copy: AdmittedCopy,
        bytes: &[u8],
        tell: bool,
        trace: &Trace,
        hint: RouteHint,
    ) -> Step {
        let (arrival, link) = (copy.arrival, copy.arrival.link);
        let step = if hint == RouteHint::Hold {
            let held = self.hold(cx, arrival, bytes, tell, trace, None);
            held.map(|_| None).map_err(Fault::from)
        } else {
            self.forward_by(cx, copy, bytes, tell, trace, hint)
        };
        if step.is_err() {
            self.unnote_copy(arrival.reference, arrival.head.attempt);
        } else if !cx.is_muted(link) {
            cx.send_taken(link, arrival.reference);
        }
        step
    }

    /// Chooses the next hop of a copy. If there is none, its sender gets a NACK. Spec ENV-8.
    #[inline]
    fn forward_by(
        &mut self,
        cx: &mut Context<'_>,
        AdmittedCopy { arrival, query }: AdmittedCopy,
        bytes: &[u8],
        tell: bool,
        trace: &Trace,
        hint: RouteHint,
    ) -> Step {
        let mut choice = match hint {
            RouteHint::Over(to) => Choice::Over(to),
            RouteHint::None | RouteHint::Hold => self.choose(&cx.out, cx.now, query),
        };
        if choice == Choice::Probe {
            let until = cx.now.plus(cx.config.ask_wait);
            let asked = self.is_probing(query.dst)
                || self.probe(&mut cx.out, cx.now, query.dst, Asker::Here, 2, until);
            if asked {
                self.hold(cx, arrival, bytes, tell, trace, None)?;
                return Ok(None);
            }
            choice = self.choose(
                &cx.out,
                cx.now,
                RouteQuery {
                    asked: true,
                    ..query
                },
            );
        }
        match choice {
            Choice::Over(to) if self.is_jammed(cx, to) => Err(refuse(cx, arrival).into()),
            Choice::Over(to) => {
                let idx = self.hold(cx, arrival, bytes, tell, trace, Some(to))?;
                self.send_on(cx, idx, to, arrival.head.flags)
            }
            Choice::Probe | Choice::Nowhere => {
                if bytes.len() > CARRIED_BY_ALL as usize {
                    cx.nack(arrival, NackCode::TooBig, CARRIED_BY_ALL);
                    return Err(DropReason::TooBig.into());
                }
                cx.nack(arrival, NackCode::NoRoute, 0);
                Err(DropReason::NoRoute.into())
            }
        }
    }

    /// Makes the forward entry; it holds the payload until the frame is out.
    pub(super) fn hold(
        &mut self,
        cx: &mut Context<'_>,
        arrival: Arrival,
        bytes: &[u8],
        tell: bool,
        trace: &Trace,
        to: Option<LinkRef>,
    ) -> Result<Idx, DropReason> {
        let Arrival {
            link,
            head,
            reference,
        } = arrival;
        let mut extended = [0; MAX_TRACE_LEN];
        let declared = if head.flags.wants_trace() {
            let before = Declared::parse(trace).ok();
            Declared::extended(before, cx.me, 0, &mut extended).as_bytes()
        } else {
            &[]
        };
        let chain = cx
            .out
            .pool
            .store(&[bytes, declared])
            .ok_or(DropReason::ForwardFull)?;
        cx.own.serial = cx.own.serial.wrapping_add(1);
        let forward = Forward {
            serial: cx.own.serial,
            reference,
            dst: head.dst,
            from: link,
            attempt: head.attempt,
            expiry: head.expiry,
            flags: head.flags,
            bytes: chain,
            envelope_len: bytes.len() as u32,
            at: cx.now,
            to,
            direct: false,
            tell,
            #[cfg(feature = "open")]
            waited: 0,
            #[cfg(feature = "open")]
            blocks_waited: 0,
        };
        match self.forwards.insert(forward) {
            Ok(idx) => {
                if let Some(link) = cx.out.link_mut(link) {
                    link.holding += 1;
                }
                // Only a copy that waits for a route or a blocked link needs a timer. Others leave
                // with the next drain.
                let waits = to.is_none_or(|to| cx.out.link(to).is_some_and(|l| l.blocked));
                if waits && !(planted!(HoldBlocked) && to.is_some()) {
                    let until = cx.now.plus(cx.config.hold_max);
                    self.forward_timers.set(idx, until);
                }
                Ok(idx)
            }
            Err(forward) => {
                cx.out.pool.free(forward.bytes);
                Err(DropReason::ForwardFull)
            }
        }
    }

    /// Queues a waiting copy on a link, or drops it if the link has no room.
    pub(super) fn send_on(
        &mut self,
        cx: &mut Context<'_>,
        idx: Idx,
        to: LinkRef,
        flags: Flags,
    ) -> Step {
        let Some(forward) = self.forwards.get_mut(idx) else {
            return Ok(None);
        };
        let serial = forward.serial;
        let (reference, dst) = (forward.reference, forward.dst);
        let job = RoutingJob::Forward { idx, serial };
        let blocked = cx.out.link(to).is_some_and(|link| link.blocked);
        if !cx.out.push(to, queue(flags.class()), job) {
            self.release(cx, idx);
            return Err(DropReason::ForwardFull.into());
        }
        let Some(forward) = self.forwards.get_mut(idx) else {
            return Ok(None);
        };
        forward.to = Some(to);
        if blocked && !planted!(HoldBlocked) && self.forward_timers.get(idx).is_none() {
            let end = cx.now.plus(cx.config.hold_max);
            self.forward_timers.set(idx, end);
        }
        forward.direct = cx.out.link(to).is_some_and(|link| link.handle == dst);
        if let Some(entry) = self.returning_mut(reference) {
            entry.to = Some(to);
            entry.at = cx.now;
        }
        Ok(None)
    }

    /// Whether a copy of this length from this link can wait here.
    #[inline(always)]
    pub(crate) fn has_room(&self, cx: &Context<'_>, from: LinkRef, len: usize) -> bool {
        flow::has_room(&cx.out, Room::Relaying, len + MAX_TRACE_LEN)
            && !self.forwards.is_full()
            && self.is_within_share(cx, from)
    }

    /// No neighbour may fill the table for all others.
    #[inline(always)]
    pub(crate) fn is_within_share(&self, cx: &Context<'_>, from: LinkRef) -> bool {
        let share = (self.forwards.capacity() / 4 * 3).max(1);
        cx.out.link(from).is_some_and(|link| link.holding < share)
    }

    /// Whether a blocked link has reached its share, a quarter of the table.
    #[inline]
    pub(crate) fn is_jammed(&self, cx: &Context<'_>, to: LinkRef) -> bool {
        let share = (self.forwards.capacity() / 4).max(1);
        cx.out.link(to).is_some_and(|link| link.blocked) && self.forwards_to(to.id, share) >= share
    }

    /// Encodes a forwarded envelope and frees its payload. Spec LNK-14, LNK-16, DLV-22, LNK-19.
    pub(super) fn encode_forward(
        &mut self,
        cx: &mut Context<'_>,
        at: LinkRef,

        idx: Idx,
        serial: u32,
        space: &mut [u8],
    ) -> Encoded {
        if cfg!(not(feature = "relay")) {
            return Encoded::Gone;
        }
        // The copy may have been dropped, and its slot reused.
        let held = self.forwards.get(idx);
        let Some(forward) = held.filter(|held| held.to == Some(at)) else {
            return Encoded::Gone;
        };
        if forward.serial != serial {
            return Encoded::Gone;
        }
        // It may have expired while it waited. Spec ENV-24.
        let (expiry, answer) = (forward.expiry, forward.dst.is_none());
        let unix = cx.unix();
        if unix.is_some_and(|unix| cx.is_over(unix, expiry, answer)) {
            cx.stats.count(DropReason::Expired);
            self.release(cx, idx);
            return Encoded::Gone;
        }
        let Some(total) = space
            .get_mut(ENVELOPE_AT..)
            .and_then(|slot| cx.out.pool.copy_out(forward.bytes, slot))
        else {
            return Encoded::NoRoom;
        };
        let len = (forward.envelope_len as usize).min(total);
        let mut declared = [0; 48];
        let declared = declared.get_mut(..total - len).unwrap_or_default();
        if let Some(from) = space.get(ENVELOPE_AT + len..ENVELOPE_AT + total) {
            declared.copy_from_slice(from);
        }
        // Write how long the copy stayed here. The last entry is ours unless the trace was full.
        if let Some((front, ms)) = declared.split_last_chunk_mut::<2>()
            && front.ends_with(&cx.me.head())
        {
            let stayed = cx.now.since(forward.at).as_millis();
            *ms = u16::try_from(stayed).unwrap_or(u16::MAX).to_le_bytes();
        }
        let trailers = Trailers {
            trace: Declared::parse(declared).ok(),
            stamp: None,
        };
        let Ok(made) = wrap_envelope(space, len, &trailers) else {
            return Encoded::NoRoom;
        };
        let (direct, tell, from, reference) = (
            forward.direct,
            forward.tell,
            forward.from,
            forward.reference,
        );
        // An answer waits with the control frames, whatever its class.
        let own_queue = if answer {
            Queue::Control
        } else {
            queue(forward.flags.class())
        };
        cx.out.pop(at, own_queue);
        self.release(cx, idx);
        cx.stats.forwarded += 1;
        if direct && tell {
            cx.out
                .push(from, Queue::Control, LinkJob::Passed(reference));
        }
        cx.carried(at);
        Encoded::Part(made)
    }
}
