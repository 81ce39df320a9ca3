//! How many files and sockets this process may have open.

/// Twice the streams of a node. Some systems refuse a limit that is much higher.
const WANTED: usize = 8_192;

/// Raises the limit as far as the system lets any user, and returns it. Most systems start a process with 1,024.
#[cfg(unix)]
pub(crate) fn raise_limit() -> usize {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

    let limit = getrlimit(Resource::Nofile);
    let within_wanted = |files: Option<u64>| files.unwrap_or(u64::MAX).min(WANTED as u64);
    let current = within_wanted(limit.current);
    let highest = within_wanted(limit.maximum);
    let raised = Rlimit {
        current: Some(highest),
        ..limit
    };
    if current < highest && setrlimit(Resource::Nofile, raised).is_ok() {
        return highest as usize;
    }
    current as usize
}

/// This system has no such limit.
#[cfg(not(unix))]
pub(crate) const fn raise_limit() -> usize {
    WANTED
}
