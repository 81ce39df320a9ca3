//! Stands in for `socket.rs` on a system without Unix sockets: a TCP port, which the file `api.json` names.

use std::net::{Ipv4Addr, TcpStream};
use std::path::Path;

use super::server::{Server, already_runs};
use super::{Access, is_in_use, tcp};

/// The place in a data directory where a node is reached.
#[derive(Debug)]
pub struct Listener(tcp::Port);

impl Listener {
    pub(super) fn bind(dir: &Path) -> anyhow::Result<Self> {
        // The lock may be the caller's own, and the file that of a node that was killed.
        let answers = |access: Access| TcpStream::connect(access.address).is_ok();
        if is_served(dir) && Access::load(&Access::file(dir)).is_ok_and(answers) {
            return Err(already_runs(dir));
        }
        tcp::Port::open((Ipv4Addr::LOCALHOST, 0).into(), &Access::file(dir)).map(Self)
    }

    pub(super) async fn run(self, server: Server) {
        self.0.run(server).await;
    }
}

/// Whether a node answers in this data directory. A node that was killed leaves its file behind, but not its lock.
#[must_use]
pub fn is_served(dir: &Path) -> bool {
    Access::file(dir).exists() && is_in_use(dir)
}
