//! Handles address changes of this machine or a peer. Broken links end before the idle timeout, and the
//! others continue from the new address.
//!
//! QUIC lets only the dialling side migrate. A link that was accepted at a lost address cannot continue. The
//! peer would redial that address in vain, so this side must dial.

use std::io;
use std::net::{IpAddr, UdpSocket};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::Instant;

use crate::link::Link;
use crate::transport::Shared;

/// Time for broken links to try their last packets. The system rejects those, which makes quinn-udp turn off
/// segmentation. That should hit the old socket, not its replacement.
const LAST_WORDS: Duration = Duration::from_millis(50);

/// A peer can feign that this node has moved, so links are checked for that at most this often.
const BETWEEN_CHECKS: Duration = Duration::from_secs(5);

/// Signs that this node's outside address has changed. The machine's own addresses do not show that.
#[derive(Debug, Default)]
pub(crate) struct Moves {
    /// Notified when a link has stopped answering.
    pub(crate) suspected: Notify,
    checked: Mutex<Option<Instant>>,
}

/// Checks all links after a peer has seen this node at a new address.
pub(crate) fn outside(shared: &Shared) {
    let mut checked = shared
        .moves
        .checked
        .lock()
        .unwrap_or_else(PoisonError::into_inner);
    if checked.is_some_and(|at| at.elapsed() < BETWEEN_CHECKS) {
        return;
    }
    *checked = Some(Instant::now());
    for link in shared.registry().all() {
        tokio::spawn(async move { link.doubt().await });
    }
}

/// Migrates to this machine's current addresses.
pub(crate) async fn here(shared: Arc<Shared>) {
    let links = shared.registry().all();
    for link in links
        .iter()
        .filter(|link| link.local_ip().is_some_and(is_gone))
    {
        link.give_up();
    }
    // Quinn 0.11 panics if a connection finds a stateless reset and then the rebind in its queue: it reports a new
    // reset token for a connection that has drained. So all queues run empty first.
    let pause = shared.sockets.pause_reading();
    tokio::time::sleep(LAST_WORDS).await;
    // The same port through a new handle: every link then shows itself from where it is now, under
    // a connection id that does not tell it is the same.
    let again = shared.sockets.merged();
    let _the_old_one_still_works = again.and_then(|socket| shared.endpoint.rebind_abstract(socket));
    drop(pause);
    shared.network.notify_waiters();
    for link in links {
        tokio::spawn(async move { link.doubt().await });
    }
}

/// Checks a peer's other links after it has connected from a new address.
pub(crate) fn there(shared: &Shared, newest: &Link) {
    let at = newest.remote();
    for link in shared.registry().all() {
        if link.peer == newest.peer && link.remote() != at {
            tokio::spawn(async move { link.doubt().await });
        }
    }
}

/// Whether this machine has an address, tested by binding to it.
pub(crate) fn is_own(ip: IpAddr) -> bool {
    UdpSocket::bind((ip, 0)).is_ok()
}

/// Whether this machine has lost an address, tested by binding to it.
fn is_gone(ip: IpAddr) -> bool {
    let bound = UdpSocket::bind((ip.to_canonical(), 0));
    bound.is_err_and(|error| error.kind() == io::ErrorKind::AddrNotAvailable)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_gone_when_this_machine_does_not_have_it() {
        assert!(!is_gone("127.0.0.1".parse().unwrap()));
        assert!(!is_gone("::ffff:127.0.0.1".parse().unwrap()));
        // Of a range for documentation: no machine has it.
        assert!(is_gone("192.0.2.1".parse().unwrap()));
    }
}
