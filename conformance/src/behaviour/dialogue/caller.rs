//! The node calls a service. Spec: streams.

use std::collections::BTreeSet;

use anyhow::Result;
use serde_json::{Value, json};

use super::ports::{self, LIVE, QUIET, SESSION};
use super::stream_frames::*;
use super::{ANN, BEN, Dialogue, Heard};
use crate::behaviour::{Case, OrNote, SECOND, check};
use crate::craft::{hex, with};

pub(super) const CASES: &[Case<Dialogue>] = cases! { "caller", "member";
    calls_are_numbered_from_the_token: "SRV-3 SRV-5 STR-2 STR-3 STR-5 STR-9",
    token_that_was_lost_earlier_is_replaced: "STR-3 STR-5 STR-7",
    call_that_may_have_run_is_unknown: "SRV-3 SRV-4 SRV-5 STR-7",
    half_a_reply_is_unknown: "SRV-3",
    silence_is_unknown: "SRV-3 SRV-4 SRV-5",
    idempotent_call_goes_on: "SRV-3 SRV-5",
    call_that_has_not_run_is_refused: "SRV-3 SRV-22",
    providers_are_asked_in_turn: "SRV-3 SRV-5",
    busy_provider_is_tried_again: "SRV-21 STR-19",
    unanswered_opens_are_limited: "SRV-21 STR-19",
    overtaken_call_opens_again: "STR-10",
    step_of_the_clock_ends_a_token: "STR-17",
    late_stale_counts_from_the_first_open: "SRV-5 STR-7",
    idempotent_call_stays_with_a_slow_provider: "SRV-3 SRV-5",
    stream_goes_on_to_the_next_provider: "SRV-5 STR-8 STR-12",
};

const DEADLINE: u64 = 20 * SECOND;
/// The second stream under this token wraps round.
const FIRST_TOKEN: u64 = u64::MAX;
const SECOND_TOKEN: u64 = 5_000;

fn call_request(d: &Dialogue, providers: &[usize]) -> Result<Value> {
    let to: Vec<_> = providers
        .iter()
        .map(|peer| d.address(*peer))
        .collect::<Result<_>>()?;
    Ok(
        json!({ "do": "call", "service": SERVICE, "to": to, "hex": hex(b"request"), "deadline_ms": DEADLINE }),
    )
}

/// Lets time pass, in which these providers answer each ASK.
fn give_tokens(d: &mut Dialogue, providers: &[usize], given: u64, ms: u64) -> Result<()> {
    let end = d.node.now + ms;
    while d.node.now < end {
        for &peer in providers {
            if let Some(ask) = d.frames(peer, ASK)?.pop() {
                d.say(peer, &token(ask.nonce(), given))?;
            }
        }
        d.wait(50)?;
    }
    Ok(())
}

/// Starts a call, which Ann gets. Returns the request's number and the stream.
fn call(d: &mut Dialogue, providers: &[usize], options: Value) -> Result<(u64, u64)> {
    let number = d.request(with(call_request(d, providers)?, options))?;
    // A node may ask its providers in any order, and at any pace.
    for _ in 0..100 {
        give_tokens(d, &[ANN], FIRST_TOKEN, 50)?;
        if let Some(open) = d.frames(ANN, OPEN)?.pop() {
            return Ok((number, open.stream()));
        }
    }
    Ok((number, d.frame("SRV-5", ANN, OPEN)?.stream()))
}

fn start(d: &mut Dialogue, providers: &[usize]) -> Result<(u64, u64)> {
    ports::start(d, Value::Null)?;
    call(d, providers, Value::Null)
}

/// Waits for a call's deadline, and returns whether it was opened anywhere else than on this stream.
fn is_opened_again(d: &mut Dialogue, stream: u64) -> Result<bool> {
    give_tokens(d, &[ANN, BEN], SECOND_TOKEN, DEADLINE + SECOND)?;
    let at_ann = d.frames(ANN, OPEN)?.iter().any(|it| it.stream() != stream);
    Ok(at_ann || !d.frames(BEN, OPEN)?.is_empty())
}

/// The frame that the reference's pace of asking has sent by now, if the node has sent it too.
fn frame_by_tuning(d: &mut Dialogue, peer: usize, kind: u8) -> Result<Option<Frame>> {
    d.frame("SRV-5", peer, kind).map(Some).or_note(&mut d.node)
}

