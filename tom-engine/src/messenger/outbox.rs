//! The outgoing messages of the core and of the spool as one queue: their sequence numbers, and their ages across
//! restarts. Spec: order, "Numbers"; flow, "Waiting in the store".

use alloc::vec::Vec;

use tom_core::api::{Outgoing, RecordKey, RecordKind};
use tom_core::config::MAX_LIFE;
use tom_core::entropy::Drbg;
use tom_core::error::{Misuse, Refusal};
use tom_core::identity::{Handle, Keys, PublicKey};
use tom_core::report::UnsettledMessage;
use tom_core::time::Span;
use tom_core::wire::port::PortHeader;
use tom_core::wire::{MessageId, Reference};

use super::waits::{self, Way};
use crate::api::{Event, reply};
use crate::base::Base;
use crate::links::Network;
use crate::order::{Numbering, Recalls, Skip};
use crate::rendezvous::Rendezvous;
use crate::sorted::{SortedMap, SortedSet};
use crate::spool::{Clock, MaybeSpool};
use crate::store_key::BadRecord;
use crate::{Output, Port, StoreKey};

#[derive(Debug)]
pub(crate) struct Outbox {
    numbering: Numbering,
    pub(crate) recalls: Recalls,
    /// How old the core's messages were when it got them.
    earlier_age: SortedMap<MessageId, Span>,
}

impl Outbox {
    pub(super) fn new(rng: Drbg) -> Self {
        Self {
            numbering: Numbering::new(rng),
            recalls: Recalls::default(),
            earlier_age: SortedMap::new(),
        }
    }

    /// The id that follows that of the last message under way, which lets the recipient put them in order. `None` if
    /// the message begins a run. Spec ORD-1, ORD-12.
    pub(super) fn next_id(
        &mut self,
        party: Handle,
        last: Option<MessageId>,
    ) -> Option<(MessageId, Option<Skip>)> {
        if let Some(last) = self.numbering.newest(party, last) {
            return Some(self.numbering.following(party, last));
        }
        let recalled = self.recalls.find(party)?;
        let (id, skip) = self.numbering.after_recall(party, recalled);
        Some((id, Some(skip)))
    }

    pub(super) fn on_accepted(&mut self, party: Handle, id: MessageId) {
        self.numbering.note_accepted(party, id);
    }

    /// Later messages to this party skip ahead of this one, until one is proven. Spec ORD-12.
    pub(super) fn stay_ahead_of<K: Keys>(
        &mut self,
        base: &mut Base<K>,
        party: Handle,
        id: Reference,
    ) {
        let until = base.time().plus(MAX_LIFE).as_secs();
        self.recalls.note(&mut base.outputs, party, id, until);
    }

    pub(super) fn on_ended_unproven(&mut self, id: Reference) {
        self.numbering.note_ended(id);
    }

    /// The core has refused the record of one of its messages.
    pub(super) fn on_refused<K: Keys>(
        &mut self,
        base: &mut Base<K>,
        id: MessageId,
        to: PublicKey,
        port: Port,
    ) {
        self.numbering.note_refused(port.party(to.handle()), id);
        base.outputs.note_message(id, port);
        base.inherit_refused(id, to);
    }

    /// Whether stored messages have found no room in this run.
    pub(crate) const fn has_left_messages(&self) -> bool {
        self.numbering.has_refused()
    }

    /// Spools a message that the core has no room for, or that must not overtake others. Spec FLW-23.
    pub(super) fn spool<K: Keys>(
        &mut self,
        base: &mut Base<K>,
        spool: &mut MaybeSpool,
        header: PortHeader,
        message: Outgoing<'_>,
    ) -> Result<MessageId, Refusal> {
        let spool = spool.get_mut().ok_or(Refusal::Backpressure)?;
        let clock = Clock::of(base);
        // The core would refuse these too, but only when nobody waits for the answer any more.
        let lifetime = message.lifetime.unwrap_or(clock.longest);
        if !(1..=clock.longest.as_secs()).contains(&lifetime.as_secs()) {
            return Err(Refusal::Misuse(Misuse::Lifetime));
        }
        let header_len = if header == PortHeader::default() {
            0
        } else {
            PortHeader::LEN
        };
        let max = base.node.max_payload() - header_len;
        if message.payload.len() > max {
            return Err(Refusal::Misuse(Misuse::TooLong { max: max as u32 }));
        }
        spool.check_outgoing(Port(header.port), &message)?;
        let id = message
            .id
            .copied()
            .unwrap_or_else(|| self.numbering.first());
        spool.store_outgoing(clock, &mut base.outputs, id, header, &message);
        base.outputs.note_message(id, Port(header.port));
        base.outputs.emit(Event::NotKept { id });
        Ok(id)
    }

