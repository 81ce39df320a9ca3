//! An answer is heard: it goes back along its trail, and the guest and the gateway learn from it.

use super::Mesh;
use super::packet::{id_of, tag};
use super::receive::{Arrival, Step};
use super::rejoin::TIME_BODY;
use super::trail::Back;
use crate::crypto::Suite;
use crate::error::DropReason;
use crate::wire::{NOISE2_LEN, NackCode, Secret, Sid};

/// What a RESP holds after its reference.
const RESP_BODY: usize = Sid::LEN + NOISE2_LEN;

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
            self.router.hop.confirm(id_of(item));
        }
        if let Ok(secret) = body.try_into().map(Secret) {
            return self.on_proof([n0, n1], secret, arrival);
        }
        if arrival.is_overheard() {
            return Ok(());
        }
        let trail = self
            .router
            .trails
            .iter()
            .rposition(|trail| trail.carried && trail.name() == [n0, n1]);
        let at = trail.ok_or(DropReason::RespUnknown)?;
        let trail = self
            .router
            .trails
            .get_mut(at)
            .ok_or(DropReason::RespUnknown)?;
        trail.mark = arrival.mark;
        let trail = *trail;
        if first == tag::TIME && matches!(trail.back, Back::Node(_)) {
            self.stay.on_time(&mut self.router, body, arrival.from)?;
            self.stay.heed(&mut self.router, arrival.mark);
            self.router.hop.cancel(trail.id);
            return Ok(());
        }
        self.router.pass_back(at, first, body, Some(arrival.from));
        if first == tag::NACK {
            self.gateway
                .mail_answered(&mut self.router, trail.dst, trail.reference);
        }
        Ok(())
    }

    fn on_proof(&mut self, name: [u8; 2], secret: Secret, arrival: Arrival) -> Step {
        let router = &mut self.router;
        let Some(trail) = router.on_proof::<C>(name, secret, arrival) else {
            return if arrival.direct {
                Err(DropReason::AckUnknown)
            } else {
                Ok(())
            };
        };
        if matches!(trail.back, Back::Node(_)) && trail.secret.is_none() {
            self.stay.on_own_proof();
            self.stay.heed(router, arrival.mark);
        }
        self.gateway
            .mail_answered(router, trail.dst, trail.reference);
        Ok(())
    }
}
