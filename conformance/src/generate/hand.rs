//! Imports the cases that `codec.py` prints. It shares no code with tom-core or with this crate.

use std::net::IpAddr;
use std::process::{Command, Stdio};

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::sheet::Sheet;
use crate::cases::Expected::{Invalid, Valid};
use crate::craft::*;

const CODEC: &str = include_str!("codec.py");

/// All of one kind.
pub(super) fn take(sheet: &mut Sheet, kind: &str) -> Result<()> {
    let mut python = Command::new("python3");
    python.args(["-c", CODEC]).stderr(Stdio::inherit());
    let printed = python.output().context("python3 does not start")?.stdout;
    let file: Value = serde_json::from_slice(&printed).context("codec.py")?;
    let groups = file["groups"].as_array().context("codec.py: groups")?;
    for group in groups.iter().filter(|group| group["type"] == kind) {
        for test in group["tests"].as_array().context("codec.py: tests")? {
            let place = test["specRef"].as_str().context("codec.py: specRef")?;
            sheet.at(place, &[]);
            let comment = test["comment"].as_str().context("codec.py: comment")?;
            let ask = json!({ "bytes": test["bytes"] });
            let invalid = test["result"] == "invalid";
            let result = if invalid { Invalid } else { Valid };
            let expect = match kind {
                "datagram" => json!({ "is": { "frames": frames(&test["frames"])? } }),
                _ if invalid => json!({ "drop": test["drop"] }),
                _ => json!({ "is": named(&test["fields"])? }),
            };
            let frames = test["frames"].as_array();
            let first = frames.and_then(|list| list.iter().find_map(|frame| frame.get("drop")));
            match test.get("drop").or(first).and_then(Value::as_u64) {
                Some(drop) => {
                    let way = format!("HandDrop{drop}");
                    sheet.note(&way, &format!("by hand: dropped under number {drop}"));
                    sheet.add(comment, &["Hand", &way], result, ask, &[expect])?;
                }
                None => sheet.add(comment, &["Hand"], result, ask, &[expect])?,
            }
        }
    }
    Ok(())
}

fn frames(frames: &Value) -> Result<Value> {
    let frames = frames.as_array().context("codec.py: frames")?;
    let named = frames.iter().map(|frame| match frame["ftype"].as_u64() {
        Some(1) => Ok(with(named(frame)?, json!({ "version": 1 }))),
        _ => named(frame),
    });
    named.collect()
}

/// Rewrites the addresses of candidates from hex to text.
fn named(fields: &Value) -> Result<Value> {
    let Some(list) = fields["candidates"].as_array() else {
        return Ok(fields.clone());
    };
    let mut named = Vec::new();
    for candidate in list {
        let bytes = unhex(&candidate["address"])?;
        let ip = match <[u8; 4]>::try_from(&bytes[..]) {
            Ok(v4) => IpAddr::from(v4),
            Err(_) => IpAddr::from(<[u8; 16]>::try_from(&bytes[..])?),
        };
        named.push(json!({ "ip": ip.to_string(), "port": candidate["port"] }));
    }
    Ok(with(fields.clone(), json!({ "candidates": named })))
}
