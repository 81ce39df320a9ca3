//! Which socket leads to which remote address.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use crate::LISTENER;

/// The sweeps that an unused entry survives.
pub(crate) const LIFE: u8 = 10;
/// Checks remembered. A new one displaces another.
pub(crate) const MAX_CHECKS: usize = 8_192;
/// Remote addresses on extra sockets. Further ones are refused.
pub(crate) const MAX_ROUTES: usize = 1_024;

#[derive(Debug)]
struct Route {
    socket: u16,
    age: u8,
    /// A link uses it. A packet with a forged source must not move it to the listener.
    held: bool,
}

/// The socket for each remote address. It is [`LISTENER`] unless a punch has found another.
#[derive(Debug, Default)]
pub struct Routes {
    /// The age of the last check from an extra socket to an address.
    checks: BTreeMap<(u16, SocketAddr), u8>,
    routes: BTreeMap<SocketAddr, Route>,
}

impl Routes {
    /// The socket that packets to `remote` leave from.
    #[must_use]
    pub fn socket(&self, remote: SocketAddr) -> u16 {
        self.routes.get(&remote).map_or(LISTENER, |it| it.socket)
    }

    /// Notes that `socket` has sent a check, so that a handshake from `remote` is expected there.
    pub fn checked(&mut self, socket: u16, remote: SocketAddr) {
        if socket != LISTENER {
            if self.checks.len() >= MAX_CHECKS && !self.checks.contains_key(&(socket, remote)) {
                self.checks.pop_first();
            }
            self.checks.insert((socket, remote), 0);
        } else if let Some(route) = self.routes.get_mut(&remote) {
            route.held = false;
        }
    }

    /// Routes `remote` through `socket`. Returns false if the table is full.
    pub fn set(&mut self, socket: u16, remote: SocketAddr) -> bool {
        if socket == LISTENER {
            self.routes.remove(&remote);
            return true;
        }
        let room = self.routes.len() < MAX_ROUTES || self.routes.contains_key(&remote);
        if room {
            let (age, held) = (0, false);
            self.routes.insert(remote, Route { socket, age, held });
        }
        room
    }

    /// Whether to accept a link's packet that has arrived on `socket`. If so, answers leave from there.
    pub fn admit(&mut self, socket: u16, remote: SocketAddr) -> bool {
        let expected = match self.routes.get(&remote) {
            Some(route) if route.socket == socket => return true,
            None if socket == LISTENER => return true,
            Some(route) if socket == LISTENER => !route.held,
            Some(_) | None => self.checks.contains_key(&(socket, remote)),
        };
        expected && self.set(socket, remote)
    }

    /// Keeps the route to `remote` for ten more sweeps, because a link uses it.
    pub fn hold(&mut self, remote: SocketAddr) {
        if let Some(route) = self.routes.get_mut(&remote) {
            (route.age, route.held) = (0, true);
        }
    }

    /// Forgets checks and routes that have been unused for ten sweeps.
    pub fn sweep(&mut self) {
        let survives = |age: &mut u8| {
            *age += 1;
            *age <= LIFE
        };
        self.checks.retain(|_, age| survives(age));
        self.routes.retain(|_, route| {
            // The holder's timer may be out of step with the sweeps.
            route.held &= route.age <= 1;
            survives(&mut route.age)
        });
    }

    pub(crate) fn routed_sockets(&self) -> impl Iterator<Item = u16> {
        self.routes.values().map(|route| route.socket)
    }

    pub(crate) fn checking_sockets(&self) -> impl Iterator<Item = u16> {
        self.checks.keys().map(|(socket, _)| *socket)
    }
}
