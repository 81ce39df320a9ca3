//! Settings of an endpoint; every bound on its memory is here.

use tom_core::link::GateConfig;
use tom_core::link::packet::DATA_OVERHEAD;
use tom_core::time::Span;

/// Every link must carry this: a traced frame with the longest envelope that all relays carry. Spec LNK-9.
const FRAME_FLOOR: usize = 1_255;
/// The longest UDP payload there is, over IPv4.
const UDP_MAX: usize = 65_507;

/// Settings of an [`Endpoint`](super::Endpoint); the defaults suit a computer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Config {
    /// The maximum number of peers that are linked or in a handshake, at least 1.
    pub peers: usize,
    /// How many of the `peers` may be strangers, whose address is not yet verified. A new stranger replaces the oldest.
    pub strangers: usize,
    /// How many handshakes are accepted before further ones must present a cookie and a proof-of-work stamp.
    pub gate: GateConfig,
    /// The longest UDP payload that every path carries, up to 65,507 bytes. Packets are never fragmented, so
    /// longer ones are lost. IPv6 guarantees 1,232.
    pub packet: usize,
    /// How long a dial may take. A kept peer is dialled indefinitely.
    pub dial: Span,
    /// Links block when this many bytes are queued for the socket.
    pub waiting: usize,
    /// The number of packets per system call: 64 with segmentation offload, otherwise 1.
    pub segments: usize,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            peers: 1_024,
            strangers: 128,
            gate: GateConfig::COMPUTER,
            packet: 1_232,
            // Long enough for a second handshake, which says no time: a clock may have gone back (NLK-4).
            dial: Span::from_secs(20),
            waiting: 1 << 20,
            segments: 64,
        }
    }
}

impl Config {
    /// The space for frames in a packet: its length minus 25 bytes of overhead.
    #[must_use]
    pub fn mtu(&self) -> usize {
        self.packet.clamp(DATA_OVERHEAD + 64, UDP_MAX) - DATA_OVERHEAD
    }

    /// The longest single frame, in bytes. A traced frame may exceed the [`mtu`](Self::mtu), since all but the
    /// narrowest paths carry it.
    #[must_use]
    pub fn max_frame(&self) -> usize {
        self.mtu().max(FRAME_FLOOR)
    }
}
