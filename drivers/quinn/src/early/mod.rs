//! Early data: what a resumed connection carries before its handshake ends. Spec: link-quic, "Early data".

mod tickets;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use quinn::{Connecting, Connection, ConnectionError};

use crate::event::{Event, LinkId};
use crate::keys::PeerId;
use crate::link::{path_mtu, remote};
use crate::tls;
use crate::transport::{Shared, Transport};

pub(crate) use tickets::Tickets;

/// Datagrams reported before the handshake ends. Further ones are dropped, and their sender repeats them (QLK-10).
const DATAGRAMS: usize = 16;

/// A link whose handshake is still in progress. Nothing proves yet that the peer is there.
///
/// With [`Options::early_data`](crate::Options::early_data), two events may come before a link's `Up`:
/// [`Event::Writable`] at the end that dials, and [`Event::Received`] at the other. If the handshake fails,
/// neither `Up` nor `Down` follows.
///
/// Early data may be rejected or lost, or held back by an attacker and delivered later. Send and use only
/// what is idempotent, and send it again after `Up`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Early {
    /// The identity that was proved in the session being resumed.
    pub peer: PeerId,
    /// Whether this side dialled.
    pub dialed: bool,
    /// The longest early datagram, in bytes.
    pub mtu: u32,
    /// Where the peer seems to be.
    pub remote: SocketAddr,
}

/// The early links. Each belongs to a running handshake, so `max_dials` and `max_handshakes` bound them.
#[derive(Default)]
pub(crate) struct Unproven(Mutex<BTreeMap<LinkId, (Early, Connection)>>);

impl Unproven {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<LinkId, (Early, Connection)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Transport {
    /// Describes a link whose handshake is still in progress. `None` for any other link.
    pub fn early(&self, link: LinkId) -> Option<Early> {
        self.shared.unproven.lock().get(&link).map(|it| it.0)
    }

    /// Sends a datagram on an early link, best effort. Does nothing once the handshake has ended.
    pub fn send_early(&self, link: LinkId, bytes: &[u8]) {
        if let Some((_, connection)) = self.shared.unproven.lock().get(&link) {
            let _sent_again_after_up = connection.send_datagram(Bytes::copy_from_slice(bytes));
        }
    }
}

/// A connection whose handshake has ended.
pub(crate) struct Established {
    pub(crate) connection: Connection,
    /// The number that it had as an early link.
    pub(crate) number: Option<LinkId>,
    /// A datagram that was read just as the handshake ended. It belongs after `Up`.
    pub(crate) unread: Option<Bytes>,
}

impl From<Connection> for Established {
    fn from(connection: Connection) -> Self {
        Self {
            connection,
            number: None,
            unread: None,
        }
    }
}

/// Lists an early link until its handshake ends or is cancelled.
struct Listed<'a> {
    shared: &'a Shared,
    link: LinkId,
}

impl<'a> Listed<'a> {
    fn new(shared: &'a Shared, connection: &Connection, peer: PeerId) -> Self {
        let link = shared.registry_mut().number();
        let early = Early {
            peer,
            dialed: connection.side().is_client(),
            mtu: path_mtu(connection),
            remote: remote(connection),
        };
        shared
            .unproven
            .lock()
            .insert(link, (early, connection.clone()));
        Self { shared, link }
    }
}

impl Drop for Listed<'_> {
    fn drop(&mut self) {
        self.shared.unproven.lock().remove(&self.link);
    }
}

/// Runs the dialler's handshake, and offers an early link if it has a ticket.
pub(crate) async fn dial(
    shared: &Shared,
    connecting: Connecting,
    peer: PeerId,
) -> Result<Established, ConnectionError> {
    let (connection, ended) = match connecting.into_0rtt() {
        Ok(early) => early,
        Err(connecting) => return connecting.await.map(Established::from),
    };
    let listed = Listed::new(shared, &connection, peer);
    let _ = shared
        .inbox
        .push(Event::Writable { link: listed.link })
        .await;
    ended.await;
    conclude(connection, Some(listed.link), None)
}

/// Runs the listener's handshake, and reports early data meanwhile.
pub(crate) async fn accept(
    shared: &Shared,
    connecting: Connecting,
) -> Result<Established, ConnectionError> {
    let (connection, mut ended) = match connecting.into_0rtt() {
        Ok(early) => early,
        Err(connecting) => return connecting.await.map(Established::from),
    };
    let (mut listed, mut count) = (None, 0);
    let unread = loop {
        let bytes = tokio::select! {
            biased;
            _ = &mut ended => break None,
            Ok(bytes) = connection.read_datagram() => bytes,
        };
        if is_complete(&connection) {
            break Some(bytes);
        }
        // Read on, or quinn would buffer megabytes for a handshake that never ends. Spec QLK-11.
        if count == DATAGRAMS {
            continue;
        }
        count += 1;
        // The ticket holds the identity.
        if let Some(peer) = tls::proved_identity(&connection) {
            let link = listed
                .get_or_insert_with(|| Listed::new(shared, &connection, peer))
                .link;
            let _ = shared.inbox.push(Event::Received { link, bytes }).await;
        }
    };
    conclude(connection, listed.map(|it| it.link), unread)
}

/// Tells success from failure, which end quinn's wait in the same way. Spec QLK-9.
fn conclude(
    connection: Connection,
    number: Option<LinkId>,
    unread: Option<Bytes>,
) -> Result<Established, ConnectionError> {
    if !is_complete(&connection) {
        return Err(connection
            .close_reason()
            .unwrap_or(ConnectionError::LocallyClosed));
    }
    Ok(Established {
        connection,
        number,
        unread,
    })
}

/// Whether the peer's Finished was verified. Only then does rustls export keys.
fn is_complete(connection: &Connection) -> bool {
    connection
        .export_keying_material(&mut [0], b"EXPORTER-tom", b"")
        .is_ok()
}
