//! Mail that its recipient could not read. Its sender hears of that when it next asks, and a guest at once. Spec LET-5.

use alloc::collections::VecDeque;

use super::{Custody, Item};
use crate::context::Context;
use crate::egress::{Encoded, LinkJob};
use crate::open::ring::{self, Via};
use crate::wire::{Handle, NackCode, Reference};

const MAX_REFUSALS: usize = 1_024;
const PER_RECIPIENT: usize = 64;

#[derive(Clone, Copy, Debug)]
struct Refusal {
    reference: Reference,
    dst: Handle,
    expiry: u32,
}

/// The oldest first.
#[derive(Clone, Debug, Default)]
pub(super) struct Refusals(VecDeque<Refusal>);

impl Refusals {
    /// Returns whether that is news.
    pub(super) fn note(&mut self, item: &Item) -> bool {
        let is_news = self.find(item.reference).is_none();
        if is_news {
            self.add(Refusal {
                reference: item.reference,
                dst: item.dst,
                expiry: item.expiry,
            });
        }
        is_news
    }

    fn add(&mut self, new: Refusal) {
        let of_recipient = self.0.iter().filter(|old| old.dst == new.dst);
        if of_recipient.count() >= PER_RECIPIENT {
            let oldest = self.0.iter().position(|old| old.dst == new.dst);
            self.0.remove(oldest.unwrap_or_default());
        } else if self.0.len() >= MAX_REFUSALS {
            self.0.pop_front();
        }
        self.0.push_back(new);
    }

    fn find(&self, reference: Reference) -> Option<&Refusal> {
        self.0.iter().find(|it| it.reference == reference)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn purge(&mut self, unix: u64) {
        self.0.retain(|refusal| unix < refusal.expiry.into());
    }
}

pub(super) const fn no_key(reference: Reference, expiry: u32) -> LinkJob {
    LinkJob::Nack {
        reference,
        code: NackCode::NoKey.code(),
        arg: 0,
        expiry,
    }
}

impl Custody<'_> {
    pub(super) fn tell_refusal(
        &self,
        cx: &mut Context<'_>,
        ring: &mut ring::Ring<'_>,
        via: Via,
        reference: Reference,
    ) {
        let Some(&Refusal { expiry, .. }) = self.state.refusals.find(reference) else {
            return;
        };
        let code = NackCode::NoKey.code();
        let mut frame = [0; 64];
        if let Via::Link(at) = via {
            cx.out.push_control(at, no_key(reference, expiry));
        } else if let Encoded::Done(len) = cx.encode_nack(reference, code, 0, expiry, &mut frame) {
            ring.reply(cx, via, frame.get(..len).unwrap_or_default());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal(number: u64, dst: u64) -> Refusal {
        Refusal {
            reference: Reference(number.to_le_bytes()),
            dst: Handle(dst.to_le_bytes()),
            expiry: 100,
        }
    }

    #[test]
    fn one_recipient_pushes_out_only_its_own_refusals_and_all_end_with_their_mail() {
        let mut refusals = Refusals::default();
        let first = refusal(0, 0);
        refusals.add(first);
        for number in 1..2_000 {
            refusals.add(refusal(number, 1));
        }
        assert_eq!(refusals.0.len(), 1 + PER_RECIPIENT);
        assert!(refusals.find(first.reference).is_some());
        for number in 2_000..4_000 {
            refusals.add(refusal(number, number));
        }
        assert_eq!(refusals.0.len(), MAX_REFUSALS);
        refusals.purge(100);
        assert!(refusals.is_empty());
    }
}
