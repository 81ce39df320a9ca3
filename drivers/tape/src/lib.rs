//! Tapes record a node's inputs and their times, for bug reports. Spec: driver, "Tapes".
//!
//! A tape holds lengths, kinds and times, but no keys, addresses, handles, payloads or envelopes. Peers and
//! messages appear as numbers that are local to the tape.
//!
//! [`Recorder`] turns a node's inputs and outputs into [`Entry`]s, [`Ring`] keeps the latest of them
//! in a bounded file, and [`read`] reads a tape back. A [`Line`] is an entry that can also describe NAT
//! traversal and anchors.

mod entry;
mod recorder;
mod ring;
mod traversal;

pub use entry::{Config, Entry, Frame, Header, Limits, What};
pub use recorder::Recorder;
pub use ring::{Ring, Tape, read, read_lines};
pub use traversal::{AnchorCommand, FirstLine, Line, Traversal, TraversalConfig};
