//! A shortcut to a destination: its peer record is fetched, and it or its homes are dialled.
//! Spec OVL-22 to OVL-24.

use super::concern::Host;
use super::ring::Origin;
use super::{Packed, Tables, pack};
use crate::context::Context;
use crate::egress::LinkRef;
use crate::identity::{PublicKey, handle_of};
use crate::wire::Handle;
use crate::wire::open::MAX_RELAYS;

/// Looks for a shortcut over so many of the destination's relays, unless that was just tried. Returns whether
/// it did. Spec OVL-22.
pub(crate) fn find_shortcut<'a>(host: &mut impl Host<'a>, dst: Handle, relays: u8) -> bool {
    let Some((mut overlay, cx, routing)) = host.overlay() else {
        return false;
    };
    if cx.out.links.is_empty()
        || routing.linked_to(cx, dst).is_some()
        || !overlay.begin_to_seek(dst, cx.now)
    {
        return false;
    }
    let asked = overlay.find_record(cx, dst, Origin::Find(dst, relays));
    if overlay.is_among_old_nodes() || overlay.peer(dst).is_none_or(|it| !it.routes) {
        overlay.look_up_among_old_nodes(cx, routing, dst, relays);
    }
    if !asked || overlay.is_old_node(dst) {
        dial_towards(host, dst, relays);
    }
    true
}

/// Dials a destination, or `most` of the relays in its peer record. With 0 it does nothing. Spec OVL-23.
pub(crate) fn dial_towards<'a>(host: &mut impl Host<'a>, dst: Handle, most: u8) {
    if most > 0 {
        dial_relays(host, dst, |n, _| n < most.into());
    }
}

/// Dials a destination, or the relays in its peer record that `which` selects by number and handle.
pub(crate) fn dial_relays<'a>(
    host: &mut impl Host<'a>,
    dst: Handle,
    which: impl Fn(usize, Handle) -> bool,
) {
    let Some((mut overlay, cx, routing)) = host.overlay() else {
        return;
    };
    let Some(record) = overlay.peer(dst).and_then(|peer| peer.record()) else {
        return;
    };
    let named = record.relays.into_iter().flatten();
    let relays: heapless::Vec<([u8; 32], Packed), MAX_RELAYS> =
        named.map(|it| (it.key, pack(it.candidates))).collect();
    if record.head.serves || relays.is_empty() {
        overlay.visit(cx, routing, dst, Some(dst));
    }
    for (_, (key, packed)) in relays
        .into_iter()
        .enumerate()
        .filter(|(n, (key, _))| which(*n, handle_of(key)))
    {
        let (Ok(key), Some((mut overlay, cx, routing))) =
            (PublicKey::from_bytes(key), host.overlay())
        else {
            continue;
        };
        match routing.linked_to(cx, key.handle()) {
            Some(at) => host.route_found(dst, at),
            None => drop(overlay.dial_at(cx, routing, key, &packed, Some(dst))),
        }
    }
}

impl Tables<'_> {
    /// Whether a link's peer has a link to `dst`, by its own list or by the record of `dst`.
    pub(crate) fn is_last_relay(&self, cx: &Context<'_>, at: LinkRef, dst: Handle) -> bool {
        let relay = cx.out.link(at).map(|link| link.handle);
        let named = self.peer(dst).and_then(|peer| peer.record()?.relays);
        self.is_named_by(at, dst)
            || named
                .into_iter()
                .flatten()
                .any(|it| Some(handle_of(&it.key)) == relay)
    }
}
