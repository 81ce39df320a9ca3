//! Asks ever nearer nodes about a handle or a place, as release 0.1 does. Spec BRG-5.

use crate::bounded::{Entry, Idx};
use crate::context::{Context, Step};
use crate::egress::{LinkRef, OverlayJob, Queue};
use crate::error::DropReason;
use crate::identity::{PublicKey, handle_of};
use crate::open::overlay::exchange::learn_all;
use crate::open::overlay::routes::dial_towards;
use crate::open::overlay::{Chore, Host, Packed, Tables, distance, short_list};
use crate::routing;
use crate::time::{Instant, Span};
use crate::wire::open::{Beats, Contacts};
use crate::wire::{Candidate, Handle};

/// A lookup ends when it has asked the nearest so many nodes, or after `LIFE`.
const NEAREST: usize = 6;
const LIFE: Span = Span::from_secs(15);
/// The wait for one node's answer, dial included, before the next is asked.
const PATIENCE: Span = Span::from_secs(2);
/// How many of the nearest nodes are asked to hold mail. Spec BRG-7.
const HOLDERS: usize = 3;

#[derive(Clone, Debug)]
pub(crate) struct Lookup {
    target: Handle,
    /// How many of the target's relays to dial.
    relays: u8,
    nonce: u32,
    end: Instant,
    /// When the next node is asked.
    due: Instant,
    /// The nearest nodes known, nearest first.
    nodes: heapless::Vec<Known, NEAREST>,
}

#[derive(Clone, Debug)]
struct Known {
    key: [u8; 32],
    handle: Handle,
    addresses: Packed,
    progress: Progress,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Progress {
    New,
    Asked,
    Answered(LinkRef),
}

impl Entry for Lookup {
    type Key = u32;
    fn key(&self) -> u32 {
        self.nonce
    }
}

impl Known {
    fn owes_answer(&self, handle: Handle) -> bool {
        self.handle == handle && self.progress == Progress::Asked
    }
}

impl Lookup {
    fn add(&mut self, key: [u8; 32], addresses: impl Iterator<Item = Candidate>) {
        let (handle, nodes) = (handle_of(&key), &mut self.nodes);
        let away = |handle| distance(self.target, handle);
        if let Err(at @ ..NEAREST) = nodes.binary_search_by_key(&away(handle), |it| away(it.handle))
        {
            let known = Known {
                key,
                handle,
                addresses: short_list(addresses),
                progress: Progress::New,
            };
            nodes.truncate(NEAREST - 1);
            let _room = nodes.insert(at, known);
        }
    }

    const fn question(&self) -> OverlayJob {
        OverlayJob::Find {
            nonce: self.nonce,
            handle: self.target,
        }
    }

    /// The links of the nodes that answered, nearest first.
    fn answered(&self) -> impl Iterator<Item = LinkRef> {
        self.nodes.iter().filter_map(|it| match it.progress {
            Progress::Answered(at) => Some(at),
            Progress::New | Progress::Asked => None,
        })
    }
}

/// A FOUND outside a REPLY.
pub(crate) fn on_found<'a>(
    host: &mut impl Host<'a>,
    at: LinkRef,
    nonce: u32,
    records: Beats<'_>,
    contacts: Contacts<'_>,
) -> Step {
    const UNASKED: DropReason = DropReason::ReachUnknown;
    let (mut overlay, cx, _) = host.overlay().ok_or(DropReason::UnknownFrame)?;
    let from = cx.out.link(at).ok_or(DropReason::UnknownLink)?.handle;
    let idx = overlay.lookups.find(&nonce).ok_or(UNASKED)?;
    let lookup = overlay.lookups.get_mut(idx).ok_or(UNASKED)?;
    let asked = lookup.nodes.iter_mut().find(|it| it.owes_answer(from));
    asked.ok_or(UNASKED)?.progress = Progress::Answered(at);
    for contact in contacts.filter(|it| it.key != *cx.public.as_bytes()) {
        lookup.add(contact.key, contact.candidates);
    }
    lookup.due = cx.now;
    let (target, relays) = (lookup.target, lookup.relays);
    if target == cx.me {
        cx.out.push(at, Queue::Control, OverlayJob::Keep);
    }
    overlay.soon(Chore::LookUp, cx.now);
    let known = overlay.time_of(target);
    let learnt = learn_all(host, at, records);
    if let Some((mut overlay, ..)) = host.overlay()
        && overlay.time_of(target) > known
    {
        overlay.lookups.discard(idx);
        dial_towards(host, target, relays);
    }
    learnt?;
    Ok(None)
}