fn calls_are_numbered_from_the_token(d: &mut Dialogue) -> Result<()> {
    ports::start(d, Value::Null)?;
    let number = d.request(call_request(d, &[ANN])?)?;
    let ask = d.frame("STR-3", ANN, ASK)?;
    check(
        "STR-2",
        ask.port_flags() == LIVE | QUIET | SESSION,
        "a quiet ASK with `session`",
    )?;
    d.say(ANN, &token(!ask.nonce(), 7))?;
    d.wait(2 * SECOND)?;
    d.say(ANN, &token(ask.nonce(), FIRST_TOKEN))?;
    let open = d.frame("STR-5", ANN, OPEN)?;
    check(
        "STR-5",
        open.stream() == FIRST_TOKEN,
        "the token of its own nonce as the first stream",
    )?;
    check(
        "STR-9",
        (17_000..18_000).contains(&open.patience()),
        "the time to the deadline as `patience`",
    )?;
    d.say(ANN, &segment(FIRST_TOKEN, 2, b"ply", END))?;
    check(
        "SRV-3",
        d.node.reply(number).is_null(),
        "no outcome before the whole reply",
    )?;
    d.say(ANN, &segment(FIRST_TOKEN, 0, b"re", MORE))?;
    let reply = d.node.reply(number);
    check(
        "SRV-3",
        reply["outcome"] == "replied" && reply["hex"] == hex(b"reply"),
        "the reply",
    )?;
    d.wait(5 * SECOND)?;
    d.say(ANN, &token(ask.nonce(), FIRST_TOKEN))?;
    check(
        "STR-5",
        call(d, &[ANN], Value::Null)?.1 == 0,
        "the next number, modulo 2^64",
    )?;
    d.restart_after(SECOND)?;
    d.frames(ANN, ASK)?;
    d.request(call_request(d, &[ANN])?)?;
    check(
        "STR-3",
        d.frame("STR-3", ANN, ASK)?.nonce() != ask.nonce(),
        "a fresh nonce after a restart",
    )
}

fn token_that_was_lost_earlier_is_replaced(d: &mut Dialogue) -> Result<()> {
    ports::start(d, Value::Null)?;
    d.request(call_request(d, &[ANN])?)?;
    let first = d.frame("STR-3", ANN, ASK)?.nonce();
    d.say(ANN, &token(first, FIRST_TOKEN))?;
    d.frames(ANN, OPEN)?;
    d.say(ANN, &reset(FIRST_TOKEN, STALE, SEEN, 60_000))?;
    d.wait(SECOND)?;
    let second = d.frame("STR-7", ANN, ASK)?.nonce();
    check(
        "STR-7",
        d.frames(ANN, OPEN)?.is_empty(),
        "no OPEN under a stale token",
    )?;
    d.say(ANN, &token(second, SECOND_TOKEN))?;
    let n = u64::from(second == first);
    check(
        "STR-5",
        d.frame("STR-7", ANN, OPEN)?.stream() == SECOND_TOKEN + n,
        "the count to go on under one nonce",
    )
}

fn call_that_may_have_run_is_unknown(d: &mut Dialogue) -> Result<()> {
    ports::start(d, Value::Null)?;
    for (rule, reason) in [
        ("STR-7", STALE),
        ("SRV-4", GONE),
        ("SRV-4", ABORTED),
        ("SRV-4", BUSY),
        ("SRV-4", REVOKED),
    ] {
        let (number, stream) = call(d, &[ANN, BEN], Value::Null)?;
        d.wait(3 * SECOND)?;
        d.say(ANN, &reset(stream, reason, SEEN, 2_900))?;
        check(
            rule,
            !is_opened_again(d, stream)?,
            "no second OPEN after a RESET without `unseen`",
        )?;
        check(
            "SRV-3",
            d.node.reply(number)["outcome"] == "unknown",
            "the outcome `unknown`",
        )?;
        d.restart_after(SECOND)?;
    }
    Ok(())
}

fn half_a_reply_is_unknown(d: &mut Dialogue) -> Result<()> {
    let (number, stream) = start(d, &[ANN])?;
    d.say(ANN, &segment(stream, 0, b"re", MORE))?;
    d.say(ANN, &reset(stream, ABORTED, SEEN, 0))?;
    d.wait(DEADLINE)?;
    check(
        "SRV-3",
        d.node.reply(number)["outcome"] == "unknown",
        "the outcome `unknown`",
    )
}

/// Proves the ASK, and nothing of the stream.
fn falls_silent(heard: &Heard) -> bool {
    heard.body.get(5).is_none_or(|kind| *kind == ASK)
}

