//! The exchange of pair keys, pins and policies. Spec: hybrid.

use anyhow::Result;
use serde_json::{Value, json};

use super::custody::checked_within;
use super::{ANN, ASKS, BEN, BYTES, Dialogue, Heard, MARK, MOMENT, bytes, pad};
use crate::behaviour::{Case, DAY, HOUR, MINUTE, OrNote, SECOND, check, require};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "hybrid", "member";
    first_message_waits_for_a_key: "HYB-1 HYB-3 HYB-6 HYB-8 HYB-9 HYB-12 HYB-17",
    answerer_reports_the_true_protection: "HYB-2 HYB-4 HYB-5 HYB-6 HYB-8 HYB-10 HYB-17 HYB-21 HYB-26",
    volatile_node_promises_nothing: "HYB-4 HYB-5 HYB-6 HYB-17",
    classical_peer_causes_no_wait: "HYB-4 HYB-9",
    silent_peer_gets_a_marked_copy_later: "HYB-6 HYB-9 HYB-12 HYB-26",
    wait_does_not_run_without_a_link: "HYB-6 HYB-9",
    policy_any_asks_nobody: "HYB-6 HYB-9",
    policy_require_never_falls_back: "HYB-3 HYB-9",
    policy_require_refuses_classical_mail: "HYB-20",
    pin_outlasts_a_claim_to_be_classical: "HYB-9 HYB-12 HYB-15",
    peer_without_a_promise_may_turn_classical: "HYB-4 HYB-9 HYB-12",
    lost_key_is_replaced: "HYB-6 HYB-9 HYB-12 HYB-15",
    silence_causes_one_question: "HYB-15",
    old_key_serves_until_a_new_one_is_confirmed: "HYB-6 HYB-10 HYB-13",
    seal_that_overtook_the_ciphertext_is_repeated: "HYB-6 HYB-10 HYB-12 HYB-15",
    four_keys_are_kept: "HYB-2 HYB-10 HYB-14",
    both_ask_at_once: "HYB-4 HYB-5 HYB-6 HYB-14",
    seal_waits_for_its_ciphertext: "HYB-4 HYB-5 HYB-6 HYB-25",
    unexpected_halves_get_no_ack: "HYB-4 HYB-5 HYB-6 HYB-18",
    classical_session_only_receives: "HYB-11",
    hybrid_handshake_follows_a_classical_one: "HYB-11",
    prepare_fetches_a_key: "HYB-6 HYB-10 HYB-24",
    slow_link_is_spared: "HYB-19",
    policy_and_mark_outlive_a_restart: "HYB-9 HYB-26",
    peer_that_knows_no_mark_gets_none: "HYB-9 HYB-12 HYB-26",
    unconfirmed_key_lapses: "HYB-3 HYB-6 HYB-9 HYB-10 HYB-15",
    new_key_takes_mail_out_of_a_queue: "HYB-4 HYB-5 HYB-12",
    each_asker_has_its_own_secret: "HYB-4 HYB-5 HYB-6 HYB-18",
    pin_replaces_classical_mail: "CUS-3 HYB-12",
    mail_waits_for_its_key_to_be_confirmed: "HYB-16",
};

/// Where a half has its flags, and two of them.
const FLAGS_AT: usize = 12;
const KEEPS: u8 = 2;
const READS_MARK: u8 = 4;

fn start(d: &mut Dialogue, policy: &str) -> Result<()> {
    d.start(json!({ "hybrid": policy }))
}

/// The questions that Ann has got, without their repeats.
fn questions(d: &mut Dialogue) -> Vec<Heard> {
    let mut all = d.take(ANN, Heard::is_question);
    all.retain(|it| it.head["attempt"] == 0);
    all
}

/// The contents for two `pads` of the reference, with further flags.
fn contents(made: &Value, flags: u8) -> Result<[Vec<u8>; 2]> {
    let half = |at: usize| anyhow::Ok(pad(&flipped(&unhex(&made["pads"][at])?, FLAGS_AT, flags)));
    Ok([half(0)?, half(1)?])
}

fn bodies(halves: &[Heard]) -> Vec<String> {
    halves
        .iter()
        .rev()
        .take(2)
        .map(|it| hex(&it.body))
        .collect()
}

