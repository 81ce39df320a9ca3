//! The notices about a transfer.

use anyhow::Result;
use serde_json::{Value, json};

use super::manifests::MOST_BYTES;
use super::{Layout, Sheet, bad, cut, good, trailing};
use crate::cases::Expected::Acceptable;
use crate::craft::*;

const LONGEST_MANIFEST: u32 = 4_194_304;

fn notice(sheet: &mut Sheet, ntype: u8, rest: &[u8], fields: Value) -> Layout {
    let transfer = sheet.bytes(8);
    let head = json!({ "type": ntype, "transfer": hex(&transfer) });
    (cat![[ntype], transfer, rest], with(head, fields))
}

fn offer(sheet: &mut Sheet, size: u64, manifest: u32, name: &[u8]) -> Layout {
    let (root, files) = (sheet.bytes(32), 1 + manifest / 100);
    let fields = json!({
        "root": hex(&root), "size": size, "manifest": manifest, "files": files,
        "name": String::from_utf8_lossy(name),
    });
    let numbers = cat![
        size.to_le_bytes(),
        manifest.to_le_bytes(),
        files.to_le_bytes()
    ];
    notice(sheet, 1, &cat![root, numbers, name], fields)
}

fn named(sheet: &mut Sheet, name: &[u8]) -> Layout {
    offer(sheet, 5_000_000_000, 30_000, name)
}

fn sized(sheet: &mut Sheet, size: u64, manifest: u32) -> Layout {
    offer(sheet, size, manifest, b"a")
}

fn bare(sheet: &mut Sheet, ntype: u8) -> Layout {
    notice(sheet, ntype, &[], json!({}))
}

fn cancel(sheet: &mut Sheet, why: u8) -> Layout {
    notice(sheet, 3, &[why], json!({ "why": why }))
}

fn stopped(sheet: &mut Sheet, cause: &[u8]) -> Layout {
    let fields = json!({ "cause": String::from_utf8_lossy(cause) });
    notice(sheet, 5, cause, fields)
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("fileNotice");
    sheet.at("files.md#notices", &["FIL-2"]);
    for (comment, notice) in [
        ("OFFER", named(sheet, "\u{e9}t\u{e9} 2026".as_bytes())),
        ("DONE", bare(sheet, 2)),
        ("CANCEL by the user", cancel(sheet, 0)),
        ("CANCEL for a wrong piece", cancel(sheet, 2)),
    ] {
        good(sheet, comment, "WellFormed", notice)?;
    }
    for (comment, notice) in [
        ("the least sizes", sized(sheet, 1, 1)),
        (
            "the greatest sizes",
            sized(sheet, MOST_BYTES, LONGEST_MANIFEST),
        ),
        ("a name of 255 bytes", named(sheet, &[b'x'; 255])),
    ] {
        good(sheet, comment, "Edge", notice)?;
    }
    // The book does not say whether a port shows `why` as received, or as what it counts for.
    let (bytes, fields) = cancel(sheet, 3);
    let answers = [fields.clone(), with(fields, json!({ "why": 0 }))].map(|is| json!({ "is": is }));
    let comment = "CANCEL for an unknown reason";
    sheet.add(comment, &["Edge"], Acceptable, of(&bytes), &answers)?;
    ignored(sheet)?;
    causes(sheet)
}

fn causes(sheet: &mut Sheet) -> Result<()> {
    for (comment, flag, cause) in [
        (
            "STOPPED",
            "WellFormed",
            "\u{e9}t\u{e9}/a\\b: no room".as_bytes(),
        ),
        ("STOPPED without a cause", "Edge", b""),
        ("a cause of 1,024 bytes", "Edge", &[b'x'; 1_024]),
    ] {
        let notice = stopped(sheet, cause);
        good(sheet, comment, flag, notice)?;
        sheet.also(comment, json!({ "refused": true }))?;
    }
    for (comment, cause) in [
        ("a cause of 1,025 bytes", &[b'x'; 1_025][..]),
        ("a cause with a line break", b"a\nb"),
        ("a cause with U+202E", "a\u{202e}b".as_bytes()),
        ("a cause that is not UTF-8", b"a\xff"),
    ] {
        let (bytes, _) = stopped(sheet, cause);
        bad(sheet, comment, "OutOfRange", &bytes)?;
    }
    Ok(())
}

fn ignored(sheet: &mut Sheet) -> Result<()> {
    bad(sheet, "no bytes", "Cut", &[])?;
    for ntype in [0, 4] {
        let (bytes, _) = bare(sheet, ntype);
        bad(sheet, &format!("type {ntype}"), "UnknownType", &bytes)?;
    }
    let (bytes, _) = named(sheet, b"");
    bad(sheet, "OFFER cut in its fixed fields", "Cut", &bytes[..56])?;
    for (name, (bytes, _)) in [("DONE", bare(sheet, 2)), ("CANCEL", cancel(sheet, 1))] {
        cut(sheet, name, &bytes)?;
        trailing(sheet, name, &bytes)?;
    }
    for (comment, size, manifest) in [
        ("a manifest of 0 bytes", 20, 0),
        (
            "a manifest of 4,194,305 bytes",
            1 << 30,
            LONGEST_MANIFEST + 1,
        ),
        ("a size below the manifest's", 19, 20),
        ("a size of 2^44 + 1", MOST_BYTES + 1, 20),
    ] {
        let (bytes, _) = sized(sheet, size, manifest);
        bad(sheet, comment, "OutOfRange", &bytes)?;
    }
    for (comment, name) in [
        ("no name", &b""[..]),
        ("a name of 256 bytes", &[b'x'; 256]),
        ("a name of two components", b"d/a"),
        ("the name ..", b".."),
        ("a name with U+202E", "a\u{202e}b".as_bytes()),
        ("a name that is not UTF-8", b"a\xff"),
    ] {
        let (bytes, _) = named(sheet, name);
        bad(sheet, comment, "BadComponent", &bytes)?;
    }
    Ok(())
}
