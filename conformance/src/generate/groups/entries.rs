//! Which entries a roster takes. Each refused one has a single fault.

use anyhow::Result;

use super::script::*;
use super::{NO_POINT, Sheet, WEAK_KEY, with_order_added};
use crate::craft::{UNIX, flipped};

/// Ann is an admin and has added Bob, which is the only head.
struct Before {
    script: Script,
    opened: Place,
    added: Place,
}

impl Before {
    /// Adds a case whose last entry is refused, and changes nothing.
    fn refuses_bytes(
        &self,
        sheet: &mut Sheet,
        comment: &str,
        flag: &str,
        entry: Vec<u8>,
    ) -> Result<()> {
        let mut script = self.script.clone();
        script.refused.push(script.entries.len());
        script.entries.push(entry);
        let members = [OWNER.plain(), ANN.admin(), BOB.plain()];
        script.case(sheet, comment, flag, &[self.added], &members)
    }

    fn refuses(
        &self,
        sheet: &mut Sheet,
        comment: &str,
        flag: &str,
        parent: Place,
        says: Says,
    ) -> Result<()> {
        self.refuses_bytes(sheet, comment, flag, written(parent, says))
    }
}

fn written(parent: Place, says: Says) -> Vec<u8> {
    let (mut script, _) = Script::new();
    script.write(parent, says);
    script.entries.concat()
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("roster");
    sheet.at("groups.md#roster", &["GRP-1"]);
    let (mut script, opened) = Script::with_admin();
    let added = script.add(opened.root(ANN), BOB);
    let before = Before {
        script,
        opened,
        added,
    };
    taken(sheet, &before)?;
    fields(sheet, &before)?;
    places(sheet, &before)?;
    forged(sheet, &before)?;
    handed_over(sheet, &before)?;
    early(sheet)
}

fn taken(sheet: &mut Sheet, before: &Before) -> Result<()> {
    let Before {
        script,
        opened,
        added,
    } = before;
    let members = [OWNER.plain(), ANN.admin(), BOB.plain()];
    script.gives(sheet, "an admin adds a member", &[*added], &members)?;
    let twice = script.in_order(&[0, 1, 1, 2, 0, 2]);
    twice.gives(sheet, "each entry twice", &[*added], &members)?;
    for time in [0, u32::MAX] {
        let mut script = script.clone();
        let closed = script.write(*opened, Says::new(CLOSE, added.hash, time, 0));
        let members = [OWNER.plain(), ANN.plain(), BOB.plain()];
        script.case(
            sheet,
            &format!("a CLOSE at time {time}"),
            "Edge",
            &[closed],
            &members,
        )?;
    }
    let (mut script, root) = Script::new();
    let last = script.add_as(root, ANN.member(u32::MAX, 3));
    let members = [OWNER.plain(), ANN.member(u32::MAX, 3)];
    script.case(
        sheet,
        "the highest stay and class",
        "Edge",
        &[last],
        &members,
    )
}

fn fields(sheet: &mut Sheet, before: &Before) -> Result<()> {
    let (key, entry, range) = (CAT.pk(), before.added.hash, "OutOfRange");
    let says = Says::new;
    for (comment, flag, says) in [
        ("kind 0", "UnknownType", says(0, key, 0, 0)),
        ("kind 6", "UnknownType", says(6, entry, 0, 0)),
        ("ADD with stay 0", range, says(ADD, key, 0, 2)),
        ("ADD with class 4", range, says(ADD, key, 1, 4)),
        ("REMOVE with stay 0", range, says(REMOVE, key, 0, 0)),
        ("REMOVE with a class", range, says(REMOVE, key, 1, 1)),
        ("OPEN with a number", range, says(OPEN, key, 1, 0)),
        ("OPEN with a class", range, says(OPEN, key, 0, 1)),
        ("CLOSE with a class", range, says(CLOSE, entry, UNIX, 1)),
        ("SEAL with a number", range, says(SEAL, entry, UNIX, 0)),
        ("SEAL with a class", range, says(SEAL, entry, 0, 1)),
        ("ADD of small order", "BadKey", says(ADD, WEAK_KEY, 1, 2)),
        ("ADD of no point", "BadKey", says(ADD, NO_POINT, 1, 2)),
        ("REMOVE of no point", "BadKey", says(REMOVE, NO_POINT, 1, 0)),
        ("OPEN of small order", "BadKey", says(OPEN, WEAK_KEY, 0, 0)),
    ] {
        before.refuses(sheet, comment, flag, before.opened, says)?;
    }
    Ok(())
}

