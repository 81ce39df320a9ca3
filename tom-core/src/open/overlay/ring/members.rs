//! The members that this node knows of, and whether it is one itself. Spec: ring, "Members".

use super::{PHONE, SERVER, SMALL, gap, point, sector};
use crate::bounded::Entry;
use crate::context::Context;
use crate::egress::{Link, LinkRef};
use crate::identity::handle_of;
use crate::open::overlay::publish::published;
use crate::open::overlay::{Packed, Tables, pack};
use crate::time::{Instant, Span};
use crate::wire::open::{Locator, address_block, deciding_block, position_of};
use crate::wire::{Candidate, Candidates, Handle};

/// A member counts as present for this long after it was last named.
const FRESH: Span = Span::from_secs(20);
/// The size of the ring is estimated from this many members. Spec OVL-20.
const SAMPLE: usize = 6;
/// A node with room for fewer links is too small to be a member of a large ring.
const LEAST_LINKS: u32 = 16;

/// A member of the ring. Only a link to it confirms any of this.
#[derive(Clone, Debug)]
pub(crate) struct Member {
    pub(super) position: u64,
    pub(super) key: [u8; 32],
    pub(super) handle: Handle,
    pub(super) addresses: Packed,
    pub(super) service: u8,
    pub(super) coordinates: [i16; 3],
    /// When it was last named.
    pub(super) heard: Instant,
    /// The shortest round trip measured.
    pub(super) rtt: Option<Span>,
    /// It is not chosen before this moment.
    pub(super) avoid: Instant,
    /// It is not chosen for a long link before this moment.
    pub(super) full: Instant,
    /// How often in a row it failed its probes.
    pub(super) failures: u8,
}

impl Entry for Member {
    type Key = [u8; 8];
    fn key(&self) -> [u8; 8] {
        self.position.to_be_bytes()
    }
}

impl Member {
    pub(super) fn is_candidate(&self, now: Instant) -> bool {
        self.avoid <= now && now.since(self.heard) < FRESH
    }

    pub(super) fn locator(&self) -> Option<Locator<'_>> {
        Some(Locator {
            service: self.service,
            coordinates: self.coordinates,
            addresses: Candidates::parse(&self.addresses).ok()?,
        })
    }
}

