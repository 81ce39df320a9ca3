//! Settings for links over TCP and WebSocket.

use std::net::SocketAddr;

use tom_host::{Identity, Translator};

use super::Builder;
use crate::error::Error;
use crate::media::{HTTPS, Streams, TcpFallback};

#[derive(Clone, Debug, Default)]
pub(super) struct TcpSettings {
    offer: bool,
    pub(super) listen: Vec<SocketAddr>,
    pub(super) fallback: TcpFallback,
}

impl Builder {
    /// Whether to accept links over TCP and WebSocket, for nodes whose network blocks UDP. The node listens where
    /// they will try: at the number of its UDP port, and at 443. If it cannot have 443, it logs a warning and runs
    /// without. Default: no.
    #[must_use]
    pub fn offer_tcp(mut self, offer: bool) -> Self {
        self.tcp.offer = offer;
        self
    }

    /// Like [`Builder::offer_tcp`], but at this address, for example one to which port 443 is forwarded. Can be
    /// repeated.
    #[must_use]
    pub fn listen_tcp(mut self, addr: SocketAddr) -> Self {
        self.tcp.listen.push(addr);
        self
    }

    /// Where to try TCP and WebSocket when UDP gets no answer for half a second. The node returns to UDP once that
    /// works. Default: [`TcpFallback::Public`].
    #[must_use]
    pub fn tcp_fallback(mut self, fallback: TcpFallback) -> Self {
        self.tcp.fallback = fallback;
        self
    }
}

impl TcpSettings {
    pub(super) fn listens(&self) -> bool {
        self.offer || !self.listen.is_empty()
    }

    /// The streams of a node without QUIC, which neither listen nor dial directly.
    pub(super) fn idle(
        &self,
        identity: &Identity,
        translator: &Translator,
    ) -> Result<Streams, Error> {
        if self.listens() {
            return Err(Error::Settings("a node without QUIC offers no TCP".into()));
        }
        Streams::new(identity, TcpFallback::Off, translator)
    }

    /// Opens the listeners. `udp` is where QUIC listens.
    pub(super) fn open(
        &self,
        identity: &Identity,
        udp: SocketAddr,
        translator: &Translator,
    ) -> Result<Streams, Error> {
        let mut streams = Streams::new(identity, self.fallback, translator)?;
        let mut listen = |addr| {
            streams
                .listen(addr)
                .map_err(|source| Error::BindTcp { addr, source })
        };
        for addr in &self.listen {
            listen(*addr)?;
        }
        if self.offer {
            listen(udp)?;
            let mut https = udp;
            https.set_port(HTTPS);
            if let Err(error) = listen(https) {
                tracing::warn!(
                    "{error}. Until then, networks that admit only port 443 cannot reach this node"
                );
            }
        }
        Ok(streams)
    }
}
