//! Chooses the homes and the leaf set, and looks for the members that they need. Spec: ring, "Links".

use super::relay::RelaySearch;
use super::waiting::Waiting;
use crate::context::Context;
use crate::open::peers::{SERVER, SETTLE};
use crate::open::ring::near::{Four, NearLinks};
use crate::open::ring::nearest::around;
use crate::open::ring::{Member, Requester, Ring, point};
use crate::open::tasks::PeriodicTask;
use crate::policy::backoff;
use crate::routing::Router;
use crate::time::{Instant, Span};
use crate::wire::Handle;
use crate::wire::open::Attachment;

/// How many of the nearest positions in the lists are looked at.
pub(super) const LISTED: usize = 12;
/// The number of homes. Spec RNG-7.
const HOMES: usize = 2;
/// The first interval between two NEARs for one point. Spec RNG-9.
const ASK_AGAIN: Span = Span::from_secs(1);
/// The first interval between a member's checks of its position. Spec RNG-10.
const CHECK_AGAIN: Span = Span::from_secs(4);
/// A change reaches all lists within this time. Spec RNG-17.
const SETTLED: Span = Span::from_secs(30);
/// When 95 % of the ring fails, one node in 700 that remembers so many members loses them all.
const ENOUGH: u64 = 128;

#[derive(Clone, Debug, Default)]
pub(super) struct NearSearch {
    around_handle: Search,
    around_position: Search,
    last_check: Instant,
    checks: u32,
    /// The leaves that were neighbours at the last review.
    linked: Four<Handle>,
    /// When all lists will show the last change to them.
    settled: Option<Instant>,
}

/// The search for the members around one point. Lists give only positions, so NEAR has to fetch keys and addresses.
#[derive(Clone, Copy, Debug, Default)]
struct Search {
    last: Instant,
    tries: u32,
    /// The position whose member is wanted.
    missing: Option<u64>,
}

#[derive(Default)]
struct Found {
    positions: Four<u64>,
    /// False while nearer members are about to be named.
    is_worth_dials: bool,
}

impl NearSearch {
    /// Ends the back-offs.
    pub(super) fn restart(&mut self) {
        self.around_handle = Search::default();
        self.around_position = Search::default();
        self.last_check = Instant::ZERO;
        self.checks = 0;
    }

    /// Chooses the homes and the leaf set, and asks for the links that are missing. Spec RNG-7, RNG-8.
    pub(super) fn review(
        &mut self,
        ring: &mut Ring<'_>,
        cx: &mut Context<'_>,
        routing: &Router<'_>,
        waiting: &mut Waiting,
        relay: &mut RelaySearch,
    ) {
        let mut for_homes = if waiting.backs_off() {
            Found {
                positions: waiting.homes(ring, cx, routing),
                is_worth_dials: true,
            }
        } else {
            self.around_handle.run(ring, cx, point(cx.me))
        };
        let for_leaf_set = match ring.position() {
            Some(own) => self.around_position.run(ring, cx, own),
            None => Found::default(),
        };
        sort_homes(ring, &mut for_homes.positions, &for_leaf_set.positions);
        let mut server = None;
        let mut nearer = None;
        if !waiting.backs_off() {
            for_homes.positions.truncate(homes_wanted(ring));
            let mut positions = for_homes.positions.clone();
            if let Some(position) = extra_server(ring, cx.now, &positions) {
                let _room = positions.insert(0, position);
                server = ring.link_to(
                    cx,
                    routing,
                    position,
                    Attachment::Ask,
                    for_homes.is_worth_dials,
                );
            }
            if let Some(position) = relay.review(ring, cx, routing, &positions) {
                nearer = ring.link_to(cx, routing, position, Attachment::Ask, true);
            }
        }
        ring.state.nearer_relay = nearer;
        let mut homes = for_homes.link(ring, cx, routing);
        let leaf_set = for_leaf_set.link(ring, cx, routing);
        for extra in [server, nearer].into_iter().flatten() {
            let _room = homes.insert(0, extra);
        }
        // While members are scarce, any relay is better than no home.
        if leaf_set.len() < HOMES {
            adopt(ring, cx, &mut homes);
        }
        switch_to(ring, cx, routing, homes, leaf_set);
        self.check_position(ring, cx);
    }

