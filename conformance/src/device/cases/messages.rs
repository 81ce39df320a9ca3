//! The device as a recipient. All messages are PADs, which reach no application. Spec: session, delivery.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::{Case, case, needs};
use crate::craft::*;
use crate::device::crypto::{random, stranger};
use crate::device::probe::Probe;

pub(super) const CASES: &[Case] = &[
    case(
        "messages/first",
        "CNT-4 DLV-19 DLV-39 LNK-2 LNK-17 SES-1",
        first,
    ),
    case("messages/orig", "CNT-5 CNT-6", sealed_again),
    case("messages/bad-tag", "SES-4", forged),
    case("messages/expiry", "ENV-23 ENV-24", expiry),
    case(
        "messages/session",
        "DLV-39 SES-13 SES-24 SES-31 SES-41",
        session,
    ),
];

/// A PAD that asks for an ACK.
const PAD: [u8; 1] = [0x80];
/// The same with `orig`.
const PAD_WITH_ORIG: [u8; 1] = [0xC0];
/// Short, since the device remembers each SEAL until it expires.
const LIFETIME: u32 = 120;
const DAY: u32 = 86_400;

/// The request for a SEAL with a PAD that has this body.
pub(super) fn pad(probe: &Probe<'_>, from: &Peer, to: &Peer, body: &[u8]) -> Result<Value> {
    let expiry = probe.greeting.time().saturating_add(LIFETIME);
    Ok(from.seal(to, &hex(&random(32)?), expiry, &cat![PAD, body]))
}

/// A new sender has its whole quota, and is owed a RESP. Spec SES-37, SES-40.
fn from_stranger(probe: &Probe<'_>, body: &[u8]) -> Result<Value> {
    pad(probe, &stranger()?, &probe.target.device, body)
}

pub(super) fn is_full(probe: &Probe<'_>, sealed: &Sealed) -> bool {
    let nack = probe.answer_to(NACK, sealed);
    nack.is_some_and(|it| it.get(NACK_CODE_AT) == Some(&NACK_FULL))
}

/// Sends an envelope, and checks its proof.
pub(super) fn proves(probe: &mut Probe<'_>, sealed: &Sealed, what: &str) -> Result<()> {
    probe.send(&framed(&sealed.bytes))?;
    probe.wait(&format!("ACK for {what}"), |it| {
        (it.secret_of(sealed).is_some() || is_full(it, sealed)).then_some(())
    })?;
    needs(!is_full(probe, sealed), "it has no room for a message")?;
    let is_valid = probe.secret_of(sealed).as_ref() == Some(&sealed.secret);
    ensure!(is_valid, "the ACK for {what} has a wrong secret");
    Ok(())
}

fn drops(probe: &mut Probe<'_>, bad: &[(&str, Sealed)]) -> Result<()> {
    for (_, sealed) in bad {
        probe.send(&framed(&sealed.bytes))?;
    }
    let later = Sealed::make("seal", from_stranger(probe, &[])?)?;
    proves(probe, &later, "a valid SEAL")?;
    for (what, sealed) in bad {
        ensure!(probe.secret_of(sealed).is_none(), "it acknowledged {what}");
    }
    Ok(())
}

fn with_bad_tag(sealed: &Sealed) -> Result<Sealed> {
    Sealed::new(bad_tag(&sealed.bytes), Vec::new(), Value::Null)
}

fn first(probe: &mut Probe<'_>) -> Result<()> {
    let overhead = Sealed::make("seal", from_stranger(probe, &[])?)?
        .bytes
        .len();
    let mut seal = Sealed::make("seal", from_stranger(probe, &vec![0; 1_200 - overhead])?)?;
    proves(probe, &seal, "a SEAL of 1,200 bytes")?;
    probe.wait("TAKEN", |it| {
        let lists = it.bodies(TAKEN).filter_map(|body| body.get(1..));
        let mut references = lists.flat_map(|list| list.chunks(8));
        references.position(|reference| reference == seal.reference)
    })?;
    probe.datagrams.clear();
    seal.bytes = attempt(&seal.bytes, 1);
    proves(probe, &seal, "its retry")
}

fn sealed_again(probe: &mut Probe<'_>) -> Result<()> {
    let mut ask = from_stranger(probe, &[])?;
    ask["fields"]["content"] = hex(&cat![PAD_WITH_ORIG, random(8)?]).into();
    proves(probe, &Sealed::make("seal", ask)?, "a SEAL with `orig`")
}

fn forged(probe: &mut Probe<'_>) -> Result<()> {
    let seal = Sealed::make("seal", from_stranger(probe, &[])?)?;
    drops(probe, &[("a SEAL with a wrong tag", with_bad_tag(&seal)?)])
}

fn expiry(probe: &mut Probe<'_>) -> Result<()> {
    needs(probe.greeting.unix.is_some(), "it has no wall time")?;
    let now = probe.greeting.time();
    let until = |expiry| {
        Sealed::make(
            "seal",
            with(from_stranger(probe, &[])?, json!({ "expiry": expiry })),
        )
    };
    let bad = [
        (
            "a SEAL that expired a day ago",
            until(now.saturating_sub(DAY))?,
        ),
        (
            "a SEAL that expires in two days",
            until(now.saturating_add(2 * DAY))?,
        ),
    ];
    drops(probe, &bad)
}

fn start_session(probe: &mut Probe<'_>) -> Result<Session> {
    let offer = offering(from_stranger(probe, &[])?)?;
    let seal = Sealed::make("seal", offer)?;
    proves(probe, &seal, "a SEAL that offers a session")?;
    let resp = probe.wait("RESP", |it| it.answer_to(RESP, &seal))?;
    probe.datagrams.clear();
    probe.send(&framed(&attempt(&seal.bytes, 1)))?;
    let again = probe.wait("RESP for a retry", |it| it.answer_to(RESP, &seal))?;
    ensure!(again == resp, "a retry got another RESP");
    Session::initiated(&seal, &resp)
}

fn session(probe: &mut Probe<'_>) -> Result<()> {
    let session = start_session(probe)?;
    let (device, expiry) = (
        &probe.target.device,
        probe.greeting.time().saturating_add(LIFETIME),
    );
    let data = |n| Sealed::make("data", session.ask_data(device, n, &PAD, expiry));
    proves(probe, &data(0)?, "the first DATA")?;
    proves(probe, &data(70)?, "a DATA of the next epoch")?;

    let forged = with_bad_tag(&data(1)?)?;
    probe.send(&framed(&forged.bytes))?;
    proves(
        probe,
        &data(1)?,
        "a late DATA whose counter a forged one had",
    )?;
    ensure!(
        probe.secret_of(&forged).is_none(),
        "it acknowledged a DATA with a wrong tag"
    );
    probe.datagrams.clear();
    proves(probe, &data(1)?, "a duplicate of a DATA")?;

    let unknown = with(data(2)?.fields, json!({ "sid": hex(&random(4)?) }));
    let unknown = Sealed::make("data", unknown)?;
    probe.send(&framed(&unknown.bytes))?;
    let nack = probe.wait("NACK for an unknown sid", |it| it.answer_to(NACK, &unknown))?;
    ensure!(
        nack == unknown.nack(NO_KEY),
        "an unknown sid got {}",
        hex(&nack)
    );
    Ok(())
}
