//! The members that this node knows of. Spec: ring, "Members".

use super::near::Four;
use super::nearest::around;
use super::point;
use crate::bounded::{Idx, Table};
use crate::context::Context;
use crate::egress::{Link, LinkRef};
use crate::entropy::Drbg;
use crate::identity::handle_of;
use crate::open::neighbours::{Neighbours, SUSPECT, Trust, seen_at};
use crate::open::peers::{PackedAddresses, own_addresses, pack};
use crate::time::{Instant, Span};
use crate::wire::open::{Locator, address_block, deciding_block, position_of};
use crate::wire::{Candidates, Handle};

/// A member counts as present for this long after it was last named.
const FRESH: Span = Span::from_secs(20);
/// An eviction chooses among so many of the oldest entries.
const EVICTION_SAMPLE: usize = 4;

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
    /// `None`: the key is this node's own.
    pub(super) fn new(cx: &Context<'_>, key: [u8; 32], locator: Locator<'_>) -> Option<Self> {
        let handle = handle_of(&key);
        (handle != cx.me).then(|| Self {
            position: position_of(handle, locator.addresses),
            key,
            handle,
            addresses: pack(locator.addresses),
            service: locator.service,
            coordinates: locator.coordinates,
            heard: cx.now,
            rtt: None,
            avoid: Instant::ZERO,
            full: Instant::ZERO,
            no_home_until: Instant::ZERO,
            failures: 0,
        })
    }

    /// Whether it may be asked for a link that this node could do without.
    pub(super) fn takes_optional_link(&self, now: Instant) -> bool {
        self.is_candidate(now) && self.full <= now
    }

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
            trust.lost = SUSPECT;
            trust.due = self.avoid;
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

/// The table of members, by position.
pub(crate) struct Members<'a>(Table<'a, Member>);

impl<'a> Members<'a> {
    pub(super) const fn new(table: Table<'a, Member>) -> Self {
        Self(table)
    }

