//! When a sender asks for a new session, or seals a message again. Spec: session; hardening.

use anyhow::Result;
use serde_json::json;

use super::open::{add_client, start};
use super::peer::Heard;
use super::sending::send_unproven;
use super::{ANN, BEN, BYTES, Dialogue, PAD};
use crate::behaviour::{Case, DAY, MINUTE, SECOND, check, check_always, require};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "renewal", "sensor member";
    session_sends_for_a_day: "SES-27",
    no_key_moves_a_message_to_a_new_session: "SES-32 HRD-8",
    refused_session_does_not_count_as_crossed: "SES-46",
    second_one_is_not_put_off: "HRD-10 SES-44",
    every_request_offers_a_sid: "DLV-35 DLV-36 SES-39",
    late_proof_leaves_the_window_open: "SES-5 SES-21 SES-45",
};

pub(super) const MEMBER_CASES: &[Case<Dialogue>] = cases! { "renewal", "member";
    lost_prekey_moves_a_message_to_a_session: "PRE-5 PRE-12 SES-32 HRD-10",
    no_request_while_a_session_is_too_narrow: "DLV-35 DLV-37",
    restart_brings_a_new_envelope: "SES-33",
};

/// Twice the bound of the session request interval, and more than a pending handshake stays.
const TWO_REQUESTS: u64 = 4 * MINUTE + 10 * SECOND;
/// The payload of `send_in_session`.
const IN_SESSION: &[u8] = b"in a session";

/// Removes and returns the empty PADs that Ann has got in a SEAL.
fn requests(d: &mut Dialogue) -> Vec<Heard> {
    d.take(ANN, |it| {
        it.what == PAD && it.body.is_empty() && it.orig.is_none() && !it.in_session()
    })
}

/// Ann starts a session, and does not prove the message that she gets in it. Returns its newest copy.
fn send_in_session(d: &mut Dialogue) -> Result<Heard> {
    d.shake_hands(ANN)?;
    d.peers[ANN].proves = |heard| heard.what != BYTES;
    d.send(ANN, IN_SESSION)?;
    let has_arrived = |d: &Dialogue| d.peers[ANN].heard.iter().any(|it| it.what == BYTES);
    d.wait_for(0, 30 * SECOND, has_arrived)?;
    let heard = require("CNT-7", d.messages(ANN).pop(), "the message to arrive")?;
    check("SES-5", heard.in_session(), "a message in the session")?;
    Ok(heard)
}

fn session_sends_for_a_day(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let young = send_in_session(d)?;
    d.give(ANN, &young.sealed.ack())?;
    d.sleep(DAY)?;
    let (_, old) = send_unproven(d, ANN, b"a day later")?;
    check(
        "SES-27",
        old.head["sid"] != young.head["sid"],
        "no message in a session that is 24 h old",
    )
}

fn no_key_moves_a_message_to_a_new_session(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    renew(d).map(drop)
}

/// Ann starts a session, and refuses a message in it. Returns its newest copy, which is in the next session.
fn renew(d: &mut Dialogue) -> Result<Heard> {
    let refused = send_in_session(d)?;
    d.refuse(ANN, &refused, NO_KEY)?;
    d.wait(10 * SECOND)?;
    check(
        "SES-32",
        requests(d).iter().any(Heard::offers_session),
        "a session request after NO_KEY",
    )?;
    let is_moved = |it: &Heard| it.in_session() && it.head["sid"] != refused.head["sid"];
    let again = d.messages(ANN).into_iter().rfind(is_moved);
    require(
        "HRD-8",
        again.filter(|it| it.id() == refused.id()),
        "the message in the new session, under its id",
    )
}

fn refused_session_does_not_count_as_crossed(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    // Of two crossed sessions, Ann's would then win.
    while d.peers[ANN].identity.pk > d.node.identity.pk {
        d.peers[ANN].identity = d.node.rng.peer()?;
    }
    renew(d).map(drop)
}

/// The renewal pause may outlast the second NO_KEY. The node then drops it, and so never asks because of it.
fn second_one_is_not_put_off(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let moved = renew(d)?;
    d.wait(5 * SECOND)?;
    d.refuse(ANN, &moved, NO_KEY)?;
    d.wait(5 * SECOND)?;
    if !requests(d).is_empty() {
        return Ok(());
    }
    d.wait(TWO_REQUESTS)?;
    check_always(
        "HRD-10",
        requests(d).is_empty(),
        "a session request at once, if the second NO_KEY starts a renewal",
    )
}

