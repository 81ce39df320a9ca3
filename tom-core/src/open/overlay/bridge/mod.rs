//! What a node does for nodes of release 0.1, which know no ring. Spec: bridge.

mod lookup;

pub(super) use lookup::{Lookup, advance_lookups, on_found};

use super::ring::{Aim, Origin, point};
use super::{Host, Tables, dial_towards, short_list};
use crate::config::MAX_LIFE;
use crate::context::Context;
use crate::egress::{LinkRef, OverlayJob, Queue};
use crate::routing;
use crate::time::Instant;
use crate::wire::open::{FoundWriter, MAX_BEAT, MAX_CONTACTS, OpenFrame, place_of};
use crate::wire::{Candidates, FRAME_HEAD_LEN, Handle, TooShort};

/// A newer peer record of an old node has come. Spec BRG-1, BRG-8.
pub(super) fn on_old_record<'a>(host: &mut impl Host<'a>, owner: Handle, from: Handle) {
    if let Some((mut overlay, cx, _)) = host.overlay().filter(|_| owner == from) {
        overlay.place_record(cx, owner);
    } else if host.holds_mail_for(owner) {
        dial_towards(host, owner, 2);
    }
}

impl Tables<'_> {
    /// Whether a node's peer record says that it knows no ring.
    pub(crate) fn is_old_node(&self, handle: Handle) -> bool {
        self.peer(handle).is_some_and(|peer| !peer.routes)
    }

    /// Whether old nodes are so common that the ring may not hear of one. Spec BRG-4.
    pub(crate) fn is_among_old_nodes(&self) -> bool {
        self.peers.iter().filter(|(_, peer)| !peer.routes).count() * 3 > self.peers.len() as usize
    }

    pub(super) fn lacks_old_neighbour(&self, cx: &Context<'_>) -> bool {
        self.is_among_old_nodes()
            && !cx
                .out
                .links
                .iter()
                .any(|(_, link)| link.open.active && !link.open.routes)
    }

    /// Looks up this node's two places. Old holders hand over as soon as they have a link to it. Spec BRG-9.
    pub(super) fn visit_old_holders(&mut self, cx: &Context<'_>, routing: &routing::Tables<'_>) {
        let Some(unix) = cx.unix() else { return };
        for expiry in [unix, unix.saturating_add(MAX_LIFE.as_secs())] {
            let place = place_of(cx.me, u32::try_from(expiry).unwrap_or(u32::MAX));
            self.look_up_among_old_nodes(cx, routing, place, 0);
        }
    }

    /// Answers a bare FIND, after asking along the ring. Spec BRG-2.
    pub(super) fn on_find(
        &mut self,
        cx: &mut Context<'_>,
        at: LinkRef,
        nonce: u32,
        handle: Handle,
    ) {
        let known = handle == cx.me || cx.out.link(at).is_some_and(|link| link.handle == handle);
        if known || !self.find_record(cx, handle, Origin::Bridge(at, nonce, handle)) {
            cx.out
                .push(at, Queue::Control, OverlayJob::Found { nonce, handle });
        }
    }

    /// Sends a peer record to the member nearest to its handle. Spec OVL-21, BRG-1.
    pub(super) fn place_record(&mut self, cx: &mut Context<'_>, handle: Handle) {
        let mut frame = [0; FRAME_HEAD_LEN + MAX_BEAT];
        let len = self
            .record_of(cx.me, handle)
            .and_then(|record| OpenFrame::keep(&mut frame, record).ok());
        if let Some(frame) = len.and_then(|len| frame.get(..len)) {
            self.request(cx, Aim::at(point(handle), 0), Origin::Notice, frame);
        }
    }

    /// Encodes FOUND with the handle's peer record and the serving nodes nearest to it. Spec BRG-2.
    pub(super) fn found_frame(
        &self,
        (me, now): (Handle, Instant),
        to: Handle,
        (nonce, handle): (u32, Handle),
        space: &mut [u8],
    ) -> Result<usize, TooShort> {
        let mut frame = FoundWriter::start(space, nonce)?;
        if let Some(record) = self.record_of(me, handle).filter(|_| to != handle) {
            let _first_fits = frame.push(record);
        }
        let near = self.nearest::<MAX_CONTACTS>(handle, |peer| {
            peer.serves && peer.is_worth_a_dial(now) && peer.handle != to && peer.handle != handle
        });
        frame.finish(|list| {
            for record in near.iter().filter_map(|idx| self.peers.get(*idx)?.record()) {
                let packed = short_list(record.addresses.into_iter().flatten());
                let _room = Candidates::parse(&packed).is_ok_and(|it| list.push(&record.key, it));
            }
        })
    }
}