    /// The core has taken a message from the spool.
    pub(super) fn on_unspooled(&mut self, id: MessageId, age: Span) {
        self.earlier_age.insert(id, age);
    }

    /// The core has restored one of its messages.
    pub(super) fn on_restored<K: Keys>(&mut self, base: &mut Base<K>, id: MessageId, age: Span) {
        self.earlier_age.insert(id, age);
        let port = base.node.port_of(id).unwrap_or_default();
        base.outputs.note_message(id, Port(port));
        base.inherit(id);
    }

    /// The core has had its records by now.
    pub(super) fn restore_spooled<K: Keys>(
        &self,
        base: &mut Base<K>,
        spool: &mut MaybeSpool,
        key: StoreKey,
        version: u32,
        head: &[u8],
        age: Span,
    ) -> Result<(), BadRecord> {
        let spool = spool.get_mut().ok_or(BadRecord)?;
        let StoreKey([_, id @ ..]) = key;
        // A crash has come just after it moved to the core.
        if self.earlier_age.contains_key(&MessageId(id)) {
            base.outputs.push(Output::Forget(key));
            return Ok(());
        }
        let port = spool.restore_outgoing(Clock::of(base), id, version, head, age)?;
        base.outputs.note_message(MessageId(id), port);
        base.inherit(MessageId(id));
        Ok(())
    }

    /// The core has dropped a record, of any kind.
    pub(super) fn on_forgotten(&mut self, key: RecordKey) {
        if key.kind == RecordKind::Outbox {
            self.earlier_age.remove(&MessageId(key.id));
        }
    }

    /// The messages under way, oldest first, and then those that wait in the store. Their ages include earlier runs.
    pub(crate) fn unsettled<K: Keys>(
        &self,
        base: &mut Base<K>,
        spool: &MaybeSpool,
    ) -> Vec<UnsettledMessage> {
        let mut messages = base.node.unsettled();
        for message in &mut messages {
            if let Some(earlier) = self.earlier_age.get(&message.id) {
                let millis = message.age.as_millis().saturating_add(earlier.as_millis());
                message.age = Span::from_millis(millis);
            }
        }
        if let Some(spool) = spool.get() {
            spool.list_outgoing(base.now, base.time(), &mut messages);
        }
        messages
    }

    /// The same, each with what it waits for.
    pub(crate) fn list<K: Keys>(
        &self,
        base: &mut Base<K>,
        spool: &MaybeSpool,
        network: &Network<K>,
        rendezvous: &Rendezvous,
    ) -> Vec<reply::Unsettled> {
        let now = base.time().as_secs();
        let mut known = network.links.peers();
        let has_link = !known.is_empty();
        known.extend(base.node.known_peers().iter().map(|peer| peer.key));
        let known = SortedSet::from_iter(known);
        let knows_whom_to_dial = network.knows_whom_to_dial();
        let mut listed = Vec::new();
        for message in self.unsettled(base, spool) {
            let search = rendezvous.progress_with(base.now, &message.to);
            let way = match (has_link, known.contains(&message.to)) {
                (false, _) if knows_whom_to_dial => Way::NoAnswer,
                (false, _) => Way::NoLink,
                (true, false) => Way::Unknown,
                (true, true) => Way::Known,
            };
            let pair = base.encryption(&message.to);
            let (code, reason) = waits::explain(&message, &pair, way, search);
            listed.push(reply::Unsettled {
                id: base.outputs.public_id(message.id.reference()).into(),
                to: message.to.into(),
                state: message.state.into(),
                age_s: message.age.as_secs(),
                left_s: message.end.as_secs().saturating_sub(now),
                bytes: message.len,
                holders: message.holders,
                carriers: message.carriers,
                awaits_key: message.awaits_key,
                code,
                reason: reason.into(),
            });
        }
        listed
    }
}
