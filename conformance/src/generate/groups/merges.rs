//! What counts in a set of entries, and who is a member by it.

use anyhow::Result;

use super::Sheet;
use super::script::*;

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.at("groups.md#roster", &["GRP-3"]);
    stays(sheet)?;
    classes(sheet)?;
    admins(sheet)?;
    sheet.at("groups.md#roster", &["GRP-2"]);
    one_end(sheet)?;
    several_ends(sheet)?;
    forks(sheet)?;
    owner(sheet)?;
    sheet.at("groups.md#roster", &["GRP-2", "GRP-3"]);
    views(sheet)
}

fn stays(sheet: &mut Sheet) -> Result<()> {
    let (mut it, root) = Script::new();
    let alone = [OWNER.plain()];
    it.gives(sheet, "only the charter", &[], &alone)?;
    let head = it.add(root, ANN);
    it.gives(sheet, "an ADD", &[head], &[OWNER.plain(), ANN.plain()])?;
    let head = it.remove(head, ANN, 1);
    it.gives(sheet, "a REMOVE of that stay", &[head], &alone)?;
    let head = it.add(head, ANN);
    it.gives(sheet, "a late ADD of a removed stay", &[head], &alone)?;
    let back = [OWNER.plain(), ANN.member(256, 2)];
    let head = it.add_as(head, back[1]);
    it.gives(sheet, "a later stay", &[head], &back)?;
    let head = it.remove(head, ANN, 255);
    it.gives(sheet, "a late REMOVE of an earlier stay", &[head], &back)?;
    let head = it.remove(head, ANN, 257);
    it.gives(sheet, "a REMOVE of a later stay", &[head], &alone)?;
    let head = it.remove(head, ANN, 1);
    it.gives(sheet, "a lower REMOVE after a higher", &[head], &alone)?;

    let (mut it, root) = Script::new();
    let heads = [it.remove(root, ANN, 1), it.add(root, ANN)];
    it.gives(sheet, "REMOVE and ADD on two branches", &heads, &alone)?;
    it.in_order(&[1, 0])
        .gives(sheet, "the ADD arrives first", &heads, &alone)
}

fn classes(sheet: &mut Sheet) -> Result<()> {
    let (mut it, root) = Script::new();
    let heads = [1, 3, 0].map(|class| it.add_as(root, ANN.member(1, class)));
    let members = [OWNER.plain(), ANN.member(1, 3)];
    it.gives(sheet, "three classes for one stay", &heads, &members)?;
    let later = it.add_as(heads[2], ANN.member(2, 0));
    let (heads, members) = (
        [heads[0], heads[1], later],
        [OWNER.plain(), ANN.member(2, 0)],
    );
    it.gives(sheet, "a lower class in a later stay", &heads, &members)?;
    it.in_order(&[2, 3, 1, 0])
        .gives(sheet, "the later stay arrives first", &heads, &members)?;

    for (comment, added, class) in [
        ("an ADD of the owner below its charter", 1, 2),
        ("an ADD of the owner above its charter", 3, 3),
    ] {
        let (mut it, root) = Script::new();
        let head = it.add_as(root, OWNER.member(1, added));
        it.gives(sheet, comment, &[head], &[OWNER.member(1, class)])?;
    }
    for (comment, classes) in [
        ("rank within one class", [2, 2, 2, 2]),
        ("rank over all classes", [3, 0, 1, 3]),
    ] {
        let ((mut it, mut head), mut members) = (Script::new(), vec![OWNER.plain()]);
        for (who, class) in [ANN, BOB, CAT, DAN].into_iter().zip(classes) {
            members.push(who.member(1, class));
            head = it.add_as(head, who.member(1, class));
        }
        it.gives(sheet, comment, &[head], &members)?;
    }
    Ok(())
}

