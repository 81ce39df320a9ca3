//! Answers that are well formed, but forged, late or misleading. Spec: conformance, "Dialogues".

use anyhow::Result;
use serde_json::Value;

use super::layout::{encoded, malformed};
use super::malformed::{expect_pong, members};
use super::relays::{RELAYS, REQUEST_AT, Relays};
use super::sending::send_unproven;
use super::{ANN, BEN, Dialogue, MOMENT, open};
use crate::behaviour::{Case, MINUTE, OrNote, SECOND, check, check_tuning, require};
use crate::craft::*;

pub(super) const CLIENT_CASES: &[Case<Dialogue>] = cases! { "lies", "client";
    only_the_awaited_reply_counts: "RNG-7 RNG-25",
    relay_cannot_name_a_private_address: "RNG-5",
    unusable_member_is_not_dialled: "IDN-1",
    malformed_members_are_not_dialled: "CON-7 RNG-2",
    members_out_of_range_are_not_dialled: "RNG-2",
};

pub(super) const CASES: &[Case<Dialogue>] = cases! { "lies", "sensor member";
    forged_resp_starts_no_session: "DLV-1 SES-4",
};

pub(super) const MEMBER_CASES: &[Case<Dialogue>] = cases! { "lies", "member";
    forged_peer_record_is_not_passed_on: "OVL-6 OVL-7",
};

const PUBLIC_IP: &str = "11.0.9.1";
/// Twice the longest search interval, by which a node has acted on an answer with any tuning.
const AMPLY: u64 = 2 * MINUTE;

/// A NEAR of the node that nobody has answered.
pub(super) struct Question {
    relay: usize,
    nonce_and_hop: Vec<u8>,
}

/// Restarts the node among relays that tell it no member, so that it has to ask.
pub(super) fn new_question(d: &mut Dialogue) -> Result<Question> {
    d.relays = Some(Relays::without_ring());
    d.restart_behind_relays()?;
    d.dials.clear();
    let end = d.node.now + AMPLY;
    let mut question = None;
    while question.is_none() && d.node.now < end {
        d.wait(MOMENT)?;
        question = RELAYS.into_iter().find_map(|relay| {
            let mut routes = d.bodies(relay, ROUTE).into_iter();
            let route = routes.find(|it| it.get(REQUEST_AT) == Some(&NEAR))?;
            Some(Question {
                relay,
                nonce_and_hop: route[..5].to_vec(),
            })
        });
    }
    require("RNG-9", question, "a NEAR from a node that knows no member")
}

pub(super) fn reply(d: &mut Dialogue, question: &Question, members: &[u8]) -> Result<()> {
    let relay = question.relay;
    d.node
        .note(&format!("peer {relay} sends MEMBERS {}", hex(members)));
    let from = &d.peers[relay].identity.handle;
    let body = cat![question.nonce_and_hop, from, frame(MEMBERS, members)];
    d.datagram(relay, &frame(REPLY, &body))
}

/// Names a new member with these addresses. Returns its key.
fn name_member(d: &mut Dialogue, question: &Question, ips: &[&str]) -> Result<String> {
    let member = d.node.rng.peer()?;
    let body = members(&[(member.key()?, ips.to_vec())])?;
    reply(d, question, &encoded(&body))?;
    Ok(member.pk)
}

fn dials_to<'a>(d: &'a Dialogue, pk: &'a str) -> impl Iterator<Item = &'a Value> {
    d.dials.iter().filter(move |it| it["pk"] == pk)
}

fn is_dialled(d: &mut Dialogue, pk: &str) -> Result<bool> {
    d.wait(5 * SECOND)?;
    Ok(dials_to(d, pk).next().is_some())
}

fn expect_dial(d: &mut Dialogue, pk: &str, ip: &str) -> Result<()> {
    let has_address = |dial: &Value| {
        let mut candidates = dial["candidates"].as_array().into_iter().flatten();
        candidates.any(|it| *it == addresses(ip)[0])
    };
    let has_dialled = |d: &Dialogue| dials_to(d, pk).any(has_address);
    d.wait_for(SECOND, AMPLY, has_dialled)?;
    let expected = format!("a dial to {ip}, which a true REPLY names");
    check("RNG-7", has_dialled(d), &expected)
}

