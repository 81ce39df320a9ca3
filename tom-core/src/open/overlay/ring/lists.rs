//! Neighbours tell each other whom they have links to. Spec: ring, "Lists".

use super::members::confirms;
use super::trust::Trust;
use super::{SERVER, head, sector};
use crate::bounded::Entry;
use crate::context::{Context, Step};
use crate::egress::{Encoded, Link, LinkRef, OverlayJob, Queue};
use crate::error::DropReason;
use crate::open::overlay::{Host, Tables, require_active};
use crate::time::{Instant, Span};
use crate::wire::Handle;
use crate::wire::open::{LinksHead, Listed, MAX_LISTED, RingFrame, Slots};

/// The least and the most time for which changes to a list are held back. Spec RNG-17.
const PROMPT: Span = Span::from_millis(500);
const CALM: Span = Span::from_secs(25);
/// A node whose position a link does not confirm is not chosen for this long.
const UNCONFIRMED: Span = Span::from_secs(60);
/// The `delay` of a link whose round trip is unknown or very long.
const SLOWEST: u8 = 127;

/// The other end of an active link.
#[derive(Clone, Debug)]
pub(crate) struct Neighbour {
    pub(crate) at: LinkRef,
    pub(crate) handle: Handle,
    /// Whether it needs this link.
    pub(crate) keeps: bool,
    /// Whether it asked for the link with NEED.
    pub(crate) urgent: bool,
    /// Its confirmed position, if it is a member.
    pub(crate) position: Option<u64>,
    pub(super) server: bool,
    pub(super) trust: Trust,
    /// Its list, up to the last slot that it has used.
    pub(super) list: heapless::Vec<Listed, MAX_LISTED>,
    /// The version of that list, or 0 if it has to be sent again.
    version: u32,
    /// The version of our list that it was sent, when, and with which `keep`.
    sent: u32,
    sent_at: Instant,
    sent_keep: bool,
    /// Whether it is to get LINKS even if the list has not changed.
    owed: bool,
}

impl Entry for Neighbour {
    type Key = u32;
    fn key(&self) -> u32 {
        self.at.id.0
    }
}

impl Neighbour {
    pub(crate) fn new(at: LinkRef, handle: Handle, now: Instant) -> Self {
        Self {
            at,
            handle,
            keeps: false,
            urgent: false,
            position: None,
            server: false,
            trust: Trust::default(),
            list: heapless::Vec::new(),
            version: 0,
            sent: 0,
            sent_at: now,
            sent_keep: false,
            owed: false,
        }
    }

    /// Its position, unless it is suspected of dropping messages. Spec RNG-28.
    pub(super) fn trusted_position(&self) -> Option<u64> {
        self.position.filter(|_| !self.trust.is_suspect())
    }

    /// The slot of its list that names a node.
    pub(crate) fn names(&self, handle: Handle) -> Option<&Listed> {
        self.list
            .iter()
            .find(|it| it.head == head(handle) && it.delay != 0)
    }

    /// Spec RNG-18.
    fn apply(&mut self, head: &LinksHead<'_>, slots: Slots<'_>) {
        self.keeps = head.keep;
        if head.resend {
            self.sent = 0;
        }
        if head.since == 0 {
            self.list.clear();
        }
        let complete = head.since <= self.version;
        self.version = if complete { head.version } else { 0 };
        for (slot, listed) in slots {
            let _bounded = self
                .list
                .resize_default(self.list.len().max(usize::from(slot) + 1));
            if let Some(it) = self.list.get_mut(usize::from(slot)) {
                *it = listed;
            }
        }
    }
}

/// This node's list. Each slot has the version in which it last changed.
#[derive(Clone, Debug)]
pub(super) struct OwnList {
    slots: heapless::Vec<(Listed, u32), MAX_LISTED>,
    version: u32,
}

impl Default for OwnList {
    fn default() -> Self {
        Self {
            slots: heapless::Vec::new(),
            version: 1,
        }
    }
}

