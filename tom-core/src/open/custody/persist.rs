//! Held envelopes outlive a restart. Spec: driver, "Records".

use super::concern::Host;
use super::proofs::proof_expiry;
use super::timers::TURN;
use super::{Custody, NewItem, Restored, read_record};
use crate::api::{Record, RecordKey, RecordKind};
use crate::config::{MAX_LIFE, Settings};
use crate::context::{BAD, Context, Step};
use crate::egress::{Egress, LocalJob};
use crate::open::accounts::{BLOCK_WEIGHT, FULL_WEIGHT};
use crate::open::ring;
use crate::time::Instant;
use crate::wire::open::place_of;
use crate::wire::{Envelope, Handle, Proof, Reference, message_id};

/// The record key of an envelope in custody, and of the proof that replaces it.
const fn custody_key(reference: Reference) -> RecordKey {
    let [a, b, c, d, e, f, g, h] = reference.0;
    RecordKey {
        kind: RecordKind::Custody,
        id: [a, b, c, d, e, f, g, h, 0, 0, 0, 0, 0, 0, 0, 0],
    }
}

/// Returns a function that removes an envelope's record.
pub(super) fn forgets(config: &Settings, out: &mut Egress<'_>) -> impl FnMut(Reference) {
    let keeps = config.keeps_records();
    move |reference| {
        if keeps {
            out.push_local(LocalJob::Forget(custody_key(reference)));
        }
    }
}

pub(super) const fn reference_of(key: RecordKey) -> Reference {
    let [a, b, c, d, e, f, g, h, ..] = key.id;
    Reference([a, b, c, d, e, f, g, h])
}

/// Reads an envelope or a proof back. It is forgotten if it has expired or is of no use to this node.
pub(super) fn restore<'a>(host: &mut impl Host<'a>, record: Record<'_>) -> Step {
    let reference = reference_of(record.key);
    let (store, cx) = host.lend();
    let useful = match read_record(record.bytes).ok_or(BAD)? {
        Restored::Done {
            place,
            expiry,
            secret,
            is_own,
        } => {
            let until = proof_end(cx, expiry, is_own);
            let proof = Proof { reference, secret };
            store.is_some_and(|store| {
                store
                    .view()
                    .restore_proof(proof, place, expiry, is_own, until)
            })
        }
        Restored::Held {
            source,
            own,
            envelope,
        } => {
            let named = message_id(envelope).map(|id| id.reference());
            let parsed = Envelope::parse(envelope).map_err(|_| BAD)?;
            let commit = parsed.body.commit().filter(|_| named == Some(reference));
            let (dst, expiry) = (parsed.head.dst, parsed.head.expiry);
            let latest = cx.now.plus(MAX_LIFE);
            let end = cx.clock.when(u64::from(expiry)).unwrap_or(latest);
            // The original may have recalled its message, and so have published the secret. Spec HRD-6.
            let may_be_recalled = own.is_some() && cx.config.copied;
            let new = NewItem {
                reference,
                place: place_of(dst, expiry),
                dst,
                expiry,
                commit: commit.ok_or(BAD)?,
                envelope,
                source,
                weight: own.map_or(BLOCK_WEIGHT, |_| FULL_WEIGHT),
                own,
                ample: cx.config.has_windows(),
                end: end.min(latest),
                since: cx.now,
            };
            new.end > cx.now
                && !may_be_recalled
                && own.is_none_or(|(id, secret)| host.remember_own(id, Proof { reference, secret }))
                && host
                    .custody()
                    .is_some_and(|(mut custody, cx, _, mut ring)| {
                        custody.hold_again(cx, &mut ring, &new)
                    })
        }
    };
    if !useful {
        host.lend().1.out.push_local(LocalJob::Forget(record.key));
    }
    Ok(None)
}

impl Custody<'_> {
    /// Replaces a delivered envelope by its proof. Returns its place.
    pub(super) fn mark_proven(&mut self, cx: &mut Context<'_>, proof: Proof) -> Option<Handle> {
        let item = self.items.by_key(&proof.reference.0)?;
        let until = proof_end(cx, item.expiry, item.own.is_some());
        let gone = forgets(cx.config, &mut cx.out);
        let place = self.replace_with_proof(proof, until, gone)?;
        persist(cx, proof.reference);
        Some(place)
    }

    /// Stores an envelope again that was read back from its record.
    fn hold_again(
        &mut self,
        cx: &mut Context<'_>,
        ring: &mut ring::Ring<'_>,
        new: &NewItem<'_>,
    ) -> bool {
        let stored = self.put(new, forgets(cx.config, &mut cx.out));
        let wait = ring.jitter(TURN);
        self.plan_turn(cx, new.place, wait);
        stored
    }
}

pub(crate) fn persist(cx: &mut Context<'_>, reference: Reference) {
    if cx.config.keeps_records() {
        cx.out.push_local(LocalJob::Persist(custody_key(reference)));
    }
}

fn proof_end(cx: &Context<'_>, expiry: u32, is_own: bool) -> Instant {
    let end = cx.clock.when(proof_expiry(expiry, is_own));
    end.unwrap_or(cx.now.plus(MAX_LIFE).plus(MAX_LIFE))
}
