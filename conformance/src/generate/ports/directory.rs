//! The frames of the directory.

use anyhow::Result;
use serde_json::{Value, json};

use super::{Layout, NO_POINT, Sheet, WEAK_KEY, bad, cut, good, trailing};
use crate::craft::*;

fn counted_tags(tags: &str) -> Vec<u8> {
    cat![[tags.len() as u8], tags.as_bytes()]
}

/// An entry without its `pk`. The grant is drawn, since the codec does not check it.
fn listing(sheet: &mut Sheet, tags: &str, grant_len: u16) -> Layout {
    let grant = sheet.bytes(grant_len.into());
    let fields = json!({ "tags": tags, "grant": hex(&grant) });
    (
        cat![counted_tags(tags), grant_len.to_le_bytes(), grant],
        fields,
    )
}

fn framed(sheet: &mut Sheet, ftype: u8, rest: &[u8], fields: Value) -> Layout {
    let nonce = sheet.bytes(8);
    let head = json!({ "type": ftype, "nonce": hex(&nonce) });
    (cat![[ftype], nonce, rest], with(head, fields))
}

fn offer(sheet: &mut Sheet, minutes: u8, tags: &str, grant_len: u16) -> Layout {
    let (service, (entry, listed)) = (sheet.bytes(8), listing(sheet, tags, grant_len));
    let fields = with(
        json!({ "service": hex(&service), "minutes": minutes }),
        listed,
    );
    framed(sheet, 1, &cat![service, [minutes], entry], fields)
}

fn list(sheet: &mut Sheet, tags: &str, owner: Option<&[u8]>) -> Layout {
    let service = sheet.bytes(8);
    let fields = json!({ "service": hex(&service), "tags": tags, "owner": owner.map(hex) });
    let rest = cat![service, counted_tags(tags), owner.unwrap_or_default()];
    framed(sheet, 2, &rest, fields)
}

/// Each entry is given as its key, its tags and the length of its grant.
fn entries(sheet: &mut Sheet, given: &[(&[u8], &str, u16)]) -> Layout {
    let (mut bytes, mut shown) = (Vec::new(), Vec::new());
    for &(pk, tags, grant_len) in given {
        let (entry, listed) = listing(sheet, tags, grant_len);
        bytes.extend(cat![pk, entry]);
        shown.push(with(json!({ "pk": hex(pk) }), listed));
    }
    framed(sheet, 3, &bytes, json!({ "entries": shown }))
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("directoryFrame");
    sheet.at("services.md#directory", &["SRV-11"]);
    let (pk, other) = (&sheet.peer()?.key()?[..], &sheet.peer()?.key()?[..]);
    let two = [(pk, "eu,gpu", 145), (other, "", 0)];
    for (comment, frame) in [
        ("OFFER", offer(sheet, 10, "", 0)),
        (
            "OFFER with tags and a grant",
            offer(sheet, 20, "v2,eu", 258),
        ),
        ("LIST", list(sheet, "", None)),
        ("LIST with a tag and an owner", list(sheet, "eu", Some(pk))),
        ("ENTRIES of two", entries(sheet, &two)),
    ] {
        good(sheet, comment, "WellFormed", frame)?;
    }
    for (comment, frame) in [
        ("OFFER for 0 minutes", offer(sheet, 0, "", 0)),
        ("OFFER for 30 minutes", offer(sheet, 30, "a", 0)),
        ("OFFER with a grant of one byte", offer(sheet, 1, "", 1)),
        ("tags of 64 bytes", list(sheet, &"x".repeat(64), None)),
        ("ENTRIES of none", entries(sheet, &[])),
    ] {
        good(sheet, comment, "Edge", frame)?;
    }
    other_layouts(sheet, pk)?;
    let long = format!("{},y", "x".repeat(63));
    for (comment, flag, (bytes, _)) in [
        ("31 minutes", "OutOfRange", offer(sheet, 31, "", 0)),
        ("tags of 65 bytes", "OutOfRange", list(sheet, &long, None)),
        ("OFFER with a bad tag", "NoName", offer(sheet, 1, "eu,A", 0)),
        ("LIST with a bad tag", "NoName", list(sheet, "a b", None)),
        (
            "a bad tag in an entry",
            "NoName",
            entries(sheet, &[(pk, "A", 0)]),
        ),
        ("a comma first", "NoName", list(sheet, ",a", None)),
        ("a comma last", "NoName", list(sheet, "a,", None)),
        ("two commas in a row", "NoName", list(sheet, "a,,b", None)),
        (
            "an owner of small order",
            "BadKey",
            list(sheet, "", Some(&WEAK_KEY)),
        ),
    ] {
        bad(sheet, comment, flag, &bytes)?;
    }
    let (bytes, _) = entries(sheet, &[(pk, "", 0), (&NO_POINT, "", 0)]);
    bad(sheet, "a second key that is no point", "BadKey", &bytes)
}

fn other_layouts(sheet: &mut Sheet, pk: &[u8]) -> Result<()> {
    bad(sheet, "no bytes", "Cut", &[])?;
    let (empty, _) = entries(sheet, &[]);
    for ftype in [0, 4] {
        let bytes = patched(&empty, 0, &[ftype]);
        bad(sheet, &format!("type {ftype}"), "UnknownType", &bytes)?;
    }
    cut(sheet, "ENTRIES of none", &empty)?;
    for (name, (bytes, _)) in [
        ("OFFER", offer(sheet, 1, "", 9)),
        ("LIST", list(sheet, "eu", None)),
        ("LIST with an owner", list(sheet, "", Some(pk))),
        ("ENTRIES of one", entries(sheet, &[(pk, "eu", 0)])),
    ] {
        cut(sheet, name, &bytes)?;
        trailing(sheet, name, &bytes)?;
    }
    Ok(())
}
