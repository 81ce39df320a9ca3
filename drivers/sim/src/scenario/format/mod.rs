//! The TOML form of a scenario. Keys and defaults are serde attributes on the types in `model`.

pub(super) mod assertion;
#[cfg(tools)]
pub(super) mod print;
#[cfg(tools)]
pub(super) mod read;
#[cfg(tools)]
pub(super) mod tree;
pub(super) mod values;
