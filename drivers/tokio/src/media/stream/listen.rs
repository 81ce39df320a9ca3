//! Accepts connections, within limits. Spec NLK-37.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use tokio::net::{TcpListener, TcpSocket};
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;
use tom_quinn::Browsers;

use super::connection::{Connection, Ends, HANDSHAKE};
use super::wire::{self, Wire};
use super::{Note, Shared};
use crate::lock::lock;
use crate::media::TransportKind;

/// Accepted connections on all listeners: half of the usual limit on open files.
pub(super) const MAX_CONNECTIONS: usize = 512;
/// Those from one IPv4 address or one IPv6 /64. A whole class may sit behind one NAT.
pub(super) const MAX_PER_SOURCE: usize = 64;
/// The pause after `accept` has failed, probably for lack of file descriptors.
const PAUSE: Duration = Duration::from_millis(100);

/// Counts as one connection until it is dropped.
pub(super) type Permit = Arc<IpAddr>;

/// The sources of the accepted connections.
#[derive(Debug, Default)]
pub(super) struct Quota(Mutex<Vec<Weak<IpAddr>>>);

impl Quota {
    pub(super) fn admit(&self, from: IpAddr) -> Option<Permit> {
        let source = Arc::new(match from.to_canonical() {
            IpAddr::V6(ip) => Ipv6Addr::from_bits(ip.to_bits() >> 64 << 64).into(),
            ip @ IpAddr::V4(_) => ip,
        });
        let mut all = lock(&self.0);
        all.retain(|permit| permit.strong_count() > 0);
        let same = all
            .iter()
            .filter_map(Weak::upgrade)
            .filter(|it| *it == source);
        // All clients of a reverse proxy on this machine have one source.
        let is_proxy = from.to_canonical().is_loopback();
        if all.len() >= MAX_CONNECTIONS || !is_proxy && same.count() >= MAX_PER_SOURCE {
            return None;
        }
        all.push(Arc::downgrade(&source));
        Some(source)
    }
}

/// `[::]` serves IPv4 too, or IPv4 alone on a system without IPv6.
pub(super) fn bind(addr: SocketAddr) -> io::Result<TcpListener> {
    let socket = if addr.is_ipv4() {
        TcpSocket::new_v4()?
    } else if let Ok(socket) = TcpSocket::new_v6() {
        let _not_everywhere = socket2::SockRef::from(&socket).set_only_v6(false);
        socket
    } else if addr.ip().is_unspecified() {
        return bind((Ipv4Addr::UNSPECIFIED, addr.port()).into());
    } else {
        return Err(ErrorKind::AddrNotAvailable.into());
    };
    // A restart must not wait for old connections. On Windows the option would let others take the port.
    socket.set_reuseaddr(cfg!(unix))?;
    socket.bind(addr)?;
    socket.listen(128)
}

pub(super) async fn run(shared: Arc<Shared>, listener: TcpListener, tls: TlsAcceptor) {
    let mut handshakes = JoinSet::new();
    loop {
        let Ok((tcp, mut from)) = listener.accept().await else {
            tokio::time::sleep(PAUSE).await;
            continue;
        };
        from.set_ip(from.ip().to_canonical());
        if let Some(from) = shared.translator.inbound(from) {
            let tls = tls.clone();
            answer(&shared, &mut handshakes, from, async move {
                let ends = Ends::prepare(&tcp, from)?;
                Ok((wire::accept(tcp, &tls).await?, ends))
            });
        }
    }
}

/// The same for the browsers that reach QUIC's port. Spec WEB-1.
pub(super) async fn run_for_browsers(shared: Arc<Shared>, mut browsers: Browsers) {
    let mut handshakes = JoinSet::new();
    while let Some(browser) = browsers.next().await {
        let ip = browser.local_ip().unwrap_or(Ipv4Addr::UNSPECIFIED.into());
        let (local, remote) = ((ip.to_canonical(), 0).into(), browser.remote());
        answer(&shared, &mut handshakes, remote, async move {
            let wire = wire::of_browser(browser.accept().await?);
            Ok(((wire, TransportKind::WebTransport), Ends { local, remote }))
        });
    }
}

fn answer(
    shared: &Arc<Shared>,
    handshakes: &mut JoinSet<()>,
    from: SocketAddr,
    framing: impl Future<Output = io::Result<((Wire, TransportKind), Ends)>> + Send + 'static,
) {
    while handshakes.try_join_next().is_some() {}
    let (Some(permit), shared) = (shared.quota.admit(from.ip()), shared.clone()) else {
        return;
    };
    handshakes.spawn(async move {
        let handshake = async {
            let (wire, ends) = framing.await?;
            Connection::handshake(shared.local.clone(), None, wire, ends).await
        };
        let ended = tokio::time::timeout(HANDSHAKE, handshake).await;
        match ended.unwrap_or_else(|late| Err(late.into())) {
            Ok(connection) => shared.notes.send(Note::Accepted(connection, permit)).await,
            Err(why) => tracing::debug!(%from, %why, "no handshake on a connection"),
        }
    });
}
