//! Prekeys on durable storage. Spec: driver, "Records".

use super::{LIFE, Own, Prekeys};
use crate::crypto::{Key, Suite};
use crate::identity::XPublic;
use crate::record::{RecordReader, RecordWriter};
use crate::time::Instant;
use crate::wire::TooShort;

/// A prekey read from its record.
pub(crate) struct Restored {
    kid: u8,
    created: u32,
    secret: Key,
}

impl Prekeys<'_> {
    /// Writes a prekey's record. Returns `None` if it is gone or `out` is too short.
    pub(crate) fn write(&self, kid: u8, out: &mut [u8]) -> Option<usize> {
        write(self.own(kid)?, out).ok()
    }

    /// Restores a prekey. Returns `false` if it has expired or is already here.
    pub(crate) fn restore<C: Suite>(
        &mut self,
        restored: Restored,
        now: Instant,
        unix: u64,
    ) -> bool {
        let Restored {
            kid,
            created,
            secret,
        } = restored;
        if u64::from(created) + LIFE <= unix || self.own(kid).is_some() {
            return false;
        }
        let public = XPublic(C::x25519_base(secret.as_bytes()));
        self.add(Own {
            kid,
            created,
            since: now,
            secret,
            public,
            durable: true,
        });
        // Storage may return records in any order. The newest must be last.
        self.state.own.sort_unstable_by_key(|own| own.created);
        true
    }
}

fn write(own: &Own, out: &mut [u8]) -> Result<usize, TooShort> {
    let mut w = RecordWriter::new(out)?;
    w.put(&[own.kid])?
        .put(&own.created.to_le_bytes())?
        .put(own.secret.as_bytes())?;
    Ok(w.finish())
}

/// Parses a prekey's record. Returns `None` if it is malformed.
pub(crate) fn read(bytes: &[u8]) -> Option<Restored> {
    let mut r = RecordReader::new(bytes)?;
    let restored = Restored {
        kid: r.u8().filter(|kid| *kid > 0)?,
        created: r.u32()?,
        secret: Key::new(r.array()?),
    };
    r.rest().is_empty().then_some(restored)
}

/// When a prekey's record expires, in Unix seconds.
pub(crate) fn prekey_end(bytes: &[u8]) -> Option<u64> {
    Some(u64::from(read(bytes)?.created) + LIFE)
}
