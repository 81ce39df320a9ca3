//! Sends checks, and closes extra sockets. Spec: traversal.

use std::net::SocketAddr;

use async_io::Async;
use tom_core::api::SocketId;
use tom_core::time::Span;
use tom_udp::{ANY_PORT, LISTENER};

use super::Driver;
use crate::socket::Socket;

const SWEEP: Span = Span::from_secs(tom_udp::SWEEP.as_secs());

impl Driver {
    pub(super) fn check(&mut self, socket: SocketId, remote: SocketAddr, bytes: &[u8]) {
        let to = self.nat64.on_wire(remote);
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

    pub(super) fn sweep_if_due(&mut self) {
        if self.sweep_due.is_none_or(|due| due > self.now) {
            return;
        }
        for (_, link) in self.engine.links() {
            self.extras.routes.hold(link.remote);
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
            a.check(socket, remote, bytes);
        }
        a.extras.connect(2, remote);
        a.engine.keep(a.now, b.engine.address(), &[remote]).unwrap();
        let limit = clock::now().plus(Span::from_secs(60));
        while a.engine.links().count() + b.engine.links().count() < 2 {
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
        assert!(b.engine.links().all(|(_, link)| link.remote == hole));
        assert_eq!(a.extras.len(), 1);
    }

    #[test]
    fn a_node_with_given_addresses_does_not_punch() {
        let punches = |options| bound(options).engine.core().settings().traversal.is_some();
        assert!(punches(Options::default()));
        assert!(!punches(Options::default().advertise(Some(Vec::new()))));
    }
}
