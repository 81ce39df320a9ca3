//! SEALs under a pair key, and the keys that their recipient tries.

use anyhow::{Result, ensure};
use serde_json::{Value, json};
use tom_core::crypto::{Suite, Tom1};

use crate::craft::*;
use crate::generate::forge::forged;
use crate::generate::sheet::{PLAIN, Sheet};

const SECTION: &str = "hybrid.md#the-pair-key-in-a-handshake";
/// The most keys that a node has for one peer. Spec HYB-14.
const MOST_KEYS: usize = 4;
const COMMIT_AT: usize = KID_AT + 1;

/// A SEAL that offers a session, and its recipient.
struct Letter {
    /// The request for its classical form.
    ask: Value,
    to: Peer,
    pair_key: String,
}

impl Letter {
    fn draw(sheet: &mut Sheet) -> Result<Self> {
        let from = sheet.peer()?;
        let to = sheet.peer()?;
        let ask = from.seal(&to, &sheet.hex(32), UNIX, &sheet.bytes(20));
        let pair_key = sheet.hex(32);
        // Its sid is a binding id of the hybrid form.
        let mut ask = offering(with(ask, json!({ "pairKey": pair_key })))?;
        if let Some(fields) = ask.as_object_mut() {
            fields.shift_remove("pairKey");
        }
        Ok(Self { ask, to, pair_key })
    }

    fn hybrid(&self) -> Value {
        with(self.ask.clone(), json!({ "pairKey": self.pair_key }))
    }

    fn receiving(&self, seal: &[u8], pair_keys: &[String]) -> Value {
        with(self.to.receiving(seal), json!({ "pairKeys": pair_keys }))
    }
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    let letter = Letter::draw(sheet)?;
    sealing(sheet, &letter)?;
    opening(sheet, &letter)?;
    bad_seals(sheet, &letter)?;
    answering(sheet, &letter)?;
    to_prekey(sheet)
}

fn sealing(sheet: &mut Sheet, letter: &Letter) -> Result<()> {
    sheet.group("seal");
    sheet.at(SECTION, &["HYB-1"]);
    let hybrid = sheet.computed("with an offer of a session", PLAIN, letter.hybrid())?;
    let classical = sheet.computed("the same without a pair key", PLAIN, letter.ask.clone())?;
    ensure!(
        hybrid["ackSecret"] != classical["ackSecret"],
        "the proof does not depend on the pair key"
    );
    let mut ask = Letter::draw(sheet)?.hybrid();
    ask["fields"]["sid"] = Value::Null;
    ask["prove"] = false.into();
    sheet.computed("without an offer or a commitment", PLAIN, ask)?;
    Ok(())
}

/// Adds a case in which `seal` decrypts, with its sender's proof, under the key at the place `under`.
fn opens(
    sheet: &mut Sheet,
    comment: &str,
    seal: &Sealed,
    ask: Value,
    under: Option<usize>,
) -> Result<()> {
    let is = sheet.computed(comment, PLAIN, ask)?;
    ensure!(is["under"] == json!(under), "{comment}: another key");
    ensure!(
        is["ackSecret"] == hex(&seal.secret),
        "{comment}: another proof"
    );
    Ok(())
}

fn opening(sheet: &mut Sheet, letter: &Letter) -> Result<()> {
    sheet.group("open");
    sheet.at(SECTION, &["HYB-1", "HYB-2"]);
    let seal = Sealed::make("seal", letter.hybrid())?;
    for place in 0..MOST_KEYS {
        let mut keys = sheet.hex_list(MOST_KEYS, 32);
        keys[place].clone_from(&letter.pair_key);
        let comment = format!("under key {place} of {MOST_KEYS}");
        let ask = letter.receiving(&seal.bytes, &keys);
        opens(sheet, &comment, &seal, ask, Some(place))?;
    }
    let right = &letter.pair_key;
    let keys = [sheet.hex(32), right.clone(), right.clone()];
    let ask = letter.receiving(&seal.bytes, &keys);
    opens(sheet, "the newest that fits counts", &seal, ask, Some(1))?;

    let classical = Sealed::make("seal", letter.ask.clone())?;
    for count in [0, 1, MOST_KEYS] {
        let comment = format!("a classical SEAL, and a list of {count}");
        let ask = letter.receiving(&classical.bytes, &sheet.hex_list(count, 32));
        opens(sheet, &comment, &classical, ask, None)?;
    }
    Ok(())
}

