//! The requests of the add-on `traversal`. See profiles-0.1.md, "Traversal".

use std::net::SocketAddr;

use serde_json::{Value, json};
use tom_core::api::{Check, Input, LinkId, SocketId};
use tom_core::config::TraversalSettings;
use tom_core::wire::Candidates;
use tom_core::wire::punch::{self, Mapping, Signal};

use crate::ask::{Ask, hex, unclear};
use crate::{Answer, Not, encode, fields};

pub(crate) fn address(at: SocketAddr) -> Value {
    json!({ "ip": at.ip().to_string(), "port": at.port() })
}

pub(crate) fn settings(config: Ask<'_>, name: &str) -> Result<TraversalSettings, Not> {
    let asked = config.object(name)?;
    Ok(TraversalSettings::default()
        .search(asked.truth("search")?)
        .low_ports(asked.truth("lowPorts")?)
        .relayed(asked.truth("relayed")?))
}

/// The input `check`. It borrows `bytes`.
pub(crate) fn arrived<'a>(ask: Ask<'_>, bytes: &'a mut Vec<u8>) -> Result<Input<'a>, Not> {
    let remote = ask.object("remote")?;
    let ip = remote.text("ip")?.parse();
    let ip = ip.map_err(|_| unclear("ip", "is no address"))?;
    *bytes = ask.bytes("bytes")?;
    Ok(Input::Check(Check {
        socket: SocketId(ask.number("socket")?),
        remote: SocketAddr::new(ip, remote.number("port")?),
        bytes,
    }))
}

/// The input `moved`. It borrows `observed`.
pub(crate) fn moved<'a>(ask: Ask<'_>, observed: &'a mut Vec<u8>) -> Result<Input<'a>, Not> {
    *observed = encode::candidate_list(std::iter::once(ask.object("observed")?))?;
    let link = LinkId(ask.number("link")?);
    Ok(Input::Moved { link, observed })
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