/// Ann's secret, and the contents with the halves of her key.
fn make_key(d: &mut Dialogue, flags: u8) -> Result<(String, [Vec<u8>; 2])> {
    let random = d.node.rng.hex(64);
    let made = inspect("kemKey", &json!({ "random": random, "keeps": false }))?;
    Ok((random, contents(&made, flags)?))
}

/// Ann answers the node's question. Returns the pair key, and the node's halves.
fn answer_question(d: &mut Dialogue, flags: u8) -> Result<(Value, Vec<Heard>)> {
    let (random, halves) = make_key(d, flags)?;
    for half in halves.iter().rev() {
        let half = d.seal(ANN, half, None)?;
        check(
            "HYB-6",
            d.is_proven(&half),
            "an ACK for each half of a key, in any order",
        )?;
    }
    let halves = d.take(ANN, |it| it.is_pad(b"kem<"));
    let (asker, answerer) = (&d.node.identity.pk, &d.peers[ANN].identity.pk);
    let ask =
        json!({ "pads": bodies(&halves), "random": random, "asker": asker, "answerer": answerer });
    let made = require(
        "HYB-6",
        inspect("decapsulate", &ask).ok(),
        "both halves of a ciphertext",
    )?;
    d.peers[ANN].learn_key(&mut d.node, &made["pairKey"])?;
    d.wait(MOMENT)?;
    Ok((made["pairKey"].clone(), halves))
}

/// An exchange in which Ann has asked, and has not sent her ciphertext yet.
struct Offer {
    key: Value,
    halves: Vec<Heard>,
    ciphertext: [Vec<u8>; 2],
}

fn get_offer(d: &mut Dialogue, question: &[u8], flags: u8) -> Result<Offer> {
    let question = d.seal(ANN, &pad(question), None)?;
    let halves = d.take(ANN, |it| it.is_pad(b"kem>"));
    d.give(ANN, &attempt(&question.bytes, 1))?;
    check(
        "HYB-4",
        !d.is_proven(&question),
        "no ACK for a question, or for a copy of it",
    )?;
    let random = d.node.rng.hex(32);
    let (asker, answerer) = (&d.peers[ANN].identity.pk, &d.node.identity.pk);
    let ask = json!({ "pads": bodies(&halves), "random": random, "keeps": false, "asker": asker, "answerer": answerer });
    let made = require(
        "HYB-5",
        inspect("encapsulate", &ask).ok(),
        "both halves of a key",
    )?;
    d.peers[ANN].learn_key(&mut d.node, &made["pairKey"])?;
    Ok(Offer {
        key: made["pairKey"].clone(),
        halves,
        ciphertext: contents(&made, flags)?,
    })
}

fn finish(d: &mut Dialogue, offer: &Offer) -> Result<()> {
    for half in offer.ciphertext.iter().rev() {
        let half = d.seal(ANN, half, None)?;
        check(
            "HYB-6",
            d.is_proven(&half),
            "an ACK for each half of a ciphertext, in any order",
        )?;
    }
    Ok(())
}

/// A whole exchange in which Ann asks. Returns the pair key.
fn exchange(d: &mut Dialogue, flags: u8) -> Result<Value> {
    let offer = get_offer(d, b"kem?", flags)?;
    finish(d, &offer)?;
    Ok(offer.key)
}

/// Whether Ann has got messages, and all under this key.
fn came_under(d: &mut Dialogue, key: Option<&Value>) -> bool {
    let messages = d.messages(ANN);
    !messages.is_empty() && messages.iter().all(|it| it.key.as_ref() == key)
}

fn is_pinned(d: &mut Dialogue) -> Result<bool> {
    Ok(d.ask_about(ANN, "encryption")?["pinned"] == true)
}

/// The node sends a message, which Ann answers with NO_KEY. She proves what `proves` says.
fn deny_key(d: &mut Dialogue, proves: fn(&Heard) -> bool) -> Result<()> {
    d.peers[ANN].responds = false;
    d.peers[ANN].proves = proves;
    d.wait(MINUTE + SECOND)?;
    d.send(ANN, b"secret")?;
    let seal = require("HYB-9", d.messages(ANN).pop(), "a message")?;
    d.refuse(ANN, &seal, NO_KEY)?;
    d.wait(SECOND)
}

