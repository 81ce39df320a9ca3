//! The proof entries of delivered messages outlast a restart, so that their read receipts count. Spec DRV-53.

use alloc::vec::Vec;

use super::{Messages, Proof, Purpose};
use crate::api::{MessageState, Proven};
use crate::bounded::Idx;
use crate::flow::IfHeap;
use crate::report::Transmissions;
use crate::session::ContactRef;
use crate::time::{Instant, Span};
use crate::wire::{MessageId, Secret};

impl Messages<'_> {
    pub(crate) fn proven(&self) -> Vec<Proven> {
        let mut all = Vec::new();
        let mut next = self.proofs.oldest();
        while let Some(idx) = next {
            next = self.proofs.after(idx);
            if let Some(proof) = self.proofs.get(idx)
                && proof.purpose == Purpose::Application
                && let Some(end @ (MessageState::Delivered | MessageState::Read)) = proof.end
            {
                all.push(Proven {
                    name: proof.id.reference(),
                    to: proof.contact.handle,
                    until: proof.until,
                    is_read: end == MessageState::Read,
                });
            }
        }
        all
    }

    pub(crate) fn restore_proven(&mut self, proven: Proven, now: Instant) {
        if self.find_named(proven.name).is_some() {
            return;
        }
        let [a, b, c, d, e, f, g, h] = proven.name.0;
        let end = if proven.is_read {
            MessageState::Read
        } else {
            MessageState::Delivered
        };
        self.remember(Proof {
            reference: proven.name,
            secret: Secret([0; 16]),
            id: MessageId([a, b, c, d, e, f, g, h, 0, 0, 0, 0, 0, 0, 0, 0]),
            contact: ContactRef {
                idx: Idx::NONE,
                handle: proven.to,
            },
            purpose: Purpose::Application,
            end: Some(end),
            until: proven.until,
            took: Span::ZERO,
            in_session: false,
            cover: IfHeap::default(),
            sends: 0,
            accepted: now,
            attempts: Transmissions::default(),
        });
    }
}
