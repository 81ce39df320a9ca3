//! Asks ever nearer nodes about a handle or a place, as release 0.1 does. Spec BRG-5.

use super::Lookups;
use crate::bounded::Idx;
use crate::context::Context;
use crate::egress::{LinkRef, OverlayJob};
use crate::identity::{PublicKey, handle_of};
use crate::open::peers::{self, PackedAddresses, distance, short_list};
use crate::open::ring;
use crate::open::tasks::PeriodicTask;
use crate::routing;
use crate::time::{Instant, Span};
use crate::wire::open::Contacts;
use crate::wire::{Candidate, Handle};

/// A lookup ends when it has asked the nearest so many nodes, or after `LIFE`.
const NEAREST: usize = 6;
const LIFE: Span = Span::from_secs(15);
/// The wait for one node's answer, dial included, before the next is asked.
const PATIENCE: Span = Span::from_secs(2);

#[derive(Clone, Debug)]
pub(crate) struct Lookup {
    pub(crate) target: Handle,
    /// How many of the target's relays to dial.
    pub(crate) relays: u8,
    nonce: u32,
    end: Instant,
    /// When the next node is asked.
    due: Instant,
    /// The nearest nodes known, nearest first.
    nodes: heapless::Vec<LookupNode, NEAREST>,
}

#[derive(Clone, Debug)]
struct LookupNode {
    key: [u8; 32],
    handle: Handle,
    addresses: PackedAddresses,
    progress: Progress,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Progress {
    New,
    Asked,
    Answered(LinkRef),
}

keyed! { Lookup, |lookup| -> u32 { lookup.nonce } }

impl LookupNode {
    fn owes_answer(&self, handle: Handle) -> bool {
        self.handle == handle && self.progress == Progress::Asked
    }
}

impl Lookup {
    pub(crate) fn add(&mut self, key: [u8; 32], addresses: impl Iterator<Item = Candidate>) {
        let (handle, nodes) = (handle_of(&key), &mut self.nodes);
        let away = |handle| distance(self.target, handle);
        if let Err(at @ ..NEAREST) =
            nodes.binary_search_by_key(&away(handle), |node| away(node.handle))
        {
            let known = LookupNode {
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
    pub(crate) fn answered(&self) -> impl Iterator<Item = LinkRef> {
        self.nodes.iter().filter_map(|node| match node.progress {
            Progress::Answered(at) => Some(at),
            Progress::New | Progress::Asked => None,
        })
    }
}

impl Lookups<'_> {
    /// Starts a lookup if any old node is known. One for this node's own handle publishes its record. Spec BRG-6.
    pub(crate) fn look_up(
        &mut self,
        ring: &mut ring::Ring<'_>,
        cx: &Context<'_>,
        routing: &routing::Router<'_>,
        target: Handle,
        relays: u8,
    ) {
        let same = |lookup: &Lookup| (lookup.target, lookup.relays) == (target, relays);
        if ring.peers.values().all(|peer| peer.routes) || self.lookups.any(|lookup| same(lookup)) {
            return;
        }
        let mut lookup = Lookup {
            target,
            relays,
            nonce: ring.draw_nonce(),
            end: cx.now.plus(LIFE),
            due: cx.now,
            nodes: heapless::Vec::new(),
        };
        let linked = |handle| routing.well_linked_to(cx, handle).is_some();
        let near = ring.peers.nearest::<NEAREST>(target, |peer| {
            peer.serves && peer.is_worth_a_dial(cx.now) || !peer.routes && linked(peer.handle)
        });
        for peer_record in near.into_iter().filter_map(|peer| peer.peer_record()) {
            lookup.add(peer_record.key, peer_record.addresses.into_iter().flatten());
        }
        let _room = self.lookups.insert(lookup);
        ring.tasks.schedule(PeriodicTask::LookUp, cx.now);
    }

    /// Notes the contacts in a FOUND. `None`: this link's peer was not asked.
    pub(crate) fn note_answer(
        &mut self,
        cx: &Context<'_>,
        at: LinkRef,
        nonce: u32,
        contacts: Contacts<'_>,
    ) -> Option<(Idx, &Lookup)> {
        let (from, idx) = (cx.out.link(at)?.handle, self.lookups.find(&nonce)?);
        let lookup = self.lookups.get_mut(idx)?;
        let asked = lookup
            .nodes
            .iter_mut()
            .find(|node| node.owes_answer(from))?;
        asked.progress = Progress::Answered(at);
        for contact in contacts.filter(|contact| contact.key != *cx.public.as_bytes()) {
            lookup.add(contact.key, contact.candidates);
        }
        lookup.due = cx.now;
        Some((idx, lookup))
    }

    /// Returns when the lookup is due again. `None`: it has ended.
    pub(crate) fn advance(
        &mut self,
        peers: &mut peers::Peers<'_>,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        idx: Idx,
    ) -> Option<Instant> {
        let lookup = self.lookups.get_mut(idx)?;
        if cx.now < lookup.due {
            return Some(lookup.due);
        }
        if cx.now >= lookup.end
            || lookup.relays > 0 && routing.well_linked_to(cx, lookup.target).is_some()
        {
            return None;
        }
        let (due, mut nodes) = (cx.now.plus(PATIENCE), lookup.nodes.iter_mut());
        let node = nodes.find(|node| node.progress == Progress::New)?;
        (node.progress, lookup.due) = (Progress::Asked, due);
        if let Some(at) = routing.well_linked_to(cx, node.handle) {
            cx.out.push_control(at, lookup.question());
        } else if let Ok(key) = PublicKey::from_bytes(node.key) {
            let addresses = node.addresses.clone();
            peers.dial_at(cx, routing, key, &addresses, None);
        }
        Some(due)
    }

    /// Asks the questions that waited for this link. Spec OVL-40.
    pub(crate) fn ask_dialled(&self, cx: &mut Context<'_>, at: LinkRef, handle: Handle) {
        for lookup in self.lookups.values() {
            if lookup.nodes.iter().any(|node| node.owes_answer(handle)) {
                cx.out.push_control(at, lookup.question());
            }
        }
    }
}