fn first_message_waits_for_a_key(d: &mut Dialogue) -> Result<()> {
    start(d, "prefer")?;
    let id = d.send(ANN, b"first")?;
    let question = require("HYB-9", questions(d).pop(), "a question")?;
    let is_control = question.head["class"] == 0 && !question.offers_session();
    check(
        "HYB-3",
        is_control,
        "a question of class control that offers no session",
    )?;
    check(
        "HYB-3",
        question.sealed.expiry.abs_diff(d.node.unix() + 60) <= 1,
        "a life of 60 s",
    )?;
    d.wait(2_200)?;
    check(
        "HYB-3",
        !d.take(ANN, Heard::is_question).is_empty(),
        "a lost question to be repeated",
    )?;
    let (key, halves) = answer_question(d, KEEPS)?;
    check(
        "HYB-9",
        came_under(d, Some(&key)),
        "the message, and only under the pair key",
    )?;
    check(
        "HYB-1",
        d.node.has_proof(&id),
        "the proof of a hybrid SEAL to count",
    )?;
    check(
        "HYB-17",
        halves.iter().all(|it| it.body[FLAGS_AT] & KEEPS != 0),
        "a durable node's promise",
    )?;
    check("HYB-12", is_pinned(d)?, "a pin")?;
    d.take(ANN, Heard::is_question);
    d.wait(MINUTE)?;
    check(
        "HYB-6",
        d.take(ANN, Heard::is_question).is_empty(),
        "no question after the key",
    )?;
    d.restart_after(SECOND)?;
    d.seal(ANN, &bytes(b"mail"), Some(&key))?;
    check(
        "HYB-8",
        d.node.has_delivered(b"mail"),
        "a promised key to outlive a restart",
    )?;
    d.tell(ANN, &bytes(b"in session"))?;
    check(
        "HYB-1",
        d.node.delivery(b"in session")["protection"] == "hybrid",
        "a session that stays hybrid",
    )?;
    check("HYB-12", is_pinned(d)?, "a pin after a restart")
}

fn answerer_reports_the_true_protection(d: &mut Dialogue) -> Result<()> {
    start(d, "prefer")?;
    let offer = get_offer(d, b"kem?", KEEPS)?;
    finish(d, &offer)?;
    let (key, flags) = (Some(&offer.key), offer.halves[0].body[FLAGS_AT]);
    check("HYB-17", flags & KEEPS != 0, "a durable node's promise")?;
    d.restart_after(SECOND)?;
    d.seal(ANN, &bytes(b"hybrid"), key)?;
    check(
        "HYB-8",
        d.node.has_delivered(b"hybrid"),
        "a promised key to outlive a restart",
    )?;
    check(
        "HYB-21",
        d.node.delivery(b"hybrid")["protection"] == "hybrid",
        "the report `hybrid`",
    )?;
    d.seal(ANN, &bytes(b"plain"), None)?;
    check(
        "HYB-2",
        d.node.has_delivered(b"plain"),
        "a classical SEAL to be read too",
    )?;
    check(
        "HYB-21",
        d.node.delivery(b"plain")["protection"] == "classical",
        "the report `classical`",
    )?;
    if flags & READS_MARK != 0 {
        d.seal(ANN, &cat![[ASKS | MARK | BYTES], b"marked"], key)?;
        check(
            "HYB-26",
            d.node.delivery(b"marked")["protection"] == "classical",
            "`classical` for a marked message",
        )?;
    }
    d.wait(2 * MINUTE)?;
    d.send(ANN, b"answer")?;
    check(
        "HYB-10",
        came_under(d, key),
        "the answerer's key to be confirmed",
    )
}

fn volatile_node_promises_nothing(d: &mut Dialogue) -> Result<()> {
    d.start(json!({ "hybrid": "prefer", "durable": false }))?;
    d.send(ANN, b"first")?;
    let (_, mut halves) = answer_question(d, KEEPS)?;
    halves.extend(get_offer(d, b"kem!", KEEPS)?.halves);
    check(
        "HYB-17",
        halves.iter().all(|it| it.body[FLAGS_AT] & KEEPS == 0),
        "no promise",
    )
}

