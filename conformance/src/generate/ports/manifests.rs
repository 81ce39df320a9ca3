//! The manifest of a transfer.

use anyhow::Result;
use serde_json::json;

use super::{Layout, Sheet, bad, cut, good, trailing};
use crate::craft::*;

/// The most bytes that a transfer has.
pub(super) const MOST_BYTES: u64 = 1 << 44;

#[derive(Clone, Copy)]
struct Entry<'a> {
    kind: u8,
    size: u64,
    path: &'a [u8],
}

fn entry(kind: u8, size: u64, path: &str) -> Entry<'_> {
    let path = path.as_bytes();
    Entry { kind, size, path }
}

fn file(path: &str) -> Entry<'_> {
    entry(0, 300, path)
}

fn folder(path: &str) -> Entry<'_> {
    entry(2, 0, path)
}

fn manifest(entries: &[Entry<'_>]) -> Layout {
    let (mut bytes, mut shown) = (Vec::new(), Vec::new());
    for &Entry { kind, size, path } in entries {
        let length = (path.len() as u16).to_le_bytes();
        bytes.extend(cat![[kind], size.to_le_bytes(), length, path]);
        shown.push(json!({ "kind": kind, "size": size, "path": String::from_utf8_lossy(path) }));
    }
    (bytes, json!({ "entries": shown }))
}

/// The folder `d`, and these entries after it.
fn in_d(entries: &[Entry<'_>]) -> Layout {
    manifest(&[&[folder("d")], entries].concat())
}

/// Four folders inside each other, and a file whose path has `len` bytes.
fn deep(len: usize) -> Layout {
    let path = format!("{}/", "x".repeat(249)).repeat(4) + &"y".repeat(len - 1_000);
    let [a, b, c, d] = [249, 499, 749, 999].map(|end| folder(&path[..end]));
    manifest(&[a, b, c, d, file(&path)])
}

/// Two files of these sizes.
fn sizes(first: u64, second: u64) -> Layout {
    in_d(&[entry(0, first, "d/a"), entry(1, second, "d/b")])
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("manifest");
    sheet.at("files.md#contents", &["FIL-1"]);
    let nested = [
        entry(1, 70_000, "d/a"),
        folder("d/e"),
        file("d/e/f"),
        file("d/g"),
    ];
    good(sheet, "a file", "WellFormed", manifest(&[file("a.txt")]))?;
    good(sheet, "all kinds", "WellFormed", in_d(&nested))?;
    let beside = " ~\u{a0}\u{2029}\u{202f}\u{2065}\u{206a}";
    let between = [folder("d/a"), file("d/a.txt"), file("d/a/b")];
    // UTF-16 would put the last one before U+FF5E.
    let bytewise = ["d/B", "d/a", "d/\u{ff5e}", "d/\u{1f600}"].map(file);
    for (comment, layout) in [
        ("an empty folder", in_d(&[])),
        ("an empty file", manifest(&[entry(0, 0, "a")])),
        ("sizes that add up to 2^44", sizes(MOST_BYTES - 1, 1)),
        (
            "a component of 255 bytes",
            manifest(&[file(&"x".repeat(255))]),
        ),
        ("a path of 1,024 bytes", deep(1_024)),
        (
            "other names with dots",
            in_d(&["d/...", "d/..a", "d/.a"].map(file)),
        ),
        (
            "characters beside the forbidden ones",
            manifest(&[file(beside)]),
        ),
        ("a file between a folder and its entry", in_d(&between)),
        ("paths in the order of their bytes", in_d(&bytewise)),
    ] {
        good(sheet, comment, "Edge", layout)?;
    }
    bad_entries(sheet)?;
    bad_places(sheet)?;
    bad_components(sheet)
}

fn bad_entries(sheet: &mut Sheet) -> Result<()> {
    bad(sheet, "no bytes", "Cut", &[])?;
    let (bytes, _) = in_d(&[file("d/ab")]);
    cut(sheet, "a manifest", &bytes)?;
    trailing(sheet, "a manifest", &bytes)?;
    bad(
        sheet,
        "kind 3",
        "UnknownType",
        &manifest(&[entry(3, 0, "a")]).0,
    )?;
    for (comment, (bytes, _)) in [
        ("a folder with a size", manifest(&[entry(2, 1, "d")])),
        ("sizes that add up to 2^44 + 1", sizes(MOST_BYTES, 1)),
        ("sizes whose sum wraps around", sizes(2, u64::MAX)),
        ("a path of 1,025 bytes", deep(1_025)),
    ] {
        bad(sheet, comment, "OutOfRange", &bytes)?;
    }
    Ok(())
}

fn bad_places(sheet: &mut Sheet) -> Result<()> {
    for (comment, (bytes, _)) in [
        ("a first path of two components", manifest(&[file("d/a")])),
        ("a second path of one component", in_d(&[file("e")])),
        ("a folder that is not listed", in_d(&[file("d/e/f")])),
        ("a folder that only begins alike", in_d(&[file("de/f")])),
        (
            "an entry inside a file",
            in_d(&[file("d/e"), file("d/e/f")]),
        ),
    ] {
        bad(sheet, comment, "NoParent", &bytes)?;
    }
    let walked = [folder("d/a"), file("d/a/b"), file("d/a.txt")];
    for (comment, (bytes, _)) in [
        ("paths that descend", in_d(&[file("d/b"), file("d/a")])),
        ("a path twice", in_d(&[file("d/a"), folder("d/a")])),
        ("paths in the order of their components", in_d(&walked)),
    ] {
        bad(sheet, comment, "Unsorted", &bytes)?;
    }
    Ok(())
}

fn bad_components(sheet: &mut Sheet) -> Result<()> {
    let not_text = |path| manifest(&[Entry { path, ..file("") }]);
    let long = "\u{e9}".repeat(128);
    for (comment, (bytes, _)) in [
        ("an empty path", manifest(&[file("")])),
        ("an absolute path", manifest(&[file("/a")])),
        ("an empty last component", in_d(&[file("d/")])),
        ("256 bytes in 128 characters", manifest(&[file(&long)])),
        ("the component .", manifest(&[folder(".")])),
        ("the component ..", in_d(&[folder("d/..")])),
        ("a backslash", in_d(&[file("d/a\\b")])),
        ("an overlong form of /", not_text(b"a\xc0\xafb")),
        ("a surrogate", not_text(b"a\xed\xa0\x80")),
    ] {
        bad(sheet, comment, "BadComponent", &bytes)?;
    }
    for forbidden in "\0\u{1f}\u{7f}\u{9f}\u{202a}\u{202e}\u{2066}\u{2069}".chars() {
        let (bytes, _) = manifest(&[file(&format!("a{forbidden}b"))]);
        let comment = format!("U+{:04X}", u32::from(forbidden));
        bad(sheet, &comment, "BadComponent", &bytes)?;
    }
    Ok(())
}
