//! Frames and signatures of the add-on `roles`. See profiles-0.1.md, "Roles".

use serde_json::{Value, json};
use tom_core::crypto::Tom1;
use tom_core::error::DropReason;
use tom_core::identity::{PublicKey, SoftKeys};
use tom_core::wire::FRAME_HEAD_LEN;
use tom_core::wire::open::{Claim, MAX_CLAIMS, Order, Presence, RoleFrame, RoleFrameType, Vitals};

use super::ring::{entries, locator, with_locator};
use crate::Not;
use crate::ask::{Ask, hex};
use crate::encode::{candidates, written};
use crate::fields::joined;

/// The fields of a frame.
pub(super) fn said(kind: RoleFrameType, body: &[u8]) -> Result<Value, DropReason> {
    let fields = match RoleFrame::parse(kind, body)? {
        RoleFrame::Vitals(it) => {
            let [prompt, delay, lost] = [it.prompt, it.delay, it.lost].map(|it| it.unwrap_or(255));
            json!({
                "probation": it.probation, "standing": it.standing, "balance": it.balance,
                "prompt": prompt, "delay": delay, "lost": lost,
            })
        }
        RoleFrame::PresenceAsk(key) => json!({ "pk": hex(&key) }),
        RoleFrame::Presence(it) => {
            let claims: Value = it.claims.iter().flatten().map(claim_fields).collect();
            json!({ "pk": hex(&it.key), "first": it.first, "days": it.days, "claims": claims })
        }
        RoleFrame::Audit(it) => {
            let fields = json!({
                "signature": hex(&it.signature), "observer": hex(&it.observer), "time": it.time,
                "back": hex(&it.back.to_be_bytes()), "pk": hex(&it.member),
            });
            with_locator(fields, it.locator)
        }
        RoleFrame::Audited { point, passed } => {
            json!({ "point": hex(&point.to_be_bytes()), "passed": passed })
        }
        _ => return Err(DropReason::UnknownFrame),
    };
    Ok(joined(json!({ "ftype": kind.code() }), fields))
}

fn claim_fields(it: &Claim) -> Value {
    let (state, signature) = (hex(&it.state), hex(&it.signature));
    json!({ "day": it.day, "version": it.version, "state": state, "signature": signature })
}

/// A frame with these fields.
pub(super) fn frame(kind: RoleFrameType, fields: Ask<'_>) -> Result<Vec<u8>, Not> {
    let addresses;
    let frame = match kind {
        RoleFrameType::Vitals => RoleFrame::Vitals(Vitals {
            standing: fields.number::<i8>("standing")?.cast_unsigned(),
            probation: fields.truth("probation")?,
            balance: fields.signed("balance")?,
            prompt: Some(fields.number("prompt")?),
            delay: Some(fields.number("delay")?),
            lost: Some(fields.number("lost")?),
        }),
        RoleFrameType::PresenceAsk => RoleFrame::PresenceAsk(fields.array("pk")?),
        RoleFrameType::Presence => {
            let claims = entries(fields, "claims", MAX_CLAIMS, claim)?;
            RoleFrame::Presence(Presence {
                key: fields.array("pk")?,
                first: fields.number("first")?,
                days: fields.number("days")?,
                claims: std::array::from_fn(|n| claims.get(n).copied()),
            })
        }
        RoleFrameType::Audit => {
            addresses = candidates(fields)?;
            RoleFrame::Audit(Order {
                signature: fields.array("signature")?,
                observer: fields.array("observer")?,
                ..unsigned_order(fields, &addresses)?
            })
        }
        RoleFrameType::Audited => RoleFrame::Audited {
            point: u64::from_be_bytes(fields.array("point")?),
            passed: fields.truth("passed")?,
        },
        _ => return Err(Not::Unsupported("a frame of a later version")),
    };
    written(|out| frame.emit(out))
}

fn claim(fields: Ask<'_>) -> Result<Claim, Not> {
    Ok(Claim {
        day: fields.number("day")?,
        version: fields.number("version")?,
        state: fields.array("state")?,
        signature: fields.array("signature")?,
    })
}

fn unsigned_order<'a>(fields: Ask<'_>, addresses: &'a [u8]) -> Result<Order<'a>, Not> {
    Ok(Order {
        signature: [0; 64],
        observer: [0; 32],
        time: fields.number("time")?,
        back: u64::from_be_bytes(fields.array("back")?),
        member: fields.array("pk")?,
        locator: locator(fields, addresses)?,
    })
}

pub(super) fn sign_claim(ask: Ask<'_>) -> Result<Value, Not> {
    let keys = SoftKeys::from_seed(ask.array("seed")?);
    let (day, version) = (ask.number("day")?, ask.number("version")?);
    let claim = Claim::sign(&keys, day, version, ask.array("state")?);
    Ok(json!({ "signature": hex(&claim.signature) }))
}

pub(super) fn check_claim(ask: Ask<'_>) -> Result<Value, Not> {
    let (claim, key) = (claim(ask)?, PublicKey::from_bytes(ask.array("pk")?));
    Ok(json!({ "valid": key.is_ok_and(|key| claim.is_signed::<Tom1>(&key)) }))
}

pub(super) fn sign_order(ask: Ask<'_>) -> Result<Value, Not> {
    let keys = SoftKeys::from_seed(ask.array("seed")?);
    let fields = ask.object("fields")?;
    let addresses = candidates(fields)?;
    let order = unsigned_order(fields, &addresses)?.signed_by(&keys);
    let body = written(|out| RoleFrame::Audit(order).emit(out))?.split_off(FRAME_HEAD_LEN);
    Ok(json!({ "bytes": hex(&body) }))
}

pub(super) fn check_order(body: &[u8]) -> Result<Value, DropReason> {
    let RoleFrame::Audit(order) = RoleFrame::parse(RoleFrameType::Audit, body)? else {
        return Err(DropReason::UnknownFrame);
    };
    Ok(json!({ "point": hex(&order.point().to_be_bytes()), "valid": order.is_signed::<Tom1>() }))
}
