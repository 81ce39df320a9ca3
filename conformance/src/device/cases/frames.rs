//! The frames between neighbours. Spec: link.

use anyhow::{Result, ensure};

use super::{Case, case};
use crate::craft::*;
use crate::device::crypto::random;
use crate::device::probe::Probe;

pub(super) const CASES: &[Case] = &[
    case("frames/hello-first", "LNK-8", hello_first),
    case("frames/ping-reply", "LNK-29", ping_reply),
    case(
        "frames/bad-among-good",
        "LNK-3 LNK-4 LNK-5 LNK-7",
        bad_among_good,
    ),
    case("frames/reach", "LNK-23 RTE-16", reach),
];

/// A frame of `len` bytes in all, which every node skips.
pub(super) fn unknown_frame(len: usize) -> Vec<u8> {
    frame(0xF0, &vec![0; len - 3])
}

fn hello_first(probe: &mut Probe<'_>) -> Result<()> {
    let first = probe.latest().find_map(<[u8]>::first);
    ensure!(first == Some(&HELLO), "its first frame is no HELLO");
    let max_frame = probe.greeting.max_frame;
    ensure!(
        (1_205..=MAX_FRAME).contains(&max_frame),
        "its max_frame is {max_frame}"
    );
    Ok(())
}

fn ping_reply(probe: &mut Probe<'_>) -> Result<()> {
    let nonce = probe.nonce();
    probe.send(&frame(PING, &[nonce, 1]))?;
    probe.ignored(nonce, "a PING's reply as a question")
}

fn bad_among_good(probe: &mut Probe<'_>) -> Result<()> {
    let (good, bad) = (probe.nonce(), probe.nonce());
    let too_long = frame(PING, &[bad, 0, 0]);
    let cut = &too_long[..too_long.len() - 1];
    probe.send(&cat![unknown_frame(9), too_long, ping(good), cut])?;
    probe.await_pong(good, "a PING between bad frames")?;
    probe.ignored(bad, "a PING of a wrong length")
}

fn distance(probe: &mut Probe<'_>, handle: &[u8]) -> Result<u8> {
    let question = cat![handle, [probe.nonce()]];
    probe.send(&frame(REACH_ASK, &cat![question, [1]]))?;
    probe.wait("REACH!", |it| {
        let answer = it
            .bodies(REACH_ANSWER)
            .find(|body| body.starts_with(&question))?;
        answer.last().copied()
    })
}

fn reach(probe: &mut Probe<'_>) -> Result<()> {
    let own = &probe.target.device.handle;
    probe.send(&frame(REACH_ASK, &cat![own, [0, 3]]))?;
    for (whom, handle, expected) in [("itself", own, 0), ("nobody", &random(8)?, 255)] {
        let answered = distance(probe, handle)?;
        ensure!(answered == expected, "its distance to {whom} is {answered}");
    }
    ensure!(
        probe.bodies(REACH_ANSWER).count() == 2,
        "it answered a REACH? with a ttl of 3"
    );
    Ok(())
}
