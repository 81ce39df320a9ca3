//! Floods, next hops and answers.

use anyhow::Result;
use serde_json::json;

use super::play::*;
use crate::craft::*;
use crate::generate::sheet::Sheet;

pub(super) fn cases(sheet: &mut Sheet, mesh: &Play) -> Result<()> {
    let far = data(&FAR, 17)?;
    floods(sheet, mesh, &far)?;
    relaying(sheet, mesh, &far)?;
    own(sheet, mesh, &far)?;
    proofs(sheet, mesh, &far)?;
    other_answers(sheet, mesh, &far)?;
    recipient(sheet, mesh)?;
    lives(sheet, mesh, &far)
}

fn floods(sheet: &mut Sheet, mesh: &Play, far: &[u8]) -> Result<()> {
    sheet.at("radio.md#finding-the-way", &["RAD-21", "RAD-22", "RAD-23"]);
    let (on, retry) = (hop(far, 7), attempt(far, 1));
    let heard = mesh.hears(A, ALL, &[far]).ms(0);
    let once = heard
        .waits(637)
        .waits(MINUTE)
        .says(ALL, &on, 1)
        .hears(B, ALL, &[&on]);
    once.add(sheet, "a flood is repeated once, after a wait")?;
    heard
        .hears(B, ALL, &[&on])
        .add(sheet, "another node repeats it first")?;
    let on = hop(&retry, 7);
    let one = mesh.hears(A, ALL, &[&retry]).ms(0).hears(B, ALL, &[&on]);
    one.clone()
        .says(ALL, &on, 1)
        .add(sheet, "one other node repeats a retry")?;
    one.ms(0)
        .hears(C, ALL, &[&on])
        .add(sheet, "two others repeat a retry")?;
    mesh.hears(A, ALL, &[&hop(far, 0)])
        .add(sheet, "a flood without hops")?;
    sheet.at("radio.md#airtime", &["RAD-13"]);
    let waits = mesh.hears(A, B, &[far]).ms(0).sends(far).ms(188);
    waits
        .waits(MINUTE)
        .says(ALL, far, 3)
        .add(sheet, "the addressee of a packet speaks first")
}

fn relaying(sheet: &mut Sheet, mesh: &Play, far: &[u8]) -> Result<()> {
    sheet.at(
        "radio.md#finding-the-way",
        &["RAD-19", "RAD-20", "RAD-23", "RAD-24", "RAD-25"],
    );
    let (on, knows) = (hop(far, 7), mesh.knows_the_way()?);
    let flooded = mesh.gets(A, far).confirms(far).says(ALL, &on, 3);
    flooded.add(sheet, "no next hop is known")?;
    let passed = knows
        .gets(A, far)
        .confirms(far)
        .says(B, &short(&on), 1)
        .at_once();
    let confirmed = passed.hears(B, C, &[&got(far)]).gets(A, far).confirms(far);
    confirmed.add(sheet, "the next hop confirms, and a duplicate gets a GOT")?;
    let lost = passed
        .hears(C, ALL, &[&got(far)])
        .says(B, &short(&on), 4)
        .says(ALL, &on, 1);
    let other = data(&FAR, 18)?;
    lost.sends(&other)
        .says(ALL, &other, 3)
        .add(sheet, "the next hop is silent")?;
    let back = knows.gets(B, far).confirms(far).says(ALL, &on, 3);
    back.add(sheet, "it came from the next hop")?;
    knows
        .hears(A, ALL, &[far])
        .says(ALL, &on, 1)
        .add(sheet, "a flood stays a flood")?;
    sheet.at("radio.md#finding-the-way", &["RAD-23"]);
    mesh.gets(A, &hop(far, 0))
        .drops(FORWARD_FULL)
        .add(sheet, "no hops are left")?;
    let leaf = mesh
        .set(json!({ "relay": false }))
        .gets(A, far)
        .drops(FORWARD_FULL);
    leaf.hears(A, ALL, &[&other])
        .add(sheet, "a mesh that does not relay")
}

