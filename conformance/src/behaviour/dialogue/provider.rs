//! The node offers a service. Spec: streams.

use anyhow::Result;
use serde_json::{Value, json};

use super::ports::{self, LIVE, QUIET, SESSION, on_port};
use super::stream_frames::*;
use super::{ANN, BEN, Dialogue, PORT};
use crate::behaviour::{Case, MINUTE, OrNote, SECOND, check};
use crate::craft::{Draw, hex, unhex};

pub(super) const CASES: &[Case<Dialogue>] = cases! { "provider", "member";
    call_runs_once: "SRV-2 SRV-3 STR-2 STR-4 STR-6 STR-9",
    opens_may_come_in_any_order: "STR-2 STR-6",
    stale_token_tells_its_age: "STR-2 STR-4 STR-6",
    unlisted_caller_is_refused: "SRV-1 STR-2 STR-4 STR-8",
    unseen_means_that_it_never_runs: "STR-9",
    overtaken_open_never_runs: "STR-10",
    bytes_come_once_and_in_order: "STR-8 STR-12 STR-13 STR-14",
    reset_is_no_proper_end: "STR-8 STR-14",
    violation_resets_the_stream: "STR-8 STR-12",
    writer_keeps_to_its_credit: "PRT-3 STR-8 STR-11 STR-15",
    reader_renews_its_credit: "STR-11 STR-12",
    long_request_gets_credit: "SRV-2 STR-8",
    idle_stream_lives_and_dead_one_ends: "STR-8 STR-16",
    stream_goes_on_after_an_outage: "PRT-11 STR-8 STR-15",
    streams_take_turns: "STR-8 STR-18",
    callers_take_turns: "SRV-20 STR-2 STR-4",
    deferred_service_may_refuse: "SRV-22",
    callers_are_kept_apart: "SRV-8 STR-2 STR-4 STR-9 STR-12",
    taken_stream_outlasts_its_patience: "STR-9 STR-11 STR-12",
};

/// Has the node serve with these options, and returns Ann's token.
pub(super) fn serve(d: &mut Dialogue, options: Value) -> Result<u64> {
    d.ask(crate::craft::with(
        json!({ "do": "serve", "service": SERVICE }),
        options,
    ))?;
    get_token(d, ANN, 1)
}

pub(super) fn get_token(d: &mut Dialogue, peer: usize, nonce: u64) -> Result<u64> {
    d.say(peer, &ask(nonce))?;
    let answer = d.frame("STR-4", peer, TOKEN)?;
    check("STR-4", answer.nonce() == nonce, "the nonce of the ASK")?;
    check(
        "STR-2",
        answer.port_flags() == LIVE | QUIET | SESSION,
        "a quiet TOKEN, with `session` like its ASK",
    )?;
    Ok(answer.token())
}

fn start(d: &mut Dialogue) -> Result<u64> {
    ports::start(d, Value::Null)?;
    serve(d, json!({ "public": true }))
}

fn accept() -> Value {
    json!({ "do": "accept", "service": SERVICE })
}

fn call(d: &mut Dialogue, peer: usize, stream: u64, request: &[u8]) -> Result<()> {
    d.say(peer, &open(stream, CALL, 60_000)?)?;
    d.say(peer, &segment(stream, 0, request, END))
}

/// Ann opens a stream, which the application takes. Returns the application's number for it.
fn connect(d: &mut Dialogue, stream: u64) -> Result<Value> {
    d.say(ANN, &open(stream, STREAM, 0)?)?;
    d.frame("STR-8", ANN, CREDIT)?;
    Ok(d.ask(accept())?["stream"].clone())
}

fn read(d: &mut Dialogue, handle: &Value) -> Result<Value> {
    d.ask(json!({ "do": "stream_read", "stream": handle }))
}