fn admins(sheet: &mut Sheet) -> Result<()> {
    let (mut it, first) = Script::with_admin();
    let (admin, plain) = ([OWNER.plain(), ANN.admin()], [OWNER.plain(), ANN.plain()]);
    it.gives(sheet, "an OPEN", &[first], &admin)?;
    let head = it.close(first, first.root(ANN));
    it.gives(sheet, "its CLOSE", &[head], &plain)?;
    let second = it.open(head, ANN);
    it.gives(sheet, "a second log beside a closed one", &[second], &admin)?;
    let added = it.add(second.root(ANN), BOB);
    let members = [OWNER.plain(), ANN.admin(), BOB.plain()];
    it.gives(sheet, "an ADD in the second log", &[added], &members)?;
    let head = it.seal(second, second.root(ANN));
    it.gives(sheet, "a SEAL without a CLOSE", &[head, added], &plain)?;

    let (mut it, opened) = Script::with_admin();
    let left = it.remove(opened.root(ANN), ANN, 1);
    it.gives(sheet, "an admin removes itself", &[left], &[OWNER.plain()])?;
    let added = it.add(left, BOB);
    let members = [OWNER.plain(), BOB.plain()];
    it.gives(sheet, "the open log of a former member", &[added], &members)?;

    let (mut it, root) = Script::new();
    let opened = it.open(root, ANN);
    it.gives(sheet, "an OPEN adds nobody", &[opened], &[OWNER.plain()])?;
    let head = it.add(opened, ANN);
    it.gives(sheet, "an ADD after the OPEN", &[head], &admin)?;
    let head = it.open(head, OWNER);
    it.gives(sheet, "an OPEN of the owner", &[head], &admin)
}

/// Ann's log adds Bob and Cat, removes Bob and adds Dan. Gives its OPEN, its root and those four.
fn log_of_four() -> (Script, [Place; 6]) {
    let (mut log, opened) = Script::with_admin();
    let root = opened.root(ANN);
    let first = log.add(root, BOB);
    let second = log.add(first, CAT);
    let third = log.remove(second, BOB, 1);
    let last = log.add(third, DAN);
    (log, [opened, root, first, second, third, last])
}

/// The owner, Ann and these, none of them an admin.
fn members(more: &[Person]) -> Vec<Member> {
    let all = [OWNER, ANN].iter().chain(more);
    all.map(|it| it.plain()).collect()
}

fn one_end(sheet: &mut Sheet) -> Result<()> {
    let (log, [opened, root, first, second, third, last]) = log_of_four();
    for (name, subject, after_close, after_seal) in [
        ("the root", root, &[][..], &[][..]),
        ("the first ADD", first, &[], &[BOB]),
        ("the second ADD", second, &[CAT], &[BOB, CAT]),
        ("the REMOVE", third, &[CAT], &[CAT]),
    ] {
        let (mut closed, mut sealed) = (log.clone(), log.clone());
        let heads = [closed.close(opened, subject), last];
        closed.gives(
            sheet,
            &format!("CLOSE at {name}"),
            &heads,
            &members(after_close),
        )?;
        let heads = [sealed.seal(opened, subject), last];
        sealed.gives(
            sheet,
            &format!("SEAL at {name}"),
            &heads,
            &members(after_seal),
        )?;
    }
    Ok(())
}

fn several_ends(sheet: &mut Sheet) -> Result<()> {
    let (mut log, [opened, _, first, second, _, last]) = log_of_four();
    let mut it = log.clone();
    let closed = it.close(opened, last);
    it.gives(
        sheet,
        "CLOSE at the last entry",
        &[closed],
        &members(&[CAT, DAN]),
    )?;
    let head = it.close(closed, second);
    it.gives(
        sheet,
        "an earlier CLOSE after it",
        &[head],
        &members(&[CAT]),
    )?;
    let head = it.close(head, last);
    it.gives(
        sheet,
        "a later CLOSE gives nothing back",
        &[head],
        &members(&[CAT]),
    )?;
    let head = it.seal(head, first);
    it.gives(
        sheet,
        "a SEAL before every CLOSE",
        &[head],
        &members(&[BOB]),
    )?;
    let head = it.seal(head, last);
    it.gives(
        sheet,
        "a later SEAL gives nothing back",
        &[head],
        &members(&[BOB]),
    )?;

    let closed = log.close(opened, second);
    let sealed = log.seal(closed, last);
    log.gives(
        sheet,
        "a SEAL after the CLOSE's subject",
        &[sealed],
        &members(&[CAT]),
    )?;
    let late = log.in_order(&[0, 1, 2, 3, 6, 4, 5, 7]);
    late.gives(
        sheet,
        "entries that arrive after the CLOSE",
        &[sealed],
        &members(&[CAT]),
    )
}

