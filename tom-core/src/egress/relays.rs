//! The links whose neighbours relay, as a list. A server then finds them without reading a thousand links to leaves.
//!
//! Without a heap there are few links, and the list has all of them. So callers still look at [`Link::relays`].

use super::Link;
use crate::bounded::{Idx, Table};

/// Call this when a link has come or gone, or its neighbour has started or stopped relaying.
#[cfg(feature = "heap")]
pub(crate) fn relink(links: &mut Table<'_, Link>) {
    let (mut at, mut next) = (links.newest(), Idx::NONE);
    while let Some(idx) = at {
        at = links.before(idx);
        if let Some(link) = links.get_mut(idx) {
            link.next_relay = next;
            next = if link.relays { idx } else { next };
        }
    }
}

#[cfg(not(feature = "heap"))]
pub(crate) fn relink(_: &mut Table<'_, Link>) {}

/// The next newer link in the list.
pub(crate) fn after(links: &Table<'_, Link>, idx: Idx) -> Option<Idx> {
    #[cfg(feature = "heap")]
    return links.get(idx)?.next_relay.some();
    #[cfg(not(feature = "heap"))]
    links.after(idx)
}

/// This link if it is in the list, or else the next one that is.
pub(crate) fn from(links: &Table<'_, Link>, idx: Idx) -> Option<Idx> {
    if cfg!(feature = "heap") && !links.get(idx)?.relays {
        return after(links, idx);
    }
    Some(idx)
}

/// The list, oldest first.
pub(crate) fn iter<'a>(links: &'a Table<'_, Link>) -> impl Iterator<Item = (Idx, &'a Link)> {
    #[cfg(feature = "heap")]
    return core::iter::successors(links.oldest(), |idx| after(links, *idx))
        .filter_map(|idx| Some((idx, links.get(idx)?)));
    #[cfg(not(feature = "heap"))]
    links.iter()
}