fn silence_is_unknown(d: &mut Dialogue) -> Result<()> {
    ports::start(d, Value::Null)?;
    d.peers[ANN].proves = falls_silent;
    let (number, stream) = call(d, &[ANN, BEN], Value::Null)?;
    check("SRV-4", !is_opened_again(d, stream)?, "no second OPEN")?;
    check(
        "SRV-3",
        d.node.reply(number)["outcome"] == "unknown",
        "the outcome `unknown` at the deadline",
    )
}

fn idempotent_call_goes_on(d: &mut Dialogue) -> Result<()> {
    ports::start(d, Value::Null)?;
    d.peers[ANN].proves = falls_silent;
    let (number, _) = call(d, &[ANN, BEN], json!({ "idempotent": true }))?;
    give_tokens(d, &[BEN], SECOND_TOKEN, 2 * SECOND)?;
    if let Some(open) = frame_by_tuning(d, BEN, OPEN)? {
        d.say(BEN, &reset(open.stream(), NOT_ALLOWED, UNSEEN, 0))?;
    }
    d.wait(DEADLINE)?;
    check(
        "SRV-3",
        d.node.reply(number)["outcome"] == "unknown",
        "`unknown`, since the first OPEN may have run",
    )
}

fn call_that_has_not_run_is_refused(d: &mut Dialogue) -> Result<()> {
    let (number, stream) = start(d, &[ANN, BEN])?;
    d.say(ANN, &reset(stream, ABORTED, UNSEEN, 0))?;
    give_tokens(d, &[BEN], SECOND_TOKEN, SECOND)?;
    let stream = d.frame("SRV-22", BEN, OPEN)?.stream();
    d.say(BEN, &reset(stream, NOT_ALLOWED, UNSEEN, 0))?;
    d.wait(DEADLINE)?;
    check(
        "SRV-3",
        d.node.reply(number)["outcome"] == "refused",
        "the outcome `refused`",
    )
}

fn providers_are_asked_in_turn(d: &mut Dialogue) -> Result<()> {
    ports::start(d, Value::Null)?;
    let number = d.request(call_request(d, &[ANN, BEN])?)?;
    d.wait(600)?;
    let asks = [frame_by_tuning(d, ANN, ASK)?, frame_by_tuning(d, BEN, ASK)?];
    if let [Some(ann), Some(ben)] = asks {
        let is_spaced = ann.0.at.abs_diff(ben.0.at) >= 400;
        check("SRV-5", is_spaced, "500 ms between the two ASKs").or_note(&mut d.node)?;
    }
    d.wait(DEADLINE)?;
    check(
        "SRV-3",
        d.node.reply(number)["outcome"] == "refused",
        "`refused`, since nothing was opened",
    )?;
    let (_, stream) = call(d, &[ANN], Value::Null)?;
    d.say(ANN, &segment(stream, 0, b"", END))?;
    d.wait(5 * SECOND)?;
    d.frames(BEN, ASK)?;
    d.request(call_request(d, &[ANN, BEN])?)?;
    give_tokens(d, &[BEN], SECOND_TOKEN, SECOND)?;
    check(
        "SRV-5",
        d.frames(ANN, OPEN)?.is_empty(),
        "no OPEN for a provider that has been silent for 2 s",
    )
    .or_note(&mut d.node)?;
    frame_by_tuning(d, BEN, OPEN).map(drop)
}

fn busy_provider_is_tried_again(d: &mut Dialogue) -> Result<()> {
    let (number, stream) = start(d, &[ANN])?;
    let refused_at = d.node.now;
    d.say(ANN, &reset(stream, BUSY, UNSEEN, 0))?;
    give_tokens(d, &[ANN], FIRST_TOKEN, 5 * SECOND)?;
    let again = d.frame("SRV-21", ANN, OPEN)?;
    check("STR-19", again.0.at > refused_at, "a pause after BUSY")?;
    d.say(ANN, &segment(again.stream(), 0, b"reply", END))?;
    check(
        "SRV-21",
        d.node.reply(number)["outcome"] == "replied",
        "the reply",
    )
}

fn unanswered_opens_are_limited(d: &mut Dialogue) -> Result<()> {
    start(d, &[ANN])?;
    d.peers[ANN].proves = falls_silent;
    for _ in 0..100 {
        d.node.request(call_request(d, &[ANN])?)?;
    }
    d.wait(SECOND)?;
    let opened = BTreeSet::from_iter(d.frames(ANN, OPEN)?.iter().map(Frame::stream));
    check(
        "STR-19",
        opened.len() < 100,
        "a limit on the OPENs without a proof",
    )?;
    check(
        "SRV-21",
        d.node.outputs("reply").next().is_none(),
        "the other calls to wait",
    )
}

