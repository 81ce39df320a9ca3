//! Without Unix sockets a node keeps its key to itself, and each command needs the passphrase.

use std::path::Path;

use zeroize::Zeroizing;

#[derive(Debug)]
pub(crate) struct KeySocket;

impl KeySocket {
    pub(crate) fn serve(dir: &Path) -> anyhow::Result<Option<Self>> {
        Ok(super::locked_identity(dir)?.map(|_| Self))
    }
}

impl Drop for KeySocket {
    /// Its callers drop it by name on every system.
    fn drop(&mut self) {}
}

pub(super) const fn fetch(_dir: &Path) -> Option<Zeroizing<[u8; 32]>> {
    None
}
