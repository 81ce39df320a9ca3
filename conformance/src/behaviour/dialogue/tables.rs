//! Full tables and limited answers. A node chooses its capacities, so each case sends until it is refused.
//! Spec: conformance, "Dialogues".

use std::collections::BTreeSet;

use anyhow::Result;
use serde_json::{Value, json};

use super::receiving::is_taken;
use super::relays::{RELAYS, Sent};
use super::{ANN, ASKS, BEN, BYTES, Dialogue, ORIG, PAD, bytes, pad};
use crate::behaviour::{Case, DAY, MINUTE, OrNote, SECOND, check, check_always, check_tuning};
use crate::craft::*;
use crate::profile::Profile;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "tables", "sensor client member";
    full_inbox_proves_nothing: "DLV-15 FLW-2 RTE-41 SES-26",
    full_inbox_takes_a_copy: "LNK-17 SES-26",
    unproven_messages_wait_their_turn: "DLV-1 FLW-2 MEM-2",
    sessions_of_one_sender_leave_room: "MEM-2 SES-29",
    epochs_with_gaps_stop_no_session: "MEM-2 SES-23 SES-25",
    answers_are_limited: "LNK-29 MEM-11",
};

pub(super) const CLIENT_CASES: &[Case<Dialogue>] = cases! { "tables", "client";
    each_link_has_limits_of_its_own: "LNK-24 LNK-29 MEM-11 SES-31",
    ring_answers_are_limited: "OVL-8 RNG-26",
};

pub(super) const FLOOD_CASES: &[Case<Dialogue>] = cases! { "flood", "sensor client member";
    inbox_has_room_again: "DLV-15 MEM-1 RTE-41",
    seals_are_kept_until_they_expire: "MEM-1 MEM-7 SES-7 SES-8 SES-37",
};

pub(super) const CLIENT_FLOOD_CASES: &[Case<Dialogue>] = cases! { "flood", "client";
    sessions_have_room_again: "MEM-1 MEM-2",
    one_sender_cannot_take_all_sessions: "SES-29",
    newest_ids_are_remembered: "DLV-17 DLV-20",
};

/// A case gives up on a table that takes more, which leaves the run incomplete.
const LARGEST_INBOX: usize = 16_384;
const MOST_SEALS: usize = 65_536;
/// The envelopes in one datagram.
const BATCH: usize = 8;
/// A smaller table need keep no room for others. Spec FLW-2.
const SMALLEST_SHARED: usize = 128;
/// The life of a stranger's SEALs in seconds, which outlasts any flood.
const LIFETIME: u32 = 80_000;

/// Sends envelopes until each has got TAKEN or FULL. Returns those that got FULL.
fn refused_of(d: &mut Dialogue, envelopes: &[Sealed]) -> Result<Vec<Sealed>> {
    const ATTEMPTS: u8 = 16;
    let relay = RELAYS[0];
    let is_full = |d: &Dialogue, it: &Sealed| d.nack_for(it) == Some(NACK_FULL);
    d.peers.iter_mut().for_each(|it| it.nacks.clear());
    d.bodies(relay, TAKEN);
    let mut open = Vec::from_iter(envelopes);
    // A node may decrypt SEALs as slowly as it likes, and drop the rest.
    for number in 0..ATTEMPTS {
        let copies = open.iter().map(|it| framed(&attempt(&it.bytes, number)));
        d.datagram(relay, &Vec::from_iter(copies).concat())?;
        d.wait((1 + u64::from(number)) * SECOND / 4)?;
        let bodies = d.bodies(relay, TAKEN);
        let lists = bodies.iter().filter_map(|body| body.get(1..));
        let taken = BTreeSet::from_iter(lists.flat_map(|list| list.chunks(8)));
        open.retain(|it| !taken.contains(&it.reference[..]) && !is_full(d, it));
        if open.is_empty() {
            break;
        }
    }
    check("RTE-41", open.is_empty(), "TAKEN or FULL for each envelope")?;
    Ok(envelopes
        .iter()
        .filter(|it| is_full(d, it))
        .cloned()
        .collect())
}