fn only_the_awaited_reply_counts(d: &mut Dialogue) -> Result<()> {
    type Lie = fn(&mut Dialogue, &mut Question) -> Result<()>;
    let lies: [(&str, Lie); 4] = [
        ("with another nonce", |_, question| {
            question.nonce_and_hop[3] ^= 0x80;
            Ok(())
        }),
        ("over another link", |_, question| {
            question.relay = RELAYS[usize::from(question.relay == RELAYS[0])];
            Ok(())
        }),
        ("after more than 5 s", |d, _| d.wait(6 * SECOND)),
        ("that is the second to its request", |d, question| {
            name_member(d, question, &["11.0.8.1"]).map(drop)
        }),
    ];
    d.start_behind_relays()?;
    let question = new_question(d)?;
    let member = name_member(d, &question, &[PUBLIC_IP])?;
    expect_dial(d, &member, PUBLIC_IP)?;
    for (what, lie) in lies {
        let mut question = new_question(d)?;
        lie(d, &mut question)?;
        let member = name_member(d, &question, &[PUBLIC_IP])?;
        let expected = format!("no dial for a REPLY {what}");
        check("RNG-25", !is_dialled(d, &member)?, &expected)?;
    }
    Ok(())
}

fn relay_cannot_name_a_private_address(d: &mut Dialogue) -> Result<()> {
    /// One of each range that is not public.
    const PRIVATE_IPS: &str = "0.1.2.3 10.1.2.3 100.127.2.3 127.0.0.1 169.254.2.3 172.31.2.3 192.0.0.3 192.168.2.3 \
        224.0.0.1 255.255.255.255 ::1 fd00::1 fe80::1";
    d.start_behind_relays()?;
    for ip in PRIVATE_IPS.split(' ') {
        let question = new_question(d)?;
        let member = name_member(d, &question, &[ip])?;
        let expected = format!("no dial to {ip}, which a relay at a public address names");
        check("RNG-5", !is_dialled(d, &member)?, &expected)?;
    }
    let question = new_question(d)?;
    let member = name_member(d, &question, &["192.168.2.3", PUBLIC_IP, "11.0.8.1"])?;
    expect_dial(d, &member, PUBLIC_IP)?;
    // The chapter on clients asks for this, but the rule only of a node that knows its own address.
    let is_confined = dials_to(d, &member).all(|it| it["candidates"] == addresses(PUBLIC_IP));
    let expected = "dials only to the address that gives its position";
    check_tuning("RNG-5", is_confined, expected).or_note(&mut d.node)
}

fn unusable_member_is_not_dialled(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    for (what, key) in [
        ("its own key", d.node.identity.key()?),
        ("a key of low order", cat![[1], [0; 31]]),
        ("a key that is not on the curve", cat![[2], [0; 31]]),
    ] {
        let question = new_question(d)?;
        let body = members(&[(key.clone(), vec![PUBLIC_IP])])?;
        reply(d, &question, &encoded(&body))?;
        check(
            "IDN-1",
            !is_dialled(d, &hex(&key))?,
            &format!("no dial to {what}"),
        )?;
    }
    Ok(())
}

/// A node reads a MEMBERS only while it awaits one, so each variant answers a question of its own.
fn malformed_members_are_not_dialled(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let member = d.node.rng.peer()?;
    for body in malformed(&members(&[(member.key()?, vec![PUBLIC_IP])])?) {
        let question = new_question(d)?;
        reply(d, &question, &body)?;
        d.wait(SECOND)?;
        let is_ignored = dials_to(d, &member.pk).next().is_none();
        check("RNG-2", is_ignored, "no dial for a malformed MEMBERS")?;
    }
    expect_pong(d, RELAYS[0], "each malformed MEMBERS")
}

