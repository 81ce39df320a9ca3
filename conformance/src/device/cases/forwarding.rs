//! The device as a relay between two links of the tester. Spec: routing.

use anyhow::{Result, ensure};

use super::messages::pad;
use super::{Case, case, needs, second_identity};
use crate::craft::*;
use crate::device::probe::{LONG_FRAMES, Probe};

pub(super) const CASES: &[Case] = &[
    case(
        "forwarding/there-and-back",
        "LNK-19 RTE-5 RTE-10 RTE-11",
        there_and_back,
    ),
    case("forwarding/only-once", "ENV-26 RTE-4 RTE-5", only_once),
    case("forwarding/wrong-link", "RTE-50", wrong_link),
];

/// A further neighbour of the device.
pub(super) fn neighbour<'a>(probe: &Probe<'a>, features: u32) -> Result<Probe<'a>> {
    needs(probe.greeting.forwards(), "it is a leaf")?;
    let mut far = Probe::new(probe.target, second_identity(probe)?, probe.target.wire()?);
    far.handshake()?;
    far.greet(features)?;
    far.round_trip()?;
    Ok(far)
}

/// A SEAL with one hop left, so that it cannot travel through the device's network.
pub(super) fn parcel(probe: &Probe<'_>, to: &Peer, len: usize) -> Result<Sealed> {
    let mut ask = pad(probe, &probe.me, to, &vec![0; len])?;
    ask["hop"] = 1.into();
    Sealed::make("seal", ask)
}

fn copies(far: &Probe<'_>, seal: &Sealed) -> Vec<Vec<u8>> {
    far.envelopes(SEAL)
        .filter(|copy| copy.ends_with(&seal.bytes[3..]))
        .collect()
}

/// Sends a new SEAL through the device.
pub(super) fn forwarded(probe: &mut Probe<'_>, far: &mut Probe<'_>) -> Result<Sealed> {
    let seal = parcel(probe, &far.me, 0)?;
    probe.send(&framed(&seal.bytes))?;
    let copy = far.wait("copy at its neighbour", |it| copies(it, &seal).pop())?;
    ensure!(
        copy == patched(&seal.bytes, 2, &[0]),
        "the copy does not have one hop less (RTE-5)"
    );
    Ok(seal)
}

fn there_and_back(probe: &mut Probe<'_>) -> Result<()> {
    let mut far = neighbour(probe, LONG_FRAMES)?;
    let seal = forwarded(probe, &mut far)?;
    probe.wait("PASSED", |it| {
        it.bodies(PASSED).position(|body| body == seal.reference)
    })?;
    far.send(&framed(&bad_tag(&seal.ack())))?;
    far.send(&framed(&seal.ack()))?;
    let secret = probe.wait("ACK on the way back", |it| it.secret_of(&seal))?;
    ensure!(secret == seal.secret, "it passed a wrong proof back");
    Ok(())
}

fn only_once(probe: &mut Probe<'_>) -> Result<()> {
    let mut far = neighbour(probe, LONG_FRAMES)?;
    let mut spent = parcel(probe, &far.me, 0)?;
    spent.bytes = patched(&spent.bytes, 2, &[0]);
    let mut expired = parcel(probe, &far.me, 0)?;
    let past = probe.greeting.time().saturating_sub(10);
    expired.bytes = patched(&expired.bytes, 3, &past.to_le_bytes());
    let first = forwarded(probe, &mut far)?;
    for bad in [&first, &spent, &expired] {
        probe.send(&framed(&bad.bytes))?;
    }
    forwarded(probe, &mut far)?;
    ensure!(
        copies(&far, &first).len() == 1,
        "it forwarded one attempt twice"
    );
    ensure!(
        copies(&far, &spent).is_empty(),
        "it forwarded a copy without hops"
    );
    if probe.greeting.unix.is_some() {
        ensure!(
            copies(&far, &expired).is_empty(),
            "it forwarded an expired copy"
        );
    }
    Ok(())
}

fn wrong_link(probe: &mut Probe<'_>) -> Result<()> {
    let mut far = neighbour(probe, LONG_FRAMES)?;
    let mut bystander = neighbour(probe, LONG_FRAMES)?;
    let seal = forwarded(probe, &mut far)?;
    bystander.send(&framed(&seal.nack(NACK_FULL)))?;
    bystander.round_trip()?;
    far.send(&framed(&seal.nack(NO_KEY)))?;
    let nack = probe.wait("NACK on the way back", |it| it.answer_to(NACK, &seal))?;
    ensure!(
        nack.get(NACK_CODE_AT) == Some(&NO_KEY),
        "it passed back the NACK of another link"
    );
    Ok(())
}
