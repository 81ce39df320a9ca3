//! Answers that a relay passes back: ACK, NACK, RESP and PASSED. Spec: routing, "Return routes".

use super::Router;
use crate::context::{Arrival, Context, Step, Trace};
use crate::crypto;
use crate::crypto::Suite;
use crate::egress::{LinkJob, LinkRef, Queue, RoutingJob};
use crate::error::DropReason;
use crate::wire::{Head, NackCode, Proof, Reference, set_path};

impl Router<'_> {
    /// Sends the proof of a forwarded envelope along its return route. Spec ENV-21, RTE-11, RTE-13.
    pub(crate) fn pass_proof<C: Suite>(
        &mut self,
        cx: &mut Context<'_>,
        link: LinkRef,
        expiry: u32,
        proof: Proof,
    ) -> Result<(), DropReason> {
        if !cx.config.forwards() {
            return Err(DropReason::AckUnknown);
        }
        let now = cx.now;
        let skew = cx.config.skew.as_secs();
        let unix = cx.unix();
        let entry = self
            .returning_mut(proof.reference)
            .ok_or(DropReason::AckUnknown)?;
        if unix.is_some_and(|unix| u64::from(entry.expiry) + skew < unix) {
            return Err(DropReason::Expired);
        }
        if let Some(commit) = entry.commit
            && !crypto::verify_proof::<C>(&commit.0, entry.expiry, &entry.dst, &proof.secret.0)
        {
            return Err(DropReason::BadProof);
        }
        let repeat = u32::from(entry.proofs) >= entry.attempts.count_ones();
        if !repeat {
            entry.proofs += 1;
        }
        let committed = entry.commit.is_some();
        let (dst, first, from, at) = (entry.dst, entry.first, entry.from, entry.at);
        // With several copies or proofs, the round-trip time would be ambiguous.
        let once = entry.proofs == 1 && entry.attempts.is_power_of_two();
        let came_back = entry.to.is_some_and(|to| to.id == link.id);
        let reference = proof.reference;
        // A repeated proof also shows that the envelope was delivered.
        if committed {
            self.drop_proven(cx, reference);
        }
        if repeat {
            return Err(DropReason::AckRepeat);
        }
        let job = LinkJob::Ack {
            reference,
            secret: proof.secret,
            expiry,
        };
        if !cx.send_both(first, from, job) {
            if let Some(entry) = self.returning_mut(reference) {
                entry.proofs = entry.proofs.saturating_sub(1);
            }
            return Err(DropReason::NoRoute);
        }
        cx.stats.acks_passed += 1;
        if committed && came_back {
            self.proven(dst, link, once.then(|| now.since(at)), now);
        }
        Ok(())
    }

    pub(crate) fn pass_nack(
        &mut self,
        cx: &mut Context<'_>,
        link: LinkRef,
        expiry: u32,
        reference: Reference,
        code: NackCode,
        arg: u32,
    ) -> Step {
        if !cx.config.forwards() {
            return Err(DropReason::NackUnknown.into());
        }
        let entry = self
            .returning_mut(reference)
            .ok_or(DropReason::NackUnknown)?;
        // A sleeper answers the copy in a mailbox, even if a later one went elsewhere. Spec DEV-4.
        let is_recipient =
            cfg!(feature = "heap") && cx.out.link(link).is_some_and(|it| it.handle == entry.dst);
        if !is_recipient && entry.to.is_none_or(|to| to.id != link.id) {
            return Err(DropReason::BadNack.into());
        }
        // Allow one NACK per copy. Its hop count restarts at each relay, so nothing else would stop
        // a loop.
        if u32::from(entry.nacks) >= entry.attempts.count_ones() {
            return Err(DropReason::NackLimited.into());
        }
        entry.nacks += 1;
        let (first, from, dst) = (entry.first, entry.from, entry.dst);
        let job = LinkJob::Nack {
            reference,
            code: code.code(),
            arg,
            expiry,
        };
        cx.send_both(first, from, job);
        if code == NackCode::NoRoute {
            self.failed(dst, link, true);
        }
        Ok(None)
    }

    /// Sends a RESP along the return route of its 0-RTT message.
    pub(crate) fn pass_resp(
        &mut self,
        cx: &mut Context<'_>,
        link: LinkRef,
        bytes: &mut [u8],
        head: &Head,
        reference: Reference,
        keeps_hop: bool,
    ) -> Step {
        if !cx.config.forwards() {
            return Err(DropReason::RespUnknown.into());
        }
        let entry = self
            .returning_mut(reference)
            .ok_or(DropReason::RespUnknown)?;
        if entry.expiry != head.expiry {
            return Err(DropReason::RespMismatch.into());
        }
        // A sleeper answers long after the copy that its mailbox has kept. Spec DEV-19.
        let is_from_recipient =
            cfg!(feature = "heap") && cx.out.link_is(link, |it| it.handle == entry.dst);
        if entry.to.is_none_or(|to| to.id != link.id) && !is_from_recipient {
            return Err(DropReason::WrongLink.into());
        }
        if u32::from(entry.answers) >= entry.attempts.count_ones() {
            return Err(DropReason::AckRepeat.into());
        }
        if head.hop == 0 {
            return Err(DropReason::NoHops.into());
        }
        entry.answers += 1;
        // As with proofs, a replayed copy must not divert the answer.
        let (first, from) = (entry.first, entry.from);
        if !keeps_hop {
            set_path(bytes, head.attempt, head.hop - 1);
        }
        let arrival = Arrival {
            link,
            head: *head,
            reference,
        };
        let mut step = Err(DropReason::NoRoute.into());
        for back in [Some(from), Some(first).filter(|first| *first != from)] {
            // Nobody pays for an answer, so answers must not fill the table. Spec ACC-11.
            let crowded = self.forwards.len() > self.forwards.capacity() / 2;
            let stuck = |back| {
                self.is_jammed(cx, back)
                    || crowded && cx.out.link(back).is_some_and(|link| link.blocked)
            };
            let Some(back) = back.filter(|back| !stuck(*back)) else {
                continue;
            };
            let Ok(idx) = self.hold(cx, arrival, bytes, false, &Trace::new(), Some(back)) else {
                continue;
            };
            let serial = cx.own.serial;
            if cx
                .out
                .push(back, Queue::Control, RoutingJob::Forward { idx, serial })
            {
                step = Ok(None);
            } else {
                self.release(cx, idx);
            }
        }
        step
    }

    /// Sends PASSED back along the return route. Spec LNK-20.
    pub(crate) fn pass_passed(
        &mut self,
        cx: &mut Context<'_>,
        link: LinkRef,
        reference: Reference,
    ) -> Step {
        if !cx.config.forwards() {
            return Err(DropReason::ReceiptUnknown.into());
        }
        let entry = self
            .returning_mut(reference)
            .ok_or(DropReason::ReceiptUnknown)?;
        if entry.passed || entry.to.is_none_or(|to| to.id != link.id) {
            return Err(DropReason::ReceiptUnknown.into());
        }
        entry.passed = true;
        let (first, from) = (entry.first, entry.from);
        cx.send_both(first, from, LinkJob::Passed(reference));
        Ok(None)
    }
}
