//! The device dials, because its session is nearly used up. Spec: link-noise, "Time".

use std::cmp::Ordering;

use anyhow::{Result, bail, ensure};

use super::responder::refuses;
use super::{Case, NotOffered, case, needs, second_identity};
use crate::craft::*;
use crate::device::clock::{SECOND, now};
use crate::device::crypto::{random, stamp_bits, with_mac, x_public};
use crate::device::handshake::*;
use crate::device::probe::Probe;
use crate::device::session::Session;

pub(super) const CASES: &[Case] = &[
    case("initiator/renewal", "NLK-3 NLK-4 NLK-18 NLK-21", renewal),
    case("initiator/confirmation", "NLK-41", confirmation),
    case("initiator/bad-resp", "LNK-1 NLK-3 NLK-6 NLK-24", bad_resp),
    case("initiator/cookies", "NLK-5 NLK-9 NLK-10", cookies),
    case("initiator/crossed-and-larger", "NLK-20", |probe| {
        with_key(probe, Ordering::Greater, insists)
    }),
    case("initiator/crossed-and-smaller", "NLK-20 NLK-30", |probe| {
        with_key(probe, Ordering::Less, gives_way)
    }),
];

/// How often a key or a hash is drawn, to get one on the wanted side of the device's.
const DRAWS: usize = 256;
/// Little work even for a microcontroller, and no whole number of bytes.
const DIFFICULTY: u8 = 10;

fn renewal(probe: &mut Probe<'_>) -> Result<()> {
    let packet = probe.wear_out()?;
    let init = DeviceInit::read(&probe.me, &packet)?;
    let device = &probe.target.device;
    ensure!(
        init.x_public == x_public(device)?,
        "its INIT has another key"
    );
    ensure!(
        init.flags == sign_bit(device)?,
        "its INIT has the flags {:#04x}",
        init.flags
    );
    // The time in a HELLO may be that of the neighbours, so this finds only a wrong unit or layout.
    let days_off = (init.t_ms / 1_000).abs_diff(probe.greeting.time().into()) / 86_400;
    ensure!(
        init.t_ms == 0 || days_off == 0,
        "the t_ms {} is not its wall time",
        init.t_ms
    );
    probe.accept(&packet)?;
    probe.uses_latest()
}

fn confirmation(probe: &mut Probe<'_>) -> Result<()> {
    let init = probe.wear_out()?;
    probe.respond(&init)?;
    probe.wait_for("second empty DATA", SECOND, |it| {
        (it.empties() > 1).then_some(())
    })?;
    probe.send(&[])
}

/// A device that takes one of the bad RESPs has no handshake left for the good one.
fn bad_resp(probe: &mut Probe<'_>) -> Result<()> {
    let init = probe.wear_out()?;
    let (resp, _) = DeviceInit::read(&probe.me, &init)?.answer()?;
    let device = x_public(&probe.target.device)?;
    let changed = |at| with_mac(&flipped(&resp[..RESP_MAC_AT], at, 1), &device);
    for bad in [bad_tag(&resp), changed(1)?, changed(RESP_MAC_AT - 1)?] {
        probe.wire.send(&bad)?;
    }
    let is_accepted = probe.accept(&init).is_ok();
    ensure!(
        is_accepted,
        "a RESP with a wrong mac1, sid_r or tag ended its handshake"
    );
    Ok(())
}

fn send_cookie(probe: &mut Probe<'_>, sid: &[u8], difficulty: u8) -> Result<Vec<u8>> {
    let cookie = random(16)?;
    probe
        .wire
        .send(&cat![[COOKIE], sid, cookie, [difficulty]])?;
    Ok(cookie)
}

fn init2_with(probe: &Probe<'_>, cookie: &[u8]) -> Option<Vec<u8>> {
    probe.packet(|it| it.len() == 141 && it[0] == INIT2 && it[INIT_LEN..].starts_with(cookie))
}

