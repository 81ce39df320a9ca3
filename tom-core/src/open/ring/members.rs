//! The members that this node knows of, and whether it is one itself. Spec: ring, "Members".

use super::nearest::nearest;
use super::{Ring, SMALL, gap, point};
use crate::context::Context;
use crate::egress::{Link, LinkRef};
use crate::identity::handle_of;
use crate::open::neighbours::{SUSPECT, Trust, head, seen_at};
use crate::open::peers::{PHONE, PackedAddresses, SERVER, own_addresses, pack};
use crate::time::{Instant, Span};
use crate::wire::open::{Locator, address_block, deciding_block, position_of};
use crate::wire::{Candidates, Handle};

/// A member counts as present for this long after it was last named.
const FRESH: Span = Span::from_secs(20);
/// The size of the ring is estimated from this many members. Spec OVL-20.
const SAMPLE: usize = 6;
/// A node with room for fewer links is too small to be a member of a large ring.
const LEAST_LINKS: u32 = 16;

/// A member of the ring. Only a link to it confirms any of this.
#[derive(Clone, Debug)]
pub(crate) struct Member {
    pub(crate) position: u64,
    pub(crate) key: [u8; 32],
    pub(crate) handle: Handle,
    pub(super) addresses: PackedAddresses,
    pub(super) service: u8,
    pub(super) coordinates: [i16; 3],
    /// When it was last named.
    pub(super) heard: Instant,
    /// The shortest round trip measured.
    pub(super) rtt: Option<Span>,
    /// It is not chosen before this moment.
    pub(crate) avoid: Instant,
    /// It is not chosen for a long link before this moment.
    pub(super) full: Instant,
    /// It has refused to be a home, and counts as full until this moment.
    pub(super) no_home_until: Instant,
    /// How often in a row it failed its probes.
    pub(crate) failures: u8,
}

keyed! { Member, |member| -> [u8; 8] { member.position.to_be_bytes() } }

impl Member {
    pub(super) fn is_candidate(&self, now: Instant) -> bool {
        self.avoid <= now && now.since(self.heard) < FRESH
    }

    /// Whether it has no room to be this node's home. Spec RNG-32.
    pub(super) fn has_no_room(&self, now: Instant) -> bool {
        now < self.no_home_until
    }

    /// The trust in it as a new neighbour. One that has failed before is suspect until it passes.
    pub(super) fn initial_trust(&self) -> Trust {
        let mut trust = Trust::default();
        if self.failures > 0 {
            (trust.lost, trust.due) = (SUSPECT, self.avoid);
        }
        trust
    }

    pub(crate) fn locator(&self) -> Option<Locator<'_>> {
        Some(Locator {
            service: self.service,
            coordinates: self.coordinates,
            addresses: Candidates::parse(&self.addresses).ok()?,
        })
    }
}

