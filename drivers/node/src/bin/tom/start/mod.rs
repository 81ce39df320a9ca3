//! The commands for a first message.

pub(crate) mod demo;
pub(crate) mod invite;
pub(crate) mod listen;
pub(crate) mod node;
pub(crate) mod send;
