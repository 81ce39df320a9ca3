//! The stories of four vectors, in which the book leaves some outputs open. Only the last reply is compared.

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};

use super::script::Script;
use crate::craft::*;
use crate::profile::Profile::{Leaf, Relay};

/// The comment, the script and the expected last reply of each story.
pub(crate) fn all() -> Result<Vec<(&'static str, Script, Value)>> {
    let told = |name, profile, story: fn(&mut Script) -> Result<Ending>| {
        let mut script = Script::new(name, profile)?;
        story(&mut script).map(|(comment, expect)| (comment, script, expect))
    };
    Ok(vec![
        told("one word", Leaf, one_word)?,
        told("too long", Relay, too_long)?,
        told("full inbox", Leaf, full_inbox)?,
        told("passed twice", Relay, passed_twice)?,
    ])
}

/// The comment of a case, and the expected reply.
type Ending = (&'static str, Value);

/// A message that finds no room does not use up its counter. A NACK FULL is optional.
fn full_inbox(script: &mut Script) -> Result<Ending> {
    script.cites("session.md#receiving-window", &["SES-26"]);
    script.set("/config/limits", json!({ "inbox": 4 }))?;
    let peer = script.connect(1)?;
    let session = script.session(1, &peer)?;
    let mut first = Vec::new();
    // The message that opened the session waits too.
    for n in 0..3 {
        let data = script.data_arrives(1, &session, n, &[0x81, 3])?;
        ensure!(script.has("deliver"));
        if first.is_empty() {
            first = reference_of(&data)?;
        }
    }
    let data = script.data_arrives(1, &session, 3, &[0x81, 4])?;
    ensure!(script.drops == [INBOX_FULL]);
    script.confirm(&peer, &first)?;
    script.arrives(1, &attempt(&data, 1))?;
    let comment = "a DATA that found the inbox full comes again when there is room";
    Ok((comment, json!({ "verdict": "accepted" })))
}

/// The book does not name the drop reason for the second PASSED.
fn passed_twice(script: &mut Script) -> Result<Ending> {
    script.cites("routing.md#return-routes", &["RTE-10"]);
    let [_, _, to] = script.peers(2)?;
    let envelope = script.copy_arrives(1, &to, 90)?;
    script.datagram(2, &frame(PASSED, &envelope.reference))?;
    ensure!(script.frames(1, PASSED).concat() == envelope.reference);
    script.datagram(2, &frame(PASSED, &envelope.reference))?;
    let comment = "PASSED for the second time is not passed back";
    Ok((comment, json!({ "out": [] })))
}

/// The limit in the NACK may vary, because traces take room.
fn too_long(script: &mut Script) -> Result<Ending> {
    script.cites("envelope.md#header", &["ENV-8"]);
    let [_, other] = script.peers(1)?;
    script.up_as(2, &other, 3, 1_255)?;
    script.copy_arrives(1, &other, 1_300)?;
    let comment = "an envelope longer than the next link takes";
    Ok((comment, json!({ "verdict": "dropped", "drops": [TOO_BIG] })))
}

/// One neighbour says twice where it sees the node; then a proof comes over a relay.
fn one_word(script: &mut Script) -> Result<Ending> {
    script.cites("link.md#candidates", &["LNK-28"]);
    let [_, peer] = script.peers(1)?;
    for _ in 0..2 {
        script.datagram(1, &frame(CANDIDATES, &[1, 4, 6, 192, 0, 2, 7, 0x39, 0x30]))?;
    }
    let session = script.confirmed_session(1, &peer)?;
    script.send(&peer, b"over the relay")?;
    let accepted = script.out.event("accepted").context("not accepted")?;
    let state = json!({ "is": "state", "message": accepted["message"], "state": "delivered" });
    let data = script.sent_data(1, &session, &peer)?;
    script.arrives(1, &data.ack())?;
    let comment = "an address that one neighbour alone saw is told to nobody";
    Ok((comment, json!({ "out": [state] })))
}