/// Reads while there are bytes. Returns them, and the last reply.
fn read_all(d: &mut Dialogue, handle: &Value) -> Result<(Vec<u8>, Value)> {
    let mut bytes = Vec::new();
    loop {
        let reply = read(d, handle)?;
        let more = unhex(&reply["hex"]).unwrap_or_default();
        bytes.extend(&more);
        if more.is_empty() || reply["ended"] == true {
            return Ok((bytes, reply));
        }
    }
}

fn write(d: &mut Dialogue, handle: &Value, bytes: &[u8]) -> Result<()> {
    d.ask(json!({ "do": "stream_write", "stream": handle, "hex": hex(bytes), "end": true }))
        .map(drop)
}

/// How far the SEGMENTs reach that Ann gets within a few seconds.
fn reach(d: &mut Dialogue) -> Result<Option<u64>> {
    d.wait(3 * SECOND)?;
    Ok(d.frames(ANN, SEGMENT)?.iter().map(Frame::reach).max())
}

fn call_runs_once(d: &mut Dialogue) -> Result<()> {
    let stream = start(d)?;
    let waiting = d.request(accept())?;
    d.say(ANN, &open(stream, CALL, 60_000)?)?;
    d.say(ANN, &segment(stream, 0, b"ab", MORE))?;
    d.say(ANN, &segment(stream, 4, b"ef", END))?;
    check(
        "SRV-2",
        d.node.reply(waiting).is_null(),
        "no call before its whole request",
    )?;
    d.say(ANN, &segment(stream, 2, b"cd", MORE))?;
    let accepted = d.node.reply(waiting);
    check(
        "SRV-2",
        accepted["request"] == hex(b"abcdef"),
        "the whole request",
    )?;
    d.ask(json!({ "do": "reply", "stream": accepted["stream"], "hex": hex(b"done") }))?;
    let reply = d.frames(ANN, SEGMENT)?;
    let is_whole =
        reply.iter().flat_map(Frame::bytes).eq(b"done") && reply.iter().any(Frame::has_flag);
    check("SRV-3", is_whole, "the reply, with its end")?;
    d.wait(3 * SECOND)?;
    check(
        "STR-4",
        get_token(d, ANN, 1)? == stream,
        "the same token for the same nonce",
    )?;
    let waiting = d.request(accept())?;
    for pause in [0, 5 * MINUTE] {
        d.wait(pause)?;
        call(d, ANN, stream, b"abcdef")?;
        check("STR-6", d.node.reply(waiting).is_null(), "no second run")?;
        check(
            "STR-9",
            !d.frames(ANN, RESET)?.iter().any(Frame::has_flag),
            "no `unseen` for a call that has run",
        )?;
    }
    Ok(())
}

fn opens_may_come_in_any_order(d: &mut Dialogue) -> Result<()> {
    let token = start(d)?;
    for n in [2_000, 1_000] {
        call(d, ANN, token.wrapping_add(n), b"new")?;
        check(
            "STR-6",
            !d.ask(accept())?.is_null(),
            "an OPEN within 1,024 of the highest to run",
        )?;
    }
    let waiting = d.request(accept())?;
    call(d, ANN, token.wrapping_add(900), b"old")?;
    check(
        "STR-6",
        d.node.reply(waiting).is_null(),
        "an older one not to run",
    )?;
    d.tell(
        ANN,
        &on_port(STREAMS, LIVE, &open(token.wrapping_add(2_001), STREAM, 0)?)?,
    )?;
    check(
        "STR-2",
        d.node.reply(waiting).is_null(),
        "an OPEN without `session` to be ignored",
    )
}

