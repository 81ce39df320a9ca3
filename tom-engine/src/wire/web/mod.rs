//! What a browser needs to reach a node or another tab. Spec: web.

pub mod certificate;
mod sdp;
pub mod signal;
pub mod stun;
#[cfg(test)]
mod tests;
