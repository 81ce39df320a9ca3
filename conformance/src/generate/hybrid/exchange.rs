//! Keys, ciphertexts and the pair key. A key takes 2.4 kB of the file, so each case is there once.

use anyhow::{Result, ensure};
use serde_json::{Value, json};
use tom_core::crypto::{Suite, Tom1};

use super::pads::{FLAGS_AT, HALF_AT, HALF_KEY, ID_AT, ID_LEN, KEEPS, KEY, SECOND};
use crate::craft::*;
use crate::generate::sheet::{PLAIN, Sheet};

const SECTION: &str = "hybrid.md#the-exchange";

/// The modulus of ML-KEM.
const Q: u16 = 3_329;
/// A key starts with this many coefficients of 12 bits.
const COEFFICIENTS: usize = 768;
const COEFFICIENT_MASK: u16 = 0x0FFF;

/// The bodies of two PADs, in the order of their arrival.
type Pads = [Vec<u8>; 2];

/// One exchange, in which only the answerer promises the pair key.
struct Exchange {
    /// The request for the key.
    offer: Value,
    key: Pads,
    /// The requests of the two ends, without `pads`.
    asker: Value,
    answerer: Value,
}

impl Exchange {
    fn draw(sheet: &mut Sheet) -> Result<Self> {
        let ends = json!({ "asker": sheet.peer()?.pk, "answerer": sheet.peer()?.pk });
        let offer = json!({ "random": sheet.hex(64), "keeps": true });
        let encapsulation = json!({ "random": sheet.hex(32), "keeps": false });
        Ok(Self {
            key: pads_of(&inspect("kemKey", &offer)?)?,
            asker: with(ends.clone(), encapsulation),
            answerer: with(ends, json!({ "random": offer["random"] })),
            offer,
        })
    }

    /// The key with another value for one coefficient, under the id that fits it.
    fn key_with(&self, coefficient: usize, value: u16) -> Pads {
        let key = cat![self.key[0][HALF_AT..], self.key[1][HALF_AT..]];
        let at = coefficient * 12 / 8;
        let shift = coefficient * 12 % 8;
        let old = u16::from_le_bytes([key[at], key[at + 1]]);
        let new = (old & !(COEFFICIENT_MASK << shift)) | (value << shift);
        let key = patched(&key, at, &new.to_le_bytes());
        let hash = Tom1::sha256(&[&key]);
        [
            cat![KEY, hash[..ID_LEN], [0], key[..HALF_KEY]],
            cat![KEY, hash[..ID_LEN], [SECOND], key[HALF_KEY..]],
        ]
    }
}

fn pads_of(result: &Value) -> Result<Pads> {
    Ok([unhex(&result["pads"][0])?, unhex(&result["pads"][1])?])
}

fn given(ask: &Value, [earlier, later]: &Pads) -> Value {
    with(ask.clone(), json!({ "pads": [hex(earlier), hex(later)] }))
}

/// The second half arrives first, and the first one has the opposite `keeps`.
fn reordered([first, second]: &Pads) -> Pads {
    [second.clone(), flipped(first, FLAGS_AT, KEEPS)]
}

fn with_other_id(pads: &Pads) -> Pads {
    pads.each_ref().map(|body| flipped(body, ID_AT, 1))
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    let exchange = Exchange::draw(sheet)?;
    sheet.group("kemKey");
    sheet.at(SECTION, &["HYB-3", "HYB-5"]);
    sheet.computed("with a promise", PLAIN, exchange.offer.clone())?;
    let ask = json!({ "random": sheet.hex(64), "keeps": false });
    sheet.computed("without a promise", PLAIN, ask)?;
    let made = encapsulating(sheet, &exchange)?;
    bad_keys(sheet, &exchange)?;
    decapsulating(sheet, &exchange, &made)
}

