//! The tree over the contents of a transfer, and its groups.

use anyhow::Result;
use serde_json::json;
use tom_core::crypto::{Suite, Tom1};

use super::Sheet;
use crate::craft::*;

const PIECE: usize = 65_536;

/// Pairs hashes level by level, and lets an odd one move up. This gives the book's tree by another
/// way than its recursion.
fn root(contents: &[u8]) -> [u8; 32] {
    let leaves = contents.chunks(PIECE).map(|it| Tom1::sha256(&[&[0], it]));
    let mut level: Vec<[u8; 32]> = leaves.collect();
    while level.len() > 1 {
        let parents = level.chunks(2).map(|pair| match pair {
            [left, right] => Tom1::sha256(&[&[1], left, right]),
            _ => pair[0],
        });
        level = parents.collect();
    }
    level[0]
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("fileTree");
    sheet.at("files.md#tree", &[]);
    for (comment, size) in [
        ("one byte", 1),
        ("1 piece", PIECE),
        ("1 piece and a byte", PIECE + 1),
        ("2 pieces", 2 * PIECE),
        ("3 pieces", 3 * PIECE),
        ("5 pieces", 5 * PIECE),
        ("7 pieces", 7 * PIECE),
        ("7 pieces, the last a byte short", 7 * PIECE - 1),
        ("a group, a piece and a byte", 1_025 * PIECE + 1),
    ] {
        // The length is odd, so that neighbouring pieces differ.
        let pattern = sheet.bytes(11);
        let contents = pattern.repeat(size.div_ceil(pattern.len()));
        let ask = json!({ "pattern": hex(&pattern), "size": size });
        let is = json!({ "root": hex(&root(&contents[..size])) });
        sheet.valid(comment, "Derived", ask, is)?;
    }
    sheet.group("fileGroup");
    for (comment, size, pieces, groups) in [
        ("one byte", 1_u64, 1_024, 1),
        ("2^26 bytes", 1 << 26, 1_024, 1),
        ("2^26 + 1 bytes", (1 << 26) + 1, 1_024, 2),
        ("2^36 bytes", 1 << 36, 1_024, 1_024),
        ("2^36 + 1 bytes", (1 << 36) + 1, 2_048, 513),
        ("3 times 2^36 bytes", 3 << 36, 4_096, 768),
        ("2^44 bytes", 1 << 44, 262_144, 1_024),
    ] {
        let is = json!({ "pieces": pieces, "groups": groups });
        sheet.valid(comment, "Edge", json!({ "size": size }), is)?;
    }
    Ok(())
}
