//! A shortcut to a destination: its peer record is fetched, and it or its homes are dialled.
//! Spec OVL-22 to OVL-24.

use super::{Host, Ring};
use crate::context::Context;
use crate::egress::LinkRef;
use crate::identity::{PublicKey, handle_of};
use crate::open::peers::{PackedAddresses, pack};
use crate::wire::Handle;
use crate::wire::open::MAX_RELAYS;

/// Looks for a shortcut over so many of the destination's relays, unless that was just tried. Spec OVL-22.
pub(crate) fn find_shortcut<'a>(host: &mut impl Host<'a>, dst: Handle, relays: u8) {
    let Some((upkeep, (mut ring, cx, routing))) = host.upkeep() else {
        return;
    };
    if cx.out.links.is_empty()
        || routing.well_linked_to(cx, dst).is_some()
        || !ring.peers.begin_search(dst, cx.now)
    {
        return;
    }
    if !upkeep.finds.start(&mut ring, cx, dst, relays) {
        dial_towards(host, dst, relays);
    }
}

/// Dials a destination, or `most` of the relays in its peer record. With 0 it does nothing. Spec OVL-23.
pub(crate) fn dial_towards<'a>(host: &mut impl Host<'a>, dst: Handle, most: u8) {
    if most > 0 {
        dial_relays(host, dst, |n, _| n < most.into());
    }
}

/// Dials a destination, or the relays in its peer record that `which` selects by number and handle.
pub(super) fn dial_relays<'a>(
    host: &mut impl Host<'a>,
    dst: Handle,
    which: impl Fn(usize, Handle) -> bool,
) {
    let Some((mut ring, cx, routing)) = host.ring() else {
        return;
    };
    let Some(peer_record) = ring.peers.get(dst).and_then(|peer| peer.peer_record()) else {
        return;
    };
    let named = peer_record.relays.into_iter().flatten();
    let relays: heapless::Vec<([u8; 32], PackedAddresses), MAX_RELAYS> = named
        .map(|relay| (relay.key, pack(relay.candidates)))
        .collect();
    if peer_record.head.serves || relays.is_empty() {
        ring.peers.dial_peer(cx, routing, dst, Some(dst));
    }
    let numbered = relays.into_iter().enumerate();
    for (_, (key, packed)) in numbered.filter(|(n, (key, _))| which(*n, handle_of(key))) {
        let (Ok(key), Some((mut ring, cx, routing))) = (PublicKey::from_bytes(key), host.ring())
        else {
            continue;
        };
        match routing.well_linked_to(cx, key.handle()) {
            Some(at) => host.route_on_record(dst, at),
            None => drop(ring.peers.dial_at(cx, routing, key, &packed, Some(dst))),
        }
    }
}

/// Whether a link's peer has a link to `dst`, by its own list or by the record of `dst`.
pub(crate) fn is_last_relay(ring: &Ring<'_>, cx: &Context<'_>, at: LinkRef, dst: Handle) -> bool {
    let relay = cx.out.link(at).map(|link| link.handle);
    let peer = ring.peers.get(dst);
    let named = peer.and_then(|peer| peer.peer_record()?.relays);
    let mut named = named.into_iter().flatten();
    ring.neighbours.is_named_by(at, dst) || named.any(|named| Some(handle_of(&named.key)) == relay)
}
