//! Tells the sender of an empty, traced message which relays it passed. Spec: content, "Path receipt".

use crate::context::Trace;
use crate::crypto::Suite;
use crate::delivery::{Found, Purpose, Receipt};
use crate::dispatch::World;
use crate::dispatch::send::Post;
use crate::identity::Keys;
use crate::session::ContactRef;
use crate::time::Span;
use crate::wire::{self, Class, ContentKind, MAX_TRACE_LEN, MessageId, Reference};

/// The first bytes of a PAD that is a path receipt.
const MARK: &[u8] = b"path";
const MAX_LEN: usize = MARK.len() + Reference::LEN + MAX_TRACE_LEN;
const LIFETIME: Span = Span::from_secs(30);

impl<K: Keys, C: Suite> World<'_, K, C> {
    pub(super) fn send_path_receipt(&mut self, receipt: &Receipt, trace: &Trace) {
        let asked = receipt.arrival.head.flags.wants_trace() && !trace.is_empty();
        // Strangers must not fill the outbox.
        let room = self.delivery.outbox.len() < self.delivery.outbox.capacity() / 4;
        if !asked || !room || self.cx.config.open.is_none() {
            return;
        }
        let Some(to) = self.session.contacts.get(receipt.contact).map(|it| it.key) else {
            return;
        };
        let mut body = heapless::Vec::<u8, MAX_LEN>::new();
        for part in [MARK, &receipt.id.0, trace] {
            let _fits = body.extend_from_slice(part);
        }
        let _only_a_hint = self.post(Post {
            to,
            kind: ContentKind::Pad,
            body: &body,
            class: Class::Normal,
            trace: false,
            lifetime: LIFETIME,
            purpose: Purpose::Protocol,
        });
    }

    /// Keeps the path in a PAD, if it is a receipt for a message to its sender.
    pub(super) fn note_path_receipt(&mut self, from: ContactRef, pad: &[u8]) -> Option<()> {
        let (id, trace) = pad.strip_prefix(MARK)?.split_first_chunk()?;
        let trace = Trace::from_slice(wire::Trace::parse(trace).ok()?.as_bytes()).ok()?;
        let id = Reference(*id);
        let to = match self.delivery.find_named(id)? {
            Found::Live(idx) => self.delivery.outbox.get(idx)?.contact,
            Found::Past(idx) => self.delivery.proofs.get(idx)?.contact,
        };
        let paths = &mut self.open.overlay()?.state.paths;
        if to != from || paths.iter().any(|(known, _)| *known == id) {
            return None;
        }
        if paths.is_full() {
            paths.remove(0);
        }
        paths.push((id, trace)).ok()
    }

    /// The trace that came back for a message; empty if none did.
    pub(crate) fn declared_path(&mut self, id: MessageId) -> Trace {
        let overlay = self.open.overlay();
        let mut paths = overlay.iter().flat_map(|it| &it.state.paths);
        let found = paths.find(|(known, _)| *known == id.reference());
        found.map(|(_, trace)| trace.clone()).unwrap_or_default()
    }
}
