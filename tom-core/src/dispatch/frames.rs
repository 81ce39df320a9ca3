//! From a datagram to the concern of each frame in it. Spec: link, "Frame".

use super::World;
use super::door::Relaying;
use crate::api::LinkId;
use crate::concern::{Inputs, NewCopy, UNKNOWN_FRAME};
use crate::context::{Arrival, Fault, Step, Trace};
use crate::crypto::Suite;
#[cfg(feature = "open")]
use crate::egress::HAS_SPARE_LINKS;
use crate::egress::LinkRef;
use crate::error::DropReason;
use crate::identity::Keys;
use crate::neighbour;
use crate::open::Concerns;
#[cfg(feature = "open")]
use crate::wire::open::{BEHIND, GATEWAY};
use crate::wire::{Body, Commit, ENVELOPE_AT, Envelope, Frame, FrameType, Frames, Head, Kind};

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// Handles a datagram frame by frame. A bad frame does not affect the others. Spec LNK-3,
    /// DRP-4, DRV-8.
    #[inline(never)]
    pub(super) fn datagram(&mut self, link: LinkId, bytes: &mut [u8]) -> Step {
        self.cx.stats.bytes_in = self.cx.stats.bytes_in.saturating_add(bytes.len() as u64);
        let Some(link) = self.cx.out.find(link) else {
            return Err(self.cx.drop(DropReason::UnknownLink));
        };
        Concerns::on_datagram(self, link);
        let mut first = None;
        let mut at = 0;
        // A HELLO of another version closes the link. Ignore the frames after it. Spec LNK-10.
        while at < bytes.len() && self.cx.out.link(link).is_some() {
            if !self.cx.out.has_room() {
                first = first.or(Some(self.cx.drop(DropReason::Backpressure)));
                break;
            }
            let (step, used) = self.frame(link, bytes, at);
            if let Err(fault) = step {
                first = first.or(Some(fault));
            }
            at += used;
        }
        match first {
            Some(fault) => Err(fault),
            None => Ok(None),
        }
    }

    /// Handles the frame at `at`, and also returns its length. Spec LNK-6.
    pub(crate) fn frame(&mut self, link: LinkRef, bytes: &mut [u8], at: usize) -> (Step, usize) {
        let Some(rest) = bytes.get(at..) else {
            return (Ok(None), usize::MAX);
        };
        let ftype = rest.first().copied().unwrap_or(0);
        #[cfg(feature = "open")]
        if FrameType::from_code(ftype).is_none() {
            return self.open_frame(link, rest);
        }
        let mut frames = Frames::new(rest);
        let parsed = frames.next();
        let used = rest.len() - frames.rest().len();
        if used > self.cx.own.max_frame as usize {
            return (Err(self.cx.drop(DropReason::TooBig)), used);
        }
        let frame = match parsed {
            None => return (Ok(None), used.max(1)),

            Some(Err(reason)) => {
                if reason == DropReason::BadVersion && ftype == FrameType::Hello.code() {
                    let version = rest.get(3).copied().unwrap_or(0);
                    self.incompatible(link, version);
                }
                return (Err(self.cx.drop(reason)), used.max(1));
            }
            Some(Ok(frame)) => frame,
        };
        let step = match frame {
            Frame::Envelope {
                bytes: envelope,
                trailers,
            } => {
                let range = at + ENVELOPE_AT..at + ENVELOPE_AT + envelope.len();
                let mut trace = Trace::new();
                if let Some(declared) = trailers.trace {
                    let _bounded = trace.extend_from_slice(declared.as_bytes());
                }
                match bytes.get_mut(range) {
                    Some(envelope) => self.envelope(link, envelope, &trace),
                    None => Err(DropReason::Truncated.into()),
                }
            }
            Frame::Hello(hello) => self.hello(link, hello),
            Frame::Taken(references) => {
                self.delivery
                    .on_taken(&mut self.cx, &self.routing, link, references)
            }
            Frame::Passed(reference) => self.on_passed(link, reference),
            Frame::ReachAsk(ask) => self.routing.on_probe_frame(&mut self.cx, link, ask),
            Frame::ReachAnswer(answer) => self.on_probe_answer(link, answer),
            Frame::Candidates(list) => self.on_observed(link, list),
            Frame::Ping(ping) if ping.reply => {
                Concerns::on_pong(self, link, ping);
                Ok(None)
            }
            Frame::Ping(ping) => neighbour::on_ping(&mut self.cx, link, ping)
                .inspect(|_| Concerns::on_ping_answered(self, link)),
        };
        if let Err(Fault::Dropped(reason)) = step {
            self.cx.stats.count(reason);
        }
        (step, used.max(1))
    }

    /// Gives the first frame to the concern of the open network that declares its type, and also returns its length.
    #[cfg(feature = "open")]
    #[inline(never)]
    fn open_frame(&mut self, link: LinkRef, bytes: &[u8]) -> (Step, usize) {
        let mut frames = Frames::new(bytes);
        let frame = frames.next_unparsed();
        let used = bytes.len() - frames.rest().len();
        let step = match frame {
            _ if used > self.cx.own.max_frame as usize => Err(DropReason::TooBig.into()),
            Ok((crate::wire::open::Slow::TYPE, body)) => self.on_slow(link, body),
            Ok((GATEWAY, body)) if HAS_SPARE_LINKS => self.on_services(link, body),
            Ok((BEHIND, body)) if HAS_SPARE_LINKS => self.on_behind(link, body),
            Ok((ftype, body)) if self.open.0.is_some() => Concerns::frame(self, link, ftype, body),
            Ok(_) => UNKNOWN_FRAME,
            Err(reason) => Err(reason.into()),
        };
        if let Err(Fault::Dropped(reason)) = step {
            self.cx.stats.count(reason);
        }
        (step, used)
    }

    /// Dispatches an envelope: it is an answer, a message for us, or a message to forward. Spec
    /// ENV-25, RTE-8.
    fn envelope(&mut self, link: LinkRef, bytes: &mut [u8], trace: &Trace) -> Step {
        self.cx.carried(link);
        let envelope = Envelope::parse(bytes)?;
        let head = envelope.head;
        let mine = head.dst == self.me.handle;
        // A late proof still counts. Routing decides whether to forward one.
        if head.kind != Kind::Ack {
            self.cx.check_life(&head, mine)?;
        }
        match envelope.body {
            Body::Ack(acks) => self.on_acks(link, head.expiry, acks),
            Body::Nack {
                reference,
                code,
                arg,
            } => self.on_nack(link, head.expiry, reference, code, arg),
            Body::Resp {
                reference,
                sid,
                noise,
            } => {
                let noise = *noise;
                self.on_resp(link, bytes, &head, reference, sid, &noise)
            }
            Body::Seal { .. } | Body::Data { .. } if !mine => {
                self.forward(link, bytes, &head, envelope.body.commit(), trace)
            }
            Body::Seal { .. } => {
                let arrival = Arrival::new(link, head, bytes)?;
                self.on_seal(arrival, bytes, trace)
            }
            Body::Data {
                sid, n16, commit, ..
            } => {
                let arrival = Arrival::new(link, head, bytes)?;
                self.on_data(arrival, bytes, sid, n16, commit, trace)
            }
        }
    }

    /// An envelope for another node. Spec RTE-5.
    #[inline(never)]
    fn forward(
        &mut self,
        link: LinkRef,
        bytes: &mut [u8],
        head: &Head,
        commit: Option<Commit>,
        trace: &Trace,
    ) -> Step {
        if !self.cx.config.forwards() {
            return Err(DropReason::NoRoute.into());
        }
        let (from, dst, len) = (link, head.dst, bytes.len());
        Concerns::on_copy(self, NewCopy { from, dst, len });
        let copy = self
            .routing
            .admit(&mut self.cx, link, bytes, head, commit)?;
        let hint = self.route_copy(&copy.arrival, copy.query, bytes);
        let step = self
            .routing
            .relay(&mut self.cx, copy, bytes, commit.is_some(), trace, hint);
        #[cfg(feature = "open")]
        if HAS_SPARE_LINKS && self.cx.own.has_met_slow_link && step.is_ok() {
            self.routing
                .report_slow_hop(&mut self.cx, link, copy.arrival.reference);
        }
        step
    }
}
