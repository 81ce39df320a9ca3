//! A record, and the bytes of a change to one.

use tom_core::time::UnixTime;
use tom_engine::StoreKey;

/// A record's key: opaque here.
pub(super) type Key = [u8; 17];

/// A stored record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Kept {
    /// Grows with each change.
    pub version: u32,
    /// When it expires and may be removed.
    pub end: Option<UnixTime>,
    /// Its position in insertion order. A later version keeps it.
    pub place: u64,
    /// When it was first put; a later version keeps it.
    pub since: UnixTime,
    /// Its contents.
    pub bytes: Vec<u8>,
}

/// A record's new value, or `None` to remove it.
pub(super) type Change = Option<Kept>;

/// The version, the expiry (0: none), the position and the creation time, which come before the contents.
const FIELDS: usize = 4 + 3 * 8;
/// A change begins with the key, and the length of the value that follows. A removal has none.
const HEAD: usize = size_of::<Key>() + 4;
pub(super) const REMOVAL_LEN: usize = HEAD;

impl Kept {
    /// A record that never expires, and whose age and position mean nothing.
    pub(super) const fn lasting(bytes: Vec<u8>) -> Self {
        Self {
            version: 1,
            end: None,
            place: 0,
            since: UnixTime::from_secs(0),
            bytes,
        }
    }

    /// When it expires, in seconds since 1970.
    pub(super) fn end_secs(&self) -> u64 {
        self.end.map_or(u64::MAX, UnixTime::as_secs)
    }

    /// What is left of it at this time. An expired message leaves its outcome. Spec DRV-52.
    pub(super) fn left_at(self, key: Key, now: UnixTime) -> Option<Self> {
        if self.end_secs() >= now.as_secs() {
            return Some(self);
        }
        Some(Self {
            bytes: StoreKey(key).remains(&self.bytes)?,
            end: None,
            ..self
        })
    }

    /// The bytes that [`write_change`] takes for it.
    pub(super) fn size(&self) -> usize {
        HEAD + FIELDS + self.bytes.len()
    }

    pub(super) fn from_value(mut value: &[u8]) -> Option<Self> {
        let version = u32::from_le_bytes(take(&mut value)?);
        let mut number = || take(&mut value).map(u64::from_le_bytes);
        let [end, place, since] = [number()?, number()?, number()?];
        Some(Self {
            version,
            end: (end > 0).then(|| UnixTime::from_secs(end)),
            place,
            since: UnixTime::from_secs(since),
            bytes: value.to_vec(),
        })
    }
}

pub(super) fn write_change(key: &Key, change: Option<&Kept>, out: &mut Vec<u8>) {
    // No block takes a record of this length.
    let len = u32::try_from(change.map_or(0, |kept| kept.size() - HEAD)).unwrap_or(u32::MAX);
    out.extend_from_slice(key);
    out.extend_from_slice(&len.to_le_bytes());
    if let Some(kept) = change {
        out.extend_from_slice(&kept.version.to_le_bytes());
        for number in [
            kept.end.map_or(0, UnixTime::as_secs),
            kept.place,
            kept.since.as_secs(),
        ] {
            out.extend_from_slice(&number.to_le_bytes());
        }
        out.extend_from_slice(&kept.bytes);
    }
}

/// Takes a change from the front.
pub(super) fn read_change(bytes: &mut &[u8]) -> Option<(Key, Change)> {
    let (key, len) = (take(bytes)?, u32::from_le_bytes(take(bytes)?));
    match bytes.split_off(..usize::try_from(len).ok()?)? {
        [] => Some((key, None)),
        value => Some((key, Some(Kept::from_value(value)?))),
    }
}

pub(super) fn take<const N: usize>(bytes: &mut &[u8]) -> Option<[u8; N]> {
    bytes.split_off(..N)?.try_into().ok()
}
