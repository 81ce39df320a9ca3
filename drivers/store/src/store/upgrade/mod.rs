//! The formats of earlier releases, which are converted once, before a store is opened.
//!
//! | layout | releases | format | converted by |
//! |---|---|---|---|
//! | 1 | 0.1 | a redb database, with records in the clear | `from_database.rs`, which reads it with `database.rs` |
//! | 2 | 0.2 | the same, with sealed records | the same |
//! | 3 | 0.3 to 0.7 | a log with today's blocks | `from_log.rs` |
//!
//! Each of these releases refuses a later layout, so none writes to a converted file.

mod database;
#[cfg(test)]
mod exported;
mod from_database;
mod from_log;

use super::decisions::Records;
use super::file::{patiently, resolve};
use super::files::Location;
use super::original::{Mark, is_same_file, parts};
use crate::error::Error;
pub(super) use from_database::is_database;

/// The first layout that is a log. What only reads a store, or repairs it, takes such a log as it is: the node of an
/// earlier release may still be running on it.
pub(super) const FIRST_LOG: u64 = 3;

/// Gives both files today's layout. Wherever this is interrupted, each is whole in one layout or the other.
///
/// Returns whether the store's file was a copy that no longer looks like one.
pub(super) fn upgrade(location: &Location) -> Result<bool, Error> {
    let store = resolve(&location.path);
    let was_database_a_copy = patiently(|| from_database::convert(&store, &location.owner))?;
    let was_log_a_copy = patiently(|| from_log::convert(&store, location))?;
    Ok(was_database_a_copy || was_log_a_copy)
}

/// Release 0.3 gave decisions an expiry, by which a wrong clock erased them. This is applied on reading, since a
/// backup or a repair may get at them before [`upgrade`].
pub(super) fn lift_expiry(decisions: &mut Records) {
    for kept in decisions.values_mut() {
        kept.end = None;
    }
}

/// Releases up to 0.3 stored either the creation time or the inode, in the place of the time.
fn is_original(stored: Mark, found: Mark) -> bool {
    let (stored_time, stored_inode) = parts(stored);
    let (_, inode) = parts(found);
    is_same_file(stored, found) || stored_inode == 0 && stored_time != 0 && stored_time == inode
}

#[cfg(test)]
pub(super) mod testing;
#[cfg(test)]
mod tests;
