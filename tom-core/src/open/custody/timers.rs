//! Custody's deadlines: envelopes expire, and each place has a turn now and then. Spec CUS-9, CUS-11.
//!
//! An expiry is first set where its entry is made (`keep.rs`, `proofs.rs`). `deposit.rs` plans deposits.

use super::burst::continue_hand_over;
use super::concern::Host;
use super::gateway::pause_of_rounds;
use super::persist::forgets;
use super::{Custody, Item, Reach, confirm};
use crate::bounded::Idx;
use crate::config::MAX_LIFE;
use crate::context::{Context, WORK};
use crate::egress::{HAS_SPARE_LINKS, LinkRef};
use crate::open::ring::Aim;
use crate::open::uplink;
use crate::policy::backoff;
use crate::time::Span;
use crate::wire::Handle;

/// The interval between a place's turns. A sender starts with the shorter one. Spec CUS-9.
pub(super) const TURN: Span = Span::from_secs(600);
const FIRST_TURN: Span = Span::from_secs(60);
/// The delay before a new envelope is passed on to the other holders.
pub(super) const SPREAD: Span = Span::from_millis(500);

/// Does what is due. Bounded work.
pub(super) fn run_timers<'a>(host: &mut impl Host<'a>) {
    let mut seals = WORK;
    for _ in 0..WORK {
        let Some((mut custody, cx, routing, mut reach)) = host.custody() else {
            return;
        };
        let now = cx.now;
        if !cx.out.has_room() {
            return;
        }
        if let Some(idx) = custody.ends.due(now) {
            let gone = custody.forget(idx);
            gone.into_iter().for_each(forgets(cx.config, &mut cx.out));
        } else if let Some(idx) = custody.proof_ends.due(now) {
            let gone = custody.drop_proof(idx);
            gone.into_iter().for_each(forgets(cx.config, &mut cx.out));
        } else if let Some(idx) = custody.turns.due(now) {
            turn(host, idx);
        } else if let Some((_, idx)) = custody.next_recall_turn().filter(|(at, _)| *at <= now) {
            confirm::turn(host, idx);
        } else if let Some(idx) = custody.list_turns.due(now) {
            custody.turn_list(cx, idx);
        } else if let Some(idx) = custody.resends.due(now) {
            custody.resend(cx, routing, &mut reach, idx);
        } else if let Some(idx) = custody.paces.due(now) {
            continue_hand_over(&mut custody, cx, idx);
        } else if seals > 0 && custody.state.deposit_at.take_if(|at| *at <= now).is_some() {
            seals = host.deposit_due(seals);
        } else {
            break;
        }
    }
}

/// A place's turn: it is handed over if its recipient is in sight, and its other holders are asked.
/// Spec CUS-7, CUS-9.
fn turn<'a>(host: &mut impl Host<'a>, idx: Idx) -> Option<()> {
    let gateway = gateway_for(host, idx);
    let (mut custody, cx, routing, mut reach) = host.custody()?;
    custody.turns.clear(idx);
    let place = custody.places.get_mut(idx)?;
    let (name, dst, holds, news) = (place.place, place.dst, place.is_holder(), place.has_news());
    place.turns = place.turns.saturating_add(1);
    let (sends, grown) = (place.is_sender(), place.grown);
    let wait = if sends {
        backoff(FIRST_TURN, TURN, place.turns)
    } else {
        TURN
    };
    let wait = reach.jitter(pause_of_rounds(cx, wait));
    custody.turns.set(idx, cx.now.plus(wait));
    let here = routing.linked_to(cx, dst);
    let listed = here.or(gateway);
    let listed = listed.or_else(|| reach.ring()?.sight().naming(cx, dst));
    let own_gateway = uplink::holder(cx);
    let route = listed
        .or_else(|| (routing.known_hop(cx, dst)).filter(|at| Some(*at) != own_gateway))
        .or_else(|| first_hop_for_guest(&custody, cx, &mut reach, name, dst));
    let handing = route.filter(|_| holds).map(|at| {
        if let Some(ring) = reach.ring() {
            ring.expect_answer(cx, at);
        }
        custody.hand_over(cx, name, at)
    });
    // A hand-over may keep failing, so the others are asked anyway about new envelopes, and in slow turns.
    // Without wall time only the recipient may get the envelopes. Spec CUS-11.
    let repeats =
        handing.is_some_and(|again| again < FIRST_TURN) && (!grown || own_gateway.is_some());
    if repeats && !news || cx.unix().is_none() {
        return None;
    }
    // A guest that is silent gets its mail from its gateway when it is back. Spec GWY-8.
    let is_guest = reach
        .ring()
        .is_some_and(|ring| ring.peers.get(dst).is_none());
    let is_silent = handing.is_some_and(|again| again >= FIRST_TURN);
    let its_gateway =
        listed.filter(|_| HAS_SPARE_LINKS && cx.config.guests && is_guest && is_silent);
    let its_gateway = its_gateway
        .and_then(|at| cx.out.link(at))
        .filter(|it| it.routes());
    let its_gateway = its_gateway.map(|link| link.handle);
    custody.ask_holders(cx, routing, &mut reach, name, its_gateway);
    Some(())
}

/// A guest sends no copy of what its gateway holds, so the gateway tries the ring in its place. Spec GWY-7.
fn first_hop_for_guest(
    custody: &Custody<'_>,
    cx: &Context<'_>,
    reach: &mut Reach<'_>,
    place: Handle,
    dst: Handle,
) -> Option<LinkRef> {
    if !HAS_SPARE_LINKS || !custody.items_of(place).any(Item::is_from_guest) {
        return None;
    }
    let ring = reach.ring()?;
    let aim = Aim {
        anywhere: !ring.is_small(),
        ..Aim::at_node(dst, 0)
    };
    ring.sight().next_hop(cx, aim)
}

/// The link to the gateway of a place's recipient, if it is a guest. A gateway without a link is dialled.
fn gateway_for<'a>(host: &mut impl Host<'a>, idx: Idx) -> Option<LinkRef> {
    if cfg!(target_family = "wasm") {
        return None;
    }
    let (custody, ..) = host.custody()?;
    let place = custody.places.get(idx).filter(|place| place.is_holder())?;
    let (dst, turn) = (place.dst, place.turns);
    host.gateway_of(dst, turn)
}

impl Custody<'_> {
    /// Schedules a place's turn after `wait`, unless one is due sooner.
    pub(super) fn plan_turn(&mut self, cx: &Context<'_>, place: Handle, wait: Span) {
        let at = cx.now.plus(wait);
        if let Some(idx) = self.places.find(&place.0)
            && self.turns.get(idx).is_none_or(|due| at < due)
        {
            self.turns.set(idx, at);
        }
    }

    /// Recomputes all expiry timers after wall time was set or stepped. Spec CUS-11.
    pub(super) fn reset_ends(&mut self, cx: &Context<'_>) {
        for (idx, item) in self.items.iter() {
            if let Some(end) = cx.clock.when_confirmed(cx.now, item.expiry.into()) {
                self.ends.set(idx, end.min(item.since.plus(MAX_LIFE)));
            }
        }
    }
}