fn bad_seals(sheet: &mut Sheet, letter: &Letter) -> Result<()> {
    sheet.at(SECTION, &["HYB-2"]);
    let seal = Sealed::make("seal", letter.hybrid())?.bytes;
    for count in [0, 1, MOST_KEYS] {
        let comment = format!("its key is not in a list of {count}");
        let ask = letter.receiving(&seal, &sheet.hex_list(count, 32));
        sheet.dropped(&comment, "OtherKey", ask, BAD_SEAL)?;
    }
    let keys = [letter.pair_key.clone(), sheet.hex(32)];
    let ask = letter.receiving(&bad_tag(&seal), &keys);
    sheet.dropped("another tag", "Changed", ask, BAD_SEAL)?;
    let ask = letter.receiving(&flipped(&seal, COMMIT_AT, 1), &keys);
    sheet.dropped("another commitment", "Changed", ask, BAD_COMMIT)?;

    sheet.at(SECTION, &["HYB-1", "SES-4"]);
    let (ask, _) = forged(sheet, [0; 32], false)?;
    let ask = with(ask, json!({ "pairKeys": keys }));
    sheet.dropped("a sender's u of 0", "WeakKey", ask, WEAK_KEY)
}

fn answering(sheet: &mut Sheet, letter: &Letter) -> Result<()> {
    sheet.group("answer");
    sheet.at(SECTION, &["HYB-1"]);
    let seal = Sealed::make("seal", letter.hybrid())?;
    let keys = [sheet.hex(32), letter.pair_key.clone()];
    let mut ask = letter.receiving(&seal.bytes, &keys);
    ask["ephemeral"] = sheet.hex(32).into();
    ask["fields"] = json!({ "persists": false, "window": 128, "maxEnvelope": 1_200 });
    sheet.computed(
        "the RESP and the keys of a hybrid session",
        PLAIN,
        accepting(ask)?,
    )?;
    Ok(())
}

fn to_prekey(sheet: &mut Sheet) -> Result<()> {
    let mut letter = Letter::draw(sheet)?;
    let secret = sheet.array();
    letter.ask["prekey"] = json!({ "kid": 1, "spk": hex(&Tom1::x25519_base(&secret)) });
    sheet.group("seal");
    sheet.at(SECTION, &["HYB-1", "PRE-5"]);
    sheet.computed("to a prekey", PLAIN, letter.hybrid())?;

    sheet.group("open");
    sheet.at(SECTION, &["HYB-1", "HYB-2", "PRE-6"]);
    let by_prekey = |seal: &Sealed, keys: &[String]| {
        let prekey = json!({ "prekey": hex(&secret) });
        with(letter.receiving(&seal.bytes, keys), prekey)
    };
    let keys = [sheet.hex(32), letter.pair_key.clone()];
    let seal = Sealed::make("seal", letter.hybrid())?;
    let ask = by_prekey(&seal, &keys);
    opens(sheet, "by a prekey and a pair key", &seal, ask, Some(1))?;
    let classical = Sealed::make("seal", letter.ask.clone())?;
    let ask = by_prekey(&classical, &keys);
    opens(
        sheet,
        "a classical SEAL, by a prekey",
        &classical,
        ask,
        None,
    )?;
    let ask = by_prekey(&seal, &[]);
    sheet.dropped("by the prekey alone", "OtherKey", ask, BAD_SEAL)?;
    let ask = letter.receiving(&seal.bytes, &keys);
    sheet.dropped("by the pair key alone", "OtherKey", ask, BAD_SEAL)
}
