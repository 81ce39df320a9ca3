//! Stores a durable node's records on NOR flash, safe against power cuts.
//!
//! `no_std`, no allocator, any flash with a driver for `embedded-storage-async`. Spec: driver, "Records".
//!
//! ```
//! use tom_core::{Node, api::{Input, Output}, storage::Storage, time::Instant};
//! use tom_flash::{Error, NorFlash, Store};
//!
//! /// At startup, give the node every stored record before any other input except the time.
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
//!         // Handle the node's outputs here, as usual.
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
//! - Once [`Store::save`] or [`Store::remove`] has returned `Ok`, no power cut undoes it. An interrupted call
//!   takes effect either fully or not at all.
//! - [`Store::count_boot`] never returns the same seed twice, whenever the power was cut.
//! - Records are read back by kind, then in insertion order.
//! - A full store returns [`Error::Full`] and keeps its records. There is always room to remove one.
//! - Only a blank region is formatted. A region with foreign data or a damaged store is refused and left
//!   untouched. Use [`Store::anew`] to start over.
//!
//! The flash must follow the contract of `embedded-storage-async`. A half-written word must read the same
//! every time, or be unreadable on chips with error correction. Damage to the last record or page header
//! looks like a power cut, so the previous state comes back.
//!
//! Records contain keys, and this crate does not encrypt them. Protect the flash or use an encrypting driver.
//! Removed records remain on the chip until their page is erased.
//!
//! # What it takes
//!
//! RAM: 64 bytes plus 8 per record of capacity. A call needs less than 1 KB, and [`Store::open`] also needs
//! the store's own size. A `Leaf` has at most 80 records: 4 sessions, 8 outgoing, 4 incoming and 64 decrypted
//! 0-RTT messages. A node in the open network also stores prekeys, envelopes in custody, its accounts, its
//! anchor and each anchor that it observes.
//!
//! Flash: at least two pages of 4 KB; smaller pages are combined. Each record has 40 bytes of overhead. One
//! page is always spare, and each other page may waste up to the length of the longest record. Allow twice
//! the space you need, because a nearly full store copies a lot.
//!
//! # How
//!
//! The store is a log over a ring of pages. An entry is a record or a tombstone, and the latest entry wins.
//! When space runs out, the live entries of the oldest page are copied to the spare page. Its header is
//! written last, which atomically adds the new page and releases the oldest. A page is erased only while
//! unused, right before it is written. Nothing is ever appended after an interrupted entry.
//!
//! # Why not a library
//!
//! The map of `sequential-storage` 8.0.2 comes close, but has three problems. With one-byte words, as on most
//! external chips, a cut in an item's header can lose the next acknowledged item (its issue 136; here one in
//! 2,500 such cuts). Removal writes words twice, which many microcontrollers forbid. And a full map copies
//! and erases nearly everything for each item it refuses.
#![no_std]
#![warn(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod entry;
mod error;
mod log;
mod medium;
#[cfg(feature = "simulated")]
pub mod simulated;
mod store;

pub use embedded_storage_async::nor_flash::NorFlash;
pub use error::Error;
pub use store::{Kept, Loaded, Store};
