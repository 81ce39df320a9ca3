//! The monotonic clock and the wall clock. Drivers read no other.
//!
//! The engine's clock is monotonic and includes suspend, so retries that fell due during sleep run on resume.
//! Wall time may jump and is only passed on.

#[cfg(any(not(unix), all(test, target_os = "linux")))]
mod uptime;

use tom_core::time::{Instant, UnixTime};

#[cfg(feature = "paused")]
thread_local! {
    /// A test's fixed values for this thread: monotonic time, and wall time in milliseconds.
    pub static PAUSED: std::cell::Cell<Option<(Instant, u64)>> = const { std::cell::Cell::new(None) };
}

/// Milliseconds since an arbitrary start, suspend included. Spec DRV-11.
#[must_use]
pub fn now() -> Instant {
    #[cfg(feature = "paused")]
    if let Some((now, _)) = PAUSED.get() {
        return now;
    }
    Instant::from_millis(nanos() / 1_000_000)
}

/// Nanoseconds since an arbitrary start, suspend included.
#[cfg(all(unix, not(all(target_env = "musl", target_pointer_width = "32"))))]
fn nanos() -> u64 {
    #[cfg(any(target_os = "linux", target_os = "android"))]
    let id = rustix::time::ClockId::Boottime;
    // Elsewhere the monotonic clock counts suspend, or there is no better one.
    #[cfg(not(any(target_os = "linux", target_os = "android")))]
    let id = rustix::time::ClockId::Monotonic;
    let time = rustix::time::clock_gettime(id);
    let secs = u64::try_from(time.tv_sec).unwrap_or(0);
    let nanos = u64::try_from(time.tv_nsec).unwrap_or(0);
    secs.saturating_mul(1_000_000_000).saturating_add(nanos)
}

/// The same on a 32-bit router. There rustix 1.1 gives musl a `timespec` of the wrong size, and reads garbage.
#[cfg(all(target_env = "musl", target_pointer_width = "32"))]
fn nanos() -> u64 {
    let time = nix::time::ClockId::CLOCK_BOOTTIME.now();
    time.map_or(0, |time| std::time::Duration::from(time).as_nanos() as u64)
}

/// The first reading of this process.
#[cfg(not(unix))]
#[expect(
    clippy::disallowed_methods,
    reason = "the one place where the monotonic clock is read"
)]
fn start() -> (std::time::Instant, uptime::Uptime) {
    static START: std::sync::OnceLock<(std::time::Instant, uptime::Uptime)> =
        std::sync::OnceLock::new();
    *START.get_or_init(|| {
        let now = std::time::Instant::now();
        (now, uptime::Uptime::of(now))
    })
}

/// The processes of one boot agree within a second. The system's clock counts suspend.
#[cfg(not(unix))]
fn nanos() -> u64 {
    let (start, uptime) = start();
    let time = std::time::Duration::from_secs(uptime.secs.into()) + start.elapsed();
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)
}

/// Identifies the current boot, within which [`now`] is continuous. `None` if the system has no such id.
#[must_use]
pub fn boot() -> Option<u128> {
    static BOOT: std::sync::OnceLock<Option<u128>> = std::sync::OnceLock::new();
    *BOOT.get_or_init(read_boot)
}

#[cfg(not(windows))]
fn read_boot() -> Option<u128> {
    let id = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").ok()?;
    u128::from_str_radix(&id.trim().replace('-', ""), 16).ok()
}

/// Windows counts its boots in the registry, for which the standard library has no call.
#[cfg(windows)]
fn read_boot() -> Option<u128> {
    use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
    use std::os::windows::process::CommandExt;

    const KEY: &str = r"HKLM\SYSTEM\CurrentControlSet\Control\Session Manager\Memory Management\PrefetchParameters";
    const CREATE_NO_WINDOW: u32 = 0x0800_0000;
    let system = std::path::PathBuf::from(std::env::var_os("SystemRoot")?);
    let mut reg = std::process::Command::new(system.join(r"System32\reg.exe"));
    reg.args(["query", KEY, "/v", "BootId"]);
    let output = reg.creation_flags(CREATE_NO_WINDOW).output().ok()?;
    let text = String::from_utf8_lossy(&output.stdout);
    let count = u32::from_str_radix(text.rsplit_once("0x")?.1.trim(), 16).ok()?;
    // A folder may move to another machine that has booted as often.
    let machine = std::env::var_os("COMPUTERNAME");
    let origin = BuildHasherDefault::<DefaultHasher>::new().hash_one((machine, start().1.era));
    Some(u128::from(origin) << 64 | u128::from(count))
}

/// The wall time, or the start of 1970 if the system has none.
#[must_use]
pub fn unix() -> UnixTime {
    UnixTime::from_secs(unix_ms() / 1_000)
}

/// Wall time in milliseconds since 1970; 0 when the system has none.
#[expect(
    clippy::disallowed_methods,
    reason = "the one place where wall time is read"
)]
#[must_use]
pub fn unix_ms() -> u64 {
    #[cfg(feature = "paused")]
    if let Some((_, unix_ms)) = PAUSED.get() {
        return unix_ms;
    }
    let since = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
    since.map_or(0, |since| {
        u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    // Covers: DRV-33
    #[test]
    fn time_goes_forward_and_the_wall_clock_is_set() {
        let (a, b) = (nanos(), nanos());
        assert!(b >= a);
        assert!(
            unix().as_secs() > 1_700_000_000,
            "the system's clock is wrong"
        );
    }
}
