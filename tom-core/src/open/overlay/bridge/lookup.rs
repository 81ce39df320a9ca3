//! Asks ever nearer nodes for a peer record, as release 0.1 expects. Spec BRG-5.

use crate::bounded::Entry;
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
/// The wait for one node's answer, dial included.
const PATIENCE: Span = Span::from_secs(2);

#[derive(Clone, Debug)]
pub(crate) struct Lookup {
    target: Handle,
    /// How many of the target's relays to dial.
    relays: u8,
    nonce: u32,
    end: Instant,
    /// The node being asked, and until when.
    asking: Handle,
    until: Instant,
    /// The nearest nodes known, nearest first, each with whether it was asked.
    nodes: heapless::Vec<([u8; 32], Packed, bool), NEAREST>,
}

impl Entry for Lookup {
    type Key = u32;
    fn key(&self) -> u32 {
        self.nonce
    }
}

impl Lookup {
    fn add(&mut self, key: [u8; 32], addresses: impl Iterator<Item = Candidate>) {
        let away = |key: &[u8; 32]| distance(self.target, handle_of(key));
        if let Err(at @ ..NEAREST) = self
            .nodes
            .binary_search_by_key(&away(&key), |(key, ..)| away(key))
        {
            self.nodes.truncate(NEAREST - 1);
            let _room = self.nodes.insert(at, (key, short_list(addresses), false));
        }
    }
}

/// A bare FOUND.
pub(crate) fn on_found<'a>(
    host: &mut impl Host<'a>,
    at: LinkRef,
    nonce: u32,
    records: Beats<'_>,
    contacts: Contacts<'_>,
) -> Step {
    let (mut overlay, cx, _) = host.overlay().ok_or(DropReason::UnknownFrame)?;
    let from = cx.out.link(at).map(|link| link.handle);
    let lookup = overlay
        .lookups
        .find(&nonce)
        .and_then(|idx| overlay.lookups.get_mut(idx));
    let lookup = lookup
        .filter(|it| Some(it.asking) == from)
        .ok_or(DropReason::ReachUnknown)?;
    for contact in contacts.filter(|it| it.key != *cx.public.as_bytes()) {
        lookup.add(contact.key, contact.candidates);
    }
    (lookup.asking, lookup.until) = (Handle::NONE, cx.now);
    let (target, relays) = (lookup.target, lookup.relays);
    if target == cx.me {
        cx.out.push(at, Queue::Control, OverlayJob::Keep);
    }
    overlay.soon(Chore::LookUp, cx.now);
    let known = overlay.time_of(target);
    let learnt = learn_all(host, at, records);
    if host
        .overlay()
        .is_some_and(|(overlay, ..)| overlay.time_of(target) > known)
    {
        dial_towards(host, target, relays);
    }
    learnt?;
    Ok(None)
}

impl Tables<'_> {
    /// Starts a lookup if old nodes are common. One for this node's own handle publishes its record.
    pub(crate) fn look_up_among_old_nodes(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Tables<'_>,
        target: Handle,
        relays: u8,
    ) {
        if !self.is_among_old_nodes() {
            return;
        }
        let mut lookup = Lookup {
            target,
            relays,
            nonce: self.nonce(),
            end: cx.now.plus(LIFE),
            asking: Handle::NONE,
            until: cx.now,
            nodes: heapless::Vec::new(),
        };
        let reachable = |handle| routing.linked_to(cx, handle).is_some();
        let near = self.nearest::<NEAREST>(target, |it| {
            !it.routes && (it.serves && it.is_worth_a_dial(cx.now) || reachable(it.handle))
        });
        for record in near.iter().filter_map(|idx| self.peers.get(*idx)?.record()) {
            lookup.add(record.key, record.addresses.into_iter().flatten());
        }
        let _room = self.lookups.insert(lookup);
        self.advance_lookups(cx, routing);
    }

    /// Asks the next node wherever the last one has answered or timed out.
    pub(crate) fn advance_lookups(&mut self, cx: &mut Context<'_>, routing: &routing::Tables<'_>) {
        let mut next = self.lookups.oldest();
        while let Some(idx) = next {
            next = self.lookups.after(idx);
            let Some(lookup) = self.lookups.get_mut(idx) else {
                continue;
            };
            let until = lookup.until;
            if cx.now < until {
                self.soon(Chore::LookUp, until);
                continue;
            }
            let wanted = cx.now < lookup.end && routing.linked_to(cx, lookup.target).is_none();
            let Some((key, packed, asked)) = lookup
                .nodes
                .iter_mut()
                .find(|(_, _, asked)| wanted && !asked)
            else {
                self.lookups.discard(idx);
                continue;
            };
            (*asked, lookup.asking, lookup.until) = (true, handle_of(key), cx.now.plus(PATIENCE));
            if let Some(at) = routing.linked_to(cx, lookup.asking) {
                cx.out.push(
                    at,
                    Queue::Control,
                    OverlayJob::Find {
                        nonce: lookup.nonce,
                        handle: lookup.target,
                    },
                );
            } else if let (Ok(key), packed) = (PublicKey::from_bytes(*key), packed.clone()) {
                self.dial_at(cx, routing, key, &packed, None);
            }
            self.soon(Chore::LookUp, cx.now.plus(PATIENCE));
        }
    }

    /// Asks the questions that waited for this link. Spec OVL-40.
    pub(crate) fn ask_dialled(&self, cx: &mut Context<'_>, at: LinkRef, handle: Handle) {
        for (_, it) in self.lookups.iter().filter(|(_, it)| it.asking == handle) {
            cx.out.push(
                at,
                Queue::Control,
                OverlayJob::Find {
                    nonce: it.nonce,
                    handle: it.target,
                },
            );
        }
    }
}
