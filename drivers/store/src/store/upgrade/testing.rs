//! Stores as earlier releases wrote them.

use std::collections::BTreeMap;

use redb::{Database, TableDefinition};
use tom_core::time::UnixTime;

use super::FIRST_LOG;
use super::from_log::SHUTS_COPIES;
use crate::store::decisions::{GENERATION, SecondCopy};
use crate::store::file::File;
use crate::store::log::Log;
use crate::store::log::head::Head;
use crate::store::original::{mark, parts};
use crate::store::record::{Kept, Key};
use crate::store::testing::{Place, owner};

/// The release that has written a log last.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::store) enum Writer {
    Release0_3,
    Release0_4,
    Release0_7,
}

/// Gives those of the two files that exist layout 3.
pub(in crate::store) fn as_layout_3(place: &Place, writer: Writer) {
    if let Ok(mut file) = File::open(place.path(), &owner()) {
        log_as_layout_3(&mut file.log, writer);
    }
    let second = SecondCopy::beside(place.path(), &owner());
    if writer == Writer::Release0_3 {
        std::fs::remove_file(second.path()).unwrap();
    } else if let Some(mut log) = second.into_log().unwrap() {
        log_as_layout_3(&mut log, writer);
    }
}

pub(super) fn log_as_layout_3(log: &mut Log, writer: Writer) {
    let generation = log.get(&GENERATION).unwrap().unwrap();
    let (_, inode) = parts(log.head.file);
    let (version, file) = match writer {
        Writer::Release0_3 if inode != 0 => (None, mark(inode, 0)),
        Writer::Release0_3 => (None, log.head.file),
        Writer::Release0_4 => (Some(1), log.head.file),
        Writer::Release0_7 => (Some(SHUTS_COPIES), log.head.file),
    };
    let generation = version.map(|version| Kept {
        version,
        ..generation
    });
    log.commit(&[(GENERATION, generation)].into()).unwrap();
    log.update_head(file).unwrap();
    let head = Head {
        version: FIRST_LOG,
        ..log.head
    };
    log.write_head(head).unwrap();
}

/// A store as the first release wrote it.
pub(in crate::store) fn first_release(place: &Place, secret: &[u8]) -> BTreeMap<Key, Kept> {
    let about = TableDefinition::<&str, &[u8]>::new("tom-store");
    let records = TableDefinition::<&[u8], (u32, u64, u64, u64, &[u8])>::new("records");
    let ends = TableDefinition::<(u64, &[u8]), ()>::new("ends");
    let database = Database::create(place.path()).unwrap();
    let write = database.begin_write().unwrap();
    {
        let mut about = write.open_table(about).unwrap();
        about
            .insert("version", 1_u64.to_le_bytes().as_slice())
            .unwrap();
        about
            .insert("owner", owner().as_bytes().as_slice())
            .unwrap();
        let mut records = write.open_table(records).unwrap();
        let key = [7; 17];
        records
            .insert(key.as_slice(), (3, 2_000_000_000, 5, 1_005, secret))
            .unwrap();
        let mut ends = write.open_table(ends).unwrap();
        ends.insert((2_000_000_000, key.as_slice()), ()).unwrap();
    }
    write.commit().unwrap();
    drop(database);
    place.set_mode(0o600);
    let kept = Kept {
        version: 3,
        end: Some(UnixTime::from_secs(2_000_000_000)),
        place: 5,
        since: UnixTime::from_secs(1_005),
        bytes: secret.to_vec(),
    };
    BTreeMap::from([([7; 17], kept)])
}
