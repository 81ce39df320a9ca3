//! When this node signs its peer record, and where it is published. Spec OVL-4, OVL-21.

use super::concern::Host;
use super::{Chore, Relay, Tables};
use crate::context::Context;
use crate::egress::{OverlayJob, Queue};
use crate::identity::Keys;
use crate::time::Span;
use crate::wire::open::MAX_ADDRESSES;
use crate::wire::open::{MAX_RELAYS, MAX_SERVICE, Prekey, address_block};
use crate::wire::{Candidate, Candidates};

/// How long changes to our peer record are batched.
pub(crate) const SETTLE: Span = Span::from_secs(1);
/// The minimum interval between publications. The first waits until the node probably knows whether
/// it serves. Spec OVL-21.
const PUBLISH: Span = Span::from_secs(30);
const PUBLISH_FIRST: Span = Span::from_secs(5);

/// The active neighbours, the addresses or the prekey have changed, so the peer record may be outdated.
pub(crate) fn changed<'a>(host: &mut impl Host<'a>) {
    let Some((mut overlay, cx, _)) = host.overlay() else {
        return;
    };
    overlay.soon(Chore::Sign, cx.now.plus(SETTLE));
    host.neighbours_changed();
}

pub(super) fn sign<'a>(host: &mut impl Host<'a>) {
    let (keys, prekey) = (host.keys(), host.prekey());
    let Some((mut overlay, cx, _)) = host.overlay() else {
        return;
    };
    overlay.renew_record(cx, keys, prekey);
}

/// Has the peer record stored where a FIND for it ends. Spec OVL-21.
pub(super) fn publish<'a>(host: &mut impl Host<'a>) {
    let Some((mut overlay, cx, routing)) = host.overlay() else {
        return;
    };
    let (now, me) = (cx.now, cx.me);
    let wait = overlay.about(overlay.rules.epoch);
    overlay.soon(Chore::Publish, now.plus(wait));
    overlay.state.published = Some(now);
    overlay.place_record(cx, me);
    if overlay.is_among_old_nodes() {
        overlay.look_up_among_old_nodes(cx, routing, me, 0);
    }
    if now.since(overlay.state.refreshed).times(2) >= overlay.rules.epoch {
        overlay.state.refreshed = now;
        overlay.tell_all_neighbours(cx);
        overlay.shuffle(cx);
        // The version shows a neighbour whether it has missed a change.
        overlay.owe_lists();
        overlay.soon(Chore::Review, now);
        host.epoch_ended();
    }
}

impl Tables<'_> {
    /// Signs this node's peer record if it has changed or grown old, and plans to publish it. Spec OVL-4.
    fn renew_record(&mut self, cx: &mut Context<'_>, keys: &impl Keys, prekey: Option<Prekey>) {
        let (now, unix, public) = (cx.now, cx.unix(), cx.public);
        let addresses = &published(cx);
        let relays = self.relays();
        // Without wall time it is tried again now and then.
        let news = unix
            .is_some_and(|unix| self.sign(keys, public, (now, unix), addresses, (prekey, &relays)));
        let wait = self.until_old(unix.unwrap_or_default());
        self.soon(Chore::Sign, now.plus(wait));
        if news {
            self.tell_all_neighbours(cx);
            self.review_soon(cx);
            let last = self.state.published;
            let least = last.map_or(now.plus(PUBLISH_FIRST), |last| last.plus(PUBLISH));
            self.soon(Chore::Publish, least.max(now.plus(SETTLE)));
        }
    }

    /// Sends our peer record to all active neighbours.
    fn tell_all_neighbours(&self, cx: &mut Context<'_>) {
        for (_, neighbour) in self.neighbours.iter() {
            cx.out.push(neighbour.at, Queue::Control, OverlayJob::Keep);
        }
    }

    /// The relays for our peer record: the homes that serve. Spec OVL-41.
    fn relays(&self) -> heapless::Vec<Relay, MAX_RELAYS> {
        let relay = |handle| {
            let record = self.peer(handle).filter(|peer| peer.serves)?.record()?;
            let addresses = record.addresses?;
            let public = addresses.filter(|it| address_block(*it).is_some());
            let packed = super::short_list(public.chain(addresses));
            Some((record.key, Candidates::parse(&packed).ok()?.collect()))
        };
        let mut homes = self.homes();
        // A server comes first, because a conversation uses the first.
        if let Some(server) = homes.iter().position(|it| {
            self.peer(*it)
                .and_then(|it| it.record())
                .is_some_and(|it| it.head.service == MAX_SERVICE)
        }) {
            homes.swap(0, server);
        }
        homes.into_iter().filter_map(relay).take(2).collect()
    }
}

/// The addresses of this node's peer record. Spec NAT-30.
pub(super) fn published(cx: &Context<'_>) -> heapless::Vec<Candidate, MAX_ADDRESSES> {
    let all = cx.own.addresses();
    let (given, observed) = all.as_slice().split_at(cx.own.given().len());
    let reserved = usize::from(cx.config.punches() && !observed.is_empty());
    given
        .iter()
        .take(MAX_ADDRESSES - reserved)
        .chain(observed)
        .take(MAX_ADDRESSES)
        .copied()
        .collect()
}