fn classical_peer_causes_no_wait(d: &mut Dialogue) -> Result<()> {
    start(d, "prefer")?;
    d.peers[ANN].proves = |_| true;
    d.send(ANN, b"first")?;
    check(
        "HYB-4",
        came_under(d, None),
        "a classical message once the question is proven",
    )?;
    d.wait(50 * MINUTE)?;
    d.send(ANN, b"second")?;
    check(
        "HYB-9",
        came_under(d, None) && questions(d).len() == 1,
        "one question an hour",
    )?;
    d.wait(11 * MINUTE)?;
    d.send(ANN, b"third")?;
    check(
        "HYB-9",
        questions(d).len() == 1,
        "another question after an hour, also in a session",
    )
}

fn silent_peer_gets_a_marked_copy_later(d: &mut Dialogue) -> Result<()> {
    start(d, "prefer")?;
    d.peers[ANN].responds = false;
    d.peers[ANN].proves = |it| it.is_pad(b"kem<");
    d.send(ANN, b"first")?;
    d.wait(2_500)?;
    check("HYB-9", d.messages(ANN).is_empty(), "a wait of 5 s")?;
    d.wait_for(SECOND, MINUTE, |d| {
        d.peers[ANN].heard.iter().any(|it| it.what == BYTES)
    })?;
    check(
        "HYB-9",
        came_under(d, None),
        "a classical message after 5 s",
    )?;
    let (key, _) = answer_question(d, KEEPS | READS_MARK)?;
    d.messages(ANN);
    d.wait(MINUTE)?;
    let is_marked = d.peers[ANN].heard.iter().any(|it| it.is_marked);
    check(
        "HYB-12",
        came_under(d, Some(&key)),
        "the message to be sealed again",
    )?;
    check("HYB-26", is_marked, "the mark")
}

fn wait_does_not_run_without_a_link(d: &mut Dialogue) -> Result<()> {
    start(d, "prefer")?;
    d.link_is(ANN, "down")?;
    d.link_is(BEN, "down")?;
    d.send(ANN, b"first")?;
    d.wait(2 * MINUTE)?;
    d.link(ANN)?;
    d.wait(2 * SECOND)?;
    check("HYB-9", d.messages(ANN).is_empty(), "no classical message")?;
    let (key, _) = answer_question(d, KEEPS)?;
    check("HYB-9", came_under(d, Some(&key)), "a hybrid message")
}

fn policy_any_asks_nobody(d: &mut Dialogue) -> Result<()> {
    start(d, "any")?;
    d.send(ANN, b"first")?;
    check(
        "HYB-9",
        came_under(d, None) && questions(d).is_empty(),
        "a classical message at once",
    )?;
    d.submit(ANN, b"secret", json!({ "requireHybrid": true }))?;
    d.wait(20 * SECOND)?;
    check(
        "HYB-9",
        d.messages(ANN).is_empty(),
        "a message's own policy to count",
    )?;
    let (key, _) = answer_question(d, KEEPS)?;
    check("HYB-9", came_under(d, Some(&key)), "a hybrid message")
}

fn policy_require_never_falls_back(d: &mut Dialogue) -> Result<()> {
    start(d, "require")?;
    d.peers[ANN].proves = |_| true;
    d.send(ANN, b"secret")?;
    d.wait(200 * SECOND)?;
    let asked = questions(d);
    check(
        "HYB-9",
        (3..=4).contains(&asked.len()),
        "a question every minute",
    )?;
    check(
        "HYB-3",
        asked.iter().all(|it| it.body == b"kem!"),
        "questions that insist",
    )?;
    d.restart_after(SECOND)?;
    d.wait(10 * SECOND)?;
    check("HYB-9", d.messages(ANN).is_empty(), "no classical message")?;
    let key = exchange(d, KEEPS)?;
    check(
        "HYB-9",
        came_under(d, Some(&key)),
        "the message, as soon as there is a key",
    )
}

fn policy_require_refuses_classical_mail(d: &mut Dialogue) -> Result<()> {
    start(d, "require")?;
    let seal = d.seal(ANN, &bytes(b"plain"), None)?;
    check(
        "HYB-20",
        !questions(d).is_empty(),
        "a question to the sender",
    )?;
    d.shake_hands(BEN)?;
    let data = d.tell(BEN, &bytes(b"plain"))?;
    let is_taken = d.is_proven(&seal) || d.is_proven(&data) || d.node.has_delivered(b"plain");
    check("HYB-20", !is_taken, "neither a delivery nor an ACK")
}

