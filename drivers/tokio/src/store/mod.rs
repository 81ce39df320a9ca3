//! The store of `tom-store`, and the answers that it gives while no node runs.

mod offline;
#[cfg(test)]
pub(crate) mod testing;

pub use offline::sign_retirement;
pub(crate) use offline::{answer, outbox};
pub use tom_store::store::{Answer, Kept, Store, export_decisions, import_decisions};
pub(crate) use tom_store::store::{Snapshot, exists};
