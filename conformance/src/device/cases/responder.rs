//! The device answers handshakes. Spec: link-noise, "Handshake".

use anyhow::{Context, Result, bail, ensure};

use super::{Case, NotOffered, case, needs, slow};
use crate::craft::*;
use crate::device::clock::{SECOND, unix_ms};
use crate::device::crypto::{random, with_mac, x_public};
use crate::device::handshake::{COOKIE, INIT_MAC_AT, INIT2, LINK_RESP, is_cookie_for, is_resp_to};
use crate::device::probe::{LONG_FRAMES, Probe};

pub(super) const CASES: &[Case] = &[
    case(
        "responder/handshake",
        "IDN-2 NLK-3 NLK-13 NLK-42",
        handshake,
    ),
    case("responder/malformed", "NLK-1", malformed),
    case("responder/cut-packets", "NLK-1", cut_packets),
    case("responder/bad-mac1", "NLK-6", bad_mac1),
    case("responder/changed-sid", "NLK-3", changed_sid),
    case("responder/unproven-key", "LNK-1", unproven_key),
    case("responder/reserved-flags", "NLK-40", reserved_flags),
    case("responder/duplicate", "NLK-11", duplicate),
    case("responder/stale-time", "NLK-29", stale_time),
    case("responder/made-up-cookie", "NLK-5 NLK-28", made_up_cookie),
    case("responder/unconfirmed", "NLK-12 NLK-23", unconfirmed),
    case(
        "responder/drops-change-nothing",
        "NLK-24",
        drops_change_nothing,
    ),
    case("responder/new-session", "NLK-2 NLK-21", new_session),
    case("responder/previous-session", "NLK-31", previous_session),
    case("responder/new-address", "", new_address),
    slow("responder/forged-address", "NLK-16 NLK-24", forged_address),
];

/// Checks that an INIT gets no RESP.
pub(super) fn refuses(probe: &mut Probe<'_>, init: &[u8], what: &str) -> Result<()> {
    for _ in 0..8 {
        probe
            .packets
            .retain(|it| !is_resp_to(init, it) && !is_cookie_for(init, it));
        probe.wire.send(init)?;
        // The first answer may overtake a RESP that is made at the same moment.
        probe.echo()?;
        probe.echo()?;
        ensure!(
            probe.packet(|it| is_resp_to(init, it)).is_none(),
            "it answered {what}"
        );
        if probe.packet(|it| is_cookie_for(init, it)).is_none() {
            return Ok(());
        }
        probe.idle(SECOND)?;
    }
    bail!(NotOffered("it stays under load"))
}

/// An INIT with changed bits, and a `mac1` that fits them.
fn changed(probe: &Probe<'_>, at: usize, bits: u8) -> Result<Vec<u8>> {
    let init = flipped(&probe.init()?.packet, at, bits);
    with_mac(&init[..INIT_MAC_AT], &x_public(&probe.target.device)?)
}

fn handshake(probe: &mut Probe<'_>) -> Result<()> {
    probe.wait("empty DATA for the first one", |it| {
        (it.empties() > 0).then_some(())
    })?;
    probe.echo()?;
    ensure!(
        probe.session()?.received.contains(&0),
        "its counters do not start at 0"
    );
    Ok(())
}

fn malformed(probe: &mut Probe<'_>) -> Result<()> {
    let init = probe.init()?.packet;
    let data = probe.session()?.seal(&[])?;
    for short in [&[][..], &init[..1], &init[..116], &data[..8], &data[..24]] {
        probe.wire.send(short)?;
    }
    refuses(probe, &cat![init, [0]], "an INIT of 118 bytes")?;
    refuses(probe, &patched(&init, 0, &[INIT2]), "an INIT2 of 117 bytes")?;
    refuses(probe, &changed(probe, 0, 0x01)?, "a packet of type 0xA0")
}

fn cut_packets(probe: &mut Probe<'_>) -> Result<()> {
    /// A small device buffers few packets.
    const BURST: usize = 8;
    let init = probe.init()?.packet;
    let data = probe.session()?.seal(&[])?;
    let packets = [
        cat![[LINK_RESP], init[1..65]],
        cat![[COOKIE], init[1..22]],
        cat![[INIT2], init[1..], [0; 24]],
        init,
        data,
    ];
    for packet in packets {
        for len in 1..packet.len() {
            probe.wire.send(&packet[..len])?;
            if len % BURST == 0 || len + 1 == packet.len() {
                let what = format!(
                    "after a packet of type {:#X}, cut to {len} bytes",
                    packet[0]
                );
                probe.echo().context(what)?;
            }
        }
    }
    Ok(())
}

fn bad_mac1(probe: &mut Probe<'_>) -> Result<()> {
    refuses(
        probe,
        &bad_tag(&probe.init()?.packet),
        "an INIT with a wrong mac1",
    )
}

fn changed_sid(probe: &mut Probe<'_>) -> Result<()> {
    refuses(
        probe,
        &changed(probe, 1, 1)?,
        "an INIT with a changed sid_i",
    )
}