fn pin_outlasts_a_claim_to_be_classical(d: &mut Dialogue) -> Result<()> {
    start(d, "prefer")?;
    let key = exchange(d, KEEPS)?;
    deny_key(d, Heard::is_question)?;
    d.wait(2 * MINUTE)?;
    d.restart_after(SECOND)?;
    d.send(ANN, b"later")?;
    d.wait(MINUTE)?;
    check(
        "HYB-12",
        d.messages(ANN).iter().all(|it| it.key.is_some()),
        "nothing classical for a pinned peer",
    )?;
    d.seal(ANN, &bytes(b"mail"), Some(&key))?;
    check(
        "HYB-15",
        d.node.has_delivered(b"mail") && is_pinned(d)?,
        "key and pin to stay",
    )?;
    d.ask_about(ANN, "unpin")?;
    d.restart_after(SECOND)?;
    check("HYB-12", !is_pinned(d)?, "`unpin` to last")
}

fn peer_without_a_promise_may_turn_classical(d: &mut Dialogue) -> Result<()> {
    start(d, "prefer")?;
    exchange(d, 0)?;
    check("HYB-12", !is_pinned(d)?, "no pin without a promise")?;
    deny_key(d, Heard::is_question)?;
    d.wait(MINUTE)?;
    check(
        "HYB-4",
        d.messages(ANN).iter().any(|it| it.key.is_none()),
        "a classical message",
    )
}

fn lost_key_is_replaced(d: &mut Dialogue) -> Result<()> {
    start(d, "prefer")?;
    exchange(d, KEEPS)?;
    deny_key(d, |it| it.is_pad(b"kem<"))?;
    check(
        "HYB-15",
        !questions(d).is_empty(),
        "a question after NO_KEY",
    )?;
    let (key, _) = answer_question(d, KEEPS)?;
    let last = d.messages(ANN).pop().and_then(|it| it.key);
    check(
        "HYB-12",
        last == Some(key),
        "the message under the new key, at once",
    )
}

fn silence_causes_one_question(d: &mut Dialogue) -> Result<()> {
    start(d, "prefer")?;
    let key = exchange(d, KEEPS)?;
    d.peers[ANN].responds = false;
    d.peers[ANN].proves = |_| false;
    d.send(ANN, b"first")?;
    d.wait(9 * MINUTE)?;
    check(
        "HYB-15",
        (1..=9).contains(&questions(d).len()),
        "one question in ten minutes",
    )?;
    check("HYB-15", came_under(d, Some(&key)), "the key to stay")
}

fn old_key_serves_until_a_new_one_is_confirmed(d: &mut Dialogue) -> Result<()> {
    start(d, "prefer")?;
    let old = exchange(d, KEEPS)?;
    d.peers[ANN].responds = false;
    d.peers[ANN].proves = |it| it.what == BYTES;
    d.restart_after(HOUR / 2)?;
    d.send(ANN, b"first")?;
    check("HYB-13", questions(d).is_empty(), "no question before 23 h")?;
    for pause in [30 * DAY, 30 * DAY] {
        d.messages(ANN);
        d.restart_after(pause)?;
        d.send(ANN, b"second")?;
        check(
            "HYB-13",
            came_under(d, Some(&old)),
            "the message under the old key, at once",
        )?;
        check("HYB-13", questions(d).len() == 1, "a question")?;
    }
    let (new, halves) = answer_question(d, KEEPS)?;
    d.prove(ANN, &halves[..1])?;
    d.send(ANN, b"third")?;
    check(
        "HYB-10",
        came_under(d, Some(&old)),
        "the old key while a half is unproven",
    )?;
    d.prove(ANN, &halves[1..])?;
    d.send(ANN, b"fourth")?;
    check("HYB-10", came_under(d, Some(&new)), "the new key")
}

fn seal_that_overtook_the_ciphertext_is_repeated(d: &mut Dialogue) -> Result<()> {
    start(d, "prefer")?;
    d.peers[ANN].responds = false;
    d.peers[ANN].proves = |_| false;
    d.send(ANN, b"first")?;
    let (key, halves) = answer_question(d, KEEPS)?;
    let seal = require(
        "HYB-10",
        d.messages(ANN).pop(),
        "the message right behind the ciphertext",
    )?;
    d.refuse(ANN, &seal, NO_KEY)?;
    check(
        "HYB-12",
        !is_pinned(d)?,
        "no pin before the key is confirmed",
    )?;
    d.prove(ANN, &halves)?;
    d.wait(MOMENT)?;
    check(
        "HYB-15",
        came_under(d, Some(&key)),
        "a repeat once the key is confirmed",
    )?;
    check("HYB-15", questions(d).len() == 1, "no further question")
}

