//! One dial through a SOCKS5 proxy. Spec: link-noise, "Through a proxy".

mod handshake;

use std::io;
use std::net::SocketAddr;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::net::TcpStream;
use tokio::time::timeout;
use tom_core::identity::PublicKey;
use tom_engine::api::Hex;

use super::connection::Connection;
use super::dial::{MAX_TARGETS, is_harmless, link_at, race};
use super::{HTTPS, Shared};
use crate::bootstrap::BY_NAME;
use crate::lock::lock;
use crate::{AddressKind, Proxy};

/// The time for a whole dial. Tor itself gives up after this long.
const DIAL: Duration = Duration::from_secs(120);
/// The time to reach the proxy itself, and for its greeting.
const REACH_PROXY: Duration = Duration::from_secs(10);
/// The head starts of a target and of a framing over the next. Through Tor one round trip may take seconds.
const NEXT_TARGET: Duration = Duration::from_secs(2);
const NEXT_FRAMING: Duration = Duration::from_secs(5);

/// Where the proxy is asked to connect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Target {
    /// If there is one, only the port of `tcp` counts.
    host: Option<String>,
    tcp: SocketAddr,
    /// The candidate that it was derived from.
    candidate: SocketAddr,
}

/// Host names come first, then public addresses. The engine passes on a private address only if the user has named it.
pub(super) fn targets(candidates: &[SocketAddr], hosts: &[(SocketAddr, String)]) -> Vec<Target> {
    let named = hosts.iter().filter(|(addr, _)| candidates.contains(addr));
    let mut places: Vec<_> = named.map(|(addr, host)| (*addr, Some(host))).collect();
    let mut numeric = candidates.to_vec();
    numeric.retain(|addr| addr.ip() != BY_NAME);
    numeric.sort_by_key(|addr| AddressKind::of(addr.ip()));
    places.extend(numeric.into_iter().map(|addr| (addr, None)));

    let mut targets: Vec<Target> = Vec::new();
    for (candidate, host) in places {
        let is_named = host.is_some();
        let is_public = AddressKind::of(candidate.ip()).is_public();
        let own_port = (is_named || is_harmless(candidate.port())).then_some(candidate.port());
        let https = (is_named || is_public).then_some(HTTPS);
        for port in own_port.into_iter().chain(https) {
            let tcp = SocketAddr::new(candidate.ip().to_canonical(), port);
            let host = host.cloned();
            let is_new = targets
                .iter()
                .all(|other| other.tcp != tcp || other.host != host);
            if is_new && targets.len() < MAX_TARGETS {
                targets.push(Target {
                    host,
                    tcp,
                    candidate,
                });
            }
        }
    }
    targets
}

/// A proxy, and whether it worked when it was last tried.
#[derive(Debug)]
pub(crate) struct Socks {
    pub(crate) proxy: Proxy,
    fails: AtomicBool,
    last_error: Mutex<Option<String>>,
    /// Tor keeps connections with different passwords on different circuits. Spec NLK-54.
    token: Option<String>,
    refuses_token: AtomicBool,
}

impl Socks {
    pub(super) fn new(proxy: Proxy) -> Self {
        Self {
            proxy,
            fails: AtomicBool::new(false),
            last_error: Mutex::default(),
            token: tom_host::random::<16>()
                .ok()
                .map(|bytes| Hex(bytes.into()).to_string()),
            refuses_token: AtomicBool::new(false),
        }
    }

    pub(crate) fn fails(&self) -> bool {
        self.fails.load(Ordering::Relaxed)
    }

    /// Why it has not made the last connection that it was asked for.
    pub(crate) fn last_error(&self) -> Option<String> {
        lock(&self.last_error).clone()
    }

    fn set_last_error(&self, error: Option<&io::Error>) {
        *lock(&self.last_error) = error.map(ToString::to_string);
    }

    /// Returns the connection and the candidate that led to it, or the reason for the user.
    pub(super) async fn dial(
        &self,
        shared: &Shared,
        peer: PublicKey,
        targets: Vec<Target>,
    ) -> Result<(Box<Connection>, SocketAddr), String> {
        let attempt = |target: Target| async move {
            let host = target.host.as_deref();
            let connect = || self.connect(&target);
            let connection = link_at(shared, peer, target.tcp, host, connect, NEXT_FRAMING).await?;
            Ok((connection, target.candidate))
        };
        let raced = timeout(DIAL, race(targets.into_iter().map(attempt), NEXT_TARGET)).await;
        let result = raced.unwrap_or_else(|elapsed| Err(elapsed.into()));
        result.map_err(|why| {
            if self.fails() {
                format!("the proxy {} does not work: {why}", self.proxy)
            } else if why.kind() == io::ErrorKind::ConnectionRefused {
                format!("no link through the proxy: {why}")
            } else {
                format!(
                    "no link through the proxy ({why}); the other node is down, or does not accept TCP as \
                     `tom node --tcp` does"
                )
            }
        })
    }

    async fn connect(&self, target: &Target) -> io::Result<TcpStream> {
        let greeted = timeout(REACH_PROXY, self.greet()).await;
        let silent = |_| Err(io::Error::other("it does not answer as a SOCKS5 proxy"));
        let mut tcp = greeted
            .unwrap_or_else(silent)
            .inspect_err(|why| self.note_failure(why))?;
        self.note_answer();
        let connected = handshake::connect(&mut tcp, target.host.as_deref(), target.tcp).await;
        // The refusal of a port that was only guessed would hide the answer that counts.
        if connected.is_ok() || target.tcp.port() == target.candidate.port() {
            self.set_last_error(connected.as_ref().err());
        }
        connected.map(|()| tcp)
    }

    /// A proxy that checks passwords may still serve those who offer none.
    async fn greet(&self) -> io::Result<TcpStream> {
        loop {
            let is_refused = self.refuses_token.load(Ordering::Relaxed);
            let token = self.token.as_deref().filter(|_| !is_refused);
            let mut tcp = TcpStream::connect(self.proxy.0).await?;
            if handshake::greet(&mut tcp, token).await? {
                return Ok(tcp);
            }
            self.refuses_token.store(true, Ordering::Relaxed);
        }
    }

    fn note_failure(&self, why: &io::Error) {
        self.set_last_error(Some(why));
        if !self.fails.swap(true, Ordering::Relaxed) {
            tracing::warn!(
                "the proxy {} does not work: {why}. Nothing goes around it, and the node goes on trying",
                self.proxy
            );
        }
    }

    fn note_answer(&self) {
        if self.fails.swap(false, Ordering::Relaxed) {
            self.set_last_error(None);
            tracing::warn!("the proxy {} works again", self.proxy);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_come_first_and_no_port_is_guessed_in_the_proxys_network() {
        let named = SocketAddr::new(BY_NAME, 22);
        let mut candidates = ["127.0.0.1:4433", "198.51.100.7:25"]
            .map(|addr| addr.parse().unwrap())
            .to_vec();
        candidates.push(named);
        let hosts = [
            (named, "ann.onion".into()),
            (SocketAddr::new(BY_NAME, 9), "earlier.example".into()),
        ];
        let show = |target: Target| match target.host {
            Some(host) => format!("{host}:{}", target.tcp.port()),
            None => target.tcp.to_string(),
        };
        let shown: Vec<String> = targets(&candidates, &hosts).into_iter().map(show).collect();
        assert_eq!(
            shown,
            [
                "ann.onion:22",
                "ann.onion:443",
                "198.51.100.7:443",
                "127.0.0.1:4433"
            ]
        );
    }
}