    pub(crate) fn len(&self) -> u32 {
        self.0.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn get(&self, position: u64) -> Option<&Member> {
        self.0.by_key(&position.to_be_bytes())
    }

    pub(super) fn get_mut(&mut self, position: u64) -> Option<&mut Member> {
        self.0.by_key_mut(&position.to_be_bytes())
    }

    pub(super) fn values(&self) -> impl Iterator<Item = &Member> + Clone {
        self.0.values()
    }

    /// The positions of those that may be chosen.
    pub(super) fn eligible(&self, now: Instant) -> impl Iterator<Item = u64> {
        let candidates = self.0.filter(move |member| member.is_candidate(now));
        candidates.map(|member| member.position)
    }

    /// The position and handle of a random one that is not avoided.
    pub(crate) fn draw(&self, rng: &mut Drbg, now: Instant) -> Option<(u64, Handle)> {
        let mut all = self.0.filter(|member| member.avoid <= now);
        let turn = rng.below(all.clone().count() as u64) as usize;
        all.nth(turn).map(|member| (member.position, member.handle))
    }

    /// Changes the entries of a node. It has several if its address has changed.
    pub(super) fn change(&mut self, handle: Handle, change: impl Fn(&mut Member)) {
        self.0.for_each_mut(|member| {
            if member.handle == handle {
                change(member);
            }
        });
    }

    /// A node's entry gets its new addresses, or goes if they give it another position.
    pub(super) fn note_move(&mut self, handle: Handle, addresses: Candidates<'_>) {
        self.0.retain(|member| {
            if member.handle != handle {
                return true;
            }
            member.addresses = pack(addresses);
            member.position == position_of(handle, addresses)
        });
    }

    /// Notes a member that a neighbour has named, and returns its position.
    pub(crate) fn note_hint(
        &mut self,
        cx: &Context<'_>,
        neighbours: &Neighbours<'_>,
        over: LinkRef,
        key: [u8; 32],
        locator: Locator<'_>,
    ) -> Option<u64> {
        // Without a public address, anybody can make up a position. Only a local network may do so. Spec RNG-5.
        let is_from_internet = cx
            .out
            .link(over)
            .and_then(seen_at)
            .and_then(address_block)
            .is_some();
        if is_from_internet && deciding_block(locator.addresses).is_none() {
            return None;
        }
        let named = Member::new(cx, key, locator)?;
        // Hearsay does not replace what a link has shown, unless that member has since been avoided: it may have moved.
        if neighbours.contains(named.handle) {
            return Some(named.position);
        }
        if let Some(known) = self.get_mut(named.position)
            && known.rtt.is_some()
            && (known.key != key || known.avoid == Instant::ZERO)
        {
            known.heard = cx.now;
            known.coordinates = locator.coordinates;
            return Some(named.position);
        }
        self.insert(named, neighbours)
    }

    /// Adds or updates a member, and returns its position. What this node has found out about it stays.
    pub(super) fn insert(
        &mut self,
        mut member: Member,
        neighbours: &Neighbours<'_>,
    ) -> Option<u64> {
        let position = member.position;
        if let Some(idx) = self.0.find(&position.to_be_bytes())
            && let Some(old) = self.0.remove(idx)
            && old.key == member.key
        {
            member.rtt = old.rtt;
            member.avoid = old.avoid;
            member.full = old.full;
            member.no_home_until = old.no_home_until;
            member.failures = old.failures;
        }
        if self.0.is_full() {
            let stalest = self.stalest(neighbours)?;
            self.0.discard(stalest);
        }
        self.0.insert(member).ok()?;
        Some(position)
    }

    /// The one to evict. Neighbours stay, and so does the memory of a failure or a refusal.
    fn stalest(&self, neighbours: &Neighbours<'_>) -> Option<Idx> {
        let is_neighbour = |member: &Member| {
            neighbours
                .values()
                .any(|it| it.position == Some(member.position))
        };
        let useful_until =
            |member: &Member| member.heard.max(member.avoid).max(member.no_home_until);
        let spare = self.0.iter().filter(|(_, member)| !is_neighbour(member));
        let (idx, _) = spare
            .take(EVICTION_SAMPLE)
            .min_by_key(|(_, member)| useful_until(member))?;
        Some(idx)
    }

    /// Notes that the neighbours are present, and their round trips.
    pub(super) fn note_neighbours(&mut self, cx: &Context<'_>, neighbours: &Neighbours<'_>) {
        for neighbour in neighbours.values() {
            if let Some(member) = neighbour
                .position
                .and_then(|position| self.get_mut(position))
            {
                let rtt = cx.out.link(neighbour.at).and_then(|link| link.rtt);
                member.rtt = member.rtt.into_iter().chain(rtt).min();
                member.heard = cx.now;
            }
        }
    }

    /// A member has taken this node, or cannot be dialled. Spec RNG-32.
    pub(super) fn forget_no_room(&mut self, handle: Handle) {
        self.change(handle, |member| member.no_home_until = Instant::ZERO);
    }

    /// A dial has failed. If it has left this node without any link, what it knew about room is outdated. Spec RNG-32.
    pub(super) fn note_unreachable(&mut self, cx: &Context<'_>, handle: Handle) {
        self.forget_no_room(handle);
        if cx.out.links.is_empty() {
            self.0
                .for_each_mut(|member| member.no_home_until = Instant::ZERO);
        }
    }

    /// The members around the handle. A full one keeps its place, since messages for this node still end there.
    pub(super) fn around_with_full(&self, cx: &Context<'_>) -> Four<u64> {
        let positions = self
            .0
            .filter(|member| member.is_candidate(cx.now) || member.has_no_room(cx.now))
            .map(|member| member.position);
        around(point(cx.me), positions)
    }
}

/// Whether a link bears out the address that gives its peer a position. Spec RNG-5.
pub(super) fn confirms(cx: &Context<'_>, link: &Link, locator: Locator<'_>) -> bool {
    let claimed = deciding_block(locator.addresses);
    match (seen_at(link).map(address_block), claimed) {
        // The link is local, where positions need no public address.
        (Some(None), _) => true,
        (Some(Some(_)), None) => false,
        (Some(Some(seen)), Some(claimed)) if seen.first() == claimed.first() => seen == claimed,
        // The link uses the other IP family, so it counts only if this node chose to dial it.
        (Some(Some(_)), Some(_)) => link.dialed,
        // The link has no address to compare.
        (None, _) => link.dialed || deciding_block(own_addresses(cx).into_iter()).is_none(),
    }
}
