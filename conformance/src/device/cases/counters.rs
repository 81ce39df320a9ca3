//! Which DATA the device accepts, and under which key it sends. Spec: link-noise, "Data".

use anyhow::{Result, ensure};

use super::{Case, case, needs, slow};
use crate::craft::*;
use crate::device::clock::{SECOND, now};
use crate::device::probe::Probe;
use crate::device::session::PER_KEY;

pub(super) const CASES: &[Case] = &[
    case("counters/replay", "NLK-15", replay),
    case("counters/window", "NLK-15", window),
    case("counters/next-key", "NLK-14", next_key),
    case("counters/two-keys-ahead", "NLK-16", two_keys_ahead),
    case("counters/bad-tag", "LNK-1 NLK-16", forged),
    case("counters/last", "NLK-17", last),
    slow("keys/own-next-key", "NLK-14", own_next_key),
];

fn accepts(probe: &mut Probe<'_>, n: u32) -> Result<()> {
    let nonce = probe.nonce();
    probe.send_at(n, &ping(nonce))?;
    probe.await_pong(nonce, &format!("a PING with the counter {n}"))
}

fn drops(probe: &mut Probe<'_>, n: u32, what: &str) -> Result<()> {
    let nonce = probe.nonce();
    probe.send_at(n, &ping(nonce))?;
    probe.ignored(nonce, what)
}

fn replay(probe: &mut Probe<'_>) -> Result<()> {
    let nonce = probe.nonce();
    let packet = probe.session()?.seal(&ping(nonce))?;
    probe.wire.send(&packet)?;
    probe.await_pong(nonce, "a valid PING")?;
    // First as the newest packet, then as an older one.
    for _ in 0..2 {
        probe.wire.send(&packet)?;
        probe.round_trip()?;
    }
    ensure!(probe.pongs(nonce) == 1, "it accepted one packet twice");
    Ok(())
}

fn window(probe: &mut Probe<'_>) -> Result<()> {
    probe.session()?.next = 200;
    probe.round_trip()?;
    accepts(probe, 200 - 63)?;
    drops(probe, 200 - 64, "a packet 64 behind the newest")
}

fn next_key(probe: &mut Probe<'_>) -> Result<()> {
    probe.session()?.next = 2 * PER_KEY + 1;
    accepts(probe, PER_KEY)?;
    accepts(probe, PER_KEY - 1)?;
    accepts(probe, 2 * PER_KEY)
}

fn two_keys_ahead(probe: &mut Probe<'_>) -> Result<()> {
    drops(probe, 2 * PER_KEY, "a packet two keys ahead")
}

/// The valid PING after them fails if they have spent a counter, or moved the window or the key.
fn forged(probe: &mut Probe<'_>) -> Result<()> {
    let nonce = probe.nonce();
    for n in [probe.session()?.next, 1_000, PER_KEY + 1_000] {
        let packet = probe.session()?.seal_at(n, &ping(nonce))?;
        probe.wire.send(&bad_tag(&packet))?;
    }
    probe.ignored(nonce, "a packet with a wrong tag")
}

fn last(probe: &mut Probe<'_>) -> Result<()> {
    const END: u32 = 1 << 20;
    probe.skip_to(END - PER_KEY)?;
    probe.session()?.next = END - 10;
    drops(probe, END, "the counter 2^20")
}

/// The device answers each empty DATA, and the tester opens every answer.
fn own_next_key(probe: &mut Probe<'_>) -> Result<()> {
    /// A small device buffers few packets.
    const BURST: usize = 8;
    /// With fewer packets a second, the case would outlast the others.
    const SLOWEST: u32 = 3_000;
    let began = now();
    loop {
        let highest = probe.session()?.received.last().copied().unwrap_or(0);
        if highest >= PER_KEY {
            return Ok(());
        }
        let is_on_time = now() < began + SECOND * (2 + highest / SLOWEST);
        needs(is_on_time, "it takes too long to use up a key")?;
        probe.datagrams.clear();
        for _ in 0..BURST {
            probe.send(&[])?;
        }
        let answered = probe.watch(SECOND, |it| (it.empties() >= BURST).then_some(()))?;
        needs(
            answered.is_some(),
            "it drops some of eight packets in a row",
        )?;
    }
}