fn has_room_for(d: &mut Dialogue, sealed: &Sealed) -> Result<bool> {
    Ok(refused_of(d, std::slice::from_ref(sealed))?.is_empty())
}

/// Sends new envelopes until one is refused. Returns how many were taken, and that one.
fn fill(
    d: &mut Dialogue,
    most: usize,
    mut next: impl FnMut(&mut Dialogue) -> Result<Sealed>,
) -> Result<(usize, Sealed)> {
    let mut taken = 0;
    loop {
        let batch = Result::<Vec<_>>::from_iter((0..BATCH).map(|_| next(d)))?;
        let refused = refused_of(d, &batch)?;
        taken += BATCH - refused.len();
        if let Some(first) = refused.into_iter().next() {
            return Ok((taken, first));
        }
        check_tuning("MEM-1", taken <= most, "a table that is full at some point")?;
    }
}

/// The same from one stranger after another, until one finds no room at all.
fn fill_by_strangers(
    d: &mut Dialogue,
    mut most: usize,
    content: fn(&mut Dialogue) -> Vec<u8>,
    mut after_each: impl FnMut(&mut Dialogue) -> Result<()>,
) -> Result<()> {
    loop {
        let stranger = d.node.rng.peer()?;
        let (taken, _) = fill(d, most, |d| {
            let content = content(d);
            seal_of(d, &stranger, &content)
        })?;
        after_each(d)?;
        if taken == 0 {
            return Ok(());
        }
        check_tuning("MEM-1", taken <= most, "a table that is full at some point")?;
        most -= taken;
    }
}

fn seal_of(d: &mut Dialogue, sender: &Peer, content: &[u8]) -> Result<Sealed> {
    let (ephemeral, expiry) = (d.node.rng.hex(32), d.node.unix() + LIFETIME);
    Sealed::make(
        "seal",
        sender.seal(&d.node.identity, &ephemeral, expiry, content),
    )
}

/// A message whose payload no other has.
fn new_message(d: &mut Dialogue) -> Vec<u8> {
    bytes(&d.node.rng.bytes(8))
}

pub(super) fn new_seal(d: &mut Dialogue, peer: usize) -> Result<Sealed> {
    let content = new_message(d);
    d.peers[peer].seal(&mut d.node, &content, None, false)
}

pub(super) fn new_data(d: &mut Dialogue, peer: usize) -> Result<Sealed> {
    let content = new_message(d);
    d.peers[peer].data(&mut d.node, &content)
}

/// Ann's DATA with this counter.
pub(super) fn data_at(d: &mut Dialogue, n: u32) -> Result<Sealed> {
    let ask = with(new_data(d, ANN)?.fields, json!({ "n": n }));
    Sealed::make("data", ask)
}

/// For an envelope with a `new_message`.
fn is_delivered(d: &Dialogue, sealed: &Sealed) -> Result<bool> {
    let content = sealed.fields.get("fields").unwrap_or(&sealed.fields);
    Ok(d.node.has_delivered(&unhex(&content["content"])?[1..]))
}

/// Sends an envelope with a `new_message`. Returns whether that is delivered and proven.
pub(super) fn arrives(d: &mut Dialogue, sealed: &Sealed) -> Result<bool> {
    d.give(ANN, &sealed.bytes)?;
    d.wait(SECOND)?;
    let (is_delivered, is_proven) = (is_delivered(d, sealed)?, d.is_proven(sealed));
    check(
        "MEM-2",
        is_delivered || !is_proven,
        "no proof of a message that was not delivered",
    )?;
    Ok(is_proven)
}

/// From now on the application confirms each message, and first those that it has already.
pub(super) fn confirm_all(d: &mut Dialogue) -> Result<()> {
    d.node.confirms = true;
    d.node.note("the application confirms all its messages");
    for delivery in Vec::from_iter(d.node.outputs("deliver").cloned()) {
        d.node
            .feed(input::confirm(&delivery["from"], &delivery["message"]))?;
    }
    d.wait(10 * SECOND)
}

