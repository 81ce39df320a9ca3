//! Test helpers that several concerns share.

use crate::api::LinkId;
use crate::bounded::Idx;
use crate::egress::LinkRef;
use crate::time::Instant;

pub(crate) const fn now(ms: u64) -> Instant {
    Instant::from_millis(ms)
}

/// A reference to a link that does not exist.
pub(crate) const fn link(id: u32) -> LinkRef {
    LinkRef {
        idx: Idx::NONE,
        id: LinkId(id),
    }
}
