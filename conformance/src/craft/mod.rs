//! What the generators of vectors and the tests of nodes share. They import all of it, like a prelude.

mod draw;
mod drops;
pub(crate) mod input;
mod layout;
pub(crate) mod neighbour;
mod peer;
pub(crate) mod punch;

pub(crate) use draw::*;
pub(crate) use drops::*;
pub(crate) use layout::*;
pub(crate) use peer::*;

/// The monotonic time at which a soak test starts, in milliseconds.
pub(crate) const START: u64 = 1_000;
/// The wall time at that moment, in seconds.
pub(crate) const UNIX: u32 = 1_800_000_000;
/// The day of that moment, which is 08:00 UTC.
pub(crate) const TODAY: u16 = (UNIX / 86_400) as u16;

/// The longest payload that every node sends and takes. Spec DLV-27.
pub(crate) const LONGEST_PAYLOAD: usize = 1_066;

/// The port of every address that a case makes up.
pub(crate) const UDP_PORT: u16 = 4_711;

/// A JSON object with more fields.
pub(crate) fn with(mut value: serde_json::Value, more: serde_json::Value) -> serde_json::Value {
    if let (Some(value), serde_json::Value::Object(more)) = (value.as_object_mut(), more) {
        value.extend(more);
    }
    value
}

/// The wall time at a moment of a soak test.
pub(crate) const fn unix_at(now: u64) -> u32 {
    UNIX + ((now - START) / 1_000) as u32
}

/// The candidates with these IP addresses, which spaces separate.
pub(crate) fn addresses(ips: &str) -> serde_json::Value {
    let candidate = |ip| serde_json::json!({ "ip": ip, "port": UDP_PORT });
    ips.split_whitespace().map(candidate).collect()
}
