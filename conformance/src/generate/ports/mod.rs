//! Ports, streams, services and files. Layouts and hashes are written out here, without the engine's codecs.

mod content;
mod directory;
mod grants;
mod manifests;
mod names;
mod notices;
mod streams;
mod tree;

use anyhow::Result;

use super::frames::Layout;
use super::sheet::Sheet;
use crate::craft::*;

pub(super) use grants::with_order_added;

/// The neutral point: a key of small order.
pub(super) const WEAK_KEY: [u8; 32] = key_of(1);
/// No point of the curve has this y.
pub(super) const NO_POINT: [u8; 32] = key_of(2);

const fn key_of(y: u8) -> [u8; 32] {
    let mut key = [0; 32];
    key[0] = y;
    key
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    names::cases(sheet)?;
    content::cases(sheet)?;
    streams::cases(sheet)?;
    grants::cases(sheet)?;
    directory::cases(sheet)?;
    manifests::cases(sheet)?;
    tree::cases(sheet)?;
    notices::cases(sheet)
}

/// Bytes that have these fields.
pub(super) fn good(
    sheet: &mut Sheet,
    comment: &str,
    flag: &str,
    (bytes, fields): Layout,
) -> Result<()> {
    sheet.valid(comment, flag, of(&bytes), fields)
}

/// Bytes that are ignored or refused. Each case has one fault, so that no other check hides it.
pub(super) fn bad(sheet: &mut Sheet, comment: &str, flag: &str, bytes: &[u8]) -> Result<()> {
    sheet.refused(comment, flag, of(bytes))
}

pub(super) fn cut(sheet: &mut Sheet, name: &str, bytes: &[u8]) -> Result<()> {
    let comment = format!("{name} without its last byte");
    bad(sheet, &comment, "Cut", &bytes[..bytes.len() - 1])
}

pub(super) fn trailing(sheet: &mut Sheet, name: &str, bytes: &[u8]) -> Result<()> {
    let comment = format!("{name} and a byte more");
    bad(sheet, &comment, "Trailing", &cat![bytes, [0]])
}
