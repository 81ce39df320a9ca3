//! The lock of release 0.4, `tom-identity-locked-1`. Its folder may lack `config.toml`, so a removal of that file goes
//! unnoticed until the lock is converted.

use std::path::Path;

use super::identity::{LockedIdentity, PassphraseKey};
use super::locking::{LockError, change_passphrase};

const FIRST_VERSION: u8 = 1;

pub(super) const fn may_lack_settings(locked: &LockedIdentity) -> bool {
    locked.version <= FIRST_VERSION
}

/// Gives the lock of a folder today's version, unless it has that. The passphrase stays.
///
/// # Errors
/// As for [`change_passphrase`]. The old lock then stays, and works as before.
#[doc(hidden)]
pub fn upgrade_lock(
    dir: &Path,
    locked: &LockedIdentity,
    key: &PassphraseKey,
) -> Result<(), LockError> {
    if may_lack_settings(locked) {
        change_passphrase(dir, key, key)?;
    }
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test may fail loudly")]
mod tests {
    use std::fs;

    use super::super::{lock, verify};
    use super::*;
    use crate::store::testing::Place;

    #[test]
    fn a_converted_lock_has_the_same_passphrase_and_notices_the_removal_of_its_settings() {
        let place = Place::new("old-lock");
        let dir = place.path().parent().unwrap();
        let (key, settings) = (
            PassphraseKey::new([1; 16], &[1; 32]),
            dir.join("config.toml"),
        );
        let locked = || LockedIdentity::of(dir).unwrap().unwrap();
        lock(dir, &key).unwrap();
        let secrets = locked().unseal(&key).unwrap();
        let old = LockedIdentity::seal_as(FIRST_VERSION, &secrets, &key).unwrap();
        fs::write(dir.join("identity"), old).unwrap();
        fs::remove_file(&settings).unwrap();
        verify(dir).unwrap();

        upgrade_lock(dir, &locked(), &key).unwrap();
        assert_eq!(locked().open(&key), Some(secrets.text));
        verify(dir).unwrap();
        fs::remove_file(&settings).unwrap();
        upgrade_lock(dir, &locked(), &key).unwrap();
        assert!(verify(dir).is_err());
    }
}