fn stale_token_tells_its_age(d: &mut Dialogue) -> Result<()> {
    let first = start(d)?;
    d.wait(MINUTE)?;
    let second = get_token(d, ANN, 2)?;
    check("STR-4", second != first, "another token for another nonce")?;
    for old in [first, second] {
        d.wait(5 * SECOND)?;
        d.say(ANN, &open(old, CALL, 0)?)?;
        let reset = d.frame("STR-6", ANN, RESET)?;
        check(
            "STR-6",
            reset.verdict() == (STALE, SEEN),
            "STALE without `unseen`",
        )?;
        check(
            "STR-6",
            (5_000..6_000).contains(&reset.age()),
            "the time since the token was lost",
        )?;
        d.restart_after(SECOND)?;
        d.shake_hands(ANN)?;
        check(
            "STR-4",
            serve(d, json!({ "public": true }))? != first,
            "a random token",
        )?;
    }
    Ok(())
}

fn unlisted_caller_is_refused(d: &mut Dialogue) -> Result<()> {
    ports::start(d, Value::Null)?;
    let token = serve(d, json!({ "allow": [d.address(BEN)?] }))?;
    let listed = get_token(d, BEN, 1)?;
    d.say(BEN, &open(listed, STREAM, 0)?)?;
    d.frame("STR-8", BEN, CREDIT)?;
    for n in 0..2 {
        d.say(ANN, &open(token.wrapping_add(n), CALL, 0)?)?;
        let verdict = d.frame("SRV-1", ANN, RESET)?.verdict();
        check(
            "SRV-1",
            verdict == (NOT_ALLOWED, UNSEEN),
            "NOT_ALLOWED, whether or not the service exists",
        )?;
        d.ask(json!({ "do": "unserve", "service": SERVICE }))?;
    }
    Ok(())
}

fn unseen_means_that_it_never_runs(d: &mut Dialogue) -> Result<()> {
    let token = start(d)?;
    call(d, ANN, token, b"taken")?;
    let taken = d.ask(accept())?;
    d.ask(json!({ "do": "stream_close", "stream": taken["stream"] }))?;
    check(
        "STR-9",
        !d.frame("STR-9", ANN, RESET)?.has_flag(),
        "no `unseen` once the application has the call",
    )?;
    let stream = token.wrapping_add(1);
    d.say(ANN, &open(stream, CALL, 3_000)?)?;
    d.say(ANN, &segment(stream, 0, b"late", END))?;
    d.wait(2 * SECOND)?;
    check(
        "STR-9",
        d.reason(ANN)?.is_none(),
        "a call to wait for its `patience`",
    )?;
    d.wait(3 * SECOND)?;
    check(
        "STR-9",
        d.frame("STR-9", ANN, RESET)?.has_flag(),
        "`unseen` afterwards",
    )?;
    check("STR-9", d.ask(accept())?.is_null(), "no run after `unseen`")
}

fn overtaken_open_never_runs(d: &mut Dialogue) -> Result<()> {
    let stream = start(d)?;
    d.say(ANN, &segment(stream, 0, b"early", END))?;
    check(
        "STR-10",
        d.frame("STR-10", ANN, RESET)?.verdict() == (OVERTAKEN, UNSEEN),
        "OVERTAKEN with `unseen`",
    )?;
    call(d, ANN, stream, b"early")?;
    check(
        "STR-10",
        d.ask(accept())?.is_null(),
        "no run after OVERTAKEN",
    )
}

fn bytes_come_once_and_in_order(d: &mut Dialogue) -> Result<()> {
    let stream = start(d)?;
    let handle = connect(d, stream)?;
    d.say(ANN, &segment(stream, 8, b"ij", END))?;
    d.say(ANN, &segment(stream, 0, b"ab", MORE))?;
    let first = read(d, &handle)?;
    check(
        "STR-14",
        first["hex"] == hex(b"ab") && first["ended"] == false,
        "no end before a gap",
    )?;
    for (offset, bytes) in [(5, "f"), (5, "fghi"), (5, "fg"), (0, "ab"), (1, "bcdef")] {
        d.say(ANN, &segment(stream, offset, bytes.as_bytes(), MORE))?;
    }
    d.wait(12 * SECOND)?;
    check(
        "STR-13",
        !d.frames(ANN, CREDIT)?.iter().any(Frame::has_flag),
        "no `done` while bytes are unread",
    )?;
    let (bytes, last) = read_all(d, &handle)?;
    check(
        "STR-12",
        bytes == b"cdefghij" && last["ended"] == true,
        "each byte once, and the end",
    )?;
    check(
        "STR-13",
        d.frame("STR-13", ANN, CREDIT)?.has_flag(),
        "`done`",
    )
}

