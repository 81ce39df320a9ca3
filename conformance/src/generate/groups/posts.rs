//! Posts: their hashes, signatures and receipts.

use anyhow::{Context, Result};
use serde_json::json;
use tom_core::crypto::{Suite, Tom1};
use tom_core::identity::{Keys, SoftKeys};

use super::{Layout, Sheet, WEAK_KEY, drawn, drawn_view, joined, number, pk_of, signature};
use crate::craft::*;

/// A post, valid or not.
pub(super) struct Post {
    pub(super) clock: u64,
    pub(super) expiry: u32,
    pub(super) kind: u32,
    pub(super) view: Layout,
    pub(super) body_len: usize,
}

impl Post {
    pub(super) fn new(sheet: &mut Sheet) -> Self {
        Self {
            clock: u64::from(UNIX) * 1_000 + 7,
            expiry: UNIX + 86_400,
            kind: 0,
            view: drawn_view(sheet, 2),
            body_len: 20,
        }
    }

    pub(super) fn layout(self, sheet: &mut Sheet) -> Layout {
        let clock = self.clock.to_le_bytes();
        let parts = [
            number("number", 4, sheet.below(u32::MAX)),
            (clock.to_vec(), json!({ "clock": hex(&clock) })),
            number("expiry", 4, self.expiry),
            number("kind", 1, self.kind),
            self.view,
            drawn(sheet, "body", self.body_len),
        ];
        let author = number("author", 2, sheet.below(1_000));
        parts.into_iter().fold(author, joined)
    }
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("signPost");
    sheet.at("groups.md#posts", &[]);
    for (comment, heads, body_len) in [
        ("a post", 2, 20),
        ("no heads and no body", 0, 0),
        ("a long post", 9, 800),
    ] {
        let (seed, group, view) = (sheet.array(), sheet.bytes(32), drawn_view(sheet, heads));
        let (post, _) = Post {
            view,
            body_len,
            ..Post::new(sheet)
        }
        .layout(sheet);
        let hash = Tom1::sha256(&[b"ToM1-post", &group, &post]);
        let ask = json!({ "seed": hex(&seed), "group": hex(&group), "bytes": hex(&post) });
        let is =
            json!({ "hash": hex(&hash), "signature": hex(&signature(seed, b"ToM1-post", &hash)) });
        sheet.valid(comment, "Derived", ask, is)?;
    }
    receipts(sheet)
}

fn receipts(sheet: &mut Sheet) -> Result<()> {
    sheet.group("receipt");
    let (one, other, hash) = (sheet.array(), sheet.array(), sheet.bytes(32));
    let request = |seed: [u8; 32], author: [u8; 32], member: [u8; 32]| {
        let keys = json!({ "author": hex(&author), "member": hex(&member) });
        with(json!({ "seed": hex(&seed), "hash": hex(&hash) }), keys)
    };
    for (comment, seed, author, member) in [
        ("made by the member", other, one, other),
        ("made by the author", one, one, other),
        ("with the two exchanged", one, other, one),
        ("of the author for its own post", one, one, one),
    ] {
        let theirs = SoftKeys::from_seed(member).public().to_x();
        let shared = SoftKeys::from_seed(author).agree(&theirs).ok();
        let (shared, member) = (shared.context("a weak key")?, pk_of(member));
        let receipt = Tom1::sha256(&[b"ToM1-receipt", shared.as_bytes(), &hash, &member]);
        let is = json!({ "receipt": hex(&receipt[..8]) });
        sheet.valid(comment, "Derived", request(seed, pk_of(author), member), is)?;
    }
    let weak = request(one, pk_of(one), WEAK_KEY);
    sheet.refused("a member of small order", "BadKey", weak)
}
