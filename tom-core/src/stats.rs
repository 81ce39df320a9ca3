//! What a node counts. All counters saturate; none influences a decision.

use crate::error::DropReason;

/// Half as wide where memory is short: there are many of them.
#[cfg(feature = "heap")]
type Count = u64;
#[cfg(not(feature = "heap"))]
type Count = u32;

/// A counter in full width.
#[cfg_attr(
    feature = "heap",
    expect(clippy::unnecessary_cast, reason = "narrower without alloc")
)]
const fn wide(n: Count) -> u64 {
    n as u64
}

/// The place of each reason's counter, by the reason's number. The numbers have gaps.
#[expect(
    clippy::indexing_slicing,
    clippy::cast_possible_truncation,
    reason = "the compiler evaluates it"
)]
const PLACES: [u8; 73] = {
    let (mut places, mut place) = ([0; _], 0);
    while place < DropReason::ALL.len() {
        places[DropReason::ALL[place].code() as usize] = place as u8;
        place += 1;
    }
    places
};

const DROP_COUNTERS: usize = DropReason::ALL.len();

#[inline(always)]
fn place(reason: DropReason) -> usize {
    let code = usize::from(reason.code());
    PLACES.get(code).map_or(code, |place| usize::from(*place))
}

/// A node's counters since it started.
#[derive(Clone, Debug)]
pub struct Stats {
    /// Drops, one counter per reason.
    drops: [Count; DROP_COUNTERS],
    /// Envelopes forwarded for others.
    pub forwarded: u64,
    /// ACK references forwarded for others.
    pub acks_passed: u64,
    /// Messages this node accepted to send.
    pub sent: u64,
    /// Messages of this node that were proven delivered.
    pub delivered: u64,
    /// Messages of this node that expired without a proof.
    pub expired: u64,
    /// Proofs that arrived after expiry and still settled the message.
    pub late: u64,
    /// Attempts beyond each message's first.
    pub retries: u64,
    /// Messages sealed again under a new counter or key.
    pub resealed: u64,
    /// Messages delivered to the application.
    pub received: u64,
    /// Messages that arrived again and were acknowledged again.
    pub duplicates: u64,
    /// 0-RTT messages decrypted.
    pub seals_opened: u64,
    /// Sessions that became usable.
    pub sessions: u64,
    /// Bytes handed to the driver for transmission.
    pub bytes_out: u64,
    /// Bytes received.
    pub bytes_in: u64,
    /// Inputs whose `now` was earlier than that of the previous input.
    pub clock_steps_back: u64,
    /// Violations of internal invariants.
    pub bugs: u64,
}

impl Default for Stats {
    fn default() -> Self {
        Self {
            drops: [0; DROP_COUNTERS],
            forwarded: 0,
            acks_passed: 0,
            sent: 0,
            delivered: 0,
            expired: 0,
            late: 0,
            retries: 0,
            resealed: 0,
            received: 0,
            duplicates: 0,
            seals_opened: 0,
            sessions: 0,
            bytes_out: 0,
            bytes_in: 0,
            clock_steps_back: 0,
            bugs: 0,
        }
    }
}

impl Stats {
    /// How often `reason` was counted.
    #[must_use]
    pub fn drops(&self, reason: DropReason) -> u64 {
        self.drops.get(place(reason)).map_or(0, |n| wide(*n))
    }

    /// The number of drops for all reasons together.
    #[must_use]
    pub fn drops_total(&self) -> u64 {
        self.drops
            .iter()
            .fold(0, |sum, n| sum.saturating_add(wide(*n)))
    }

    pub(crate) fn count(&mut self, reason: DropReason) {
        if let Some(n) = self.drops.get_mut(place(reason)) {
            *n = n.saturating_add(1);
        }
    }
}