/// Starts with sessions of Ann and Ben, and an application that confirms nothing.
fn start_unconfirmed(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    d.shake_hands(BEN)?;
    d.peers.iter_mut().for_each(|it| it.proofs.clear());
    d.node.confirms = false;
    Ok(())
}

fn expect_no_proof(d: &mut Dialogue) -> Result<()> {
    let has_none = d.peers.iter().all(|it| it.proofs.is_empty());
    check(
        "DLV-15",
        has_none,
        "no ACK while the application has confirmed nothing",
    )
}

fn let_two_days_pass(d: &mut Dialogue) -> Result<()> {
    d.sleep(2 * DAY)?;
    d.wait(10 * MINUTE)
}

/// A sensor's tables may be too small to share.
fn shares_its_tables(d: &Dialogue) -> bool {
    d.node.profile != Profile::Sensor
}

fn full_inbox_proves_nothing(d: &mut Dialogue) -> Result<()> {
    start_unconfirmed(d)?;
    let (taken, data) = fill(d, LARGEST_INBOX, |d| {
        expect_no_proof(d)?;
        new_data(d, ANN)
    })?;
    let seal = new_seal(d, ANN)?;
    has_room_for(d, &seal)?;
    if shares_its_tables(d) && taken >= SMALLEST_SHARED {
        let of_ben = new_data(d, BEN)?;
        let expected =
            format!("room for another sender, when one has {taken} unconfirmed messages");
        check("FLW-2", has_room_for(d, &of_ben)?, &expected)?;
    }
    d.wait(10 * SECOND)?;
    expect_no_proof(d)?;
    confirm_all(d)?;
    for (kind, sealed) in [("DATA", data), ("SEAL", seal)] {
        let expected = format!("a refused {kind} to arrive when it is repeated and there is room");
        check("SES-26", arrives(d, &sealed)?, &expected)?;
    }
    Ok(())
}

fn full_inbox_takes_a_copy(d: &mut Dialogue) -> Result<()> {
    start_unconfirmed(d)?;
    let first = new_data(d, ANN)?;
    d.give(ANN, &first.bytes)?;
    fill(d, LARGEST_INBOX, |d| new_data(d, ANN))?;
    check(
        "SES-26",
        is_taken(d, &first, 1)? && d.nack_for(&first).is_none(),
        "TAKEN and no FULL for a copy, which needs no room",
    )
}

fn inbox_has_room_again(d: &mut Dialogue) -> Result<()> {
    start_unconfirmed(d)?;
    fill(d, LARGEST_INBOX, |d| new_data(d, ANN))?;
    fill_by_strangers(d, LARGEST_INBOX, new_message, expect_no_proof)?;
    let_two_days_pass(d)?;
    expect_no_proof(d)?;
    if d.node.profile == Profile::Client {
        // The chapter on clients asks for this, but a node may keep a message until it is confirmed.
        let seal = new_seal(d, ANN)?;
        let expected = "room once the unconfirmed messages have expired";
        check_tuning("MEM-1", has_room_for(d, &seal)?, expected).or_note(&mut d.node)?;
    }
    confirm_all(d)?;
    for peer in [ANN, BEN] {
        let seal = new_seal(d, peer)?;
        check(
            "MEM-2",
            arrives(d, &seal)?,
            "room for a message two days later",
        )?;
    }
    Ok(())
}