fn late_proof_leaves_the_window_open(d: &mut Dialogue) -> Result<()> {
    const WINDOW: u16 = 128;
    d.start_behind_relays()?;
    d.peers[ANN].window = WINDOW;
    let late = send_in_session(d)?;
    d.peers[ANN].proves = |heard| heard.body != IN_SESSION;
    for number in 0..=WINDOW {
        expect_in_session(d, &number.to_le_bytes())?;
    }
    d.give(ANN, &late.sealed.ack())?;
    expect_in_session(d, b"after the late proof")
}

/// Sends Ann a message, which has to come as a DATA and be proven.
fn expect_in_session(d: &mut Dialogue, payload: &[u8]) -> Result<()> {
    let id = d.send(ANN, payload)?;
    d.wait_for(0, 30 * SECOND, |d| d.node.has_proof(&id))?;
    let heard = d.messages(ANN).into_iter().find(|it| it.body == payload);
    check(
        "SES-21",
        heard.is_some_and(|it| it.in_session()) && d.node.has_proof(&id),
        "a message in the session, whose window has room",
    )
}

fn every_request_offers_a_sid(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    // This handshake stays pending, and a leaf may have only one.
    d.peers[ANN].responds = false;
    d.send(ANN, b"proven without a RESP")?;
    d.wait(SECOND)?;
    let refused = send_in_session(d)?;
    d.refuse(ANN, &refused, NO_KEY)?;
    d.wait(TWO_REQUESTS)?;
    let requests = requests(d);
    check("DLV-35", !requests.is_empty(), "a session request")?;
    check(
        "DLV-36",
        requests.iter().all(Heard::offers_session),
        "no session request without a sid",
    )
}

fn lost_prekey_moves_a_message_to_a_session(d: &mut Dialogue) -> Result<()> {
    const KID: u8 = 7;
    start(d)?;
    add_client(d, "11.0.0.1")?;
    let lost = inspect("identity", &json!({ "seed": d.node.rng.hex(32) }))?;
    let prekey = json!({ "kid": KID, "created": d.node.unix(), "spk": lost["xPk"] });
    let fields = json!({
        "time": d.node.unix(), "service": 3, "serves": false, "routes": true, "prekey": prekey,
    });
    let ask = json!({ "seed": d.peers[ANN].identity.seed, "fields": fields });
    let record = unhex(&inspect("signBeat", &ask)?["bytes"])?;
    d.datagram(ANN, &frame(KEEP, &record))?;
    let id = d.send(ANN, b"to a prekey")?;
    let seal = d.peers[ANN].unread.pop().filter(|it| it[KID_AT] == KID);
    let seal = require("PRE-5", seal, "a SEAL to the announced prekey")?;
    d.node.note("peer 0 sends NO_KEY");
    d.give(ANN, &nack(expiry(&seal)?, &reference_of(&seal)?, NO_KEY))?;
    d.wait(10 * SECOND)?;
    check(
        "SES-32",
        !requests(d).is_empty(),
        "a session request to the identity key",
    )?;
    let is_in_session = d.messages(ANN).iter().all(Heard::in_session);
    check(
        "PRE-12",
        is_in_session && d.node.has_proof(&id),
        "the message to arrive in that session",
    )
}

fn no_request_while_a_session_is_too_narrow(d: &mut Dialogue) -> Result<()> {
    d.start(json!({}))?;
    d.peers[ANN].max_envelope = 1_200;
    d.send(ANN, &[7; 2_000])?;
    d.wait(10 * SECOND)?;
    check(
        "DLV-35",
        !requests(d).is_empty(),
        "a session request for a long message",
    )?;
    d.wait(TWO_REQUESTS)?;
    check(
        "DLV-37",
        requests(d).is_empty(),
        "no further request once the session shows that the message is too long",
    )
}

fn restart_brings_a_new_envelope(d: &mut Dialogue) -> Result<()> {
    d.start(json!({}))?;
    d.peers[BEN].responds = false;
    let (_, sealed) = send_unproven(d, BEN, b"0-RTT")?;
    let in_session = send_in_session(d)?;
    d.restart_after(SECOND)?;
    d.wait(30 * SECOND)?;
    for (peer, before) in [(ANN, in_session), (BEN, sealed)] {
        let after = d.messages(peer).into_iter().next();
        let after = require("SES-33", after, "a copy after the restart")?;
        check(
            "SES-33",
            after.sealed.reference != before.sealed.reference,
            "a new envelope",
        )?;
        check(
            "SES-33",
            after.id() == before.id() && after.sealed.expiry == before.sealed.expiry,
            "the message's id and expiry in it",
        )?;
    }
    Ok(())
}
