//! Packets on byte streams, by the library that drivers use for them. Spec: link-noise, "On a medium".

use serde_json::{Value, json};
use tom_framing::{Deframer, Step, encoded};

use crate::Not;
use crate::ask::{Ask, hex};

/// The packets that ended in these bytes.
pub(super) fn read(ask: Ask<'_>) -> Result<Value, Not> {
    let bytes = ask.bytes("bytes")?;
    let (mut deframer, mut buf) = (Deframer::new(), vec![0; bytes.len()]);
    let mut packets = Vec::new();
    for byte in bytes {
        if let Step::Frame(packet) = deframer.feed(byte, &mut buf) {
            packets.push(hex(packet));
        }
    }
    Ok(json!({ "packets": packets }))
}

/// Packets one after another.
pub(super) fn write(ask: Ask<'_>) -> Result<Value, Not> {
    let mut bytes = Vec::new();
    for packet in ask.object("fields")?.byte_strings("packets")? {
        bytes.extend(encoded(&packet));
    }
    Ok(json!({ "bytes": hex(&bytes) }))
}