fn reset_is_no_proper_end(d: &mut Dialogue) -> Result<()> {
    let stream = start(d)?;
    let handle = connect(d, stream)?;
    d.say(ANN, &segment(stream, 0, b"ab", MORE))?;
    d.say(ANN, &segment(stream, 4, b"ef", END))?;
    d.say(ANN, &reset(stream, ABORTED, SEEN, 0))?;
    let (bytes, last) = read_all(d, &handle)?;
    check("STR-14", bytes == b"ab", "what has arrived in order")?;
    check(
        "STR-14",
        last["error"].is_string(),
        "an error in place of the end",
    )
}

fn violation_resets_the_stream(d: &mut Dialogue) -> Result<()> {
    let mut stream = start(d)?;
    for (first_flags, offset, flags) in [(MORE, 1 << 40, MORE), (END, 20, MORE), (END, 2, END)] {
        connect(d, stream)?;
        d.say(ANN, &segment(stream, 10, b"a", first_flags))?;
        d.say(ANN, &segment(stream, offset, b"b", flags))?;
        let expected = "VIOLATION for bytes beyond the limit or the end, and for a second end";
        check("STR-12", d.reason(ANN)? == Some(VIOLATION), expected)?;
        stream = stream.wrapping_add(1);
    }
    Ok(())
}

fn writer_keeps_to_its_credit(d: &mut Dialogue) -> Result<()> {
    let stream = start(d)?;
    let handle = connect(d, stream)?;
    let records = d.node.outputs("persist").count();
    write(d, &handle, &vec![7; 60_000])?;
    let fits = d.peers[ANN]
        .heard
        .iter()
        .all(|it| it.sealed.bytes.len() <= 1_200);
    check("STR-15", fits, "envelopes of at most 1,200 bytes")?;
    check(
        "STR-11",
        reach(d)? == Some(FIRST_LIMIT),
        "16,384 bytes before any CREDIT",
    )?;
    d.say(ANN, &credit(stream, 40_000))?;
    check(
        "STR-11",
        reach(d)? == Some(40_000),
        "bytes up to the new limit",
    )?;
    check(
        "PRT-3",
        d.node.outputs("persist").count() < records + 10,
        "no record for a frame",
    )?;
    let stream = stream.wrapping_add(1);
    let handle = connect(d, stream)?;
    d.say(ANN, &credit(stream, 30_000))?;
    d.say(ANN, &credit(stream, 20_000))?;
    write(d, &handle, &vec![7; 60_000])?;
    check(
        "STR-11",
        reach(d)? == Some(30_000),
        "the highest limit to count, and not the latest",
    )
}

fn reader_renews_its_credit(d: &mut Dialogue) -> Result<()> {
    let stream = start(d)?;
    d.say(ANN, &open(stream, STREAM, 0)?)?;
    let handle = d.ask(accept())?["stream"].clone();
    let (mut offset, mut limit) = (0, FIRST_LIMIT);
    while offset < 100_000 {
        limit = d
            .frames(ANN, CREDIT)?
            .iter()
            .map(Frame::limit)
            .fold(limit, u64::max);
        check(
            "STR-11",
            limit > offset,
            "more credit as the application reads",
        )?;
        let len = (limit - offset).min(4_000);
        let bytes = d.node.rng.bytes(len as usize);
        d.say(ANN, &segment(stream, offset, &bytes, MORE))?;
        check(
            "STR-12",
            read(d, &handle)?["hex"] == hex(&bytes),
            "the bytes that were sent",
        )?;
        offset += len;
    }
    Ok(())
}

