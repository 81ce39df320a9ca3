//! The records of a durable node on NOR flash: what a small device keeps survives power cuts.
//!
//! `no_std`, no allocator, any flash with a driver for `embedded-storage-async`. Spec: driver, "Records".
//!
//! ```
//! use tom_core::{Node, api::{Input, Output}, storage::Storage, time::Instant};
//! use tom_flash::{Error, NorFlash, Store};
//!
//! /// A start: everything kept goes to the node before anything else but the time does.
//! async fn restore<F: NorFlash>(
//!     node: &mut Node<impl Storage>, store: &mut Store<F, 96>, now: Instant, buf: &mut [u8],
//! ) -> Result<(), Error<F::Error>> {
//!     let mut kept = store.kept();
//!     loop {
//!         match store.load_next(&mut kept, buf).await? {
//!             Some(Ok(record)) => drop(node.handle_input(now, Input::Restored(record))),
//!             None => return Ok(()),
//!             Some(Err(_key)) => {} // that one is lost, and no other
//!         }
//!         // Here the node's outputs are done, as ever.
//!     }
//! }
//!
//! /// What the run loop does with two of the outputs.
//! async fn keep<F: NorFlash>(
//!     node: &mut Node<impl Storage>, store: &mut Store<F, 96>, now: Instant, buf: &mut [u8],
//! ) -> Result<(), Error<F::Error>> {
//!     let answer = match node.poll_output(buf) {
//!         Ok(Some(Output::Persist(record))) => {
//!             let ok = store.save(&record).await.is_ok();
//!             Input::Persisted { key: record.key, version: record.version, ok }
//!         }
//!         Ok(Some(Output::Forget(key))) => return store.remove(key).await,
//!         _ => return Ok(()), // all other outputs
//!     };
//!     node.handle_input(now, answer);
//!     Ok(())
//! }
//! ```
//!
//! # What it promises
//!
//! - Once [`Store::save`] or [`Store::remove`] has returned `Ok`, no power cut undoes it. One that was cut
//!   off has happened or has not, and nothing in between.
//! - Records come back by kind, and in the order in which they were first put.
//! - A full store refuses with [`Error::Full`] and keeps what it has. Forgetting always finds room.
//! - Only a region that is blank becomes a store. One with something else in it, or a store with a hole, is
//!   refused and not written to; [`Store::anew`] is for who wants to begin again.
//!
//! It relies on what `embedded-storage-async` says of flash, and on a word whose writing was cut off reading
//! the same each time, or not at all where the chip has error correction. Damage to what was written last, be it a record or the head of a page, cannot be told
//! from a cut: then what was there before it comes back.
//!
//! Records hold keys, and this crate does not encrypt: guard the flash, or put a driver below that
//! encrypts. What is forgotten can be read off the chip until its page is erased.
//!
//! # What it takes
//!
//! Memory: 8 bytes for each record there may be and 64 more; a call takes less than 1 KB, [`Store::open`] the
//! store's own size besides. A `Leaf` has at most 4 sessions, 8 messages under way, 4 received and 64
//! one-shots opened: 80 records.
//!
//! Flash: two pages of 4 KB or more; shorter ones are taken together. A record takes 40 bytes more than it
//! has. One page is always spare, and each of the others may stay as empty as the longest record is long.
//! Give it twice what it needs: a store that is nearly full copies much to win little.
//!
//! # How
//!
//! A log over a ring of pages. An entry is a record, or says that one is forgotten; the last one counts.
//! Where room ends, what still counts in the oldest page is copied to the spare one. Its head is written
//! last, and that is the moment from which the new page belongs to the log and the oldest no more. So a page
//! is erased only while it belongs to nothing, and always right before it is used. Behind an entry that was
//! cut off nothing is ever written.
//!
//! # Why not a library
//!
//! The map of `sequential-storage` 8.0.2 comes close. But where words are single bytes, as on most chips of
//! their own, a cut in the head of an item is enough that the next one may be acknowledged and gone after a
//! restart (its issue 136; here after one in 2,500 such cuts); it removes only where words can be written
//! twice, which many microcontrollers forbid; and each item that a full map refuses costs copying and erasing
//! nearly all of it.
#![no_std]
#![warn(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod entry;
mod error;
mod legacy;
mod log;
mod medium;
#[cfg(feature = "simulated")]
pub mod simulated;
mod store;

pub use embedded_storage_async::nor_flash::NorFlash;
pub use error::Error;
pub use store::{Kept, Loaded, Store};