fn seals_are_kept_until_they_expire(d: &mut Dialogue) -> Result<()> {
    const UNKNOWN_CONTENT: [u8; 2] = [31, 0];
    const FILLER: [u8; 2] = [PAD, 0];
    d.start_behind_relays()?;
    d.shake_hands(BEN)?;
    let ann = d.peers[ANN].identity.clone();
    // It gets TAKEN only as a copy, which shows that it is remembered.
    let oldest = seal_of(d, &ann, &UNKNOWN_CONTENT)?;
    d.give(ANN, &oldest.bytes)?;
    let remembers_oldest = |d: &mut Dialogue| {
        let is_known = is_taken(d, &oldest, 1)?;
        check(
            "SES-7",
            is_known,
            "the oldest SEAL to be remembered until it expires",
        )
    };
    let (taken, _) = fill(d, MOST_SEALS, |d| seal_of(d, &ann, &FILLER))?;
    remembers_oldest(d)?;
    let of_ben = new_seal(d, BEN)?;
    let expected = format!("room for another sender, when one has {taken} SEALs");
    check_always("SES-37", arrives(d, &of_ben)?, &expected)?;
    fill_by_strangers(
        d,
        MOST_SEALS.saturating_sub(taken),
        |_| FILLER.to_vec(),
        remembers_oldest,
    )?;
    let seal = new_seal(d, ANN)?;
    check(
        "SES-8",
        !arrives(d, &seal)?,
        "no ACK for a SEAL that cannot be remembered",
    )?;
    let data = new_data(d, BEN)?;
    check("SES-8", arrives(d, &data)?, "sessions to continue")?;
    let_two_days_pass(d)?;
    let seal = new_seal(d, ANN)?;
    check(
        "SES-7",
        arrives(d, &seal)?,
        "room for a SEAL when all have expired",
    )
}

fn sessions_of_one_sender_leave_room(d: &mut Dialogue) -> Result<()> {
    const REQUESTS: usize = 12;
    d.start_behind_relays()?;
    d.shake_hands(BEN)?;
    let mut late = Vec::new();
    for _ in 0..REQUESTS {
        let request = d.peers[ANN].seal(&mut d.node, &pad(b""), None, true)?;
        d.give(ANN, &request.bytes)?;
        d.wait(SECOND)?;
        if shares_its_tables(d) || d.peers[ANN].resps.contains_key(&request.reference) {
            d.peers[ANN].complete_handshake(&request)?;
            late.push(new_data(d, ANN)?);
        }
    }
    // Any but the newest session may be gone.
    let newest = late.pop();
    for data in late {
        arrives(d, &data)?;
    }
    if let Some(data) = newest.filter(|_| shares_its_tables(d)) {
        check_always(
            "SES-29",
            arrives(d, &data)?,
            "a message in the newest session to arrive",
        )?;
        let of_ben = new_data(d, BEN)?;
        check_always(
            "SES-29",
            arrives(d, &of_ben)?,
            "another sender's session to stay",
        )?;
    }
    Ok(())
}

/// Starts with a session of Ben, and then requests more than the 1,024 that the chapter on clients suggests.
fn request_many_sessions(
    d: &mut Dialogue,
    next_sender: fn(&mut Dialogue) -> Result<Peer>,
) -> Result<()> {
    const REQUESTS: usize = 1_200;
    d.start_behind_relays()?;
    d.shake_hands(BEN)?;
    for _ in 0..REQUESTS / BATCH {
        let mut requests = Vec::new();
        for _ in 0..BATCH {
            let (sender, ephemeral) = (next_sender(d)?, d.node.rng.hex(32));
            let ask = sender.seal(
                &d.node.identity,
                &ephemeral,
                d.node.unix() + LIFETIME,
                &[PAD],
            );
            requests.extend(framed(&Sealed::make("seal", offering(ask)?)?.bytes));
        }
        d.datagram(RELAYS[0], &requests)?;
        d.wait(SECOND)?;
    }
    Ok(())
}

fn one_sender_cannot_take_all_sessions(d: &mut Dialogue) -> Result<()> {
    request_many_sessions(d, |d| Ok(d.peers[ANN].identity.clone()))?;
    let data = new_data(d, BEN)?;
    check_always(
        "SES-29",
        arrives(d, &data)?,
        "another sender's session to stay",
    )
}

fn sessions_have_room_again(d: &mut Dialogue) -> Result<()> {
    request_many_sessions(d, |d| d.node.rng.peer())?;
    // This session may have been evicted.
    let data = new_data(d, BEN)?;
    let is_answered = arrives(d, &data)? || d.nack_for(&data) == Some(NO_KEY);
    check(
        "SES-31",
        is_answered,
        "a proof or NO_KEY in the oldest session",
    )?;
    let_two_days_pass(d)?;
    d.shake_hands(ANN)
}

