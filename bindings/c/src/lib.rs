//! `libtom`: [`tom_embed::Engine`] behind a C ABI. The manual is `README.md`, and the header `include/tom.h`.
//!
//! # Safety
//!
//! All functions share one contract. Each pointer is null, or valid for its stated size and disjoint from the
//! others. Text ends with a NUL. A node comes from [`tom_open`] or [`tom_new`] and has not been freed.
#![allow(non_camel_case_types, reason = "these are the names in C")]
#![allow(
    clippy::missing_safety_doc,
    reason = "the contract is stated once, above"
)]

mod addresses;
#[allow(unsafe_code, reason = "the border to C")]
mod border;
#[allow(unsafe_code, reason = "the border to C")]
mod calls;
mod carrier;
mod errors;
mod node;
mod numbers;
mod output;
mod structs;
#[cfg(test)]
mod tests;

pub use calls::*;
pub use errors::*;
pub use node::tom_node;
pub use numbers::*;
pub use structs::*;