/// A device that counts one of the first two COOKIEs does not follow both of the next.
fn cookies(probe: &mut Probe<'_>) -> Result<()> {
    let init = probe.wear_out()?;
    let sid = sid_of(&init);
    send_cookie(probe, &flipped(sid, 0, 1), 0)?;
    send_cookie(probe, sid, HARDEST + 1)?;
    for _ in 0..2 {
        let cookie = send_cookie(probe, sid, DIFFICULTY)?;
        // It may wait for its next retransmission.
        let what = "INIT2 for a valid COOKIE (after one for another handshake, and one with a difficulty over 20)";
        let init2 = probe.wait_for(what, 3 * SECOND, |it| init2_with(it, &cookie))?;
        ensure!(
            init2[1..INIT_LEN] == init[1..],
            "its INIT2 encloses another INIT"
        );
        let bits = stamp_bits(&cookie, &init[INIT_MAC_AT..], &init2[INIT_LEN + 16..]);
        ensure!(
            bits >= DIFFICULTY.into(),
            "its stamp has {bits} of {DIFFICULTY} zero bits"
        );
    }
    let third = send_cookie(probe, sid, 0)?;
    probe.idle(SECOND / 4)?;
    probe.round_trip()?;
    ensure!(
        init2_with(probe, &third).is_none(),
        "it followed a third COOKIE"
    );
    let next = probe.watch(8 * SECOND, next_after_init2)?;
    ensure!(
        next != Some(init),
        "after its INIT2 it repeats the plain INIT, which a busy peer never answers"
    );
    Ok(())
}

/// The first handshake packet after the newest INIT2: a repeat, or a new handshake.
fn next_after_init2(probe: &Probe<'_>) -> Option<Vec<u8>> {
    let is_knock = |it: &&Vec<u8>| matches!(it.first(), Some(&(INIT | INIT2)));
    let knocks = probe.packets.iter().filter(is_knock);
    let newest = knocks.clone().rfind(|it| it[0] == INIT2)?;
    knocks.skip_while(|it| *it != newest).nth(1).cloned()
}

/// Plays on a link on which the device's key compares with the tester's in this way.
fn with_key(probe: &mut Probe<'_>, order: Ordering, play: super::Play) -> Result<()> {
    let device = x_public(&probe.target.device)?;
    if device.cmp(&x_public(&probe.me)?) == order {
        return play(probe);
    }
    for _ in 0..DRAWS {
        let other = second_identity(probe)?;
        if device.cmp(&x_public(&other)?) == order {
            return play(&mut Probe::linked(probe.target, other)?);
        }
    }
    bail!(NotOffered("hardly any key is on that side of its own"))
}

fn insists(probe: &mut Probe<'_>) -> Result<()> {
    probe.wear_out()?;
    refuses(
        probe,
        &probe.init()?.packet,
        "an INIT that crossed its own, from a smaller key",
    )
}

/// The session that completes first has the smaller hash, so the newer one must not replace it.
fn gives_way(probe: &mut Probe<'_>) -> Result<()> {
    let init = probe.wear_out()?;
    let began = now();
    let mut loser = probe.offer(probe.init()?)?;
    let (resp, winner) = answer_below(probe, &init, &loser.hash)?;
    let confirmation = loser.seal(&[])?;
    probe.sessions.extend([loser, winner]);
    probe.wire.send(&resp)?;
    probe.wire.send(&confirmation)?;
    probe.round_trip()?;
    needs(
        now() < began + 10 * SECOND,
        "the handshakes took too long to cross",
    )?;
    probe.uses_latest()
}

fn answer_below(probe: &Probe<'_>, init: &[u8], hash: &[u8]) -> Result<(Vec<u8>, Session)> {
    for _ in 0..DRAWS {
        let (resp, session) = DeviceInit::read(&probe.me, init)?.answer()?;
        if session.hash.as_slice() < hash {
            return Ok((resp, session));
        }
    }
    bail!(NotOffered("hardly any hash is below that of its session"))
}