fn epochs_with_gaps_stop_no_session(d: &mut Dialogue) -> Result<()> {
    const EPOCH: u32 = 64;
    /// More than twice the 18 that the chapter on clients suggests.
    const EPOCHS: u32 = 40;
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    for epoch in 1..=EPOCHS {
        let data = data_at(d, epoch * EPOCH)?;
        check(
            "SES-25",
            arrives(d, &data)?,
            "a message in the next epoch to arrive",
        )?;
    }
    for epoch in 1..=EPOCHS {
        let replay = data_at(d, epoch * EPOCH)?;
        check(
            "SES-23",
            !arrives(d, &replay)?,
            "no ACK under a spent counter",
        )?;
        // Its epoch may have been closed.
        let late = data_at(d, epoch * EPOCH + 1)?;
        arrives(d, &late)?;
    }
    let far = data_at(d, (EPOCHS + 18) * EPOCH)?;
    check(
        "SES-23",
        !arrives(d, &far)?,
        "no ACK more than 16 epochs ahead",
    )?;
    let next = data_at(d, EPOCHS * EPOCH + 2)?;
    check("SES-24", arrives(d, &next)?, "the session to go on")
}

fn newest_ids_are_remembered(d: &mut Dialogue) -> Result<()> {
    /// More than the 16,384 that the chapter on clients suggests.
    const MESSAGES: usize = 16_800;
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    for _ in 0..MESSAGES / BATCH {
        let batch = Result::<Vec<_>>::from_iter((0..BATCH).map(|_| new_data(d, ANN)))?;
        refused_of(d, &batch)?;
    }
    let first = d.tell(ANN, &bytes(b"once"))?;
    check(
        "DLV-20",
        d.is_proven(&first),
        "a message to arrive after thousands of others",
    )?;
    d.tell(ANN, &bytes(b"between"))?;
    d.peers.iter_mut().for_each(|it| it.proofs.clear());
    d.give(ANN, &attempt(&first.bytes, 1))?;
    check(
        "DLV-30",
        d.is_proven(&first),
        "its copy to be acknowledged again",
    )?;
    d.tell(ANN, &cat![[ASKS | ORIG | BYTES], first.reference, b"once"])?;
    d.wait(2 * MINUTE)?;
    let count = d.node.payloads().iter().filter(|it| *it == b"once").count();
    check("DLV-20", count == 1, "it to be delivered once")
}

fn unproven_messages_wait_their_turn(d: &mut Dialogue) -> Result<()> {
    /// More than twice the 16 that the chapter on clients suggests.
    const MESSAGES: u8 = 40;
    d.start_behind_relays()?;
    d.peers[ANN].proves = |heard| heard.what != BYTES;
    let ann = d.peers[ANN].identity.pk.clone();
    let mut accepted = Vec::new();
    for number in 0..MESSAGES {
        let id = d.node.try_send(&ann, &[number], Value::Null)?;
        accepted.extend(id.map(|id| (number, id)));
    }
    d.wait(5 * SECOND)?;
    let to_ben = d
        .node
        .try_send(&d.peers[BEN].identity.pk, b"other", Value::Null)?;
    d.wait(10 * SECOND)?;
    let has_passed = to_ben.is_none_or(|id| d.node.has_proof(&id));
    check(
        "FLW-2",
        has_passed,
        "a message to another recipient not to wait",
    )?;
    let is_unproven = !accepted.iter().any(|(_, id)| d.node.has_proof(id));
    check("DLV-1", is_unproven, "no delivery without a proof")?;
    d.peers[ANN].proves = |_| true;
    d.wait(5 * MINUTE)?;
    let heard = BTreeSet::from_iter(d.messages(ANN).into_iter().flat_map(|it| it.body));
    let have_arrived = accepted
        .iter()
        .all(|(number, id)| heard.contains(number) && d.node.has_proof(id));
    check(
        "MEM-2",
        have_arrived,
        "each accepted message to arrive in the end",
    )
}

