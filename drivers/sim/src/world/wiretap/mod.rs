//! Somebody records every link, and later learns every X25519 secret, as the owner of a quantum computer would.
//! Spec: hybrid.
//!
//! Reading each envelope as it first leaves gives the same as reading the recording afterwards. A SEAL is really
//! decrypted. A session counts as read if its SEAL is, since its keys follow from that and from X25519.

mod open;
mod pins;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use tom_core::api::{Policy, Protection, Record, RecordKind};
use tom_core::wire::open::{CustodyFrame, CustodyFrameType, ROUTE_HEAD_LEN, RingFrameType};
use tom_core::wire::{Body, Envelope, FRAME_HEAD_LEN, Frame, Reference, Sid, message_id};

use super::{Item, World};
use crate::check::Opening;
use crate::engine::Queue;
use crate::scenario::HybridOptions;
use crate::sim::WRITE_TIME;
use crate::suite::SimSuite;
use crate::time::Time;
use pins::Pins;

/// Where a session's record has the two ids.
const OWN_ID_AT: usize = 1;
const PEERS_ID_AT: usize = 39;

#[derive(Clone, Debug, Default)]
pub(super) struct Wiretap {
    pub(super) options: HybridOptions,
    /// The secrets of all prekeys that each node has ever had.
    prekeys: BTreeMap<u32, Vec<[u8; 32]>>,
    /// Each envelope that has left its sender, with the message that could be read in it.
    seen: BTreeMap<Reference, Option<u32>>,
    /// The SEALs that were decrypted, each with its sender and its recipient.
    opened: BTreeMap<Reference, (u32, u32)>,
    /// The sessions that those have begun: the initiator, the responder, and the initiator's id.
    sessions: BTreeSet<(u32, u32, Sid)>,
    /// A node's own id of a session, by its peer's. The RESP has that encrypted, so it comes from the node's record.
    own_ids: BTreeMap<(u32, Sid), Sid>,
    pins: Pins,
    /// The nodes whose disks have ever failed, and so may lack any pin.
    pub(super) had_failing_disk: BTreeSet<u32>,
}

impl Wiretap {
    pub(super) fn new(options: HybridOptions) -> Self {
        Self {
            options,
            ..Self::default()
        }
    }

    pub(super) fn note_record(&mut self, node: u32, record: &Record<'_>) {
        if record.key.kind == RecordKind::Prekey
            && let Some(secret) = record.bytes.last_chunk()
        {
            self.prekeys.entry(node).or_default().push(*secret);
        }
        let id_at = |at: usize| Some(Sid(*record.bytes.get(at..)?.first_chunk()?));
        if record.key.kind == RecordKind::Session
            && let Some((own, peers)) = id_at(OWN_ID_AT).zip(id_at(PEERS_ID_AT))
        {
            self.own_ids.insert((node, peers), own);
        }
    }

    /// Whether a DATA with this id is in a session whose SEAL was decrypted.
    fn reads_session(&self, from: u32, to: u32, sid: Sid) -> bool {
        let has_begun_it = |own: &Sid| self.sessions.contains(&(from, to, *own));
        self.sessions.contains(&(to, from, sid))
            || self.own_ids.get(&(from, sid)).is_some_and(has_begun_it)
    }

    /// A node is left with what its disk had at this moment.
    pub(super) fn note_rollback(&mut self, node: u32, to: Time) {
        let since = if self.had_failing_disk.contains(&node) {
            Time::ZERO
        } else {
            Time(to.0.saturating_sub(WRITE_TIME.0))
        };
        self.pins.lose_since(node, since);
    }
}

/// The envelopes in a datagram, each with whether it is mail for a holder.
fn envelopes(mut datagram: &[u8]) -> Vec<(&[u8], bool)> {
    let mut found = Vec::new();
    while let Some((&[kind, low, high], rest)) = datagram.split_first_chunk::<FRAME_HEAD_LEN>()
        && let Some((body, rest)) = rest.split_at_checked(u16::from_le_bytes([low, high]).into())
    {
        if let Ok(Frame::Envelope { bytes, .. }) = Frame::parse(kind, body) {
            found.push((bytes, false));
        } else if let Some(kind) = CustodyFrameType::from_code(kind)
            && let Ok(CustodyFrame::Store { envelope, .. }) = CustodyFrame::parse(kind, body)
        {
            found.push((envelope, true));
        } else if kind == RingFrameType::Route.code() {
            let request = body.get(ROUTE_HEAD_LEN - FRAME_HEAD_LEN..);
            found.extend(envelopes(request.unwrap_or_default()));
        }
        datagram = rest;
    }
    found
}

