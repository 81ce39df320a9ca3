//! The content PORT.

use anyhow::Result;
use serde_json::json;

use super::{Layout, Sheet, good};
use crate::craft::*;

const PORT: u8 = 6;
const ASKS_ACK: u8 = 0x80;
const HAS_ORIG: u8 = 0x40;

/// `head` has the upper bits of `type`.
fn content(sheet: &mut Sheet, head: u8, flags: u8, port: [u8; 4], len: usize) -> Layout {
    let orig = (head & HAS_ORIG != 0).then(|| sheet.bytes(8));
    let bytes = sheet.bytes(len);
    let fields = json!({
        "asksAck": head & ASKS_ACK != 0, "orig": orig.as_deref().map(hex),
        "live": flags & 1 != 0, "quiet": flags & 2 != 0, "session": flags & 4 != 0,
        "port": hex(&port), "bytes": hex(&bytes),
    });
    let orig = orig.unwrap_or_default();
    (cat![[head | PORT], orig, [flags], port, bytes], fields)
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("portContent");
    sheet.at("ports.md#content", &["PRT-2"]);
    let (port, both) = (sheet.array(), ASKS_ACK | HAS_ORIG);
    for (comment, flag, head, flags, port, len) in [
        ("no flags", "WellFormed", ASKS_ACK, 0, port, 20),
        ("live", "WellFormed", 0, 1, port, 20),
        ("quiet", "WellFormed", HAS_ORIG, 2, port, 20),
        ("in session", "WellFormed", both, 4, port, 20),
        ("all flags", "WellFormed", ASKS_ACK, 7, port, 20),
        ("no bytes", "Edge", ASKS_ACK, 0, port, 0),
        ("orig and no bytes", "Edge", both, 0, port, 0),
        ("port 0, quiet", "Edge", ASKS_ACK, 2, [0; 4], 3),
        ("port 0 without flags", "Edge", ASKS_ACK, 0, [0; 4], 3),
    ] {
        let layout = content(sheet, head, flags, port, len);
        good(sheet, comment, flag, layout)?;
    }
    for (comment, head, len) in [
        ("only the type", ASKS_ACK, 1),
        ("cut in the port", ASKS_ACK, 5),
        ("cut in orig", both, 8),
        ("orig, and cut in the port", both, 13),
    ] {
        let (bytes, _) = content(sheet, head, 0, port, 0);
        sheet.dropped(comment, "Cut", of(&bytes[..len]), BAD_CONTENT)?;
    }
    for bit in 3..8 {
        let (bytes, _) = content(sheet, ASKS_ACK, 1 << bit, port, 4);
        let comment = format!("bit {bit} of flags");
        sheet.dropped(&comment, "ReservedBit", of(&bytes), BAD_CONTENT)?;
    }
    Ok(())
}
