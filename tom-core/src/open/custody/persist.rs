//! Held envelopes outlive a restart. Spec: driver, "Records".

use super::concern::Host;
use super::proofs::proof_expiry;
use super::recall::{Stage, Withdrawn};
use super::record::read_list;
use super::replicas::listed_place;
use super::timers::TURN;
use super::{Custody, LETTERS, NewItem, Reach, ReplicaSet, Restored, read_record};
use crate::api::{Record, RecordKey, RecordKind};
use crate::config::{MAX_LIFE, Settings};
use crate::context::{BAD, Context, Step};
use crate::egress::{Egress, LocalJob};
use crate::open::accounts::{BLOCK_WEIGHT, FULL_WEIGHT};
use crate::time::{Instant, Span};
use crate::wire::open::place_of;
use crate::wire::{Envelope, Handle, Proof, Reference, message_id};

/// The wait before a record that is not durable yet is offered again.
pub(super) const STORE_AGAIN: Span = Span::from_secs(5);

/// The record key of an envelope in custody, and of the proof that replaces it.
const fn custody_key(reference: Reference) -> RecordKey {
    let [a, b, c, d, e, f, g, h] = reference.0;
    RecordKey {
        kind: RecordKind::Custody,
        id: [a, b, c, d, e, f, g, h, 0, 0, 0, 0, 0, 0, 0, 0],
    }
}

impl Record<'_> {
    /// Whether this is the record of an envelope in custody. No other record depends on it. Spec DRV-51.
    #[doc(hidden)]
    #[must_use]
    pub fn is_held_envelope(&self) -> bool {
        self.key.kind == RecordKind::Custody
            && matches!(read_record(self.bytes), Some(Restored::Held { .. }))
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

/// Reads a record back, and forgets it if it has expired. One that this run has no use or no room for is left alone, for
/// a later run. Spec DRV-43.
pub(super) fn restore<'a>(host: &mut impl Host<'a>, record: Record<'_>) -> Step {
    if let Some(place) = listed_place(record.key) {
        let list = read_list(record.bytes, record.version);
        let list = list.filter(|list| list.place == place).ok_or(BAD)?;
        if let Some((mut custody, cx, ..)) = host.custody() {
            custody.restore_list(cx, list);
        }
        return Ok(None);
    }
    let reference = reference_of(record.key);
    let restored = read_record(record.bytes).ok_or(BAD)?;
    let Some((mut custody, cx, ..)) = host.custody() else {
        return Ok(None);
    };
    let has_expired = match restored {
        Restored::Done {
            place,
            expiry,
            secret,
            is_own,
            is_recalled,
        } => {
            let until = proof_end(cx, expiry, is_own);
            let proof = Proof { reference, secret };
            let has_room = custody.restore_proof(proof, place, expiry, is_own, until);
            if is_recalled {
                custody.note_recalled(reference);
            }
            !has_room && until <= cx.now
        }
        Restored::Withdrawn {
            id,
            secret,
            dst,
            expiry,
            is_recalled,
        } => {
            let stage = if is_recalled {
                Stage::Recalled
            } else {
                Stage::Replaced
            };
            let proof = Proof { reference, secret };
            custody.restore_withdrawn(cx, Withdrawn::restored(id, proof, dst, expiry, stage));
            false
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
            let end = cx.clock.when_confirmed(cx.now, expiry.into());
            let end = end.unwrap_or(latest);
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
            let has_expired = new.end <= cx.now;
            if !has_expired {
                restore_held(host, &new);
            }
            has_expired
        }
    };
    if has_expired {
        host.lend().1.out.push_local(LocalJob::Forget(record.key));
    }
    Ok(None)
}

fn restore_held<'a>(host: &mut impl Host<'a>, new: &NewItem<'_>) -> Option<()> {
    let Some((id, secret)) = new.own else {
        let (mut custody, cx, _, mut reach) = host.custody()?;
        if custody.state.holds_for_others || new.source == LETTERS {
            custody.hold_again(cx, &mut reach, new);
        }
        return Some(());
    };
    let reference = new.reference;
    let proof = Proof { reference, secret };
    // The original may have recalled its message, and so have published the secret. Spec HRD-6.
    let may_be_recalled = host.lend().1.config.copied;
    let is_under_way = !may_be_recalled && host.remember_own(id, proof);
    let may_leave = is_under_way && !host.awaits_second_clock(id);
    let (mut custody, cx, _, mut reach) = host.custody()?;
    if may_leave && custody.hold_again(cx, &mut reach, new) {
        return Some(());
    }
    let withdrawn = Withdrawn::restored(id, proof, new.dst, new.expiry, Stage::Replaced);
    custody.restore_withdrawn(cx, withdrawn);
    // Such a message gets a new envelope. Any other may only have found no room in this run, and keeps its record.
    if may_be_recalled || is_under_way {
        persist(cx, reference);
    }
    Some(())
}

impl Custody<'_> {
    /// Replaces a delivered envelope by its proof. Returns its place.
    pub(super) fn mark_proven(&mut self, cx: &mut Context<'_>, proof: Proof) -> Option<Handle> {
        let idx = self.items.find(&proof.reference.0)?;
        let item = self.items.get(idx)?;
        let until = proof_end(cx, item.expiry, item.own.is_some());
        let gone = forgets(cx.config, &mut cx.out);
        let place = self.replace_with_proof(cx.now, idx, proof, until, gone)?;
        persist(cx, proof.reference);
        Some(place)
    }

    /// Stores an envelope again that was read back from its record. Those that it displaces keep theirs.
    fn hold_again(
        &mut self,
        cx: &mut Context<'_>,
        reach: &mut Reach<'_>,
        new: &NewItem<'_>,
    ) -> bool {
        let mut has_left_some = false;
        let is_held = self.put(new, |_| has_left_some = true);
        if let Some(item) = self.items.by_key_mut(&new.reference.0) {
            item.replicas = ReplicaSet::RESTORED;
        }
        if has_left_some || !is_held && new.own.is_none() {
            self.state.unread_until = cx.now.plus(MAX_LIFE);
        }
        let wait = reach.jitter(TURN);
        self.plan_turn(cx, new.place, wait);
        is_held
    }

    fn restore_withdrawn(&mut self, cx: &mut Context<'_>, withdrawn: Withdrawn) {
        if self.withdrawn.is_full() {
            self.doubt_recalls(cx, withdrawn.expiry);
        } else {
            self.keep_withdrawn(cx, withdrawn);
        }
    }
}

pub(crate) fn persist(cx: &mut Context<'_>, reference: Reference) {
    if cx.config.keeps_records() {
        cx.out.push_local(LocalJob::Persist(custody_key(reference)));
    }
}

pub(super) fn proof_end(cx: &Context<'_>, expiry: u32, is_own: bool) -> Instant {
    let end = cx
        .clock
        .when_confirmed(cx.now, proof_expiry(expiry, is_own));
    end.unwrap_or(cx.now.plus(MAX_LIFE).plus(MAX_LIFE))
}
