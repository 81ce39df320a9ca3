//! Opens extra sockets on first use, and closes those that are no longer used.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, ErrorKind};
use std::net::{SocketAddr, UdpSocket};
use std::ops::RangeInclusive;

use crate::{ANY_PORT, LISTENER, MAX_SOCKET, Routes};

/// Descriptors given back when the process has run out, so that it can still open its files.
pub(crate) const RESERVE: usize = 16;

/// The extra sockets beside one listener. `S` is a socket of the driver's runtime.
#[derive(Debug)]
pub struct Extras<S> {
    /// The socket for each remote address.
    pub routes: Routes,
    listener: SocketAddr,
    sockets: BTreeMap<u16, S>,
    /// The system has refused a socket since the last sweep.
    exhausted: bool,
    /// The socket that is read first.
    turn: u16,
}

impl<S> Extras<S> {
    /// Creates an empty table. Its sockets will have the IP address of `listener`.
    #[must_use]
    pub fn new(listener: SocketAddr) -> Self {
        Self {
            routes: Routes::default(),
            listener,
            sockets: BTreeMap::new(),
            exhausted: false,
            turn: 0,
        }
    }

    /// The number of open sockets.
    #[must_use]
    pub fn len(&self) -> usize {
        self.sockets.len()
    }

    /// Whether no socket is open.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.sockets.is_empty()
    }

    /// The extra socket to send a check to `remote` from. If necessary, `bind` opens it on one of `ports`.
    ///
    /// Returns `None` if it cannot be opened. The check is then lost.
    pub fn for_check(
        &mut self,
        socket: u16,
        ports: RangeInclusive<u16>,
        remote: SocketAddr,
        bind: impl FnMut(SocketAddr) -> io::Result<S>,
    ) -> Option<&S> {
        if !self.sockets.contains_key(&socket) {
            if !(1..=MAX_SOCKET).contains(&socket) || (self.exhausted && !self.is_empty()) {
                return None;
            }
            let any = ports == ANY_PORT;
            let Some(opened) = bind_within(self.listener, ports, bind) else {
                if any {
                    self.give_back();
                }
                return None;
            };
            self.exhausted = false;
            self.sockets.insert(socket, opened);
        }
        self.routes.checked(socket, remote);
        self.sockets.get(&socket)
    }

    fn give_back(&mut self) {
        self.exhausted = true;
        let routed: BTreeSet<u16> = self.routes.routed_sockets().collect();
        let spare = self.sockets.keys().rev().filter(|it| !routed.contains(it));
        for socket in spare.take(RESERVE).copied().collect::<Vec<_>>() {
            self.sockets.remove(&socket);
        }
    }

    /// Routes `remote` through `socket` for a dial. Returns false if that socket is closed or there is no room.
    pub fn connect(&mut self, socket: u16, remote: SocketAddr) -> bool {
        let open = socket == LISTENER || self.sockets.contains_key(&socket);
        open && self.routes.set(socket, remote)
    }

    /// The socket that packets to `remote` leave from; `None` for the listener.
    #[must_use]
    pub fn towards(&self, remote: SocketAddr) -> Option<&S> {
        self.sockets.get(&self.routes.socket(remote))
    }

    /// Tries `read` on each socket until one yields a value. The next call starts after that socket, so that none
    /// starves.
    pub fn read<T>(&mut self, mut read: impl FnMut(&S) -> Option<T>) -> Option<(u16, T)> {
        let first = self.sockets.range(self.turn..);
        let mut all = first.chain(self.sockets.range(..self.turn));
        let (socket, found) = all.find_map(|(socket, io)| Some((*socket, read(io)?)))?;
        self.turn = socket + 1;
        Some((socket, found))
    }

    /// Closes the sockets that have had neither a check nor a link for ten sweeps.
    pub fn sweep(&mut self) {
        self.routes.sweep();
        let routed = self.routes.routed_sockets();
        let used: BTreeSet<u16> = routed.chain(self.routes.checking_sockets()).collect();
        self.sockets.retain(|socket, _| used.contains(socket));
        self.exhausted = false;
    }
}

/// Whether this process can bind one of `ports` at the IP address of `listener`. Nothing is sent.
#[must_use]
pub fn can_bind(listener: SocketAddr, ports: RangeInclusive<u16>) -> bool {
    bind_within(listener, ports, UdpSocket::bind).is_some()
}

/// Binds the highest free port: fewer services are registered at the top of the low ports.
fn bind_within<S>(
    mut addr: SocketAddr,
    ports: RangeInclusive<u16>,
    mut bind: impl FnMut(SocketAddr) -> io::Result<S>,
) -> Option<S> {
    for port in ports.rev() {
        addr.set_port(port);
        match bind(addr) {
            Err(error) if error.kind() == ErrorKind::AddrInUse => {}
            bound => return bound.ok(),
        }
    }
    None
}
