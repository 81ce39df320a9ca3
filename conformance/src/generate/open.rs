//! The open network: its frames, and valid and forged peer records.

mod beats;
mod forged;

use anyhow::Result;
use serde_json::json;
use tom_core::identity::{Keys, SoftKeys};

use super::content::candidates;
use super::frames::{BadFrames, Family, Layout, a_ping, counted, opaque, skipped, typed};
use super::sheet::Sheet;
use crate::craft::*;

/// An unsigned peer record.
#[derive(Clone, Debug)]
pub(super) struct Draft {
    pub(super) seed: [u8; 32],
    time: u32,
    pub(super) service: u8,
    fields: Vec<u8>,
}

impl Draft {
    pub(super) fn new(sheet: &mut Sheet) -> Self {
        Self {
            seed: sheet.array(),
            time: UNIX,
            service: sheet.below(5) as u8,
            fields: Vec::new(),
        }
    }

    pub(super) fn with(mut self, tag: u8, value: &[u8]) -> Self {
        self.fields.extend([tag, value.len() as u8]);
        self.fields.extend(value);
        self
    }

    fn pk(&self) -> [u8; 32] {
        *SoftKeys::from_seed(self.seed).public().as_bytes()
    }

    /// The signed bytes, without the label.
    fn said(&self) -> Vec<u8> {
        let len = self.fields.len() as u16;
        let head = cat![self.pk(), self.time.to_le_bytes(), [self.service]];
        cat![head, len.to_le_bytes(), self.fields]
    }

    pub(super) fn signed(&self) -> Vec<u8> {
        signed(self.seed, b"tom-beat", &self.said())
    }
}

/// Appends the signature over the label and the message.
fn signed(seed: [u8; 32], label: &[u8], said: &[u8]) -> Vec<u8> {
    let signature = SoftKeys::from_seed(seed).sign(&cat![label, said]);
    cat![said, signature.0]
}

/// A contact and its fields.
fn contact(sheet: &mut Sheet, count: u8) -> Layout {
    let pk = sheet.bytes(32);
    let (list, said) = candidates(sheet, count);
    let fields = json!({ "pk": hex(&pk), "candidates": said });
    (cat![pk, list], fields)
}

fn contacts(sheet: &mut Sheet, count: u8) -> Layout {
    counted(count, || {
        let candidates = 1 + sheet.below(2) as u8;
        contact(sheet, candidates)
    })
}

/// A peer record with an address and a name.
fn beat(sheet: &mut Sheet) -> Vec<u8> {
    let (list, _) = candidates(sheet, 1);
    let draft = Draft::new(sheet).with(1, &list).with(2, b"Ada");
    draft.signed()
}

fn beats(sheet: &mut Sheet, count: u8) -> Layout {
    counted(count, || opaque(beat(sheet)))
}

const FRAMES: Family = Family {
    types: NEIGHBOUR..=KEEP,
    draw: made,
};

/// Draws a frame of this type.
fn made(sheet: &mut Sheet, ftype: u8) -> Layout {
    let (body, fields) = match ftype {
        NEIGHBOUR => {
            let what = 1 + sheet.below(5) as u8;
            (vec![what], json!({ "what": what }))
        }
        PEERS => {
            let (count, answer) = (sheet.below(4) as u8, sheet.below(2) == 1);
            let (list, said) = beats(sheet, count);
            let body = cat![[u8::from(answer)], list];
            (body, json!({ "answer": answer, "beats": said }))
        }
        MEET => {
            let (by, beat) = (sheet.bytes(8), beat(sheet));
            let fields = json!({ "by": hex(&by), "beat": hex(&beat) });
            (cat![by, beat], fields)
        }
        FIND => {
            let (nonce, handle) = (sheet.below(u32::MAX), sheet.bytes(8));
            let fields = json!({ "nonce": nonce, "handle": hex(&handle) });
            (cat![nonce.to_le_bytes(), handle], fields)
        }
        FOUND => {
            let (nonce, some, near) = (sheet.below(u32::MAX), sheet.below(2), sheet.below(13));
            let (list, said) = beats(sheet, some as u8);
            let (nearer, who) = contacts(sheet, near as u8);
            let fields = json!({ "nonce": nonce, "beats": said, "contacts": who });
            (cat![nonce.to_le_bytes(), list, nearer], fields)
        }
        _ => {
            let beat = beat(sheet);
            let fields = json!({ "beat": hex(&beat) });
            (beat, fields)
        }
    };
    typed(ftype, &body, fields)
}

