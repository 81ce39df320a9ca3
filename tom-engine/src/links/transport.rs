//! What a link runs over, for reports.

/// A protocol that carries links.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum TransportKind {
    /// QUIC.
    Quic,
    /// Noise over UDP.
    Noise,
    /// Noise over TCP.
    Tcp,
    /// Noise over WebSocket.
    WebSocket,
    /// Noise over WebSocket inside TLS.
    SecureWebSocket,
    /// Noise over WebTransport, which a browser has dialled.
    WebTransport,
    /// Noise over a data channel of WebRTC, between two browsers.
    DataChannel,
    /// A transport that ToM does not know. Its driver authenticates the peer.
    Other,
    /// Noise over a [`Carrier`](crate::Carrier).
    Carrier,
}

impl TransportKind {
    pub(crate) const fn is_udp(self) -> bool {
        matches!(self, Self::Quic | Self::Noise)
    }

    /// The transport's stable name, as a status has it.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Quic => "quic",
            Self::Noise => "noise",
            Self::Tcp => "tcp",
            Self::WebSocket => "ws",
            Self::SecureWebSocket => "wss",
            Self::WebTransport => "webtransport",
            Self::DataChannel => "webrtc",
            Self::Other => "other",
            Self::Carrier => "carrier",
        }
    }
}
