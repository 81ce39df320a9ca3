//! The links that a position decides: homes and the leaf set. Spec: ring, "Links".

use super::members::Member;
use super::nearest::around;
use super::{Requester, Ring, point};
use crate::context::Context;
use crate::egress::Link;
use crate::identity::PublicKey;
use crate::open::peers::{SERVER, SETTLE, own_addresses, pack};
use crate::open::tasks::PeriodicTask;
use crate::policy::backoff;
use crate::routing;
use crate::time::{Instant, Span};
use crate::wire::open::{Attachment, address_block, deciding_block};
use crate::wire::{Candidates, Handle};

/// The number of homes. Spec RNG-7.
const HOMES: usize = 2;
/// The first interval between two NEARs for one point. Spec RNG-9.
const ASK_AGAIN: Span = Span::from_secs(1);
/// The first interval between a member's checks of its position. Spec RNG-10.
const CHECK_AGAIN: Span = Span::from_secs(4);
/// A change reaches all lists within this time. Spec RNG-17.
const SETTLED: Span = Span::from_secs(30);
/// The delay before a dial that could not be started is tried again.
const DIAL_AGAIN: Span = Span::from_secs(5);

pub(super) type Four<T> = heapless::Vec<T, 4>;

#[derive(Clone, Debug, Default)]
pub(crate) struct NearLinks {
    /// The homes, best first, and what stands in for missing ones. They need not be neighbours yet.
    pub(crate) homes: Four<Handle>,
    pub(super) leaf_set: Four<Handle>,
    /// Former homes and leaves, which stay until their successors work.
    outgoing: Four<Handle>,
    /// The leaves that were neighbours at the last review.
    linked: Four<Handle>,
    /// When all lists will show the last change to them.
    settled: Option<Instant>,
    /// The searches around the handle and around the position.
    searches: [Search; 2],
    check: Search,
}

/// The pace of requests for one point.
#[derive(Clone, Copy, Debug, Default)]
struct Search {
    last: Instant,
    tries: u32,
    /// The position whose member is wanted.
    missing: Option<u64>,
}

impl NearLinks {
    pub(crate) fn all(&self) -> impl Iterator<Item = Handle> {
        let chosen = self.homes.iter().chain(&self.leaf_set);
        chosen.chain(&self.outgoing).copied()
    }

    pub(super) fn holds(&self, handle: Handle) -> bool {
        self.all().any(|held| held == handle)
    }

    /// Whether it is a home, or stays until a successor works.
    pub(super) fn is_or_was_home(&self, handle: Handle) -> bool {
        self.homes.contains(&handle) || self.outgoing.contains(&handle)
    }

    /// Ends the back-offs.
    pub(super) fn restart(&mut self) {
        (self.searches, self.check) = Default::default();
    }
}

