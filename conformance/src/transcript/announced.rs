//! Compares the HELLO on a new link with what the node does. See profiles-0.1.md, "Fields for the runner".

use serde_json::{Value, json};

use super::play::{Seat, Stepped, Stuck, nothing, step};
use crate::craft::*;

/// Neighbours treat a smaller `max_frame` as this one. Spec LNK-11.
const SHORTEST_MAX_FRAME: u64 = 1_255;
/// The smallest `max_frame` that a node may send. Spec: link, "HELLO".
const LOWEST_ANNOUNCED: u64 = 1_205;
/// A frame type that no version uses, so that only the length of the frame decides its drop.
const UNUSED_TYPE: u8 = 200;
const FRAME_HEADER: usize = 3;

/// The fields of each HELLO in a transmission.
pub(super) fn hellos(transmit: &Value) -> Vec<Value> {
    let bytes = unhex(&transmit["bytes"]).unwrap_or_default();
    let bodies = split_frames(&bytes).filter(|(ftype, _)| *ftype == HELLO);
    let fields =
        |(_, body)| reply_to("datagram", &of(&frame(HELLO, body)))["is"]["frames"][0].clone();
    bodies.map(fields).collect()
}

/// Adds the event `hello` to a step in which the node sent HELLO over `link`.
pub(super) fn check<S: Seat>(
    seat: &mut S,
    now: u64,
    link: &Value,
    done: &mut Stepped,
) -> Result<(), Stuck<S::Fault>> {
    let over_link = done.raw.iter().filter(|output| output["link"] == *link);
    let Some(hello) = over_link.flat_map(hellos).next() else {
        return Ok(());
    };
    let announced = hello["maxFrame"].as_u64().unwrap_or_default();
    let longest = announced.clamp(SHORTEST_MAX_FRAME, MAX_FRAME.into());
    let mut drops_of = |len: u64| {
        let bytes = frame(UNUSED_TYPE, &vec![0; len as usize - FRAME_HEADER]);
        let datagram = json!({ "is": "datagram", "link": link, "bytes": hex(&bytes) });
        step(seat, now, &nothing(), &datagram).map(|done| done.drops)
    };
    let max_frame = if !(LOWEST_ANNOUNCED..=MAX_FRAME.into()).contains(&announced) {
        format!("{announced}, which is out of range")
    } else if drops_of(longest)? != [UNKNOWN_FRAME] {
        format!("{announced}, but a frame of {longest} bytes is not read")
    } else if longest < MAX_FRAME.into() && drops_of(longest + 1)? != [TOO_BIG] {
        format!("{announced}, but a longer frame is read")
    } else {
        "the longest that is read".to_owned()
    };
    done.out.events.push(json!({
        "is": "hello", "unix": hello["unix"], "features": hello["features"], "maxFrame": max_frame,
    }));
    done.out.events.sort_by_cached_key(Value::to_string);
    Ok(())
}