/// Only the payload's tag shows that the initiator has the secret of its key.
fn unproven_key(probe: &mut Probe<'_>) -> Result<()> {
    refuses(
        probe,
        &changed(probe, INIT_MAC_AT - 1, 1)?,
        "an INIT with a wrong tag",
    )
}

fn reserved_flags(probe: &mut Probe<'_>) -> Result<()> {
    for flag in [0x02, 0x80] {
        let init = probe.init_with(flag, unix_ms())?;
        refuses(
            probe,
            &init.packet,
            &format!("an INIT with the flag {flag:#04x}"),
        )?;
    }
    Ok(())
}

/// The INIT has no time, so NLK-29 does not stop its copies.
fn duplicate(probe: &mut Probe<'_>) -> Result<()> {
    let init = probe.init_with(0, 0)?;
    let packet = init.packet.clone();
    let first = probe.resp_to(&packet)?;
    probe.packets.clear();
    let second = probe.resp_to(&packet)?;
    ensure!(first == second, "the same INIT got another RESP");
    probe.confirm(init.finish(&probe.me, &first)?)?;
    refuses(probe, &packet, "an INIT that has led to a session")
}

fn stale_time(probe: &mut Probe<'_>) -> Result<()> {
    let newest = unix_ms();
    probe.offer(probe.init_with(0, newest)?)?;
    refuses(
        probe,
        &probe.init_with(0, newest)?.packet,
        "an INIT with the time of the last",
    )?;
    probe.offer(probe.init_with(0, 0)?)?;
    refuses(
        probe,
        &probe.init_with(0, newest - 1)?.packet,
        "an INIT with an earlier time",
    )
}

fn made_up_cookie(probe: &mut Probe<'_>) -> Result<()> {
    let mut init = probe.init()?;
    init.packet = cat![[INIT2], init.packet[1..], random(24)?];
    probe.offer(init).map(drop)
}

fn unconfirmed(probe: &mut Probe<'_>) -> Result<()> {
    let init = probe.init()?;
    let packet = init.packet.clone();
    probe.knocks = 0;
    let session = probe.offer(init)?;
    probe.wire.send(&bad_tag(&session.seal_at(0, &[])?))?;
    // Long enough for a responder that repeats its RESP as an initiator does its INIT.
    probe.idle(3 * SECOND / 2)?;
    probe.round_trip()?;
    ensure!(
        probe.packet(|it| session.owns(it)).is_none(),
        "it sent DATA in an unconfirmed session"
    );
    let answers = probe
        .packets
        .iter()
        .filter(|it| is_resp_to(&packet, it))
        .count();
    ensure!(
        answers <= probe.knocks,
        "it sent more RESPs than it got INITs"
    );
    Ok(())
}

fn drops_change_nothing(probe: &mut Probe<'_>) -> Result<()> {
    let session = probe.offer(probe.init()?)?;
    probe.wire.send(&changed(probe, INIT_MAC_AT - 1, 1)?)?;
    probe.wire.send(&bad_tag(&session.seal_at(0, &[])?))?;
    probe.round_trip()?;
    probe.confirm(session)
}

fn new_session(probe: &mut Probe<'_>) -> Result<()> {
    let old_sid = probe.session()?.device_sid.clone();
    let session = probe.offer(probe.init()?)?;
    ensure!(session.device_sid != old_sid, "two sessions have one sid_r");
    probe.confirm(session)?;
    probe.greet(LONG_FRAMES)?;
    probe.uses_latest()
}

/// After a renewal, so that both sessions belong to one link.
fn previous_session(probe: &mut Probe<'_>) -> Result<()> {
    let init = probe.wear_out()?;
    let nonce = probe.nonce();
    let late = probe.session()?.seal(&ping(nonce))?;
    probe.accept(&init)?;
    probe.wire.send(&late)?;
    probe.await_pong(nonce, "a PING in the previous session")
}

fn new_address(probe: &mut Probe<'_>) -> Result<()> {
    needs(
        probe.target.takes_strangers(),
        "it may hear only one address",
    )?;
    probe.wire = probe.target.wire()?;
    let nonce = probe.nonce();
    probe.send(&ping(nonce))?;
    probe.await_pong(nonce, "a PING from a new port (link-noise.md#on-a-medium)")
}

/// A valid packet would move the address back, so the tester waits for the empty DATA of NLK-22.
fn forged_address(probe: &mut Probe<'_>) -> Result<()> {
    const UNKNOWN_FRAME: u8 = 200;
    needs(
        probe.target.takes_strangers(),
        "it may hear only one address",
    )?;
    let mut elsewhere = probe.target.wire()?;
    // What the device says on a new link would count as its answer.
    probe.idle(3 * SECOND)?;
    let valid = probe.session()?.seal(&frame(UNKNOWN_FRAME, &[]))?;
    let forged = bad_tag(&probe.session()?.seal(&[])?);
    probe.wire.send(&valid)?;
    elsewhere.send(&valid)?;
    elsewhere.send(&forged)?;
    probe.idle(12 * SECOND)?;
    ensure!(
        elsewhere.receive()?.is_none(),
        "it sends to the source of a packet that was replayed or has a wrong tag"
    );
    Ok(())
}
