//! ACK, RESP, NACK and TIME follow their item's trail back. Spec: radio, "Answers".

use super::Router;
use crate::config::CARRIED_BY_ALL;
use crate::crypto::Suite;
use crate::radio::packet::{Short, id_of, join, tag};
use crate::radio::receive::Arrival;
use crate::radio::trail::{Back, Trail};
use crate::time::Instant;
use crate::wire::{Body, HEAD_LEN, Head, Kind, MAX_HOPS, NackCode, Reference, Secret};

impl<const N: usize, const BYTES: usize, const GUESTS: usize> Router<N, BYTES, GUESTS> {
    /// A proof counts whoever it was meant for. Returns the trail that it proves, as that was before. Spec RAD-26.
    pub(in crate::radio) fn on_proof<C: Suite>(
        &mut self,
        name: [u8; 2],
        secret: Secret,
        arrival: Arrival,
    ) -> Option<Trail> {
        let proves = |trail: &Trail| trail.name() == name && trail.is_proven_by::<C>(&secret);
        let at = self.trails.iter().position(proves)?;
        let trail = *self.trails.get(at)?;
        // Another node has given that neighbour the answer that this one was about to give. Spec RAD-28.
        let ours = id_of_ack(&trail, &secret);
        if let Some(at) = self
            .hop
            .queue
            .find(|item| item.id == ours && item.peer == arrival.to && item.patience > 0)
        {
            self.hop.queue.remove(at);
        }
        let origin = matches!(trail.back, Back::Node(_));
        let upstream = trail.back == Back::Air(arrival.from);
        let passes = origin || (trail.carried && !arrival.is_overheard() && !upstream);
        if passes && (arrival.direct || trail.secret.is_none()) {
            self.ways.learn(trail.dst, arrival.from);
        }
        if let Some(trail) = self.trails.get_mut(at) {
            trail.mark = arrival.mark;
        }
        self.settle(at, secret, passes);
        Some(trail)
    }

    /// Keeps a valid proof and purges its envelope.
    fn settle(&mut self, at: usize, secret: Secret, passes: bool) {
        let Some(trail) = self.trails.get_mut(at) else {
            return;
        };
        trail.secret = Some(secret);
        let (id, dst) = (trail.id, trail.dst);
        let passes = passes && trail.pass(tag::ACK);
        match trail.back {
            Back::Node(_) => trail.tell_proof |= passes,
            Back::Air(to) if passes => {
                let trail = *trail;
                let owed = self.hop.withdraw_got(id);
                self.send_ack(&trail, &secret, to, owed, self.now());
            }
            Back::Air(_) => {}
        }
        if self.hop.cancel(id) {
            self.hop.air.narrow();
        }
        self.ways.roster.on_proof(dst);
    }

    /// Answers a copy of an envelope that is proven already. Returns false if it is not. Spec RAD-28.
    pub(super) fn answer_again(&mut self, at: usize, arrival: Arrival) -> bool {
        let Some((trail, secret)) = self
            .trails
            .get(at)
            .and_then(|trail| Some((*trail, trail.secret?)))
        else {
            return false;
        };
        let first = arrival.direct || trail.dst == self.handle;
        let delay = if first {
            0
        } else {
            self.times().reply + self.hop.air.jitter(16)
        };
        self.send_ack(
            &trail,
            &secret,
            arrival.from,
            arrival.direct,
            self.after(delay),
        );
        true
    }

    /// `as_got`: the neighbour repeats the envelope until it hears this, so it need not be repeated itself.
    fn send_ack(&mut self, trail: &Trail, secret: &Secret, to: Short, as_got: bool, due: Instant) {
        let first = if as_got { tag::ACK_GOT } else { tag::ACK };
        if let Some(item) =
            self.hop
                .send_answer(&[&[first], &trail.name(), &secret.0], to, !as_got, due)
        {
            item.mark = trail.mark;
        }
    }

    /// Passes on a RESP, NACK or TIME, given as its tag and what follows its reference.
    pub(in crate::radio) fn pass_back(
        &mut self,
        at: usize,
        first: u8,
        body: &[u8],
        from: Option<Short>,
    ) -> Option<()> {
        let trail = self
            .trails
            .get_mut(at)
            .filter(|trail| Some(trail.back) != from.map(Back::Air))?;
        trail.pass(first).then_some(())?;
        let trail = *trail;
        match trail.back {
            Back::Air(to) => {
                // A repeated TIME would be old.
                let is_time = first == tag::TIME;
                let item = self.hop.send_answer(
                    &[&[first], &trail.name(), body],
                    to,
                    !is_time,
                    self.now(),
                )?;
                item.mark = trail.mark.filter(|_| is_time);
                Some(())
            }
            Back::Node(link) => {
                let arg: &[u8] = match (first, body) {
                    (tag::NACK, [code]) if *code == NackCode::TooBig.code() => {
                        &CARRIED_BY_ALL.to_le_bytes()
                    }
                    (tag::NACK, _) => &[0; 4],
                    _ => &[],
                };
                let at = self.hop.hold(&[
                    &answer_head(first, trail.expiry),
                    &trail.reference.0,
                    body,
                    arg,
                ])?;
                self.hop.queue.get(at)?.0.for_node = Some(link);
                Some(())
            }
        }
    }

    /// Takes an answer from the node. NO_ROUTE is not worth its airtime. Spec RAD-33.
    pub(in crate::radio) fn answer_from_node<C: Suite>(
        &mut self,
        head: &Head,
        body: Body<'_>,
        envelope: &[u8],
    ) -> Option<()> {
        let rest = envelope.get(HEAD_LEN + Reference::LEN..)?;
        let (reference, rest) = match body {
            Body::Ack(proofs) => {
                for proof in proofs {
                    let proves = |trail: &Trail| {
                        trail.reference == proof.reference && trail.is_proven_by::<C>(&proof.secret)
                    };
                    if let Some(at) = self.trails.iter().position(proves) {
                        self.settle(at, proof.secret, true);
                    }
                }
                return Some(());
            }
            Body::Resp { reference, .. } => (reference, rest),
            Body::Nack {
                reference, code, ..
            } if code != NackCode::NoRoute => (reference, rest.get(..1)?),
            Body::Nack { .. } | Body::Seal { .. } | Body::Data { .. } => return None,
        };
        let from_air =
            |trail: &Trail| trail.reference == reference && matches!(trail.back, Back::Air(_));
        self.pass_back(
            self.trails.iter().position(from_air)?,
            head.kind.vt(),
            rest,
            None,
        )
    }
}

/// The id of the ACK that a node sends unasked.
fn id_of_ack(trail: &Trail, secret: &Secret) -> [u8; 2] {
    let mut item = [0; 3 + Secret::LEN];
    join(&mut item, &[&[Kind::Ack.vt()], &trail.name(), &secret.0]);
    id_of(&item)
}

/// The header of an answer's envelope. Spec ENV-4, ENV-5.
pub(in crate::radio) const fn answer_head(first: u8, expiry: u32) -> [u8; HEAD_LEN] {
    let [a, b, c, d] = expiry.to_le_bytes();
    [first, 0, MAX_HOPS, a, b, c, d, 0, 0, 0, 0, 0, 0, 0, 0]
}
