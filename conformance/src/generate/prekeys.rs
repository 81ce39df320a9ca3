//! 0-RTT messages to prekeys.

use anyhow::Result;
use serde_json::json;
use tom_core::crypto::{Suite, Tom1};

use super::sheet::{PLAIN, Sheet};
use crate::craft::*;

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("seal");
    sheet.at("prekeys.md#prekeys", &["PRE-5", "SES-1"]);
    let mut all = Vec::new();
    for kid in [1, 2, 255] {
        let (from, to) = (sheet.peer()?, sheet.peer()?);
        let (ephemeral, secret) = (sheet.hex(32), sheet.array());
        let mut ask = from.seal(&to, &ephemeral, UNIX, &sheet.bytes(20));
        ask["fields"]["persists"] = true.into();
        ask["prekey"] = json!({ "kid": kid, "spk": hex(&Tom1::x25519_base(&secret)) });
        let is = sheet.computed(&format!("to prekey {kid}"), PLAIN, ask)?;
        all.push((kid, to, secret, unhex(&is["bytes"])?));
    }
    sheet.group("open");
    sheet.at("prekeys.md#prekeys", &["PRE-6", "SES-1"]);
    for (kid, to, secret, seal) in all {
        let by_prekey = |seal: &[u8]| with(to.receiving(seal), json!({ "prekey": hex(&secret) }));
        sheet.computed(&format!("by prekey {kid}"), PLAIN, by_prekey(&seal))?;
        let comment = format!("to prekey {kid}, by the identity key");
        sheet.dropped(&comment, "OtherKey", to.receiving(&seal), BAD_SEAL)?;
        let comment = format!("to prekey {kid}, and says another number");
        let ask = by_prekey(&flipped(&seal, KID_AT, 64));
        sheet.dropped(&comment, "OtherKid", ask, BAD_SEAL)?;
    }
    Ok(())
}