/// Returns the asker's result in `exchange`.
fn encapsulating(sheet: &mut Sheet, exchange: &Exchange) -> Result<Value> {
    sheet.group("encapsulate");
    sheet.at(SECTION, &["HYB-3", "HYB-6", "HYB-7"]);
    let ask = given(&exchange.asker, &exchange.key);
    let made = sheet.computed("to a promised key", PLAIN, ask)?;
    ensure!(made["promised"] == true, "the promise is lost");

    let ask = given(&exchange.asker, &reordered(&exchange.key));
    let is = with(made.clone(), json!({ "promised": false }));
    let comment = "the first half comes last, without the promise";
    sheet.valid(comment, "Reordered", ask, is)?;

    let ask = given(&exchange.asker, &exchange.key_with(0, Q - 1));
    let ask = with(ask, json!({ "keeps": true }));
    sheet.computed("a coefficient of q - 1, and a promise", "Edge", ask)?;
    Ok(made)
}

fn bad_keys(sheet: &mut Sheet, exchange: &Exchange) -> Result<()> {
    sheet.at(SECTION, &["HYB-6"]);
    let mut refused = |comment: &str, flag: &str, pads: Pads| {
        sheet.refused(comment, flag, given(&exchange.asker, &pads))
    };
    let key = exchange.key_with(0, Q);
    refused("the first coefficient is q", "Modulus", key)?;
    let key = exchange.key_with(COEFFICIENTS - 1, COEFFICIENT_MASK);
    refused("the last coefficient is 4,095", "Modulus", key)?;
    let key = with_other_id(&exchange.key);
    refused("another id in both halves", "OtherId", key)?;

    let [first, second] = &exchange.key;
    // A key ends with the seed of its matrix, for which any bytes pass the check of FIPS 203.
    let key = [first.clone(), flipped(second, second.len() - 1, 1)];
    refused("the key's last byte is changed", "OtherId", key)?;
    let key = [flipped(first, ID_AT, 1), second.clone()];
    refused("another id in the earlier half", "NotWhole", key)
}

fn decapsulating(sheet: &mut Sheet, exchange: &Exchange, made: &Value) -> Result<()> {
    sheet.group("decapsulate");
    sheet.at(SECTION, &["HYB-6", "HYB-7"]);
    let ciphertext = pads_of(made)?;
    let ask = |pads: &Pads| given(&exchange.answerer, pads);
    let is = |promised: bool| json!({ "pairKey": made["pairKey"], "promised": promised });
    sheet.valid("the asker's pair key", PLAIN, ask(&ciphertext), is(false))?;
    let comment = "the first half comes last, with a promise";
    sheet.valid(comment, "Reordered", ask(&reordered(&ciphertext)), is(true))?;

    let mut other_key = |comment: &str, flag: &str, ask: Value| {
        let is = sheet.computed(comment, flag, ask)?;
        ensure!(is["pairKey"] != made["pairKey"], "{comment}: the same key");
        Ok(())
    };
    let ends = &exchange.answerer;
    let swapped = json!({ "asker": ends["answerer"], "answerer": ends["asker"] });
    let swapped = with(ask(&ciphertext), swapped);
    other_key("asker and answerer change places", "OtherEnds", swapped)?;
    let [first, second] = &ciphertext;
    let altered = [flipped(first, HALF_AT, 1), second.clone()];
    other_key("the first byte is changed", "Altered", ask(&altered))?;
    let altered = [first.clone(), flipped(second, second.len() - 1, 1)];
    other_key("the last byte is changed", "Altered", ask(&altered))?;

    sheet.at(SECTION, &["HYB-6"]);
    let unexpected = with_other_id(&ciphertext);
    sheet.refused("for another key", "OtherId", ask(&unexpected))?;
    let mixed = [first.clone(), flipped(second, ID_AT + ID_LEN - 1, 1)];
    sheet.refused(
        "the ids of the halves end differently",
        "NotWhole",
        ask(&mixed),
    )?;
    let twice = [first.clone(), first.clone()];
    sheet.refused("the first half twice", "NotWhole", ask(&twice))?;
    sheet.refused("the halves of the key", "NotWhole", ask(&exchange.key))
}