    /// Asks a random neighbour who is next to this member. That joins strands of the ring. Spec RNG-10.
    fn check_position(&mut self, ring: &mut Ring<'_>, cx: &mut Context<'_>) {
        let wait = backoff(CHECK_AGAIN, ring.rules.epoch, self.checks);
        if !ring.is_due_or_plan(cx, self.last_check.plus(wait)) {
            return;
        }
        let Some((over, _)) = ring.any_neighbour(|neighbour| neighbour.position.is_some()) else {
            return;
        };
        if let Some(own) = ring.position() {
            ring.ask_near(cx, own, Some(over), Requester::Near);
        }
        sample(ring, cx);
        self.last_check = cx.now;
        self.checks = self.checks.saturating_add(1);
        ring.review_in(cx, wait);
    }

    pub(super) fn leaf_set_changed(&mut self, ring: &mut Ring<'_>, cx: &Context<'_>) -> bool {
        let leaf_set = ring.sight().leaf_set();
        if leaf_set != self.linked {
            self.linked = leaf_set;
            self.settled = Some(ring.review_in(cx, SETTLED));
            return true;
        }
        let has_settled = self.settled.is_some_and(|at| ring.is_due_or_plan(cx, at));
        if has_settled {
            self.settled = None;
        }
        has_settled
    }
}

impl Search {
    /// Returns the known members around a point, and asks for a nearer one that is only listed. Spec RNG-9.
    fn run(&mut self, ring: &mut Ring<'_>, cx: &mut Context<'_>, point: u64) -> Found {
        let now = cx.now;
        let mut listed = ring.sight().nearest_to::<LISTED>(point, cx.me);
        listed.retain(|position| {
            let avoided_until = ring
                .members
                .get(*position)
                .map_or(now, |member| member.avoid);
            ring.is_due_or_plan(cx, avoided_until)
        });
        let mut missing = None;
        let mut positions = around(
            point,
            listed.iter().copied().chain(ring.members.eligible(now)),
        );
        for &position in &positions {
            match ring.members.get_mut(position) {
                Some(member) if listed.contains(&position) => member.heard = now,
                Some(_) => {}
                None => missing = missing.or(Some(position)),
            }
        }
        if missing.is_some() {
            positions = around(point, ring.members.eligible(now));
        } else if positions.is_empty() {
            missing = Some(point);
        }
        match missing {
            Some(missing) => self.ask(ring, cx, point, missing),
            None => self.tries = 0,
        }
        self.missing = missing;
        // Only the first NEAR is waited for, since a list may name a member that does not exist.
        Found {
            positions,
            is_worth_dials: self.tries != 1,
        }
    }

    fn ask(&mut self, ring: &mut Ring<'_>, cx: &mut Context<'_>, point: u64, missing: u64) {
        // Another position shortens the back-off. It does not end it, or a changing list could cause any number.
        if self.missing != Some(missing) {
            self.tries = self.tries.min(2);
        }
        let pause = |tries| backoff(ASK_AGAIN, Span::from_secs(60), tries);
        if self.tries > 0 && !ring.is_due_or_plan(cx, self.last.plus(pause(self.tries))) {
            return;
        }
        // Different members answer for the two targets.
        let target = if self.tries.is_multiple_of(2) {
            point
        } else {
            missing
        };
        if ring.ask_near(cx, target, None, Requester::Near) {
            self.last = cx.now;
            self.tries = self.tries.saturating_add(1);
            ring.review_in(cx, pause(self.tries));
        }
    }
}

impl Found {
    /// Takes the next step towards a link to each, and returns their handles.
    fn link(
        &self,
        ring: &mut Ring<'_>,
        cx: &mut Context<'_>,
        routing: &Router<'_>,
    ) -> Four<Handle> {
        let mut handles = Four::new();
        for &position in &self.positions {
            handles.extend(ring.link_to(
                cx,
                routing,
                position,
                Attachment::Need,
                self.is_worth_dials,
            ));
        }
        handles
    }
}