impl OwnList {
    fn set(&mut self, mut entries: heapless::Vec<Listed, MAX_LISTED>) {
        let next = self.version.saturating_add(1);
        entries.sort_unstable_by_key(|it| it.head);
        for slot in self.slots.iter_mut().filter(|(it, _)| it.delay != 0) {
            let old = slot.0;
            let found = entries.binary_search_by_key(&old.head, |it| it.head);
            let new = found.map(|at| entries.remove(at)).unwrap_or_default();
            // A round trip is told once.
            let delay = if new.delay == 0 || old.delay == SLOWEST {
                new.delay
            } else {
                old.delay
            };
            if (Listed { delay, ..new }) != old {
                (*slot, self.version) = ((new, next), next);
            }
        }
        for new in &entries {
            if self
                .slots
                .iter()
                .any(|(it, _)| it.delay != 0 && it.head == new.head)
            {
                continue;
            }
            self.version = next;
            match self.slots.iter_mut().find(|(it, _)| it.delay == 0) {
                Some(free) => *free = (*new, next),
                None => drop(self.slots.push((*new, next))),
            }
        }
    }
}

/// A LINKS frame. Spec RNG-5, RNG-18.
pub(super) fn on_links<'a>(
    host: &mut impl Host<'a>,
    at: LinkRef,
    head: &LinksHead<'_>,
    slots: Slots<'_>,
) -> Step {
    if head.version != 0 {
        require_active(host, at)?;
    }
    let (mut overlay, cx, _) = host.overlay().ok_or(DropReason::UnknownFrame)?;
    if overlay
        .neighbour(at)
        .is_some_and(|it| head.version < it.version)
    {
        return Ok(None);
    }
    let link = cx.out.link(at).ok_or(DropReason::UnknownLink)?;
    let is_member = head.member && link.relays && confirms(cx, link, head.locator);
    let position = is_member
        .then(|| overlay.note_member(cx, *link.peer.as_bytes(), head.locator, true))
        .flatten();
    let until = cx.now.plus(UNCONFIRMED);
    let known = overlay
        .neighbour(at)
        .filter(|it| it.version != 0 && it.position == position);
    let routine =
        known.is_some_and(|it| it.keeps == head.keep && head.since <= it.version && !head.resend);
    if known.is_none() {
        overlay.change_member(link.handle, |it| {
            if Some(it.position) != position {
                it.avoid = it.avoid.max(until);
            } else if it.failures == 0 && head.version != 0 {
                it.avoid = Instant::ZERO;
            }
        });
    }
    if !routine || overlay.state.ring.near.holds(link.handle) {
        overlay.review_soon(cx);
    }
    let trust = position.and_then(|it| overlay.member(it)).map(Trust::of);
    let Some(neighbour) = overlay.neighbour_mut(at).filter(|_| head.version != 0) else {
        return Ok(None);
    };
    if let Some(trust) =
        trust.filter(|_| neighbour.position.is_none() && !neighbour.trust.is_suspect())
    {
        neighbour.trust = trust;
    }
    (neighbour.position, neighbour.server) = (position, head.locator.service == SERVER);
    let named = slots.map(|(_, it)| it).filter(|it| it.delay != 0);
    let new: heapless::Vec<u32, MAX_LISTED> = named
        .map(|it| it.head)
        .filter(|head| neighbour.list.iter().all(|it| it.head != *head))
        .collect();
    neighbour.apply(head, slots);
    if !new.is_empty() && link.relays {
        overlay.ask_about(cx, at, &new);
        host.listed(at, &new);
    }
    Ok(None)
}

