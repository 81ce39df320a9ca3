//! What a NEIGHBOUR says.

pub(crate) const ASK: u8 = 1;
pub(crate) const NEED: u8 = 2;
pub(crate) const YES: u8 = 3;
pub(crate) const NO: u8 = 4;
pub(crate) const BYE: u8 = 5;
