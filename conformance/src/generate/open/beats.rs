//! The fields and the encoding of peer records.

use anyhow::Result;
use serde_json::{Value, json};

use super::{Draft, contact, contacts};
use crate::craft::*;
use crate::generate::content::candidates;
use crate::generate::sheet::{PLAIN, Sheet};

/// The request to check a peer record.
pub(super) fn asked(bytes: &[u8]) -> Value {
    json!({ "bytes": hex(bytes), "unix": UNIX, "skew": 300 })
}

/// The fields of a draft. `more` has the optional ones.
fn fields(draft: &Draft, more: Value) -> Value {
    let none = json!({ "addresses": null, "name": null, "prekey": null, "relays": null });
    let head = json!({
        "time": draft.time,
        "service": draft.service & 7,
        "serves": draft.service & 8 != 0,
    });
    with(with(head, none), more)
}

/// The fields of a draft, with its key and signature.
pub(super) fn said(draft: &Draft, more: Value) -> Value {
    let bytes = draft.signed();
    let own = json!({ "pk": hex(&draft.pk()), "signature": hex(&bytes[bytes.len() - 64..]) });
    with(fields(draft, more), own)
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    let place = "overlay.md#peer-records";
    sheet.group("signBeat");
    sheet.at(place, &["OVL-6"]);
    for (comment, draft, more) in good(sheet) {
        let ask = json!({ "seed": hex(&draft.seed), "fields": fields(&draft, more) });
        let is = json!({ "bytes": hex(&draft.signed()) });
        sheet.valid(comment, PLAIN, ask, is)?;
    }
    sheet.group("beat");
    sheet.at(place, &["OVL-3"]);
    for (comment, draft, more) in good(sheet) {
        sheet.valid(comment, PLAIN, asked(&draft.signed()), said(&draft, more))?;
    }
    odd(sheet)?;
    bad(sheet)?;
    cut(sheet)
}

/// Ordinary peer records.
fn good(sheet: &mut Sheet) -> Vec<(&'static str, Draft, Value)> {
    let plain = Draft::new(sheet);
    let mut serving = Draft::new(sheet);
    serving.service = 8 | 4;
    let (list, addresses) = candidates(sheet, 4);
    let (two, near) = contacts(sheet, 2);
    vec![
        ("nothing but its key", plain.clone(), json!({})),
        (
            "a server that strangers can dial",
            serving.clone().with(1, &list),
            json!({ "addresses": addresses }),
        ),
        (
            "a name",
            plain.clone().with(2, "Zoë ☎".as_bytes()),
            json!({ "name": "Zoë ☎" }),
        ),
        (
            "a prekey",
            plain.clone().with(3, &[7; 37]),
            json!({ "prekey": { "kid": 7, "created": 0x0707_0707, "spk": hex(&[7; 32]) } }),
        ),
        ("relays", plain.with(4, &two), json!({ "relays": near })),
        (
            "all there is to say",
            serving.with(1, &list).with(2, b"Ada").with(4, &two),
            json!({ "addresses": addresses, "name": "Ada", "relays": near }),
        ),
    ]
}

/// Valid peer records with unknown fields or extreme values.
fn odd(sheet: &mut Sheet) -> Result<()> {
    let plain = Draft::new(sheet);
    let name = "n".repeat(32);
    let full = plain.clone().with(5, &[0; 200]).with(6, &[0; 116]);
    let field = |tag: u8, value: &[u8]| plain.clone().with(tag, value);
    let mut case = |comment: &str, flag: &str, draft: Draft, more| {
        sheet.valid(comment, flag, asked(&draft.signed()), said(&draft, more))
    };
    let comment = "a tag of a later version behind a name";
    let draft = field(2, b"A").with(255, &[1, 2]);
    let is = json!({ "name": "A" });
    case(comment, "UnknownTag", draft, is)?;
    let draft = field(0, b"").with(2, b"A");
    let is = json!({ "name": "A" });
    case("tag 0 and a name", "UnknownTag", draft, is)?;
    let comment = "a prekey of no number, which counts for nothing";
    let draft = field(3, &[0; 37]);
    let is = json!({ "prekey": { "kid": 0, "created": 0, "spk": hex(&[0; 32]) } });
    case(comment, "Edge", draft, is)?;
    let draft = field(1, &[1, 9, 2, 0, 0]);
    let is = json!({ "addresses": [] });
    case("an address of an unknown kind", "UnknownTag", draft, is)?;
    let is = json!({ "addresses": [] });
    case("a list of no addresses", "Edge", field(1, &[0]), is)?;
    let is = json!({ "name": name });
    case("a name of 32 bytes", "Edge", field(2, name.as_bytes()), is)?;
    case("320 bytes of fields", "Edge", full, json!({}))
}

/// Names with control characters or invalid UTF-8.
const UNREADABLE: [(&str, &[u8]); 5] = [
    ("a name with a line's end", b"A\n"),
    ("a name with U+007F", b"A\x7f"),
    ("a name with U+0085", "A\u{85}".as_bytes()),
    ("a name in Latin-1", b"Zo\xeb"),
    ("a name with a long form of a letter", b"\xc1\x81"),
];