fn bad_bodies(sheet: &mut Sheet, bad: &mut BadFrames) {
    let (one, handle) = (beat(sheet), sheet.bytes(8));
    let (near, _) = contact(sheet, 1);
    let found = |rest: &[u8]| cat![[7, 0, 0, 0], rest];
    let cut = |bytes: &[u8], by: usize| bytes[..bytes.len() - by].to_vec();
    let double = Draft::new(sheet).with(2, b"A").with(2, b"B").signed();
    let long = cat![[0; 37], 321_u16.to_le_bytes(), [0; 400]];
    // A contact whose IPv4 candidate has seven bytes.
    let crooked = cat![[0; 32], [1, 4, 7], [0; 7]];

    bad.ftype = NEIGHBOUR;
    bad.add("NEIGHBOUR without a word", &[], TRUNCATED);
    bad.add("NEIGHBOUR 0", &[0], BAD_FLAGS);
    bad.add("NEIGHBOUR 6", &[6], BAD_FLAGS);
    bad.add("NEIGHBOUR and more", &[1, 0], BAD_LENGTH);

    bad.ftype = PEERS;
    bad.add("PEERS without a count", &[0], TRUNCATED);
    bad.add("PEERS with a flag nobody knows", &[2, 0], BAD_FLAGS);
    bad.add("PEERS of nine", &[0, 9], BAD_COUNT);
    let body = cat![[0, 2], one];
    bad.add("PEERS of two, and one is there", &body, TRUNCATED);
    let body = cat![[0, 1], one, one];
    bad.add("PEERS of one, and two are there", &body, BAD_LENGTH);
    let comment = "PEERS with a good beat and a bad one";
    let body = cat![[0, 2], one, double];
    bad.flagged(comment, "BadBeat", &body, NOT_CANONICAL);

    bad.ftype = MEET;
    bad.add("MEET by seven bytes", &cut(&handle, 1), TRUNCATED);
    bad.add("MEET without a beat", &handle, TRUNCATED);
    bad.add("MEET and more", &cat![handle, one, [0]], BAD_LENGTH);

    bad.ftype = FIND;
    bad.add("FIND cut in its handle", &found(&handle[..7]), TRUNCATED);
    bad.add("FIND and more", &found(&[0; 9]), BAD_LENGTH);

    bad.ftype = FOUND;
    bad.add("FOUND without contacts", &found(&[0]), TRUNCATED);
    bad.add("FOUND with nine beats", &found(&[9]), BAD_COUNT);
    bad.add("FOUND with thirteen contacts", &found(&[0, 13]), BAD_COUNT);
    let body = found(&cat![[0, 1], near[..32]]);
    bad.add("FOUND with a contact that is a key alone", &body, TRUNCATED);
    let body = found(&cat![[0, 1], near[..32], [9]]);
    bad.add("FOUND with a contact of nine addresses", &body, BAD_COUNT);
    let body = found(&cat![[0, 1], crooked]);
    bad.add("FOUND with an address of seven bytes", &body, BAD_LENGTH);
    bad.add("FOUND and more", &found(&[0, 0, 0]), BAD_LENGTH);

    bad.ftype = KEEP;
    bad.add("KEEP of nothing", &[], TRUNCATED);
    bad.add("KEEP of two", &cat![one, one], BAD_LENGTH);
    let body = cut(&one, 1);
    bad.add("KEEP of a beat cut in its signature", &body, TRUNCATED);
    let body = cut(&one, 65);
    bad.add("KEEP of a beat cut in its fields", &body, BAD_LENGTH);
    bad.flagged("KEEP of a beat that is too long", "BadBeat", &long, TOO_BIG);
    let comment = "KEEP of a beat with two names";
    bad.flagged(comment, "BadBeat", &double, NOT_CANONICAL);
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    let place = "overlay.md#frames";
    sheet.group("openDatagram");
    sheet.at(place, &["OVL-2"]);
    FRAMES.decoded(sheet)?;
    let (eight, said) = beats(sheet, 8);
    let is = json!({ "frames": [{ "ftype": PEERS, "answer": true, "beats": said }] });
    let bytes = frame(PEERS, &cat![[1], eight]);
    sheet.valid("PEERS of eight", "Edge", of(&bytes), is)?;
    sheet.bad_frames(bad_bodies)?;
    let frames = [a_ping(), skipped(frame(KEEP, &[]), TRUNCATED), a_ping()];
    sheet.bad_datagram("an empty KEEP between two PINGs", "Middle", &frames)?;
    beats::cases(sheet)?;
    forged::cases(sheet)
}