impl Tables<'_> {
    pub(super) fn member(&self, position: u64) -> Option<&Member> {
        self.members
            .get(self.members.find(&position.to_be_bytes())?)
    }

    pub(super) fn member_mut(&mut self, position: u64) -> Option<&mut Member> {
        self.members
            .get_mut(self.members.find(&position.to_be_bytes())?)
    }

    /// Notes a member and returns its position. `first_hand`: the member says so itself.
    pub(super) fn note_member(
        &mut self,
        cx: &Context<'_>,
        key: [u8; 32],
        locator: Locator<'_>,
        first_hand: bool,
    ) -> Option<u64> {
        let handle = Some(handle_of(&key)).filter(|handle| *handle != cx.me)?;
        let position = position_of(handle, locator.addresses);
        if !first_hand && self.neighbours.iter().any(|(_, it)| it.handle == handle) {
            return Some(position);
        }
        // Hearsay does not replace what a link has shown.
        if let Some(known) = self
            .member_mut(position)
            .filter(|it| !first_hand && it.rtt.is_some())
            && (known.key != key || known.avoid == Instant::ZERO)
        {
            (known.heard, known.coordinates) = (cx.now, locator.coordinates);
            return Some(position);
        }
        let old = self.members.find(&position.to_be_bytes());
        let old = old
            .and_then(|idx| self.members.remove(idx))
            .filter(|it| it.key == key);
        if self.members.is_full() {
            // Neighbours stay, and so does the memory of a failure.
            let spare = |it: &Member| {
                self.neighbours
                    .iter()
                    .all(|(_, n)| n.position != Some(it.position))
            };
            let oldest = self.members.iter().filter(|(_, it)| spare(it)).take(4);
            let stalest = oldest.min_by_key(|(_, it)| it.heard.max(it.avoid));
            self.members.discard(stalest?.0);
        }
        let old = old.as_ref();
        let member = Member {
            position,
            key,
            handle,
            addresses: pack(locator.addresses),
            service: locator.service,
            coordinates: locator.coordinates,
            heard: cx.now,
            rtt: old.and_then(|it| it.rtt),
            avoid: old.map_or(Instant::ZERO, |it| it.avoid),
            full: old.map_or(Instant::ZERO, |it| it.full),
            failures: old.map_or(0, |it| it.failures),
        };
        self.members.insert(member).ok().map(|_| position)
    }

    /// Notes a member that was named over a link. Anybody can make up a position without a public address.
    /// Spec RNG-5.
    pub(super) fn note_hint(
        &mut self,
        cx: &Context<'_>,
        over: LinkRef,
        key: [u8; 32],
        locator: Locator<'_>,
    ) -> Option<u64> {
        if cx
            .out
            .link(over)
            .and_then(seen_at)
            .and_then(address_block)
            .is_some()
        {
            deciding_block(locator.addresses)?;
        }
        self.note_member(cx, key, locator, false)
    }

    /// Changes the entries of a node. It has several if its address has changed.
    pub(super) fn change_member(&mut self, handle: Handle, change: impl Fn(&mut Member)) {
        self.members.for_each_mut(|it| {
            if it.handle == handle {
                change(it);
            }
        });
    }

    /// Keeps a member from being chosen for a while. Spec RNG-13.
    pub(crate) fn avoid(&mut self, cx: &Context<'_>, handle: Handle, wait: Span) {
        let until = cx.now.plus(wait);
        self.change_member(handle, |it| it.avoid = it.avoid.max(until));
        self.review_soon(cx);
    }

    /// Joins or leaves the ring. Spec RNG-4.
    pub(super) fn take_position(&mut self, cx: &Context<'_>) {
        self.state.ring.size = self.estimate_size(cx.me);
        let all = published(cx);
        let public = |family| {
            all.iter()
                .copied()
                .find(|it| address_block(*it).is_some_and(|[of, ..]| of == family))
        };
        let addresses = match [public(4), public(6)] {
            [None, None] => pack(all.iter().copied()),
            public => pack(public.into_iter().flatten()),
        };
        let weak = self.rules.service == PHONE || cx.out.links.capacity() < LEAST_LINKS;
        let ring = &self.state.ring;
        // The two limits differ, so that a weak node does not come and go.
        let enough = if ring.position.is_some() {
            4 * SMALL
        } else {
            SMALL
        };
        let joins = self.serves(cx.now) && cx.config.forwards() && !(weak && ring.size >= enough);
        let position = joins.then(|| position_of(cx.me, all.iter().copied()));
        if position != ring.position {
            self.state.ring.near.restart();
            self.state.ring.long = Default::default();
        } else if addresses == ring.addresses {
            return;
        }
        let tell = position.or(self.state.ring.position).is_some();
        (self.state.ring.position, self.state.ring.addresses) = (position, addresses);
        if tell {
            self.owe_lists();
        }
    }

    pub(super) fn own_locator(&self) -> Option<Locator<'_>> {
        let ring = &self.state.ring;
        let addresses = if ring.position.is_some() {
            ring.addresses.as_slice()
        } else {
            &[0]
        };
        Some(Locator {
            service: self.rules.service.min(SERVER),
            coordinates: ring.coordinates,
            addresses: Candidates::parse(addresses).ok()?,
        })
    }

    /// The positions nearest to a point among the neighbours, and in the lists of the homes and the leaf set.
    pub(super) fn in_sight<const N: usize>(&self, point: u64, me: Handle) -> heapless::Vec<u64, N> {
        // Other lists have little to add, and any node can make itself a neighbour.
        let chosen = self
            .neighbours
            .iter()
            .filter(|(_, it)| self.state.ring.near.holds(it.handle));
        let listed = chosen.flat_map(|(_, it)| it.list.iter().filter_map(|it| it.position()));
        let all = listed.chain(self.neighbours.iter().filter_map(|(_, it)| it.position));
        nearest(all.filter(|it| *it as u32 != super::head(me)), |it| {
            gap(it, point)
        })
    }

    /// Positions are uniform, so the k-th nearest of n lies at about k / 2n of the ring. Spec OVL-20.
    fn estimate_size(&self, me: Handle) -> u64 {
        let own = self.state.ring.position;
        let from = own.unwrap_or(point(me));
        let near = nearest::<SAMPLE>(
            self.in_sight::<SAMPLE>(from, me).into_iter().chain(own),
            |it| gap(it, from),
        );
        let Some(last) = near.last().filter(|_| near.is_full()) else {
            return near.len() as u64;
        };
        let others = SAMPLE as u64 - u64::from(own.is_some());
        ((1 << 63) / (gap(*last, from) / (others - 1)).max(1 << 32)).max(SMALL)
    }
}

/// The `N` positions at the least distance, nearest first, with one per address block.
pub(super) fn nearest<const N: usize>(
    positions: impl Iterator<Item = u64>,
    distance: impl Fn(u64) -> u64,
) -> heapless::Vec<u64, N> {
    let mut best = heapless::Vec::<u64, N>::new();
    let mut limit = u64::MAX;
    // A server looks at thousands of positions, and nearly all fail the first test.
    positions.for_each(|position| {
        let away = distance(position);
        let same = |it: &u64| sector(*it) == sector(position);
        if away < limit && !best.iter().any(|it| same(it) && distance(*it) <= away) {
            best.retain(|it| !same(it));
            best.truncate(N - 1);
            let _room = best.insert(best.partition_point(|it| distance(*it) < away), position);
            limit = best.get(N - 1).map_or(limit, |last| distance(*last));
        }
    });
    best
}

/// The address at which a link's peer is seen.
pub(crate) fn seen_at(link: &Link) -> Option<Candidate> {
    Candidates::parse(&link.observed).ok()?.next()
}

/// The name of the block at which a link's peer is seen. Without a public address, it is the peer's handle.
pub(crate) fn block_of(link: &Link) -> [u8; 8] {
    seen_at(link)
        .and_then(address_block)
        .map_or(link.handle.0, |[a, b, c, d, e, f]| [a, b, c, d, e, f, 0, 0])
}

/// Whether a link bears out the address that gives its peer a position. Spec RNG-5.
pub(super) fn confirms(cx: &Context<'_>, link: &Link, locator: Locator<'_>) -> bool {
    let claimed = deciding_block(locator.addresses);
    match (seen_at(link).map(address_block), claimed) {
        (Some(None), _) => true,
        (Some(Some(_)), None) => false,
        (Some(Some(seen)), Some(claimed)) if seen.first() == claimed.first() => seen == claimed,
        (Some(Some(_)), Some(_)) => link.dialed,
        (None, _) => link.dialed || deciding_block(published(cx).into_iter()).is_none(),
    }
}