pub(super) fn homes_wanted(ring: &Ring<'_>) -> usize {
    HOMES.min(ring.rules.wanted.into())
}

/// Sorts by cost. A link that the node keeps already counts a third less, so that homes do not change for little.
fn sort_homes(ring: &Ring<'_>, homes: &mut [u64], leaf_set: &[u64]) {
    let cost = |member: &Member| {
        let is_kept =
            ring.state.near.homes.contains(&member.handle) || leaf_set.contains(&member.position);
        let weight = if is_kept { 2 } else { 3 };
        ring.state.coordinates.cost(member) * weight
    };
    homes.sort_unstable_by_key(|position| (ring.members.get(*position).map(cost), *position));
}

/// A server for the conversations of a node behind a NAT, if neither home is one. Spec RNG-7.
fn extra_server(ring: &Ring<'_>, now: Instant, homes: &[u64]) -> Option<u64> {
    if ring.is_small() || ring.peers.serves(now) || homes.len() < HOMES {
        return None;
    }
    let is_server = |member: &Member| member.service == SERVER;
    if homes
        .iter()
        .filter_map(|home| ring.members.get(*home))
        .any(is_server)
    {
        return None;
    }
    let servers = ring
        .members
        .values()
        .filter(|member| is_server(member) && member.takes_optional_link(now));
    let best = servers.min_by_key(|member| {
        // The present one stays unless another costs half as much.
        let weight = if ring.state.near.holds(member.handle) {
            1
        } else {
            2
        };
        ring.state.coordinates.cost(member) * weight
    })?;
    Some(best.position)
}

/// Stores the choice. For each new link that does not work yet, a former one stays, so that the node is never cut off.
fn switch_to(
    ring: &mut Ring<'_>,
    cx: &Context<'_>,
    routing: &Router<'_>,
    homes: Four<Handle>,
    leaf_set: Four<Handle>,
) {
    let neighbour = |handle| ring.neighbours.get(routing.well_linked_to(cx, handle)?);
    let works = |handle| neighbour(handle).is_some_and(|it| !it.trust.awaits_first_relay_probe());
    let chosen = homes.iter().chain(&leaf_set);
    let unsettled = chosen.filter(|handle| !works(**handle)).count();
    let old = &ring.state.near;
    let former = old
        .all()
        .filter(|handle| !homes.contains(handle) && !leaf_set.contains(handle));
    let linked = former.filter(|handle| neighbour(*handle).is_some());
    let outgoing = linked
        .take(unsettled.min(old.outgoing.capacity()))
        .collect();
    // The peer record names the homes.
    if homes != old.homes {
        ring.tasks.schedule(PeriodicTask::Sign, cx.now.plus(SETTLE));
    }
    ring.state.near = NearLinks {
        homes,
        leaf_set,
        outgoing,
    };
}

/// Fills `homes` up with forwarding nodes that are linked already. Spec RNG-7.
fn adopt(ring: &mut Ring<'_>, cx: &mut Context<'_>, homes: &mut Four<Handle>) {
    while homes.len() < homes_wanted(ring) {
        let free = cx.out.links_where(|link| {
            link.takes_part()
                && link.relays
                && link.open.neighbours.may_ask(cx.now)
                && !homes.contains(&link.handle)
        });
        let Some((at, link)) = free.min_by_key(|(_, link)| (!link.dialed, !link.is_active()))
        else {
            return;
        };
        let _room = homes.push(link.handle);
        ring.invite(cx, at, Attachment::Need);
    }
}

/// Learns of members at random points, so that some of those remembered survive a mass failure.
fn sample(ring: &mut Ring<'_>, cx: &mut Context<'_>) {
    if ring.is_small() || u64::from(ring.members.len()) >= ENOUGH.min(ring.state.place.size * 2) {
        return;
    }
    let samples = ring.position().map_or(1, |_| 3);
    for _ in 0..samples {
        let target = ring.rng.next_u64();
        ring.ask_near(cx, target, None, Requester::Near);
    }
}