fn overtaken_call_opens_again(d: &mut Dialogue) -> Result<()> {
    let (_, stream) = start(d, &[ANN])?;
    // A caller that waits for CREDIT is never overtaken.
    if d.frames(ANN, SEGMENT)?.is_empty() {
        return Ok(());
    }
    d.peers[ANN].proves = falls_silent;
    d.say(ANN, &reset(stream, OVERTAKEN, UNSEEN, 0))?;
    give_tokens(d, &[ANN], FIRST_TOKEN, SECOND)?;
    let again = d.frame("STR-10", ANN, OPEN)?.stream();
    check(
        "STR-10",
        again != stream && d.frames(ANN, SEGMENT)?.is_empty(),
        "a new stream that waits for its answer",
    )?;
    d.peers[ANN].proves = |_| true;
    d.say(ANN, &credit(again, FIRST_LIMIT))?;
    d.wait(3 * SECOND)?;
    check(
        "STR-10",
        d.frames(ANN, SEGMENT)?
            .iter()
            .flat_map(Frame::bytes)
            .eq(b"request"),
        "the request again",
    )
}

fn step_of_the_clock_ends_a_token(d: &mut Dialogue) -> Result<()> {
    let (_, stream) = start(d, &[ANN])?;
    d.say(ANN, &segment(stream, 0, b"reply", END))?;
    d.node
        .feed(json!({ "is": "clock", "unix": d.node.unix() + 10 }))?;
    d.request(call_request(d, &[ANN])?)?;
    check(
        "STR-17",
        d.frames(ANN, OPEN)?.is_empty(),
        "no OPEN under the old token",
    )?;
    d.frame("STR-17", ANN, ASK).map(drop)
}

fn late_stale_counts_from_the_first_open(d: &mut Dialogue) -> Result<()> {
    ports::start(d, Value::Null)?;
    d.peers[ANN].proves = falls_silent;
    let (_, stream) = call(d, &[ANN], json!({ "deadline_ms": 100 * SECOND }))?;
    d.wait(64 * SECOND)?;
    d.peers[ANN].proves = |_| true;
    d.say(ANN, &reset(stream, STALE, SEEN, 64_700))?;
    check(
        "STR-7",
        !is_opened_again(d, stream)?,
        "no second OPEN unless `age` is a 64th above the first one's",
    )
}

fn idempotent_call_stays_with_a_slow_provider(d: &mut Dialogue) -> Result<()> {
    ports::start(d, Value::Null)?;
    let (number, stream) = call(d, &[ANN, BEN], json!({ "idempotent": true }))?;
    give_tokens(d, &[BEN], SECOND_TOKEN, 2 * SECOND)?;
    let second = d.frames(BEN, OPEN)?.pop();
    check(
        "SRV-5",
        second.is_none(),
        "no second provider while the first sends proofs",
    )
    .or_note(&mut d.node)?;
    let (provider, stream) = second.map_or((ANN, stream), |open| (BEN, open.stream()));
    d.say(provider, &segment(stream, 0, b"reply", END))?;
    check(
        "SRV-3",
        d.node.reply(number)["outcome"] == "replied",
        "the reply",
    )
}

fn stream_goes_on_to_the_next_provider(d: &mut Dialogue) -> Result<()> {
    ports::start(d, Value::Null)?;
    d.peers[ANN].proves = falls_silent;
    let to = [d.address(ANN)?, d.address(BEN)?];
    let number = d.request(json!({ "do": "connect", "service": SERVICE, "to": to }))?;
    give_tokens(d, &[ANN], FIRST_TOKEN, SECOND)?;
    give_tokens(d, &[BEN], SECOND_TOKEN, SECOND)?;
    let stream = match frame_by_tuning(d, BEN, OPEN)? {
        Some(open) => open.stream(),
        None => {
            give_tokens(d, &[BEN], SECOND_TOKEN, 5 * SECOND)?;
            d.frame("SRV-5", BEN, OPEN)?.stream()
        }
    };
    check(
        "STR-8",
        d.node.reply(number).is_null(),
        "no stream before a CREDIT",
    )?;
    d.say(BEN, &credit(stream, FIRST_LIMIT))?;
    let handle = d.node.reply(number)["stream"].clone();
    d.ask(json!({ "do": "stream_write", "stream": handle, "hex": hex(b"bytes") }))?;
    check(
        "STR-12",
        d.frame("STR-12", BEN, SEGMENT)?.bytes() == b"bytes",
        "the bytes at the provider that has answered",
    )
}