impl<C: SimSuite, Q: Queue<Item>> World<C, Q> {
    /// Reads what it can of a datagram that leaves a node.
    pub(super) fn tap(&mut self, node: u32, datagram: &[u8]) {
        let Some(mut wiretap) = self.wiretap.take() else {
            return;
        };
        for (bytes, is_mail) in envelopes(datagram) {
            self.tap_envelope(&mut wiretap, node, bytes, is_mail);
        }
        self.wiretap = Some(wiretap);
    }

    fn tap_envelope(&mut self, wiretap: &mut Wiretap, node: u32, bytes: &[u8], is_mail: bool) {
        let Ok(envelope) = Envelope::parse(bytes) else {
            return;
        };
        if let Body::Resp { reference, sid, .. } = envelope.body
            && let Some(&(from, to)) = wiretap.opened.get(&reference)
        {
            wiretap.sessions.insert((from, to, sid));
        }
        let Some(reference) = message_id(bytes).map(|id| id.reference()) else {
            return;
        };
        if !wiretap.seen.contains_key(&reference) {
            let read = self.read_new(wiretap, node, reference, &envelope);
            wiretap.seen.insert(reference, read);
        }
        if let Some(&Some(number)) = wiretap.seen.get(&reference) {
            let opening = match envelope.body {
                _ if is_mail => Opening::Mail,
                Body::Data { .. } => Opening::Session,
                Body::Seal { .. } | Body::Resp { .. } | Body::Ack(_) | Body::Nack { .. } => {
                    Opening::ZeroRtt
                }
            };
            self.checks.note_read(number, opening);
        }
    }

    /// Returns the message that can be read in an envelope which leaves its sender.
    fn read_new(
        &mut self,
        wiretap: &mut Wiretap,
        from: u32,
        reference: Reference,
        envelope: &Envelope<'_>,
    ) -> Option<u32> {
        let to = self.phone_book.by_handle(&envelope.head.dst)?;
        if self.has_pinned(from, to) {
            wiretap.pins.note(from, to, self.now);
        }
        let number = if let Body::Data { sid, .. } = envelope.body {
            let number = self.checks.number_of_envelope(from, reference);
            number.filter(|_| wiretap.reads_session(from, to, sid))?
        } else {
            let prekeys = wiretap.prekeys.get(&to).map_or(&[][..], Vec::as_slice);
            let identity = &self.members.get(to as usize)?.keys;
            let plaintext = open::open::<C, _>(envelope, identity, prekeys)?;
            wiretap.opened.insert(reference, (from, to));
            self.checks.number_within(&plaintext)?
        };
        if let Some(why) = self.why_not_classical(wiretap, from, to, number) {
            self.checks.leaked(from, self.now, number, why);
        }
        Some(number)
    }

    fn has_pinned(&mut self, node: u32, peer: u32) -> bool {
        let peer = self.members[peer as usize].public;
        let core = self.members[node as usize].core.as_mut();
        let pair = core.and_then(|core| core.pair_status(&peer));
        pair.is_some_and(|pair| pair.is_pinned)
    }

    /// Spec HYB-9, HYB-12, HYB-21.
    fn why_not_classical(
        &mut self,
        wiretap: &Wiretap,
        from: u32,
        to: u32,
        number: u32,
    ) -> Option<&'static str> {
        if wiretap.pins.has(from, to) {
            return Some("its recipient was pinned");
        }
        if wiretap.options.policy_of(self.profile(from)?) == Some(Policy::Require) {
            return Some("its sender requires a pair key");
        }
        let id = self.checks.truth.get(number)?.id;
        let path = self.members[from as usize]
            .core
            .as_mut()?
            .message_path(id)?;
        (path.protection == Some(Protection::Hybrid)).then_some("its sender calls it hybrid")
    }
}