fn forks(sheet: &mut Sheet) -> Result<()> {
    let (mut it, opened) = Script::with_admin();
    let trunk = it.add(opened.root(ANN), BOB);
    let (left, right) = (it.add(trunk, CAT), it.add(trunk, DAN));
    let [owner, ann, bob, cat, dan] = [OWNER, ANN, BOB, CAT, DAN].map(Person::plain);
    let all = [owner, ANN.admin(), bob, cat, dan];
    it.gives(sheet, "both branches count", &[left, right], &all)?;
    let one = it.close(opened, left);
    it.gives(
        sheet,
        "a CLOSE on one branch",
        &[one, right],
        &[owner, ann, bob, cat],
    )?;
    let other = it.close(opened, right);
    it.gives(
        sheet,
        "a CLOSE on each branch",
        &[one, other],
        &[owner, ann, bob],
    )?;
    let removed = it.remove(right, BOB, 1);
    it.gives(
        sheet,
        "a REMOVE after both",
        &[one, other, removed],
        &[owner, ann],
    )?;
    let sealed = it.seal(one, left);
    let heads = [sealed, other, removed];
    it.gives(
        sheet,
        "a SEAL on the other branch",
        &heads,
        &[owner, ann, bob],
    )?;
    let mixed = it.in_order(&[0, 1, 2, 3, 5, 8, 4, 7, 6]);
    mixed.gives(
        sheet,
        "the SEAL arrives before the branch",
        &heads,
        &[owner, ann, bob],
    )?;

    let (mut it, first) = Script::with_admin();
    let added = it.add(first, BOB);
    let second = it.open(added, BOB);
    let by_ann = it.add_as(first.root(ANN), CAT.member(2, 3));
    let by_bob = it.add(second.root(BOB), CAT);
    let heads = [by_ann, by_bob, it.seal(second, first.root(ANN))];
    it.gives(
        sheet,
        "a SEAL leaves other logs alone",
        &heads,
        &[owner, ann, BOB.admin(), cat],
    )
}

fn owner(sheet: &mut Sheet) -> Result<()> {
    let (mut it, opened) = Script::with_admin();
    let tried = it.remove(opened.root(ANN), OWNER, 1);
    it.gives(
        sheet,
        "an admin removes the owner",
        &[tried],
        &[OWNER.plain(), ANN.admin()],
    )?;
    let left = it.remove(opened, OWNER, 1);
    it.gives(
        sheet,
        "the owner removes itself",
        &[tried, left],
        &[ANN.admin()],
    )?;
    let head = it.remove(left, ANN, 1);
    it.gives(sheet, "nobody is left", &[tried, head], &[])?;
    let back = it.add_as(tried, OWNER.member(2, 1));
    it.gives(
        sheet,
        "an admin adds the owner again",
        &[back, head],
        &[OWNER.member(2, 1)],
    )?;

    let (mut it, root) = Script::new();
    let opened = it.open(root, OWNER);
    let tried = it.remove(opened.root(OWNER), OWNER, 1);
    it.gives(
        sheet,
        "the owner removes itself in an admin's log",
        &[tried],
        &[OWNER.plain()],
    )
}

fn views(sheet: &mut Sheet) -> Result<()> {
    let (mut it, opened) = Script::with_admin();
    let kept = it.add(opened.root(ANN), BOB);
    let lost = it.add(kept, CAT);
    let beside = it.add(opened, DAN);
    let closed = it.close(opened, kept);
    let removed = it.remove(closed, BOB, 1);
    let [owner, ann, bob, cat, dan] = [OWNER, ANN, BOB, CAT, DAN].map(Person::plain);
    let (heads, admin) = ([lost, beside, removed], ANN.admin());
    for (comment, view, members) in [
        ("an empty view", &[][..], &[owner][..]),
        ("a view of the OPEN", &[opened], &[owner, admin]),
        (
            "a view before the CLOSE",
            &[lost],
            &[owner, admin, bob, cat],
        ),
        (
            "a view of two logs",
            &[kept, beside],
            &[owner, admin, bob, dan],
        ),
        ("a view of the CLOSE", &[closed], &[owner, ann, bob]),
        (
            "a view of the CLOSE and what it ends",
            &[closed, lost],
            &[owner, ann, bob],
        ),
        ("a view of all heads", &heads, &[owner, ann, dan]),
    ] {
        it.at(view).gives(sheet, comment, &heads, members)?;
    }
    let lacking = it.in_order(&[0, 1, 2, 3]).at(&[lost, beside]);
    sheet.refused("a view with an unknown head", "Unknown", lacking.request())?;
    let of_root = it.at(&[opened.root(ANN)]);
    sheet.refused("a view of a root", "Unknown", of_root.request())
}
