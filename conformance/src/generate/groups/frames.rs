//! The frames of groups.

use anyhow::Result;
use serde_json::{Value, json};

use super::charters::{charter, hash_of};
use super::posts::Post;
use super::*;
use crate::cases::Expected::Acceptable;

fn framed(sheet: &mut Sheet, ftype: u32, rest: Layout) -> Layout {
    joined(
        joined(number("type", 1, ftype), drawn(sheet, "group", 8)),
        rest,
    )
}

fn invite(stay: u32, charter: Layout) -> Layout {
    let group = &hash_of(&charter.0)[..8];
    let head = (cat![[1], group], json!({ "type": 1, "group": hex(group) }));
    joined(
        joined(head, number("stay", 4, stay)),
        nested("charter", charter),
    )
}

fn accept(sheet: &mut Sheet, stay: u32, class: u32) -> Layout {
    framed(
        sheet,
        2,
        joined(number("stay", 4, stay), number("class", 1, class)),
    )
}

fn sync(sheet: &mut Sheet, from: u32, most: u32, count: usize) -> Layout {
    let head = joined(number("from", 2, from), number("most", 1, most));
    let rest = joined(head, ids(sheet, count));
    framed(sheet, 5, rest)
}

/// The entries are drawn, since the codec does not check them.
fn entries(sheet: &mut Sheet, next: u32, count: usize) -> Layout {
    let bytes = sheet.bytes(134 * count);
    let fields = json!({ "entries": listed(&bytes, 134) });
    framed(sheet, 6, joined(number("next", 2, next), (bytes, fields)))
}

fn post(sheet: &mut Sheet, role: u32, change: impl FnOnce(&mut Post)) -> Layout {
    let mut post = Post::new(sheet);
    change(&mut post);
    let signature = match role {
        0 => (Vec::new(), json!({ "signature": null })),
        _ => drawn(sheet, "signature", 64),
    };
    let head = joined(number("role", 1, role), signature);
    let rest = joined(head, nested("post", post.layout(sheet)));
    framed(sheet, 7, rest)
}

fn receipts(sheet: &mut Sheet, count: usize) -> Layout {
    let receipts = (0..count).map(|_| {
        let head = joined(
            drawn(sheet, "id", 8),
            number("member", 2, sheet.below(1_000)),
        );
        joined(head, drawn(sheet, "receipt", 8))
    });
    let (bytes, shown): (Vec<_>, Vec<Value>) = receipts.unzip();
    framed(sheet, 8, (bytes.concat(), json!({ "receipts": shown })))
}

fn owed(sheet: &mut Sheet, len: usize) -> Layout {
    let rest = joined(drawn(sheet, "id", 8), drawn(sheet, "bits", len));
    framed(sheet, 9, rest)
}

fn here(sheet: &mut Sheet, view: Layout) -> Layout {
    let rest = joined(drawn(sheet, "sums", 128), view);
    framed(sheet, 10, rest)
}

fn have(sheet: &mut Sheet, flags: u8, count: usize) -> Layout {
    let rest = joined(
        (vec![flags], json!({ "prove": flags == 1 })),
        ids(sheet, count),
    );
    framed(sheet, 11, rest)
}

fn want(sheet: &mut Sheet, count: usize) -> Layout {
    let rest = ids(sheet, count);
    framed(sheet, 12, rest)
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("groupFrame");
    sheet.at("groups.md#frames", &["GRP-4"]);
    layouts(sheet)?;
    joining(sheet)?;
    lists(sheet)?;
    views(sheet)?;
    posts(sheet)?;
    sharing(sheet)
}

/// A port that shares no files may ignore these types.
fn sharing(sheet: &mut Sheet) -> Result<()> {
    for (name, ftype) in [("TRY", 16), ("BUSY", 17), ("SOON", 18)] {
        let id = drawn(sheet, "id", 8);
        let (bytes, fields) = framed(sheet, ftype, id);
        let answers = [json!({ "is": fields }), json!({ "refused": true })];
        sheet.add(name, &["WellFormed"], Acceptable, of(&bytes), &answers)?;
        cut(sheet, name, &bytes)?;
        trailing(sheet, name, &bytes)?;
    }
    Ok(())
}