fn four_keys_are_kept(d: &mut Dialogue) -> Result<()> {
    start(d, "prefer")?;
    let keys: Vec<_> = (0..5).map(|_| exchange(d, KEEPS)).collect::<Result<_>>()?;
    d.restart_after(SECOND)?;
    for key in &keys[1..] {
        let seal = d.seal(ANN, &bytes(b"mail"), Some(key))?;
        check(
            "HYB-14",
            d.is_proven(&seal),
            "each of the last four keys to work",
        )?;
    }
    for peer in [ANN, BEN] {
        let seal = d.seal(peer, &bytes(b"mail"), Some(&keys[0]))?;
        check(
            "HYB-2",
            d.nack_for(&seal) == Some(NO_KEY),
            "NO_KEY for an unknown key",
        )?;
    }
    d.send(ANN, b"answer")?;
    check("HYB-10", came_under(d, keys.last()), "the newest key")
}

fn both_ask_at_once(d: &mut Dialogue) -> Result<()> {
    start(d, "prefer")?;
    d.send(ANN, b"first")?;
    let offer = get_offer(d, b"kem?", KEEPS)?;
    let (other, _) = answer_question(d, KEEPS)?;
    finish(d, &offer)?;
    for key in [offer.key, other] {
        let seal = d.seal(ANN, &bytes(b"mail"), Some(&key))?;
        check("HYB-14", d.is_proven(&seal), "both keys to work")?;
    }
    Ok(())
}

fn seal_waits_for_its_ciphertext(d: &mut Dialogue) -> Result<()> {
    start(d, "prefer")?;
    let offer = get_offer(d, b"kem?", KEEPS)?;
    let too_early = d.seal(ANN, &bytes(b"lost"), Some(&offer.key))?;
    d.wait_for(3 * SECOND, MINUTE + SECOND, |d| {
        d.nack_for(&too_early).is_some()
    })?;
    check(
        "HYB-25",
        d.nack_for(&too_early) == Some(NO_KEY),
        "NO_KEY after 2 s",
    )?;
    let early = d.seal(ANN, &bytes(b"early"), Some(&offer.key))?;
    d.wait(500)?;
    finish(d, &offer)?;
    check(
        "HYB-25",
        d.is_proven(&early),
        "a SEAL that overtook the ciphertext to be read",
    )
}

fn unexpected_halves_get_no_ack(d: &mut Dialogue) -> Result<()> {
    start(d, "prefer")?;
    let (_, [half, _]) = make_key(d, KEEPS)?;
    let half = d.seal(ANN, &half, None)?;
    check(
        "HYB-6",
        !d.is_proven(&half),
        "no ACK for a key that nobody asked for",
    )?;
    let replaced = get_offer(d, b"kem?", KEEPS)?;
    d.wait(SECOND)?;
    let expired = get_offer(d, b"kem?", KEEPS)?;
    let half = d.seal(ANN, &replaced.ciphertext[0], None)?;
    check(
        "HYB-5",
        !d.is_proven(&half),
        "a fresh key for each question, which replaces the last",
    )?;
    d.wait(2 * MINUTE + SECOND)?;
    let half = d.seal(ANN, &expired.ciphertext[0], None)?;
    check("HYB-5", !d.is_proven(&half), "a key's secret to be wiped")?;
    d.seal(ANN, &pad(b"kem?"), None)?;
    d.seal(ANN, &pad(b"kem?"), None)?;
    check(
        "HYB-18",
        d.take(ANN, |it| it.is_pad(b"kem>")).len() == 2,
        "one key in 250 ms",
    )
}

fn classical_session_only_receives(d: &mut Dialogue) -> Result<()> {
    start(d, "prefer")?;
    d.shake_hands(ANN)?;
    let key = exchange(d, 0)?;
    d.tell(ANN, &bytes(b"plain"))?;
    check(
        "HYB-11",
        d.node.delivery(b"plain")["protection"] == "classical",
        "the old session to receive",
    )?;
    d.send(ANN, b"first")?;
    d.send(ANN, b"second")?;
    d.shake_hands(ANN)?;
    d.send(ANN, b"third")?;
    check(
        "HYB-11",
        came_under(d, Some(&key)),
        "only hybrid messages while there is a key",
    )
}

