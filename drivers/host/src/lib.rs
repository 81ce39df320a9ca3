//! What all drivers on a computer share: clocks, random bytes and the identity file.
//!
//! | file | subject |
//! |---|---|
//! | `address` | kinds of address, which may be dialled, and NAT64 |
//! | `clock` | the only place that reads a clock |
//! | `identity` | who a node is, and the file that says so |
//! | `files` | files that only their owner can read |
//! | `syncs` | making files durable |
//! | `transfer`, `attributes` | the jobs of the engine's transfers |
//! | `text`, `duration` | what people write into files and options |
//! | `error` | what can go wrong, and what to do about it |

mod address;
mod attributes;
pub mod clock;
#[doc(hidden)]
pub mod duration;
mod error;
#[cfg(windows)]
mod file_id;
mod files;
mod identity;
mod syncs;
#[cfg(test)]
mod tests;
#[doc(hidden)]
pub mod text;
mod transfer;

pub use address::{
    AddressKind, Nat64Prefix, Translator, candidate_list, may_be_dialled, source_address,
};
pub use error::Error;
#[cfg(windows)]
#[doc(hidden)]
pub use file_id::file_id;
pub use files::{
    beside, is_private, leave_entry_to_owner, leave_to_owner, new_private, private_dir, remedy,
    replace, sync_dir,
};
pub use identity::{Identity, data_dir};
pub use syncs::{sync_all, sync_data};
pub use transfer::take_file_steps;

/// A node's seed. Its streams mix in more of the system's entropy before each key that they draw. Spec ENT-1, ENT-5.
///
/// # Errors
/// The system provides no random bytes.
pub fn seed() -> Result<tom_core::entropy::Seed, Error> {
    let seed = tom_core::entropy::Seed::new(random()?);
    Ok(seed.with_source(|bytes| {
        let _the_stream_still_has_its_seed = getrandom::fill(bytes);
    }))
}

/// `N` bytes from the system's generator. Spec ENT-1.
///
/// # Errors
/// The system provides no random bytes.
pub fn random<const N: usize>() -> Result<[u8; N], Error> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(Error::Random)?;
    Ok(bytes)
}
