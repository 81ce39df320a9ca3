//! The requests of the add-on `traversal`. Spec: conformance-addons, "Traversal".

use std::net::SocketAddr;

use serde_json::{Value, json};
use tom_core::wire::Candidates;
use tom_core::wire::punch::{self, Mapping, Signal};

use crate::ask::{Ask, hex};
use crate::{Answer, fields};

pub(crate) fn address(at: SocketAddr) -> Value {
    json!({ "ip": at.ip().to_string(), "port": at.port() })
}

/// The addresses of a candidate list, and its PUNCH entry.
pub(crate) fn punch(ask: Ask<'_>) -> Answer {
    let list = ask.bytes("bytes")?;
    let candidates = fields::candidates(Candidates::parse(&list)?);
    let punch = Signal::find(&list).map(|it| {
        let mapping = match it.mapping {
            Mapping::Varying => "varying",
            Mapping::Unknown => "unknown",
            Mapping::Stable => "stable",
        };
        json!({
            "token": hex(&it.token), "answer": it.answer, "second": it.second,
            "search": it.search, "low": it.low, "mapping": mapping, "wait": it.wait,
            "outside": it.outside.map(|at| address(at.into())),
        })
    });
    Ok(json!({ "candidates": candidates, "punch": punch }))
}

pub(crate) fn check(ask: Ask<'_>) -> Answer {
    let bytes = punch::check(ask.array("token")?, ask.truth("dialler")?);
    Ok(json!({ "bytes": hex(&bytes) }))
}

pub(crate) fn is_check(ask: Ask<'_>) -> Answer {
    Ok(json!({ "check": punch::is_check(&ask.bytes("bytes")?) }))
}
