//! From a destination's peer record to a route. Spec OVL-22 to OVL-24.

use super::Goal;
use super::concern::Host;
use super::search::start_lookup;
use crate::identity::PublicKey;
use crate::wire::Handle;

/// Relays of a destination that are dialled at once. Spec OVL-23.
const RELAYS: usize = 2;

/// Starts looking for a route to `dst` if none is known. True while the search goes on. Spec OVL-22.
pub(crate) fn find_route<'a>(host: &mut impl Host<'a>, dst: Handle) -> bool {
    let Some((mut overlay, cx, routing)) = host.overlay() else {
        return false;
    };
    if routing.reaches(cx, dst) {
        return false;
    }
    if overlay.is_seeking(dst) {
        return true;
    }
    if !overlay.begin_to_seek(dst, cx.now) {
        return false;
    }
    // A stored peer record saves the lookup, unless it names nobody to dial.
    let dead_end = overlay.leads_nowhere(dst);
    if !dead_end && dial_towards(host, dst) {
        // If one of its relays is linked already, the route exists at once.
        return host
            .overlay()
            .is_some_and(|(_, cx, routing)| !routing.reaches(cx, dst));
    }
    start_lookup(host, dst, Goal::Find)
}

/// Dials a destination or its relays. False: no peer record is known, or nobody in it can be dialled.
/// Spec OVL-23.
pub(super) fn dial_towards<'a>(host: &mut impl Host<'a>, dst: Handle) -> bool {
    let Some((mut overlay, cx, routing)) = host.overlay() else {
        return false;
    };
    let mut relays: heapless::Vec<([u8; 32], heapless::Vec<u8, 29>), 3> = heapless::Vec::new();
    let peer = overlay
        .peers
        .find(&dst.0)
        .and_then(|idx| overlay.peers.get(idx));
    let Some(peer) = peer else {
        return false;
    };
    let serves = peer.serves;
    if let Some(record) = peer.record() {
        for relay in record.relays.into_iter().flatten() {
            let _three_fit = relays.push((relay.key, super::short_list(relay.candidates)));
        }
    }
    let mut begun = (serves || relays.is_empty()) && overlay.visit(cx, routing, dst, Some(dst));
    let mut left = RELAYS;
    for (key, packed) in relays {
        if left == 0 {
            break;
        }
        let Ok(key) = PublicKey::from_bytes(key) else {
            continue;
        };
        let Some((mut overlay, cx, routing)) = host.overlay() else {
            break;
        };
        if let Some(at) = routing.linked_to(cx, key.handle()) {
            if key.handle() != dst {
                host.route_found(dst, at);
            }
        } else if !overlay.dial_at(cx, routing, key, &packed, Some(dst)) {
            continue;
        }
        begun = true;
        left -= 1;
    }
    begun
}

/// A lookup or a dial has failed. If it was the last hope, waiting messages go by what is known.
pub(super) fn found_nothing<'a>(host: &mut impl Host<'a>, dst: Handle) {
    let Some((overlay, cx, routing)) = host.overlay() else {
        return;
    };
    if !overlay.is_seeking(dst) && !routing.reaches(cx, dst) {
        host.no_route(dst);
    }
}