fn layouts(sheet: &mut Sheet) -> Result<()> {
    let (id, heads) = (drawn(sheet, "id", 8), drawn_view(sheet, 3));
    let exact = [
        ("ACCEPT", accept(sheet, 258, 1)),
        ("DECLINE", framed(sheet, 3, number("stay", 4, 1))),
        ("LEAVE", framed(sheet, 4, number("stay", 4, 1 << 24))),
        ("SYNC", sync(sheet, 300, 28, 2)),
        ("ENTRIES", entries(sheet, 513, 2)),
        ("RECEIPTS", receipts(sheet, 2)),
        ("HERE", here(sheet, heads)),
        ("HAVE", have(sheet, 0, 3)),
        ("WANT", want(sheet, 2)),
        ("FETCH", framed(sheet, 13, id.clone())),
        ("GONE", framed(sheet, 14, id.clone())),
        ("DROPPED", framed(sheet, 15, number("stay", 4, 1))),
    ];
    all_exact(sheet, exact)?;
    for newer in ["GONE", "DROPPED"] {
        sheet.also(newer, json!({ "refused": true }))?;
    }
    let others = [
        ("OWED", owed(sheet, 3)),
        ("HAVE with prove", have(sheet, 1, 1)),
    ];
    all_good(sheet, "WellFormed", others)?;
    bad(sheet, "no bytes", "Cut", &[])?;
    let types = [
        ("type 0", framed(sheet, 0, id.clone())),
        ("type 255", framed(sheet, 255, id)),
    ];
    all_bad(sheet, "UnknownType", types)?;
    let flags = [
        ("HAVE with bit 1", have(sheet, 2, 1)),
        ("HAVE with prove and bit 7", have(sheet, 0x81, 1)),
    ];
    all_bad(sheet, "ReservedBit", flags)
}

fn joining(sheet: &mut Sheet) -> Result<()> {
    let owner = pk_of(sheet.array());
    let club = || charter(owner, 1, b"club");
    good(sheet, "INVITE", "WellFormed", invite(2, club()))?;
    let edges = [
        ("INVITE with the highest stay", invite(u32::MAX, club())),
        ("ACCEPT with class 0", accept(sheet, 1, 0)),
        ("ACCEPT with class 3", accept(sheet, 1, 3)),
    ];
    all_good(sheet, "Edge", edges)?;
    let beyond = [
        ("INVITE with stay 0", invite(0, club())),
        ("ACCEPT with stay 0", accept(sheet, 0, 1)),
        (
            "DECLINE with stay 0",
            framed(sheet, 3, number("stay", 4, 0)),
        ),
        ("LEAVE with stay 0", framed(sheet, 4, number("stay", 4, 0))),
        (
            "DROPPED with stay 0",
            framed(sheet, 15, number("stay", 4, 0)),
        ),
        ("ACCEPT with class 4", accept(sheet, 1, 4)),
        ("a charter with class 4", invite(1, charter(owner, 4, b"a"))),
        (
            "a charter without a name",
            invite(1, charter(owner, 1, b"")),
        ),
    ];
    all_bad(sheet, "OutOfRange", beyond)?;
    let (weak, _) = invite(1, charter(WEAK_KEY, 1, b"a"));
    bad(sheet, "an owner of small order", "BadKey", &weak)?;
    let other = flipped(&invite(1, club()).0, 8, 1);
    bad(sheet, "the charter of another group", "OtherGroup", &other)
}

