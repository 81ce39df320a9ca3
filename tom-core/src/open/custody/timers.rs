//! Custody's deadlines: envelopes expire, and each place has a turn now and then. Spec CUS-9, CUS-11.
//!
//! An expiry is first set where its entry is made (`keep.rs`, `done.rs`). `deposit.rs` plans deposits.

use super::Tables;
use super::concern::Host;
use super::persist::forgets;
use crate::bounded::Idx;
use crate::config::MAX_LIFE;
use crate::context::{Context, WORK};
use crate::open::overlay;
use crate::open::overlay::Goal;
use crate::policy::backoff;
use crate::routing;
use crate::time::Span;
use crate::wire::Handle;
use crate::wire::open::place_of;

/// The interval between a place's turns. A sender starts with the shorter one. Spec CUS-9.
pub(super) const TURN: Span = Span::from_secs(600);
const FIRST_TURN: Span = Span::from_secs(60);

/// Does what is due. Bounded work.
pub(super) fn run_timers<'a>(host: &mut impl Host<'a>) {
    let mut seals = WORK;
    for _ in 0..WORK {
        let Some((mut custody, cx, _, _)) = host.custody() else {
            return;
        };
        let now = cx.now;
        if !cx.out.has_room() {
            return;
        }
        if let Some(idx) = custody.ends.due(now) {
            let gone = custody.forget(idx);
            gone.into_iter().for_each(forgets(cx.config, &mut cx.out));
        } else if let Some(idx) = custody.done_ends.due(now) {
            let gone = custody.drop_done(idx);
            gone.into_iter().for_each(forgets(cx.config, &mut cx.out));
        } else if let Some(idx) = custody.turns.due(now) {
            turn(host, idx);
        } else if seals > 0 && custody.state.deposit_at.take_if(|at| *at <= now).is_some() {
            seals = host.deposit_due(seals);
        } else {
            break;
        }
    }
}

/// A place's turn: hand it over, or look for its recipient and its other holders.
fn turn<'a>(host: &mut impl Host<'a>, idx: Idx) {
    let Some((mut custody, cx, routing, mut overlay)) = host.custody() else {
        return;
    };
    let Some((place, recipient)) = custody.start_turn(cx, routing, &mut overlay, idx) else {
        return;
    };
    let has_time = cx.unix().is_some();
    if let Some(dst) = recipient {
        overlay::find_route(host, dst);
    }
    // Without wall time only the recipient may get it. Spec CUS-11.
    if has_time {
        overlay::start_lookup(host, place, Goal::Custody);
    }
}

/// Looks up this node's own places, so that their holders hand over. Also asks for news of its own
/// messages. Spec CUS-12.
pub(crate) fn collect<'a>(host: &mut impl Host<'a>) {
    let Some((mut custody, cx, _, _)) = host.custody() else {
        return;
    };
    custody.turn_own(cx.now);
    let (me, Some(unix)) = (cx.me, cx.unix()) else {
        return;
    };
    for end in [unix, unix + MAX_LIFE.as_secs()] {
        let place = place_of(me, u32::try_from(end).unwrap_or(u32::MAX));
        overlay::start_lookup(host, place, Goal::Custody);
    }
}

impl Tables<'_> {
    /// Schedules a place's turn after `wait`, unless one is due sooner.
    pub(super) fn plan_turn(&mut self, cx: &Context<'_>, place: Handle, wait: Span) {
        let at = cx.now.plus(wait);
        if let Some(idx) = self.places.find(&place.0)
            && self.turns.get(idx).is_none_or(|due| at < due)
        {
            self.turns.set(idx, at);
        }
    }

    /// Starts a place's turn: plans the next one, and hands over if there is a route. Returns the place to
    /// look up and the recipient to find, unless the hand-over is enough. Spec CUS-7, CUS-9.
    fn start_turn(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Tables<'_>,
        overlay: &mut overlay::Tables<'_>,
        idx: Idx,
    ) -> Option<(Handle, Option<Handle>)> {
        let now = cx.now;
        self.turns.clear(idx);
        let place = self.places.get_mut(idx)?;
        let (name, dst) = (place.place, place.dst);
        let (holds, sends) = (place.is_holder(), place.is_sender());
        place.turns = place.turns.saturating_add(1);
        let wait = if sends {
            backoff(FIRST_TURN, TURN, place.turns)
        } else {
            TURN
        };
        let wait = overlay.about(wait);
        self.turns.set(idx, now.plus(wait));
        if holds {
            let here = routing.linked_to(cx, dst);
            if let Some(at) = here.or_else(|| routing.known_hop(cx, dst)) {
                let again = self.hand_over(cx, name, at);
                // A hand-over through a relay may keep failing. In that case do both lookups
                // anyway.
                if here.is_some() || again < TURN {
                    return None;
                }
            }
        }
        Some((name, holds.then_some(dst)))
    }

    /// Recomputes all expiry timers after wall time was set or stepped. Spec CUS-11.
    pub(super) fn reset_ends(&mut self, cx: &Context<'_>) {
        let latest = cx.now.plus(MAX_LIFE);
        for (idx, item) in self.items.iter() {
            if let Some(end) = cx.clock.when(u64::from(item.expiry)) {
                self.ends.set(idx, end.min(latest));
            }
        }
    }
}