impl Ring<'_> {
    /// Chooses the homes and the leaf set, and asks for the links that are missing. Spec RNG-7, RNG-8.
    pub(super) fn choose_near(&mut self, cx: &mut Context<'_>, routing: &routing::Router<'_>) {
        let old = self.state.near.clone();
        let own = self.state.position;
        let (mut homes, homes_known) = if self.backs_off() {
            (self.homes_while_backing_off(cx, routing), true)
        } else {
            self.candidates(cx, point(cx.me), 0)
        };
        let (leaf_set, leaf_set_known) = own
            .map(|own| self.candidates(cx, own, 1))
            .unwrap_or_default();
        homes.sort_unstable_by_key(|position| {
            let member = self.member(*position);
            // A home stays unless another is much better.
            let stays = |handle| old.homes.contains(&handle) || leaf_set.contains(position);
            let weight = |handle| if stays(handle) { 2 } else { 3 };
            let cost = member.map(|member| self.cost(member) * weight(member.handle));
            (cost, *position)
        });
        if !self.backs_off() {
            homes.truncate(self.homes_wanted());
        }
        let server = self
            .extra_server(cx, &homes)
            .and_then(|server| self.link_to(cx, routing, server, Attachment::Ask, homes_known));
        let mut link_all = |positions: &[u64], dial| -> Four<Handle> {
            positions
                .iter()
                .filter_map(|position| self.link_to(cx, routing, *position, Attachment::Need, dial))
                .collect()
        };
        let (mut homes, leaf_set) = (
            link_all(&homes, homes_known),
            link_all(&leaf_set, leaf_set_known),
        );
        if let Some(server) = server {
            let _room = homes.insert(0, server);
        }
        if leaf_set.len() < HOMES {
            self.adopt(cx, &mut homes, self.homes_wanted(), |_| true);
        }
        if self.peers.is_among_old_nodes() {
            let wanted = homes.len() + HOMES;
            self.adopt(cx, &mut homes, wanted, |link| !link.routes());
        }
        let neighbour = |handle| {
            routing
                .linked_to(cx, handle)
                .and_then(|at| self.neighbours.get(at))
        };
        let works = |handle: &Handle| {
            neighbour(*handle).is_some_and(|neighbour| !neighbour.trust.awaits_first_relay_probe())
        };
        let chosen = homes.iter().chain(&leaf_set);
        let unsettled = chosen.filter(|handle| !works(handle)).count();
        let former = old
            .all()
            .filter(|handle| !homes.contains(handle) && !leaf_set.contains(handle));
        let outgoing = former
            .filter(|handle| neighbour(*handle).is_some())
            .take(unsettled.min(4))
            .collect();
        if homes != old.homes {
            self.tasks.schedule(PeriodicTask::Sign, cx.now.plus(SETTLE));
        }
        let near = &mut self.state.near;
        (near.homes, near.leaf_set, near.outgoing) = (homes, leaf_set, outgoing);
        self.check_position(cx);
    }

    /// A server for the conversations of a node behind a NAT, if neither home is one. Spec RNG-7.
    fn extra_server(&self, cx: &Context<'_>, homes: &[u64]) -> Option<u64> {
        if self.is_small()
            || self.backs_off()
            || self.peers.serves(cx.now)
            || homes.len() < HOMES
            || homes.iter().any(|home| {
                self.member(*home)
                    .is_some_and(|member| member.service == SERVER)
            })
        {
            return None;
        }
        let servers = self.members.filter(|member| {
            member.service == SERVER && member.is_candidate(cx.now) && member.full <= cx.now
        });
        let weight = |member: &Member| 2 - u64::from(self.state.near.holds(member.handle));
        servers
            .min_by_key(|member| self.cost(member) * weight(member))
            .map(|member| member.position)
    }

    pub(super) fn homes_wanted(&self) -> usize {
        HOMES.min(self.rules.wanted.into())
    }

    /// The positions of the members that may be chosen.
    fn eligible(&self, now: Instant) -> impl Iterator<Item = u64> {
        self.members
            .filter(move |member| member.is_candidate(now))
            .map(|member| member.position)
    }

    /// The known members around a point. False: nearer ones are about to be named, so a dial can wait.
    /// Spec RNG-9.
    pub(crate) fn candidates(
        &mut self,
        cx: &mut Context<'_>,
        point: u64,
        search: usize,
    ) -> (Four<u64>, bool) {
        let now = cx.now;
        let mut listed = self.in_sight::<12>(point, cx.me);
        listed.retain(|position| {
            let avoid = self.member(*position).map_or(now, |member| member.avoid);
            self.is_due(cx, avoid)
        });
        let mut missing = None;
        let mut found = around(point, listed.iter().copied().chain(self.eligible(now)));
        for &position in &found {
            match self.member_mut(position) {
                Some(member) if listed.contains(&position) => member.heard = now,
                Some(_) => {}
                None => missing = missing.or(Some(position)),
            }
        }
        if missing.is_some() {
            found = around(point, self.eligible(now));
        }
        let Some(mut pace) = self.state.near.searches.get(search).copied() else {
            return (found, true);
        };
        let missing = missing.or(found.is_empty().then_some(point));
        if missing != pace.missing {
            (pace.missing, pace.tries) =
                (missing, pace.tries.min(u32::from(missing.is_some()) * 2));
        }
        let wait = |tries| backoff(ASK_AGAIN, Span::from_secs(60), tries);
        if let Some(missing) = missing
            && (pace.tries == 0 || self.is_due(cx, pace.last.plus(wait(pace.tries))))
        {
            let target = if pace.tries % 2 == 0 { point } else { missing };
            if self.ask_near(cx, target, None, Requester::Near) {
                (pace.last, pace.tries) = (now, pace.tries.saturating_add(1));
                self.review_in(cx, wait(pace.tries));
            }
        }
        if let Some(stored) = self.state.near.searches.get_mut(search) {
            *stored = pace;
        }
        (found, pace.tries != 1)
    }

    /// Asks a random neighbour who is next to this member. That joins strands of the ring. Spec RNG-10.
    fn check_position(&mut self, cx: &mut Context<'_>) {
        let Search { last, tries, .. } = self.state.near.check;
        let wait = backoff(CHECK_AGAIN, self.rules.epoch, tries);
        if self.is_due(cx, last.plus(wait))
            && let Some((over, _)) = self.any_neighbour(|neighbour| neighbour.position.is_some())
        {
            if let Some(own) = self.state.position {
                self.ask_near(cx, own, Some(over), Requester::Near);
            }
            self.sample(cx);
            self.state.near.check = Search {
                last: cx.now,
                tries: tries.saturating_add(1),
                missing: None,
            };
            self.review_in(cx, wait);
        }
    }

    /// Fills `homes` up with forwarding nodes that are linked already. Spec RNG-7.
    fn adopt(
        &mut self,
        cx: &mut Context<'_>,
        homes: &mut Four<Handle>,
        wanted: usize,
        which: impl Fn(&Link) -> bool,
    ) {
        while homes.len() < wanted.min(4) {
            let free = cx.out.links_where(|link| {
                link.takes_part()
                    && link.relays
                    && link.open.neighbours.may_ask(cx.now)
                    && !homes.contains(&link.handle)
                    && which(link)
            });
            // An old seed has no room for all who join through it.
            let Some((at, link)) = free.min_by_key(|(_, link)| {
                let seed = !(link.open.peers.requested || link.routes());
                (!link.dialed, seed, !link.is_active())
            }) else {
                return;
            };
            let _room = homes.push(link.handle);
            self.invite(cx, at, Attachment::Need);
        }
    }

    /// Takes the next step towards having a member as a neighbour, and returns its handle.
    pub(crate) fn link_to(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        position: u64,
        what: Attachment,
        dial: bool,
    ) -> Option<Handle> {
        let handle = self.member(position)?.handle;
        if let Some(at) = routing.linked_to(cx, handle) {
            self.invite(cx, at, what);
        } else if dial && !self.dial_member(cx, routing, position) {
            self.avoid(cx, handle, DIAL_AGAIN);
        }
        Some(handle)
    }

    /// Dials a member, if possible at the address that gives it its position. Spec RNG-5.
    pub(super) fn dial_member(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        position: u64,
    ) -> bool {
        let Some(member) = self.member(position) else {
            return false;
        };
        if self.peers.is_dialling(member.handle) {
            return true;
        }
        let (Ok(key), Ok(all)) = (
            PublicKey::from_bytes(member.key),
            Candidates::parse(&member.addresses),
        ) else {
            return false;
        };
        let family = |block: Option<[u8; 6]>| block.map(|[family, ..]| family);
        let block = deciding_block(all);
        let shared = family(block) == family(deciding_block(own_addresses(cx).into_iter()));
        let packed = pack(all.filter(|address| !shared || address_block(*address) == block));
        self.peers.dial_at(cx, routing, key, &packed, None)
    }

    /// The neighbours in the leaf set.
    pub(crate) fn leaf_set(&self) -> Four<Handle> {
        self.among_neighbours(&self.state.near.leaf_set)
    }

    /// The homes that are neighbours, best first.
    pub(crate) fn homes(&self) -> Four<Handle> {
        self.among_neighbours(&self.state.near.homes)
    }

    fn among_neighbours(&self, handles: &Four<Handle>) -> Four<Handle> {
        let linked = |handle: &Handle| self.neighbours.contains(*handle);
        handles.iter().copied().filter(linked).collect()
    }

    /// Whether the leaf set has changed since the last call, or an earlier change has reached all lists.
    pub(crate) fn leaf_set_changed(&mut self, cx: &Context<'_>) -> bool {
        let leaf_set = self.leaf_set();
        if leaf_set != self.state.near.linked {
            self.state.near.linked = leaf_set;
            self.state.near.settled = Some(self.review_in(cx, SETTLED));
            return true;
        }
        let settled = self.state.near.settled;
        settled.is_some_and(|at| self.is_due(cx, at)) && self.state.near.settled.take().is_some()
    }
}
