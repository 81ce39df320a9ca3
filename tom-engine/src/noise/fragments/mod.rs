//! Frames that are longer than a packet. Spec: link-noise, "Long frames".
//!
//! A long datagram leaves as fragments, the last of which asks what is missing. Only the sender has a timer. Two
//! datagrams at most are under way on a link, so a burst cannot outrun the receiver's socket.

mod burst;
mod carrier;
mod wire;

use alloc::collections::VecDeque;
use alloc::{vec, vec::Vec};

use tom_core::api::LinkId;
use tom_core::time::{Instant, Span};

use super::{Config, Sending};
use crate::links::MAX_FRAME;
use crate::sorted::SortedMap;
use burst::Burst;
pub use carrier::Carrier;
use wire::{Control, FEATURE, FRAGMENT_HEAD, Fragment, MAX_FRAGMENTS, edit_hellos, is_control};

/// The long datagrams under way on one link, in each direction. Spec NLK-47.
const WINDOW: usize = 2;
/// The same on all links together: 4 MB in each direction.
const CAPACITY: usize = 64;
/// The complete datagrams that a link remembers, for a sender that has missed the answer.
const REMEMBERED: usize = 8;
const FIRST_TIMEOUT: Span = Span::from_millis(500);
const SHORTEST_TIMEOUT: Span = Span::from_millis(100);
const LONGEST_TIMEOUT: Span = Span::from_secs(4);
/// After this many rounds or timeouts in a row a datagram is lost, as it may be on any link.
const MAX_ROUNDS: u8 = 64;
const MAX_TIMEOUTS: u8 = 8;

/// What a datagram from the endpoint means for the core.
#[derive(Debug, PartialEq, Eq)]
pub enum Received {
    AsItCame,
    Datagram(Vec<u8>),
    /// The peer has closed the link.
    Closed,
    Nothing,
}

#[derive(Debug)]
struct LinkState {
    /// Whether the peer's HELLO has the feature, once that has come.
    supported: Option<bool>,
    next_id: u16,
    timeout: Span,
    burst: Burst,
    complete: VecDeque<u16>,
}

#[derive(Debug)]
struct Outbound {
    bytes: Vec<u8>,
    round: u8,
    /// The fragments of this round.
    bitmap: u64,
    /// The link's burst when round 0 left.
    first_burst: Burst,
    asked_at: Instant,
    timeouts: u8,
    due: Instant,
}

#[derive(Debug)]
struct Inbound {
    /// Those that are missing are empty.
    fragments: Vec<Vec<u8>>,
    len: usize,
    /// The number of the last fragment that came for it, among all.
    last_use: u64,
}

impl Inbound {
    fn missing(&self) -> u64 {
        let fragments = self.fragments.iter().enumerate();
        fragments.fold(0, |bitmap, (index, bytes)| {
            bitmap | u64::from(bytes.is_empty()) << index
        })
    }
}

#[derive(Debug, Default)]
pub struct Fragments {
    links: SortedMap<LinkId, LinkState>,
    outbound: SortedMap<(LinkId, u16), Outbound>,
    inbound: SortedMap<(LinkId, u16), Inbound>,
    received: u64,
    /// Links whose window was full, and is not any more.
    unblocked: Vec<LinkId>,
}

fn of_link<T>(
    all: &SortedMap<(LinkId, u16), T>,
    link: LinkId,
) -> impl Iterator<Item = (&(LinkId, u16), &T)> {
    all.range((link, 0)..=(link, u16::MAX))
}

impl Outbound {
    /// Sends these fragments. The last one asks what is missing.
    fn send(
        &self,
        now: Instant,
        (link, id): (LinkId, u16),
        bitmap: u64,
        carrier: &mut impl Carrier,
    ) -> Sending {
        let parts = self.bytes.chunks(carrier.fragment_len());
        let count = u8::try_from(parts.len()).unwrap_or(u8::MAX);
        let mut sending = Sending::Gone;
        for (index, bytes) in (0..count)
            .zip(parts)
            .filter(|(index, _)| bitmap >> index & 1 == 1)
        {
            let asks = bitmap >> index == 1;
            let fragment = Fragment {
                id,
                round: self.round,
                index,
                count,
                asks,
                bytes,
            };
            sending = carrier.send(now, link, &Control::Fragment(fragment).to_bytes());
        }
        sending
    }
}

impl Fragments {
    /// Returns the link's MTU and its longest frame.
    pub fn link_up(&mut self, link: LinkId, config: &Config) -> (usize, usize) {
        let state = LinkState {
            supported: None,
            next_id: 0,
            timeout: FIRST_TIMEOUT,
            burst: Burst::WHOLE,
            complete: VecDeque::new(),
        };
        self.links.insert(link, state);
        let longest = (MAX_FRAGMENTS * (config.mtu() - FRAGMENT_HEAD)).min(MAX_FRAME as usize);
        // The feature makes a HELLO one byte longer.
        (config.mtu() - 1, longest.max(config.max_frame()))
    }

