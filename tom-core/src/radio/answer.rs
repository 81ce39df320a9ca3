//! ACK, RESP and NACK follow their envelope's trail back. Spec: radio, "Answers".

use super::Mesh;
use super::packet::{Short, id_of, tag};
use super::queue::{Item, Stage};
use super::receive::{Arrival, Step};
use super::rejoin::TIME_BODY;
use super::trail::{Back, Trail};
use crate::config::CARRIED_BY_ALL;
use crate::crypto::{Suite, verify_proof};
use crate::error::DropReason;
use crate::time::{Instant, Span};
use crate::wire::{
    Body, HEAD_LEN, Head, Kind, MAX_HOPS, NOISE2_LEN, NackCode, Reference, Secret, Sid,
};

/// What a RESP holds after its reference.
const RESP_BODY: usize = Sid::LEN + NOISE2_LEN;

impl Trail {
    /// The start of its reference, by which answers name it.
    const fn name(&self) -> [u8; 2] {
        let [a, b, ..] = self.reference.0;
        [a, b]
    }

    /// Spec RAD-26.
    fn is_proven_by<C: Suite>(&self, secret: &Secret) -> bool {
        self.commit
            .is_some_and(|commit| verify_proof::<C>(&commit.0, self.expiry, &self.dst, &secret.0))
    }
}

impl<const N: usize, const BYTES: usize, const GUESTS: usize, C: Suite> Mesh<N, BYTES, GUESTS, C> {
    pub(super) fn on_answer(&mut self, item: &[u8], arrival: Arrival) -> Step {
        let (&[first, n0, n1], body) = item.split_first_chunk().ok_or(DropReason::Truncated)?;
        let sound = match (first, body) {
            (tag::RESP, _) => body.len() == RESP_BODY,
            (tag::TIME, _) => body.len() == TIME_BODY,
            (tag::NACK, [code]) => NackCode::from_code(*code).is_some(),
            (tag::NACK, _) => false,
            _ => body.len() == Secret::LEN,
        };
        if !sound {
            return Err(DropReason::BadLength);
        }
        if arrival.direct && !matches!(first, tag::ACK_GOT | tag::TIME) {
            self.confirm(id_of(item));
        }
        if let Ok(secret) = body.try_into().map(Secret) {
            return self.on_proof([n0, n1], secret, arrival);
        }
        if arrival.is_overheard() {
            return Ok(());
        }
        let trail = self
            .trails
            .iter()
            .rposition(|trail| trail.carried && trail.name() == [n0, n1]);
        let at = trail.ok_or(DropReason::RespUnknown)?;
        let trail = self.trails.get_mut(at).ok_or(DropReason::RespUnknown)?;
        trail.mark = arrival.mark;
        let trail = *trail;
        if first == tag::TIME && matches!(trail.back, Back::Node(_)) {
            self.on_time(body, arrival.from)?;
            self.heed(arrival.mark);
            if let Some(at) = self.queue.outgoing(trail.id) {
                self.queue.finish(at);
            }
            return Ok(());
        }
        self.pass_back(at, first, body, Some(arrival.from));
        if first == tag::NACK {
            self.mail_answered(trail.dst, trail.reference);
        }
        Ok(())
    }

    /// A proof counts whoever it was meant for.
    fn on_proof(&mut self, name: [u8; 2], secret: Secret, arrival: Arrival) -> Step {
        let at = self
            .trails
            .iter()
            .position(|trail| trail.name() == name && trail.is_proven_by::<C>(&secret));
        let Some((at, trail)) = at.and_then(|at| Some((at, *self.trails.get(at)?))) else {
            return if arrival.direct {
                Err(DropReason::AckUnknown)
            } else {
                Ok(())
            };
        };
        // Another node has given that neighbour the answer that this one was about to give. Spec RAD-28.
        let ours = id_of_ack(&trail, &secret);
        if let Some(at) = self
            .queue
            .find(|item| item.id == ours && item.peer == arrival.to && item.patience > 0)
        {
            self.queue.remove(at);
        }
        let origin = matches!(trail.back, Back::Node(_));
        let upstream = trail.back == Back::Air(arrival.from);
        let passes = origin || (trail.carried && !arrival.is_overheard() && !upstream);
        if passes && (arrival.direct || trail.secret.is_none()) {
            self.learn(trail.dst, arrival.from);
        }
        if let Some(trail) = self.trails.get_mut(at) {
            trail.mark = arrival.mark;
        }
        self.settle(at, secret, passes);
        if origin && trail.secret.is_none() {
            self.on_own_proof();
            self.heed(arrival.mark);
        }
        self.mail_answered(trail.dst, trail.reference);
        Ok(())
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
                let owed = self.gots.iter().position(|got| *got == id);
                let owed = owed.map(|at| self.gots.remove(at)).is_some();
                self.send_ack(&trail, &secret, to, owed, self.now);
            }
            Back::Air(_) => {}
        }
        if let Some(at) = self.queue.outgoing(id) {
            self.queue.finish(at);
            self.window = (self.window / 2).max(super::send::LEAST_WINDOW);
        }
        self.guest_proved(dst);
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
            self.times.reply + self.jitter(16)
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
            self.send_answer(&[&[first], &trail.name(), &secret.0], to, !as_got, due)
        {
            item.mark = trail.mark;
        }
    }

    /// An answer that airtime holds back expires. An overloaded gateway would otherwise spend all its airtime on
    /// guests that are asleep again. Spec SLP-16.
    fn send_answer(
        &mut self,
        pieces: &[&[u8]],
        to: Short,
        insists: bool,
        due: Instant,
    ) -> Option<&mut Item> {
        let at = self.hold(pieces)?;
        let item = self.queue.items.get_mut(at)?;
        item.until = due.plus(Span::from_millis(self.times.round_trip));
        let id = item.id;
        if self
            .queue
            .find(|item| item.id == id && item.peer == to && item.stage != Stage::Idle)
            .is_some()
        {
            self.queue.remove(at);
            return None;
        }
        self.launch(id, to, due, insists, (due > self.now).into())
    }

    /// Passes on a RESP, NACK or TIME, given as its tag and what follows its reference.
    pub(super) fn pass_back(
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
                let item =
                    self.send_answer(&[&[first], &trail.name(), body], to, !is_time, self.now)?;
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
                let at = self.hold(&[
                    &answer_head(first, trail.expiry),
                    &trail.reference.0,
                    body,
                    arg,
                ])?;
                self.queue.get(at)?.0.for_node = Some(link);
                Some(())
            }
        }
    }

    /// Takes an answer from the node. NO_ROUTE is not worth its airtime. Spec RAD-33.
    pub(super) fn answer_from_node(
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
    super::packet::join(&mut item, &[&[Kind::Ack.vt()], &trail.name(), &secret.0]);
    id_of(&item)
}

/// The header of an answer's envelope. Spec ENV-4, ENV-5.
pub(super) const fn answer_head(first: u8, expiry: u32) -> [u8; HEAD_LEN] {
    let [a, b, c, d] = expiry.to_le_bytes();
    [first, 0, MAX_HOPS, a, b, c, d, 0, 0, 0, 0, 0, 0, 0, 0]
}
