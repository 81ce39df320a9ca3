//! Describes bytes field by field, for tools such as `tom decode`, traces and error reports.
//!
//! Fields are visited in order, up to the first bad one. The drop reason comes from the real codec,
//! so a tool and a node never disagree.

mod content;
mod envelope;
mod frame;
#[cfg(test)]
mod tests;
mod walk;

use core::ops::Range;

use crate::error::DropReason;
use walk::Walk;

use super::content::Content;
use super::envelope::Envelope;

/// What a field holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Value<'a> {
    /// A heading for the fields within its range.
    Part,
    /// A number.
    Int(u64),
    /// Raw bytes.
    Bytes(&'a [u8]),
    /// The first bad range, with the drop that a receiver would count. The range is empty if bytes
    /// are missing.
    Bad(DropReason),
}

/// A callback that receives each field's name, range and value.
pub type Visit<'v> = dyn FnMut(&'static str, Range<usize>, Value<'_>) + 'v;

/// Visits the fields of an envelope.
pub fn describe_envelope(bytes: &[u8], visit: &mut Visit<'_>) {
    let mut walk = Walk::new(bytes, visit);
    let noticed = envelope::walk(&mut walk);
    report(&mut walk, Envelope::parse(bytes).err(), noticed);
}

/// Visits the fields of all frames in a datagram. It continues after a bad frame.
pub fn describe_datagram(bytes: &[u8], visit: &mut Visit<'_>) {
    frame::walk_all(&mut Walk::new(bytes, visit));
}

/// Visits the fields of the plaintext of a SEAL or DATA envelope.
pub fn describe_content(bytes: &[u8], visit: &mut Visit<'_>) {
    let mut walk = Walk::new(bytes, visit);
    let noticed = content::walk(&mut walk);
    report(&mut walk, Content::parse(bytes).err(), noticed);
}

/// Visits the fields of a connectivity check. Returns `false`, and visits nothing, for other bytes.
pub fn describe_check(bytes: &[u8], visit: &mut Visit<'_>) -> bool {
    let mut walk = Walk::new(bytes, visit);
    super::punch::is_check(bytes)
        && walk.bytes("magic", 4).is_ok()
        && walk.int("role", 1).is_ok()
        && walk.bytes("token", 8).is_ok()
}

/// Reports the codec's drop reason at the range where the walk stopped.
fn report(walk: &mut Walk<'_, '_>, drop: Option<DropReason>, noticed: walk::Walked) {
    if let Some(drop) = drop {
        // The walk stops wherever the codec refuses; the whole range is only a safeguard.
        let range = noticed.err().unwrap_or(walk.all());
        walk.tell("bad", range, Value::Bad(drop));
    }
}
