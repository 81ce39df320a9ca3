//! Frames and signatures of accounts, presence and audits. Spec: conformance-member, "Functions".

use serde_json::{Value, json};
use tom_core::crypto::Tom1;
use tom_core::error::DropReason;
use tom_core::identity::{PublicKey, SoftKeys};
use tom_core::wire::FRAME_HEAD_LEN;
use tom_core::wire::open::{Claim, Order, RoleFrame, RoleFrameType};

use super::ring::{locator, with_locator};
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