    pub fn link_down(&mut self, link: LinkId) {
        self.links.remove(&link);
        self.outbound.retain(|(other, _), _| *other != link);
        self.inbound.retain(|(other, _), _| *other != link);
    }

    /// Whether the peer's HELLO has come, and has the feature.
    pub(crate) fn is_supported(&self, link: LinkId) -> bool {
        self.links.get(&link).and_then(|state| state.supported) == Some(true)
    }

    pub(crate) fn is_full(&self, link: LinkId) -> bool {
        of_link(&self.outbound, link).count() >= WINDOW
    }

    #[inline]
    pub(crate) const fn has_unblocked(&self) -> bool {
        !self.unblocked.is_empty()
    }

    pub fn take_unblocked(&mut self) -> Option<LinkId> {
        self.unblocked.pop()
    }

    /// Spec NLK-48.
    pub fn say_closed(&self, now: Instant, link: LinkId, carrier: &mut impl Carrier) {
        if self
            .links
            .get(&link)
            .is_some_and(|state| state.supported != Some(false))
        {
            let _found_out_by_silence = carrier.send(now, link, &Control::Closed.to_bytes());
        }
    }

    pub(crate) fn say_all_closed(&self, now: Instant, carrier: &mut impl Carrier) {
        for link in self.links.keys() {
            self.say_closed(now, *link, carrier);
        }
    }

    pub fn send(
        &mut self,
        now: Instant,
        link: LinkId,
        datagram: &[u8],
        carrier: &mut impl Carrier,
    ) -> Sending {
        if datagram.len() <= carrier.max_frame() {
            let announcing = edit_hellos(datagram, |hello| hello.features |= FEATURE);
            return carrier.send(now, link, announcing.as_deref().unwrap_or(datagram));
        }
        let count = datagram.len().div_ceil(carrier.fragment_len());
        let Some(state) = self.links.get_mut(&link).filter(|_| count <= MAX_FRAGMENTS) else {
            return Sending::Gone;
        };
        let key = (link, state.next_id);
        state.next_id = state.next_id.wrapping_add(1);
        let all = u64::MAX >> (MAX_FRAGMENTS - count);
        // Without room it leaves whole, since no further round will follow.
        let has_room = self.outbound.len() < CAPACITY;
        let outbound = Outbound {
            bytes: datagram.to_vec(),
            round: 0,
            bitmap: if has_room {
                state.burst.first_of(all)
            } else {
                all
            },
            first_burst: state.burst,
            asked_at: now,
            timeouts: 0,
            due: now.plus(state.timeout),
        };
        let sending = outbound.send(now, key, outbound.bitmap, carrier);
        if sending == Sending::Gone || !has_room {
            return sending;
        }
        self.outbound.insert(key, outbound);
        if self.is_full(link) {
            Sending::Last
        } else {
            sending
        }
    }

    pub fn receive(
        &mut self,
        now: Instant,
        link: LinkId,
        datagram: &[u8],
        carrier: &mut impl Carrier,
    ) -> Received {
        if !is_control(datagram) {
            let limited = self.limit_hellos(link, datagram, carrier.max_frame());
            return limited.map_or(Received::AsItCame, Received::Datagram);
        }
        match Control::parse(datagram) {
            Some(Control::Fragment(fragment)) => {
                let Fragment {
                    id, round, asks, ..
                } = fragment;
                let (bitmap, whole) = self.reassemble(link, fragment);
                if (asks || whole.is_some()) && carrier.has_room() {
                    let missing = Control::Missing { id, round, bitmap };
                    let _asked_again = carrier.send(now, link, &missing.to_bytes());
                }
                let limited = |whole: Vec<u8>| {
                    self.limit_hellos(link, &whole, carrier.max_frame())
                        .unwrap_or(whole)
                };
                return whole
                    .filter(|whole| !is_control(whole))
                    .map(limited)
                    .map_or(Received::Nothing, Received::Datagram);
            }
            Some(Control::Missing { id, round, bitmap }) => {
                self.repair(now, (link, id), round, bitmap, carrier)
            }
            Some(Control::Closed) => return Received::Closed,
            None => {}
        }
        Received::Nothing
    }

    /// A peer without the feature takes only what fits a packet, whatever its HELLO says. Spec NLK-43.
    fn limit_hellos(&mut self, link: LinkId, datagram: &[u8], max_frame: usize) -> Option<Vec<u8>> {
        let state = self.links.get_mut(&link)?;
        edit_hellos(datagram, |hello| {
            if !*state.supported.get_or_insert(hello.features & FEATURE != 0) {
                hello.max_frame = hello
                    .max_frame
                    .min(u32::try_from(max_frame).unwrap_or(u32::MAX));
            }
            hello.features &= !FEATURE;
        })
    }

