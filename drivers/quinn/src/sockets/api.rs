//! The transport's methods for hole punching and NAT64.

use std::net::{IpAddr, SocketAddr};
use std::ops::RangeInclusive;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll};

use quinn::udp::Transmit;
use tom_udp::{LISTENER, SWEEP};

use super::udp::{self, Extra};
use super::{Bare, Translator, canonical};
use crate::dial;
use crate::keys::PeerId;
use crate::transport::{Shared, Transport};

/// # Hole punching
///
/// Sockets have numbers. 0 is the listener, and 1 to 258 are extra sockets. An extra socket accepts links only
/// from addresses that it has sent a check to. It closes 10 s after its last check or link.
impl Transport {
    /// Diverts the datagrams that `filter` recognises away from QUIC, to [`take_bare`](Self::take_bare). The queue
    /// holds 1,024 datagrams of up to 2,048 bytes each. Only the first call has an effect.
    pub fn divert(&self, filter: fn(&[u8]) -> bool) {
        let _already_set = self.shared.sockets.diverted.filter.set(filter);
    }

    /// Waits until [`take_bare`](Self::take_bare) has a datagram to return. Safe to cancel.
    pub async fn bare_ready(&self) {
        let diverted = &self.shared.sockets.diverted;
        while diverted.waiting().is_empty() {
            diverted.arrived.notified().await;
        }
    }

    /// The same for one task that polls.
    #[doc(hidden)]
    pub fn poll_bare_ready(&self, cx: &Context<'_>) -> Poll<()> {
        let diverted = &self.shared.sockets.diverted;
        diverted.poller.register(cx.waker());
        if diverted.waiting().is_empty() {
            Poll::Pending
        } else {
            Poll::Ready(())
        }
    }

    /// The oldest diverted datagram.
    pub fn take_bare(&self) -> Option<Bare> {
        self.shared.sockets.diverted.waiting().pop_front()
    }

    /// Sends a connectivity check from a socket. A new extra socket is bound to one of `ports`; `0..=0` means any.
    /// If the system refuses the socket or the packet, the check is lost.
    pub fn check(&self, socket: u16, ports: RangeInclusive<u16>, remote: SocketAddr, bytes: &[u8]) {
        let (sockets, remote) = (&self.shared.sockets, canonical(remote));
        let Some(destination) = sockets.outbound(remote) else {
            return;
        };
        if socket == LISTENER {
            sockets.extras().routes.checked(socket, remote);
            let _lost = sockets.listener.send_to(bytes, destination);
            return;
        }
        let _inside = self.runtime.enter();
        let mut extras = sockets.extras();
        let bind = |addr| Extra::bind(addr, &self.shared.config);
        let Some(extra) = extras.for_check(socket, ports, remote, bind) else {
            return;
        };
        extra.send(&single(destination, None, bytes));
        if !sockets.has_extras.swap(true, Ordering::AcqRel) {
            tokio::spawn(sweep(Arc::downgrade(&self.shared)));
        }
        sockets.reader.wake();
    }

    /// Dials `peer` from a socket whose check got through. From now on all packets to `remote` leave from there.
    ///
    /// Success is [`Event::Up`](crate::Event::Up). A failure is not reported.
    pub fn connect(&self, peer: PeerId, socket: u16, remote: SocketAddr) {
        let shared = self.shared.clone();
        if !shared.sockets.extras().connect(socket, canonical(remote)) {
            return;
        }
        let Ok(permit) = shared.dials.clone().try_acquire_owned() else {
            return;
        };
        self.runtime.spawn(async move {
            if let Ok(link) = dial::establish(&shared, peer, &[remote]).await {
                shared.start(link);
            }
            drop(permit);
        });
    }

    /// The number of extra sockets that are open.
    pub fn extra_sockets(&self) -> usize {
        self.shared.sockets.extras().len()
    }
}

/// # Another link protocol on the same sockets
impl Transport {
    /// Whether a diverted packet of another link protocol may use the socket on which it arrived. If so, replies are
    /// sent from that socket.
    pub fn admit(&self, bare: &Bare) -> bool {
        self.shared
            .sockets
            .extras()
            .routes
            .admit(bare.socket, bare.remote)
    }

    /// Sends a datagram outside QUIC, from the socket that leads to `remote`. It is lost if that socket is full.
    pub fn send_bare(&self, remote: SocketAddr, local: Option<IpAddr>, bytes: &[u8]) {
        let (sockets, remote) = (&self.shared.sockets, canonical(remote));
        let Some(destination) = sockets.outbound(remote) else {
            return;
        };
        let transmit = single(destination, local, bytes);
        match sockets.extras().towards(remote) {
            Some(extra) => extra.send(&transmit),
            None => udp::send(&(&sockets.listener).into(), &sockets.state, &transmit),
        }
    }

    /// Keeps open the socket that leads to `remote`. Call it every second for each link that is not QUIC.
    pub fn hold(&self, remote: SocketAddr) {
        if let Some(mut extras) = self.shared.sockets.extras_if_any() {
            extras.routes.hold(canonical(remote));
        }
    }
}

/// # NAT64
impl Transport {
    /// Passes the addresses of all packets through `translator`. Call it before the first dial; only the first call
    /// has an effect. To translate between the families, the transport must be bound to `[::]`.
    pub fn translate(&self, translator: impl Translator + 'static) {
        let _already_set = self.shared.sockets.translator.set(Box::new(translator));
    }
}

fn single(destination: SocketAddr, src_ip: Option<IpAddr>, contents: &[u8]) -> Transmit<'_> {
    Transmit {
        destination,
        ecn: None,
        contents,
        segment_size: None,
        src_ip,
    }
}

/// Closes unused extra sockets, until none is left.
async fn sweep(shared: Weak<Shared>) {
    loop {
        tokio::time::sleep(SWEEP).await;
        let Some(shared) = shared.upgrade() else {
            return;
        };
        // Before the sockets are locked: a connection that sends takes the two locks in this order.
        let links = shared.registry().all();
        let remotes: Vec<_> = links.iter().map(|link| link.remote()).collect();
        let mut extras = shared.sockets.extras();
        for remote in remotes {
            extras.routes.hold(remote);
        }
        extras.sweep();
        if extras.is_empty() {
            return shared.sockets.has_extras.store(false, Ordering::Release);
        }
    }
}