/// Asks the next node wherever the last one has answered or is overdue.
pub(crate) fn advance_lookups<'a>(host: &mut impl Host<'a>) {
    let mut next = host.overlay().and_then(|(it, ..)| it.lookups.oldest());
    while let Some((idx, (mut overlay, cx, routing))) = next.zip(host.overlay()) {
        next = overlay.lookups.after(idx);
        if let Some(due) = overlay.advance(cx, routing, idx) {
            overlay.soon(Chore::LookUp, due);
        } else if let Some(ended) = overlay.lookups.remove(idx) {
            for at in ended.answered().take(HOLDERS) {
                host.holder_found(ended.target, at);
            }
        }
    }
}

impl Tables<'_> {
    /// Starts a lookup if any old node is known. One for this node's own handle publishes its record. Spec BRG-6.
    pub(crate) fn look_up_among_old_nodes(
        &mut self,
        cx: &Context<'_>,
        routing: &routing::Tables<'_>,
        target: Handle,
        relays: u8,
    ) {
        let same = |it: &Lookup| (it.target, it.relays) == (target, relays);
        if self.peers.iter().all(|(_, it)| it.routes) || self.lookups.iter().any(|(_, it)| same(it))
        {
            return;
        }
        let mut lookup = Lookup {
            target,
            relays,
            nonce: self.nonce(),
            end: cx.now.plus(LIFE),
            due: cx.now,
            nodes: heapless::Vec::new(),
        };
        let linked = |handle| routing.linked_to(cx, handle).is_some();
        let near = self.nearest::<NEAREST>(target, |it| {
            it.serves && it.is_worth_a_dial(cx.now) || !it.routes && linked(it.handle)
        });
        for record in near.iter().filter_map(|idx| self.peers.get(*idx)?.record()) {
            lookup.add(record.key, record.addresses.into_iter().flatten());
        }
        let _room = self.lookups.insert(lookup);
        self.soon(Chore::LookUp, cx.now);
    }

    /// Returns when the lookup is due again. `None`: it has ended.
    fn advance(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Tables<'_>,
        idx: Idx,
    ) -> Option<Instant> {
        let lookup = self.lookups.get_mut(idx)?;
        if cx.now < lookup.due {
            return Some(lookup.due);
        }
        if cx.now >= lookup.end
            || lookup.relays > 0 && routing.linked_to(cx, lookup.target).is_some()
        {
            return None;
        }
        let (due, mut nodes) = (cx.now.plus(PATIENCE), lookup.nodes.iter_mut());
        let node = nodes.find(|it| it.progress == Progress::New)?;
        (node.progress, lookup.due) = (Progress::Asked, due);
        if let Some(at) = routing.linked_to(cx, node.handle) {
            cx.out.push(at, Queue::Control, lookup.question());
        } else if let Ok(key) = PublicKey::from_bytes(node.key) {
            let addresses = node.addresses.clone();
            self.dial_at(cx, routing, key, &addresses, None);
        }
        Some(due)
    }

    /// Asks the questions that waited for this link. Spec OVL-40.
    pub(crate) fn ask_dialled(&self, cx: &mut Context<'_>, at: LinkRef, handle: Handle) {
        for (_, lookup) in self.lookups.iter() {
            if lookup.nodes.iter().any(|it| it.owes_answer(handle)) {
                cx.out.push(at, Queue::Control, lookup.question());
            }
        }
    }
}
