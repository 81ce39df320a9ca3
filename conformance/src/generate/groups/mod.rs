//! The add-on `groups-codec`. Layouts and hashes are written out here, without the engine's codecs.

mod charters;
mod entries;
mod frames;
mod merges;
mod posts;
mod script;
mod topics;

use anyhow::Result;
use serde_json::json;
use tom_core::identity::{Keys, SoftKeys};

use super::frames::Layout;
use super::ports::{NO_POINT, WEAK_KEY, bad, cut, good, trailing, with_order_added};
use super::sheet::Sheet;
use crate::craft::*;

const LONGEST_BODY: usize = 16_384;

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    charters::cases(sheet)?;
    entries::cases(sheet)?;
    merges::cases(sheet)?;
    posts::cases(sheet)?;
    frames::cases(sheet)?;
    topics::cases(sheet)
}

fn pk_of(seed: [u8; 32]) -> [u8; 32] {
    *SoftKeys::from_seed(seed).public().as_bytes()
}

fn signature(seed: [u8; 32], label: &[u8], hash: &[u8; 32]) -> [u8; 64] {
    SoftKeys::from_seed(seed).sign(&cat![label, hash]).0
}

/// `bytes` as a list of items of `len` bytes each.
fn listed(bytes: &[u8], len: usize) -> Vec<String> {
    bytes.chunks(len).map(hex).collect()
}

/// The further fields of a frame that has only `count` short ids.
fn ids(sheet: &mut Sheet, count: usize) -> Layout {
    let bytes = sheet.bytes(8 * count);
    let fields = json!({ "ids": listed(&bytes, 8) });
    (bytes, fields)
}

/// One part of a layout after another.
fn joined((first, fields): Layout, (second, more): Layout) -> Layout {
    (cat![first, second], with(fields, more))
}

/// A field of `len` drawn bytes.
fn drawn(sheet: &mut Sheet, name: &str, len: usize) -> Layout {
    let bytes = sheet.bytes(len);
    let fields = json!({ name: hex(&bytes) });
    (bytes, fields)
}

/// A field that is an integer of `len` bytes.
fn number(name: &str, len: usize, value: u32) -> Layout {
    (value.to_le_bytes()[..len].to_vec(), json!({ name: value }))
}

/// A layout that is shown as one field of another.
fn nested(name: &str, (bytes, fields): Layout) -> Layout {
    (bytes, json!({ name: fields }))
}

/// A view of these heads, in the order given.
fn view(heads: &[[u8; 8]]) -> Layout {
    let bytes = heads.concat();
    let fields = json!({ "view": listed(&bytes, 8) });
    (cat![[heads.len() as u8], bytes], fields)
}

fn drawn_view(sheet: &mut Sheet, count: usize) -> Layout {
    let mut heads = Vec::from_iter((0..count).map(|_| sheet.array()));
    heads.sort_unstable();
    view(&heads)
}

/// Adds frames that are read.
fn all_good<const N: usize>(
    sheet: &mut Sheet,
    flag: &str,
    frames: [(&str, Layout); N],
) -> Result<()> {
    let mut frames = frames.into_iter();
    frames.try_for_each(|(comment, frame)| good(sheet, comment, flag, frame))
}

/// Adds frames that are ignored.
fn all_bad<const N: usize>(
    sheet: &mut Sheet,
    flag: &str,
    frames: [(&str, Layout); N],
) -> Result<()> {
    let mut frames = frames.into_iter();
    frames.try_for_each(|(comment, (bytes, _))| bad(sheet, comment, flag, &bytes))
}

/// Adds each frame as it is, without its last byte, and with one more.
fn all_exact<const N: usize>(sheet: &mut Sheet, frames: [(&str, Layout); N]) -> Result<()> {
    for (name, (bytes, fields)) in frames {
        good(sheet, name, "WellFormed", (bytes.clone(), fields))?;
        cut(sheet, name, &bytes)?;
        trailing(sheet, name, &bytes)?;
    }
    Ok(())
}