impl Ring<'_> {
    pub(crate) fn member(&self, position: u64) -> Option<&Member> {
        self.members.by_key(&position.to_be_bytes())
    }

    pub(super) fn member_mut(&mut self, position: u64) -> Option<&mut Member> {
        self.members.by_key_mut(&position.to_be_bytes())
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
        if !first_hand && self.neighbours.contains(handle) {
            return Some(position);
        }
        // Hearsay does not replace what a link has shown.
        if let Some(known) = self
            .member_mut(position)
            .filter(|known| !first_hand && known.rtt.is_some())
            && (known.key != key || known.avoid == Instant::ZERO)
        {
            (known.heard, known.coordinates) = (cx.now, locator.coordinates);
            return Some(position);
        }
        let old = self.members.find(&position.to_be_bytes());
        let old = old
            .and_then(|idx| self.members.remove(idx))
            .filter(|old| old.key == key);
        if self.members.is_full() {
            // Neighbours stay, and so does the memory of a failure.
            let spare = |member: &Member| {
                let mut positions = self.neighbours.values().map(|neighbour| neighbour.position);
                positions.all(|position| position != Some(member.position))
            };
            let spare = self.members.iter().filter(|(_, member)| spare(member));
            let stalest = spare
                .take(4)
                .min_by_key(|(_, member)| member.heard.max(member.avoid).max(member.no_home_until));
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
            rtt: old.and_then(|old| old.rtt),
            avoid: old.map_or(Instant::ZERO, |old| old.avoid),
            full: old.map_or(Instant::ZERO, |old| old.full),
            no_home_until: old.map_or(Instant::ZERO, |old| old.no_home_until),
            failures: old.map_or(0, |old| old.failures),
        };
        self.members.insert(member).ok().map(|_| position)
    }

    /// Notes a member that was named over a link. Anybody can make up a position without a public address.
    /// Spec RNG-5.
    pub(crate) fn note_hint(
        &mut self,
        cx: &Context<'_>,
        over: LinkRef,
        key: [u8; 32],
        locator: Locator<'_>,
    ) -> Option<u64> {
        let seen = cx.out.link(over).and_then(seen_at);
        if seen.and_then(address_block).is_some() {
            deciding_block(locator.addresses)?;
        }
        self.note_member(cx, key, locator, false)
    }

    /// Changes the entries of a node. It has several if its address has changed.
    pub(super) fn change_member(&mut self, handle: Handle, change: impl Fn(&mut Member)) {
        self.members.for_each_mut(|member| {
            if member.handle == handle {
                change(member);
            }
        });
    }

    /// Keeps a member from being chosen for a while. Spec RNG-13.
    pub(crate) fn avoid(&mut self, cx: &Context<'_>, handle: Handle, wait: Span) {
        let until = cx.now.plus(wait);
        self.change_member(handle, |member| member.avoid = member.avoid.max(until));
        self.review_soon(cx);
    }

    /// Joins or leaves the state. Spec RNG-4.
    pub(super) fn take_position(&mut self, cx: &Context<'_>) {
        self.state.size = self.estimate_size(cx.me);
        let all = own_addresses(cx);
        let public = |family| {
            all.iter()
                .copied()
                .find(|address| address_block(*address).is_some_and(|[of, ..]| of == family))
        };
        let addresses = match [public(4), public(6)] {
            [None, None] => pack(all.iter().copied()),
            public => pack(public.into_iter().flatten()),
        };
        let weak = self.rules.service == PHONE || cx.out.links.capacity() < LEAST_LINKS;
        let state = &*self.state;
        // The two limits differ, so that a weak node does not come and go.
        let enough = state.position.map_or(SMALL, |_| 4 * SMALL);
        let joins =
            self.peers.serves(cx.now) && cx.config.forwards() && !(weak && state.size >= enough);
        let position = joins.then(|| position_of(cx.me, all.iter().copied()));
        if position != state.position {
            self.state.near.restart();
            self.state.long = Default::default();
        } else if addresses == state.addresses {
            return;
        }
        let tell = position.or(self.state.position).is_some();
        (self.state.position, self.state.addresses) = (position, addresses);
        if tell {
            self.neighbours.owe_lists();
        }
    }

    pub(super) fn own_locator(&self) -> Option<Locator<'_>> {
        let state = &*self.state;
        let addresses = if state.position.is_some() {
            state.addresses.as_slice()
        } else {
            &[0]
        };
        Some(Locator {
            service: self.rules.service.min(SERVER),
            coordinates: state.coordinates,
            addresses: Candidates::parse(addresses).ok()?,
        })
    }

    /// The positions nearest to a point among the neighbours, and in the lists of the homes and the leaf set.
    pub(super) fn in_sight<const N: usize>(&self, point: u64, me: Handle) -> heapless::Vec<u64, N> {
        // Other lists have little to add, and any node can make itself a neighbour.
        let chosen = self
            .neighbours
            .filter(|neighbour| self.state.near.holds(neighbour.handle));
        let listed = chosen
            .flat_map(|neighbour| neighbour.list.iter().filter_map(|listed| listed.position()));
        let all = listed.chain(
            self.neighbours
                .values()
                .filter_map(|neighbour| neighbour.position),
        );
        nearest(
            all.filter(|position| *position as u32 != head(me)),
            |position| gap(position, point),
        )
    }

    /// Positions are uniform, so the k-th nearest of n lies at about k / 2n of the ring. Spec OVL-20.
    fn estimate_size(&self, me: Handle) -> u64 {
        let own = self.state.position;
        let from = own.unwrap_or(point(me));
        let near = nearest::<SAMPLE>(
            self.in_sight::<SAMPLE>(from, me).into_iter().chain(own),
            |position| gap(position, from),
        );
        let Some(last) = near.last().filter(|_| near.is_full()) else {
            return near.len() as u64;
        };
        let others = SAMPLE as u64 - u64::from(own.is_some());
        ((1 << 63) / (gap(*last, from) / (others - 1)).max(1 << 32)).max(SMALL)
    }
}

/// Whether a link bears out the address that gives its peer a position. Spec RNG-5.
pub(super) fn confirms(cx: &Context<'_>, link: &Link, locator: Locator<'_>) -> bool {
    let claimed = deciding_block(locator.addresses);
    match (seen_at(link).map(address_block), claimed) {
        (Some(None), _) => true,
        (Some(Some(_)), None) => false,
        (Some(Some(seen)), Some(claimed)) if seen.first() == claimed.first() => seen == claimed,
        (Some(Some(_)), Some(_)) => link.dialed,
        (None, _) => link.dialed || deciding_block(own_addresses(cx).into_iter()).is_none(),
    }
}
