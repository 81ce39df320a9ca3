//! The stores of releases 0.1 and 0.2, which are redb databases. Such a store is read once, and written anew.

pub(super) mod first;

use std::io;
use std::path::Path;

use redb::{Database, ReadableDatabase, TableDefinition, TableError};

use super::cipher::Cipher;
use super::log::head::Head;
use super::record::{Kept, Key, take};
use super::refusal::{refused, unreadable};
use crate::error::Error;

/// The first bytes of every redb database.
pub(super) const MAGIC: &[u8; 9] = b"redb\x1A\x0A\xA9\x0D\x0A";
/// Memory for pages, each of which is read once or twice.
const CACHE: usize = 256 << 10;
/// The file's metadata: version, owner, key id and file identity.
const ABOUT: TableDefinition<'_, &str, &[u8]> = TableDefinition::new("tom-store");
/// Format 2: each record is sealed with its key in front.
const RECORDS: TableDefinition<'_, [u8; 32], &[u8]> = TableDefinition::new("records");

type Records = Box<dyn Iterator<Item = io::Result<(Key, Kept)>>>;

/// Opens a database, and verifies all its checksums.
pub(super) fn open(path: &Path) -> Result<(Database, Head), Error> {
    let mut builder = Database::builder();
    builder
        .set_cache_size(CACHE)
        .set_check_integrity_on_open(true);
    let database = builder
        .open(path)
        .map_err(|error| refusal(path, error.into()))?;
    let head = head(&database).map_err(|error| refusal(path, error))?;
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
fn head(database: &Database) -> Result<Option<Head>, redb::Error> {
    let about = match database.begin_read()?.open_table(ABOUT) {
        Ok(about) => about,
        Err(
            TableError::TableDoesNotExist(_)
            | TableError::TableTypeMismatch { .. }
            | TableError::TableIsMultimap(_),
        ) => return Ok(None),
        Err(error) => return Err(error.into()),
    };
    let get = |name| -> Result<Vec<u8>, redb::Error> {
        Ok(about.get(name)?.map_or(Vec::new(), |it| it.value().into()))
    };
    let Ok(version) = get("version")?.try_into() else {
        return Ok(None);
    };
    Ok(Some(Head {
        version: u64::from_le_bytes(version),
        owner: get("owner")?.try_into().unwrap_or_default(),
        key: get("key")?.try_into().unwrap_or_default(),
        file: get("file")?.try_into().unwrap_or_default(),
        whole: 0,
    }))
}

/// All records. Format 1 has no cipher.
pub(super) fn records(database: &Database, cipher: Option<Cipher>) -> Result<Records, redb::Error> {
    let Some(cipher) = cipher else {
        return Ok(Box::new(first::read(database)?.into_iter().map(Ok)));
    };
    let rows = database
        .begin_read()?
        .open_table(RECORDS)?
        .range::<[u8; 32]>(..)?;
    Ok(Box::new(rows.map(move |row| {
        let (_, sealed) = row.map_err(|error| as_io(error.into()))?;
        let record = cipher.open(b"", sealed.value()).and_then(|text| {
            let mut text = text.as_slice();
            Some((take(&mut text)?, Kept::from_value(text)?))
        });
        record.ok_or_else(|| {
            io::Error::new(io::ErrorKind::InvalidData, "a record does not fit its key")
        })
    })))
}

fn as_io(error: redb::Error) -> io::Error {
    if let redb::Error::Io(error) = error {
        return error;
    }
    io::Error::new(io::ErrorKind::InvalidData, error.to_string())
}

pub(super) fn refusal(path: &Path, error: redb::Error) -> Error {
    if matches!(
        error,
        redb::Error::DatabaseAlreadyOpen | redb::Error::LockProtocolMismatch
    ) {
        return Error::StoreInUse(path.into());
    }
    if matches!(error, redb::Error::UpgradeRequired(_)) {
        let what = "it has an old format that this version does not read";
        return refused(
            path,
            what,
            "open it with the program that wrote it, or name another file",
        );
    }
    unreadable(path, &as_io(error))
}
