//! Tells one boot of the machine from the next. Only then is a clock that was set told from time that has passed.
//! Spec DRV-31.

use std::sync::OnceLock;

use crate::store::machine;

/// Identifies the current boot, within which the monotonic clock is continuous. `None` if nothing does.
pub(super) fn id() -> Option<u128> {
    static ID: OnceLock<Option<u128>> = OnceLock::new();
    if let Some(machine) = machine::lent() {
        return Some(machine.boot());
    }
    *ID.get_or_init(|| tom_host::clock::boot().or_else(substitute))
}

/// The standard library has no call for it.
#[cfg(target_os = "macos")]
fn substitute() -> Option<u128> {
    let mut sysctl = std::process::Command::new("/usr/sbin/sysctl");
    let output = sysctl.args(["-n", "kern.bootsessionuuid"]).output().ok()?;
    let uuid = String::from_utf8(output.stdout).ok()?;
    u128::from_str_radix(&uuid.trim().replace('-', ""), 16).ok()
}

/// A sandbox may hide the kernel's id, as systemd's `ProcSubset=pid` does.
#[cfg(all(target_os = "linux", not(tom_router)))]
fn substitute() -> Option<u128> {
    token_in(std::path::Path::new("/dev/shm"))
}

#[cfg(not(any(target_os = "macos", all(target_os = "linux", not(tom_router)))))]
const fn substitute() -> Option<u128> {
    None
}

/// A random number that this user keeps in a directory in memory, which no reboot leaves.
#[cfg(all(target_os = "linux", not(tom_router)))]
fn token_in(dir: &std::path::Path) -> Option<u128> {
    use std::os::unix::fs::{MetadataExt, symlink};

    const TMPFS: u32 = 0x0102_1994;
    if u32::try_from(rustix::fs::statfs(dir).ok()?.f_type) != Ok(TMPFS) {
        return None;
    }
    let user = rustix::process::geteuid().as_raw();
    let path = dir.join(format!("tom-boot-{user}"));
    let new = u128::from_le_bytes(tom_host::random().ok()?);
    // A symlink is made with its contents in one step.
    let _there_already = symlink(new.to_string(), &path);
    if std::fs::symlink_metadata(&path).ok()?.uid() != user {
        return None;
    }
    std::fs::read_link(path).ok()?.to_str()?.parse().ok()
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;
    use crate::store::testing::Place;

    // Covers: DRV-31
    #[test]
    fn a_token_lasts_as_long_as_the_memory_that_holds_it() {
        let boot = || {
            let memory = Place::in_memory("boot");
            let dir = memory.path().parent().unwrap();
            let token = token_in(dir).unwrap();
            assert_eq!(token_in(dir), Some(token));
            token
        };
        assert_ne!(boot(), boot());
    }
}
