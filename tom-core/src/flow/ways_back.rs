//! Who loses a way back when the table of return routes or of trails is full. Spec FLW-29.

use crate::bounded::{Entry, Table};
use crate::context::Context;
use crate::egress::{Link, LinkRef};

/// How many entries are passed over in search of the new entry's own link, and again of a link on probation.
const LOOK_AHEAD: u32 = 8;

/// Who waits for the answer that an entry would lead back.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Waiter {
    Nobody,
    Link(LinkRef),
    #[cfg(feature = "open")]
    ThisNode,
}

const fn is_established(link: &Link) -> bool {
    #[cfg(feature = "open")]
    return link.open.accounts.pays_itself();
    #[cfg(not(feature = "open"))]
    {
        let _no_accounts = link;
        false
    }
}

/// Reorders a full table so that its oldest entry is the one to evict for a new one that comes over `from`.
///
/// A link that fills the table meets its own entries at once, so it needs no counter.
#[inline]
pub(crate) fn spare_others<T: Entry>(
    cx: &Context<'_>,
    table: &mut Table<'_, T>,
    from: Option<LinkRef>,
    waiter: impl Fn(&T) -> Waiter,
) {
    if !(cx.config.has_windows() && table.is_full()) {
        return;
    }
    let Some(oldest) = table.oldest() else { return };
    let mut idx = oldest;
    for passed in 0..2 * LOOK_AHEAD {
        let spared = match table.get(idx).map_or(Waiter::Nobody, &waiter) {
            Waiter::Nobody => false,
            Waiter::Link(at) => {
                let is_spared = |link: &Link| passed < LOOK_AHEAD || is_established(link);
                Some(at) != from && cx.out.link_is(at, is_spared)
            }
            #[cfg(feature = "open")]
            Waiter::ThisNode => from.is_some(),
        };
        if !spared {
            break;
        }
        idx = table.after(idx).unwrap_or(oldest);
    }
    table.rotate_to(idx);
}
