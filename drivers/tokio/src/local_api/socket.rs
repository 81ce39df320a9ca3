//! The Unix socket in the data directory.

use std::fs::Permissions;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use anyhow::{Context, anyhow};
use rustix::io::Errno;
use tokio::net::{UnixListener, UnixSocket};

use super::clients::Clients;
use super::connection::{Connection, MAX_REQUEST, Stream};
use super::server::{Server, accepted, already_runs};
use super::socket;
use super::unix_stream::UnixStream;

/// Connections that wait to be accepted. A client that does not block is turned away beyond that.
const BACKLOG: u32 = 1_024;
const MAX_CLIENTS: usize = 1_024;

/// The place in a data directory where a node is reached.
#[derive(Debug)]
pub struct Listener(UnixListener);

impl Listener {
    pub(super) fn bind(dir: &Path) -> anyhow::Result<Self> {
        let path = socket(dir);
        let bind = || {
            let socket = UnixSocket::new_stream()?;
            socket.bind(&path)?;
            // The directory may be open to others. Nobody connects before `listen`.
            std::fs::set_permissions(&path, Permissions::from_mode(0o600))?;
            tom_host::leave_entry_to_owner(&path);
            socket.listen(BACKLOG).map(Self)
        };
        let listener = match bind() {
            Err(error) if error.kind() == io::ErrorKind::AddrInUse => {
                if is_served(dir) {
                    return Err(already_runs(dir));
                }
                // Left behind by a node that was killed.
                std::fs::remove_file(&path).and_then(|()| bind())
            }
            other => other,
        };
        let listener = listener.map_err(|error| explain(&error));
        listener.with_context(|| format!("cannot make the control socket {}", path.display()))
    }

    async fn accept(&self) -> io::Result<UnixStream> {
        let (stream, _) = self.0.accept().await?;
        UnixStream::new(stream)
    }

    pub(super) async fn run(self, server: Server) {
        let clients = Clients::new(max_clients());
        loop {
            let stream = accepted(|| self.accept()).await;
            let connection = Connection::new(Stream::Left(stream), MAX_REQUEST);
            clients
                .spawn(|seat| server.clone().converse(connection, Some(seat)))
                .await;
        }
    }
}

fn explain(error: &io::Error) -> anyhow::Error {
    // The system's own FAT and exFAT answer with the first, and those in FUSE with one of the others.
    let no_sockets = [Errno::PERM, Errno::IO, Errno::NOSYS, Errno::NOTSUP];
    if error.kind() == io::ErrorKind::InvalidInput {
        anyhow!("its path is too long for a socket; give a shorter --data")
    } else if Errno::from_io_error(error).is_some_and(|errno| no_sockets.contains(&errno)) {
        anyhow!(
            "{error}; some file systems, like FAT and exFAT, have no sockets: give --data a folder on another disk"
        )
    } else {
        anyhow!("{error}; {}", tom_host::remedy(error))
    }
}

/// Whether a node answers in this data directory.
#[must_use]
pub fn is_served(dir: &Path) -> bool {
    std::os::unix::net::UnixStream::connect(socket(dir)).is_ok()
}

/// Half of the files that the process may open are left for its store, its links and the TCP port.
fn max_clients() -> usize {
    let files = rustix::process::getrlimit(rustix::process::Resource::Nofile).current;
    files
        .and_then(|files| usize::try_from(files / 2).ok())
        .map_or(MAX_CLIENTS, |half| half.min(MAX_CLIENTS))
}
