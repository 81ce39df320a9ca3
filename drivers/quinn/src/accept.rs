//! Incoming handshakes, a bounded number at a time.

use std::net::{IpAddr, Ipv6Addr};
use std::sync::{Arc, Weak};

use quinn::{Incoming, VarInt};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::error::code;
use crate::transport::Shared;
use crate::{ALPN, browsers, early, moved, tls};

/// The sources of the running handshakes whose address is validated: IPv4 addresses, and IPv6 /64s.
#[derive(Default)]
struct Sources(Vec<Weak<IpAddr>>);

impl Sources {
    /// Counts a handshake until the result is dropped, unless its source has `share` of them. Spec QLK-11.
    fn admit(&mut self, from: IpAddr, share: usize) -> Option<Arc<IpAddr>> {
        let source = Arc::new(match from.to_canonical() {
            IpAddr::V6(ip) => Ipv6Addr::from_bits(ip.to_bits() >> 64 << 64).into(),
            ip @ IpAddr::V4(_) => ip,
        });
        self.0.retain(|running| running.strong_count() > 0);
        let running = self.0.iter().filter_map(Weak::upgrade);
        if running.filter(|other| *other == source).count() >= share {
            return None;
        }
        self.0.push(Arc::downgrade(&source));
        Some(source)
    }
}

/// What a running handshake holds.
struct Permit {
    _room: OwnedSemaphorePermit,
    _share: Option<Arc<IpAddr>>,
}

/// Accepts links until the endpoint closes.
pub(crate) async fn run(shared: Arc<Shared>) {
    let room = Arc::new(Semaphore::new(shared.config.max_handshakes));
    let relaxed = shared.config.max_handshakes.div_ceil(2);
    let share = shared.config.max_handshakes.div_ceil(4);
    let mut sources = Sources::default();
    while let Some(incoming) = shared.endpoint.accept().await {
        let Ok(permit) = room.clone().try_acquire_owned() else {
            shared.counters.turned_away.add(1);
            incoming.refuse();
            continue;
        };
        // Under load a peer must show that it receives at its address before it costs more
        // than a packet.
        if room.available_permits() < relaxed
            && incoming.may_retry()
            && !incoming.remote_address_validated()
        {
            shared.counters.retried.add(1);
            let _ = incoming.retry();
            continue;
        }
        // An address that is not validated may be forged, so it must not use up its owner's share.
        let mut counted = None;
        if incoming.remote_address_validated() {
            counted = sources.admit(incoming.remote_address().ip(), share);
            if counted.is_none() {
                // A class behind one NAT dials again by itself if it gets no answer.
                shared.counters.turned_away.add(1);
                incoming.ignore();
                continue;
            }
        }
        let permit = Permit {
            _room: permit,
            _share: counted,
        };
        tokio::spawn(handshake(shared.clone(), incoming, permit));
    }
}

async fn handshake(shared: Arc<Shared>, incoming: Incoming, permit: Permit) {
    let (limit, from) = (shared.config.dial_timeout, incoming.remote_address());
    let mut done = match incoming.accept() {
        Ok(connecting) => {
            match tokio::time::timeout(limit, early::accept(&shared, connecting)).await {
                Ok(Ok(done)) => done,
                Ok(Err(_)) | Err(_) => return shared.counters.handshakes_failed.add(1),
            }
        }
        Err(_) => return shared.counters.handshakes_failed.add(1),
    };
    drop(permit);
    let (connection, unread) = (&done.connection, done.unread.take());
    if browsers::take(&shared, connection, from) {
        return;
    }
    let peer = tls::proved_identity(connection).filter(|_| tls::speaks(connection, ALPN));
    let Some(peer) = peer else {
        connection.close(VarInt::from_u32(code::VIOLATION), b"no identity was proved");
        return shared.counters.handshakes_failed.add(1);
    };
    match shared.enter(&done, peer, false) {
        Ok(link) => {
            shared.counters.accepted.add(1);
            moved::there(&shared, &link);
            shared.start_with(link, unread);
        }
        Err(_) => shared.counters.turned_away.add(1),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // Covers: QLK-11
    #[test]
    fn one_source_gets_only_its_share_of_the_handshakes() {
        let mut sources = Sources::default();
        let mut admit = |ip: &str| sources.admit(ip.parse().expect("an address"), 2);
        let running = [admit("2001:db8::1"), admit("2001:db8::2")];
        assert!(running.iter().all(Option::is_some));
        assert!(admit("2001:db8::3").is_none());
        assert!(admit("2001:db8:0:1::3").is_some());
        assert!(admit("192.0.2.1").is_some());
        drop(running);
        assert!(admit("2001:db8::3").is_some());
    }
}
