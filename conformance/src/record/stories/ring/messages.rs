//! Envelopes and mail along the ring.

use super::*;

/// Settings: a member that holds mail.
const HOLDER: &str = r#"{ "wanted": 1, "most": 3, "class": 3, "custody": 64 }"#;

pub(in crate::record) const STORIES: &[Story] = &[
    ("ring-first-message", Full, first_message),
    ("ring-shortcut", Full, shortcut),
    ("ring-mail-held", Full, mail_held),
];

/// A message and a copy leave at once. Nobody is asked or dialled first.
fn first_message(script: &mut Script) -> Result<()> {
    script.cites("ring.md#messages", &["RNG-19", "RNG-21"]);
    script.take_part(ONE, &[ENVELOPE, REACH_ASK, ROUTE, FIND])?;
    script.joins(1, CLIENT, "")?;
    script.home(2)?;
    let leaves = |script: &mut Script, link, to: &Peer| {
        script.send_seal(link, to, b"at once")?;
        ensure!(script.out.frames.len() == 1 && !script.has("dial"));
        script.copy_arrives(1, to, 100)?;
        ensure!(script.out.frames.len() == 1 && script.sent(link, DATA).len() == 1);
        Ok(())
    };
    let [far, near] = script.peers(0)?;
    leaves(script, 2, &far)?;
    script.joins(3, MEMBER, "")?;
    script.datagram(3, &links(MEMBER, [1, 2], "", &[slot(0, &near)])?)?;
    leaves(script, 3, &near)
}

/// At attempt 2 of an outsider's copy, its relay fetches the record once and dials the destination.
fn shortcut(script: &mut Script) -> Result<()> {
    script.cites("ring.md#messages", &["OVL-22", "OVL-23", "OVL-24"]);
    script.take_part(ONE, &[ROUTE, FIND])?;
    script.home(1)?;
    let [outsider, to] = script.peers(0)?;
    script.up_as(2, &outsider, 1, MAX_FRAME)?;
    let copy = |script: &mut Script, number| {
        let copy = script.foreign(&to, 100)?;
        script.arrives(2, &attempt(&copy.bytes, number))
    };
    copy(script, 1)?;
    ensure!(script.out.frames.is_empty());
    copy(script, 2)?;
    let (nonce, request) = script.requested(&to.handle)?;
    ensure!(request == find(&to.handle));
    copy(script, 2)?;
    ensure!(script.out.frames.is_empty());
    script.replies(1, &nonce, &found(&script.ring_record(&to, "192.0.2.8")?))?;
    ensure!(script.out.event("dial").context("no dial")?["pk"] == to.pk);
    Ok(())
}

/// The member where the way ends holds an envelope, until its proof comes the same way.
fn mail_held(script: &mut Script) -> Result<()> {
    script.cites("ring.md#requests", &["RNG-24", "CUS-6", "CUS-8"]);
    script.take_part(HOLDER, &[REPLY])?;
    script.home(1)?;
    let to = script.peer()?;
    let seal = script.sealed(&to, 80_000)?;
    let check = frame(CHECK, &cat![[9; 4], [1], seal.reference]);
    let store = frame(STORE, &cat![[9; 4], seal.bytes]);
    let held = script.held(&[9; 4], &seal.bytes)?;
    for (request, proof) in [(&check, &[0; 8][..]), (&store, &held), (&check, &held)] {
        let stored = frame(STORED, &cat![[9; 4], seal.reference, proof]);
        ensure!(script.answer_to(9, &to.handle, request)? == stored);
    }
    let ack = framed(&seal.ack());
    script.request(1, 9, &to.handle, &ack)?;
    ensure!(script.answer_to(9, &to.handle, &check)? == ack);
    Ok(())
}
