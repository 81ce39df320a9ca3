//! Names, and the port, service and points of each.

use anyhow::Result;
use serde_json::json;
use tom_core::crypto::{Suite, Tom1};

use super::Sheet;
use crate::craft::*;

/// Found by search: its hash as a port begins with four zero bytes.
const ZERO_HASH: &str = "z.zaaaafpmcooli";

fn derived(sheet: &mut Sheet, comment: &str, name: &str, owner: Option<&[u8]>) -> Result<()> {
    let port = match Tom1::sha256(&[b"ToM1-port", name.as_bytes()]) {
        [0, 0, 0, 0, ..] => [1, 0, 0, 0],
        [a, b, c, d, ..] => [a, b, c, d],
    };
    let service = &Tom1::sha256(&[b"ToM1-service", name.as_bytes()])[..8];
    let points = Tom1::sha256(&[b"ToM1-point", service, owner.unwrap_or_default()]);
    let points = [hex(&points[..8]), hex(&points[8..16])];
    let ask = json!({ "name": name, "owner": owner.map(hex) });
    let is = json!({ "port": hex(&port), "service": hex(service), "points": points });
    sheet.valid(comment, "Derived", ask, is)
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("names");
    sheet.at("ports.md#names", &["PRT-1"]);
    for name in [
        "tom.streams",
        "tom.directory",
        "tom.revocations",
        "tom.files",
        "org.example.chat",
    ] {
        derived(sheet, name, name, None)?;
    }
    for (comment, name) in [
        ("one byte", "a"),
        ("64 bytes", &"x".repeat(64)),
        ("every character", "-._0123456789abcdefghijklmnopqrstuvwxyz"),
        ("a hash that begins with four zero bytes", ZERO_HASH),
    ] {
        derived(sheet, comment, name, None)?;
    }
    for (comment, name) in [
        ("no bytes", ""),
        ("65 bytes", &"x".repeat(65)),
        ("an upper-case letter", "Chat"),
        ("a space", "a b"),
        ("a comma", "a,b"),
        ("a slash", "a/b"),
        ("a line feed at the end", "chat\n"),
        ("a lower-case letter beyond ASCII", "caf\u{e9}"),
    ] {
        sheet.refused(comment, "NoName", json!({ "name": name, "owner": null }))?;
    }
    sheet.at("services.md#directory", &[]);
    let owner = sheet.peer()?.key()?;
    derived(sheet, "an owned service", "org.example.chat", Some(&owner))
}