    /// Returns what is missing, and the datagram if this fragment has completed it. Spec NLK-45.
    fn reassemble(&mut self, link: LinkId, fragment: Fragment<'_>) -> (u64, Option<Vec<u8>>) {
        let key = (link, fragment.id);
        let count = usize::from(fragment.count);
        if self
            .links
            .get(&link)
            .is_none_or(|state| state.complete.contains(&fragment.id))
        {
            return (0, None);
        }
        let known = self
            .inbound
            .remove(&key)
            .filter(|inbound| inbound.fragments.len() == count);
        let mut inbound = known.unwrap_or_else(|| {
            self.make_room(link);
            Inbound {
                fragments: vec![Vec::new(); count],
                len: 0,
                last_use: 0,
            }
        });
        self.received += 1;
        inbound.last_use = self.received;
        let place = &mut inbound.fragments[usize::from(fragment.index)];
        if place.is_empty() {
            *place = fragment.bytes.to_vec();
            inbound.len += fragment.bytes.len();
        }
        let missing = inbound.missing();
        let too_long = inbound.len > MAX_FRAME as usize;
        if missing != 0 && !too_long {
            self.inbound.insert(key, inbound);
            return (missing, None);
        }
        if let Some(state) = self.links.get_mut(&link) {
            state.complete.truncate(REMEMBERED - 1);
            state.complete.push_front(fragment.id);
        }
        (0, (!too_long).then(|| inbound.fragments.concat()))
    }

    /// A link that has its share gives way itself. Otherwise the datagram that has waited longest does.
    fn make_room(&mut self, link: LinkId) {
        let has_share = of_link(&self.inbound, link).count() >= WINDOW;
        if has_share || self.inbound.len() >= CAPACITY {
            let rivals = self
                .inbound
                .iter()
                .filter(|((other, _), _)| !has_share || *other == link);
            if let Some((&key, _)) = rivals.min_by_key(|(_, inbound)| inbound.last_use) {
                self.inbound.remove(&key);
            }
        }
    }

    /// Spec NLK-46.
    fn repair(
        &mut self,
        now: Instant,
        key: (LinkId, u16),
        round: u8,
        missing: u64,
        carrier: &mut impl Carrier,
    ) {
        let (Some(outbound), Some(state)) =
            (self.outbound.get_mut(&key), self.links.get_mut(&key.0))
        else {
            return;
        };
        if missing != 0 && round != outbound.round {
            return;
        }
        // The question had only overtaken the other fragments of its round. Spec NLK-49.
        if missing == 0 && round == 0 && outbound.round > 0 {
            state.burst = state.burst.max(outbound.first_burst);
            return self.release(key);
        }
        // After a timeout it is not known which question this answers.
        if outbound.timeouts == 0 {
            state.timeout = now
                .since(outbound.asked_at)
                .times(2)
                .clamp(SHORTEST_TIMEOUT, LONGEST_TIMEOUT);
        }
        let count = outbound.bytes.len().div_ceil(carrier.fragment_len());
        state.burst.note_round(outbound.bitmap, missing);
        outbound.bitmap = state
            .burst
            .first_of(missing & u64::MAX >> (MAX_FRAGMENTS - count));
        outbound.round += 1;
        if outbound.bitmap == 0 || outbound.round == MAX_ROUNDS {
            return self.release(key);
        }
        outbound.asked_at = now;
        outbound.timeouts = 0;
        outbound.due = now.plus(state.timeout);
        // The peer decides how often this runs, so it must not add to a full queue.
        if carrier.has_room() {
            let _repeated_after_a_timeout = outbound.send(now, key, outbound.bitmap, carrier);
        }
    }

    fn release(&mut self, key: (LinkId, u16)) {
        self.unblocked.extend(self.is_full(key.0).then_some(key.0));
        self.outbound.remove(&key);
    }

    pub fn deadline(&self) -> Option<Instant> {
        self.outbound.values().map(|outbound| outbound.due).min()
    }

    /// The links on which a round has had no answer for so long.
    pub(crate) fn unanswered_for(&self, now: Instant, span: Span) -> impl Iterator<Item = LinkId> {
        let rounds = self.outbound.iter();
        let overdue = rounds.filter(move |(_, outbound)| now.since(outbound.asked_at) >= span);
        overdue.map(|((link, _), _)| *link)
    }

    /// Repeats unanswered questions.
    pub fn tick(&mut self, now: Instant, carrier: &mut impl Carrier) {
        while let Some((&key, outbound)) = self
            .outbound
            .iter_mut()
            .find(|(_, outbound)| outbound.due <= now)
        {
            outbound.timeouts += 1;
            let Some(state) = self
                .links
                .get_mut(&key.0)
                .filter(|_| outbound.timeouts < MAX_TIMEOUTS)
            else {
                self.release(key);
                continue;
            };
            state.timeout = state.timeout.times(2).min(LONGEST_TIMEOUT);
            outbound.due = now.plus(state.timeout);
            if carrier.has_room() {
                let _repeated_again =
                    outbound.send(now, key, 1 << outbound.bitmap.ilog2(), carrier);
            }
        }
    }
}

#[cfg(test)]
mod tests;