fn long_request_gets_credit(d: &mut Dialogue) -> Result<()> {
    let stream = start(d)?;
    d.say(ANN, &open(stream, CALL, 60_000)?)?;
    let (mut sent, mut limit) = (0, FIRST_LIMIT);
    while sent < 120_000 {
        limit = d
            .frames(ANN, CREDIT)?
            .iter()
            .map(Frame::limit)
            .fold(limit, u64::max);
        check(
            "STR-8",
            limit > sent,
            "credit for a request of 120,000 bytes",
        )?;
        let len = (limit.min(120_000) - sent).min(FIRST_LIMIT);
        d.say(ANN, &segment(stream, sent, &vec![7; len as usize], MORE))?;
        sent += len;
    }
    d.say(ANN, &segment(stream, sent, b"", END))?;
    check(
        "SRV-2",
        d.ask(accept())?["request"] == hex(&vec![7; 120_000]),
        "the whole request",
    )
}

fn idle_stream_lives_and_dead_one_ends(d: &mut Dialogue) -> Result<()> {
    let stream = start(d)?;
    let handle = connect(d, stream)?;
    let reading = d.request(json!({ "do": "stream_read", "stream": handle }))?;
    d.wait(3 * MINUTE)?;
    check(
        "STR-16",
        d.frames(ANN, CREDIT)?.len() >= 5,
        "a CREDIT every 10 s",
    )?;
    d.peers[ANN].proves = |_| false;
    d.wait(100 * SECOND)?;
    check(
        "STR-16",
        d.node.reply(reading).is_null(),
        "a stream to outlast 100 s of silence",
    )?;
    d.wait(40 * SECOND)?;
    check(
        "STR-16",
        d.node.reply(reading)["error"].is_string(),
        "an error after 120 s",
    )?;
    for frame in [credit(7, FIRST_LIMIT), segment(8, FIRST_LIMIT, b"a", MORE)] {
        d.say(BEN, &frame)?;
        check(
            "STR-16",
            d.frame("STR-16", BEN, RESET)?.verdict() == (GONE, SEEN),
            "GONE for an unknown stream",
        )?;
    }
    Ok(())
}

fn stream_goes_on_after_an_outage(d: &mut Dialogue) -> Result<()> {
    let stream = start(d)?;
    let handle = connect(d, stream)?;
    d.peers[ANN].proves = |it| it.what != PORT;
    write(d, &handle, &[7; 15_000])?;
    d.wait(5 * SECOND)?;
    let id = d.send(ANN, b"beside")?;
    check(
        "PRT-11",
        d.node.has_proof(&id),
        "a message to pass the frames that wait",
    )
    .or_note(&mut d.node)?;
    d.wait(85 * SECOND)?;
    d.frames(ANN, SEGMENT)?;
    d.peers[ANN].proves = |_| true;
    d.wait(32 * SECOND)?;
    let segments = d.frames(ANN, SEGMENT)?;
    let is_whole = segments.iter().flat_map(Frame::bytes).count() >= 15_000
        && segments.iter().any(Frame::has_flag);
    check("STR-15", is_whole, "all bytes and the end again")
}

fn streams_take_turns(d: &mut Dialogue) -> Result<()> {
    let token = start(d)?;
    let mut handles = Vec::new();
    for n in 0..5 {
        handles.push(connect(d, token.wrapping_add(n))?);
        d.say(ANN, &credit(token.wrapping_add(n), 1 << 20))?;
    }
    for handle in handles {
        d.node.request(
            json!({ "do": "stream_write", "stream": handle, "hex": hex(&vec![7; 60_000]) }),
        )?;
    }
    d.wait(5 * SECOND)?;
    let segments = d.frames(ANN, SEGMENT)?;
    let first_half = &segments[..segments.len() / 2];
    let turns = |n| {
        first_half
            .iter()
            .filter(|it| it.stream() == token.wrapping_add(n))
            .count()
    };
    check(
        "STR-18",
        (0..5).all(|n| turns(n) >= 15),
        "five streams to take turns",
    )
}

