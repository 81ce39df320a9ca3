//! What the device does while the tester is silent. Spec: link-noise, "Time".
//!
//! "Too early" counts from before the tester gave the cause, so no delay can fail a sound device. The times are the
//! bounds of the book's tuning.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};

use super::frames::unknown_frame;
use super::{Case, needs, slow};
use crate::craft::*;
use crate::device::clock::{SECOND, now};
use crate::device::handshake::{DeviceInit, sid_of};
use crate::device::probe::{LONG_FRAMES, Probe};

pub(super) const CASES: &[Case] = &[
    slow("timers/hello-again", "NLK-50 OVL-25", hello_again),
    slow("timers/keep-alive", "NLK-22", keep_alive),
    slow("timers/init-again", "NLK-19 NLK-39", init_again),
    slow("timers/silence", "NLK-32", silence),
    slow("timers/idle-initiator", "NLK-26", idle_initiator),
];

const SHORTEST_HANDSHAKE_PAUSE: Duration = Duration::from_millis(250);
const LONGEST_HANDSHAKE_PAUSE: Duration = Duration::from_secs(4);

/// Allows for a clock that runs a tenth fast.
fn not_before(since: Instant, least: Duration, what: &str) -> Result<()> {
    let passed = now() - since;
    ensure!(
        passed >= least * 9 / 10,
        "{what} came after {passed:.1?} instead of at least {least:?}"
    );
    Ok(())
}

/// Sends a last datagram once the device has said what it says on a new link.
fn fall_silent(probe: &mut Probe<'_>, datagram: &[u8]) -> Result<()> {
    probe.round_trip()?;
    probe.idle(SECOND)?;
    probe.datagrams.clear();
    probe.send(datagram)
}

fn hello_again(probe: &mut Probe<'_>) -> Result<()> {
    const OPEN: u32 = 1;
    needs(
        probe.greeting.has(LONG_FRAMES | OPEN),
        "it need not repeat its HELLO",
    )?;
    probe.round_trip()?;
    probe.handshake()?;
    probe.wait_for("second HELLO", 5 * SECOND, |it| {
        it.bodies(HELLO).nth(1).map(drop)
    })
}

fn keep_alive(probe: &mut Probe<'_>) -> Result<()> {
    fall_silent(probe, &unknown_frame(3))?;
    probe.wait_for("DATA", 10 * SECOND, |it| it.latest().next().map(drop))
}

fn init_again(probe: &mut Probe<'_>) -> Result<()> {
    let began = now();
    let first = probe.wear_out()?;
    for count in 1..=4 {
        let pause = (1 << (count - 1)) * LONGEST_HANDSHAKE_PAUSE;
        probe.echo()?;
        probe.wait_for("further INIT", pause * 9 / 8, |it| {
            it.inits().get(count).map(drop)
        })?;
        let least = ((1 << count) - 1) * SHORTEST_HANDSHAKE_PAUSE;
        not_before(began, least, "a further INIT")?;
    }
    let inits = probe.inits();
    ensure!(
        inits[..4].iter().all(|init| *init == first),
        "its first four INITs differ"
    );
    let fifth = &inits[4];
    let has_time = |init| DeviceInit::read(&probe.me, init).map(|it| it.t_ms != 0);
    let times = [has_time(&first)?, has_time(fifth)?];
    let is_new = sid_of(fifth) != sid_of(&first) && fifth[5..37] != first[5..37];
    ensure!(is_new, "its fifth INIT has the sid_i or the e of the first");
    ensure!(
        times.contains(&false),
        "two handshakes in a row have a time"
    );
    Ok(())
}

fn silence(probe: &mut Probe<'_>) -> Result<()> {
    let began = now();
    probe.round_trip()?;
    let init = probe.wait_for("INIT", 30 * SECOND, |it| it.inits().pop())?;
    not_before(began, 11 * SECOND, "its INIT")?;
    probe.accept(&init)
}

fn idle_initiator(probe: &mut Probe<'_>) -> Result<()> {
    let init = probe.wear_out()?;
    probe.accept(&init)?;
    // A device may take the new session for a new link, and would repeat its HELLO all the time.
    probe.greet(LONG_FRAMES)?;
    fall_silent(probe, &[])?;
    probe.wait_for("empty DATA", 25 * SECOND, |it| {
        (it.empties() > 0).then_some(())
    })
}