fn hybrid_handshake_follows_a_classical_one(d: &mut Dialogue) -> Result<()> {
    start(d, "prefer")?;
    d.shake_hands(ANN)?;
    let key = exchange(d, KEEPS)?;
    let seal = d.peers[ANN].seal(&mut d.node, &bytes(b"mail"), Some(&key), true)?;
    d.give(ANN, &seal.bytes)?;
    check(
        "HYB-11",
        d.peers[ANN].resps.contains_key(&seal.reference),
        "a RESP",
    )
}

fn prepare_fetches_a_key(d: &mut Dialogue) -> Result<()> {
    start(d, "prefer")?;
    d.link_is(ANN, "down")?;
    d.ask_about(ANN, "prepare")?;
    d.wait(5 * MINUTE)?;
    d.link(ANN)?;
    d.wait(SECOND)?;
    let asked = questions(d).len();
    check("HYB-24", asked == 1, "a question").or_note(&mut d.node)?;
    if asked == 0 {
        d.send(ANN, b"this asks instead")?;
    }
    let (key, _) = answer_question(d, KEEPS)?;
    d.wait(2 * MINUTE)?;
    d.messages(ANN);
    d.send(ANN, b"first")?;
    check(
        "HYB-10",
        came_under(d, Some(&key)),
        "the asker's key to be confirmed",
    )
}

/// Starts a node of the open network, and returns its home.
fn start_with_home(d: &mut Dialogue) -> Result<usize> {
    d.start(json!({ "hybrid": "prefer", "open": { "wanted": 5, "most": 16, "custody": 64 } }))?;
    d.peers[ANN].responds = false;
    super::open::add_client(d, "11.0.2.1")
}

fn mail_waits_for_its_key_to_be_confirmed(d: &mut Dialogue) -> Result<()> {
    let home = start_with_home(d)?;
    d.peers[ANN].proves = |_| false;
    d.send(ANN, b"secret")?;
    let (_, halves) = answer_question(d, KEEPS)?;
    check(
        "HYB-16",
        checked_within(d, home, 20 * SECOND)?.is_empty(),
        "no custody while the key is unconfirmed",
    )?;
    d.prove(ANN, &halves)?;
    check(
        "HYB-16",
        !checked_within(d, home, MINUTE)?.is_empty(),
        "custody afterwards",
    )
}

fn pin_replaces_classical_mail(d: &mut Dialogue) -> Result<()> {
    let home = start_with_home(d)?;
    d.peers[ANN].proves = |it| it.is_pad(b"kem>");
    d.send(ANN, b"secret")?;
    let classical = checked_within(d, home, 2 * MINUTE)?;
    check("CUS-3", !classical.is_empty(), "mail for its home")?;
    exchange(d, KEEPS)?;
    let hybrid = checked_within(d, home, 2 * MINUTE)?;
    check(
        "HYB-12",
        !hybrid.is_empty() && hybrid.is_disjoint(&classical),
        "another envelope for the holders",
    )
}

fn slow_link_is_spared(d: &mut Dialogue) -> Result<()> {
    start(d, "prefer")?;
    d.link_is(BEN, "down")?;
    let link = d.peers[ANN].link;
    d.node
        .feed(json!({ "is": "speed", "link": link, "bytesPerSecond": 100, "roundTrip": 5_000 }))?;
    let question = d.seal(ANN, &pad(b"kem?"), None)?;
    check("HYB-19", d.is_proven(&question), "an ACK for a question")?;
    d.seal(ANN, &pad(b"kem!"), None)?;
    check(
        "HYB-19",
        !d.take(ANN, |it| it.is_pad(b"kem>")).is_empty(),
        "a key for a peer that insists",
    )?;
    d.send(ANN, b"first")?;
    check(
        "HYB-19",
        came_under(d, None) && questions(d).is_empty(),
        "a classical message at once",
    )
}

