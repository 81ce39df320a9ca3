//! A node calls for a gateway, takes the time from its beacon, and joins it. Spec: radio, "Gateways".

use super::{Stay, is_sensor};
use crate::error::DropReason;
use crate::identity::{Keys, PublicKey};
use crate::policy::backoff;
use crate::radio::HOUR;
use crate::radio::air::Air;
use crate::radio::links::Offer;
use crate::radio::notice::join_mac;
use crate::radio::packet::tag;
use crate::radio::queue::NEVER;
use crate::radio::receive::Step;
use crate::radio::router::Router;
use crate::radio::trail::Trail;
use crate::time::{Span, UnixTime};
use crate::wire::{Handle, MAX_HOPS};

/// The calls of a node that has the time anyway. One without goes on.
const CALLS: u8 = 3;

impl<const N: usize, const BYTES: usize, const GUESTS: usize> Stay<N, BYTES, GUESTS> {
    /// Spec RAD-39.
    pub(in crate::radio) fn tick(&mut self, router: &mut Router<N, BYTES, GUESTS>) {
        let now = router.now();
        if now < self.call_at {
            return;
        }
        self.calls = self.calls.saturating_add(1);
        self.call_at = if self.calls < CALLS || router.wall.is_none() {
            let air = &mut router.hop.air;
            let first = Span::from_millis(6 * air.times.round_trip);
            now.plus(scattered(air, backoff(first, HOUR, self.calls.into())))
        } else {
            NEVER
        };
        if !self.is_pinned() {
            self.call(router);
        } else if self.is_due_to_rejoin(now) || router.wall.is_none() {
            self.rejoin(router);
        }
    }

    pub(super) fn call(&mut self, router: &mut Router<N, BYTES, GUESTS>) {
        let nonce: [u8; 4] = router.hop.air.rng.array();
        router.announce(&[&[tag::CALL, 0, MAX_HOPS], &nonce], router.now(), HOUR);
        self.is_calling = true;
    }

    /// The node learns a first wall time over the link `channel`. Spec RAD-40, RAD-41.
    pub(in crate::radio) fn on_beacon(
        &mut self,
        router: &mut Router<N, BYTES, GUESTS>,
        channel: &mut Offer,
        keys: &impl Keys,
        unix: u32,
        run: [u8; 4],
        gateway: &PublicKey,
    ) -> Step {
        let may_join = router.settings().join && !self.is_pinned() && *gateway != router.own;
        if !may_join
            || self.joined.contains(&run)
            || !self.meet_gateway(router, keys, gateway, unix)
        {
            return Ok(());
        }
        self.call_at = NEVER;
        if router.wall.is_none() {
            router.wall = Some((UnixTime::from_secs(unix.into()), router.now()));
            channel.greet_again();
        }
        let (own, round_trip) = (router.own, router.times().round_trip);
        let due = router.hop.air.rng.below(round_trip) + round_trip / 4;
        let mac = join_mac(keys, gateway, [&own, gateway], unix)?;
        let pieces: [&[u8]; 5] = [
            &[tag::JOIN, 0, MAX_HOPS],
            &unix.to_le_bytes(),
            &gateway.handle().0,
            own.as_bytes(),
            &mac,
        ];
        router
            .announce(&pieces, router.after(due), HOUR)
            .ok_or(DropReason::ForwardFull)?;
        if self.joined.is_full() {
            self.joined.remove(0);
        }
        let _has_room = self.joined.push(run);
        Ok(())
    }

    /// Returns whether to send a JOIN to a gateway whose BEACON has a new run.
    fn meet_gateway(
        &mut self,
        router: &mut Router<N, BYTES, GUESTS>,
        keys: &impl Keys,
        gateway: &PublicKey,
        unix: u32,
    ) -> bool {
        if !is_sensor(router) {
            return true;
        }
        let is_new = core::mem::take(&mut self.is_calling) || self.home.is_none();
        if is_new {
            self.move_to(router, keys, gateway, false);
            self.plan_rejoin(&mut router.hop.air);
        }
        if is_new && router.settings().sleeps {
            stop_calling(router);
        }
        // A JOIN cannot say that its guest sleeps, and a BEACON cannot be trusted to correct the time.
        let disagrees = router.unix().is_some_and(|own| own.abs_diff(unix) > 60);
        if disagrees || is_new && router.settings().sleeps {
            self.rejoin_at = router.now();
        }
        is_new || !router.settings().sleeps
    }
}

/// Hundreds of sleepers that start together, and cannot hear each other, would otherwise collide in every round.
/// Spec SLP-4.
fn scattered(air: &mut Air, pause: Span) -> Span {
    if !air.settings.sleeps {
        return pause;
    }
    let millis = pause.as_millis();
    Span::from_millis(millis / 2 + air.rng.below(millis))
}

fn stop_calling<const N: usize, const BYTES: usize, const GUESTS: usize>(
    router: &mut Router<N, BYTES, GUESTS>,
) {
    let is_call = |trail: &&Trail| trail.dst == Handle::NONE;
    let mut calls = router.trails.iter().filter(is_call);
    if let Some(at) = calls.find_map(|trail| router.hop.queue.outgoing(trail.id)) {
        router.hop.queue.finish(at);
    }
}