/// Malformed peer records with valid signatures.
fn bad(sheet: &mut Sheet) -> Result<()> {
    let plain = Draft::new(sheet);
    let field = |tag: u8, value: &[u8]| plain.clone().with(tag, value);
    let raw = |fields: &[u8]| Draft {
        fields: fields.to_vec(),
        ..plain.clone()
    };
    let serves = |service: u8| Draft {
        service,
        ..plain.clone()
    };
    let (five, _) = candidates(sheet, 5);
    let four: Vec<u8> = (0..4).flat_map(|_| contact(sheet, 1).0).collect();
    let four = cat![[4], four];
    let (one, _) = contacts(sheet, 1);
    let both = Draft {
        service: 5,
        ..raw(&[0; 321])
    };
    let mut case = |comment: &str, flag: &str, draft: Draft, drop| {
        sheet.dropped(comment, flag, asked(&draft.signed()), drop)
    };
    case("a service of 5", "BadHead", serves(5), BAD_FLAGS)?;
    let draft = serves(15);
    case("a service of 7 that serves", "BadHead", draft, BAD_FLAGS)?;
    case("bit 4 of the service", "BadHead", serves(16), BAD_FLAGS)?;
    case("bit 7 of the service", "BadHead", serves(128), BAD_FLAGS)?;
    case("321 bytes of fields", "BadHead", raw(&[0; 321]), TOO_BIG)?;
    let comment = "a service of 5 and 321 bytes of fields";
    case(comment, "Order", both, BAD_FLAGS)?;
    let draft = field(2, b"A").with(1, &[0]);
    case("a name before an address", "BadField", draft, NOT_CANONICAL)?;
    let draft = field(9, b"").with(9, b"");
    case("an unknown tag twice", "BadField", draft, NOT_CANONICAL)?;
    case("a tag alone", "BadField", raw(&[9]), TRUNCATED)?;
    let comment = "a field longer than all fields";
    case(comment, "BadField", raw(&[9, 2, 0]), BAD_LENGTH)?;
    let draft = raw(&[2, 1, 65, 2, 9, 65]);
    case("a second name that is cut", "Order", draft, NOT_CANONICAL)?;
    case("five addresses", "BadField", field(1, &five), BAD_COUNT)?;
    let comment = "five addresses, and none is there";
    case(comment, "Order", field(1, &[5]), BAD_COUNT)?;
    let draft = field(1, &[]);
    case("addresses of no bytes", "BadField", draft, TRUNCATED)?;
    let draft = field(1, &[1, 4, 7, 0, 0, 0, 0, 0, 0, 0]);
    case("an address of seven bytes", "BadField", draft, BAD_LENGTH)?;
    let draft = field(1, &[0, 0]);
    case("bytes behind the addresses", "BadField", draft, BAD_LENGTH)?;
    case("a name of no bytes", "BadName", field(2, b""), BAD_LENGTH)?;
    let draft = field(2, &[b'n'; 33]);
    case("a name of 33 bytes", "BadName", draft, BAD_LENGTH)?;
    for (comment, name) in UNREADABLE {
        case(comment, "BadName", field(2, name), NOT_CANONICAL)?;
    }
    let draft = field(3, &[7; 36]);
    case("a prekey cut short", "BadField", draft, TRUNCATED)?;
    let draft = field(3, &[7; 38]);
    case("a prekey and more", "BadField", draft, BAD_LENGTH)?;
    case("four relays", "BadField", field(4, &four), BAD_COUNT)?;
    let draft = field(4, &one[..20]);
    case("a relay that is cut", "BadField", draft, TRUNCATED)?;
    let draft = field(4, &cat![one, [0]]);
    case("bytes behind the relays", "BadField", draft, BAD_LENGTH)?;
    let draft = field(2, b"").with(4, &four);
    case("a bad name before four relays", "Order", draft, BAD_LENGTH)
}

/// Peer records that are truncated or have trailing bytes.
fn cut(sheet: &mut Sheet) -> Result<()> {
    let good = Draft::new(sheet).with(2, b"Ada").signed();
    let bad = cat![Draft::new(sheet).with(2, b"").signed()[..41], [0; 63]];
    let mut case =
        |comment, flag, bytes: &[u8], drop| sheet.dropped(comment, flag, asked(bytes), drop);
    case("38 bytes", "BadHead", &good[..38], TRUNCATED)?;
    case("no end of its fields", "BadHead", &good[..42], BAD_LENGTH)?;
    let bytes = &good[..good.len() - 1];
    case("63 bytes of a signature", "BadHead", bytes, TRUNCATED)?;
    let bytes = cat![good, [0]];
    case("a byte behind the signature", "BadHead", &bytes, BAD_LENGTH)?;
    let comment = "no name, and 63 bytes of a signature";
    case(comment, "Order", &bad, BAD_LENGTH)
}
