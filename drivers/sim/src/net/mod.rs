//! Network models: delay, loss, clocks and link overhead. Each is a pure function or has bounded state.
//!
//! Decisions use integers. Floats appear only in sampling, and only with operations that give the same
//! bits everywhere: basic IEEE arithmetic and `libm`.

pub(crate) mod capacity;
pub mod clock;
pub mod cost;
pub mod cuts;
pub mod disorder;
pub mod jitter;
pub(crate) mod lane;
pub mod latency;
pub mod loss;
pub(crate) mod mobile;
pub mod nat;
pub mod path;
pub mod queue;
pub mod radio;
pub mod sample;
pub mod sleep;

/// The sequence numbers under which these models draw with [`Purpose::Place`]. Other users take numbers from
/// [`nth::FREE`] on.
///
/// [`Purpose::Place`]: crate::draw::Purpose::Place
pub mod nth {
    /// Where a node is.
    pub const POINT: u64 = 0;
    /// How far apart two nodes are.
    pub const PAIR: u64 = 1;
    /// Which direction of a path is slower, and by how much.
    pub const SLANT: u64 = 2;
    /// How far a wall clock is off.
    pub const OFFSET: u64 = 3;
    /// How fast a clock runs.
    pub const DRIFT: u64 = 4;
    /// Whether there is a wall clock at all.
    pub const WALL: u64 = 5;
    /// Where in its cell a radio stands.
    pub const MAST: u64 = 6;
    /// The first number that the network models do not use.
    pub const FREE: u64 = 64;
}

/// Why a packet did not arrive.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub enum Why {
    /// The packet was lost at random on its path.
    Loss,
    /// An access link had no room for the packet.
    Queue,
    /// The packet's path is cut or broken.
    Cut,
    /// The packet is larger than its path carries.
    Mtu,
    /// The receiver was down, suspended or asleep.
    Asleep,
    /// A NAT did not let the packet in or out.
    Nat,
    /// A radio packet collided with another, or its receiver was transmitting or out of range.
    Air,
    /// The packet was damaged, so an authenticating link dropped it.
    Damaged,
}

impl Why {
    /// All reasons, in the order of [`Counts`].
    pub const ALL: [Self; 8] = [
        Self::Loss,
        Self::Queue,
        Self::Cut,
        Self::Mtu,
        Self::Asleep,
        Self::Nat,
        Self::Air,
        Self::Damaged,
    ];

    /// The reason's name in metrics.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Loss => "loss",
            Self::Queue => "queue",
            Self::Cut => "cut",
            Self::Mtu => "mtu",
            Self::Asleep => "asleep",
            Self::Nat => "nat",
            Self::Air => "air",
            Self::Damaged => "damaged",
        }
    }
}

/// How many packets were lost, by reason.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts([u64; Why::ALL.len()]);

impl Counts {
    /// Counts one lost packet.
    pub const fn add(&mut self, why: Why) {
        self.0[why as usize] += 1;
    }

    /// The number of packets lost for this reason.
    #[must_use]
    pub const fn of(&self, why: Why) -> u64 {
        self.0[why as usize]
    }

    /// The total number of lost packets.
    #[must_use]
    pub fn total(&self) -> u64 {
        self.0.iter().sum()
    }
}
