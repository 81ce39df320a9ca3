//! The question with which `tom` begins, and for whose answer its first message waits. Spec: hybrid.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};

use super::messages::{is_full, pad, proves};
use super::{Case, case, needs, second_identity};
use crate::craft::*;
use crate::device::crypto::random;
use crate::device::probe::Probe;

pub(super) const CASES: &[Case] = &[
    case("hybrid/question", "CNT-4 HYB-4 HYB-5", |probe| {
        ask(probe).map(drop)
    }),
    case("hybrid/exchange", "HYB-1 HYB-2 HYB-6 HYB-7", exchange),
];

fn control(probe: &Probe<'_>, body: &[u8], more: Value) -> Result<Sealed> {
    let mut ask = pad(probe, &probe.me, &probe.target.device, body)?;
    ask["class"] = 0.into();
    Sealed::make("seal", with(ask, more))
}

/// The halves of a key that have come, by the body of their PAD in hex.
fn halves(probe: &Probe<'_>) -> BTreeMap<String, Sealed> {
    let seals = probe
        .envelopes(SEAL)
        .filter_map(|seal| probe.me.decrypt(seal).ok());
    let half = |seal: Sealed| {
        let content = inspect("content", &json!({ "bytes": seal.fields["content"] })).ok()?;
        let body = content["bytes"].as_str()?;
        let is_half = content["type"] == 0 && body.starts_with(&hex(b"kem>"));
        is_half.then(|| (body.to_owned(), seal))
    };
    seals.filter_map(half).collect()
}

/// The ciphertext and the pair key for the device's key, or `None` if it is classical.
fn ask(probe: &mut Probe<'_>) -> Result<Option<Value>> {
    let question = control(probe, b"kem?", json!({}))?;
    probe.send(&framed(&question.bytes))?;
    probe.wait("ACK or key for the PAD \"kem?\"", |it| {
        let is_answered = it.secret_of(&question).is_some() || halves(it).len() >= 2;
        (is_answered || is_full(it, &question)).then_some(())
    })?;
    needs(!is_full(probe, &question), "it has no room for a message")?;
    probe.round_trip()?;
    let halves = halves(probe);
    for half in halves.values() {
        probe.send(&framed(&half.ack()))?;
    }
    if let Some(secret) = probe.secret_of(&question) {
        ensure!(secret == question.secret, "its ACK has a wrong secret");
        ensure!(halves.is_empty(), "it sent both an ACK and a key");
        return Ok(None);
    }
    // Without a promise, the device does not pin the tester.
    let key = json!({
        "pads": Vec::from_iter(halves.keys()), "random": hex(&random(32)?), "keeps": false,
        "asker": probe.me.pk, "answerer": probe.target.device.pk,
    });
    let made = inspect("encapsulate", &key).ok();
    made.context("its halves are no valid key").map(Some)
}

/// Under a new identity, so that no real peer is left with a pair key that it lacks.
fn exchange(probe: &mut Probe<'_>) -> Result<()> {
    let probe = &mut Probe::linked(probe.target, second_identity(probe)?)?;
    let made = ask(probe)?.ok_or(super::NotOffered("it is classical"))?;
    for at in [1, 0] {
        let half = control(probe, &unhex(&made["pads"][at])?, json!({}))?;
        proves(probe, &half, "half of a ciphertext")?;
    }
    let hybrid = control(probe, &[], json!({ "pairKey": made["pairKey"] }))?;
    proves(probe, &hybrid, "a hybrid SEAL")
}
