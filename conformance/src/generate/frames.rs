//! The kinds of case that every family of frames gets.

use anyhow::Result;
use serde_json::{Value, json};

use super::sheet::{PLAIN, Sheet};
use crate::cases::Expected::Invalid;
use crate::craft::*;

/// Encoded bytes, and the fields that they decode to.
pub(super) type Layout = (Vec<u8>, Value);

/// A range of frame types, and a function that draws a well-formed frame of one of them.
pub(super) struct Family {
    pub(super) types: std::ops::RangeInclusive<u8>,
    pub(super) draw: fn(&mut Sheet, u8) -> Layout,
}

impl Family {
    pub(super) fn decoded(self, sheet: &mut Sheet) -> Result<()> {
        for ftype in self.types {
            for number in 1..=2 {
                let frame = (self.draw)(sheet, ftype);
                sheet.good_frame(&format!("frame {ftype}, {number}"), PLAIN, frame)?;
            }
        }
        Ok(())
    }
}

/// A frame with this body and these fields.
pub(super) fn typed(ftype: u8, body: &[u8], fields: Value) -> Layout {
    (frame(ftype, body), with(json!({ "ftype": ftype }), fields))
}

/// Bytes of a datagram that are dropped.
pub(super) fn skipped(bytes: Vec<u8>, drop: u8) -> Layout {
    (bytes, json!({ "drop": drop }))
}

pub(super) fn a_ping() -> Layout {
    typed(PING, &[7, 0], json!({ "nonce": 7, "reply": false }))
}

pub(super) fn datagram(frames: &[Layout]) -> Layout {
    let (bytes, fields): (Vec<_>, Vec<_>) = frames.iter().cloned().unzip();
    (bytes.concat(), json!({ "frames": fields }))
}

/// A list of `count` entries after its count.
pub(super) fn counted(count: u8, mut entry: impl FnMut() -> Layout) -> Layout {
    let (bytes, fields): (Vec<_>, Vec<_>) = (0..count).map(|_| entry()).unzip();
    (cat![[count], bytes.concat()], fields.into())
}

/// Bytes that a result shows in hex.
pub(super) fn opaque(bytes: Vec<u8>) -> Layout {
    let text = hex(&bytes);
    (bytes, text.into())
}

/// A list of malformed frames.
#[derive(Default)]
pub(super) struct BadFrames {
    /// The type of the frames that are added next.
    pub(super) ftype: u8,
    /// Type, comment, flag and frame.
    pub(super) rows: Vec<(u8, &'static str, &'static str, Layout)>,
}

impl BadFrames {
    pub(super) fn add(&mut self, comment: &'static str, body: &[u8], drop: u8) {
        self.flagged(comment, "BadFrame", body, drop);
    }

    pub(super) fn flagged(
        &mut self,
        what: &'static str,
        flag: &'static str,
        body: &[u8],
        drop: u8,
    ) {
        let frame = skipped(frame(self.ftype, body), drop);
        self.rows.push((self.ftype, what, flag, frame));
    }
}

impl Sheet {
    pub(super) fn good_frame(&mut self, comment: &str, flag: &str, frame: Layout) -> Result<()> {
        let (bytes, is) = datagram(&[frame]);
        self.valid(comment, flag, of(&bytes), is)
    }

    pub(super) fn bad_datagram(&mut self, what: &str, flag: &str, frames: &[Layout]) -> Result<()> {
        let (bytes, is) = datagram(frames);
        self.add(what, &[flag], Invalid, of(&bytes), &[json!({ "is": is })])
    }

    /// Adds a case for each frame that `list` makes.
    pub(super) fn bad_frames(&mut self, list: fn(&mut Self, &mut BadFrames)) -> Result<()> {
        let mut bad = BadFrames::default();
        list(self, &mut bad);
        let mut rows = bad.rows.into_iter();
        rows.try_for_each(|(_, comment, flag, frame)| self.bad_datagram(comment, flag, &[frame]))
    }
}