fn policy_and_mark_outlive_a_restart(d: &mut Dialogue) -> Result<()> {
    start(d, "prefer")?;
    d.peers[ANN].responds = false;
    d.peers[ANN].proves = |_| false;
    d.send(ANN, b"plain")?;
    d.submit(ANN, b"secret", json!({ "requireHybrid": true }))?;
    d.wait(MINUTE + SECOND)?;
    d.link_is(ANN, "down")?;
    d.restart_after(SECOND)?;
    d.wait(20 * SECOND)?;
    check(
        "HYB-9",
        d.messages(ANN).iter().all(|it| it.body == b"plain"),
        "a message to keep its policy",
    )?;
    d.peers[ANN].responds = true;
    d.peers[ANN].proves = |it| it.is_pad(b"kem>");
    exchange(d, KEEPS | READS_MARK)?;
    d.wait(2 * MINUTE)?;
    d.restart_after(SECOND)?;
    d.wait(MINUTE)?;
    let hybrid = d.take(ANN, |it| it.what == BYTES && it.key.is_some());
    let is_true = !hybrid.is_empty()
        && hybrid
            .iter()
            .all(|it| it.is_marked == (it.body == b"plain"));
    check(
        "HYB-26",
        is_true,
        "the mark on each copy of the message that has left classically, and on no other",
    )
}

fn peer_that_knows_no_mark_gets_none(d: &mut Dialogue) -> Result<()> {
    start(d, "prefer")?;
    d.peers[ANN].proves = |it| it.is_pad(b"kem>");
    d.send(ANN, b"first")?;
    d.wait(25 * MINUTE)?;
    check(
        "HYB-9",
        questions(d).len() > 1,
        "further questions for a message without a proof",
    )?;
    exchange(d, KEEPS)?;
    d.wait(HOUR)?;
    let last = require("HYB-12", d.messages(ANN).pop(), "a message")?;
    check(
        "HYB-26",
        last.key.is_some() && !last.is_marked,
        "a hybrid copy without the mark",
    )
}

fn unconfirmed_key_lapses(d: &mut Dialogue) -> Result<()> {
    start(d, "prefer")?;
    d.peers[ANN].responds = false;
    d.peers[ANN].proves = |it| it.what == BYTES;
    d.send(ANN, b"first")?;
    let question = require("HYB-9", questions(d).pop(), "a question")?;
    d.refuse(ANN, &question, NO_KEY)?;
    check(
        "HYB-15",
        d.messages(ANN).is_empty(),
        "NO_KEY for a question to be ignored",
    )?;
    let (_, [abandoned, _]) = make_key(d, KEEPS)?;
    d.seal(ANN, &abandoned, None)?;
    answer_question(d, KEEPS)?;
    d.wait(5 * SECOND)?;
    check(
        "HYB-3",
        !d.take(ANN, |it| it.is_pad(b"kem<")).is_empty(),
        "lost halves to be repeated",
    )?;
    d.wait(MINUTE)?;
    d.messages(ANN);
    d.send(ANN, b"second")?;
    check(
        "HYB-10",
        d.messages(ANN).is_empty(),
        "no message under a key that is unconfirmed after 60 s",
    )
}

fn new_key_takes_mail_out_of_a_queue(d: &mut Dialogue) -> Result<()> {
    start(d, "any")?;
    let offer = get_offer(d, b"kem?", KEEPS)?;
    d.link_is(ANN, "blocked")?;
    d.send(ANN, b"secret")?;
    for half in &offer.ciphertext {
        d.seal(ANN, half, None)?;
    }
    d.link_is(ANN, "writable")?;
    d.wait(5 * SECOND)?;
    check(
        "HYB-12",
        came_under(d, Some(&offer.key)),
        "only a hybrid copy",
    )
}

fn each_asker_has_its_own_secret(d: &mut Dialogue) -> Result<()> {
    start(d, "prefer")?;
    let offer = get_offer(d, b"kem?", KEEPS)?;
    d.seal(BEN, &pad(b"kem?"), None)?;
    check(
        "HYB-18",
        d.take(BEN, |it| it.is_pad(b"kem>")).len() == 2,
        "a key for a second asker",
    )?;
    d.wait(50 * SECOND)?;
    finish(d, &offer)?;
    let replay = d.seal(ANN, &offer.ciphertext[0], None)?;
    check(
        "HYB-5",
        !d.is_proven(&replay),
        "a secret to serve for one ciphertext",
    )
}
