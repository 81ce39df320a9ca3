//! The limits of a new message: its length, which the largest frame of a link bounds, and its expiry.
//! Spec: delivery, "Sending".

use super::{FRAMING, Purpose, SEAL_OVERHEAD};
use crate::config::CARRIED_BY_ALL;
use crate::context::Context;
use crate::error::{Misuse, Refusal};
use crate::time::Span;

/// The longest payload a message may have, in bytes.
#[inline]
pub(crate) fn max_payload(cx: &Context<'_>) -> usize {
    let longest = cx.scratch.limit().min(cx.config.max_envelope) as usize;
    longest.saturating_sub(SEAL_OVERHEAD)
}

/// Refuses a message that none of the node's links could carry, if all of them are small or slow. Spec DLV-45.
#[inline]
pub(crate) fn check_frame_size(cx: &Context<'_>, len: usize) -> Result<(), Refusal> {
    let mut most = None;
    for (_, link) in cx.out.links.iter() {
        let room = (link.max_frame as usize).saturating_sub(FRAMING + SEAL_OVERHEAD);
        let usual = link.speed.is_none() && link.max_frame >= CARRIED_BY_ALL + FRAMING as u32;
        if usual || (len <= room && room > 0) {
            return Ok(());
        }
        most = most.max(Some(room as u32));
    }
    most.map_or(Ok(()), |max| Err(Refusal::Misuse(Misuse::TooLong { max })))
}

/// Relays allow no skew, so with a slow clock a short lifetime would be over at once. Spec CON-25.
#[inline(always)]
pub(crate) fn expiry_after(cx: &Context<'_>, lifetime: Span, purpose: Purpose) -> Option<u32> {
    let unix = cx.unix()?;
    let is_brief = purpose != Purpose::Application && lifetime <= cx.config.skew;
    let lag = if is_brief { clock_lag(cx, unix) } else { 0 };
    u32::try_from(unix.saturating_add(lifetime.as_secs() + lag)).ok()
}

/// How far this node's clock is behind those of its relays, in seconds.
#[cfg_attr(
    not(feature = "open"),
    expect(unused_variables, reason = "only the open network compares clocks")
)]
#[inline]
fn clock_lag(cx: &Context<'_>, unix: u64) -> u64 {
    #[cfg(feature = "open")]
    if cx.config.has_windows() {
        return crate::neighbour::clocks::lag_behind_relays(cx, unix);
    }
    0
}
