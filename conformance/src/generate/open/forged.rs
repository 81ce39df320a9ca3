//! Well-formed peer records that are stale or badly signed.

use anyhow::Result;
use serde_json::json;

use super::beats::asked;
use super::{Draft, signed};
use crate::craft::*;
use crate::generate::sheet::Sheet;

/// Records of service 3 without fields. Their signatures were computed with integer arithmetic, and
/// each would pass some lax verifier.
const NOT_STRICT: [(&str, &str); 4] = [
    (
        "S is not reduced",
        "f27cb81402e6860c926ff81f393d14340e41a70bc0b0195cf64a90b348cb2fc400d2496b030000f87a22889707d326b221b2dba4102625f99227c2febe06664c8d9409eb213e216005bcfaee946b0e55a213b84b0e8e07762b88637ae9a72e9d58719e74410b19",
    ),
    (
        "R is of small order",
        "f27cb81402e6860c926ff81f393d14340e41a70bc0b0195cf64a90b348cb2fc400d2496b03000001000000000000000000000000000000000000000000000000000000000000001219b441b2aff2ef8de8050d46f512433bf095b32d39f21e3f3e669c5b11590a",
    ),
    (
        "it holds with the cofactor alone",
        "988b8b06afc3abd50c44e1396f4587342176485abb80721cfde8385f5e9320ce00d2496b030000f87a22889707d326b221b2dba4102625f99227c2febe06664c8d9409eb213e211951f2b9153a48ca0366d9b92109dee660699d71cd8d2384b9b604faafa1020b",
    ),
    (
        "the key is of small order",
        "010000000000000000000000000000000000000000000000000000000000000000d2496b030000f87a22889707d326b221b2dba4102625f99227c2febe06664c8d9409eb213e2103fcae421b119b26bafd00b62f5b87e41fe5abef52055e4964b82fb213f59301",
    ),
];

/// A key with a part of small order, and a signature that holds without the cofactor.
const MIXED: &str = "988b8b06afc3abd50c44e1396f4587342176485abb80721cfde8385f5e9320ce00d2496b0300002561dfa96ca90f2865187cd777a131ec4540a8137887f87b6b4dbbed1fbe011e4c6cb9e17b0c15b0de2606e011756b6b8930ec778e690a2d47e2fd94cc24be01";

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    times(sheet)?;
    sheet.group("beat");
    sheet.at("overlay.md#peer-records", &["OVL-6", "IDN-4"]);
    for (comment, bytes) in NOT_STRICT {
        let ask = json!({ "bytes": bytes, "unix": UNIX, "skew": 300 });
        sheet.dropped(comment, "NotStrict", ask, BAD_BEAT)?;
    }
    let ask = json!({ "bytes": MIXED, "unix": UNIX, "skew": 300 });
    sheet.computed("a key with a part of small order signed it", "Edge", ask)?;
    sheet.at("overlay.md#peer-records", &["OVL-6"]);
    let draft = Draft::new(sheet).with(2, b"Ada");
    let good = draft.signed();
    for (comment, at) in [
        ("the time is another", 32),
        ("it serves after all", 36),
        ("the name is another", 42),
        ("R is another", 45),
        ("S is another", good.len() - 10),
    ] {
        let bits = if at == 36 { 8 } else { 1 };
        let bytes = flipped(&good, at, bits);
        sheet.dropped(comment, "Changed", asked(&bytes), BAD_BEAT)?;
    }
    let said = draft.said();
    let other = sheet.array();
    let under = |label: &[u8]| signed(draft.seed, label, &said);
    let claiming = |key: &[u8]| signed(draft.seed, b"tom-beat", &patched(&said, 0, key));
    for (comment, bytes) in [
        ("signed by somebody else", signed(other, b"tom-beat", &said)),
        ("signed without the label", under(b"")),
        ("signed under another label", under(b"tom-hdl")),
        ("a key that is no point", claiming(&cat![[2], [0; 31]])),
        ("a key beyond the field", claiming(&[0xFF; 32])),
        ("signed by nobody", cat![said, [0; 64]]),
    ] {
        sheet.dropped(comment, "StrangeKey", asked(&bytes), BAD_BEAT)?;
    }
    Ok(())
}

/// A peer record is valid for two epochs, plus the clock skew.
fn times(sheet: &mut Sheet) -> Result<()> {
    sheet.group("beat");
    sheet.at("overlay.md#peer-records", &["OVL-7"]);
    let draft = Draft::new(sheet);
    let bytes = draft.signed();
    let is = super::beats::said(&draft, json!({}));
    let at = |unix: u32, skew: u32| json!({ "bytes": hex(&bytes), "unix": unix, "skew": skew });
    for (comment, unix, skew) in [
        ("as far ahead as clocks may differ", UNIX - 300, 300),
        ("two epochs ago, and clocks differ", UNIX + 1_500, 300),
        (
            "half an hour ahead where radio links are",
            UNIX - 1_800,
            1_800,
        ),
    ] {
        sheet.valid(comment, "Edge", at(unix, skew), is.clone())?;
    }
    for (comment, unix, skew) in [
        ("a second too far ahead", UNIX - 301, 300),
        ("a second too old", UNIX + 1_501, 300),
        ("an hour old", UNIX + 3_600, 1_800),
        ("before there was time", 0, 300),
    ] {
        sheet.dropped(comment, "Stale", at(unix, skew), STALE_BEAT)?;
    }
    let forged = flipped(&bytes, bytes.len() - 10, 1);
    let ask = json!({ "bytes": hex(&forged), "unix": UNIX + 9_999, "skew": 300 });
    sheet.dropped("old and forged", "Order", ask, STALE_BEAT)
}
