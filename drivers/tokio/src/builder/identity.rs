//! Finds a node's identity, and sees to it that no second node runs with the same.

use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use tom_host::{Identity, data_dir};

use super::Builder;
use crate::bootstrap::port;
pub(crate) use crate::lock::IdentityLock;
use crate::{Error, Peer};

const FILE: &str = "identity";
/// A node whose last client was just dropped takes a moment to end. It has this many pauses for that.
const LOCK_TRIES: u32 = 100;
const LOCK_PAUSE: Duration = Duration::from_millis(20);
/// The most copies of one program that run beside each other without naming their data directories.
const MAX_COPIES: u32 = 64;

pub(crate) fn try_lock(path: &Path) -> Result<IdentityLock, Error> {
    IdentityLock::take(path).ok_or_else(|| Error::IdentityInUse(path.to_owned()))
}

/// Whether a node runs with the identity in this data directory.
#[cfg(feature = "local-api")]
pub(crate) fn is_in_use(dir: &Path) -> bool {
    try_lock(&dir.join(FILE)).is_err()
}

/// Locks an identity's file until the result is dropped.
pub(super) async fn lock(path: &Path) -> Result<IdentityLock, Error> {
    for _ in 0..LOCK_TRIES {
        if let Ok(lock) = try_lock(path) {
            return Ok(lock);
        }
        tokio::time::sleep(LOCK_PAUSE).await;
    }
    try_lock(path)
}

/// A node that still runs from before an upgrade may have taken no lock, but it answers here.
fn serves_local_api(dir: &Path) -> bool {
    #[cfg(unix)]
    return std::os::unix::net::UnixStream::connect(dir.join("control")).is_ok();
    #[cfg(not(unix))]
    {
        let _has_no_socket = dir;
        false
    }
}

impl Builder {
    /// Returns the identity, and its file if it has one.
    pub(super) fn take_identity(&mut self) -> Result<(Identity, Option<PathBuf>), Error> {
        if let Some(identity) = self.identity.take() {
            return Ok((identity, None));
        }
        let path = match (self.identity_file.take(), &self.sources.data) {
            (Some(path), _) => path,
            (None, Some(dir)) => dir.join(FILE),
            (None, None) => self.sources.data.insert(data_dir()?).join(FILE),
        };
        let identity = match crate::folder::opened_identity(&path) {
            Some(identity) => identity,
            None => Identity::load_or_create(&path)?,
        };
        Ok((identity, Some(path)))
    }

    /// If the program has named no identity and the user's is in use, chooses another for it and returns its lock.
    pub(super) async fn step_aside(&mut self) -> Result<IdentityLock, Error> {
        if self.identity.is_some() || self.identity_file.is_some() || self.sources.data.is_some() {
            return Ok(IdentityLock::default());
        }
        let dir = data_dir()?;
        let users = dir.join(FILE);
        if !serves_local_api(&dir) && lock(&users).await.is_ok() {
            return Ok(IdentityLock::default());
        }
        // A store belongs to one identity.
        if self.store.is_some() {
            return Err(Error::IdentityInUse(users));
        }
        // A proxy would take this machine's address for its own.
        let port = port::current(&dir).filter(|_| self.chosen_proxy().is_none());
        if let (Some(running), Some(port)) = (Identity::load(&users)?, port) {
            let here = (Ipv4Addr::LOCALHOST, port).into();
            self.sources
                .seeds
                .push(Peer::at(running.address(), &[here]));
        }
        let program = std::env::current_exe().unwrap_or_default();
        let program = program.file_stem().unwrap_or_default().to_string_lossy();
        for copy in 1..=MAX_COPIES {
            let own = dir.join("programs").join(format!("{program}-{copy}"));
            let identity = Identity::load_or_create(&own.join(FILE))?;
            if let Ok(lock) = try_lock(&own.join(FILE)) {
                tracing::warn!(
                    "a node runs with {} already, so this one uses {}",
                    dir.display(),
                    own.display()
                );
                (self.identity, self.sources.data) = (Some(identity), Some(own));
                return Ok(lock);
            }
        }
        Err(Error::IdentityInUse(users))
    }
}
