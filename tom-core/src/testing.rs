//! What tests of several concerns build entries from.

use crate::api::LinkId;
use crate::bounded::Idx;
use crate::egress::LinkRef;
use crate::time::Instant;

pub(crate) const fn now(ms: u64) -> Instant {
    Instant::from_millis(ms)
}

/// A link that is nowhere but in the entry that names it.
pub(crate) const fn link(id: u32) -> LinkRef {
    LinkRef {
        idx: Idx::NONE,
        id: LinkId(id),
    }
}
