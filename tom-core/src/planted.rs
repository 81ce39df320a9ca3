//! Deliberate bugs, to show that the simulator and the tests can find bugs.
//!
//! This module exists only with `RUSTFLAGS='--cfg tom_planted'`. In other builds each site is a
//! constant `false`. It is not a Cargo feature, so no other crate can turn it on. The active bug
//! applies to the whole process, and there is none until [`set`] is called.
//!
//! | bug | what is wrong | breaks |
//! |---|---|---|
//! | `skip_dedup` | Once the application took a message it is remembered nowhere, so a later copy of its one-shot, or its content sealed again, is handed out a second time. | `DLV-17`, `DLV-20`, `SES-7` |
//! | `forget_expiry` | The sender takes the end of the proof, a day later, for the end of the message, and nobody looks whether what arrives has ended. | `DLV-3`, `ENV-24` |
//! | `stale_ack` | Any secret settles a message under way, and an ACK said twice settles the oldest message under way. | `DLV-1`, `ENV-21` |
//! | `ack_waiting` | A copy of a message that still waits to be safe is acknowledged like one of a message that is safe. | `DLV-15`, `DLV-17` |
//! | `nowhere_sleeps` | A message without any neighbour to go to sets no timer, and a new link wakes it only when its last one is gone: nothing does, not even its end. | `DLV-3`, `DLV-9` |
//! | `first_way_back` | A relay does not note the in-link of a later attempt, so that answers to it take the first one's way. | `RTE-9`, `RTE-10` |
//! | `hold_blocked` | What is given to a link that takes nothing is held for as long as that lasts. | `RTE-6`, `DLV-22` |
//! | `restored_held` | A message that waits for a session comes back from its record as one that is sealed, and its bare content leaves. | `DLV-24`, `ENV-8` |
//! | `no_shares` | Any sender or recipient may take all the room of the outbox, the inbox and the payload blocks. | `FLW-1`, `FLW-2` |
//! | `unbound_proof` | The secret of a DATA depends only on its session and counter. | `HRD-3` |
//! | `nack_downgrades` | After NO_KEY a session's message is sealed again as a 0-RTT message, and a refused prekey is given up. | `HRD-8`, `HRD-9`, `HRD-12` |

use core::sync::atomic::{AtomicU8, Ordering};

/// A planted bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u8)]
pub enum Bug {
    /// A recipient forgets what it has delivered.
    SkipDedup = 1,
    /// Expired messages are still sent and accepted.
    ForgetExpiry,
    /// A wrong secret is accepted as a proof.
    StaleAck,
    /// A copy is acknowledged while its message waits.
    AckWaiting,
    /// A message without a next hop gets no timer.
    NowhereSleeps,
    /// Answers to a later attempt take the first attempt's return route.
    FirstWayBack,
    /// A copy waits for a blocked link forever.
    HoldBlocked,
    /// After a restart, a message that waited for a session is sent unsealed.
    RestoredHeld,
    /// One party may use up a node's room.
    NoShares,
    /// An old ACK's secret proves another message with the same counter.
    UnboundProof,
    /// A NACK moves content out of its session.
    NackDowngrades,
}

/// The number of the bug that is active, or 0.
static ACTIVE: AtomicU8 = AtomicU8::new(0);

impl Bug {
    /// All of them.
    pub const ALL: [Self; 11] = [
        Self::SkipDedup,
        Self::ForgetExpiry,
        Self::StaleAck,
        Self::AckWaiting,
        Self::NowhereSleeps,
        Self::FirstWayBack,
        Self::HoldBlocked,
        Self::RestoredHeld,
        Self::NoShares,
        Self::UnboundProof,
        Self::NackDowngrades,
    ];

    /// Its name, as in the table above.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::SkipDedup => "skip_dedup",
            Self::ForgetExpiry => "forget_expiry",
            Self::StaleAck => "stale_ack",
            Self::AckWaiting => "ack_waiting",
            Self::NowhereSleeps => "nowhere_sleeps",
            Self::FirstWayBack => "first_way_back",
            Self::HoldBlocked => "hold_blocked",
            Self::RestoredHeld => "restored_held",
            Self::NoShares => "no_shares",
            Self::UnboundProof => "unbound_proof",
            Self::NackDowngrades => "nack_downgrades",
        }
    }

    /// The bug of this name.
    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|bug| bug.name() == name)
    }
}

/// Makes one bug active in the whole process, or none.
pub fn set(bug: Option<Bug>) {
    ACTIVE.store(bug.map_or(0, |bug| bug as u8), Ordering::SeqCst);
}

/// Whether this bug is active.
#[must_use]
pub fn is(bug: Bug) -> bool {
    ACTIVE.load(Ordering::Relaxed) == bug as u8
}
