//! Layouts 1 and 2. Such a store is read once, and written anew. It has no decisions.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Read, Seek, Write};
use std::path::Path;

use tom_core::identity::PublicKey;
use tom_host::beside;

use super::super::cipher::Cipher;
use super::super::disk;
use super::super::file::{File, check_head, check_privacy, replace};
use super::super::files::PUT_BACK;
use super::super::keys::Keys;
use super::super::log::head::Head;
use super::super::original::mark_of;
use super::super::record::{Kept, Key, take};
use super::super::refusal::{damage, no_key, refused, unreadable};
use super::database::Database;
use super::is_original;
use crate::error::Error;

/// The first bytes of every redb database.
const MAGIC: &[u8; 9] = b"redb\x1A\x0A\xA9\x0D\x0A";
/// The layout that has neither a key nor a mark.
const IN_THE_CLEAR: u64 = 1;

pub(in crate::store) fn is_database(path: &Path) -> bool {
    let mut magic = [0; MAGIC.len()];
    let mut read = || disk::open_to_read(path)?.read_at(0, &mut magic);
    disk::is_file(path) && read().is_ok() && magic == *MAGIC
}

/// Returns whether it was a copy.
pub(super) fn convert(path: &Path, owner: &PublicKey) -> Result<bool, Error> {
    if !is_database(path) {
        return Ok(false);
    }
    // Create nothing beside a file that is not a store.
    if !beside(path, ".key").exists() && open(path, owner)?.1.version != IN_THE_CLEAR {
        return Err(no_key(path));
    }
    let mut keys = Keys::open(path)?;
    // Another process may have been quicker.
    if !is_database(path) {
        return Ok(false);
    }
    let failed = |error: io::Error| unreadable(path, &error);
    let (database, head) = open(path, owner)?;
    let is_sealed = head.version != IN_THE_CLEAR;
    let is_a_copy = is_sealed && !is_original(head.file, mark_of(path).map_err(failed)?);
    let cipher = is_sealed.then(|| keys.find(&head.key).ok_or_else(|| no_key(path)));
    let all = records(&database, cipher.transpose()?)
        .ok_or_else(|| failed(damage("it has no table of records")))?;
    let put_back = is_a_copy.then(|| Ok((PUT_BACK, Kept::lasting(Vec::new()))));
    let in_the_clear = (!is_sealed).then(|| disk::real::open(path));
    let log = replace(path, owner, &mut keys, &mut all.chain(put_back)).map_err(failed)?;
    drop(database);
    let _durable = File::new(path, owner, keys, log, is_a_copy).map_err(failed)?;
    if let Some(Err(error)) = in_the_clear.map(|old| old.and_then(wipe)) {
        tracing::warn!("what the store held in the clear was not overwritten: {error}");
    }
    Ok(is_a_copy)
}

/// Opens a database, and verifies all its checksums. It is locked against those releases while it is open.
fn open(path: &Path, owner: &PublicKey) -> Result<(Database, Head), Error> {
    check_privacy(path)?;
    let file = disk::real::open(path).map_err(|error| unreadable(path, &error))?;
    if matches!(file.try_lock(), Err(fs::TryLockError::WouldBlock)) {
        return Err(Error::StoreInUse(path.into()));
    }
    let refusal = |error: io::Error| {
        if error.kind() != io::ErrorKind::Unsupported {
            return unreadable(path, &error);
        }
        let what = "it has an old format that this version does not read";
        refused(
            path,
            what,
            "open it with the program that wrote it, or name another file",
        )
    };
    let database = Database::open(file).map_err(refusal)?;
    let about = database.rows(database.table("tom-store").unwrap_or_default());
    let head = head(&about.collect::<io::Result<_>>().map_err(refusal)?);
    let foreign = || {
        refused(
            path,
            "it is the database of another program",
            "name another file",
        )
    };
    let head = head.ok_or_else(foreign)?;
    check_head(path, &head, owner)?;
    Ok((database, head))
}

/// `None`: another program made the database.
fn head(about: &BTreeMap<Vec<u8>, Vec<u8>>) -> Option<Head> {
    let get = |name: &str| about.get(name.as_bytes()).map_or(&[][..], Vec::as_slice);
    Some(Head {
        version: u64::from_le_bytes(get("version").try_into().ok()?),
        owner: get("owner").try_into().unwrap_or_default(),
        key: get("key").try_into().unwrap_or_default(),
        file: get("file").try_into().unwrap_or_default(),
        whole: 0,
    })
}

/// All records. In layout 2 each is sealed with its key in front. Layout 1 has no cipher.
fn records(
    database: &Database,
    cipher: Option<Cipher>,
) -> Option<impl Iterator<Item = io::Result<(Key, Kept)>>> {
    let rows = database.rows(database.table("records")?);
    // No valid record of layout 1 has another key.
    let is_first = cipher.is_none();
    let rows = rows.filter(
        move |row| !matches!(row, Ok((key, _)) if is_first && key.len() != size_of::<Key>()),
    );
    Some(rows.map(move |row| {
        let (key, value) = row?;
        let record = match &cipher {
            None => key.try_into().ok().zip(Kept::from_value(&value)),
            Some(cipher) => cipher.open(b"", &value).and_then(|text| {
                let mut text = text.as_slice();
                Some((take(&mut text)?, Kept::from_value(text)?))
            }),
        };
        record.ok_or_else(|| damage("a record does not fit its key"))
    }))
}

/// Overwrites an unlinked file, whose blocks would otherwise keep their data.
fn wipe(mut file: fs::File) -> io::Result<()> {
    let about = file.metadata()?;
    // A file with another hard link is somebody's backup.
    #[cfg(unix)]
    if std::os::unix::fs::MetadataExt::nlink(&about) > 0 {
        return Ok(());
    }
    let len = about.len();
    file.rewind()?;
    io::copy(&mut io::repeat(0).take(len), &mut file)?;
    file.flush()?;
    tom_host::sync_data(&file)
}
