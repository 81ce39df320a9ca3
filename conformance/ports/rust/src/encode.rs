//! Encodes JSON fields as wire structures. Spec: conformance-member, "Fields".

use std::net::IpAddr;

use tom_core::wire::{
    Candidate, CandidateList, Class, MaxEnvelope, RespPayload, SealPayload, Sid, Terms, TooShort,
    Window,
};

use crate::Not;
use crate::ask::{Ask, unclear};

/// A buffer size that fits any structure.
const ROOM: usize = 70_000;

pub(crate) fn written(
    emit: impl FnOnce(&mut [u8]) -> Result<usize, TooShort>,
) -> Result<Vec<u8>, Not> {
    let mut out = vec![0; ROOM];
    let len = emit(&mut out).map_err(|TooShort| unclear("fields", "are too long"))?;
    out.truncate(len);
    Ok(out)
}

pub(crate) fn class(bits: u8) -> Result<Class, Not> {
    match bits {
        0..=3 => Ok(Class::from_bits(bits)),
        _ => Err(unclear("class", "is over 3")),
    }
}

pub(crate) fn candidates(fields: Ask<'_>) -> Result<Vec<u8>, Not> {
    candidate_list(fields.list("candidates")?)
}

pub(crate) fn candidate_list<'a>(
    candidates: impl Iterator<Item = Ask<'a>>,
) -> Result<Vec<u8>, Not> {
    let mut list = CandidateList::new();
    for candidate in candidates {
        let ip = candidate.text("ip")?.parse::<IpAddr>();
        let port = candidate.number("port")?;
        let candidate = match ip.map_err(|_| unclear("ip", "is no address"))? {
            IpAddr::V4(ip) => Candidate::V4 {
                address: ip.octets(),
                port,
            },
            IpAddr::V6(ip) => Candidate::V6 {
                address: ip.octets(),
                port,
            },
        };
        if !list.push(candidate) {
            return Err(unclear("candidates", "are too many"));
        }
    }
    written(|out| list.emit(out))
}

fn terms(fields: Ask<'_>) -> Result<Terms, Not> {
    Ok(Terms {
        persists: fields.truth("persists")?,
        window: match fields.number::<u32>("window")? {
            128 => Window::Narrow,
            1_024 => Window::Wide,
            _ => return Err(unclear("window", "is none")),
        },
        max_envelope: match fields.number::<u32>("maxEnvelope")? {
            1_200 => MaxEnvelope::B1200,
            4_096 => MaxEnvelope::B4096,
            16_384 => MaxEnvelope::B16384,
            65_535 => MaxEnvelope::B65535,
            _ => return Err(unclear("maxEnvelope", "is none")),
        },
    })
}

/// `sign` is the sign bit of the sender's key.
pub(crate) fn seal_payload(fields: Ask<'_>, sign: bool) -> Result<Vec<u8>, Not> {
    let content = fields.bytes("content")?;
    let payload = SealPayload {
        sign,
        sid: fields.maybe_array("sid")?.map(Sid),
        terms: terms(fields)?,
        content: &content,
    };
    written(|out| payload.emit(out))
}

pub(crate) fn resp_payload(fields: Ask<'_>) -> Result<Vec<u8>, Not> {
    let payload = RespPayload {
        sid: Sid(fields.array("sid")?),
        terms: terms(fields)?,
    };
    Ok(payload.bytes().to_vec())
}
