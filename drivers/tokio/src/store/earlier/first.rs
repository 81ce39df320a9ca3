//! The layout of the first release: records in the clear. Such a store is read once, and written anew.

use std::fs;
use std::io::{self, Read, Seek, Write};

use tom_core::time::UnixTime;

use super::super::record::{Kept, Key, take};

/// A value has the version, the expiry or 0, the position, the creation time and the bytes.
pub(super) fn record(key: &[u8], mut value: &[u8]) -> Option<(Key, Kept)> {
    let version = u32::from_le_bytes(take(&mut value)?);
    let mut number = || take(&mut value).map(u64::from_le_bytes);
    let (end, place, since) = (number()?, number()?, number()?);
    let kept = Kept {
        version,
        end: (end > 0).then(|| UnixTime::from_secs(end)),
        place,
        since: UnixTime::from_secs(since),
        bytes: value.to_vec(),
    };
    Some((key.try_into().ok()?, kept))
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
    tom_host::sync_data(&file)
}
