//! What a driver says of its carrier.

use tom_core::identity::PublicKey;
use tom_core::time::Span;

/// A handshake has to fit 32 packets.
const LEAST_PACKET: u16 = 8;
/// The mesh's shortest packet, in a frame with a checksum.
const LEAST_BUS_PACKET: u8 = 40;
const LEAST_SPEED: u32 = 5;
/// With a longer one, a frame of a stream would be too old to be read when it arrives.
pub(super) const LONGEST_ROUND_TRIP: Span = Span::from_secs(3_600);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Medium {
    Bytes,
    Packets(u16),
    Bus(u8),
}

/// Describes something that carries bytes to another node: a serial line, Bluetooth, a pipe, a bus, a satellite modem.
///
/// It may lose and damage what it carries, and either end may restart. [`Engine::attach`](crate::Engine::attach) takes
/// the description, and the engine does the rest.
///
/// ```
/// use tom_core::time::Span;
/// use tom_engine::Carrier;
///
/// let pipe = Carrier::bytes();
/// let serial_line = Carrier::bytes().speed(960, Span::from_millis(20));
/// let bluetooth = Carrier::packets(20).speed(2_000, Span::from_millis(60));
/// let satellite = Carrier::packets(340).speed(300, Span::from_secs(30)).metered();
/// let rs485 = Carrier::bus(250).speed(11_520, Span::ZERO);
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub struct Carrier {
    pub(super) medium: Medium,
    pub(super) bytes_per_second: Option<u32>,
    pub(super) round_trip: Span,
    pub(super) is_metered: bool,
    pub(super) peer: Option<PublicKey>,
    pub(super) is_gateway: bool,
}

impl Carrier {
    const fn of(medium: Medium) -> Self {
        Self {
            medium,
            bytes_per_second: None,
            round_trip: Span::ZERO,
            is_metered: false,
            peer: None,
            is_gateway: false,
        }
    }

    /// A stream of bytes in each direction between two nodes, such as a serial line or a pair of pipes.
    pub const fn bytes() -> Self {
        Self::of(Medium::Bytes)
    }

    /// Packets of at most `longest` bytes between two nodes. `longest` is 8 or more. Packets may be lost, repeated and
    /// reordered, but not joined or split.
    pub const fn packets(longest: u16) -> Self {
        Self::of(Medium::Packets(longest))
    }

    /// A medium on which all nodes hear each other, and only one can send at a time, such as RS-485. A transmission has
    /// at most `longest` bytes, which is 40 or more. It needs a [`speed`](Self::speed).
    ///
    /// A bus is silent at rest. Call one of its nodes the [`gateway`](Self::gateway), and each other node has a link to
    /// that. Without one it works like a [radio](tom_core::radio), more slowly and with messages of up to 16 kB.
    pub const fn bus(longest: u8) -> Self {
        Self::of(Medium::Bus(longest))
    }

    /// How many bytes it carries in each direction, and how long the answer to a short packet takes, up to an hour.
    /// The engine sends no faster. On a serial line, a byte takes ten bits.
    ///
    /// Without this, the engine takes what the other end says, or measures both. That works for round trips of up to
    /// half a minute.
    pub const fn speed(mut self, bytes_per_second: u32, round_trip: Span) -> Self {
        self.bytes_per_second = Some(bytes_per_second);
        self.round_trip = round_trip;
        self
    }

    /// Each byte costs money, so the link is silent at rest, and fetches no post-quantum key unless a policy requires
    /// one. It needs a [`speed`](Self::speed). It is enough that one end says so.
    pub const fn metered(mut self) -> Self {
        self.is_metered = true;
        self
    }

    /// Links with this node and no other. If neither end names its peer, they tell each other their addresses in the
    /// clear, and whoever is at the other end gets a link.
    pub const fn dial(mut self, peer: PublicKey) -> Self {
        self.peer = Some(peer);
        self
    }

    /// On a bus: this node connects the others to its other links.
    pub const fn gateway(mut self) -> Self {
        self.is_gateway = true;
        self
    }

    /// Whether its input may be split anywhere.
    #[doc(hidden)]
    #[must_use]
    pub const fn is_stream(&self) -> bool {
        !matches!(self.medium, Medium::Packets(_))
    }

    /// Checks the description, as [`Engine::attach`](crate::Engine::attach) does.
    ///
    /// # Errors
    /// No carrier can be like that.
    pub fn check(&self) -> Result<(), CarrierError> {
        let is_bus = matches!(self.medium, Medium::Bus(_));
        match self.medium {
            Medium::Packets(..LEAST_PACKET) | Medium::Bus(..LEAST_BUS_PACKET) => {
                return Err(CarrierError::ShortPackets);
            }
            Medium::Bytes | Medium::Packets(_) | Medium::Bus(_) => {}
        }
        match self.bytes_per_second {
            None if is_bus || self.is_metered => return Err(CarrierError::NoSpeed),
            Some(..LEAST_SPEED) => return Err(CarrierError::TooSlow),
            None | Some(_) => {}
        }
        if self.round_trip > LONGEST_ROUND_TRIP {
            Err(CarrierError::TooSlow)
        } else if is_bus && !crate::HAS_BUS {
            Err(CarrierError::NoBus)
        } else if is_bus && self.peer.is_some() {
            Err(CarrierError::PeerOnBus)
        } else if !is_bus && self.is_gateway {
            Err(CarrierError::GatewayWithoutBus)
        } else {
            Ok(())
        }
    }
}

/// Names an attached carrier. An engine uses no number twice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct CarrierId(pub u32);

/// Why a carrier cannot be attached.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum CarrierError {
    /// Its packets are too short.
    #[error("a packet must hold at least 8 bytes, and 40 on a bus")]
    ShortPackets,
    /// A bus or a metered carrier lacks its speed.
    #[error("a bus or a metered carrier needs its speed")]
    NoSpeed,
    /// Its speed or its round trip is out of range.
    #[error("a carrier must carry at least 5 bytes a second, with a round trip of at most an hour")]
    TooSlow,
    /// A bus names a peer.
    #[error("a bus has many nodes, so it cannot name one peer")]
    PeerOnBus,
    /// A carrier between two nodes is called a gateway.
    #[error("only a bus needs to be told its gateway; on any other carrier both ends forward")]
    GatewayWithoutBus,
    /// The peer is the node itself.
    #[error("the peer is this node itself; name the node at the other end")]
    OwnAddress,
    /// The node has a bus or a radio already.
    #[error("a node can have only one bus or radio")]
    SecondBus,
    /// This build has left the bus out.
    #[error("this build has no bus; a router's build has one if it has the radio")]
    NoBus,
    /// The node has as many carriers as it can have.
    #[error("a node can have at most 256 carriers, and none in WebAssembly")]
    TooMany,
}
