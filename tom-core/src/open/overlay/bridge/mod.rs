//! What a node does for nodes of release 0.1, which know no ring. Spec: bridge.

mod lookup;

pub(super) use lookup::{Lookup, on_found};

use super::ring::{Aim, Origin, point};
use super::{Tables, short_list};
use crate::context::Context;
use crate::egress::{LinkRef, OverlayJob, Queue};
use crate::time::Instant;
use crate::wire::open::{FoundWriter, MAX_BEAT, MAX_CONTACTS, OpenFrame};
use crate::wire::{Candidates, FRAME_HEAD_LEN, Handle, TooShort};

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
