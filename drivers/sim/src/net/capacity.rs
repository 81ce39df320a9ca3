//! How many bytes a bottleneck can pass by when.

use std::sync::Arc;

use crate::time::Span;

/// The bytes that may pass at each opportunity of a trace.
pub(crate) const OPPORTUNITY_BYTES: u64 = 1_500;
/// Bits in a byte, times nanoseconds in a second.
const BIT_NANOSECONDS: u128 = 8 * 1_000_000_000;

/// The capacity of one direction. Times count from its beginning.
#[derive(Clone, Debug)]
pub(crate) enum Capacity {
    Constant {
        /// More than 0.
        bits_per_second: u64,
    },
    /// The millisecond of each opportunity, in order. The last is after 0, and there the trace begins again.
    Trace(Arc<[u32]>),
}

fn millis(count: u32) -> Span {
    Span::from_millis(count.into())
}

fn period(trace: &[u32]) -> Span {
    millis(*trace.last().expect("a trace is not empty"))
}

fn saturated(number: u128) -> u64 {
    u64::try_from(number).unwrap_or(u64::MAX)
}

impl Capacity {
    /// The bytes that could have passed before this time.
    pub(crate) fn bytes_before(&self, time: Span) -> u64 {
        match self {
            Self::Constant { bits_per_second } => {
                saturated(u128::from(time.0) * u128::from(*bits_per_second) / BIT_NANOSECONDS)
            }
            Self::Trace(trace) => {
                let rounds = time.0 / period(trace).0;
                let rest = Span(time.0 % period(trace).0);
                let in_last_round = trace.partition_point(|at| millis(*at) < rest);
                let opportunities =
                    u128::from(rounds) * trace.len() as u128 + in_last_round as u128;
                saturated(opportunities * u128::from(OPPORTUNITY_BYTES))
            }
        }
    }

    /// When this many bytes have passed, if there were always some waiting.
    pub(crate) fn time_for(&self, bytes: u64) -> Span {
        match self {
            Self::Constant { bits_per_second } => {
                let scaled = u128::from(bytes) * BIT_NANOSECONDS;
                Span(saturated(scaled.div_ceil(u128::from(*bits_per_second))))
            }
            Self::Trace(trace) => {
                let opportunity = bytes.saturating_sub(1) / OPPORTUNITY_BYTES;
                let rounds = opportunity / trace.len() as u64;
                let rest = millis(trace[(opportunity % trace.len() as u64) as usize]);
                let whole_rounds = rounds.saturating_mul(period(trace).0);
                Span(whole_rounds.saturating_add(rest.0))
            }
        }
    }
}
