//! Long frames in both directions. Spec: link-noise, "Long frames".

use std::collections::BTreeSet;

use anyhow::{Result, ensure};

use super::forwarding::{forwarded, neighbour, parcel};
use super::{Case, case, needs};
use crate::craft::*;
use crate::device::clock::SECOND;
use crate::device::probe::{CLOSED, LONG_FRAMES, Probe};

pub(super) const CASES: &[Case] = &[
    case("fragments/joined", "NLK-45", joined),
    case("fragments/malformed", "NLK-44", malformed),
    case("fragments/two-at-a-time", "NLK-47", two_at_a_time),
    case("fragments/closed", "NLK-48", closed),
    case("fragments/rounds", "NLK-46 NLK-49", rounds),
    case("fragments/not-offered", "NLK-43", not_offered),
];

const FRAGMENT: u8 = 1;
const ASKING: u8 = 2;
const MISSING: u8 = 3;
/// The body of a PAD that takes at least twelve fragments.
const LONG: usize = 14_000;

fn offered(probe: &Probe<'_>) -> Result<()> {
    needs(probe.greeting.has(LONG_FRAMES), "it has no long frames")
}

/// A fragment of round 0.
fn fragment(kind: u8, id: u8, index: u8, count: u8, part: &[u8]) -> Vec<u8> {
    cat![[0, kind, id, 0, 0, index, count], part]
}

fn missing(id: u8, round: u8, bitmap: u64) -> Vec<u8> {
    cat![[0, MISSING, id, 0, round], bitmap.to_le_bytes()]
}

/// Sends a fragment of round 0, and checks the MISSING that answers it.
fn misses(probe: &mut Probe<'_>, fragment: &[u8], bitmap: u64) -> Result<()> {
    probe
        .datagrams
        .retain(|(_, it)| !it.starts_with(&[0, MISSING]));
    probe.send(fragment)?;
    let expected = missing(fragment[2], 0, bitmap);
    let got = probe.wait("MISSING", |it| {
        it.latest()
            .find(|it| it.starts_with(&expected[..4]))
            .map(hex)
    })?;
    ensure!(
        got == hex(&expected),
        "its MISSING is {got} instead of {}",
        hex(&expected)
    );
    Ok(())
}

fn joined(probe: &mut Probe<'_>) -> Result<()> {
    offered(probe)?;
    let nonce = probe.nonce();
    let whole = ping(nonce);
    let last = fragment(ASKING, 0, 2, 3, &whole[4..]);
    probe.send(&fragment(FRAGMENT, 0, 1, 3, &whole[2..4]))?;
    misses(probe, &last, 0b001)?;
    misses(probe, &fragment(FRAGMENT, 0, 0, 3, &whole[..2]), 0)?;
    misses(probe, &last, 0)?;
    probe.round_trip()?;
    let count = probe.pongs(nonce);
    ensure!(count == 1, "a PING in fragments got {count} answers");
    Ok(())
}

fn malformed(probe: &mut Probe<'_>) -> Result<()> {
    offered(probe)?;
    let nonce = probe.nonce();
    for bad in [
        fragment(ASKING, 0, 1, 1, &ping(nonce)),
        fragment(ASKING, 1, 0, 65, &ping(nonce)),
        fragment(ASKING, 2, 0, 2, &[]),
        cat![frame(0, &[]), ping(nonce)],
        cat![CLOSED, [0]],
    ] {
        probe.send(&bad)?;
    }
    probe.ignored(nonce, "a malformed datagram for the link")?;
    let is_answered = probe.latest().any(|it| it.starts_with(&[0, MISSING]));
    ensure!(!is_answered, "it answered a malformed fragment");
    Ok(())
}

fn two_at_a_time(probe: &mut Probe<'_>) -> Result<()> {
    offered(probe)?;
    let whole = ping(probe.nonce());
    for id in 0..3 {
        misses(probe, &fragment(ASKING, id, 0, 2, &whole[..3]), 0b10)?;
        // So that the device's clock can tell which has waited longest.
        probe.idle(SECOND / 50)?;
    }
    for (id, bitmap) in [(1, 0), (2, 0), (0, 0b01)] {
        misses(probe, &fragment(ASKING, id, 1, 2, &whole[3..]), bitmap)?;
    }
    Ok(())
}

fn closed(probe: &mut Probe<'_>) -> Result<()> {
    offered(probe)?;
    let nonce = probe.nonce();
    probe.send(&CLOSED)?;
    probe.send(&ping(nonce))?;
    let mut next = Probe::linked(probe.target, probe.me.clone())?;
    next.round_trip()?;
    probe.idle(SECOND / 50)?;
    ensure!(probe.pongs(nonce) == 0, "it answered a PING after CLOSED");
    Ok(())
}

fn long_neighbour<'a>(probe: &Probe<'a>, features: u32) -> Result<Probe<'a>> {
    offered(probe)?;
    needs(
        probe.greeting.max_frame as usize >= 2 * LONG,
        "its max_frame is small",
    )?;
    neighbour(probe, features)
}

/// Has the device forward a long envelope, since it makes none by itself.
fn send_long(probe: &mut Probe<'_>, to: &Peer) -> Result<()> {
    let whole = framed(&parcel(probe, to, LONG)?.bytes);
    let parts = whole.chunks(1_200);
    let count = parts.len() as u8;
    for (index, part) in (0..).zip(parts) {
        let kind = if index + 1 == count { ASKING } else { FRAGMENT };
        probe.send(&fragment(kind, 0, index, count, part))?;
    }
    Ok(())
}

/// The indices that came in one round of the link's first long datagram.
fn indices(probe: &Probe<'_>, kind: u8, round: u8) -> Vec<u8> {
    let rests = probe
        .latest()
        .filter_map(|it| it.strip_prefix(&[0, kind, 0, 0, round]));
    rests.filter_map(|rest| rest.first().copied()).collect()
}

fn await_round(probe: &mut Probe<'_>, round: u8) -> Result<BTreeSet<u8>> {
    let last = probe.wait("fragment that asks", |it| indices(it, ASKING, round).pop())?;
    let mut all = BTreeSet::from_iter(indices(probe, FRAGMENT, round));
    all.insert(last);
    Ok(all)
}

fn rounds(probe: &mut Probe<'_>) -> Result<()> {
    let mut far = long_neighbour(probe, LONG_FRAMES)?;
    send_long(probe, &far.me)?;
    let count = await_round(&mut far, 0)?.len();
    ensure!((12..=64).contains(&count), "round 0 has {count} fragments");
    far.wait_for("repeated fragment", 4 * SECOND, |it| {
        indices(it, ASKING, 0).get(1).copied()
    })?;
    ensure!(
        indices(&far, FRAGMENT, 0).len() < count,
        "it repeated more than the fragment that asks"
    );
    far.send(&missing(0, 0, u64::MAX << 5))?;
    let next = await_round(&mut far, 1)?;
    ensure!(
        next == BTreeSet::from_iter(5..10),
        "the first five arrived, and round 1 has {next:?}"
    );
    far.send(&missing(0, 1, 0))
}

fn not_offered(probe: &mut Probe<'_>) -> Result<()> {
    let mut far = long_neighbour(probe, 0)?;
    send_long(probe, &far.me)?;
    forwarded(probe, &mut far)?;
    let has_fragment = far.latest().any(|it| it.starts_with(&[0]));
    ensure!(
        !has_fragment,
        "it sent fragments to a peer without long frames"
    );
    Ok(())
}
