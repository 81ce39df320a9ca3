//! Layout 3. Only the head of such a file is written anew, which is atomic and needs no room on the disk.
//!
//! Releases up to 0.4 have promised that a copy keeps its grants. So a copy whose decisions they wrote last becomes an
//! original here, and its user is told which grants those are. Any other copy stays one. Spec DRV-36.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use tom_core::identity::PublicKey;
use tom_engine::{StoreKey, grant_in_record};
use tom_host::beside;

use super::super::decisions::{Decisions, GENERATION, SecondCopy};
use super::super::disk;
use super::super::file::{open_log, repeat_lost_rename};
use super::super::files::{Location, PUT_BACK};
use super::super::keys::Keys;
use super::super::log::Log;
use super::super::log::head::{Head, VERSION};
use super::super::machine::clock;
use super::super::original::{Mark, mark_of};
use super::super::record::Kept;
use super::super::refusal::{no_key, unreadable};
use super::{FIRST_LOG, is_original};
use crate::error::Error;

/// The version that releases 0.5 to 0.7 gave the record of the generation. 0.4 wrote 1, and 0.3 no such record.
pub(super) const SHUTS_COPIES: u32 = 2;

/// A whole log of layout 3.
struct OldLog {
    log: Log,
    /// The mark for its new head.
    mark: Mark,
    /// If it is a copy that keeps its grants: the id and the service of each.
    kept_grants: Option<Vec<String>>,
}

impl OldLog {
    /// `None`: the log has today's layout.
    fn examine(path: &Path, mut log: Log) -> io::Result<Option<Self>> {
        if log.head.version != FIRST_LOG {
            return Ok(None);
        }
        let own_mark = mark_of(path)?;
        let generation = log.get(&GENERATION)?;
        let shuts_copies = generation.is_some_and(|kept| kept.version >= SHUTS_COPIES);
        let (mark, kept_grants) = if is_original(log.head.file, own_mark) {
            (own_mark, None)
        } else if shuts_copies {
            (log.head.file, None)
        } else {
            (own_mark, Some(grants_in(&mut log)?))
        };
        Ok(Some(Self {
            log,
            mark,
            kept_grants,
        }))
    }

    fn write_head(&mut self) -> io::Result<()> {
        self.log.write_head(Head {
            version: VERSION,
            file: self.mark,
            ..self.log.head
        })
    }
}

/// Those that this node has signed, and that have not expired.
fn grants_in(log: &mut Log) -> io::Result<Vec<String>> {
    let now = clock::unix().as_secs();
    let records = Decisions::read(log)?.records;
    let grants = records
        .iter()
        .filter_map(|(key, kept)| grant_in_record(StoreKey(*key), &kept.bytes))
        .filter(|grant| now < grant.expires.into())
        .map(|grant| format!("{} ({})", grant.id, grant.service));
    Ok(grants.collect())
}

fn is_old(path: &Path) -> bool {
    let head = || Head::read(&disk::open_to_read(path)?);
    disk::is_file(path) && head().is_ok_and(|head| head.version == FIRST_LOG)
}

/// Returns whether the store's file was a copy that has become an original. `store` is that file, and no symlink.
pub(super) fn convert(store: &Path, location: &Location) -> Result<bool, Error> {
    let second = SecondCopy::beside(&location.path, &location.owner);
    let second_path = second.path().to_owned();
    // Opening refuses a store without its key, and nothing may be created beside it.
    let lacks_key = disk::exists(store) && !disk::exists(&beside(store, ".key"));
    if lacks_key || !is_old(store) && !is_old(&second_path) {
        return Ok(false);
    }
    // A node of an earlier release holds this lock while it runs.
    let mut keys = Keys::open(store)?;
    let first = open_first(store, &location.owner, &mut keys)?;
    // A damaged second copy is written anew by the next commit.
    let second = second.into_log()?;
    let second = second.map_or(Ok(None), |log| OldLog::examine(&second_path, log));
    let second = second.map_err(|error| unreadable(&second_path, &error))?;
    warn_of_kept_grants(&location.path, first.iter().chain(&second));

    let was_a_copy = first.as_ref().is_some_and(|old| old.kept_grants.is_some());
    if let Some(mut old) = first {
        let failed = |error: io::Error| unreadable(store, &error);
        if was_a_copy {
            // Its sessions must not pass for the latest, even if this process ends before it has used them.
            let put_back = [(PUT_BACK, Some(Kept::lasting(Vec::new())))];
            let put_back = put_back.into_iter().collect();
            old.log.commit(&put_back).map_err(failed)?;
        }
        old.write_head().map_err(failed)?;
    }
    if let Some(mut old) = second {
        old.write_head()
            .map_err(|error| unreadable(&second_path, &error))?;
    }
    Ok(was_a_copy)
}

/// Refuses the store's file as opening would, so that a damaged one is repaired first.
fn open_first(store: &Path, owner: &PublicKey, keys: &mut Keys) -> Result<Option<OldLog>, Error> {
    let failed = |error: io::Error| unreadable(store, &error);
    if !disk::exists(store) {
        return Ok(None);
    }
    repeat_lost_rename(store, keys).map_err(failed)?;
    let (file, head) = open_log(store, owner)?;
    let cipher = keys.find(&head.key).ok_or_else(|| no_key(store))?;
    let log = Log::open(file, head, cipher).map_err(failed)?;
    OldLog::examine(store, log).map_err(failed)
}

fn warn_of_kept_grants<'a>(store: &Path, logs: impl Iterator<Item = &'a OldLog>) {
    let grants = logs.filter_map(|old| old.kept_grants.as_ref()).flatten();
    let grants: BTreeSet<&str> = grants.map(String::as_str).collect();
    if !grants.is_empty() {
        tracing::warn!(
            "the store {} is a copy, and may lack a revocation, so revoke again any of these grants that you had \
             revoked: {}",
            store.display(),
            Vec::from_iter(grants).join(", ")
        );
    }
}
