//! Maps, sets and sorts that make little machine code.
//!
//! The standard library's B-tree and its sorts are compiled anew for each type of entry, at several kilobytes each
//! time, and the engine has dozens of tables. [`SortedMap`] and [`SortedSet`] iterate in the same order as a tree, but
//! an insertion or a removal moves all later entries. So a table is a [`LargeMap`] or a [`LargeSet`] if it can hold many
//! thousands of entries, unless each change comes with something dearer: a handshake, a signature or a scan.
//!
//! It is public only for `tom-tokio`, and may change in any release.

mod map;
mod set;
mod sort;
#[cfg(test)]
mod tests;

pub use map::SortedMap;
pub use set::SortedSet;
pub(crate) use sort::{sort_by, sort_by_cached_key, sort_by_key};

#[cfg(not(tom_router))]
pub use alloc::collections::{BTreeMap as LargeMap, BTreeSet as LargeSet};
// A router's tables are small, and its flash is too.
#[cfg(tom_router)]
pub use {SortedMap as LargeMap, SortedSet as LargeSet};
