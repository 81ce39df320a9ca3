//! One dial: ports and framings race, and the first to prove the peer's key wins.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use futures_util::stream::{FuturesUnordered, StreamExt};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tom_core::identity::PublicKey;

use super::connection::{Connection, Ends, HANDSHAKE};
use super::{HTTPS, Shared, TcpFallback, wire};
use crate::media::TransportKind;

/// TCP addresses tried in one dial.
pub(super) const MAX_TARGETS: usize = 6;
/// The head start of an address over the next one.
const NEXT_TARGET: Duration = Duration::from_millis(150);
/// The head start of a framing over the next one.
const NEXT_FRAMING: Duration = Duration::from_millis(350);
const FRAMINGS: [TransportKind; 3] = [
    TransportKind::Tcp,
    TransportKind::SecureWebSocket,
    TransportKind::WebSocket,
];

/// A TCP address to try, and the candidate that it was derived from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Target {
    pub(super) tcp: SocketAddr,
    pub(super) udp: SocketAddr,
}

/// A candidate is only a claim. It must not lead to a third party's mail or SSH server.
pub(super) const fn is_harmless(port: u16) -> bool {
    matches!(port, 80 | HTTPS | 1024..)
}

/// Where to try TCP. `own` lists this machine's addresses: no firewall stands before them.
pub(super) fn targets(
    scope: TcpFallback,
    candidates: &[SocketAddr],
    own: &[IpAddr],
) -> Vec<Target> {
    let mut targets: Vec<Target> = Vec::new();
    for &udp in candidates.iter().filter(|udp| scope.covers(**udp)) {
        let ip = udp.ip().to_canonical();
        let here = ip.is_loopback() || own.contains(&ip);
        let harmless = is_harmless(udp.port());
        let same = (harmless && (!here || scope == TcpFallback::Any)).then_some(udp.port());
        for port in same.into_iter().chain((!here).then_some(HTTPS)) {
            let mut tcp = udp;
            tcp.set_port(port);
            if targets.len() < MAX_TARGETS && targets.iter().all(|it| it.tcp != tcp) {
                targets.push(Target { tcp, udp });
            }
        }
    }
    targets
}

/// Returns the connection and the candidate that led to it.
pub(super) async fn run(
    shared: &Shared,
    peer: PublicKey,
    targets: Vec<Target>,
    hosts: &[(SocketAddr, String)],
) -> io::Result<(Box<Connection>, SocketAddr)> {
    let attempt = |Target { tcp, udp }| async move {
        let host = hosts.iter().find(|(addr, _)| addr.ip() == udp.ip());
        let host = host.map(|(_, host)| host.as_str());
        let route = shared.translator.outbound(tcp);
        let to = route.ok_or(ErrorKind::NetworkUnreachable)?;
        let connect = || TcpStream::connect(to);
        let connection = link_at(shared, peer, tcp, host, connect, NEXT_FRAMING).await?;
        Ok((connection, udp))
    };
    let attempts = targets.into_iter().map(attempt);
    timeout(HANDSHAKE, race(attempts, NEXT_TARGET)).await?
}

/// A port that does not answer costs one connection. Only an open one is tried with each framing.
pub(super) async fn link_at<F: Future<Output = io::Result<TcpStream>>>(
    shared: &Shared,
    peer: PublicKey,
    remote: SocketAddr,
    host: Option<&str>,
    connect: impl Fn() -> F + Copy,
    stagger: Duration,
) -> io::Result<Box<Connection>> {
    let mut first = Some(connect().await?);
    let attempts = FRAMINGS.into_iter().map(|kind| {
        let open = first.take();
        async move {
            let tcp = match open {
                Some(tcp) => tcp,
                None => connect().await?,
            };
            let ends = Ends::prepare(&tcp, remote)?;
            let wire = wire::open(tcp, remote, host, kind).await?;
            Connection::handshake(shared.local.clone(), Some(peer), (wire, kind), ends).await
        }
    });
    race(attempts, stagger).await
}

/// Starts the next attempt after each `stagger` or failure, as in RFC 8305. Returns the first success.
pub(super) async fn race<T>(
    mut waiting: impl Iterator<Item = impl Future<Output = io::Result<T>>>,
    stagger: Duration,
) -> io::Result<T> {
    let mut running = FuturesUnordered::new();
    let mut last = ErrorKind::AddrNotAvailable.into();
    loop {
        running.extend(waiting.next());
        match timeout(stagger, running.next()).await {
            Ok(Some(Ok(won))) => return Ok(won),
            Ok(Some(Err(why))) => last = why,
            Ok(None) => return Err(last),
            Err(_elapsed) => {}
        }
    }
}
