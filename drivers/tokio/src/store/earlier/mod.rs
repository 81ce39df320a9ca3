//! The stores of releases 0.1 and 0.2, which are redb databases. Such a store is read once, and written anew.

mod database;
pub(super) mod first;

use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

use super::cipher::Cipher;
use super::log::head::Head;
use super::record::{Kept, Key, take};
use super::refusal::{damage, refused, unreadable};
use crate::error::Error;
pub(super) use database::Database;

/// The first bytes of every redb database.
pub(super) const MAGIC: &[u8; 9] = b"redb\x1A\x0A\xA9\x0D\x0A";

/// Opens a database, and verifies all its checksums. It is locked against those releases while it is open.
pub(super) fn open(path: &Path, file: fs::File) -> Result<(Database, Head), Error> {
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
    Ok((database, head.ok_or_else(foreign)?))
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

/// All records. In format 2 each is sealed with its key in front. Format 1 has no cipher.
pub(super) fn records(
    database: &Database,
    cipher: Option<Cipher>,
) -> Option<impl Iterator<Item = io::Result<(Key, Kept)>>> {
    let rows = database.rows(database.table("records")?);
    // No valid record of format 1 has another key.
    let is_first = cipher.is_none();
    let rows = rows.filter(
        move |row| !matches!(row, Ok((key, _)) if is_first && key.len() != size_of::<Key>()),
    );
    Some(rows.map(move |row| {
        let (key, value) = row?;
        let record = match &cipher {
            None => first::record(&key, &value),
            Some(cipher) => cipher.open(b"", &value).and_then(|text| {
                let mut text = text.as_slice();
                Some((take(&mut text)?, Kept::from_value(text)?))
            }),
        };
        record.ok_or_else(|| damage("a record does not fit its key"))
    }))
}
