//! A node whose nearest members have no room waits at one of them, and seldom dials the others.
//! Spec: ring, "No room".

use super::near::{LISTED, homes_wanted};
use crate::context::Context;
use crate::egress::LinkRef;
use crate::open::peers::scatter;
use crate::open::ring::near::Four;
use crate::open::ring::nearest::around;
use crate::open::ring::{Member, Requester, Ring, gap, point};
use crate::policy::backoff;
use crate::routing;
use crate::time::{Instant, Span};
use crate::wire::Handle;

/// A member that has refused to be a home counts as full for this long. Spec RNG-32.
const FULL: Span = Span::from_secs(3_600);
/// After so many refusals a node backs off. Spec RNG-34.
const REFUSALS: u32 = 6;
/// The first interval between trials of a node that nobody can reach, and the usual interval.
const TRIAL_FIRST: Span = Span::from_secs(15);
const TRIAL_CALM: Span = Span::from_secs(600);
/// Time enough to dial a member and hear its answer.
const TRIAL_LIFE: Span = Span::from_secs(20);
/// A list with more entries shows a crowd. Spec RNG-23.
const CROWD: usize = 32;
/// The interval between searches for new members.
const SEARCH: Span = Span::from_secs(60);

/// The state of a node that has a full member around its handle.
#[derive(Clone, Debug, Default)]
pub(crate) struct Waiting {
    refusals: u32,
    /// The full member to which the node keeps a link.
    at: Option<Handle>,
    /// Whether all members around the handle are full.
    all_full: bool,
    last_trial: Option<Trial>,
    /// The trials since the node could last be reached.
    urgent_trials: u32,
    next_calm_trial: Option<Instant>,
    next_search: Instant,
}

/// A dial that finds out whether a member has room by now.
#[derive(Clone, Copy, Debug)]
struct Trial {
    position: u64,
    began: Instant,
}

impl Waiting {
    /// Whether this node has found the ring, and lacks only room in it. More dials would not make any. Spec RNG-34.
    pub(super) fn waits_for_room(&self, cx: &Context<'_>) -> bool {
        self.backs_off() || self.refusals > 0 && !cx.out.links.is_empty()
    }

    /// Spec RNG-34.
    pub(super) const fn backs_off(&self) -> bool {
        self.refusals >= REFUSALS
    }

    /// Whether the members serve many nodes, however few they are. Spec RNG-23.
    pub(crate) fn is_crowded(&self, ring: &Ring<'_>) -> bool {
        let mut neighbours = ring.neighbours.values();
        self.refusals > 0 || neighbours.any(|neighbour| neighbour.list.len() > CROWD)
    }

    /// Whether this node has no home, because the members around its handle are full. Spec RNG-35.
    pub(crate) fn finds_no_room(&self, ring: &Ring<'_>) -> bool {
        self.all_full && ring.sight().homes().is_empty()
    }

    /// The link that this node keeps in place of a home. Spec RNG-33.
    pub(crate) fn link(&self, cx: &Context<'_>, routing: &routing::Router<'_>) -> Option<LinkRef> {
        routing.well_linked_to(cx, self.at?)
    }

    /// A node has answered a request with NO. Spec RNG-32.
    pub(crate) fn note_no_room(&mut self, ring: &mut Ring<'_>, cx: &Context<'_>, at: LinkRef) {
        let Some(handle) = cx.out.link(at).map(|link| link.handle) else {
            return;
        };
        if ring.state.near.homes.contains(&handle) {
            let until = cx.now.plus(FULL);
            ring.members
                .change(handle, |member| member.no_home_until = until);
            self.refusals = self.refusals.saturating_add(1);
        }
    }

    /// Decides where this node waits, and whether it still has to. Spec RNG-33.
    pub(super) fn review(
        &mut self,
        ring: &mut Ring<'_>,
        cx: &Context<'_>,
        routing: &routing::Router<'_>,
    ) {
        let now = cx.now;
        if !ring.members.values().any(|member| member.has_no_room(now)) {
            *self = Self::default();
            return;
        }
        // A member is eligible for as long as a list names it.
        for position in ring.sight().nearest_to::<LISTED>(point(cx.me), cx.me) {
            if let Some(member) = ring.members.get_mut(position) {
                member.heard = now;
            }
        }
        let near = ring.members.around_with_full(cx);
        let members = || {
            near.iter()
                .filter_map(|position| ring.members.get(*position))
        };
        if !members().any(|member| member.has_no_room(now)) {
            *self = Self::default();
            return;
        }
        let all_full = members().all(|member| member.has_no_room(now));
        let has_near_home = near.iter().any(|position| ring.sight().is_home(*position));
        let at = members()
            .min_by_key(|member| gap(member.position, point(cx.me)))
            .filter(|member| !has_near_home && member.has_no_room(now))
            .map(|member| member.handle);
        self.all_full = all_full;
        self.at = at;

        // A member that is short of links closes them, and a node must not keep coming back at once.
        let has_lasted = self
            .link(cx, routing)
            .and_then(|at| cx.out.link(at))
            .is_some_and(|link| now.since(link.open.neighbours.since) >= TRIAL_CALM);
        if has_near_home || has_lasted {
            self.urgent_trials = 0;
        }
    }

