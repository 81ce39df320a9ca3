//! When this node signs its peer record, and where it is published. Spec OVL-4, OVL-21.

use super::Host;
use crate::context::Context;
use crate::egress::OverlayJob;
use crate::open::peers::{Relay, SETTLE, short_list};
use crate::open::ring;
use crate::open::tasks::PeriodicTask;
use crate::time::Span;
use crate::wire::open::{MAX_RELAYS, MAX_SERVICE, address_block};
use crate::wire::{Candidates, Handle};

/// The minimum interval between publications. The first waits until the node probably knows whether
/// it serves. Spec OVL-21.
const PUBLISH: Span = Span::from_secs(30);
const PUBLISH_FIRST: Span = Span::from_secs(5);

/// Has the peer record stored where a FIND for it ends. Spec OVL-21.
pub(super) fn publish<'a>(host: &mut impl Host<'a>) {
    let Some((mut ring, cx, _)) = host.ring() else {
        return;
    };
    let now = cx.now;
    let wait = ring.jitter(ring.rules.epoch);
    ring.tasks.schedule(PeriodicTask::Publish, now.plus(wait));
    ring.peers.state.published_at = Some(now);
    ring.place_peer_record(cx);
    if now.since(ring.peers.state.refreshed_at).times(2) >= ring.rules.epoch {
        ring.peers.state.refreshed_at = now;
        tell_all_neighbours(&ring, cx);
        ring.shuffle(cx);
        // The version shows a neighbour whether it has missed a change.
        ring.neighbours.owe_lists();
        ring.tasks.schedule(PeriodicTask::Review, now);
        host.epoch_ended();
    }
}

/// Signs this node's peer record if it has changed or grown old, and plans to publish it. Spec OVL-4.
pub(super) fn sign<'a>(host: &mut impl Host<'a>) {
    let (keys, prekey) = (host.keys(), host.prekey());
    let Some((mut ring, cx, _)) = host.ring() else {
        return;
    };
    let (now, unix, relays) = (cx.now, cx.unix(), relays(&ring));
    // Without wall time it is tried again now and then.
    let news = ring.peers.sign(keys, cx, prekey, &relays);
    let wait = ring.peers.until_half_epoch(unix.unwrap_or_default());
    ring.tasks.schedule(PeriodicTask::Sign, now.plus(wait));
    if news {
        tell_all_neighbours(&ring, cx);
        ring.review_soon(cx);
        let last = ring.peers.state.published_at;
        let least = last.map_or(now.plus(PUBLISH_FIRST), |last| last.plus(PUBLISH));
        ring.tasks
            .schedule(PeriodicTask::Publish, least.max(now.plus(SETTLE)));
    }
}

/// Sends our peer record to all active neighbours.
fn tell_all_neighbours(ring: &ring::Ring<'_>, cx: &mut Context<'_>) {
    for neighbour in ring.neighbours.values() {
        cx.out.push_control(neighbour.at, OverlayJob::Keep(cx.me));
    }
}

/// The relays for our peer record: the homes that serve. Spec OVL-41.
fn relays(ring: &ring::Ring<'_>) -> heapless::Vec<Relay, MAX_RELAYS> {
    let relay = |handle| {
        let peer = ring.peers.get(handle).filter(|peer| peer.serves)?;
        let peer_record = peer.peer_record()?;
        let addresses = peer_record.addresses?;
        let public = addresses.filter(|address| address_block(*address).is_some());
        let packed = short_list(public.chain(addresses));
        Some((peer_record.key, Candidates::parse(&packed).ok()?.collect()))
    };
    let mut homes = ring.sight().homes();
    // A conversation uses the first. That is a server, unless a nearer relay has been found.
    let is_server = |home: &Handle| ring.peers.service_of(*home) == Some(MAX_SERVICE);
    if ring.state.nearer_relay.is_none()
        && let Some(server) = homes.iter().position(is_server)
    {
        homes.swap(0, server);
    }
    homes.into_iter().filter_map(relay).take(2).collect()
}
