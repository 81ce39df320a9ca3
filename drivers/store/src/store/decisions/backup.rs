//! Decisions for a backup, and from one. They travel as the changes of a log do.

use std::io;
use std::path::Path;

use tom_core::identity::PublicKey;
use tom_engine::StoreKey;
use tom_engine::sorted::LargeMap;

use super::super::damage::Damage;
use super::super::disk;
use super::super::keys::Keys;
use super::super::log::Salvage;
use super::super::log::head::{Condition, Head};
use super::super::record::{read_change, write_change};
use super::super::refusal::{self, refused};
use super::{
    Decisions, GENERATION, Records, SecondCopy, doubt_grants, generation_record, is_decision,
};
use crate::error::Error;

/// The decisions of the store in `path`, on which a node may be running.
///
/// # Errors
/// Its files cannot be read.
pub fn export_decisions(path: &Path, owner: &PublicKey) -> Result<Vec<u8>, Error> {
    let mut decisions = SecondCopy::beside(path, owner).peek()?;
    if decisions.is_damaged || decisions.generation.is_none() {
        decisions = Decisions::choose(&peek_at_store(path, owner)?, &decisions);
    }
    if decisions.is_damaged {
        tracing::warn!("the store {} {}", path.display(), Damage::Decisions);
    }
    let mut bytes = Vec::new();
    for (key, kept) in &mut decisions.records {
        kept.bytes = StoreKey(*key).for_backup(&kept.bytes).into();
        write_change(key, Some(kept), &mut bytes);
    }
    Ok(bytes)
}

fn peek_at_store(path: &Path, owner: &PublicKey) -> Result<Decisions, Error> {
    let failed = |error: io::Error| refusal::failed(path, &error);
    let file = match disk::open_to_read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Decisions::default()),
        file => file.map_err(failed)?,
    };
    let unreadable = || {
        let remedy = "run `tom node` once, which repairs it or says why it cannot, and try again";
        refused(path, "its decisions cannot be read", remedy)
    };
    let head = match Head::examine(&file, owner).map_err(failed)? {
        Condition::Whole(head) => head,
        // Only a log has decisions.
        Condition::Unknown => return Ok(Decisions::default()),
        Condition::Damaged | Condition::Foreign => return Err(unreadable()),
    };
    let cipher = Keys::peek(path, &head.key).map_err(failed)?;
    let cipher = cipher.ok_or_else(unreadable)?;
    let mut salvage = Salvage::read(file, head, cipher).map_err(failed)?;
    Decisions::read(&mut salvage.log).map_err(failed)
}

pub(in crate::store) fn read_exported(mut bytes: &[u8]) -> Option<Records> {
    let mut records = Records::new();
    while !bytes.is_empty() {
        let (key, kept) = read_change(&mut bytes)?;
        records.insert(key, kept?);
    }
    records.retain(|key, _| is_decision(key));
    Some(records)
}

/// Gives exported decisions to the store that will be made in `path`. Their grants stay shut until the user confirms
/// them, since they may have been revoked after the export. A store that is there already is newer, and is left alone.
///
/// # Errors
/// The bytes are no decisions, or the file cannot be written.
pub fn import_decisions(path: &Path, owner: &PublicKey, bytes: &[u8]) -> Result<(), Error> {
    let mut second = SecondCopy::beside(path, owner);
    if disk::exists(path) || disk::exists(second.path()) {
        return Ok(());
    }
    let what = "the decisions for it are malformed";
    let mut records =
        read_exported(bytes).ok_or_else(|| refused(path, what, "use another backup"))?;
    doubt_grants(&mut records);
    records.insert(GENERATION, generation_record(0));
    let changes = records.into_iter().map(|(key, kept)| (key, Some(kept)));
    let written = second.write(LargeMap::from_iter(changes));
    written.map_err(|error| refusal::failed(second.path(), &error))
}
