//! What this build contains. `packages/build` sets the two flags.
//!
//! They are not Cargo features, because they take something away. They are constants, so every build checks all the
//! code, and the linker drops what is unused. Only the tables of `tom_engine::sorted` have another type in a router.

/// `--cfg tom_router`: small tables and caches, and a command without its chat, demo and completions.
pub const ROUTER: bool = cfg!(tom_router);

/// False with `--cfg tom_no_quic`: the node speaks only Noise over UDP.
pub const QUIC: bool = !cfg!(tom_no_quic);
