//! Entries and tables for the tests of this concern.

use super::{Again, DecryptedEntry, InboxEntry, Message, Phase, Purpose};
use crate::api::MessageState;
use crate::bounded::{Chain, Idx};
use crate::identity::{Keys, PublicKey, SoftKeys};
use crate::report::Transmissions;
use crate::session::{ContactRef, Recover};
use crate::storage::{Capacities, Heap};
pub(super) use crate::testing::{link, now};
use crate::wire::{Class, Handle, MessageId, Reference, Secret};

/// Messages small enough to be filled.
pub(super) fn small() -> Heap {
    Heap::with_capacities(Capacities {
        outbox: 4,
        proofs: 4,
        opened: 16,
        delivered: 4,
        ..Capacities::minimum()
    })
}

pub(super) fn key() -> PublicKey {
    *SoftKeys::from_seed([0x11; 32]).public()
}

pub(super) const fn contact(handle: u8) -> ContactRef {
    ContactRef {
        idx: Idx::new(Idx::MAX_SLOTS - 1),
        handle: Handle([handle; 8]),
    }
}

/// An id whose two halves differ.
pub(super) fn id(n: u8) -> MessageId {
    let mut id = [n; 16];
    id[8..].fill(!n);
    MessageId(id)
}

pub(super) const fn secret(n: u8) -> Secret {
    Secret([n; 16])
}

/// A message that waits, under its first envelope.
pub(super) fn message(n: u8) -> Message {
    Message {
        cover: crate::flow::IfHeap::default(),
        id: id(n),
        reference: Reference([n; 8]),
        contact: contact(200),
        purpose: Purpose::Application,
        state: MessageState::Pending,
        envelope: Chain::EMPTY,
        secret: secret(n),
        recover: Recover::Plain,
        session: None,
        class: Class::Normal,
        trace: false,
        expiry: 1_000,
        issued: crate::flow::IfHeap::default(),
        attempt: 0,
        sends: 0,
        out_link: None,
        sent: None,
        hastened: false,
        rounds: 0,
        hurried: 0,
        wants_new_keys: false,
        had_no_route: crate::flow::IfHeap::default(),
        read: false,
        telling: false,
        phase: Phase::Held,
        version: 0,
        accepted: now(0),
        attempts: Transmissions::default(),
        life: crate::flow::IfHeap::default(),
        position: crate::flow::IfHeap::default(),
        port: super::OnPort::default(),
    }
}

/// A message that waits for the application and is to be acknowledged.
pub(super) fn waiting(sender: u8, n: u8) -> InboxEntry {
    InboxEntry {
        is_hybrid: crate::flow::IfHeap::default(),
        id: Reference([n; 8]),
        reference: Reference([n; 8]),
        secret: Some(secret(n)),
        again: None,
        contact: contact(sender),
        payload: Chain::EMPTY,
        path: heapless::Vec::new(),
        link: link(1),
        neighbour: crate::flow::IfHeap::default(),
        in_session: true,
        class: Class::Normal,
        expiry: 1_000,
        acknowledged: false,
        version: 0,
        port: super::OnPort::default(),
        checksum: super::Checksum::default(),
    }
}

pub(super) fn again(n: u8) -> Again {
    Again {
        reference: Reference([n; 8]),
        secret: secret(n),
        link: link(2),
    }
}

/// A decrypted 0-RTT message from this sender.
pub(super) fn decrypted(sender: u8, n: u8) -> DecryptedEntry {
    DecryptedEntry {
        reference: Reference([n; 8]),
        id: Reference([n; 8]),
        sender: Handle([sender; 8]),
        secret: Some(secret(n)),
        expiry: 1_000,
        at: crate::time::Past::new(now(0)),
        answer: None,
    }
}