fn members_out_of_range_are_not_dialled(d: &mut Dialogue) -> Result<()> {
    const CLASS_AT: usize = 33;
    const HOP_AT: usize = 4;
    d.start_behind_relays()?;
    let mut entries = Vec::new();
    for _ in 0..9 {
        entries.push((d.node.rng.peer()?.key()?, vec![PUBLIC_IP]));
    }
    let sound = encoded(&members(&entries[..1])?);
    let five_candidates = members(&[(entries[0].0.clone(), vec![PUBLIC_IP; 5])])?;
    for (what, hop, body) in [
        ("nine members", 16, encoded(&members(&entries)?)),
        ("five candidates", 16, encoded(&five_candidates)),
        ("the class 5", 16, patched(&sound, CLASS_AT, &[5])),
        ("17 hops", 17, sound),
    ] {
        let mut question = new_question(d)?;
        question.nonce_and_hop[HOP_AT] = hop;
        reply(d, &question, &body)?;
        d.wait(5 * SECOND)?;
        let is_ignored = entries
            .iter()
            .all(|(key, _)| dials_to(d, &hex(key)).next().is_none());
        check(
            "RNG-2",
            is_ignored,
            &format!("no dial for a REPLY with {what}"),
        )?;
    }
    Ok(())
}

fn forged_resp_starts_no_session(d: &mut Dialogue) -> Result<()> {
    /// The offset of message 2 in a RESP.
    const NOISE_AT: usize = 27;
    d.start_behind_relays()?;
    let mut resps = Vec::new();
    let mut ids = Vec::new();
    for peer in [ANN, BEN] {
        d.peers[peer].responds = false;
        ids.push(send_unproven(d, peer, b"first")?.0);
        resps.extend(d.peers[peer].resps.values().next().cloned());
    }
    // A node need not offer a session with its first message.
    let [of_ann, of_ben] = &resps[..] else {
        return Ok(());
    };
    for (what, resp) in [
        ("a wrong tag", bad_tag(of_ann)),
        ("a key of zeros", patched(of_ann, NOISE_AT, &[0; 32])),
        (
            "another peer's handshake",
            cat![of_ann[..NOISE_AT], of_ben[NOISE_AT..]],
        ),
    ] {
        d.node.note(&format!("a relay sends a RESP with {what}"));
        d.give(ANN, &resp)?;
    }
    d.node
        .try_send(&d.peers[ANN].identity.pk, b"second", Value::Null)?;
    d.wait(MINUTE)?;
    let mut copies = d.relays.iter().flat_map(|it| &it.copies);
    let has_no_session = copies.all(|it| it[0] & 15 != DATA);
    check("SES-4", has_no_session, "no DATA after a forged RESP")?;
    let is_unproven = !ids.iter().any(|id| d.node.has_proof(id));
    check("DLV-1", is_unproven, "no delivery on a RESP")
}

/// Whether the node has this record in its answer to a FIND for the owner.
fn passes_on(d: &mut Dialogue, owner: &Peer, record: &[u8]) -> Result<bool> {
    let no_more_hops = [0];
    let mut route = |request: Vec<u8>| {
        let body = cat![d.node.rng.bytes(4), no_more_hops, owner.handle, request];
        d.datagram(ANN, &frame(ROUTE, &body))?;
        d.wait(SECOND)
    };
    route(frame(KEEP, record))?;
    route(frame(FIND, &cat![[7; 4], owner.handle]))?;
    let replies = d.bodies(ANN, REPLY).concat();
    Ok(replies.windows(record.len()).any(|it| it == record))
}

fn forged_peer_record_is_not_passed_on(d: &mut Dialogue) -> Result<()> {
    const TIME_AT: usize = 32;
    open::start(d)?;
    open::add_client(d, "11.0.0.1")?;
    d.wait(10 * SECOND)?;
    let (owner, other) = (d.node.rng.peer()?, d.node.rng.peer()?);
    let unix = d.node.unix();
    let sound = owner.record(unix)?;
    for (rule, what, record) in [
        (
            "OVL-6",
            "a wrong signature",
            flipped(&sound, sound.len() - 32, 1),
        ),
        (
            "OVL-6",
            "another signer",
            patched(&other.record(unix)?, 0, &owner.key()?),
        ),
        ("OVL-6", "a changed time", flipped(&sound, TIME_AT, 1)),
        ("OVL-7", "a time an hour ahead", owner.record(unix + 3_600)?),
        ("OVL-7", "a time an hour ago", owner.record(unix - 3_600)?),
    ] {
        d.node
            .note(&format!("peer 0 sends a peer record with {what}"));
        let expected = format!("no FOUND for a peer record with {what}");
        check(rule, !passes_on(d, &owner, &record)?, &expected)?;
    }
    check(
        "OVL-19",
        passes_on(d, &owner, &sound)?,
        "the true peer record after its forgeries",
    )
}
