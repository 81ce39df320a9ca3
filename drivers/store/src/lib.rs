//! What a node of ToM keeps on a computer's disk. Use it through the crate `tom`: these names may change in any release.
//!
//! | module | subject |
//! |---|---|
//! | [`store`] | the engine's records |
//! | [`folder`] | the other files of a data folder, and its lock |
//! | [`lock`] | locks on mutexes and files |
//! | [`flavour`] | what a build for routers leaves out |

mod error;
pub mod flavour;
pub mod folder;
pub mod lock;
pub mod store;

pub use error::Error;
use tom_core::identity::PublicKey as Address;
#[cfg(test)]
use tom_host::Identity;
