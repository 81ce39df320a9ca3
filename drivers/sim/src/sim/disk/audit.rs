//! Compares what the real store gives out with what it has called durable. Spec DRV-18, DRV-51.

use std::collections::BTreeMap;

use tom_core::api::RecordKind;
use tom_core::time::UnixTime;
use tom_engine::StoreKey;
use tom_store::store::Kept;

use super::Record;
use crate::time::Time;

/// The changes that had no answer when a store was closed. Each may have reached the disk or not.
pub(super) type InDoubt = BTreeMap<StoreKey, Vec<Option<Record>>>;

/// A store may have erased what has ended before a time.
pub(super) fn has_ended(end: Option<UnixTime>, by: Option<UnixTime>) -> bool {
    end.is_some() && end < by
}

/// Makes the table equal to what a store has found when it was opened. Returns the first difference that neither a
/// change in doubt nor an expiry explains.
pub(super) fn adopt(
    table: &mut BTreeMap<StoreKey, Record>,
    in_doubt: &InDoubt,
    found: &mut dyn Iterator<Item = (StoreKey, &Kept)>,
    erased_before: Option<UnixTime>,
    now: Time,
) -> Option<String> {
    let mut expected = std::mem::take(table);
    // `tom node` keeps these in a file of their own.
    table.extend(expected.remove_entry(&StoreKey::CONTACTS));
    let mut difference = None;
    let doubts = |key: &StoreKey| in_doubt.get(key).into_iter().flatten();
    for (key, kept) in found {
        let durable = expected.remove(&key);
        // Of the spool's records it has read only the heads.
        let is_it = |it: &&Record| it.version == kept.version && it.bytes.starts_with(&kept.bytes);
        let in_doubt = doubts(&key).flatten().find(is_it).cloned();
        let known = durable.filter(|it| is_it(&it)).or(in_doubt);
        // The store writes these itself. In the place of an expired message it leaves its outcome. Spec DRV-36, DRV-52.
        let is_outcome = key.0[0] == RecordKind::Outbox.code() && kept.end.is_none();
        let is_its_own = is_outcome || key == StoreKey::DOUBT;
        if known.is_none() && !is_its_own && !has_ended(kept.end, erased_before) {
            let kind = key.0[0];
            difference.get_or_insert(format!("has brought back an old record of kind {kind}"));
        }
        let record = known.unwrap_or_else(|| Record {
            version: kept.version,
            bytes: kept.bytes.clone(),
            first_stored: now,
            expires: None,
            end: kept.end,
        });
        table.insert(key, record);
    }
    let may_be_gone =
        |record: Option<&Record>| record.is_none_or(|it| has_ended(it.end, erased_before));
    let lost = expected.iter().find(|(key, record)| {
        !may_be_gone(Some(record)) && !doubts(key).any(|change| may_be_gone(change.as_ref()))
    });
    difference.or(lost.map(|(key, _)| format!("has lost a record of kind {}", key.0[0])))
}
