//! Binding ids and hedged keys. Spec: hardening.

use serde_json::{Value, json};
use tom_core::crypto::{Tom1, binding_sids, hedged_ephemeral};

use super::oneshot::chaining_key;
use crate::Not;
use crate::ask::{Ask, hex};

pub(super) fn binding_ids(ask: Ask<'_>) -> Result<Value, Not> {
    let ck = chaining_key(ask)?;
    let ids = |dir| binding_sids::<Tom1>(&ck, dir).map(|sid| hex(&sid));
    Ok(json!({ "initiator": ids(0), "responder": ids(1) }))
}

pub(super) fn hedge(ask: Ask<'_>) -> Result<Value, Not> {
    let (prologue, payload) = (ask.bytes("prologue")?, ask.bytes("payload")?);
    let ephemeral = hedged_ephemeral::<Tom1>(&ask.array("random")?, &prologue, &payload);
    Ok(json!({ "ephemeral": hex(&ephemeral) }))
}
