//! Sends checks, dials over punched paths, and closes extra sockets. Spec: traversal.

use std::net::SocketAddr;

use async_io::Async;
use tom_core::api::{Check, SocketId};
use tom_core::identity::PublicKey;
use tom_core::time::Span;
use tom_udp::{ANY_PORT, LISTENER};

use super::Driver;
use crate::socket::Socket;

const SWEEP: Span = Span::from_secs(tom_udp::SWEEP.as_secs());

impl Driver {
    pub(super) fn check(&mut self, check: &Check<'_>) {
        let Check {
            socket,
            remote,
            bytes,
        } = *check;
        let to = self.on_wire(remote);
        if socket == SocketId::LISTENER {
            self.extras.routes.checked(LISTENER, remote);
            return self.socket.get_ref().send_bare(to, bytes);
        }
        let ports = if socket.is_low() {
            SocketId::LOW_PORTS
        } else {
            ANY_PORT
        };
        let bind = |addr| Async::new(Socket::bind_to(addr)?);
        if let Some(extra) = self.extras.for_check(socket.0, ports, remote, bind) {
            extra.get_ref().send_bare(to, bytes);
            self.sweep_due.get_or_insert(self.now.plus(SWEEP));
        }
    }

    pub(super) fn connect(&mut self, peer: &PublicKey, socket: SocketId, remote: SocketAddr) {
        if self.links.connect(self.now, peer, remote).is_ok() {
            // The handshake leaves with the next flush.
            self.extras.connect(socket.0, remote);
        }
    }

    pub(super) fn sweep_if_due(&mut self) {
        if self.sweep_due.is_none_or(|due| due > self.now) {
            return;
        }
        for remote in self
            .peers
            .keys()
            .filter_map(|link| self.links.remote(*link))
        {
            self.extras.routes.hold(remote);
        }
        self.extras.sweep();
        self.sweep_due = (!self.extras.is_empty()).then_some(self.now.plus(SWEEP));
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tom_host::clock;

    use super::*;
    use crate::{Identity, Options};

    fn bound(options: Options) -> Driver {
        let options = options.listen(([127, 0, 0, 1], 0).into());
        Driver::bind(Identity::generate().unwrap(), options)
            .unwrap()
            .1
    }

    #[test]
    fn a_link_stays_on_its_extra_socket_while_the_others_close() {
        let [mut a, mut b] = [(); 2].map(|()| bound(Options::default()));
        let (remote, bytes) = (b.socket.get_ref().local(), b"\0ToM.........");
        for socket in [1, 2, 3].map(SocketId) {
            a.check(&Check {
                socket,
                remote,
                bytes,
            });
        }
        a.connect(b.engine.public(), SocketId(2), remote);
        let limit = clock::now().plus(Span::from_secs(60));
        while a.peers.is_empty() || b.peers.is_empty() {
            assert!(clock::now() < limit, "no link");
            a.round();
            b.round();
            std::thread::sleep(Duration::from_millis(1));
        }
        for _ in 0..30 {
            a.now = a.sweep_due.unwrap();
            a.sweep_if_due();
        }
        let hole = a.extras.towards(remote).unwrap().get_ref().local();
        assert!(b.peers.values().all(|(_, seen)| *seen == hole));
        assert_eq!(a.extras.len(), 1);
    }

    #[test]
    fn a_node_with_given_addresses_does_not_punch() {
        let punches = |options| bound(options).engine.settings().traversal.is_some();
        assert!(punches(Options::default()));
        assert!(!punches(Options::default().advertise(Some(Vec::new()))));
    }
}
