//! Tells a file from its copies. Neither its creation time nor its inode changes when it is renamed. Spec DRV-51.

use std::fs::{self, Metadata};
use std::io;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

/// The creation time in nanoseconds, and then the inode. Either is 0 if it is not known. That depends on the file
/// system, and on the build that has stored it.
pub(super) type Mark = [u8; 16];

pub(super) fn mark(created: u64, inode: u64) -> Mark {
    (u128::from(inode) << 64 | u128::from(created)).to_le_bytes()
}

pub(super) fn parts(mark: Mark) -> (u64, u64) {
    let both = u128::from_le_bytes(mark);
    (both as u64, (both >> 64) as u64)
}

#[cfg_attr(
    not(target_os = "linux"),
    expect(unused_variables, reason = "only Linux asks by the path")
)]
fn created(path: &Path, about: &Metadata) -> Option<Duration> {
    // The standard library does not ask for it in a build with musl.
    #[cfg(target_os = "linux")]
    {
        use rustix::fs::{AtFlags, CWD, StatxFlags, statx};
        if let Ok(found) = statx(CWD, path, AtFlags::empty(), StatxFlags::BTIME)
            && found.stx_mask & StatxFlags::BTIME.bits() != 0
        {
            let seconds = found.stx_btime.tv_sec.try_into().ok()?;
            return Some(Duration::new(seconds, found.stx_btime.tv_nsec));
        }
    }
    about.created().ok()?.duration_since(UNIX_EPOCH).ok()
}

/// Whether a file may have another inode each time that its file system is mounted.
#[cfg(any(target_os = "linux", target_os = "android"))]
fn renumbers_inodes(path: &Path) -> bool {
    const FAT: u32 = 0x4d44;
    const EXFAT: u32 = 0x2011_bab0;
    const FUSE: u32 = 0x6573_5546;
    const CIFS: u32 = 0xff53_4d42;
    const SMB2: u32 = 0xfe53_4d42;
    const PLAN_9: u32 = 0x0102_1997;
    let kinds = [FAT, EXFAT, FUSE, CIFS, SMB2, PLAN_9];
    rustix::fs::statfs(path).is_ok_and(|disk| kinds.contains(&(disk.f_type as u32)))
}

#[cfg(all(unix, not(any(target_os = "linux", target_os = "android"))))]
const fn renumbers_inodes(_path: &Path) -> bool {
    false
}

pub(super) fn mark_of(path: &Path) -> io::Result<Mark> {
    if let Some(machine) = super::machine::lent() {
        return machine.mark_of(path);
    }
    let about = fs::metadata(path)?;
    let since_epoch = created(path, &about);
    #[cfg(unix)]
    let inode = match since_epoch {
        Some(_) if renumbers_inodes(path) => 0,
        _ => std::os::unix::fs::MetadataExt::ino(&about),
    };
    #[cfg(windows)]
    let inode = match since_epoch {
        // FAT and exFAT number a file by its place in its folder. They keep times in steps of 10 ms, and NTFS of 100 ns.
        Some(time) if time.subsec_nanos().is_multiple_of(10_000_000) => 0,
        _ => tom_host::file_id(path)?,
    };
    #[cfg(not(any(unix, windows)))]
    let inode = 0;
    Ok(mark(
        since_epoch.map_or(0, |span| span.as_nanos() as u64),
        inode,
    ))
}

/// Each part counts where both know it: inodes are reused, and backup programs put creation times back.
pub(super) fn is_same_file(stored: Mark, found: Mark) -> bool {
    let (stored_time, stored_inode) = parts(stored);
    let (time, inode) = parts(found);
    if stored_time != 0 && (time != 0 || stored_inode == 0) {
        let knows_inodes = stored_inode != 0 && inode != 0;
        stored_time == time && (!knows_inodes || stored_inode == inode)
    } else {
        stored_inode == inode
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TIME: u64 = 1_800_000_000_000_000_000;

    #[test]
    fn a_file_stays_the_same_for_a_build_that_knows_more_or_less_about_it() {
        let views = [mark(TIME, 7), mark(0, 7)];
        for found in views {
            assert!(views.iter().all(|stored| is_same_file(*stored, found)));
        }
        assert!(is_same_file(mark(TIME, 0), mark(TIME, 7)));
        assert!(is_same_file(mark(TIME, 8), mark(TIME, 0)));
    }

    // Covers: DRV-51
    #[test]
    fn a_restored_file_is_another_even_with_its_old_creation_time() {
        assert!(!is_same_file(mark(TIME, 8), mark(TIME, 7)));
    }

    #[test]
    fn a_copy_is_another_file_even_with_the_same_inode() {
        for stored in [mark(TIME, 7), mark(TIME, 0)] {
            assert!(!is_same_file(stored, mark(TIME + 1, 7)));
            assert!(!is_same_file(stored, mark(0, 8)));
        }
        assert!(!is_same_file(mark(0, 7), mark(TIME, 8)));
    }
}