fn callers_take_turns(d: &mut Dialogue) -> Result<()> {
    let token = start(d)?;
    for n in 0..5 {
        call(d, ANN, token.wrapping_add(n), b"ann")?;
    }
    let stream = get_token(d, BEN, 1)?;
    call(d, BEN, stream, b"ben")?;
    let first = [d.ask(accept())?, d.ask(accept())?, d.ask(accept())?];
    check(
        "SRV-20",
        first.iter().any(|it| it["request"] == hex(b"ben")),
        "the second caller among the first three",
    )
}

fn deferred_service_may_refuse(d: &mut Dialogue) -> Result<()> {
    ports::start(d, Value::Null)?;
    let stream = serve(d, json!({ "public": true, "deferred": true }))?;
    d.say(ANN, &open(stream, STREAM, 0)?)?;
    let taken = d.ask(accept())?;
    check(
        "SRV-22",
        d.frames(ANN, CREDIT)?.is_empty(),
        "no CREDIT before the application reads or writes",
    )?;
    d.ask(json!({ "do": "stream_close", "stream": taken["stream"] }))?;
    check(
        "SRV-22",
        d.frame("SRV-22", ANN, RESET)?.verdict() == (ABORTED, UNSEEN),
        "ABORTED with `unseen`",
    )
}

fn callers_are_kept_apart(d: &mut Dialogue) -> Result<()> {
    let stream = start(d)?;
    d.say(ANN, &open(stream, STREAM, 0)?)?;
    d.seal(BEN, &on_port(STREAMS, LIVE | QUIET, &ask(1))?, None)?;
    let answer = d.frame("STR-4", BEN, TOKEN)?;
    check(
        "STR-2",
        answer.port_flags() == LIVE | QUIET,
        "a TOKEN without `session` for such an ASK",
    )?;
    d.say(BEN, &segment(stream, 0, b"ben", END))?;
    d.say(BEN, &reset(stream, ABORTED, SEEN, 0))?;
    d.say(ANN, &open(stream, STREAM, 0)?)?;
    d.say(ANN, &segment(stream, 0, b"ann", MORE))?;
    d.wait(3 * MINUTE)?;
    let handle = d.ask(accept())?["stream"].clone();
    check(
        "STR-9",
        d.reason(ANN)?.is_none(),
        "a stream without `patience` to wait",
    )?;
    check(
        "STR-12",
        read(d, &handle)?["hex"] == hex(b"ann"),
        "only its own caller's bytes",
    )?;
    d.ask_about(ANN, "block")?;
    check(
        "SRV-8",
        read(d, &handle)?["error"].is_string(),
        "a block to end the stream",
    )
}

fn taken_stream_outlasts_its_patience(d: &mut Dialogue) -> Result<()> {
    let stream = start(d)?;
    d.say(ANN, &open(stream, STREAM, 2_000)?)?;
    let handle = d.ask(accept())?["stream"].clone();
    d.wait(5 * SECOND)?;
    check(
        "STR-9",
        d.reason(ANN)?.is_none(),
        "no RESET for a stream that the application has",
    )?;
    d.ask(
        json!({ "do": "stream_write", "stream": handle, "hex": hex(&[7; FIRST_LIMIT as usize]) }),
    )?;
    reach(d)?;
    write(d, &handle, b"")?;
    check(
        "STR-11",
        d.frame("STR-11", ANN, SEGMENT)?.has_flag(),
        "an end at the limit, which needs no credit",
    )?;
    d.say(ANN, &segment(stream, 0, b"still", END))?;
    check(
        "STR-12",
        read(d, &handle)?["hex"] == hex(b"still"),
        "the other direction to go on",
    )
}
