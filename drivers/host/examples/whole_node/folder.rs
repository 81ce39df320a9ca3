//! A folder as a store: one file for each record, named by its key. It is simple, and syncs far more often than `tom` does.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use tom_core::time::UnixTime;
use tom_engine::StoreKey;
use tom_engine::api::Hex;

/// The expiry of a record that has none.
const NEVER: u64 = u64::MAX;

pub(crate) struct Record {
    pub(crate) version: u32,
    expires: u64,
    pub(crate) bytes: Vec<u8>,
}

impl Record {
    fn parse(file: &[u8]) -> Option<Self> {
        let (version, rest) = file.split_first_chunk()?;
        let (expires, bytes) = rest.split_first_chunk()?;
        Some(Self {
            version: u32::from_be_bytes(*version),
            expires: u64::from_be_bytes(*expires),
            bytes: bytes.to_vec(),
        })
    }
}

pub(crate) struct Folder {
    path: PathBuf,
    /// Removals that have failed. No later write may pass them.
    unremoved: Vec<StoreKey>,
}

impl Folder {
    /// Records hold secret keys, so only their owner can enter the folder.
    pub(crate) fn open(path: &Path) -> io::Result<Self> {
        tom_host::private_dir(path)?;
        Ok(Self {
            path: path.into(),
            unremoved: Vec::new(),
        })
    }

    /// The records that have not expired, sorted by key. It removes the others.
    pub(crate) fn load(&self, now: UnixTime) -> io::Result<BTreeMap<StoreKey, Record>> {
        let mut records = BTreeMap::new();
        for entry in fs::read_dir(&self.path)? {
            let path = entry?.path();
            let Some(key) = key_of(&path) else { continue };
            let Some(record) = Record::parse(&fs::read(&path)?) else {
                return Err(io::Error::other(format!("{} is damaged", path.display())));
            };
            if record.expires <= now.as_secs() {
                fs::remove_file(path)?;
            } else {
                records.insert(key, record);
            }
        }
        Ok(records)
    }

    /// After a power cut, the record is either the old or the new one. It is the new one if this has returned.
    pub(crate) fn write(
        &mut self,
        key: StoreKey,
        version: u32,
        expires: Option<UnixTime>,
        bytes: &[u8],
    ) -> io::Result<()> {
        self.finish_removals()?;
        let unfinished = self.path.join("unfinished");
        let mut file = fs::File::create(&unfinished)?;
        file.write_all(&version.to_be_bytes())?;
        file.write_all(&expires.map_or(NEVER, UnixTime::as_secs).to_be_bytes())?;
        file.write_all(bytes)?;
        file.sync_all()?;
        let path = self.path_of(key);
        fs::rename(unfinished, &path)?;
        // This makes the earlier removals durable too.
        tom_host::sync_dir(&path)
    }

    pub(crate) fn remove(&mut self, key: StoreKey) {
        self.unremoved.push(key);
        let _the_next_write_tries_again = self.finish_removals();
    }

    fn finish_removals(&mut self) -> io::Result<()> {
        while let Some(key) = self.unremoved.first() {
            match fs::remove_file(self.path_of(*key)) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                Ok(()) | Err(_) => self.unremoved.remove(0),
            };
        }
        Ok(())
    }

    fn path_of(&self, key: StoreKey) -> PathBuf {
        self.path.join(Hex(key.0.into()).to_string())
    }
}

/// `None` for a file that is no record.
fn key_of(path: &Path) -> Option<StoreKey> {
    let Hex(bytes) = path.file_name()?.to_str()?.parse().ok()?;
    bytes.try_into().ok().map(StoreKey)
}