fn lists(sheet: &mut Sheet) -> Result<()> {
    for (name, (bytes, fields)) in [
        ("SYNC of none", sync(sheet, 0, 1, 0)),
        ("ENTRIES of none", entries(sheet, 0, 0)),
        ("RECEIPTS of none", receipts(sheet, 0)),
        ("OWED without bits", owed(sheet, 0)),
        ("HAVE of none", have(sheet, 0, 0)),
        ("WANT of none", want(sheet, 0)),
    ] {
        cut(sheet, name, &bytes)?;
        good(sheet, name, "Edge", (bytes, fields))?;
    }
    let edges = [
        ("SYNC for no entry", sync(sheet, 0, 0, 1)),
        ("SYNC of 128, for 255", sync(sheet, 65_535, 255, 128)),
        ("ENTRIES of 128", entries(sheet, 65_535, 128)),
        ("RECEIPTS of 128", receipts(sheet, 128)),
        ("OWED for 1,000 members", owed(sheet, 125)),
        ("HAVE of 128", have(sheet, 1, 128)),
        ("WANT of 128", want(sheet, 128)),
    ];
    all_good(sheet, "Edge", edges)?;
    let beyond = [
        ("SYNC of 129", sync(sheet, 0, 1, 129)),
        ("ENTRIES of 129", entries(sheet, 0, 129)),
        ("RECEIPTS of 129", receipts(sheet, 129)),
        ("HAVE of 129", have(sheet, 0, 129)),
        ("WANT of 129", want(sheet, 129)),
    ];
    all_bad(sheet, "OutOfRange", beyond)
}

fn views(sheet: &mut Sheet) -> Result<()> {
    // As little-endian numbers these two are in the other order.
    let (low, high) = ([0x7f, 0, 0, 0, 0, 0, 0, 9], [0x80, 0, 0, 0, 0, 0, 0, 1]);
    let both = |sheet: &mut Sheet, name: &str, view: Layout| {
        let in_post = post(sheet, 0, |it| it.view = view.clone());
        [
            (format!("HERE with {name}"), here(sheet, view)),
            (format!("POST with {name}"), in_post),
        ]
    };
    for (name, view) in [
        ("no heads", view(&[])),
        ("64 heads", drawn_view(sheet, 64)),
        ("heads that ascend as bytes", view(&[low, high])),
    ] {
        for (comment, frame) in both(sheet, name, view) {
            good(sheet, &comment, "Edge", frame)?;
        }
    }
    for (name, flag, view) in [
        ("65 heads", "OutOfRange", drawn_view(sheet, 65)),
        ("heads that descend", "Unsorted", view(&[[0; 8], high, low])),
        ("a head twice", "Unsorted", view(&[low, low])),
    ] {
        for (comment, (bytes, _)) in both(sheet, name, view) {
            bad(sheet, &comment, flag, &bytes)?;
        }
    }
    Ok(())
}

fn posts(sheet: &mut Sheet) -> Result<()> {
    for role in 0..5 {
        let frame = post(sheet, role, |_| {});
        good(
            sheet,
            &format!("POST with role {role}"),
            "WellFormed",
            frame,
        )?;
    }
    let last = |more: u64| {
        move |it: &mut Post| (it.clock, it.expiry) = (u64::from(u32::MAX) * 1_000 + more, u32::MAX)
    };
    let (empty, fields) = post(sheet, 1, |it| it.body_len = 0);
    cut(sheet, "a post without a body", &empty)?;
    let edges = [
        ("a post without a body", (empty, fields)),
        ("kind 1 with any body", post(sheet, 1, |it| it.kind = 1)),
        ("kind 2 with any body", post(sheet, 1, |it| it.kind = 2)),
        (
            "the longest body",
            post(sheet, 2, |it| it.body_len = LONGEST_BODY),
        ),
        ("the latest clock", post(sheet, 0, last(0))),
    ];
    all_good(sheet, "Edge", edges)?;
    let beyond = [
        ("role 5", post(sheet, 5, |_| {})),
        (
            "a body too long",
            post(sheet, 0, |it| it.body_len = LONGEST_BODY + 1),
        ),
        ("a clock 1 ms beyond the expiry", post(sheet, 0, last(1))),
        (
            "a clock with its top bit set",
            post(sheet, 0, |it| it.clock |= 1 << 63),
        ),
    ];
    all_bad(sheet, "OutOfRange", beyond)?;
    let (bytes, _) = post(sheet, 0, |it| it.kind = 3);
    bad(sheet, "a post of kind 3", "UnknownType", &bytes)
}
