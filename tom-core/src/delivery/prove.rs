//! A valid ACK settles its message, and nothing else does. Spec DLV-1.

use super::{Evidence, Found, Messages, Purpose};
use crate::bounded::{Chain, Idx};
use crate::egress::LinkRef;
use crate::flow::{IfHeap, Position};
use crate::session::ContactRef;
use crate::time::{Instant, Span};
use crate::wire::{MessageId, Secret, Sid};

/// A message that a proof settled.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Settled {
    pub(crate) id: MessageId,
    pub(crate) contact: ContactRef,
    pub(crate) purpose: Purpose,
    /// The session and counter it was sealed with.
    pub(crate) session: Option<(Sid, u32)>,
    /// The out-link of the last attempt.
    pub(crate) link: Option<LinkRef>,
    pub(crate) round_trip: Option<Span>,
    pub(crate) sent: IfHeap<Option<Instant>>,
    pub(crate) accepted: Instant,
    pub(crate) envelope: Option<Chain>,
    /// The recipient had said that it was read.
    pub(crate) read: bool,
    /// The proof was for the envelope last under way, so its counter was seen.
    pub(crate) current: bool,
    /// It had already been reported as expired.
    pub(crate) late: bool,
    pub(crate) position: IfHeap<Position>,
}

/// Why a secret settled nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NotProven {
    /// It is not the envelope's secret.
    Wrong,
    /// The message was settled before.
    Repeat,
}

impl Messages<'_> {
    /// Checks an ACK secret for one of our envelopes, and settles its message. Spec DLV-1, CON-8.
    ///
    /// Fails if the secret is wrong or the message is already settled.
    pub(crate) fn prove(
        &mut self,
        found: &Found,
        secret: &Secret,
        now: Instant,
    ) -> Result<Settled, NotProven> {
        use subtle::ConstantTimeEq;
        match *found {
            Found::Live(idx) => {
                let message = self.outbox.get(idx).ok_or(NotProven::Repeat)?;
                if !bool::from(message.secret.0.ct_eq(&secret.0)) && !planted!(StaleAck) {
                    return Err(NotProven::Wrong);
                }
                self.settle(idx, now).ok_or(NotProven::Repeat)
            }
            Found::Past(idx) => {
                let proof = self.proofs.get(idx).ok_or(NotProven::Repeat)?;
                if proof.is_restored() {
                    return Err(NotProven::Repeat);
                }
                if !bool::from(proof.secret.0.ct_eq(&secret.0)) {
                    return Err(NotProven::Wrong);
                }
                // A proof of any of its envelopes settles the message.
                match self.find_id(proof.id).ok_or(NotProven::Repeat)? {
                    Found::Live(live) => self
                        .settle(live, now)
                        .map(|settled| Settled {
                            current: false,
                            ..settled
                        })
                        .ok_or(NotProven::Repeat),
                    Found::Past(_) if planted!(StaleAck) => {
                        let next = self.outbox.oldest().ok_or(NotProven::Repeat)?;
                        self.settle(next, now).ok_or(NotProven::Repeat)
                    }
                    Found::Past(last) => self.settle_late(last).ok_or(NotProven::Repeat),
                }
            }
        }
    }

    /// A proof came for a message that had been reported as expired.
    fn settle_late(&mut self, idx: Idx) -> Option<Settled> {
        let proof = self.proofs.get_mut(idx)?;
        let delivered = proof.end?.after(Evidence::Proof)?;
        proof.end = Some(delivered);
        Some(Settled {
            id: proof.id,
            contact: proof.contact,
            purpose: proof.purpose,
            session: None,
            link: None,
            round_trip: None,
            sent: IfHeap::default(),
            accepted: proof.accepted,
            envelope: None,
            read: false,
            current: false,
            late: true,
            position: IfHeap::default(),
        })
    }

    /// Settles a live message whose proof has been checked.
    pub(crate) fn settle(&mut self, idx: Idx, now: Instant) -> Option<Settled> {
        let ended = self.end(idx, Evidence::Proof, now)?;
        Some(Settled {
            id: ended.id,
            contact: ended.contact,
            purpose: ended.purpose,
            session: ended.session.zip(ended.n),
            link: ended.link,
            // An ACK does not say which of several copies it answers.
            round_trip: ended
                .sent
                .filter(|_| ended.sends == 1)
                .map(|sent| now.since(sent)),
            sent: IfHeap::new(ended.sent),
            accepted: ended.accepted,
            envelope: Some(ended.envelope),
            read: ended.read,
            current: true,
            late: false,
            position: ended.position,
        })
    }
}
