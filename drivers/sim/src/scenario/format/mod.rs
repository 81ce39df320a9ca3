//! The TOML form of a scenario. Keys and defaults are serde attributes on the types in `model`.

pub(super) mod assertion;
#[cfg(feature = "tools")]
pub(super) mod print;
#[cfg(feature = "tools")]
pub(super) mod read;
#[cfg(feature = "tools")]
pub(super) mod tree;
pub(super) mod values;
