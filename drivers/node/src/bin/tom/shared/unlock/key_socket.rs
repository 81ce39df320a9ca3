//! The socket `key`, at which the node of a locked folder gives its user's commands the key to names, history and
//! settings. That key opens neither identity nor store.
//!
//! It is no request of the local API, since that is also served over TCP.

use std::fs::{self, Permissions};
use std::io::{self, Read};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context;
use tokio::io::AsyncWriteExt;
use tokio::net::UnixListener;
use tokio::task::JoinHandle;
use tom::flavour::ROUTER;
use tom_core::crypto::Key;
use zeroize::Zeroizing;

const FILE: &str = "key";
const ROOT: u32 = 0;
/// A node that takes longer is stuck, and the command turns to the passphrase.
const PATIENCE: Duration = Duration::from_secs(5);
/// The pause after a failure to accept, such as for want of files.
const PAUSE: Duration = Duration::from_millis(100);

/// The key is served until this is dropped.
#[derive(Debug)]
pub(crate) struct KeySocket {
    path: PathBuf,
    task: JoinHandle<()>,
}

impl KeySocket {
    /// `None`: the folder is not locked. The caller has claimed the control socket, and drops this before that.
    pub(crate) fn serve(dir: &Path) -> anyhow::Result<Option<Self>> {
        if ROUTER {
            return Ok(None);
        }
        let Some(locked) = super::locked_identity(dir)? else {
            return Ok(None);
        };
        let path = dir.join(FILE);
        let socket = Self::bind(&path, locked.files_key()?);
        let socket = socket.with_context(|| format!("cannot listen at {}", path.display()))?;
        Ok(Some(socket))
    }

    fn bind(path: &Path, key: Key) -> io::Result<Self> {
        let _left_by_a_kill = fs::remove_file(path);
        let listener = UnixListener::bind(path)?;
        fs::set_permissions(path, Permissions::from_mode(0o600))?;
        tom_host::leave_entry_to_owner(path);
        let owner = fs::metadata(path)?.uid();
        Ok(Self {
            path: path.into(),
            task: tom::spawn(answer(listener, owner, key)),
        })
    }
}

impl Drop for KeySocket {
    fn drop(&mut self) {
        self.task.abort();
        let _next_node_does = fs::remove_file(&self.path);
    }
}

async fn answer(listener: UnixListener, owner: u32, key: Key) {
    loop {
        let Ok((mut client, _)) = listener.accept().await else {
            tokio::time::sleep(PAUSE).await;
            continue;
        };
        // Another user may have connected before the socket had its mode.
        let user = client.peer_cred().map(|credentials| credentials.uid());
        if user.is_ok_and(|user| user == owner || user == ROOT) {
            let _or_hung_up = client.write_all(key.as_bytes()).await;
        }
    }
}

/// Asks the running node for the key.
pub(super) fn fetch(dir: &Path) -> Option<Zeroizing<[u8; 32]>> {
    let mut node = std::os::unix::net::UnixStream::connect(dir.join(FILE)).ok()?;
    // Some systems refuse this once the node has answered and hung up.
    let _or_answered = node.set_read_timeout(Some(PATIENCE));
    let mut key = Zeroizing::new([0; 32]);
    node.read_exact(&mut *key).ok()?;
    Some(key)
}