fn own(sheet: &mut Sheet, mesh: &Play, far: &[u8]) -> Result<()> {
    sheet.at("radio.md#the-nodes-side", &["RAD-20", "RAD-30", "RAD-32"]);
    let (knows, retry) = (mesh.knows_the_way()?, attempt(far, 1));
    let taken = json!({ "is": "taken", "refs": [hex(&reference_of(far)?)] });
    let flooded = mesh.sends(far).says(ALL, far, 1).at_once();
    let repeated = flooded.hears(A, ALL, &[&hop(far, 7)]).tells(taken.clone());
    repeated.add(sheet, "a neighbour repeats its flood")?;
    let queued = mesh.sends(far).ms(0).sends(&retry).says(ALL, far, 3);
    queued.add(sheet, "a retry while the copy is queued")?;
    let sent = knows.sends(far).says(B, &short(far), 1).at_once();
    let early = sent.gets(B, &got(far)).tells(taken).ms(5_000).sends(&retry);
    let late = attempt(far, 2);
    early
        .sends(&late)
        .says(ALL, &late, 3)
        .add(sheet, "an early retry, and a late one")?;
    sheet.at("radio.md#the-nodes-side", &["RAD-29"]);
    let on = hop(far, 7);
    mesh.sends(&on)
        .add(sheet, "the node forwards without a next hop")?;
    let forwarded = knows.sends(&on).says(B, &short(&on), 1).at_once();
    forwarded.add(sheet, "the node forwards to a next hop")?;
    let (fleeting, lasting) = (
        data_until(&FAR, 17, 0, UNIX + 60)?,
        data_until(&FAR, 17, 0, UNIX + 121)?,
    );
    let control = mesh.sends(&fleeting).sends(&lasting).says(ALL, &lasting, 3);
    control.add(sheet, "control DATA with 60 s to live, and with 61 s")?;
    let traced = frame(ENVELOPE, &cat![framed(far)[3..], [1, 6], [9; 6]]);
    let frames = mesh.step(json!({ "datagram": hex(&cat![ping(7), traced]) }));
    frames
        .says(ALL, far, 3)
        .add(sheet, "other frames and trailers stay off the air")
}

fn proofs(sheet: &mut Sheet, mesh: &Play, far: &[u8]) -> Result<()> {
    sheet.at(
        "radio.md#answers",
        &["RAD-24", "RAD-26", "RAD-27", "RAD-28"],
    );
    let (valid, instead) = (reply(0x14, far, &SECRET)?, reply(0x24, far, &SECRET)?);
    let sent = mesh.sends(far).says(ALL, far, 1).at_once();
    let proven = sent.gets(A, &valid).gives(&proof(far)?).confirms(&valid);
    proven
        .gets(A, &valid)
        .confirms(&valid)
        .add(sheet, "a proof reaches the node once")?;
    let overheard = sent.hears(A, B, &[&valid]).gives(&proof(far)?);
    overheard.add(sheet, "a proof that is overheard")?;
    let other = data(&FAR, 18)?;
    for (comment, at) in [("a forged proof", 18), ("a proof under another name", 1)] {
        let forged = sent
            .gets(A, &flipped(&instead, at, 1))
            .drops(ACK_UNKNOWN)
            .says(ALL, far, 2);
        forged
            .sends(&other)
            .says(ALL, &other, 3)
            .add(sheet, comment)?;
    }
    let carried = mesh.hears(A, ALL, &[far]).says(ALL, &hop(far, 7), 1);
    let forged = carried.gets(B, &flipped(&instead, 3, 1)).drops(ACK_UNKNOWN);
    forged.add(sheet, "a relay passes no forged proof back")?;
    let back = carried.gets(B, &instead).says(A, &valid, 1).at_once();
    back.gets(A, &got(&valid))
        .gets(B, &instead)
        .add(sheet, "a relay passes a proof back once")?;
    let knows = mesh.hears(A, ALL, &[far]).ms(0).hears(B, A, &[&valid]);
    let directed = knows.gets(C, &attempt(far, 1)).says(C, &instead, 1);
    directed.add(sheet, "a relay with the secret answers a directed copy")?;
    let retry = knows.hears(C, ALL, &[&attempt(far, 1)]);
    retry
        .clone()
        .insists(C, &valid)
        .add(sheet, "a relay with the secret answers a flood")?;
    retry
        .ms(0)
        .hears(B, C, &[&valid])
        .add(sheet, "another relay answers the flood first")
}

