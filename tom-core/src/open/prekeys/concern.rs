//! How prekeys plug into the node. They have records, but no frames and no timers: they are renewed
//! whenever the peer record is signed.

use super::{Prekeys, Store};
use crate::api::{Record, RecordKey, RecordKind};
use crate::concern::{Concern, Inputs, Lend};
use crate::context::{BAD, Context, Step};
use crate::crypto::Suite;
use crate::egress::LocalJob;
use crate::entropy::Drbg;
use crate::error::Refusal;
use crate::timer::Deadlines;

/// The node around the prekeys.
pub(crate) trait Host<'a>: Lend<'a, Store> {
    type Suite: Suite;

    /// A new prekey may be published.
    fn prekey_ready(&mut self);
}

impl Concern for Prekeys<'_> {
    fn deadlines(&mut self, _: &mut Deadlines) {}

    fn streams(&mut self, visit: &mut impl FnMut(&mut Drbg)) {
        visit(&mut self.state.rng);
    }

    fn has_ageing(&mut self) -> bool {
        self.state.signs_no_record && !self.state.own.is_empty()
    }

    fn housekeeping(&mut self, cx: &mut Context<'_>) {
        if self.state.signs_no_record {
            self.wipe_expired(cx);
        }
    }

    fn write_record(&mut self, key: RecordKey, buf: &mut [u8]) -> Option<(u32, usize)> {
        Some((1, self.write(kid_of(key)?, buf)?))
    }

    fn record_end(kind: RecordKind, bytes: &[u8]) -> Option<u64> {
        (kind == RecordKind::Prekey).then(|| super::prekey_end(bytes))?
    }
}

impl<'a, H: Host<'a>> Inputs<H> for Store {
    /// A node without prekeys leaves the record alone, for a later run. Spec DRV-43.
    fn restored(host: &mut H, record: Record<'_>) -> Option<Step> {
        kid_of(record.key).map(|_| {
            let (store, cx) = host.lend();
            let restored = super::read_record(record.bytes).ok_or(BAD)?;
            let unix = cx.confirmed_unix().ok_or(Refusal::NoClock)?;
            cx.own.has_unread_keys |= store.is_none();
            if store.is_some_and(|store| !store.view().restore::<H::Suite>(restored, cx.now, unix))
            {
                cx.out.push_local(LocalJob::Forget(record.key));
            }
            Ok(None)
        })
    }

    /// A prekey is published once its record is written. A refused record is offered again with the next
    /// peer record. Spec PRE-2.
    fn persisted(host: &mut H, key: RecordKey, _: u32) {
        if let Some(kid) = kid_of(key)
            && host.lend().0.is_some_and(|store| store.view().written(kid))
        {
            host.prekey_ready();
        }
    }
}

impl Prekeys<'_> {
    /// Creates a prekey when one is due, and wipes expired ones. Spec PRE-1, PRE-3.
    pub(crate) fn rotate<C: Suite>(&mut self, cx: &mut Context<'_>, unix: u64) {
        if !cx.config.keeps_records() {
            return;
        }
        self.wipe_expired(cx);
        self.renew::<C>(cx.now, unix);
        for kid in self.unwritten() {
            cx.out.push_local(LocalJob::Persist(prekey_key(kid)));
        }
    }

    fn wipe_expired(&mut self, cx: &mut Context<'_>) {
        let Some(unix) = cx.confirmed_unix() else {
            return;
        };
        while let Some(kid) = self.wipe(cx.now, unix) {
            cx.out.push_local(LocalJob::Forget(prekey_key(kid)));
        }
    }
}

/// The record of a prekey.
const fn prekey_key(kid: u8) -> RecordKey {
    RecordKey {
        kind: RecordKind::Prekey,
        id: [kid, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0],
    }
}

fn kid_of(key: RecordKey) -> Option<u8> {
    let [kid, ..] = key.id;
    (key.kind == RecordKind::Prekey).then_some(kid)
}
