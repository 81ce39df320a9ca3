//! The layout of the first release: records in the clear. Such a store is read once, and written anew.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Read, Seek, Write};

use redb::{Database, ReadableDatabase, ReadableTable, TableDefinition};
use tom_core::time::UnixTime;

use super::super::record::{Kept, Key};

/// Version, expiry (0: none), position, creation time, bytes.
type Row<'a> = (u32, u64, u64, u64, &'a [u8]);
const RECORDS: TableDefinition<'_, &[u8], Row<'_>> = TableDefinition::new("records");

pub(super) fn read(database: &Database) -> Result<BTreeMap<Key, Kept>, redb::Error> {
    let records = database.begin_read()?.open_table(RECORDS)?;
    let mut all = BTreeMap::new();
    for row in records.iter()? {
        let (key, row) = row?;
        // No valid record has a longer key.
        let Ok(key) = key.value().try_into() else {
            continue;
        };
        let (version, end, place, since, bytes) = row.value();
        let kept = Kept {
            version,
            end: (end > 0).then(|| UnixTime::from_secs(end)),
            place,
            since: UnixTime::from_secs(since),
            bytes: bytes.to_vec(),
        };
        all.insert(key, kept);
    }
    Ok(all)
}

/// Overwrites an unlinked file, whose blocks would otherwise keep their data.
pub(in crate::store) fn wipe(mut file: fs::File) -> io::Result<()> {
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
    file.sync_data()
}