fn other_answers(sheet: &mut Sheet, mesh: &Play, far: &[u8]) -> Result<()> {
    sheet.at("radio.md#answers", &["RAD-27", "RAD-32"]);
    let reference = reference_of(far)?;
    for (kind, short, whole) in [
        (
            "RESP",
            reply(0x12, far, &[7; 57])?,
            answer(RESP, EXPIRY, &cat![reference, [7; 57]]),
        ),
        (
            "NACK",
            reply(0x15, far, &[NO_KEY])?,
            nack(EXPIRY, &reference, NO_KEY),
        ),
    ] {
        let sent = mesh.sends(far).says(ALL, far, 3);
        let given = sent.gets(A, &short).gives(&whole).confirms(&short);
        given.add(sheet, &format!("a {kind} reaches the node"))?;
        sent.hears(A, B, &[&short])
            .add(sheet, &format!("a {kind} that is overheard"))?;
        let carried = mesh.hears(A, ALL, &[far]).says(ALL, &hop(far, 7), 1);
        let back = carried.gets(B, &short).confirms(&short).insists(A, &short);
        back.gets(B, &short)
            .confirms(&short)
            .add(sheet, &format!("a {kind} goes back once"))?;
        let unknown = mesh.hears(B, ALL, &[&short]).drops(RESP_UNKNOWN);
        unknown.add(sheet, &format!("a {kind} without a trail"))?;
    }
    Ok(())
}

fn recipient(sheet: &mut Sheet, mesh: &Play) -> Result<()> {
    sheet.at(
        "radio.md#the-nodes-side",
        &["RAD-27", "RAD-28", "RAD-31", "RAD-33"],
    );
    let mine = data(&mesh.me.handle, 17)?;
    let (valid, instead) = (reply(0x14, &mine, &SECRET)?, reply(0x24, &mine, &SECRET)?);
    let quick = mesh
        .gets(A, &mine)
        .gives(&mine)
        .ms(0)
        .sends(&proof(&mine)?)
        .says(A, &instead, 1);
    quick
        .gets(A, &mine)
        .says(A, &instead, 1)
        .add(sheet, "its proof stands for the GOT")?;
    let flood = mesh.hears(A, ALL, &[&mine]).gives(&mine);
    flood
        .sends(&proof(&mine)?)
        .insists(A, &valid)
        .add(sheet, "its proof of a flood")?;
    let retry = attempt(&mine, 1);
    let twice = flood
        .hears(B, ALL, &[&mine])
        .hears(B, ALL, &[&retry])
        .gives(&retry);
    let newest = twice.sends(&proof(&mine)?).insists(B, &valid);
    newest.add(sheet, "its proof goes to the sender of the newest copy")?;
    let nacked = |code| Ok::<_, anyhow::Error>(nack(EXPIRY, &reference_of(&mine)?, code));
    let nacks = flood.sends(&nacked(4)?).sends(&nacked(NO_KEY)?);
    nacks
        .insists(A, &reply(0x15, &mine, &[NO_KEY])?)
        .add(sheet, "NO_ROUTE stays off the air")
}

fn lives(sheet: &mut Sheet, mesh: &Play, far: &[u8]) -> Result<()> {
    sheet.at("radio.md#memory", &["RAD-35"]);
    for (comment, expiry, drop) in [
        ("an envelope at its expiry", UNIX, EXPIRED),
        ("an expiry over 25 h ahead", UNIX + 90_001, EXPIRY_TOO_FAR),
    ] {
        mesh.gets(A, &data_until(&FAR, 17, 0x20, expiry)?)
            .drops(drop)
            .add(sheet, comment)?;
    }
    let old = data_until(&FAR, 17, 0x20, 1)?;
    let clockless = mesh.set(json!({ "unix": null }));
    let any = clockless.hears(A, ALL, &[&old]).says(ALL, &hop(&old, 7), 1);
    any.add(sheet, "a relay without wall time")?;
    let day = clockless
        .hears(A, ALL, &[far])
        .says(ALL, &hop(far, 7), 1)
        .ms(25 * 60 * MINUTE);
    let late = day.gets(B, &reply(0x24, far, &SECRET)?).drops(ACK_UNKNOWN);
    late.add(sheet, "a proof after 25 h")
}