    /// The homes of a node that backs off: those that it has, and those that it may ask now. Spec RNG-34.
    pub(super) fn homes(
        &mut self,
        ring: &mut Ring<'_>,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
    ) -> Four<u64> {
        let wanted = homes_wanted(ring);
        let near = ring.members.around_with_full(cx);
        self.search_for_members(ring, cx, &near);

        let mut homes: Four<u64> = ring
            .neighbours
            .values()
            .filter_map(|neighbour| neighbour.position)
            .filter(|position| ring.sight().is_home(*position))
            .take(near.capacity())
            .collect();
        homes.sort_unstable_by_key(|position| (!near.contains(position), *position));
        homes.truncate(wanted);
        let near_homes = homes.iter().filter(|home| near.contains(home)).count();
        if near_homes == wanted {
            return homes;
        }

        let trial = self.trial(ring, cx, routing);
        let may_ask = |member: &&Member| {
            let needs_no_dial = routing.well_linked_to(cx, member.handle).is_some();
            let may_have_room = !member.has_no_room(cx.now) || trial == Some(member.position);
            member.avoid <= cx.now && (needs_no_dial || may_have_room)
        };
        let far_trial = trial.filter(|position| !near.contains(position));
        let asked: Four<u64> = far_trial
            .iter()
            .chain(&near)
            .filter(|position| !homes.contains(position))
            .filter_map(|position| ring.members.get(*position))
            .filter(may_ask)
            .map(|member| member.position)
            .take(wanted - near_homes)
            .collect();
        homes.extend(asked);
        homes
    }

    /// Sends NEAR if a list shows a new member around the handle, or if there is no list that could.
    fn search_for_members(&mut self, ring: &mut Ring<'_>, cx: &mut Context<'_>, near: &[u64]) {
        let own = point(cx.me);
        let mut listed = ring.sight().nearest_to::<LISTED>(own, cx.me);
        listed.retain(|position| ring.members.get(*position).is_none());
        let all = around(own, listed.iter().chain(near).copied());
        let shows_new_member = all.iter().any(|position| listed.contains(position));
        let has_near_home = near.iter().any(|position| ring.sight().is_home(*position));
        if (shows_new_member || !has_near_home) && ring.is_due_or_plan(cx, self.next_search) {
            let over = cx
                .out
                .links_where(|link| Some(link.handle) == self.at)
                .map(|(at, _)| at)
                .next();
            ring.ask_near(cx, own, over, Requester::Near);
            self.next_search = ring.review_in(cx, SEARCH);
        }
    }

    /// The member that may be dialled now, although it was full.
    fn trial(
        &mut self,
        ring: &mut Ring<'_>,
        cx: &Context<'_>,
        routing: &routing::Router<'_>,
    ) -> Option<u64> {
        let last = self.last_trial;
        if let Some(trial) = last.filter(|trial| cx.now.since(trial.began) < TRIAL_LIFE) {
            return Some(trial.position);
        }
        let unlinked_host = self
            .at
            .filter(|host| routing.well_linked_to(cx, *host).is_none());
        let position = match unlinked_host {
            Some(host) => self.urgent_trial(ring, cx, host)?,
            None => self.calm_trial(ring, cx, routing)?,
        };
        let began = cx.now;
        self.last_trial = Some(Trial { position, began });
        Some(position)
    }

    /// Without a link to the member at which it waits, nobody can reach this node.
    fn urgent_trial(&mut self, ring: &mut Ring<'_>, cx: &Context<'_>, host: Handle) -> Option<u64> {
        let member = ring.members.values().find(|member| member.handle == host)?;
        let position = member.position;
        let wait = backoff(TRIAL_FIRST, TRIAL_CALM, self.urgent_trials);
        let paced = self.last_trial.map(|trial| trial.began.plus(wait));
        if !ring.is_due_or_plan(cx, member.avoid.max(paced.unwrap_or_default())) {
            return None;
        }
        self.urgent_trials = self.urgent_trials.saturating_add(1);
        Some(position)
    }

    /// Draws one of the members that are in sight or full, for a better home or a second one.
    fn calm_trial(
        &mut self,
        ring: &mut Ring<'_>,
        cx: &Context<'_>,
        routing: &routing::Router<'_>,
    ) -> Option<u64> {
        let due = self.next_calm_trial;
        if due.is_some_and(|due| !ring.is_due_or_plan(cx, due)) {
            return None;
        }
        let wait = ring.jitter(TRIAL_CALM);
        self.next_calm_trial = Some(ring.review_in(cx, wait));
        // The first comes a whole interval after the refusals.
        due?;
        let salt = ring.rng.next_u64();
        // A home further away is better than none, but no better than the one that the node has.
        let near = ring.members.around_with_full(cx);
        let has_no_home = ring.sight().homes().is_empty();
        let unlinked = ring.members.values().filter(|member| {
            let is_wanted =
                near.contains(&member.position) || has_no_home && member.is_candidate(cx.now);
            is_wanted && routing.well_linked_to(cx, member.handle).is_none()
        });
        unlinked
            .map(|member| member.position)
            .min_by_key(|position| scatter(salt ^ position))
    }
}