fn places(sheet: &mut Sheet, before: &Before) -> Result<()> {
    let (opened, added) = (before.opened, before.added);
    let (add, (_, root)) = (Says::new(ADD, CAT.pk(), 1, 2), Script::new());
    // Only its last byte differs, so the short id is that of a known entry.
    let unknown = |mut place: Place| {
        place.hash[31] ^= 1;
        place
    };
    for (comment, parent) in [
        ("an unknown parent", unknown(opened)),
        ("the root of another group", unknown(root)),
        ("the root of an entry that is no OPEN", added.root(BOB)),
    ] {
        before.refuses(sheet, comment, "Unknown", parent, add)?;
    }
    let open = Says::new(OPEN, BOB.pk(), 0, 0);
    before.refuses(sheet, "OPEN by an admin", "WrongLog", added, open)?;
    for (name, kind) in [("CLOSE", CLOSE), ("SEAL", SEAL)] {
        for (comment, flag, parent, subject) in [
            ("by an admin", "WrongLog", added, added),
            ("of an unknown entry", "Unknown", opened, unknown(added)),
            ("of the OPEN itself", "WrongLog", opened, opened),
            ("of the owner's root", "WrongLog", opened, root),
        ] {
            let says = Says::new(kind, subject.hash, 0, 0);
            before.refuses(sheet, &format!("{name} {comment}"), flag, parent, says)?;
        }
    }
    Ok(())
}

/// Only an OPEN that repeats its parent begins an owner's log.
fn handed_over(sheet: &mut Sheet, before: &Before) -> Result<()> {
    let members = [OWNER.plain(), ANN.admin(), BOB.admin()];

    let mut script = before.script.clone();
    let handover = script.open(before.opened, ANN);
    let appointed = script.open(handover.root(ANN), BOB);
    let heads = [before.added, appointed];
    script.gives(sheet, "an heir makes an admin", &heads, &members)?;

    let closed = script.close(appointed, appointed.root(BOB));
    let demoted = [OWNER.plain(), ANN.admin(), BOB.plain()];
    let heads = [before.added, closed];
    script.gives(sheet, "an heir closes a log", &heads, &demoted)?;

    let mut script = before.script.clone();
    let second = script.open(before.opened, BOB);
    script.refused.push(script.entries.len());
    script.open(second.root(BOB), ANN);
    let comment = "OPEN by an admin whose OPEN follows that of another";
    let heads = [before.added, second];
    script.case(sheet, comment, "WrongLog", &heads, &members)
}

fn forged(sheet: &mut Sheet, before: &Before) -> Result<()> {
    let (opened, added) = (before.opened, before.added);
    let add = Says::new(ADD, CAT.pk(), 1, 2);
    let (by, entry) = (|parent| written(parent, add), written(added, add));
    for (comment, entry) in [
        ("an admin in the owner's log", by(opened.signed_by(ANN))),
        ("the owner in an admin's log", by(added.signed_by(OWNER))),
        ("a member in an admin's log", by(added.signed_by(BOB))),
        ("a class changed after signing", flipped(&entry, 69, 1)),
        ("a wrong signature", flipped(&entry, 102, 1)),
        ("an S that is not canonical", with_order_added(&entry)),
    ] {
        before.refuses_bytes(sheet, comment, "Forged", entry)?;
    }
    Ok(())
}

/// An entry is not held back for what it depends on, and is taken when it comes again.
fn early(sheet: &mut Sheet) -> Result<()> {
    let (mut script, opened) = Script::with_admin();
    let added = script.add(opened.root(ANN), BOB);
    let closed = script.close(opened, added);
    let (ann, bob) = (ANN.admin(), BOB.plain());
    let mut check = |comment, order: &[usize], refused, head, members: &[Member]| {
        let mut script = script.in_order(order);
        script.refused.push(refused);
        script.case(
            sheet,
            comment,
            "Unknown",
            &[head],
            &[members, &[OWNER.plain()]].concat(),
        )
    };
    check(
        "an admin's entry before its OPEN",
        &[0, 2, 1],
        1,
        opened,
        &[ann],
    )?;
    check(
        "a CLOSE before its subject",
        &[0, 1, 3, 2],
        2,
        added,
        &[ann, bob],
    )?;
    check(
        "an early CLOSE comes again",
        &[0, 1, 3, 2, 3],
        2,
        closed,
        &[ANN.plain(), bob],
    )
}