/// Sends PINGs, REACH?s and DATA for unknown sessions, all at once. Returns how many of each are answered.
fn ask_at_once(d: &mut Dialogue, neighbour: usize, requests: u8) -> Result<[usize; 3]> {
    let own = d.node.identity.handle.clone();
    d.take_sent();
    for nonce in 0..requests {
        let unknown = with(
            new_data(d, ANN)?.fields,
            json!({ "sid": d.node.rng.hex(4) }),
        );
        let unknown = framed(&Sealed::make("data", unknown)?.bytes);
        let probe = frame(REACH_ASK, &cat![own, [nonce, 0]]);
        d.datagram(neighbour, &cat![ping(nonce), probe, unknown])?;
    }
    // A node that keeps windows first waits for a RESP that a DATA may have overtaken.
    d.wait(10 * SECOND)?;
    let sent = d.take_sent();
    let count = |fits: fn(&Sent) -> bool| sent.iter().filter(|it| fits(it)).count();
    Ok([
        count(|it| it.ftype == PING && it.body.last() == Some(&1)),
        count(|it| it.ftype == REACH_ANSWER),
        count(|it| it.envelope(NACK).is_some()),
    ])
}

fn expect_limits(d: &mut Dialogue, neighbour: usize, most_pings: usize) -> Result<()> {
    const REQUESTS: u8 = 100;
    /// What a bucket may gain while the requests are answered.
    const REFILL: usize = 2;
    let [pings, probes, nacks] = ask_at_once(d, neighbour, REQUESTS)?;
    for (what, count, most) in [
        ("PINGs", pings, most_pings),
        ("REACH?s", probes, 8),
        ("DATA for unknown sessions", nacks, 60),
    ] {
        let expected = format!("at most {most} answers to {REQUESTS} {what} at once");
        check("MEM-11", count <= most + REFILL, &expected)?;
    }
    Ok(())
}

fn answers_are_limited(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    expect_limits(d, RELAYS[0], 60)
}

fn each_link_has_limits_of_its_own(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    let outside_the_ring = d.add_peer("11.0.2.1", 0)?;
    expect_limits(d, outside_the_ring, 8)?;
    let answers = ask_at_once(d, RELAYS[0], 1)?;
    check("MEM-11", answers == [1; 3], "answers on another link")?;
    d.wait(MINUTE)?;
    let answers = ask_at_once(d, outside_the_ring, 1)?;
    check("LNK-24", answers == [1; 3], "answers again a minute later")?;
    for nonce in 0..30 {
        let sent = d.answers_to(RELAYS[0], &ping(nonce))?;
        let has_pong = sent
            .iter()
            .any(|it| it.ftype == PING && it.body == [nonce, 1]);
        check(
            "LNK-29",
            has_pong,
            "an answer each second to the PINGs of a ring relay",
        )?;
    }
    Ok(())
}

fn ring_answers_are_limited(d: &mut Dialogue) -> Result<()> {
    const REQUESTS: usize = 1_000;
    /// The larger of the two budgets allows so many in a whole minute.
    const MOST_ANSWERS: usize = 600;
    d.start_behind_relays()?;
    let own = d.node.identity.handle.clone();
    d.take_sent();
    for _ in 0..REQUESTS / BATCH {
        let mut requests = Vec::new();
        for _ in 0..BATCH {
            let find = frame(FIND, &cat![d.node.rng.bytes(4), own]);
            requests.extend(frame(ROUTE, &cat![d.node.rng.bytes(4), [0], own, find]));
            requests.extend(frame(NEIGHBOUR, &[neighbour::NEED]));
        }
        d.datagram(RELAYS[0], &requests)?;
    }
    let sent = d.take_sent();
    for (rule, what, answer) in [("RNG-26", "FINDs", REPLY), ("OVL-8", "NEEDs", NEIGHBOUR)] {
        let count = sent.iter().filter(|it| it.ftype == answer).count();
        let expected = format!("at most {MOST_ANSWERS} answers to {REQUESTS} {what} at once");
        check(rule, count <= MOST_ANSWERS, &expected)?;
    }
    Ok(())
}