impl Tables<'_> {
    pub(crate) fn neighbour(&self, at: LinkRef) -> Option<&Neighbour> {
        self.neighbours.get(self.neighbours.find(&at.id.0)?)
    }

    pub(crate) fn neighbour_mut(&mut self, at: LinkRef) -> Option<&mut Neighbour> {
        self.neighbours.get_mut(self.neighbours.find(&at.id.0)?)
    }

    /// The links of all neighbours, for a loop that changes the tables.
    pub(crate) fn neighbour_links(&self) -> heapless::Vec<LinkRef, MAX_LISTED> {
        self.neighbours.iter().map(|(_, it)| it.at).collect()
    }

    /// Has every neighbour sent a LINKS at its next turn.
    pub(crate) fn owe_lists(&mut self) {
        self.neighbours.for_each_mut(|it| it.owed = true);
    }

    /// Spec RNG-16.
    pub(super) fn update_list(&mut self, cx: &Context<'_>) {
        let listed = |link: &Link| Listed {
            delay: link.rtt.map_or(SLOWEST, |rtt| {
                (rtt.as_millis() / 4).clamp(1, SLOWEST.into()) as u8
            }),
            head: head(link.handle),
            ..Listed::default()
        };
        let is_member = self.state.ring.position.is_some();
        let neighbours = self
            .neighbours
            .iter()
            .filter(|(_, it)| is_member || it.position.is_none());
        let neighbours = neighbours.filter_map(|(_, it)| {
            Some(Listed {
                server: it.server,
                sector: it.trusted_position().map_or(0, sector),
                ..listed(cx.out.link(it.at)?)
            })
        });
        let outsiders = cx
            .out
            .links
            .iter()
            .filter(|(_, link)| link.greeted && !link.open.takes_part);
        let all = neighbours.chain(outsiders.map(|(_, link)| listed(link)));
        let entries: heapless::Vec<_, MAX_LISTED> = all
            .take(if cx.config.forwards() { MAX_LISTED } else { 0 })
            .collect();
        self.state.ring.list.set(entries);
    }

    /// Spec RNG-17.
    pub(super) fn send_lists(&mut self, cx: &mut Context<'_>) {
        for at in self.neighbour_links() {
            let Some((it, link)) = self.neighbour(at).zip(cx.out.link(at)) else {
                continue;
            };
            let news =
                it.sent != self.state.ring.list.version || it.sent_keep != self.needs(it.handle);
            if !link.open.routes || !(news || it.owed || it.version == 0) {
                continue;
            }
            let prompt =
                news && (self.is_small() || self.state.ring.near.leaves.contains(&it.handle));
            let age = it.sent_at.since(link.open.since);
            let wait = if prompt {
                PROMPT
            } else {
                Span::from_millis(age.as_millis() / 4).clamp(PROMPT, CALM)
            };
            let (due, lacking) = (it.sent_at.plus(wait), it.version == 0);
            if self.is_due(cx, due) {
                cx.out
                    .push(at, Queue::Control, OverlayJob::Links { resend: lacking });
                if let Some(it) = self.neighbour_mut(at) {
                    it.sent_at = cx.now;
                }
                if lacking {
                    self.review_in(cx, wait);
                }
            }
        }
    }

    /// Encodes what a neighbour has not been sent. Any other node gets only the locator.
    pub(crate) fn encode_links(&mut self, at: LinkRef, resend: bool, space: &mut [u8]) -> Encoded {
        let Some(locator) = self.own_locator() else {
            return Encoded::Gone;
        };
        let list = &self.state.ring.list;
        let to = self.neighbour(at);
        let (since, version) = to.map_or((0, 0), |it| (it.sent, list.version));
        let keep = to.is_some_and(|it| self.needs(it.handle));
        let member = self.state.ring.position.is_some();
        let head = LinksHead {
            member,
            keep,
            resend,
            since,
            version,
            locator,
        };
        let slots = (0..).zip(&list.slots).filter(|(_, (it, changed))| {
            version != 0 && *changed > since && (since != 0 || it.delay != 0)
        });
        let Ok(len) = RingFrame::links(space, &head, slots.map(|(slot, (it, _))| (slot, *it)))
        else {
            return Encoded::NoRoom;
        };
        if let Some(it) = self.neighbour_mut(at) {
            (it.sent, it.sent_keep, it.owed) = (version, keep, false);
        }
        Encoded::Done(len)
    }
}
